"""Chooses among the installed Java runtimes, because old Kafka releases do not run on new ones."""

import os
import re
import shlex
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from ordeal import paths
from ordeal.errors import OrdealError, usage

SYSTEM_DIRECTORY = Path("/usr/lib/jvm")
IN_DEBIAN = 17
NEWEST = 999  # the last major version of a range without an upper limit
VERSION_TIMEOUT_S = 60


@dataclass(frozen=True)
class Runtime:
    program: str
    version: str

    @property
    def major(self) -> int:
        """Java 8 calls itself 1.8."""
        return int(re.split(r"\D", self.version.removeprefix("1."))[0])


def own_directory() -> Path:
    return paths.cache_dir() / "java"


def install_command(major: int) -> list[str]:
    return ["micromamba", "create", "-y", "-p", str(own_directory() / str(major)), "-c", "conda-forge", f"openjdk={major}"]


def find(who: str, majors: range, given: str | None = None) -> Runtime:
    """Returns the first runtime with one of these major versions. `given` is a program or a Java home, and rules out all others."""
    needs = f"{who} needs Java {_described(majors)}"
    if given:
        runtime = _inspect(Path(given) / "bin" / "java" if Path(given).is_dir() else Path(given))
        if not runtime:
            raise usage(f"--java {given} is not a Java runtime", "name the program java, or the directory that has bin/java")
        if runtime.major not in majors:
            raise usage(f"{needs}, but --java {given} is Java {runtime.major}", _remedy(majors))
        return runtime
    seen = set()
    for runtime in filter(None, map(_inspect, _candidates())):
        if runtime.major in majors:
            return runtime
        seen.add(runtime.major)
    installed = f"only Java {', '.join(map(str, sorted(seen)))} is" if seen else "no Java is"
    raise OrdealError(f"{needs}, but {installed} installed", _remedy(majors))


def _candidates() -> Iterator[Path]:
    if home := os.environ.get("JAVA_HOME"):
        yield Path(home) / "bin" / "java"
    if on_path := shutil.which("java"):
        yield Path(on_path)
    for directory in (own_directory(), SYSTEM_DIRECTORY):
        yield from sorted(directory.glob("*/bin/java"))


def _inspect(program: Path) -> Runtime | None:
    try:
        done = subprocess.run([program.absolute(), "-version"], capture_output=True, text=True, errors="replace", timeout=VERSION_TIMEOUT_S)
    except OSError, subprocess.TimeoutExpired:
        return None
    found = re.search(r'version "(\d[^"]*)"', done.stderr + done.stdout)
    return Runtime(str(program.absolute()), found[1]) if found else None


def _described(majors: range) -> str:
    if NEWEST in majors:
        return f"{majors[0]} or later"
    return f"{majors[0]} to {majors[-1]}" if len(majors) > 1 else str(majors[0])


def _remedy(majors: range) -> str:
    command = f"apt-get install -y openjdk-{IN_DEBIAN}-jre-headless" if IN_DEBIAN in majors else shlex.join(install_command(majors[0]))
    return f"{command}, or name a runtime with --java"
