"""The choice of an application's steps, and the causes and stages that their evidence shows."""

import pytest
from app_recording import ID, Recording, explanation, violated
from test_app import spec_of
from test_cli import ordeal

from ordeal.app.declared import steps
from ordeal.app.declared.declaration import App
from ordeal.app.recorded import stages
from ordeal.app.recorded.evidence import LastActivity, StepRun
from ordeal.app.running import step_runner
from ordeal.app.running.wire import rules_of
from ordeal.commands import run
from ordeal.errors import OrdealError
from ordeal.trial import options


def test_each_step_has_a_name_that_selects_it_and_an_error_that_a_broker_can_return():
    app = App(service_commands={"db": "x"})
    listed = steps.listed(app, {"": steps.APIS}, {"": ["a", "b"]})
    app.steps = [step.name for step in listed]
    steps.check_patterns(app)
    for step in listed:
        assert [name for name in app.steps if steps.matches(name, step.name)] == [step.name]
        assert not step.error or list(rules_of({"api": step.api, "outcome": step.error}, ()).values()) == [""]


@pytest.mark.parametrize(
    ("arguments", "plan", "repeats"),
    [
        ("", "app-steps", False),
        ("--time 20s", "app-steps", True),
        ("--plan app-steps", "app-steps", False),
        ("--security ssl", "app-steps", False),
        *((one, "app", False) for one in ("--plan app", "--app-oracle baseline", "--max-unavailable 9s")),
    ],
)
def test_steps_are_the_default_where_they_apply(arguments, plan, repeats):
    spec = options.resolve(run.parser().parse_args(["--app", "a", *arguments.split()]))
    assert (spec.plan_name, bool(spec.app["steps"]), spec.repeats_app_steps) == (plan, plan == "app-steps", repeats)


@pytest.mark.parametrize(("arguments", "durability"), [("", "page-cache"), ("--durability fsync", "fsync"), ("--plan app", "fsync")])
def test_brokers_do_not_sync_for_steps_unless_that_is_requested(arguments, durability):
    assert options.resolve(run.parser().parse_args(["--app", "a", *arguments.split()])).durability == durability


REQUEST = "{command: a}\nsteps: [{do: app.request, on: app, hold: 1s, params: {%s}}]"


@pytest.mark.parametrize(
    ("section", "arguments", "message"),
    [
        ("{command: a}", "--app-steps Produce:kil-before", "Produce:kill-before"),
        ("{command: a}", "--app-steps Fetch:kill-before", "no step"),
        ("{command: a}", "--app-steps sigterm,", "no step ''"),
        ("{command: a}", "--app-steps sigterm --app-oracle baseline", "--app-oracle"),
        ("{command: a, steps: [kill]}\nsteps: []", "", "a plan that has `steps`"),
        ("{command: a, steps: []}", "", "app.steps: the list is empty"),
        ("{command: a, stages: {x: b}}", "", "can have neither"),
        ("{stages: {x: {instances: 1}}}", "", "app.stages.x: a stage needs"),
        ("{stages: {'x:y': b}}", "", "a name must"),
        (REQUEST % "api: Produce, outcome: NOT_COORDINATOR", "", "NOT_COORDINATOR cannot be injected into Produce"),
        (REQUEST % "api: Produce, outcome: MESSAGE_TOO_LARGE, reply: true", "", "has not applied"),
        (REQUEST % "api: Produce, outcome: lose-response", "", "lose_response"),
        (REQUEST % "api: produce, outcome: hold", "", "no API 'produce'"),
    ],
)
def test_an_impossible_step_is_rejected(tmp_path, section, arguments, message):
    with pytest.raises(OrdealError) as caught:
        spec_of(tmp_path, section, *arguments.split())
    assert caught.value.code == 64 and message in caught.value.message


