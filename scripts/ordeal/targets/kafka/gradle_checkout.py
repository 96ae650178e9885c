"""Finds the jars of a broker in a checkout of Apache Kafka that Gradle has compiled."""

import re
from pathlib import Path

from ordeal import paths
from ordeal.errors import usage

CORE = re.compile(r"kafka_2\.\d+-(\d[\w.]*(?:-SNAPSHOT)?)\.jar")  # the broker's jar, and its version
SHARED_NAME = "metrics-core-"  # Kafka and ZooKeeper each need another library of this name
LOGGING = re.compile(r"log4j|slf4j|reload4j")

_VERSION = re.compile(r"(_2\.\d+)?-(?!1\.2-api)\d+\.[\w.]+(-\d+)?(-SNAPSHOT)?")  # with Scala's; 1.2-api is part of a name of Log4j


def is_checkout(directory: Path) -> bool:
    return (directory / "build.gradle").is_file() and (directory / "core").is_dir() and not (directory / "libs").is_dir()


def jars(checkout: Path) -> list[Path]:
    """Gradle copies the core's dependencies into one directory, except the clients and, since Kafka 4.0, the logging backend."""
    cores = [(jar, name[1]) for jar in sorted(checkout.glob("core/build/libs/*.jar")) if (name := CORE.fullmatch(jar.name))]
    clients = [jar for _, version in cores for jar in checkout.glob(f"clients/build/libs/kafka-clients-{version}.jar")]
    copies = sorted(checkout.glob("core/build/dependant-libs-*/*.jar"))
    if not (clients and copies):
        raise usage(f"the Kafka checkout {paths.shown(checkout)} is not compiled", "run ./gradlew jar there")
    logging = sorted(jar for jar in checkout.glob("tools/build/dependant-libs-*/*.jar") if LOGGING.match(jar.name))
    # A module's own jar is newer than its copy after a command such as `./gradlew :storage:jar`.
    own = {jar.name: jar for modules in ("*/*", "*") for jar in checkout.glob(f"{modules}/build/libs/*.jar")}
    found = {jar.name: own.get(jar.name, jar) for jar in (*logging, *copies, *clients, *(jar for jar, _ in cores))}
    _reject_leftovers(checkout, sorted(found))
    return [found[name] for name in sorted(found)]


def _reject_leftovers(checkout: Path, names: list[str]) -> None:
    """Gradle keeps the jars of other branches and Scala versions, which could shadow the current ones."""
    first: dict[str, str] = {}
    for name in (name for name in names if not name.startswith(SHARED_NAME)):
        if (other := first.setdefault(_VERSION.sub("", name.removesuffix(".jar")), name)) != name:
            raise usage(f"the Kafka checkout {paths.shown(checkout)} has both {other} and {name}", "run ./gradlew clean jar there")
