"""Builds minimal systems once, and runs commands in a disposable copy of one without a network."""

import os
import platform
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import unprivileged
from harness import ROOT

from ordeal import paths
from ordeal.locks import locked
from ordeal.package import debian, runtimes

OLD_GLIBC, UNPRIVILEGED_UID = "glibc-2.28", 65534
OLDEST = "bookworm" if platform.libc_ver()[1] <= "2.36" else "trixie"  # the oldest Debian that can run a wheel built here
# This uses pivot_root, because a process in a chroot cannot create a user namespace.
ENTER = """set -e; root=$1; shift
mount --bind "$root" "$root"; mount -t proc proc "$root/proc"; mount --rbind /dev "$root/dev"; ip link set lo up
cd "$root"; pivot_root . mnt; umount -l /mnt; exec "$@"
"""


def audit(wheel: Path) -> str:
    return " ".join(subprocess.check_output([sys.executable, "-m", "auditwheel", "show", wheel], text=True).split())


def made(suite: str, package: str) -> Path:
    if os.geteuid() != 0:
        pytest.skip("only root can unpack a system")
    directory = paths.cache_dir() / "systems" / f"{suite}-{package}-python{runtimes.PYTHON}"
    with locked(directory):
        if not (directory / "root").is_dir():
            new = directory / "new"
            shutil.rmtree(new, ignore_errors=True)
            if suite == OLD_GLIBC:
                make_with_old_glibc(new)
            else:
                debootstrap = ["unshare", "-m", "mmdebstrap", "--variant=minbase", f"--include={package}", suite, new]
                subprocess.run(debootstrap, check=True, stdin=subprocess.DEVNULL)
            runtimes.install(debian.System(new))
            new.rename(directory / "root")
    return directory / "root"


def make_with_old_glibc(root: Path) -> None:
    """conda-forge has the C library of AlmaLinux 8, and programs that run on it."""
    if not shutil.which("micromamba") or platform.machine() != "x86_64":
        pytest.skip("the old glibc comes from conda-forge, for x86-64")
    packages = ["sysroot_linux-64=2.28", "bash", "coreutils", "util-linux"]
    create = ["micromamba", "create", "-qy", "--always-copy", "-p", root / "usr", "--relocate-prefix=/usr", "-c", "conda-forge"]
    subprocess.run([*create, *packages], check=True)
    for name in ("dev", "etc", "mnt", "proc", "tmp", "usr/local/bin"):
        (root / name).mkdir(parents=True)
    (root / "tmp").chmod(0o1777)
    (root / "usr" / "bin" / "python3").unlink(missing_ok=True)  # util-linux depends on an older one
    (root / "usr" / "bin" / "sh").symlink_to("bash")
    (root / "bin").symlink_to("usr/bin")
    (root / "lib64").symlink_to("usr/x86_64-conda-linux-gnu/sysroot/lib64")


class System:
    """A minimal system with Python and one additional package. /wheels contains the wheel, its dependencies and those of the tests."""

    def __init__(self, directory: Path, wheel: Path, suite: str = OLDEST, package: str = "bash"):
        self.root, self.wheel = directory / "root", f"/wheels/{wheel.name}"
        subprocess.run(["cp", "-a", made(suite, package), self.root], check=True)
        download = ["download", "-q", "--only-binary=:all:", f"--python-version={runtimes.PYTHON}", "-d", self.root / "wheels"]
        subprocess.run([sys.executable, "-m", "pip", *download, wheel, "pip", "pipx", "pytest", "confluent-kafka"], check=True)
        shutil.copy(unprivileged.__file__, self.root)

    def add_service(self, *arguments: str) -> None:
        """Adds /job, which any user can write, with the example loop.py as ./service. It has its own Python environment."""
        self.run("python3 -m venv /app; /app/bin/pip install confluent-kafka; mkdir -m 777 /job")
        shutil.copy(ROOT / "docs" / "examples" / "app" / "python" / "loop.py", self.root / "app")
        (self.root / "job" / "service").write_text(f'#!/bin/sh\nexec /app/bin/python /app/loop.py {" ".join(arguments)} "$@"\n')
        (self.root / "job" / "service").chmod(0o755)

    def run_unprivileged(self, script: str, code: int = 0, **variables: str) -> str:
        """Runs the script in /job, as an ordinary user and under a filter that denies namespaces."""
        return self.run('cd /job; python3 /unprivileged.py bash -ec "$SCRIPT"', code, UNPRIVILEGED_UID, SCRIPT=script, **variables)

    def run(self, script: str, code: int = 0, user: int = 0, **variables: str) -> str:
        """Runs the script and returns its output."""
        environment = {"PATH": "/usr/local/bin:/usr/bin:/usr/sbin", "HOME": "/tmp", "PIP_NO_INDEX": "1", "PIP_FIND_LINKS": "/wheels"}
        become = ["chroot", f"--userspec={user}:{user}", "--groups=", "/"]
        command = ["unshare", "-mnp", "--kill-child", "sh", "-c", ENTER, "sh", self.root, *become, "bash", "-ec", f"{script}\nexit"]
        done = subprocess.run(
            command, env=environment | variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=900
        )
        assert done.returncode == code, f"{script}\nexit {done.returncode}\n{done.stdout}"
        return done.stdout