def test_a_requested_step_that_was_missed_and_an_early_end_rule_out_a_pass():
    runs = [StepRun("kill", "", "", 1, 2), StepRun("outage", "", step_runner.NO_TIME)]
    assert not step_runner.doubts_of(runs, ["all"], True)
    assert step_runner.doubts_of(runs, ["kill", "outage"], True) == ["the step outage was not reached: the time was up"]
    assert step_runner.doubts_of([runs[0], StepRun("outage", "", f"{step_runner.NOT_RECOVERED} kill")], ["all"], True)


@pytest.mark.parametrize(
    ("name", "reason", "is_doubt"),
    [
        ("outage", step_runner.NO_TIME, True),
        ("billing:Produce:unavailable", step_runner.NO_TIME, True),
        ("scale-out", step_runner.NO_TIME, True),
        ("leader-failover", "no other broker can take over", False),
    ],
)
def test_the_default_time_may_not_leave_out_any_step(name, reason, is_doubt):
    assert bool(step_runner.doubts_of([StepRun("kill", "", "", 1, 2), StepRun(name, "", reason)], ["all"], False)) == is_doubt


def losing(*fault):
    recording = Recording(3)
    recording.assign(1)
    recording.output(0, 2)
    recording.fault(fault[0], fault[1], 50, *fault[2:])
    recording.commit(3)
    return recording


@pytest.mark.parametrize(
    ("fault", "acks", "cause"),
    [
        (("app.request", "c101", "Produce failed with INVALID_RECORD; 1 request affected"), -1, "a write with INVALID_RECORD, and"),
        (("app.request", "c101", "Produce dropped"), -1, "before the output was acknowledged"),
        (("app.request", "c101", "Produce dropped"), 0, "acks=0"),
        (("proc.kill", "n1"), 1, "acks=1"),
        (("proc.kill", "n1"), -1, ""),
        (("proc.kill", "c101"), 1, ""),
        (("app.request", "c102", "Produce failed with INVALID_RECORD"), -1, ""),
        (("app.request", "c101", "Produce reply dropped"), -1, ""),
        (("app.request", "c101", "OffsetCommit failed with NOT_COORDINATOR"), -1, ""),
        (("app.request", "c101", "OffsetFetch failed with X"), -1, "instead of at the committed offset"),
        (("app.request", "c101", "Fetch failed with X"), -1, "must not discard other records"),
        (("app.request", "c101", "AddOffsetsToTxn failed with X"), -1, "seek to the committed offsets"),
        (("app.request", "c102", "AddOffsetsToTxn failed with X"), -1, ""),
        (("app.request", "c101", "AddOffsetsToTxn held"), -1, ""),
        (("net.partition", "c101"), -1, "a network partition had blocked"),
        (("net.partition", "c102"), -1, ""),
    ],
)
def test_the_wire_explains_a_loss_only_if_it_shows_the_cause(fault, acks, cause):
    named = explanation(losing(*fault).assess("at-least-once", acks=[acks])).partition("Cause: ")[2]
    assert cause in named and bool(cause) == bool(named)


@pytest.mark.parametrize("producer", [-1, 7])
def test_a_lost_response_explains_a_duplicate_only_without_idempotence(producer):
    recording = Recording(1)
    recording.output(0, producer=producer)
    recording.fault("app.request", "c101", 50, "Produce reply lost")
    recording.output(0, producer=producer)
    recording.commit(1)
    assert ("repeated it without idempotence" in explanation(recording.assess("at-most-once"))) == (producer < 0)


@pytest.mark.parametrize("acks", [0, -1])
def test_losses_without_a_fault_look_deliberate_unless_writes_are_not_acknowledged(acks):
    recording = Recording(5)
    recording.output(0, 4)
    recording.commit(5)
    assert ("while no fault was active" in explanation(recording.assess("at-least-once", acks=[acks]))) == bool(acks)


def test_a_write_that_fails_after_the_commit_does_not_explain_the_loss():
    recording = losing("proc.kill", "n1")
    recording.now += 1000
    recording.fault("app.request", "c101", 50, "Produce failed with NOT_LEADER_OR_FOLLOWER")
    found = recording.assess("at-least-once", acks=[1], steps=[StepRun("leader-failover", "", "", 1000, recording.now)])
    assert "Cause: the producer writes with acks=1" in explanation(found)


