"""Runs each doctest program under ASan with UBSan, and under TSan."""

import re
import subprocess

import pytest
from harness import ROOT, build, told

from ordeal import paths
from ordeal.dev.testing import selection

SOURCES = [line.split() for line in selection.table(paths.build_dir()).splitlines()]
PROGRAMS = dict.fromkeys(program for program, _ in SOURCES)


@pytest.mark.long
@pytest.mark.timeout(5400)
@pytest.mark.parametrize("program", PROGRAMS, ids=lambda program: program.rpartition("/")[2])
@pytest.mark.parametrize("preset", ["asan", "tsan"])
def test_unit_tests(preset, program):
    """Each file gets a process, as in the default tier. TSan cannot fork after another file's test has abandoned a thread."""
    command, passed = [build(preset, program) / program, "--test-suite-exclude=long"], 0
    for source in (source for owner, source in SOURCES if owner == program):
        done = subprocess.run([*command, f"--source-file=*{source}"], cwd=ROOT, capture_output=True, text=True, errors="replace")
        assert done.returncode == 0 and "Status: SUCCESS" in done.stdout, told(done)
        passed += int(re.search(r"test cases: +(\d+)", done.stdout)[1])
    assert f"filters: {passed}\n" in subprocess.check_output([*command, "--count"], text=True)
