"""Runs every doctest program under ASan with UBSan, and the tests that start threads under TSan."""

import os
import re
import subprocess

import pytest
from harness import ROOT, build, told
from sanitizer_reports import ENVIRONMENT, reports_that_count

from ordeal import paths
from ordeal.dev.testing import selection
from ordeal.dev.testing.sources import Sources, reachable

pytestmark = [pytest.mark.long, pytest.mark.timeout(5400)]
SOURCES = [line.split() for line in selection.table(paths.build_dir()).splitlines()]
PROGRAMS = dict.fromkeys(program for program, _ in SOURCES)
NOT_LONG = "--test-suite-exclude=long"
EXIT_AT_THE_FIRST_THREAD = "void _exit(int); int pthread_create() { _exit(1); } int thrd_create() { _exit(1); }"


def run(program, source, **variables):
    """Each file gets a process, as in the default tier. TSan cannot fork after another file's test has abandoned a thread."""
    command = [program, NOT_LONG, f"--source-file=*{source}"]
    return subprocess.run(command, cwd=ROOT, env=os.environ | variables, capture_output=True, text=True, errors="replace")


def count_passed(preset, program, source):
    done = run(program, source, **ENVIRONMENT[preset])
    assert done.returncode == 0 and "Status: SUCCESS" in done.stdout and not reports_that_count(done.stderr), told(done)
    return int(re.search(r"test cases: +(\d+)", done.stdout)[1])


@pytest.mark.parametrize("program", PROGRAMS, ids=lambda program: f"asan-{program.rpartition('/')[2]}")
def test_unit_tests(program):
    built = build("asan", program) / program
    passed = sum(count_passed("asan", built, source) for owner, source in SOURCES if owner == program)
    assert f"filters: {passed}\n" in subprocess.check_output([built, NOT_LONG, "--count"], text=True)


def test_unit_tests_that_start_threads_have_no_data_race(tmp_path):
    """A simulated cluster runs on one thread. Only RocksDB and the checker start others there, and their own tests run here."""
    library, includes = tmp_path / "threads.so", Sources().used_by
    subprocess.run(["gcc", "-shared", "-fPIC", "-x", "c", "-", "-o", library], input=EXIT_AT_THE_FIRST_THREAD, text=True, check=True)
    candidates = [(program, source) for program, source in SOURCES if "simulator/trial/sim_cluster.h" not in reachable([source], includes)]
    plain = build("dev", *dict(candidates))
    threaded = [(program, source) for program, source in candidates if run(plain / program, source, LD_PRELOAD=str(library)).returncode]
    assert {"broker/real/blocking_pool_test.cpp", "broker/kv/kv_store_test.cpp", "checker/verdict/cpus_test.cpp"} <= {
        source for _, source in threaded
    }
    directory = build("tsan", *dict(threaded))
    assert all(count_passed("tsan", directory / program, source) for program, source in threaded)
