"""Makes programs and libraries that were linked with Debian's glibc load with glibc 2.28.

Most of their newer symbols are old functions that got a new version, for example when libpthread became part of libc. Those
references lose their version, so they bind to whichever one the system has. glibc_compat.c defines the symbols that are really
new. A symbol that is neither keeps its version, and then decides the wheel's tag.
"""

import re
import struct
import tempfile
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from elftools.elf.elffile import ELFFile
from elftools.elf.gnuversions import GNUVerDefSection, GNUVerNeedSection, GNUVerSymSection
from elftools.elf.sections import Symbol, SymbolTableSection

from ordeal.package.debian import System, run

Release = tuple[int, ...]
OLDEST: Release = (2, 28)
# The limits of manylinux_2_28. auditwheel applies those of the C++ runtime also to a bundled copy.
LIMITS = {"GLIBC": OLDEST, "GLIBCXX": (3, 4, 24), "CXXABI": (1, 3, 11), "GCC": (7, 0, 0), "ZLIB": (1, 2, 9)}
COMPAT = "libordeal-glibc-compat.so"
UNVERSIONED, HIDDEN = 1, 0x8000  # values of .gnu.version


def lower_requirements(system: System, programs: Iterable[Path], directory: Path) -> None:
    """Changes the programs, and the libraries that they load from the directory, in place."""
    compat = directory / COMPAT
    libraries = list(directory.iterdir())
    source = Path(__file__).with_name("glibc_compat.c")
    linker = [] if system.is_host else ["-fuse-ld=lld-22"]
    run(*system.compiler, *linker, "-std=gnu23", "-O2", "-Wall", "-Werror", "-fPIC", "-shared", "-s", "-o", compat, source)
    run("patchelf", "--add-needed", "libpthread.so.0", "--add-needed", "libdl.so.2", compat)
    available = {name for file in (compat, system.libraries / "libc.so.6", system.libraries / "libm.so.6") for name in _old_symbols(file)}
    _drop_versions(compat, available)
    for library in libraries:
        # Only libraries depend on it. The loader searches breadth first, so it then comes after the C library.
        if _drop_versions(library, available):
            run("patchelf", "--add-needed", COMPAT, library)
    with tempfile.NamedTemporaryFile("w") as names:
        print("__libc_start_main ordeal_start_main", file=names, flush=True)
        for program in programs:
            _drop_versions(program, available)
            run("patchelf", "--rename-dynamic-symbols", names.name, program)


def required(files: Iterable[Path]) -> Release:
    """Returns the oldest glibc that loads all the files."""
    releases = [OLDEST]
    for file in files:
        with open(file, "rb") as stream:
            versions = [_parse(entry.name) for entry in _requirements(ELFFile(stream))]
        releases += [release[:2] for family, release in versions if family == "GLIBC"]
    return max(releases)


def _parse(version: str) -> tuple[str, Release]:
    match = re.fullmatch(r"([A-Z]+)_([\d.]+)", version)
    return (match[1], tuple(map(int, match[2].split(".")))) if match else (version, ())


def _is_too_new(version: str) -> bool:
    family, release = _parse(version)
    return release > LIMITS.get(family, release)


def _symbols(elf: ELFFile) -> Iterator[tuple[Symbol, int, int]]:
    """Yields each dynamic symbol with the index of its version, and the file offset of that index."""
    table, versions = elf.get_section_by_name(".dynsym"), elf.get_section_by_name(".gnu.version")
    assert isinstance(table, SymbolTableSection) and isinstance(versions, GNUVerSymSection)
    for number, (index,) in enumerate(struct.iter_unpack("<H", versions.data())):
        yield table.get_symbol(number), index & ~HIDDEN, versions["sh_offset"] + 2 * number


def _old_symbols(library: Path) -> set[str]:
    """Returns the names that the library defines without a version, or with one that the oldest glibc has."""
    with open(library, "rb") as stream:
        elf = ELFFile(stream)
        defined = elf.get_section_by_name(".gnu.version_d")
        versions = defined.iter_versions() if isinstance(defined, GNUVerDefSection) else ()
        new = {version["vd_ndx"] for version, names in versions if _is_too_new(name := next(names).name) or name == "GLIBC_PRIVATE"}
        return {symbol.name for symbol, index, _ in _symbols(elf) if symbol["st_shndx"] != "SHN_UNDEF" and index not in new}


@dataclass(frozen=True)
class _Requirement:
    """An entry of .gnu.version_r, which names a version that a library must define."""

    name: str
    index: int
    offset: int


def _requirements(elf: ELFFile) -> list[_Requirement]:
    section = elf.get_section_by_name(".gnu.version_r")
    if not isinstance(section, GNUVerNeedSection):
        return []
    found, library_offset = [], section["sh_offset"]
    for library, versions in section.iter_versions():
        offset = library_offset + library["vn_aux"]
        for version in versions:
            found.append(_Requirement(version.name, version["vna_other"], offset))
            offset += version["vna_next"]
        library_offset += library["vn_next"]
    return found


def _drop_versions(file: Path, available: set[str]) -> bool:
    """Drops each version that is too new, if the oldest system has all of its symbols. Returns whether it dropped any."""
    data = bytearray(file.read_bytes())
    with open(file, "rb") as stream:
        elf = ELFFile(stream)
        requirements = _requirements(elf)
        too_new = [requirement for requirement in requirements if _is_too_new(requirement.name)]
        symbols = list(_symbols(elf)) if too_new else []
    dropped = False
    for requirement in too_new:
        family = _parse(requirement.name)[0]
        users = {offset: symbol.name for symbol, index, offset in symbols if index == requirement.index}
        if family == "GLIBC" and not available.issuperset(users.values()):
            continue
        for offset in users:
            struct.pack_into("<H", data, offset, UNVERSIONED)
        # The loader checks an entry even if no symbol uses it, so it gets the hash and the name of the family's first version.
        first = min((other for other in requirements if _parse(other.name)[0] == family), key=lambda other: _parse(other.name))
        assert not _is_too_new(first.name), f"{file} needs no old version of {family}"
        for field in (0, 8):
            data[requirement.offset + field : requirement.offset + field + 4] = data[first.offset + field : first.offset + field + 4]
        dropped = True
    file.write_bytes(data)
    return dropped
