"""Applies Byteman rule files to the brokers."""

from collections.abc import Sequence
from pathlib import Path

from ordeal import paths
from ordeal.targets.kafka import maven

VERSION = "4.0.26"
SUFFIX = ".btm"


def agent() -> Path:
    jar = paths.cache_dir() / "byteman" / f"byteman-{VERSION}.jar"
    return maven.fetch([f"org.jboss.byteman:byteman:{VERSION}"], jar, f"Byteman {VERSION}", "install Maven, and check the network")


def jvm_options(files: Sequence[str]) -> list[str]:
    return [f"-javaagent:{agent()}=listener:false," + ",".join(f"script:{file}" for file in files)] if files else []
