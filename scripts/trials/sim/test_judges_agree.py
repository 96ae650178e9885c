"""`--model kafka` reports the same violations as a trial's checks, both from the run directory and from its exported operations.

The histories come from simulations with the mutations of known bugs.
"""

import json

import pytest
from harness import ordeal, told

# These apply to any log. The other properties need evidence that only trials record.
ALIKE = {
    "lost-write",
    "vanished-read",
    "inconsistent-offsets",
    "duplicate",
    "aborted-read",
    "aborted-transaction-read",
    *(before + name for before in ("", "int-") for name in ("poll-skip", "nonmonotonic-poll", "nonmonotonic-send")),
}
CALLED = {"aborted-read": "G1a", "aborted-transaction-read": "G1a"}


def anomalies(tmp_path, history, *arguments: str) -> set[str]:
    done = ordeal(tmp_path, "check", str(history), "--model", "kafka", "--json", *arguments)
    assert done.returncode in (0, 1, 2), told(done)
    return {a["name"] for a in json.loads(done.stdout)["anomalies"] if a["status"] == "violated"}


MORE = ("idem.window_1", "cli.switch_uses_request_offset", "fetch.lso_inclusive")


@pytest.mark.parametrize("bug", ["repl.truncate_to_hw", "cli.skip_corrupt", *(pytest.param(bug, marks=pytest.mark.long) for bug in MORE)])
def test_both_entry_points_of_the_checker_report_the_same_violations(tmp_path, bug):
    done = ordeal(tmp_path, "sim", "--scenario", bug, "--mutate", bug, "--json")
    [row] = [json.loads(line) for line in done.stdout.splitlines() if line.startswith("{")]
    verdict = json.loads((tmp_path / row["folder"] / "verdict.json").read_text())
    named = {CALLED.get(p["name"], p["name"]) for p in verdict["properties"] if p["status"] == "violated" and p["name"] in ALIKE}
    assert named, told(done)
    exported = tmp_path / "operations.edn"
    assert named <= anomalies(tmp_path, tmp_path / row["folder"], "--export", str(exported))
    assert anomalies(tmp_path, exported) == named
