"""Reads Java class files, and the jars and directories that hold them."""

import re
import struct
import zipfile
import zlib
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from ordeal import paths
from ordeal.errors import OrdealError, usage

MAGIC = b"\xca\xfe\xba\xbe"
JAVA_0 = 44  # the format of Java N has the major version 44 + N
UTF8, LONG, DOUBLE, CLASS = 1, 5, 6, 7
CONSTANT_BYTES = {3: 4, 4: 4, LONG: 8, DOUBLE: 8, CLASS: 2, 8: 2, 9: 4, 10: 4, 11: 4, 12: 4, 15: 3, 16: 2, 17: 4, 18: 4, 19: 2, 20: 2}
VERSIONED = re.compile(r"^META-INF/versions/\d+/")  # in a multi-release jar
JAR_ERRORS = (OSError, EOFError, RuntimeError, zipfile.BadZipFile, zlib.error)

Checksums = dict[str, list[int]]  # the CRC-32 of every copy of each class, in the order of the class path


@dataclass(frozen=True)
class ClassFile:
    name: str
    java: int  # the oldest major version that can load it
    texts: list[str]  # the names and string literals


def parse(data: bytes) -> ClassFile:
    """Raises ValueError if this is not a class file. See chapter 4 of the Java Virtual Machine Specification."""
    if not data.startswith(MAGIC):
        raise ValueError("is not a class file")
    constants: dict[int, tuple[int, bytes]] = {}
    try:
        major, count = struct.unpack_from(">HH", data, 6)
        index, at = 1, 10
        while index < count:
            tag, start = data[at], at + (3 if data[at] == UTF8 else 1)
            at = start + (int.from_bytes(data[at + 1 : start]) if tag == UTF8 else CONSTANT_BYTES[tag])
            constants[index] = tag, data[start:at]
            index += 2 if tag in (LONG, DOUBLE) else 1
        texts = {index: value.decode(errors="replace") for index, (tag, value) in constants.items() if tag == UTF8}
        name = texts[int.from_bytes(constants[struct.unpack_from(">H", data, at + 2)[0]][1])]
    except (LookupError, struct.error) as error:
        raise ValueError("is truncated or corrupt") from error
    return ClassFile(name.replace("/", "."), major - JAVA_0, list(texts.values()))


def class_name(entry: str) -> str | None:
    """Returns the class that a JVM looks for under this relative path."""
    is_class = entry.endswith(".class") and not entry.endswith("module-info.class") and not entry.startswith("META-INF/")
    return entry.removesuffix(".class").replace("/", ".") if is_class else None


def entries(path: Path) -> dict[str, bytes]:
    """Returns the files of a jar or a directory by their relative paths."""
    try:
        if path.is_dir():
            return {str(file.relative_to(path)): file.read_bytes() for file in sorted(path.rglob("*")) if file.is_file()}
        with zipfile.ZipFile(path) as jar:
            return {name: jar.read(name) for name in sorted(jar.namelist()) if not name.endswith("/")}
    except JAR_ERRORS as error:
        raise _unreadable(path, error) from error


def checksums(jars: Iterable[Path]) -> Checksums:
    found = defaultdict(list)
    for path in jars:
        try:
            with zipfile.ZipFile(path) as jar:
                for entry in sorted(jar.infolist(), key=lambda entry: entry.filename.startswith("META-INF/")):
                    if name := class_name(VERSIONED.sub("", entry.filename)):
                        found[name].append(entry.CRC)
        except JAR_ERRORS as error:
            raise _unreadable(path, error) from error
    return dict(found)


def _unreadable(path: Path, error: Exception) -> OrdealError:
    return usage(f"{paths.shown(path)} cannot be read{'' if path.is_dir() else ' as a jar'}: {error}", "build it again")
