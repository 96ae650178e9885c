"""Provides the arm64 libraries and headers that a cross build needs, in Ordeal's cache."""

import hashlib
import platform
import shutil
from pathlib import Path

from ordeal import paths
from ordeal.locks import locked
from ordeal.package import debian


def arm64() -> Path:
    packages = _development_packages()
    directory = paths.cache_dir() / "sysroots" / f"arm64-{hashlib.sha256(repr(packages).encode()).hexdigest()[:8]}"
    with locked(directory):
        if not (directory / "root").is_dir():
            new = directory / "new"
            shutil.rmtree(new, ignore_errors=True)
            debian.unpack(debian.System(new.resolve(), "aarch64"), packages)
            for file in new.glob("usr/lib/*/cmake/*/*.cmake"):  # some refer to their files by absolute paths
                file.write_text(file.read_text().replace('"/usr', '"${CMAKE_SYSROOT}/usr'))
            new.rename(directory / "root")
    return directory / "root"


def _development_packages() -> list[str]:
    base = (paths.PACKAGE / "packages.txt").read_text().partition("\n[base]\n")[2].partition("\n[")[0]
    rows = [line.partition("#")[0].split() for line in base.splitlines()]
    column = 0 if platform.freedesktop_os_release().get("VERSION_ID") == "12" else -1
    return [row[column] for row in rows if row and row[0].endswith("-dev")]
