"""Combines the stored evidence of an application with the verdict on its cluster."""

import json
from dataclasses import replace
from pathlib import Path

import pytest
from app_recording import Recording
from test_app_checks import correct, outputs_first, txn

from ordeal.app.checking.assessment import Recorded, combine
from ordeal.app.recorded import stored
from ordeal.errors import OrdealError
from ordeal.trial import verdict as trial_verdict


def run_directory(directory, recording, **more):
    (directory / "app").mkdir()
    stored.write(replace(recording.evidence(), **more), directory)
    (directory / "app" / "transcript.jsonl").write_text("".join(json.dumps(line) + "\n" for line in recording.lines))
    (directory / "trial.json").write_text(json.dumps({"min_faults": 0, "spec": {"app": {"aborted": False}}}))


def cluster_results(verdict="pass", faults=(), properties=()):
    """Returns a verdict and aggregates in the checker's format."""
    document = {"verdict": verdict, "sentence": "SENTENCE", "reasons": [], "properties": list(properties), "violations": [], "counts": {}}
    aggregates = {"t0_ns": 0, "t1_ns": 10**10, "bucket_ns": 10**9, "series": {"send_ok": [0] * 10}, "lanes": {}, "faults": list(faults)}
    return document, aggregates


def combined(directory, cluster="pass", **more):
    return combine(directory, Recorded(stored.read(directory), *cluster_results(cluster, **more)), {}, "exactly-once")[0]


@pytest.mark.parametrize(
    ("cluster", "begins", "ends"),
    [
        ("pass", "the application upheld exactly-once", "the cluster violated no guarantee"),
        ("unknown", "the application upheld exactly-once", "the check of the cluster is incomplete: SENTENCE"),
        ("fail", "the cluster violated one of its guarantees", "the application was not checked: SENTENCE"),
    ],
)
def test_the_headline_names_the_subject_of_each_claim(tmp_path, cluster, begins, ends):
    run_directory(tmp_path, correct())
    found = combined(tmp_path, cluster)
    assert found["verdict"] == cluster and found["sentence"].startswith(begins) and found["sentence"].endswith(ends)
    assert any(row["checked"] for row in found["properties"]) == (cluster != "fail")
    assert combined(tmp_path, cluster) == found


@pytest.mark.parametrize("cluster", ["pass", "unknown", "fail"])
def test_a_violation_by_the_application_fails_regardless_of_the_cluster(tmp_path, cluster):
    outputs_first(recording := Recording(2))
    run_directory(tmp_path, recording)
    assert combined(tmp_path, cluster)["verdict"] == "fail"


def test_the_headline_includes_the_anomalies_of_the_client_library(tmp_path):
    run_directory(tmp_path, correct())
    found = combined(tmp_path, properties=[{"name": "duplicate", "count": 2, "by_client": 2, "first_violation": None}])
    assert found["verdict"] == "pass" and found["sentence"].endswith("; in the check of the cluster, SENTENCE")


def test_aggregates_are_replaced_only_by_a_complete_document(tmp_path, monkeypatch):
    def checker(directory, _promise, *options):
        document, aggregates = cluster_results()
        Path(options[-1] if options else directory, "aggregates.json").write_text(json.dumps(aggregates))
        return document

    monkeypatch.setattr(trial_verdict, "of_cluster", checker)
    run_directory(tmp_path, correct())
    (tmp_path / "app" / "workload.json").touch()
    assert trial_verdict.judge(tmp_path) == 0
    complete = (tmp_path / "aggregates.json").read_text()
    assert sum(json.loads(complete)["series"]["app_output"]) == 2
    (tmp_path / "app" / "evidence.json").write_text("corrupt")
    with pytest.raises(OrdealError):
        trial_verdict.judge(tmp_path)
    assert (tmp_path / "aggregates.json").read_text() == complete


def test_planned_faults_that_all_missed_the_application_give_no_pass(tmp_path):
    run_directory(tmp_path, correct())
    kill = {"id": "k", "kind": "proc.kill", "targets": "c101", "verified": True, "begin_ns": 9 * 10**9}
    assert combined(tmp_path, faults=[kill])["verdict"] == "unknown"


def as_schema_1(directory):
    file = directory / "app" / "evidence.json"
    new = json.loads(file.read_text())
    old = {
        name: value
        for name, value in new.items()
        if name not in ("transactions", "other_topics", "aborted", "faults_from_ms", "held_up", "repeating")
    }
    old |= {"outputs": [row[:7] for row in new["outputs"]], "commits": [row[:4] for row in new["commits"]]}
    file.write_text(json.dumps(old | {"schema": 1, "offsets_in_transactions": True}))


@pytest.mark.parametrize(
    ("application", "verdict"), [(lambda recording: recording.transaction([0, 1], 2), "pass"), (outputs_first, "fail")]
)
def test_a_run_of_schema_1_gets_its_transactions_from_the_transcript(tmp_path, application, verdict):
    application(recording := Recording(2))
    run_directory(tmp_path, recording)
    as_schema_1(tmp_path)
    assert combined(tmp_path)["verdict"] == verdict
    (tmp_path / "app" / "transcript.jsonl").unlink()
    assert combined(tmp_path)["verdict"] == "unknown"


def test_a_run_of_schema_1_with_an_open_transaction_blames_no_application(tmp_path):
    recording = Recording(2)
    recording.transaction([0], 1)
    recording.commit(2, **txn())
    run_directory(tmp_path, recording, recovery="stuck")
    as_schema_1(tmp_path)
    assert combined(tmp_path)["verdict"] == "unknown"


@pytest.mark.parametrize(
    ("field", "value", "message"),
    [
        ("settle_s", "1", "settle_s has '1' where int is expected"),
        ("outputs", [[0, ["app-out", 0, None], 0, 0, 0, "plain", None]], "outputs.place.offset has None"),
        ("outputs", [[5, ["app-out", 0, 0], 0, 0, 0, "plain", None]], "a destination that does not exist"),
        ("transactions", [], "a transaction that does not exist"),
        ("inputs", [[1, None, 0, "there", [], [[1, 1]]]], "an input has no offset"),
        ("colour", 1, "the field 'colour' is missing or unknown"),
    ],
)
def test_corrupt_evidence_is_rejected_with_its_field(tmp_path, field, value, message):
    run_directory(tmp_path, correct())
    file = tmp_path / "app" / "evidence.json"
    file.write_text(json.dumps(json.loads(file.read_text()) | {field: value}))
    with pytest.raises(OrdealError, match=message):
        stored.read(tmp_path)
