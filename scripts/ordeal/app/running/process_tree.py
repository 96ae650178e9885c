"""Reads from /proc what a process and its descendants use."""

import contextlib
import os
from collections import defaultdict
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple


class Process(NamedTuple):
    pid: int
    cpu_s: float  # it includes that of the children that have exited
    memory: int  # resident bytes


def below(roots: Iterable[int]) -> list[Process]:
    """Includes the roots."""
    processes, children = {}, defaultdict(list)
    for pid in map(int, filter(str.isdecimal, os.listdir("/proc"))):
        with contextlib.suppress(OSError):  # it has exited
            fields = Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()
            cpu_s = sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")
            processes[pid] = Process(pid, cpu_s, int(fields[21]) * os.sysconf("SC_PAGE_SIZE"))
            children[int(fields[1])].append(pid)
    found = [processes[pid] for pid in roots if pid in processes]
    for one in found:
        found += [processes[pid] for pid in children[one.pid]]
    return found


def opened_for_writing(pid: int) -> Iterator[str]:
    """Yields paths, and texts such as `socket:[123]`."""
    with contextlib.suppress(OSError):  # it has exited, or belongs to another user
        for link in list(Path(f"/proc/{pid}/fd").iterdir()):
            with contextlib.suppress(OSError):  # the file has been closed
                if link.lstat().st_mode & 0o200:
                    yield os.readlink(link)
