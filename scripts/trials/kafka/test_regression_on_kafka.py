"""The regression suite for leader epochs on Apache Kafka."""

import json
import shlex
from pathlib import Path

import pytest
from harness import ROOT, ordeal, told

from ordeal.validation import kafka_bugs, replication_bugs

PUBLISHED = [bug for bug in kafka_bugs.BUGS if bug.id in {one.id for one in replication_bugs.BUGS}]


def suite(runs, against, *more):
    done = ordeal(runs, "corpus", "--against", against, "--json", *more, timeout_s=1700)
    return done, {row["id"]: row for row in map(json.loads, done.stdout.splitlines())}


@pytest.mark.ci
def test_trials_that_share_a_cluster_have_their_own_evidence(tmp_path):
    done, rows = suite(tmp_path, "4.4.0", "--bug", "KAFKA-13207", "--trials", "2")
    assert done.returncode == 0, told(done)
    first, second = (Path(trial["run"]) for trial in rows["KAFKA-13207"]["trials"])
    assert (second / "nodes/1/broker.log").read_text().startswith((first / "nodes/1/broker.log").read_text())

    def times(run, file):
        return [json.loads(line)["t"] for line in (run / file).read_text().splitlines()]

    for file in ("faults.jsonl", "nodes/watch/trace.jsonl"):
        assert max(times(first, file)) < min(times(second, file))
    assert not list(first.parent.glob("cluster-*"))


@pytest.mark.long
@pytest.mark.parametrize(("patch", "failing"), [("", {"skipped-epoch": 1}), ("docs/examples/fixes/skipped-epoch.btm", {})])
def test_the_newest_release_has_only_the_skipped_epoch_and_its_fix_brings_no_other_bug(tmp_path, patch, failing):
    done, rows = suite(tmp_path, shlex.join(["4.4.0", *([str(ROOT / patch)] if patch else [])]))
    assert len(rows) == len(replication_bugs.BUGS), told(done)
    assert {name: row["exit"] for name, row in rows.items() if row["exit"] != 0} == failing, told(done)


@pytest.mark.long
@pytest.mark.usefixtures("java_8")
@pytest.mark.parametrize("bug", PUBLISHED, ids=lambda bug: bug.id)
def test_a_faulty_release_fails_in_the_row_of_its_bug(tmp_path, bug):
    done, rows = suite(tmp_path, bug.faulty, "--bug", bug.id)
    assert done.returncode == 1 and bug.violates in rows[bug.id]["reason"], told(done)
