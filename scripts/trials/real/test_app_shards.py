"""Divides the steps of an application among trials."""

import json

import apps
import pytest
from harness import ordeal, told

# The first is in shard 1 of 2, and the second in shard 2.
STEPS = ("Produce:kill-before", "Produce:permanent-error")


def divided(runs, app, out, *options):
    arguments = ("--app", app, "--promise", "at-least-once", "--app-steps", ",".join(STEPS), "--out", str(runs / out), "--json")
    done = ordeal(runs, "run", *arguments, *options, timeout_s=900)
    return done, json.loads(done.stdout or "{}")


@pytest.mark.ci
def test_the_shards_of_a_matrix_merge_into_one_verdict(tmp_path):
    for index, step in enumerate(STEPS, 1):
        done, found = divided(tmp_path, apps.python("loop.py"), f"artifacts/{index}", "--shard", f"{index}/2")
        assert done.returncode == 0 and found["reached_steps"] == [step], told(done)
        merged = ordeal(tmp_path, "merge", str(tmp_path / "artifacts"))
        expected = (2, "did not run, first 2/2") if index == 1 else (0, "reached 2 of 2 steps")
        assert merged.returncode == expected[0] and expected[1] in merged.stdout, told(merged)
