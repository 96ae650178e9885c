"""Cross-builds the code that handles binary formats for arm64, and runs its tests under user-mode emulation."""

import os
import platform
import subprocess

import pytest
from harness import ROOT, build
from systems import made

ROOMS = ("broker/base", "broker/wire", "broker/log", "broker/kv", "workloads/history")


def sysroot():
    suite = platform.freedesktop_os_release()["VERSION_CODENAME"]
    rows = [line.partition("#")[0].split() for line in (ROOT / "scripts" / "ordeal" / "packages.txt").read_text().splitlines()]
    libraries = [row[0 if suite == "bookworm" else -1] for row in rows if row and row[0].endswith("-dev") and "clang" not in row[0]]
    root = made(suite, "--variant=extract", "--architectures=arm64", f"--include={','.join(libraries)}")
    for link in (root / "usr" / "lib" / "aarch64-linux-gnu").iterdir():
        if link.is_symlink() and (to := link.readlink()).is_absolute():
            link.unlink()
            link.symlink_to(os.path.relpath(root / to.relative_to("/"), link.parent))
    for file in root.glob("usr/lib/*/cmake/*/*.cmake"):  # some refer to their files by absolute paths
        if '"/usr' in (text := file.read_text()):
            file.write_text(text.replace('"/usr', '"${CMAKE_SYSROOT}/usr'))
    if not (root / "lib").exists():
        (root / "lib").symlink_to("usr/lib")
    return root


@pytest.mark.long
def test_checksums_codecs_logs_and_histories(monkeypatch):
    root, programs = sysroot(), [f"{room}/ordeal_{room.partition('/')[2]}_test" for room in ROOMS]
    monkeypatch.setenv("ORDEAL_SYSROOT", str(root))
    directory = build("arm64", *programs)
    for program in programs:
        subprocess.run(["qemu-aarch64-static", "-L", root, directory / program], cwd=ROOT, check=True)
