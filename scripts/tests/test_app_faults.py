"""When a step counts as reached, and what the checks conclude from deleted inputs and from offsets that another broker stores."""

import contextlib
import json
from unittest.mock import MagicMock

import pytest
from app_recording import Recording, explanation, violated
from test_app import spec_of

from ordeal.app.declared.steps import Step
from ordeal.app.logs import OFFSETS, TRANSACTIONS, Logs
from ordeal.app.running.deleted_inputs import DeletedInputs, Deletion
from ordeal.app.running.sent_timeouts import SentTimeouts
from ordeal.app.running.step_faults import StepFaults
from ordeal.app.running.wire import rules_of
from ordeal.interception.proxy import Requests
from ordeal.kafka.client import Roles
from ordeal.situations.outcomes import NotReached
from ordeal.tail import Tail
from ordeal.trial import warnings


@pytest.mark.parametrize("is_intercepted", [True, False])
@pytest.mark.parametrize(("failure", "commit"), [("outage", "EndTxn"), ("leader-failover", "OffsetCommit")])
def test_a_step_that_must_begin_at_a_commit_is_injected_but_not_reached_without_one(failure, commit, is_intercepted):
    processes, wire, recovery, begun = MagicMock(), MagicMock(acks=[1]), MagicMock(), []

    def send(command, do="", **_):
        begun.extend([do] * (command == "fault.begin"))
        return MagicMock(reply={"status": "begun" if is_intercepted or do != "app.request" else "missed", "evidence": ""})

    processes.monitor.nemesis.send, processes.monitor.wait_while = send, lambda pending, *_: pending.reply
    wire.requests.return_value = {commit: Requests(5, 0)}
    recovery.groups.cluster.configure_mock(nodes=[1, 2, 3], roles=lambda _: Roles(1, 0, [1, 2, 3], [1, 2, 3]), partitions=lambda _: {})
    faults = StepFaults(processes, wire, recovery, MagicMock(commit_interval_s=1), MagicMock())
    if is_intercepted:
        faults.inject(Step("", "", failure), 1)
    else:
        with pytest.raises(NotReached, match=f"no {commit} of the instance was intercepted"):
            faults.inject(Step("", "", failure), 1)
    assert begun[:2] == ["app.request", "net.partition"] and faults.has_injected


@pytest.mark.parametrize("exit_is_reported", ["before the kill", "after the kill", "never"])
def test_an_instance_that_its_kill_misses_has_reached_the_step_if_it_had_exited_although_it_is_running_again(exit_is_reported):
    processes = MagicMock()
    faults = StepFaults(processes, MagicMock(), MagicMock(), MagicMock(commit_interval_s=1), MagicMock())
    faults.timers.expire = MagicMock()

    def exit_by_itself():
        faults.timers.event({"event": "app.exit", "id": "c101", "t": 0})
        faults.down.add(1)

    def send(_, do="", **__):
        if (do, exit_is_reported) in (("app.request", "before the kill"), ("proc.kill", "after the kill")):
            exit_by_itself()
        if do == "proc.kill":
            faults.down.clear()
        return MagicMock(reply={"status": "missed" if do == "proc.kill" else "begun", "evidence": "c101 is not running"})

    processes.monitor.nemesis.send, processes.monitor.wait_while = send, lambda pending, *_: pending.reply
    with pytest.raises(NotReached, match="is not running") if exit_is_reported == "never" else contextlib.nullcontext():
        faults.inject(Step("", "Produce", "too-large"), 1)
    assert faults.timers.expire.called == (exit_is_reported != "never")


def test_a_rebalance_ends_a_session_only_after_the_longest_rebalance_timeout():
    sent = SentTimeouts()
    for instance, rebalance_ms in ((1, 10), (2, 30)):
        sent.on_join(instance, {"GroupId": "g", "SessionTimeoutMs": 45, "RebalanceTimeoutMs": rebalance_ms})
    sent.on_join(1, {"GroupId": "old", "SessionTimeoutMs": 20})
    assert [sent.session_ms(*of) for of in (("g", 1), ("old", 1), ("g", 3))] == [30, 20, 0]


