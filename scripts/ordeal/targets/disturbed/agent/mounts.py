"""Makes a mount of another mount namespace visible in this one, where a container engine can use it."""

from __future__ import annotations

import os
from concurrent.futures import ThreadPoolExecutor

from .network import libc

CLONE_FS, CLONE_NEWNS = 0x200, 0x20000
OPEN_TREE, MOVE_MOUNT = 428, 429  # the numbers of these system calls are the same on all architectures
AT_FDCWD, OPEN_TREE_CLONE, MOVE_MOUNT_F_EMPTY_PATH, MNT_DETACH = -100, 1, 4, 2


def share(pid: int, source: str, target: str) -> None:
    """`source` is a mount in the namespace of the process."""

    def clone() -> int:
        libc("unshare", CLONE_FS)  # lets this thread leave the namespace alone
        with open(f"/proc/{pid}/ns/mnt") as namespace:
            libc("setns", namespace.fileno(), CLONE_NEWNS)
        return libc("syscall", OPEN_TREE, AT_FDCWD, os.fsencode(source), OPEN_TREE_CLONE | os.O_CLOEXEC)

    with ThreadPoolExecutor(1) as thread:
        mount = thread.submit(clone).result()
    try:
        libc("syscall", MOVE_MOUNT, mount, b"", AT_FDCWD, os.fsencode(target), MOVE_MOUNT_F_EMPTY_PATH)
    finally:
        os.close(mount)


def remove(target: str) -> None:
    libc("umount2", os.fsencode(target), MNT_DETACH)
    os.rmdir(target)
