"""Puts the machine into the same state before each load, so that it is the brokers that are measured.

What an earlier load wrote would compete for the disk, and the first touch of memory that a virtual machine's host has not
backed yet takes longer than all that a broker does with a byte.
"""

import mmap
import os
import tempfile
import time
from pathlib import Path

from ordeal import capacity

REPORTED = 2 << 20  # a guest hands free memory back to its host in whole blocks of this size, seconds after they fell free
CALM_S, STALL_S = 2.5, 0.02  # it does so every two seconds
HUGE_PAGES = Path("/sys/kernel/mm/transparent_hugepage")
_held: list[mmap.mmap] = []


def prepare_machine(megabytes: int) -> None:
    """Writes out what is dirty, and touches as much memory as the load will fill. One page of each block is held until the next call."""
    os.sync()
    while _held:
        _held.pop().close()
    size = min(megabytes << 20, capacity.memory() // 3)
    _held.extend(_touch(size // REPORTED * REPORTED, huge) for huge in (False, True))


def _touch(size: int, huge: bool) -> mmap.mmap:
    """Small pages come from the scraps of free memory, huge ones from the whole blocks that the page cache cuts its large folios from."""
    memory = mmap.mmap(-1, size, flags=mmap.MAP_PRIVATE)
    if huge and HUGE_PAGES.is_dir():
        memory.madvise(mmap.MADV_HUGEPAGE)
    memory[:: mmap.PAGESIZE] = bytes(size // mmap.PAGESIZE)
    if huge and HUGE_PAGES.is_dir():
        memory.madvise(mmap.MADV_NOHUGEPAGE)  # or the kernel makes them whole again
    for at in range(0, size, REPORTED):
        memory.madvise(mmap.MADV_FREE, at + mmap.PAGESIZE, mmap.PAGESIZE)  # splits a huge page, which would be freed only as a whole
        memory.madvise(mmap.MADV_DONTNEED, at + mmap.PAGESIZE, REPORTED - mmap.PAGESIZE)
    return memory


def await_calm(folder: Path, patience_s: float = 20) -> None:
    """Before latencies are taken: while the host takes memory back, every fsync of the machine waits for it, up to 0.2 s."""
    began = calm_since = time.monotonic()
    with tempfile.TemporaryFile(dir=folder, buffering=0) as file:
        while (now := time.monotonic()) < min(calm_since + CALM_S, began + patience_s):
            file.write(b"?")
            os.fdatasync(file.fileno())
            time.sleep(STALL_S / 4)
            if time.monotonic() - now > STALL_S:
                calm_since = time.monotonic()
