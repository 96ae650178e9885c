"""Collects what an installed package has in place of a checkout: programs, their libraries and licences, and data."""

import ctypes
import importlib.metadata
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from ordeal import facts, paths
from ordeal.config import librdkafka
from ordeal.errors import OrdealError
from ordeal.package.notices import SHARE, Notices
from ordeal.toolchain import build

PRESET = "wheel"
PROGRAMS = (*build.TRIAL_TARGETS, *build.OTHER_PROGRAMS)
BINARIES = (*PROGRAMS, paths.CLOCK_LIBRARY)
# The projects that this librdkafka vendors or links statically, each with its Debian source package and its upstream source.
LIBRDKAFKA_VERSION = "2.16.0"
IN_LIBRDKAFKA = {
    "librdkafka": ("librdkafka", f"https://github.com/confluentinc/librdkafka, tag v{LIBRDKAFKA_VERSION}"),
    "nanopb": ("nanopb", "https://github.com/nanopb/nanopb"),
    "curl": ("curl", "https://curl.se/download/"),
    "openssl": ("openssl", "https://github.com/openssl/openssl"),
    "zlib": ("zlib", "https://zlib.net/"),
    "zstd": ("libzstd", "https://github.com/facebook/zstd"),
}
DATA = (
    "faults/plan/plans/*.yaml", "faults/scenario/*/*.yaml", "workloads/*/trial.toml", "workloads/adapter/python/*",
    "workloads/adapter/java/pom.xml", "workloads/adapter/java/src/**/*", "checker/properties/promises.json", "checker/porcupine/*",
    "reports/*", "reports/assets/*", "scripts/kafka/*", "compose/*", "docs/**/*.md", "docs/examples/**/*",
)  # fmt: skip
GLIBC = re.compile(r"(ld-linux.*|lib(c|m|dl|rt|pthread|resolv))\.so")  # the only libraries that the wheel needs from the system


def fill(home: Path) -> None:
    for pattern in DATA:
        files = [file for file in paths.ROOT.glob(pattern) if file.is_file()]
        if not files:
            raise OrdealError(f"no file matches {pattern}, which the package needs", "check that the checkout is complete")
        for file in files:
            _copy(file, home / file.relative_to(paths.ROOT))
    (home / "commit").write_text(facts.versions().get("commit", "") + "\n")
    notices, bundled = Notices(home / "licenses"), []
    add_librdkafka_notices(librdkafka.of_confluent_kafka(), notices)
    _copy(librdkafka.of_confluent_kafka(), home / "lib" / librdkafka.SONAME)
    for name in PROGRAMS:
        program = _copy(paths.binary(name, PRESET), home / "bin" / name)
        _run("strip", program)
        _run("patchelf", "--set-rpath", "$ORIGIN/../lib", program)
        for soname, file in libraries(program).items():
            if not (home / "lib" / soname).exists():
                _run("patchelf", "--set-rpath", "$ORIGIN", _copy(file, home / "lib" / soname))
                bundled.append(file)
    notices.add_system_files(bundled)
    _run("strip", _copy(paths.binary(paths.CLOCK_LIBRARY, PRESET), home / "bin" / paths.CLOCK_LIBRARY))
    notices.add_compiled_in()
    notices.add("ordeal", [paths.ROOT / "LICENSE"], "Ordeal's repository, at the commit that ../commit names", BINARIES)
    notices.finish([*(home / "bin").iterdir(), *(home / "lib").iterdir()])


def libraries(program: Path) -> dict[str, Path]:
    """Returns the shared libraries that the program loads, except the C library."""
    output = _run("ldd", program)
    if missing := re.findall(r"(\S+) => not found", output):
        raise OrdealError(f"{program.name} needs {', '.join(missing)}, which this machine lacks", "./ordeal build")
    return {name: Path(file) for name, file in re.findall(r"(\S+) => (.+) \(0x", output) if not GLIBC.match(name)}


def add_librdkafka_notices(library: Path, notices: Notices) -> None:
    """The confluent-kafka wheel lacks notices for part of what its librdkafka contains, so Debian's for the same projects are added."""
    loaded = ctypes.CDLL(str(library))
    loaded.rd_kafka_version_str.restype = ctypes.c_char_p
    version = loaded.rd_kafka_version_str().decode()
    if version != LIBRDKAFKA_VERSION:
        raise OrdealError(f"there is no licence notice for librdkafka {version}", "update IN_LIBRDKAFKA from its LICENSES.txt and mklove/")
    for name, (debian_source, where) in IN_LIBRDKAFKA.items():
        notices.add_by_source_package(f"librdkafka-{version}_{name}", debian_source, where, [librdkafka.SONAME])
    # The generated protocol code of OpenTelemetry is under the plain Apache licence, and Debian 12 has no package of it.
    apache, where = SHARE / "common-licenses" / "Apache-2.0", "https://github.com/open-telemetry/opentelemetry-proto"
    notices.add(f"librdkafka-{version}_opentelemetry", [apache], where, [librdkafka.SONAME])
    wheel = importlib.metadata.distribution("confluent-kafka")
    texts = [Path(str(file.locate())) for file in wheel.files or () if file.name == "LICENSE"]
    notices.add(f"confluent-kafka_{wheel.version}", texts, "https://github.com/confluentinc/confluent-kafka-python", [librdkafka.SONAME])


def _copy(source: Path, target: Path) -> Path:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)
    return target


def _run(*command: str | Path) -> str:
    path = f"{os.environ['PATH']}:{Path(sys.executable).parent}"  # patchelf comes from a Python package
    done = subprocess.run(command, capture_output=True, text=True, env=os.environ | {"PATH": path})
    if done.returncode != 0:
        raise OrdealError(f"{command[0]} failed on {command[-1]}", "fix the error above", detail=done.stderr)
    return done.stdout
