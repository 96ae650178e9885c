"""Runs each doctest program under ASan with UBSan, and under TSan."""

import subprocess

import pytest
from harness import ROOT, build, told

from ordeal import paths
from ordeal.dev.testing import selection

PROGRAMS = dict.fromkeys(line.split()[0] for line in selection.table(paths.build_dir()).splitlines())


@pytest.mark.long
@pytest.mark.timeout(5400)
@pytest.mark.parametrize("program", PROGRAMS, ids=lambda program: program.rpartition("/")[2])
@pytest.mark.parametrize("preset", ["asan", "tsan"])
def test_unit_tests(preset, program):
    command = [build(preset, program) / program, "--test-suite-exclude=long"]
    done = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, errors="replace")
    assert done.returncode == 0 and "Status: SUCCESS" in done.stdout, told(done)