@pytest.mark.parametrize(("after_commit_ms", "cause"), [(-5, "committed the offset anyway"), (5, "a write was then rejected")])
def test_a_rejection_counts_as_ignored_only_if_it_preceded_the_commit(after_commit_ms, cause):
    recording = losing("proc.kill", "c102")
    fired_ns = {"app.request": (recording.now + after_commit_ms) * 10**6}
    recording.now += 20
    recording.fault("app.request", "c101", 50, "Produce failed with X")
    assert cause in explanation(recording.assess("at-least-once", fired_ns=fired_ns, hit_inputs={"app.request": [ID(1)]}))


@pytest.mark.parametrize(("host", "commits_again"), [("c102", False), ("c102", True), ("c101", False), ("n1", False)])
def test_only_the_last_commit_of_an_undisturbed_owner_is_blamed_on_the_rebalance(host, commits_again):
    recording = losing("proc.kill", host)
    if commits_again:
        recording.commit(3)
    recording.assign(2)
    found = explanation(recording.assess("at-least-once", acks=[-1]))
    assert ("when partitions are revoked" in found) == (host == "c102" and not commits_again)


def test_a_loss_at_a_rebalance_does_not_belong_to_the_next_step():
    recording = Recording(3)
    recording.assign(1)
    recording.output(0, 2)
    recording.commit(3)
    recording.assign(2)
    recording.fault("app.request", "c101", 50, "Produce failed with X")
    runs = [StepRun("a", "", "", 1, recording.now), StepRun("b", "", "", recording.now, recording.now + 100)]
    found = explanation(recording.assess("at-least-once", steps=runs, acks=[-1]))
    assert "when partitions are revoked" in found and found.endswith("--app-steps a") and "failed with X" not in found


def test_a_loss_that_one_step_repeats_is_reported_before_one_of_the_warm_up():
    recording = Recording(4)
    recording.output(1, 3)
    recording.commit(2)
    recording.now += 5000
    runs = [StepRun("a", "", "", recording.now, recording.now + 200)]
    recording.commit(4)
    assert explanation(recording.assess("at-least-once", steps=runs)).endswith("--app-steps a")


@pytest.mark.parametrize("early", [2, 3])
def test_commits_beyond_the_end_of_a_partition_explain_a_loss(early):
    recording = Recording(0)
    for serial in range(early):
        recording.commit(serial + 1)
        recording.input(serial)
        recording.output(serial)
    recording.input(early)
    recording.input(early + 1)
    recording.output(early + 1)
    recording.commit(early + 2)
    assert ("beyond the end" in explanation(recording.assess("at-least-once"))) == (early == 3)


@pytest.mark.parametrize(("how", "cause"), [({}, "outside of any transaction"), ({"producer": 1, "transactional": True}, "by an earlier")])
@pytest.mark.parametrize("early", [2, 3])
def test_commits_before_the_transactions_of_other_inputs_explain_a_loss(how, cause, early):
    recording = Recording(5)
    recording.assign(1)
    recording.commit(early + 1, **how)
    recording.transaction([], early + 1)
    recording.transaction(range(1, early + 1), early + 1)
    recording.transaction(range(early + 1, 5), 5)
    assert (f"Cause: offsets are committed {cause}" in explanation(recording.assess("exactly-once"))) == (early == 3)


def test_a_transaction_before_a_rebalance_is_not_taken_for_a_commit_on_revocation():
    recording = Recording(3)
    recording.assign(1)
    recording.transaction([0, 2], 3)
    recording.assign(2)
    assert "Cause" not in explanation(recording.assess("exactly-once", acks=[-1]))