def test_an_outcome_without_an_api_selects_only_the_forms_that_kafka_sends():
    assert {rule.api for rule in rules_of({"outcome": "REQUEST_TIMED_OUT", "reply": True}, ())} == {"Produce", "CreateTopics"}
    assert "FindCoordinator" not in {rule.api for rule in rules_of({"outcome": "GROUP_AUTHORIZATION_FAILED", "topic": "a"}, ())}


@pytest.mark.parametrize(("params", "is_warned"), [("outcome: UNKNOWN_PRODUCER_ID", True), ("outcome: REQUEST_TIMED_OUT", False)])
def test_a_plan_with_an_error_of_earlier_brokers_gets_a_warning(tmp_path, params, is_warned):
    spec = spec_of(tmp_path, f"{{command: a}}\nsteps: [{{do: app.request, on: app, hold: 1s, params: {{{params}}}}}]")
    assert any("never returns" in text for text in warnings.of(spec)) == is_warned


def test_a_deleted_input_needs_an_output_only_if_it_had_been_committed(tmp_path):
    recording = Recording(6)
    recording.output(0)
    recording.commit(2)
    deleted = DeletedInputs([Deletion(("app-in", 0), 4, recording.now + 1)])
    recording.output(5)
    recording.commit(6)
    inputs = [line for line in recording.lines if line["topic"] == "app-in"]
    for line in inputs:
        line["offset"] = line["records"][0]["offset"]
    gap = {"topic": "app-in", "partition": 0, "moved_from": 0, "moved_to": 4}
    for name, lines in (("followed", recording.lines), ("final", [gap, *(line for line in recording.lines if line not in inputs[:4])])):
        (tmp_path / name).write_text("".join(f"{json.dumps({'offset': 0} | line)}\n" for line in lines))
    recording.logs = Logs(input_topics=["app-in"])
    for line in deleted.restored(Tail(tmp_path / "followed"), Tail(tmp_path / "final")):
        recording.logs.add(line)
    deleted.mark_unprocessed(recording.logs)
    [lost] = recording.assess("at-least-once").violated
    assert [one.input.places[0].offset for one in lost.findings] == [1, 4] and not recording.logs.gaps


def with_plain_offsets(recording, has_coordinator_log):
    """Reads the logs as a broker shows them that turns the offsets of a committed transaction into plain records."""
    recording.logs = Logs(input_topics=["app-in"])
    for line in recording.lines:
        if line["topic"] == OFFSETS:
            recording.logs.add(line | {"producer": -1, "transactional": False})
        elif line["topic"] != TRANSACTIONS or has_coordinator_log:
            recording.logs.add(line)
    return recording


@pytest.mark.parametrize("has_coordinator_log", [False, True])
def test_transactional_offsets_that_look_plain_leave_atomicity_undecided(has_coordinator_log):
    recording = Recording(2)
    recording.transaction([0, 1], 2)
    assessment = with_plain_offsets(recording, has_coordinator_log).assess("exactly-once")
    assert assessment.verdict == "unknown" and "does not show in __consumer_offsets" in assessment.sentence()
    assert [one.of.name for one in assessment.results if one.doubts] == ["app-output-without-commit", "app-offset-ahead"]
    assert recording.assess("at-least-once").verdict == "pass"


def test_a_loss_is_found_but_not_blamed_on_offsets_that_only_look_plain():
    recording = Recording(2)
    recording.output(0, producer=1, transactional=True)
    recording.end(1, "abort")
    recording.transaction([1], 2)
    assessment = with_plain_offsets(recording, False).assess("exactly-once")
    assert violated(assessment) == {"app-lost-input": 1} and "outside of" not in explanation(assessment)


def test_a_plain_commit_is_a_violation_if_the_coordinator_shows_a_transaction_without_offsets():
    recording = Recording(1)
    recording.output(0, producer=1, transactional=True)
    recording.end(1)
    recording.commit(1)
    assert violated(recording.assess("exactly-once")) == {"app-output-without-commit": 1}


def test_hidden_offsets_leave_losses_undecided_but_not_duplicates():
    recording = Recording(3)
    recording.output(0, 2, 2)
    recording.commit(3)
    assessment = recording.assess("at-least-once", hidden_offsets="they are hidden", recovery="stuck")
    assert assessment.verdict == "unknown" and assessment.sentence().endswith("they are hidden")
    assert violated(recording.assess("exactly-once", hidden_offsets="they are hidden")) == {"app-doubled-output": 1}
