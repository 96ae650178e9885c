"""The CPUs and memory that this process may use, which in a container is less than the machine has."""

import math
import os
import re
from collections.abc import Iterator
from pathlib import Path, PurePosixPath

PROC_SELF = Path("/proc/self")


def cpus(proc: Path = PROC_SELF) -> int:
    """Returns the number of CPUs that the affinity mask and every cgroup quota allow. A fractional quota is rounded up."""
    allowed = len(os.sched_getaffinity(0))
    for group in _cgroups("cpu", proc):
        match _numbers(group / "cpu.max") or _numbers(group / "cpu.cfs_quota_us") + _numbers(group / "cpu.cfs_period_us"):
            case [quota, period] if quota and period:
                allowed = min(allowed, math.ceil(quota / period))
    return allowed


def spare_cpu_s(stat: Path = Path("/proc/stat")) -> float:
    """Returns the time since boot in which the CPUs of the affinity mask were idle, or ran processes of a low priority."""
    allowed = {f"cpu{number}" for number in os.sched_getaffinity(0)}
    rows = [row for row in map(str.split, _read(stat).splitlines()) if allowed.intersection(row[:1])]
    return sum(int(nice) + int(idle) + int(iowait) for _, _, nice, _, idle, iowait, *_ in rows) / os.sysconf("SC_CLK_TCK")


def memory(proc: Path = PROC_SELF) -> int:
    """Returns the bytes of memory that the machine has and every cgroup limit allows."""
    limits = [os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")]
    for group in _cgroups("memory", proc):
        for name in ("memory.max", "memory.high", "memory.limit_in_bytes"):
            limits += _numbers(group / name)
    return min(limits)


def _cgroups(controller: str, proc: Path) -> Iterator[Path]:
    """Yields the directory of this process's cgroup and of each visible ancestor, in cgroup v2 and in the controller's v1 hierarchy."""
    memberships = {}
    for line in _read(proc / "cgroup").splitlines():
        _, controllers, path = line.split(":", 2)
        if not controllers or controller in controllers.split(","):
            memberships["cgroup" if controllers else "cgroup2"] = PurePosixPath(path)
    for line in _read(proc / "mountinfo").split("\n"):
        mount, _, source = line.partition(" - ")
        filesystem, *_, options = [*source.split(" "), ""][:3]
        if filesystem not in memberships or (filesystem == "cgroup" and controller not in options.split(",")):
            continue
        root, mount_point = (re.sub(r"\\([0-7]{3})", lambda octal: chr(int(octal[1], 8)), field) for field in mount.split(" ")[3:5])
        member = memberships[filesystem]
        if member.is_relative_to(root) and ".." not in member.parts:
            inside = member.relative_to(root)
            yield from (Path(mount_point, group) for group in (inside, *inside.parents))


def _numbers(file: Path) -> list[int]:
    """Returns the numbers in a control file. The values that mean "no limit" (`max`, `-1`) are left out."""
    return [int(word) for word in _read(file).split() if word.isdigit()]


def _read(file: Path) -> str:
    try:
        return os.fsdecode(file.read_bytes())
    except OSError:  # A cgroup has only the files of its enabled controllers.
        return ""
