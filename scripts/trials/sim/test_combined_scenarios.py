"""The scenarios that ask for a dedicated controller are simulated on combined nodes, where they may miss their state."""

import json
import subprocess

import pytest

from ordeal import paths
from ordeal.config import scenarios
from ordeal.errors import PASS, UNKNOWN, VIOLATION
from ordeal.validation.replication_bugs import BUGS


def exit_codes(scenario, *more):
    file = scenarios.DIRECTORY / "kafka" / f"{scenario.removeprefix('kafka.')}.yaml"
    command = [paths.binary("ordeal-sim"), "--scenario", file, "--seeds", "3", "--first", "1", "--json", *more]
    done = subprocess.run(command, capture_output=True, text=True)
    codes = [json.loads(line)["exit"] for line in done.stdout.splitlines()]
    assert len(codes) == 3, done.stderr
    return set(codes)


@pytest.mark.parametrize("scenario", sorted({bug.scenario for bug in BUGS}))
def test_a_correct_broker_does_not_fail(scenario):
    assert exit_codes(scenario) <= {PASS, UNKNOWN}


@pytest.mark.parametrize("bug", [bug for bug in BUGS if bug.mutation], ids=lambda bug: bug.mutation)
def test_a_mutation_does_not_pass(bug):
    assert exit_codes(bug.scenario, "--mutate", bug.mutation) <= {VIOLATION, UNKNOWN}