@pytest.mark.parametrize(("owner", "is_killed"), [(1, False), (1, True), (2, False)])
def test_an_instance_that_replaces_its_fenced_producer_is_named(owner, is_killed):
    recording = Recording(3)
    recording.assign(1)
    recording.transaction([0], 1)
    recording.transaction([1], 2, "abort")
    if is_killed:
        recording.fault("proc.kill", "c101", 50)
    recording.assign(owner)
    recording.transaction([2], 3, producer=2)
    assert ("continued with a new producer" in explanation(recording.assess("exactly-once"))) == (owner == 1 and not is_killed)


@pytest.mark.parametrize("rebalances", [True, False])
def test_a_duplicate_within_one_transaction_names_a_rebalance_after_its_input(rebalances):
    recording = Recording(0)
    recording.assign(1)
    recording.input(0)
    if rebalances:
        recording.assign(1)
    recording.transaction([0, 0], 1)
    assert ("A rebalance ended" in explanation(recording.assess("exactly-once"))) == rebalances


@pytest.mark.parametrize("is_restarted", [True, False])
def test_a_loss_is_blamed_on_surviving_state_only_if_the_next_incarnation_committed_it(is_restarted):
    recording = Recording(3)
    recording.assign(1)
    recording.output(0, 2)
    recording.fault("app.request", "c101", 250, "Produce dropped")
    actions = [lambda: recording.fault("proc.kill", "c101", 50), lambda: recording.commit(3)]
    for action in actions[:: 1 if is_restarted else -1]:
        action()
    found = explanation(recording.assess("at-least-once", hit_inputs={"app.request": [ID(1)]}))
    assert ("outlives a crash" in found, "before the output was acknowledged" in found) == (is_restarted, not is_restarted)


@pytest.mark.parametrize("killed", ["c101", "c102"])
def test_an_aborted_output_that_is_not_repeated_after_a_restart_is_blamed_on_surviving_state(killed):
    recording = Recording(2)
    recording.assign(1)
    recording.transaction([0], 1, "abort")
    recording.fault("proc.kill", killed, 50)
    recording.transaction([1], 2)
    assert ("outlives a crash" in explanation(recording.assess("at-least-once"))) == (killed == "c101")


@pytest.mark.parametrize(("stable", "host", "is_named"), [([False], "c101", True), ([True], "c101", False), ([False], "c102", False)])
def test_a_pending_offset_explains_a_duplicate_only_if_the_consumer_does_not_wait_for_it(stable, host, is_named):
    recording = Recording(1)
    recording.assign(1)
    recording.output(0, producer=1, transactional=True)
    recording.commit(1, producer=1, transactional=True)
    recording.fault("app.request", host, 500, "EndTxn held")
    recording.assign(2)
    recording.transaction([0], 1, producer=2)
    recording.end(1)
    assert ("lacks RequireStable" in explanation(recording.assess("exactly-once", stable_offsets=stable))) == is_named


@pytest.mark.parametrize("owner", [1, 2])
def test_a_transaction_that_outlives_an_assignment_is_named_only_if_its_instance_gets_the_partition_back(owner):
    recording = Recording(2)
    recording.assign(1)
    recording.transaction([0], 1)
    recording.output(1, producer=1, transactional=True)
    recording.assign(2)
    recording.transaction([1], 2, producer=2)
    recording.assign(owner)
    recording.commit(2, producer=1, transactional=True)
    recording.end(1)
    assert ("instance 1 left a transaction open" in explanation(recording.assess("exactly-once"))) == (owner == 1)


@pytest.mark.parametrize("host", ["c101", "c102"])
def test_a_repeated_transaction_is_blamed_on_a_lost_response_only_of_its_own_instance(host):
    recording = Recording(1)
    recording.assign(1)
    recording.transaction([0], 1)
    recording.fault("app.request", host, 50, "EndTxn reply lost")
    recording.transaction([0], 1)
    assert ("may have succeeded" in explanation(recording.assess("exactly-once"))) == (host == "c101")


@pytest.mark.parametrize(
    ("producer", "outcome", "is_named"), [(-1, "failed with X", True), (7, "failed with X", False), (-1, "held", False)]
)
def test_a_failed_write_explains_a_reordering_only_without_idempotence(producer, outcome, is_named):
    recording = Recording(2)
    recording.fault("app.request", "c101", 50, f"Produce {outcome}")
    recording.output(1, 0, producer=producer)
    recording.commit(2)
    assert ("overtook its retry" in explanation(recording.assess("at-least-once"))) == is_named


