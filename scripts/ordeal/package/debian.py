"""A tree of Debian's files that a wheel or an image is made from: this machine's own, or packages unpacked for either architecture.

compose/make-base.sh runs this module as `debian DIRECTORY MACHINE PACKAGE...`.
"""

import contextlib
import os
import platform
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from ordeal.errors import OrdealError
from ordeal.printable import error_text

ARCHITECTURES = {"x86_64": "amd64", "aarch64": "arm64"}  # the kernel's names, which wheels use too, and Debian's
DATABASE = "var/lib/dpkg"
SYSROOT = "ORDEAL_SYSROOT"  # for cmake/Arm64.cmake; a developer may have set it for other builds
WHEEL_SYSROOT = "ORDEAL_WHEEL_SYSROOT"  # passes the choice of `ordeal package --arch` on to the Hatchling hook
# The hooks of this machine's apt would act on its own caches.
APT_SETTINGS = """
#clear APT::Update::Pre-Invoke; #clear APT::Update::Post-Invoke; #clear APT::Update::Post-Invoke-Success; #clear APT::Architectures;
APT::Architecture "{architecture}"; APT::Architectures "{architecture}"; APT::Install-Recommends "false"; Acquire::Languages "none";
Dir::State "{directory}"; Dir::State::status "/dev/null"; Dir::Cache "{directory}";
"""


@dataclass(frozen=True)
class System:
    root: Path = Path("/")
    machine: str = platform.machine()

    @property
    def is_host(self) -> bool:
        return self == HOST

    @property
    def libraries(self) -> Path:
        return self.root / "usr" / "lib" / f"{self.machine}-linux-gnu"

    @property
    def compiler(self) -> list[str]:
        return ["gcc"] if self.is_host else ["clang-22", f"--target={self.machine}-linux-gnu", f"--sysroot={self.root}"]


HOST = System()


def target() -> System:
    """Returns the system that the wheel is built for."""
    return System(Path(os.environ[WHEEL_SYSROOT]).resolve(), "aarch64") if os.environ.get(WHEEL_SYSROOT) else HOST


def run(*command: str | Path) -> str:
    path = f"{os.environ['PATH']}:{Path(sys.executable).parent}"  # patchelf comes from a Python package
    try:
        done = subprocess.run(command, capture_output=True, text=True, env=os.environ | {"PATH": path})
    except FileNotFoundError:
        raise OrdealError(f"{command[0]} is not installed", "build on Debian, with ./ordeal package") from None
    if done.returncode != 0:
        raise OrdealError(f"{command[0]} failed on {command[-1]}", "fix the error above", detail=done.stderr)
    return done.stdout


def unpack(system: System, packages: list[str]) -> None:
    """Unpacks the packages and their dependencies from this machine's apt sources. No package script runs, so this needs no root."""
    assert not system.is_host
    info = system.root / DATABASE / "info"
    info.mkdir(parents=True)
    for name in ("bin", "sbin", "lib", "lib64"):
        (system.root / "usr" / name).mkdir(parents=True, exist_ok=True)
        (system.root / name).symlink_to(f"usr/{name}")
    with tempfile.TemporaryDirectory(prefix="ordeal-apt-") as scratch, open(info.parent / "status", "w") as status:
        for archive in _download(Path(scratch), ARCHITECTURES[system.machine], packages):
            name = archive.name.partition("_")[0]
            extract = 'set -o pipefail; dpkg-deb --fsys-tarfile "$2" | tar -xv --keep-directory-symlink --no-same-owner -C "$1"'
            files = run("bash", "-c", extract, "bash", system.root, archive).splitlines()
            (info / f"{name}.list").write_text("".join(f"{file.removeprefix('.').rstrip('/') or '/.'}\n" for file in files))
            status.write(f"{run('dpkg-deb', '--field', archive).rstrip()}\nStatus: install ok installed\n\n")
    for link in system.root.rglob("*"):  # an absolute link would lead to this machine's file
        if link.is_symlink() and (to := link.readlink()).is_absolute():
            link.unlink()
            link.symlink_to(os.path.relpath(system.root / to.relative_to("/"), link.parent.resolve()))


def _download(directory: Path, architecture: str, packages: list[str]) -> list[Path]:
    for name in ("lists", "archives"):
        (directory / name / "partial").mkdir(parents=True)
    (directory / "apt.conf").write_text(APT_SETTINGS.format(architecture=architecture, directory=directory))
    apt = ("apt-get", "-qq", "-c", directory / "apt.conf")
    run(*apt, "update")
    run(*apt, "install", "--download-only", *packages)
    return sorted((directory / "archives").glob("*.deb"))


@contextlib.contextmanager
def exit_on_error() -> Iterator[None]:
    """Reports an error as the command line does, for the modules that other programs start."""
    try:
        yield
    except OrdealError as error:
        sys.stderr.write(error_text(error.message, error.hint, error.detail))
        sys.exit(error.code)


if __name__ == "__main__":
    with exit_on_error():
        unpack(System(Path(sys.argv[1]).resolve(), sys.argv[2]), sys.argv[3:])
