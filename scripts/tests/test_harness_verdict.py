"""How the outcomes of situations, the observations of replication and known defects enter a verdict and its reports."""

import json
import shlex
from xml.etree import ElementTree

import pytest

from ordeal.defects.explanation import Explainer
from ordeal.defects.finding import Circumstance, Finding
from ordeal.errors import HARNESS, OrdealError
from ordeal.hunt import symptoms
from ordeal.pace import Pace, notes_of
from ordeal.reports import junit, model, summary
from ordeal.situations import catalog
from ordeal.situations.journal import FILE, Journal
from ordeal.situations.replication import observations, wire
from ordeal.trial import harness_verdict, options
from ordeal.trial import verdict as trial_verdict

KNOWN = Finding("hanging-transaction", "it hangs", situation="late-write", circumstance=Circumstance.WRITE_AFTER_MARKER)
OTHER_KNOWN = Finding("nonmonotonic-send", "it reorders", situation="late-write", circumstance=Circumstance.FIRST_BATCH_OVERTAKEN)
NEW = Finding("hanging-transaction", "it hangs for another reason", situation="late-write")
LOSS = [("acknowledged", 1, 0, "a", 0), ("delivered", 2, 0, [(0, 1, 1, [(0, "b")])])]


def record(run, *findings, compared=True, accepted=()):
    journal = Journal(run, catalog.select(["late-write", "retried-commit"]), Explainer(run, "kafka 3.5.2", accepted))
    journal.record_missed("retried-commit", "the trial ended")
    for finding in findings:
        journal.record_violation(finding)
    if compared:
        journal.record_reached("replicas-compared")
    journal.record_end()
    return journal


def checked(run, of_checker=(), trial=(), list_all=None, **spec):
    """Writes and returns the verdict of a trial on Apache Kafka 3.5.2."""
    spec = {"situations": ["all"], "accepted_defects": [], "plan_sections": {}} | spec
    (run / "trial.json").write_text(json.dumps({"target": "kafka", "versions": {"kafka": "3.5.2"}, "spec": spec} | dict(trial)))
    (run / "aggregates.json").write_text("{}")
    passed = {"verdict": "pass", "sentence": "", "reasons": [], "properties": [], "violations": [], "counts": {}}
    (run / "verdict.json").write_text(json.dumps(found := harness_verdict.complete(passed | dict(of_checker), run, None, list_all)))
    return found


def verdict_of_witness(run, violated, operations, trial=(), **more):
    """Returns the verdict on one violation of the history, for Apache Kafka 4.4.0 with `--accept known`."""
    (run / "faults.jsonl").touch()
    failed = {"verdict": "fail", "sentence": violated, "reasons": [violated], "missing_evidence": []}
    failed["violations"] = [{"property": violated, "status": "violated", "title": "", "story": [], "operations": operations, **more}]
    failed["properties"] = [{"name": violated, "status": "violated", "violated": 1, "why": ""}]
    return checked(run, failed, {"versions": {"kafka": "4.4.0"}, **dict(trial)}, list, situations=[], accepted_defects=["known"])["verdict"]


def cases_of(run):
    cases = ElementTree.fromstring(junit.junit(model.load(run))).iter("testcase")
    return {case.get("name"): next((child.tag for child in case), "passed") for case in cases}


def observe(run, rows, topic=wire.TOPIC):
    writer = observations.Writer(run, topic, [False])
    for time_ns, (kind, *arguments) in enumerate(rows, 1):
        writer.record(time_ns, 0, kind, arguments)
    writer.close()
    return observations.file_of(run, topic)


def test_observations_that_were_checked_in_the_background_count_only_for_the_next_verdict(tmp_path):
    file = observe(tmp_path, [("corrupt", 3)])
    observations.check_in_background(tmp_path)
    found, is_complete = observations.check_all(tmp_path)[wire.TOPIC]
    assert len(found) == 1 and is_complete
    file.unlink()
    assert not observations.check_all(tmp_path)


