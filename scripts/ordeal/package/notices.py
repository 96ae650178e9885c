"""Collects the licence texts of everything that a wheel or an image ships, and fails if one is missing.

compose/make-base.sh runs this module as `notices DIRECTORY [--compiled-in]`, with the files of this machine that it ships on
standard input, or as `notices DIRECTORY --unpacked ROOT` for a tree of unpacked packages.
"""

import re
import shutil
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path
from urllib.parse import quote

from ordeal import paths
from ordeal.errors import OrdealError
from ordeal.package.debian import DATABASE, HOST, System, exit_on_error

SHARE = Path("/usr/share")
SOURCES = ("broker", "checker", "faults", "simulator", "testbroker", "workloads")
INDEX = "README.txt"
OF_GCC = re.compile(r"/lib/gcc/|/include/c\+\+/|/lib(stdc\+\+|gcc_s|atomic)\.so")  # GCC's headers and runtime, which need not be Debian's
INTRODUCTION = """Third-party software

Each entry names a component, the file in this directory that holds its notice, and where its source code is.
Where a notice refers to /usr/share/common-licenses/NAME, the text is in common-licenses/NAME here.
The shared libraries are separate files, and you may replace them with builds of your own.
Ordeal's wheel changes only the dynamic linking information of its copies: search paths, dependencies and symbol versions.
"""


class Notices:
    def __init__(self, directory: Path, system: System = HOST) -> None:
        self.directory, self._system = directory, system
        self._sources: dict[str, str] = {}
        self._covered: dict[str, set[str]] = {}

    def add(self, name: str, texts: Iterable[Path], source: str, covers: Iterable[str]) -> None:
        """Adds a component. `covers` names its shipped parts, and `source` is the location of its source code."""
        self.directory.mkdir(parents=True, exist_ok=True)
        notice = self.directory / name
        for file in texts:
            text = file.read_bytes() if file.is_file() else b""
            if not text.strip():
                raise _missing(name, f"{file} is missing or empty")
            before = notice.read_bytes() if notice.exists() else b""
            if text not in before:
                notice.write_bytes(before + (b"\n" if before else b"") + text)
        if not notice.exists():
            raise _missing(name, "no text was found")
        self._sources[name] = source
        self._covered.setdefault(name, set()).update(covers)

    def add_system_files(self, files: Iterable[Path], described_as: str = "") -> None:
        """Adds the Debian packages that own the files. The index lists the files by name, unless `described_as` sums them up."""
        files = set(files)
        if of_gcc := {file for file in files if OF_GCC.search(str(file)) and not self._is_packaged(file)}:
            names = [described_as] if described_as else [file.name for file in of_gcc]
            self.add_by_source_package(
                "gcc", _dpkg(HOST, "-W", "-f=${source:Package}", "libgcc-s1"), "https://gcc.gnu.org/releases.html", names
            )
            files -= of_gcc
        origins = {file: self._system if file.is_relative_to(self._system.root) else HOST for file in files}
        for system in set(origins.values()):  # a cross build uses the headers of this machine's compiler
            for package, owned in _owners(system, [file for file, origin in origins.items() if origin == system]).items():
                self._add_package(system, package, [described_as] if described_as else [file.name for file in owned])

    def _is_packaged(self, file: Path) -> bool:
        path = file.resolve()
        return any(path.is_relative_to(system.root / "usr" / name) for system in (self._system, HOST) for name in ("include", "lib"))

    def add_all_packages(self) -> None:
        for package in _dpkg(self._system, "-W", "-f=${Package}\n").split():
            self._add_package(self._system, package, [f"the package {package}"])

    def _add_package(self, system: System, package: str, covers: Iterable[str]) -> None:
        source, version = _dpkg(system, "-W", "-f=${source:Package} ${source:Version}", package).split()
        name, share = f"{source}_{version.rpartition(':')[2]}", SHARE if system.is_host else system.root / "usr" / "share"
        notice = share / "doc" / package.partition(":")[0] / "copyright"
        where = f"apt-get source {source}={version}, or https://snapshot.debian.org/package/{source}/{quote(version)}/"
        self.add(name, [notice], where, covers)
        self._add_common_licences(name, notice.read_text(errors="replace"))

    def add_by_source_package(self, name: str, debian_source: str, source: str, covers: Iterable[str]) -> None:
        """Adds a component that Debian did not build, with the notice of an installed Debian package of the same project."""
        listed = (line.split() for line in _dpkg(HOST, "-W", "-f=${source:Package} ${Package}\n").splitlines())
        candidates = (SHARE / "doc" / package / "copyright" for of, package in listed if of == debian_source)
        notice = next((file for file in candidates if file.is_file()), None)
        if notice is None:
            raise _missing(name, f"no package of Debian's source package {debian_source} is installed")
        self.add(name, [notice], source, covers)
        self._add_common_licences(name, notice.read_text(errors="replace"))

    def add_compiled_in(self) -> None:
        """Adds the header-only and static libraries. A program can use neither kind without including one of its headers."""
        self.add_system_files(included_headers(paths.ROOT, self._system), "code that is compiled into the programs")

    def finish(self, shipped: Iterable[Path] = ()) -> None:
        """Checks that a notice covers each of the shipped files, and writes the index."""
        covered = {name for names in self._covered.values() for name in names}
        if uncovered := sorted(file.name for file in shipped if file.name not in covered):
            raise _missing(", ".join(uncovered), "it was added without one")
        entries = [
            f"{name}\n  covers: {', '.join(sorted(self._covered[name]))}\n  source: {source}\n"
            for name, source in sorted(self._sources.items())
        ]
        (self.directory / INDEX).write_text("\n".join([INTRODUCTION, *entries]))

    def _add_common_licences(self, name: str, notice: str) -> None:
        """Debian's notices only refer to the long texts. Matching by substring also brings GPL-3 along with LGPL-3, which builds on it."""
        texts = {file.name: file for file in (SHARE / "common-licenses").glob("*")}
        referred = {found.rstrip(".") for found in re.findall(r"/usr/share/common-licenses/([\w.-]+)", notice)}
        for wanted in sorted(referred | {known for known in texts if known in notice}):
            text = texts.get(wanted) or texts.get(wanted.removesuffix(".0"))
            if not text:
                raise _missing(name, f"it refers to {SHARE / 'common-licenses' / wanted}, which does not exist")
            (self.directory / "common-licenses").mkdir(exist_ok=True)
            shutil.copyfile(text, self.directory / "common-licenses" / text.name)


