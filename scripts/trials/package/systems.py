"""Builds minimal Debian systems once, and runs commands in a disposable copy of one without a network."""

import hashlib
import os
import platform
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from ordeal import paths
from ordeal.locks import locked

PYTHONS = {"bookworm": "3.11", "trixie": "3.13"}
OLDEST = "bookworm" if platform.libc_ver()[1] <= "2.36" else "trixie"  # the oldest release that can run a wheel built here
# This uses pivot_root, because a process in a chroot cannot create a user namespace.
ENTER = """set -e; root=$1; shift
mount --bind "$root" "$root"; mount -t proc proc "$root/proc"; mount --rbind /dev "$root/dev"; ip link set lo up
cd "$root"; pivot_root . mnt; umount -l /mnt; exec "$@"
"""


def made(suite: str, *options: str) -> Path:
    if os.geteuid() != 0:
        pytest.skip("only root can unpack a system")
    directory = paths.cache_dir() / "systems" / f"{suite}-{hashlib.sha256(repr(options).encode()).hexdigest()[:8]}"
    with locked(directory):
        if not (directory / "root").is_dir():
            shutil.rmtree(directory / "new", ignore_errors=True)
            subprocess.run(["unshare", "-m", "mmdebstrap", *options, suite, directory / "new"], check=True, stdin=subprocess.DEVNULL)
            (directory / "new").rename(directory / "root")
    return directory / "root"


class System:
    """A minimal Debian system with one additional package. /wheels contains the wheel and its dependencies."""

    def __init__(self, directory: Path, wheel: Path, suite: str = OLDEST, package: str = "python3-venv"):
        self.root, self.wheel = directory / "root", f"/wheels/{wheel.name}"
        subprocess.run(["cp", "-a", made(suite, "--variant=minbase", f"--include={package}"), self.root], check=True)
        download = [
            "download",
            "-q",
            "--only-binary=:all:",
            f"--python-version={PYTHONS[suite]}",
            "-d",
            self.root / "wheels",
            wheel,
            "pip",
            "pytest",
        ]
        subprocess.run([sys.executable, "-m", "pip", *download], check=True)

    def run(self, script: str, code: int = 0, user: int = 0, **variables: str) -> str:
        """Runs the script and returns its output."""
        environment = {"PATH": "/usr/local/bin:/usr/bin:/usr/sbin", "HOME": "/tmp", "PIP_NO_INDEX": "1", "PIP_FIND_LINKS": "/wheels"}
        become = ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups"]
        command = ["unshare", "-mnp", "--kill-child", "sh", "-c", ENTER, "sh", self.root, *become, "bash", "-ec", f"{script}\nexit"]
        done = subprocess.run(
            command, env=environment | variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=400
        )
        assert done.returncode == code, f"{script}\nexit {done.returncode}\n{done.stdout}"
        return done.stdout