@pytest.mark.parametrize(
    ("required", "outcome", "tag"),
    [
        ([], "pass", "skipped"),
        (["replication"], "pass", "skipped"),
        (["retried-commit"], "unknown", "error"),
        (["transactions"], "unknown", "error"),
    ],
)
def test_a_situation_that_was_not_reached_is_in_every_report_and_prevents_a_pass_if_it_was_named(tmp_path, required, outcome, tag):
    record(tmp_path)
    assert checked(tmp_path, required_situations=required)["verdict"] == outcome
    assert (cases_of(tmp_path)["retried-commit"], cases_of(tmp_path)["replicas-compared"]) == (tag, "passed")
    text = summary.summary(model.load(tmp_path))
    assert "reached 1 of 19 situations" in text and "Not reached: retried-commit (the trial ended)" in text


def test_a_named_situation_that_the_target_lacks_and_one_that_is_undecided_prevent_a_pass(tmp_path):
    journal = record(tmp_path)
    assert "this target does not support it" in checked(tmp_path, required_situations=["probe-table"])["sentence"]
    journal.record_reached("late-write")
    journal.record_undecided("late-write", "this machine was slow")
    assert "late-write could not be decided" in checked(tmp_path)["sentence"] and cases_of(tmp_path)["late-write"] == "error"


def test_the_verdict_names_what_an_option_has_turned_off(tmp_path):
    found = checked(tmp_path, situations=[], situations_turned_off_by="--max-unavailable")
    assert model.turned_off(found) == ["--max-unavailable turned off the situations"] and cases_of(tmp_path)["the situations"] == "skipped"
    record(tmp_path).record_turned_off("late-write", "its model assumes a default", "the setting a.b")
    assert "the setting a.b turned off late-write" in trial_verdict._details("pass", checked(tmp_path))[-1]


@pytest.mark.parametrize(
    ("findings", "outcome"),
    [
        ([NEW], "fail"),
        ([KNOWN], "pass"),
        ([KNOWN] * 5, "pass"),
        ([OTHER_KNOWN], "fail"),
        ([*[KNOWN] * 5, NEW], "fail"),
        ([NEW, KNOWN], "fail"),
    ],
)
def test_only_the_accepted_defect_is_allowed(tmp_path, findings, outcome):
    journal = record(tmp_path, *findings, accepted=["KAFKA-14402"])
    found = checked(tmp_path, accepted_defects=["KAFKA-14402"])
    (row,) = found["properties"]
    assert (found["verdict"], bool(journal.alarm), row["count"]) == (outcome, outcome == "fail", len(findings))
    assert found["violations"][row["first_violation"]]["status"] == row["status"] == ("violated" if outcome == "fail" else "allowed")


def test_a_defect_of_kafka_in_our_broker_is_a_new_finding_that_cannot_be_accepted(tmp_path):
    record(tmp_path, KNOWN)
    found = checked(tmp_path, trial={"target": "ordeal"}, accepted_defects=["known", "KAFKA-14402"])
    assert found["verdict"] == "fail" and "resembles KAFKA-14402" in found["reasons"][-1] and "--accept" not in json.dumps(found)
    assert {name: one["defect"] for name, one in symptoms.of(tmp_path).items()} == {"hanging-transaction.late-write": ""}


