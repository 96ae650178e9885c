"""Collects what an installed package has in place of a checkout: programs, their libraries and licences, and data."""

import ctypes
import importlib.metadata
import os
import re
import shutil
import sys
import tempfile
from pathlib import Path

from ordeal import facts, paths
from ordeal.config import librdkafka
from ordeal.errors import OrdealError
from ordeal.package import glibc
from ordeal.package.debian import HOST, System, run
from ordeal.package.notices import SHARE, Notices
from ordeal.toolchain import build

PROGRAMS = (*build.TRIAL_TARGETS, *build.OTHER_PROGRAMS)
BINARIES = (*PROGRAMS, paths.CLOCK_LIBRARY)
# The projects that this librdkafka vendors or links statically, each with its Debian source package and its upstream source.
LIBRDKAFKA_VERSION = "2.17.0"
IN_LIBRDKAFKA = {
    "librdkafka": ("librdkafka", f"https://github.com/confluentinc/librdkafka, tag v{LIBRDKAFKA_VERSION}"),
    "nanopb": ("nanopb", "https://github.com/nanopb/nanopb"),
    "curl": ("curl", "https://curl.se/download/"),
    "openssl": ("openssl", "https://github.com/openssl/openssl"),
    "zlib": ("zlib", "https://zlib.net/"),
    "zstd": ("libzstd", "https://github.com/facebook/zstd"),
}
DATA = (
    "faults/plan/plans/*.yaml", "faults/scenario/*/*.yaml", "faults/jvm/*.java", "workloads/*/trial.toml", "workloads/adapter/python/*",
    "workloads/adapter/java/pom.xml", "workloads/adapter/java/src/**/*", "checker/properties/promises.json", "checker/porcupine/*",
    "reports/*", "reports/assets/*", "scripts/kafka/*", "compose/*", "docs/**/*.md", "docs/examples/**/*",
)  # fmt: skip
GLIBC = re.compile(r"(ld-linux.*|lib(c|m|dl|rt|pthread|resolv))\.so")  # the only libraries that the wheel needs from the system


def preset(system: System) -> str:
    return "wheel" if system.is_host else "wheel-arm64"


def fill(home: Path, system: System = HOST) -> str:
    """Returns the platform tag of the contents."""
    for pattern in DATA:
        files = [file for file in paths.ROOT.glob(pattern) if file.is_file()]
        if not files:
            raise OrdealError(f"no file matches {pattern}, which the package needs", "check that the checkout is complete")
        for file in files:
            _copy(file, home / file.relative_to(paths.ROOT))
    (home / "commit").write_text(facts.versions().get("commit", "") + "\n")
    notices = Notices(home / "licenses", system)
    add_librdkafka_notices(librdkafka.of_confluent_kafka(), notices)
    _copy_librdkafka(system, home / "lib" / librdkafka.SONAME)
    binaries = {name: _copy(paths.binary(name, preset(system)), home / "bin" / name) for name in BINARIES}
    if system.is_host:  # the linker strips a cross build
        run("strip", *binaries.values())
    programs = [binaries[name] for name in PROGRAMS]
    notices.add_system_files([file for program in programs for file in _bundle(program, home / "lib", system)])
    glibc.lower_requirements(system, programs, home / "lib")
    notices.add_compiled_in()
    notices.add("ordeal", [paths.ROOT / "LICENSE"], "Ordeal's repository, at the commit that ../commit names", [*BINARIES, glibc.COMPAT])
    shipped = [*(home / "bin").iterdir(), *(home / "lib").iterdir()]
    notices.finish(shipped)
    return "manylinux_{}_{}_{}".format(*glibc.required(shipped), system.machine)


def _bundle(file: Path, directory: Path, system: System) -> list[Path]:
    """Makes the file load its libraries from the directory, and copies those that are missing there. Returns their originals."""
    run("patchelf", "--set-rpath", "$ORIGIN/../lib", file)
    places = [*map(Path, filter(None, os.environ.get("LD_LIBRARY_PATH", "").split(":") if system.is_host else ())), system.libraries]
    if system.is_host:  # the compiler's runtime is newer than Debian's
        places.insert(-1, Path(run(*system.compiler, "-print-file-name=libstdc++.so.6").strip()).resolve().parent)
    originals = []
    for soname in run("patchelf", "--print-needed", file).split():
        if GLIBC.match(soname) or (directory / soname).exists():
            continue
        original = next((place / soname for place in places if (place / soname).is_file()), None)
        if original is None:
            raise OrdealError(f"{file.name} needs {soname}, which is not in {system.libraries}", "./ordeal build")
        originals += [original, *_bundle(_copy(original, directory / soname), directory, system)]
    return originals


def _copy_librdkafka(system: System, target: Path) -> None:
    if system.is_host:
        _copy(librdkafka.of_confluent_kafka(), target)
        return
    wheel = f"confluent-kafka=={importlib.metadata.version('confluent-kafka')}"
    with tempfile.TemporaryDirectory(prefix="ordeal-librdkafka-") as scratch:
        platform = "--platform=manylinux_{}_{}_{}".format(*glibc.OLDEST, system.machine)
        run(sys.executable, "-m", "pip", "install", "--only-binary=:all:", "--no-deps", platform, "--target", scratch, wheel)
        (library,) = Path(scratch).glob("*/librdkafka*")
        _copy(library, target)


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