@pytest.mark.parametrize("after_fault", [True, False])
def test_a_duplicate_within_a_transaction_is_blamed_on_a_fault_only_if_none_precedes_the_faults(after_fault):
    recording = Recording(1)
    actions = [lambda: recording.fault("proc.kill", "n1", 50), lambda: recording.transaction([0, 0], 1)]
    for action in actions[:: 1 if after_fault else -1]:
        action()
    found = explanation(recording.assess("exactly-once"))
    assert ("delivered it again" in found, "broker n1 killed" in found) == (after_fault, after_fault)


@pytest.mark.parametrize("between", ["nothing", "rebalance", "kill", "new producer"])
def test_a_committed_input_was_delivered_again_only_if_its_owner_ran_on(between):
    recording = Recording(1)
    recording.assign(1)
    recording.transaction([0], 1)
    if between == "rebalance":
        recording.assign(1)
    elif between == "kill":
        recording.fault("proc.kill", "c101", 50)
    recording.transaction([0], 1, producer=2 if between == "new producer" else 1)
    assert ("neither restarted nor reassigned" in explanation(recording.assess("exactly-once"))) == (between == "nothing")


@pytest.mark.parametrize(("fetch_s", "heartbeat_s", "is_named"), [(2, 40, True), (40, 40, False), (2, 2, False)])
def test_an_owner_that_only_sends_heartbeats_explains_a_stall(fetch_s, heartbeat_s, is_named):
    owner = LastActivity(1, "", 0, [], [("app-in", 0)], 1000 * fetch_s, 1000 * heartbeat_s)
    found = explanation(Recording(1).assess("at-least-once", recovery="stuck", last_activities=[owner]))
    assert "Instance 1 owns app-in/0" in found and ("but no Fetch since" in found) == is_named


@pytest.mark.parametrize(("request_s", "is_named"), [(2, True), (35, False)])
def test_an_owner_whose_client_only_prefetches_explains_a_stall(request_s, is_named):
    owner = LastActivity(1, "Produce", 1000 * request_s, [], [("app-in", 0)], 40_000, 40_000)
    found = explanation(Recording(1).assess("at-least-once", recovery="stuck", last_activities=[owner]))
    assert ("but no write or commit since" in found) == is_named


def test_a_loss_belongs_to_the_step_in_which_it_was_committed():
    recording = losing("proc.kill", "c101")
    runs = [StepRun(name, "", "", recording.now + at, recording.now + at + 100) for name, at in (("a", -150), ("b", -50), ("c", 50))]
    assert explanation(recording.assess("at-least-once", steps=runs)).endswith("--app-steps b")


def test_a_loss_that_was_committed_just_before_a_fault_belongs_to_the_step_of_that_fault():
    recording = Recording(3)
    recording.commit(3)
    recording.output(0, 2)
    recording.fault("proc.kill", "c101", 50)
    runs = [StepRun("a", "", "", 1, recording.now), StepRun("b", "", "", recording.now, recording.now + 100)]
    assert explanation(recording.assess("at-least-once", steps=runs)).endswith("--app-steps b")


def chain(handed_on, written, is_early=False):
    recording = Recording(3)
    recording.output(*handed_on, topic="priced")
    recording.commit(3)
    actions = [lambda: recording.output(*written), lambda: recording.commit(len(handed_on), topic="priced", group="billing")]
    for action in actions[:: -1 if is_early else 1]:
        action()
    stages.describe(evidence := recording.evidence(), recording.logs, {})
    assessment = recording.assess("exactly-once", chain=evidence.chain, stage_anomalies=evidence.stage_anomalies)
    assert all(assessment.episodes(one) for one in assessment.results if one.findings)
    return [one.description for one in assessment.results if one.findings and one.of.name != "app-output-without-commit"]