def test_a_failure_begins_with_the_new_finding_names_each_defect_once_and_can_be_repeated_alone(tmp_path):
    journal = Journal(tmp_path, catalog.select(["late-write"]))
    for name in ("crash", "pause", "slow-links"):
        journal.record_round(name, wire.TOPIC)
        for finding in (KNOWN, OTHER_KNOWN) * 4:
            journal.record_violation(finding)
    journal.record_violation(Finding("zombie-write", "a zombie wrote", since=10**19, situation="late-write"))
    trial = {"command": "ordeal run --yes --time 5m --nodes 4 --seed 3", "crashes": ["n1 exited"]}
    found = checked(tmp_path, trial=trial, plan_sections={"cluster": {"config": {"num.io.threads": "2"}}})
    shown = "\n".join([found["sentence"], *trial_verdict._details("fail", found)])
    assert shown.startswith("zombie-write") and [shown.count(name) for name in ("KAFKA-14402; 12 times", "KAFKA-14359")] == [1, 1]
    assert summary.summary(model.load(tmp_path)).splitlines()[2].startswith("zombie-write") and "--accept known" in found["next"][1]["text"]
    assert set(symptoms.of(tmp_path)) == {"zombie-write.late-write", "KAFKA-14402", "KAFKA-14359", "broker-crash"}
    spec = options.of_command(command := found["next"][0]["command"])
    assert (spec.situations, spec.rounds, spec.nodes, spec.seed, spec.fail_fast) == (["late-write"], ["slow-links"], 4, 3, True)
    assert spec.settings["num.io.threads"] == "2" and "--yes" not in shlex.split(command)


def test_a_finding_has_the_rounds_whose_topics_show_it(tmp_path):
    journal = Journal(tmp_path, {})
    for number, (text, violations) in enumerate({"crash": 5, "elect n1": 1, "elect n2": 0, "elect n3": 2}.items()):
        journal.record_round(text, topic := f"situation.replication.{number}")
        for _ in range(violations):
            journal.record_violation(Finding("lost-write", text, situation="replicas-compared", prefix=topic))
    checked(tmp_path)
    assert symptoms.of(tmp_path)["unsafe-commit"]["rounds"] == ["elect n3", "elect n1", "crash"]
    assert [symptoms.of(tmp_path, text)["unsafe-commit"]["text"] for text in ("", "elect n1")] == ["crash", "elect n1"]


def failed_history(offsets, listed, *others, missing=()):
    """Returns the checker's verdict with duplicates at these offsets, and all of them as violations."""
    violations = [
        {
            "property": "duplicate",
            "status": "violated",
            "title": "",
            "story": [],
            "operations": [{"topic": "t", "partition": 0, "offset": at}],
        }
        for at in offsets
    ]
    rows = [{"name": name, "status": "violated", "violated": len(offsets), "why": ""} for name in (*others, "duplicate")]
    reasons = [name for row in rows for name in [row["name"]] * (row["violated"] if row["name"] == "settings" else 1)]
    found = {"verdict": "fail", "sentence": reasons[0], "reasons": [*reasons, *missing], "missing_evidence": list(missing)}
    return found | {"properties": rows, "violations": violations[:listed]}, violations


@pytest.mark.parametrize(
    ("history", "accepted", "outcome", "finding"),
    [
        (failed_history([18, 19], 2), ["known"], "pass", "producer-snapshot"),
        (failed_history([18, 19], 1), ["producer-snapshot"], "pass", "producer-snapshot"),
        (failed_history([18, 19], 2), ["KAFKA-20734"], "fail", "producer-snapshot"),
        (failed_history([18, 20], 1), ["known"], "fail", "duplicate"),  # the checker did not list the one outside the bounds
        (failed_history([17, 18, 19], 3), ["known"], "fail", "duplicate"),
        (failed_history([18, 19], 2, missing=["a partition was not read"]), ["known"], "unknown", "producer-snapshot"),
        (failed_history([18, 19], 2, "settings", "lost-write"), ["known"], "fail", "producer-snapshot"),
    ],
)
def test_the_history_is_allowed_only_if_accepted_defects_explain_every_violation(tmp_path, history, accepted, outcome, finding):
    (tmp_path / "nodes" / "1").mkdir(parents=True)
    (tmp_path / "nodes" / "1" / "broker.log").write_text(
        f"[partition=t-0] Loading producer state from snapshot file '/logs/{20:020}.snapshot'\n"
        "for producer 1 at offset 25 in partition t-0: 7 (incoming seq. number), 8 (current end sequence number)\n"
    )
    found = checked(tmp_path, history[0], list_all=lambda: history[1], situations=[], accepted_defects=accepted)
    assert (found["verdict"], found["findings"][-1]["name"]) == (outcome, finding) and "producer-snapshot" in found["reasons"][-1]
    assert ("duplicate" in found["reasons"]) == (found["properties"][-1]["status"] == "violated")


