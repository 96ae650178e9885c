"""Runs simulations that no earlier run has tried."""

import json
import time

import pytest
from harness import ordeal

SEEDS = 100


@pytest.mark.long
def test_new_seeds_violate_nothing(tmp_path):
    first = int(time.time()) * 1000
    done = ordeal(tmp_path, "sim", f"{first}-{first + SEEDS - 1}", "--jobs", "1", "--json", timeout_s=1700)
    outcomes = {row["seed"]: row["outcome"] for row in map(json.loads, done.stdout.splitlines())}
    others = {seed: outcome for seed, outcome in outcomes.items() if outcome != "pass"}
    # About one generated simulation in a thousand lacks the evidence for a pass.
    assert len(outcomes) == SEEDS and set(others.values()) <= {"unknown"} and len(others) <= 2, f"{others}\n{done.stderr}"
