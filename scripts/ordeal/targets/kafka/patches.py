"""Reads the values of --kafka-patch, and rejects those that cannot change the build."""

import hashlib
import os
import re
import zlib
from dataclasses import dataclass
from pathlib import Path

from ordeal import paths
from ordeal.errors import OrdealError, usage
from ordeal.targets.kafka import byteman, class_files, gradle_checkout
from ordeal.targets.kafka.class_files import Checksums
from ordeal.targets.kafka.kafka_files import Kafka

JAR, RULES = ".jar", ".btm"
KINDS = "name a directory of classes, a jar, a Java agent or a Byteman rule file (*.btm)"


@dataclass(frozen=True)
class Patch:
    path: Path
    digest: str


@dataclass(frozen=True)
class Classes(Patch):
    checksums: dict[str, int]  # of all its classes
    changed: frozenset[str]  # those that replace a different class of the build, or else its new classes


@dataclass(frozen=True)
class Agent(Patch):
    premain_class: str
    options: str


@dataclass(frozen=True)
class Rules(Patch):
    rules: list[byteman.Rule]


def split(given: str) -> tuple[str, str]:
    """Returns the path, and the options of an agent."""
    jar, separator, options = given.partition(f"{JAR}=")
    return (jar + JAR, options) if separator and not os.path.exists(given) else (given, "")


def absolute(given: str) -> str:
    """A stored trial can then be repeated from any directory."""
    path, options = split(given)
    return path and os.path.abspath(path) + (f"={options}" if options else "")


def digest_of(path: Path) -> str:
    """For a file, this is the beginning of what sha256sum prints."""
    if not path.is_dir():
        return hashlib.sha256(path.read_bytes()).hexdigest()[:12]
    listing = [(name, hashlib.sha256(data).hexdigest()) for name, data in class_files.entries(path).items()]
    return hashlib.sha256(ascii(listing).encode()).hexdigest()[:12]


def read(given: str, kafka: Kafka, of_build: Checksums) -> Patch:
    name, options = split(given)
    if not os.path.exists(name):
        raise usage(f"--kafka-patch {name}: there is no such file or directory", KINDS)
    path = Path(name).resolve()
    if path.is_file() and name.endswith(RULES):
        _check_path(path, ",")
        return Rules(path, digest_of(path), byteman.rules_of(path, path.read_text(errors="replace")))
    if not (path.is_dir() or (path.is_file() and name.endswith(JAR))):
        raise _rejected(path, "this is not a directory, a *.jar or a *.btm", KINDS)
    _check_path(path, ":")
    if gradle_checkout.is_checkout(path):
        raise _rejected(path, "this is a whole checkout", "name it with --kafka-home, or name the classes of one module")
    if path.is_dir() and not any(path.rglob("*.class")):
        raise _rejected(path, "the directory has no class files", "compile the patch first; name each jar with its own --kafka-patch")
    entries = class_files.entries(path)
    manifest = _manifest(entries) if path.is_file() else {}
    if premain_class := manifest.get("premain-class"):
        _check_path(path, "=")
        if (entry := f"{premain_class.replace('.', '/')}.class") in entries:
            _check_class(path, entry, entries[entry], kafka)
        elif not manifest.keys() & {"class-path", "boot-class-path"}:
            raise _rejected(path, f"the jar lacks its Premain-Class {premain_class}", "correct its manifest")
        return Agent(path, digest_of(path), premain_class, options)
    if options:
        raise _rejected(path, "only a Java agent takes options, and the manifest has no Premain-Class", f"leave out ={options}")
    return _classes(path, entries, kafka, of_build)


def _classes(path: Path, entries: dict[str, bytes], kafka: Kafka, of_build: Checksums) -> Classes:
    checksums, differing = {}, set()
    for entry, data in entries.items():
        if name := class_files.class_name(entry):
            checksums[name] = zlib.crc32(data)
            if [checksums[name]] != of_build.get(name, [])[:1]:
                _check_class(path, entry, data, kafka)
                differing.add(name)
    if not checksums:
        raise _rejected(path, "it has no class files", KINDS)
    if not differing:
        raise _rejected(path, f"every class is identical to that of Apache Kafka {kafka.version}", "compile your change first")
    return Classes(path, digest_of(path), checksums, frozenset(differing & of_build.keys() or differing))


def _check_class(path: Path, entry: str, data: bytes, kafka: Kafka) -> None:
    try:
        found = class_files.parse(data)
    except ValueError as error:
        raise _rejected(path, f"{entry} {error}", "compile it again") from error
    if entry != (expected := f"{found.name.replace('.', '/')}.class"):
        root = str(path / entry).removesuffix(f"/{expected}")
        hint = f"name {paths.shown(Path(root))}" if Path(root).is_dir() else f"store it as {expected}"
        raise _rejected(path, f"the package root is wrong, because {entry} is the class {found.name}", hint)
    if found.java > kafka.runtime.major:
        problem = f"{entry} needs Java {found.java}, but the brokers run on Java {kafka.runtime.major}"
        raise _rejected(path, problem, f"compile it with --release {kafka.runtime.major}, or name a newer runtime with --java")


def _manifest(entries: dict[str, bytes]) -> dict[str, str]:
    """Returns the main section, with names in lower case. A line that begins with a space continues the one before."""
    text = re.sub(r"\r\n?", "\n", entries.get("META-INF/MANIFEST.MF", b"").decode(errors="replace"))
    lines = text.partition("\n\n")[0].replace("\n ", "").splitlines()
    return {name.lower(): value.strip() for name, _, value in (line.partition(":") for line in lines)}


def _check_path(path: Path, separator: str) -> None:
    if separator in str(path):
        raise _rejected(path, f"Java would split its path at '{separator}'", "move or rename it")


def _rejected(path: Path, problem: str, hint: str) -> OrdealError:
    return usage(f"--kafka-patch {paths.shown(path)}: {problem}", hint)