def included_headers(root: Path, system: System) -> set[Path]:
    """Returns the headers of other projects that the C++ sources include, directly or through other headers."""
    sources = [file for directory in SOURCES for pattern in ("*.cpp", "*.h") for file in (root / directory).rglob(pattern)]
    names = {name for file in sources for name in re.findall(r"^\s*#\s*include\s*<(.+?)>", file.read_text(), re.MULTILINE)}
    # The test framework is not shipped. Headers for other CPUs cannot be preprocessed, and the compiler's notice covers them.
    text = "".join(f"#include <{name}>\n" for name in sorted(names) if not re.match(r"doctest/|arm_|\w*intrin\.h", name))
    options = ["-std=c++23", "-DBOOST_ASIO_SEPARATE_COMPILATION", "-DFUSE_USE_VERSION=312", "-M", "-MT", "", "-x", "c++", "-"]
    done = subprocess.run([*system.compiler, *options], input=text, capture_output=True, text=True)
    if done.returncode != 0:
        raise OrdealError("the headers that the programs include could not be listed", "./ordeal build", detail=done.stderr)
    return {Path(word).resolve() for word in done.stdout.split() if word.startswith("/")}


def _owners(system: System, files: Iterable[Path]) -> dict[str, list[Path]]:
    """Groups files by Debian package. With a merged /usr, dpkg may know /usr/lib/NAME as /lib/NAME."""
    installed_as = {file: f"/{file.resolve().relative_to(system.root)}" for file in files}
    spellings = {file: (path, path.removeprefix("/usr")) for file, path in installed_as.items()}
    listed = _dpkg(system, "-S", *(path for both in spellings.values() for path in both)) if spellings else ""
    packages = {path: package for package, path in re.findall(r"^([^\s,]+)(?:, \S+)*: (/.*)$", listed, re.MULTILINE)}
    owners: dict[str, list[Path]] = {}
    for file, both in sorted(spellings.items()):
        package = next((packages[path] for path in both if path in packages), None)
        if package is None:
            raise _missing(str(file), "no Debian package owns it")
        owners.setdefault(package, []).append(file)
    return owners


def _dpkg(system: System, *arguments: str) -> str:
    if not shutil.which("dpkg-query"):
        raise _missing("the system's libraries", "dpkg-query is not installed")
    done = subprocess.run(["dpkg-query", f"--admindir={system.root / DATABASE}", *arguments], capture_output=True, text=True)
    if done.returncode > 1:  # 1 means that a path has no owner, which the caller reports.
        raise OrdealError("dpkg-query failed", "see its message above", detail=done.stderr)
    return done.stdout


def _missing(what: str, why: str) -> OrdealError:
    return OrdealError(f"there is no licence notice for {what}: {why}", "build from Debian's packages, with /usr/share/doc installed")


def main(directory: str, *flags: str) -> None:
    with exit_on_error():
        if "--unpacked" in flags:
            notices = Notices(Path(directory), System(Path(flags[-1]).resolve()))
            notices.add_all_packages()
        else:
            notices = Notices(Path(directory))
            notices.add_system_files(map(Path, sys.stdin.read().splitlines()))
        if "--compiled-in" in flags:
            notices.add_compiled_in()
        notices.finish()


if __name__ == "__main__":
    main(*sys.argv[1:])