def test_an_anomaly_is_attributed_to_its_stage():
    assert not chain([0, 1, 2], [0, 1, 2])
    assert chain([0, 2], [0, 2]) == ["1 input lost by g"]
    assert chain([0, 1, 2], [0, 2]) == ["1 input lost by billing"]
    assert chain([0, 1, 1, 2], [0, 1, 1, 2]) == ["1 input with duplicated outputs by g"]
    assert chain([0, 1, 2], [0, 1, 1, 2]) == ["1 input with duplicated outputs by billing"]
    assert chain([0, 1, 2], [0, 1, 2], is_early=True) == ["3 inputs committed before the output was written by billing"]


def test_no_stage_is_blamed_if_the_intermediate_records_name_no_input():
    assert chain([8, 9], [0, 2]) == ["1 input lost", "2 inputs committed before the output was written"]


def test_a_copied_transaction_marker_does_not_hide_a_loss():
    recording = losing("proc.kill", "c101")
    recording.batch("app-out", bytes(4), bytes(6))
    assert violated(recording.assess("at-least-once")) == {"app-lost-input": 1}


@pytest.mark.parametrize(
    ("promise", "has_aborted_input", "verdict"),
    [("at-least-once", True, "pass"), ("exactly-once", True, "unknown"), ("at-least-once", False, "unknown")],
)
def test_a_copied_marker_is_allowed_only_where_its_aborted_input_is(promise, has_aborted_input, verdict):
    recording = Recording(1)
    if has_aborted_input:
        recording.input(1, aborted=True)
    recording.transaction([0], 3)
    found = recording.assess(promise, aborted=has_aborted_input, copied_markers=1)
    assert found.verdict == verdict and "markers as records" in " ".join([*found.doubts, *found.notes()])


@pytest.mark.parametrize("shards", [1, 4, 6, steps.SHARDS_MAX])
def test_each_step_is_in_one_shard_and_the_shards_are_of_similar_size(shards):
    apis = ["Produce", "Fetch", "TxnOffsetCommit", "EndTxn", "AddOffsetsToTxn", "OffsetFetch", "Heartbeat", "JoinGroup", "SyncGroup"]
    listed = steps.listed(App(service_commands={"db": "x"}), {"": apis}, {"": ["a", "b"]})
    parts = [[step for step in listed if steps.is_in_shard(step, index, shards)] for index in range(1, shards + 1)]
    assert sorted(step for part in parts for step in part) == sorted(listed)
    assert min(map(len, parts)) > 0 and max(map(len, parts)) <= 2 * len(listed) / shards


def test_a_shard_must_run_all_of_its_own_steps_and_no_others():
    runs = [StepRun("kill", "", "", 1, 2), StepRun("pause", "", step_runner.OF_OTHER_SHARD)]
    assert not step_runner.doubts_of(runs, ["kill", "pause", "1/2"], False)
    late = [*runs, StepRun("scale-out", "", step_runner.NO_TIME)]
    assert step_runner.doubts_of(late, ["all", "1/2"], False) == ["the step scale-out was not reached: the time was up"]
    assert not step_runner.doubts_of(late, ["all", "1/2"], True)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("--shard 1/2", "this trial has none"),
        ("--app true --plan app --shard 1/2", "this trial has none"),
        ("--app true --shard 3/2", "write I/N"),
        ("--app true --shard 1/17", "at most 16 shards"),
        ("--app true --app-steps 1/2 --shard 1/2", "already name a shard"),
        ("--app true --app-steps 1/2,2/2", "write one shard"),
        ("--app true --app-steps 0/2", "write one shard"),
        ("--app true --app-set copies=17", "must be 1 to 16"),
    ],
)
def test_steps_that_cannot_be_divided_are_rejected_before_anything_runs(tmp_path, arguments, message):
    done = ordeal("run", "--testbed", "loopback", *arguments.split(), runs=tmp_path)
    assert done.returncode == 64 and message in done.stderr and not list(tmp_path.glob("*-app*")), done.stderr
