"""Puts the machine into the same state before each load, so that only the brokers are measured.

Dirty pages from an earlier load would compete for the disk. In a virtual machine, the first access to memory that the host has not yet
backed costs more than all the work that a broker does on the same bytes.
"""

import mmap
import os
import tempfile
import time
from pathlib import Path

from ordeal import capacity

REPORTED = 2 << 20  # a guest returns free memory to its host in blocks of this size, seconds after they are freed
CALM_S, STALL_S = 2.5, 0.02  # the guest returns memory every two seconds
HUGE_PAGES = Path("/sys/kernel/mm/transparent_hugepage")
MADV_FREE = 8  # mmap lacks it if Python was built for an old glibc, as conda-forge's is
_mappings: list[mmap.mmap] = []


def prepare_machine(megabytes: int) -> None:
    """Flushes dirty pages, and touches as much memory as the load will fill. One page per block stays mapped until the next call."""
    os.sync()
    while _mappings:
        _mappings.pop().close()
    size = min(megabytes << 20, capacity.memory() // 3)
    _mappings.extend(_touch(size // REPORTED * REPORTED, huge) for huge in (False, True))


def _touch(size: int, huge: bool) -> mmap.mmap:
    """Small pages come from fragmented free memory. Huge pages come from the blocks that the page cache uses for large folios."""
    memory = mmap.mmap(-1, size, flags=mmap.MAP_PRIVATE)
    if huge and HUGE_PAGES.is_dir():
        memory.madvise(mmap.MADV_HUGEPAGE)
    memory[:: mmap.PAGESIZE] = bytes(size // mmap.PAGESIZE)
    if huge and HUGE_PAGES.is_dir():
        memory.madvise(mmap.MADV_NOHUGEPAGE)  # otherwise the kernel merges them again
    for at in range(0, size, REPORTED):
        memory.madvise(MADV_FREE, at + mmap.PAGESIZE, mmap.PAGESIZE)  # splits the huge page so that parts of it can be freed
        memory.madvise(mmap.MADV_DONTNEED, at + mmap.PAGESIZE, REPORTED - mmap.PAGESIZE)
    return memory


def await_calm(directory: Path, timeout_s: float = 20) -> None:
    """Waits until fsync latency is stable. While the host reclaims memory, every fsync can stall for up to 0.2 s."""
    began = calm_since = time.monotonic()
    with tempfile.TemporaryFile(dir=directory, buffering=0) as file:
        while (now := time.monotonic()) < min(calm_since + CALM_S, began + timeout_s):
            file.write(b"?")
            os.fdatasync(file.fileno())
            time.sleep(STALL_S / 4)
            if time.monotonic() - now > STALL_S:
                calm_since = time.monotonic()
