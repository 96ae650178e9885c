"""Collects what an installed package has in place of a checkout: programs, their libraries and licences, and data."""

import importlib.metadata
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from ordeal import build, facts, librdkafka, paths
from ordeal.errors import OrdealError

PROGRAMS = (*build.TRIAL_TARGETS, *build.OTHER_PROGRAMS)
DATA = (
    "faults/plan/plans/*.yaml", "faults/scenario/*/*.yaml", "workloads/*/trial.toml", "workloads/adapter/python/*",
    "workloads/adapter/java/pom.xml", "workloads/adapter/java/src/**/*", "checker/properties/promises.json", "checker/porcupine/*",
    "reports/*", "reports/assets/*", "scripts/kafka/*", "compose/*", "docs/**/*.md", "docs/examples/**/*",
)  # fmt: skip
GLIBC = re.compile(r"(ld-linux.*|lib(c|m|dl|rt|pthread|resolv))\.so")  # all that is asked of the machine


def fill(home: Path) -> None:
    for pattern in DATA:
        files = [file for file in paths.ROOT.glob(pattern) if file.is_file()]
        if not files:
            raise OrdealError(f"nothing of {pattern} is there for the package", "is the checkout whole?")
        for file in files:
            _copy(file, home / file.relative_to(paths.ROOT))
    (home / "commit").write_text(facts.versions().get("commit", "") + "\n")
    _current_librdkafka(home)
    for name in PROGRAMS:
        program = _copy(paths.binary(name), home / "bin" / name)
        _run("strip", program)
        _run("patchelf", "--set-rpath", "$ORIGIN/../lib", program)
        for soname, file in libraries(program).items():
            if not (home / "lib" / soname).exists():
                _run("patchelf", "--set-rpath", "$ORIGIN", _copy(file, home / "lib" / soname))
                _licence(file, home / "licenses")


def libraries(program: Path) -> dict[str, Path]:
    """What it loads, but for the C library."""
    said = _run("ldd", program)
    if missing := re.findall(r"(\S+) => not found", said):
        raise OrdealError(f"{program.name} needs {', '.join(missing)}, which this machine lacks", "./ordeal build")
    return {name: Path(file) for name, file in re.findall(r"(\S+) => (.+) \(0x", said) if not GLIBC.match(name)}


def _current_librdkafka(home: Path) -> None:
    wheel = importlib.metadata.distribution("confluent-kafka")
    files = {file.name: Path(str(file.locate())) for file in wheel.files or ()}
    _copy(librdkafka.of_confluent_kafka(), home / "lib" / librdkafka.SONAME)
    _copy(files["LICENSE"], home / "licenses" / f"confluent-kafka_{wheel.version}")


def _licence(library: Path, folder: Path) -> None:
    """Named after Debian's source package and version, by which its source is found."""
    if not shutil.which("dpkg-query"):
        print(f"ordeal: without dpkg the licence of {library.name} is not known: add it before you pass the wheel on", file=sys.stderr)
        return
    package = _run("dpkg-query", "-S", f"*/{library.resolve().parent.name}/{library.resolve().name}").partition(": ")[0]
    source = _run("dpkg-query", "-W", "-f=${source:Package}_${source:Version}", package)
    _copy(Path("/usr/share/doc") / package.partition(":")[0] / "copyright", folder / re.sub(r"\d+:", "", source))


def _copy(source: Path, target: Path) -> Path:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)
    return target


def _run(*command: str | Path) -> str:
    path = f"{os.environ['PATH']}:{Path(sys.executable).parent}"  # patchelf is a Python package's
    done = subprocess.run(command, capture_output=True, text=True, env=os.environ | {"PATH": path})
    if done.returncode != 0:
        raise OrdealError(f"{command[0]} failed on {command[-1]}", "mend what it says above", detail=done.stderr)
    return done.stdout
