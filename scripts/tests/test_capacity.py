"""Default job counts follow CPU affinity and cgroup limits."""

import os
import subprocess
import sys

import pytest
from tree import ROOT

from ordeal import capacity
from ordeal.toolchain import build

GIB = 2**30


def process_in(tmp_path, membership, mount, files):
    """Creates a fake /proc/self and cgroup file system, and returns the path of the former."""
    for name, text in files.items():
        file = tmp_path / "control groups" / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(f"{text}\n")
    root, filesystem = mount
    (tmp_path / "cgroup").write_text(f"9:name=systemd:/\n{membership}\n")
    (tmp_path / "mountinfo").write_text(
        f"22 1 8:1 / / rw - ext4 /dev/sda1 rw\n37 22 0:33 {root} {tmp_path}/control\\040groups rw shared:9 - {filesystem}\n"
    )
    return tmp_path


V2, V1 = "cgroup2 cgroup2 rw", "cgroup cgroup rw,cpu,cpuacct"


@pytest.mark.parametrize(
    ("membership", "mount", "files", "expected"),
    [
        ("0::/", ("/", V2), {"cpu.max": "300000 100000"}, 3),
        ("0::/", ("/", V2), {"cpu.max": "10000 100000"}, 1),
        ("0::/", ("/", V2), {"cpu.max": "max 100000"}, 64),
        ("0::/", ("/", V2), {"cpu.max": "12800000 100000"}, 64),
        ("0::/pod/job", ("/", V2), {"pod/cpu.max": "150000 100000", "pod/job/cpu.max": "800000 100000"}, 2),
        ("0::/../other", ("/", V2), {"cpu.max": "100000 100000"}, 64),
        ("3:cpu,cpuacct:/docker/1", ("/docker/1", V1), {"cpu.cfs_quota_us": 400000, "cpu.cfs_period_us": 100000}, 4),
        ("3:cpu,cpuacct:/job", ("/", V1), {"job/cpu.cfs_quota_us": -1, "job/cpu.cfs_period_us": 100000}, 64),
        ("3:cpuset:/", ("/", "cgroup cgroup rw,cpuset"), {}, 64),
    ],
)
def test_cpus_follow_the_tightest_quota(tmp_path, monkeypatch, membership, mount, files, expected):
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: set(range(64)))
    assert capacity.cpus(process_in(tmp_path, membership, mount, files)) == expected


@pytest.mark.parametrize(
    ("membership", "mount", "files"),
    [
        ("0::/pod/job", ("/", V2), {"pod/memory.max": GIB, "pod/job/memory.max": "max"}),
        ("4:memory:/job", ("/", "cgroup cgroup rw,memory"), {"job/memory.limit_in_bytes": GIB, "memory.limit_in_bytes": 2**63 - 4096}),
    ],
)
def test_memory_follows_the_tightest_limit(tmp_path, membership, mount, files):
    assert capacity.memory(process_in(tmp_path, membership, mount, files)) == GIB


def test_without_cgroups_the_affinity_mask_decides(tmp_path):
    assert capacity.cpus(tmp_path) == len(os.sched_getaffinity(0))


def test_build_jobs_fit_into_the_memory_limit(monkeypatch):
    monkeypatch.setattr(capacity, "cpus", lambda: 64)
    monkeypatch.setattr(capacity, "memory", lambda: 4 * GIB)
    assert build.jobs() == 2


def test_a_process_pinned_to_one_cpu_runs_one_job():
    command = [
        "taskset",
        "-c",
        str(min(os.sched_getaffinity(0))),
        sys.executable,
        "-c",
        "from ordeal.toolchain import build; print(build.jobs())",
    ]
    assert subprocess.check_output(command, cwd=ROOT / "scripts", text=True) == "1\n"


def test_no_other_module_queries_the_size_of_the_machine():
    modules = [
        file.name
        for file in (ROOT / "scripts" / "ordeal").rglob("*.py")
        if any(word in file.read_text() for word in ("cpu_count", "SC_PHYS"))
    ]
    assert modules == ["capacity.py"]


def test_spare_time_counts_only_the_allowed_cpus(tmp_path, monkeypatch):
    monkeypatch.setattr(os, "sched_getaffinity", lambda _: {1})
    (tmp_path / "stat").write_text("cpu  9 9 9 9 9 9\ncpu0 9 9 9 9 9 9\ncpu1 1000 100 1000 20 3 1000\n\nctxt 5\n")
    assert capacity.spare_cpu_s(tmp_path / "stat") == 123 / os.sysconf("SC_CLK_TCK")
    assert capacity.spare_cpu_s(tmp_path / "missing") == 0