def test_the_violations_of_replication_are_derived_from_the_observations(tmp_path):
    journal = Journal(tmp_path, catalog.select([]))
    journal.record_round("crash", wire.TOPIC)
    journal.record_violation(Finding("duplicate", "recorded", situation="replicas-compared", prefix=wire.TOPIC), is_derived=True)
    journal.record_reached("replicas-compared")
    journal.record_end()
    file = observe(tmp_path, LOSS)
    assert [(one["name"], one["examples"][0]["offsets"]) for one in checked(tmp_path)["findings"]] == [
        ("unsafe-commit", {f"{wire.TOPIC}/0": [0]})
    ]
    observe(tmp_path, LOSS[:1])
    assert checked(tmp_path)["verdict"] == "pass"
    complete = file.read_bytes()
    for size in range(0, len(complete) - 1, 5):
        file.write_bytes(complete[:size])
        found = checked(tmp_path)
        assert found["sentence"].startswith("duplicate: recorded") and any("incomplete" in reason for reason in found["reasons"])


@pytest.mark.parametrize("line", [b"\xff", b"{}", b'[1, 0, "other"]', b'[1, 5, "note", ""]', b'[1, 0, "delivered", 1, 0, [7]]'])
def test_a_corrupt_observation_is_reported_with_its_place(tmp_path, line):
    record(tmp_path)
    file = observe(tmp_path, LOSS)
    file.write_bytes(file.read_bytes().replace(b"\n", b"\n" + line + b"\n", 1))
    with pytest.raises(OrdealError, match=f"{file.name}:2:"):
        checked(tmp_path)


def test_incomplete_evidence_never_passes(tmp_path):
    assert checked(tmp_path)["verdict"] == "unknown"
    record(tmp_path, compared=False)
    assert "the replicas were not compared" in checked(tmp_path)["sentence"]
    (tmp_path / FILE).unlink()
    journal = record(tmp_path)
    complete = (tmp_path / FILE).read_bytes()
    journal.record_missed("replicas-compared", "the trial ended")  # in one of several rounds
    assert checked(tmp_path)["verdict"] == "unknown"
    for size in range(0, len(complete) - 1, 7):
        (tmp_path / FILE).write_bytes(complete[:size])
        assert checked(tmp_path)["verdict"] == "unknown"


@pytest.mark.parametrize(
    "line",
    [
        b"\xff",
        b"[]",
        b'{"event": "violation"}',
        b'{"event": "other"}',
        json.dumps(NEW.as_row() | {"event": "violation", "defect": "", "offsets": []}).encode(),
    ],
)
def test_a_corrupt_line_is_reported_with_its_place(tmp_path, line):
    record(tmp_path)
    (tmp_path / FILE).write_bytes((tmp_path / FILE).read_bytes().replace(b"\n", b"\n" + line + b"\n", 1))
    with pytest.raises(OrdealError) as raised:
        checked(tmp_path)
    assert raised.value.code == HARNESS and f"{FILE}:2:" in raised.value.message


@pytest.mark.parametrize(("sync_s", "cpu_stretch", "slowdown"), [(0.001, 1, 1), (0.15, 1, 6), (0.001, 12, 4)])
def test_the_clock_of_timeouts_runs_slower_on_a_starved_machine_and_the_verdict_says_so(monkeypatch, sync_s, cpu_stretch, slowdown):
    monkeypatch.setattr("ordeal.pace.time.monotonic", lambda: now)
    now = 0
    pace = Pace()
    was_starved, now = pace.watch_starvation(), 60
    pace.advance(now, sync_s, cpu_stretch)
    assert (pace.now(), pace.extend(1), was_starved()) == (pytest.approx(60 / slowdown), pytest.approx(slowdown), slowdown > 1)
    assert [f"{slowdown}.0 times" in note for note in notes_of(pace.measurements())] == [True] * (slowdown > 1)
