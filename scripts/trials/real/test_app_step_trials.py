"""Takes the example programs, and copies with one mistake each, through their steps."""

import json

import apps
import pytest
from harness import ordeal, told, verdict

IGNORING = (", on_delivery=delivered", "")
IDEMPOTENT = '{"enable.idempotence": True}'
DYING = ('print("the commit failed:", error, flush=True)', 'batch.clear(); consumer.close(); print("bye", flush=True); time.sleep(999)')
REMEMBERING = (
    "        bill = {",
    """        if os.path.exists(seen := f"{os.environ['ORDEAL_STATE_DIR']}/{order['id']}"):
            continue
        open(seen, "w").close()
        bill = {""",
)
STORING = (
    ('"earliest",', '"earliest", "enable.auto.offset.store": False,'),
    ("message.key(), on_delivery=delivered", "None, on_delivery=lambda error, _, one=message: stored(error, one)"),
    ("    producer.flush()", "    producer.poll(0.02)"),
    (
        "def write()",
        """def stored(error, one):
    delivered(error, one)
    try:
        consumer.store_offsets(one)
    except KafkaException:
        pass
def write()""",
    ),
)
CLOSING = (
    ("import sys", "import signal\nimport sys"),
    ("    producer.flush()", "    while producer.flush(0.1) and not stop:\n        pass"),
    ("while True:", "stop = []\nsignal.signal(signal.SIGTERM, lambda *_: stop.append(1))\nwhile not stop:"),
)
SKIPPING = (
    ("on_revoke=", "on_assign=assigned, on_revoke="),
    (
        "def write()",
        """def assigned(_, partitions):
    try:
        consumer.committed(partitions, 5)
    except KafkaException:
        time.sleep(0.3)  # so that there are inputs to skip
        for one in partitions:
            one.offset = -1
        consumer.assign(partitions)
def write()""",
    ),
)
DISCARDING = (("lambda *_: finish()", "lambda *_: (commit(), batch.clear())"), ("+ 0.1", "+ 0.7"))
REPEATING = (
    ('"session.timeout.ms": 6000', '"session.timeout.ms": 45000'),
    ("def finish() -> None:", "def finish() -> None:\n    global producer"),
    (
        "    producer.commit_transaction(30)",
        """    try:
        producer.commit_transaction(8)
    except Exception:
        producer = Producer(common | {"transactional.id": os.environ["ORDEAL_TRANSACTIONAL_ID"]})
        producer.init_transactions(30)
        return finish()""",
    ),
)
SLOW_AFTER_PAUSE = (
    (": 10000", ": 60000"),
    ("producer.init_transactions(30)", "signal.signal(signal.SIGCONT, lambda *_: time.sleep(20))\nproducer.init_transactions(30)"),
)


def run(directory, code, *arguments, promise="at-least-once", **declared):
    (directory / "plan.yaml").write_text(json.dumps({"app": {"promise": promise, "settle_s": 2} | declared}))
    done = ordeal(directory, "run", "--plan", str(directory / "plan.yaml"), *arguments, timeout_s=800)
    assert done.returncode == code, told(done)
    return " ".join(done.stdout.split())


def test_a_commit_after_a_rejected_write_is_found_with_its_step_and_its_cause(tmp_path):
    command = apps.changed(tmp_path, "loop.py", IGNORING)
    output = run(tmp_path, 1, "--app-expect", "1", command=command, steps=["Produce:permanent-error", "OffsetCommit:kill-before"])
    assert "Cause: the broker rejected a write" in output and "add --app-steps Produce:permanent-error" in output
    assert 'with ordeal_broker.fail("Produce", "TOPIC_AUTHORIZATION_FAILED") as fault:' in output
    duplicating, losing = verdict(tmp_path)["app_steps"]
    assert losing["violated"] and not duplicating["violated"] and "duplicated" in duplicating["outcome"]
    assert losing["description"] in (tmp_path / "latest" / "report.html").read_text()
    assert not (tmp_path / "latest" / "app" / "repeated").exists()


@pytest.mark.long
def test_a_suspected_cause_is_confirmed_by_its_step_alone_and_survives_another_check(tmp_path):
    command = apps.changed(tmp_path, "loop.py", *SKIPPING)
    output = run(tmp_path, 1, command=command, steps=["Produce:lost-response", "OffsetFetch:permanent-error"])
    assert "this step led to the same violation" in output and "instead of at the committed offset" in output
    repeated = json.loads((tmp_path / "latest" / "app" / "repeated" / "verdict.json").read_text())
    assert [step["name"] for step in repeated["app_steps"]] == ["OffsetFetch:permanent-error"]
    assert ordeal(tmp_path, "check", "latest").returncode == 1 and verdict(tmp_path)["violations"][0]["confirmed"]


@pytest.mark.long
@pytest.mark.parametrize(
    ("changes", "step", "promise", "shown"),
    [
        ([("    producer.flush()", "    producer.poll(0)")], "Produce:kill-before", "at-least-once", "before the output"),
        ([(IDEMPOTENT, '{"acks": 1}')], "leader-failover", "at-least-once", "Cause: the producer writes with acks=1"),
        ([(IDEMPOTENT, '{"acks": 1}'), ("+ 0.1", "+ 0.002")], "leader-failover", "at-least-once", "the producer writes with acks=1"),
        ([(IDEMPOTENT, '{"acks": 0}')], "Produce:retriable-error", "at-least-once", "Cause: the producer writes with acks=0"),
        ([(IDEMPOTENT, "{}")], "Produce:lost-response", "at-most-once", "repeated it without idempotence"),
        ([(IDEMPOTENT, '{"retries": 5}'), IGNORING], "Produce:unavailable", "at-least-once", "a write with NOT_ENOUGH_REPLICAS"),
        ([IGNORING], "Produce:too-large", "at-least-once", "a write with MESSAGE_TOO_LARGE"),
        ([REMEMBERING], "Produce:restart-before", "at-least-once", "something that outlives a crash"),
        ([DYING], "OffsetCommit:permanent-error", "at-least-once", "was LeaveGroup"),
        ([("    producer.flush()", "    producer.flush(5)")], "Produce:unavailable", "at-least-once", "a write with NOT_ENOUGH_REPLICAS"),
        (STORING, "Produce:kill-during", "at-least-once", "before the output"),
        (CLOSING, "Produce:sigterm-before", "at-least-once", "before the output"),
        (SKIPPING, "OffsetFetch:permanent-error", "at-least-once", "instead of at the committed offset"),
        (DISCARDING, "scale-out", "at-least-once", "when partitions are revoked"),
    ],
    ids=[
        "no-flush",
        "acks-1",
        "acks-1-without-batches",
        "acks-0",
        "no-idempotence",
        "few-retries",
        "too-large",
        "marked-as-done",
        "dead-consumer",
        "flush-timeout",
        "highest-acknowledged",
        "no-final-flush",
        "starts-at-the-end",
        "commit-on-revoke",
    ],
)
def test_a_mistake_fails_its_step(tmp_path, changes, step, promise, shown):
    output = run(tmp_path, 1, "--app-steps", step, command=apps.changed(tmp_path, "loop.py", *changes), promise=promise, patience_s=30)
    assert shown in output and f"add --app-steps {step}" in output


@pytest.mark.long
def test_a_consumer_that_does_not_wait_for_pending_offsets_is_named(tmp_path):
    command = apps.changed(tmp_path, "transactional.py", ("read_committed", "read_uncommitted"))
    assert "lacks RequireStable" in run(tmp_path, 1, command=command, steps=["EndTxn:delay"], promise="exactly-once", aborted=False)


@pytest.mark.long
def test_a_transaction_that_is_repeated_after_a_timeout_is_named(tmp_path):
    command = apps.changed(tmp_path, "transactional.py", *REPEATING)
    assert "a commit that times out may have succeeded" in run(tmp_path, 1, command=command, steps=["outage"], promise="exactly-once")


@pytest.mark.long
def test_a_step_does_not_wait_for_the_timeout_of_an_abandoned_transaction(tmp_path):
    """With a second instance, two rebalances could meet the pending offsets, which librdkafka mishandles (docs/evidence/findings.md)."""
    changes = (('os.environ["ORDEAL_TRANSACTIONAL_ID"]', "os.urandom(8).hex()"), (": 10000", ": 900000"))
    command = apps.changed(tmp_path, "transactional.py", *changes)
    output = run(tmp_path, 0, command=command, steps=["EndTxn:kill-before"], promise="exactly-once", instances=1)
    assert "until its timeout of 900 s" in output
    assert "aborted an abandoned transaction" in verdict(tmp_path)["app_steps"][0]["outcome"]


@pytest.mark.long
def test_a_slow_transaction_of_a_running_instance_is_not_aborted(tmp_path):
    command = apps.changed(tmp_path, "transactional.py", *SLOW_AFTER_PAUSE)
    run(tmp_path, 0, command=command, steps=["TxnOffsetCommit:pause-after"], promise="exactly-once")
    assert verdict(tmp_path)["app_steps"][0]["outcome"] == "no anomaly"


@pytest.mark.long
def test_a_fenced_producer_that_is_replaced_without_a_rewind_is_named(tmp_path):
    command = apps.changed(tmp_path, "transactional.py", *REPEATING, ("        return finish()", ""))
    output = run(tmp_path, 1, command=command, steps=["EndTxn:timeout"], promise="exactly-once")
    assert "continued without writing it again" in output and "add --app-steps EndTxn:timeout" in output


@pytest.mark.long
def test_a_partition_that_stalls_during_the_warm_up_is_a_violation(tmp_path):
    pausing = (
        "    batch.clear()",
        "    consumer.pause([one for one in consumer.assignment() if batch and one.partition == 0])\n    batch.clear()",
    )
    output = run(tmp_path, 1, command=apps.changed(tmp_path, "loop.py", pausing), patience_s=15)
    assert "owns app-in/0, but has stopped consuming it, although it went on committing other partitions" in output


@pytest.mark.long
def test_a_plan_can_refuse_a_request_and_a_dead_consumer_is_named(tmp_path):
    params = {"api": "OffsetCommit", "outcome": "OFFSET_METADATA_TOO_LARGE", "count": 1}
    plan = {"steps": [{"do": "app.request", "on": "c102", "params": params, "hold": "1s", "required": True}], "time": "5s"}
    command = apps.changed(tmp_path, "loop.py", DYING)
    shown = apps.fails(tmp_path, command, "at-least-once", "app-instance-recovery", "Instance 2 is running", patience_s=20, **plan)
    assert shown.endswith("bye")


@pytest.mark.long
def test_the_stage_that_loses_an_input_is_named(tmp_path):
    refreshing = ('"earliest",', '"earliest", "allow.auto.create.topics": True, "topic.metadata.refresh.interval.ms": 1000,')
    command = apps.changed(tmp_path, "loop.py", ("json.dumps(bill)", "message.value()"), refreshing)
    stages = {"pricing": f"ORDEAL_OUTPUT_TOPIC=priced {command}", "billing": f"ORDEAL_INPUT_TOPIC=priced {command} --commit-first"}
    assert "lost by billing" in run(tmp_path, 1, "--app-expect", "1", stages=stages, steps=["Produce:kill-before"], patience_s=15)
    assert [row["name"] for row in verdict(tmp_path)["app_steps"] if row["violated"]] == ["billing:Produce:kill-before"]


@pytest.mark.long
@pytest.mark.timeout(900)
@pytest.mark.parametrize(("file", "promise"), [("loop.py", "at-least-once"), ("transactional.py", "exactly-once")])
def test_a_correct_program_passes_the_default_steps(tmp_path, file, promise):
    run(tmp_path, 0, command=apps.python(file), promise=promise)
    assert {"sigterm", "outage", "coordinator-loading"} <= {row["name"] for row in verdict(tmp_path)["app_steps"] if row["reached"]}


@pytest.mark.long
def test_lost_inputs_fail_durable_and_get_a_warning_without_a_guarantee(tmp_path):
    command = apps.python("loop.py") + " --commit-first"
    output = run(tmp_path, 0, command=command, steps=["Produce:kill-before"], promise="")
    assert output.startswith("warning: the application has no guarantee") and "WARNING" in output and "PASS" not in output
    assert "<failure" in (tmp_path / "latest" / "junit.xml").read_text()
    assert ordeal(tmp_path, "check", "latest", "--promise", "at-most-once").returncode == 0
    assert ordeal(tmp_path, "check", "latest", "--promise", "durable", "--promise", "idempotent").returncode == 1
    assert verdict(tmp_path)["promise_set"] == "durable,idempotent"
    output = run(tmp_path, 1, "--promise", "durable", command=command, steps=["Produce:kill-before"], promise="")
    assert "the application violated at-least-once" in output and "warning:" not in output


@pytest.mark.long
@pytest.mark.parametrize(("settings", "is_repeated"), [(IDEMPOTENT, False), ('{"max.in.flight": 1}', True)])
def test_only_a_producer_without_idempotence_gets_several_retriable_errors(tmp_path, settings, is_repeated):
    run(tmp_path, 0, command=apps.changed(tmp_path, "loop.py", (IDEMPOTENT, settings)), steps=["Produce:retriable-error"])
    assert (verdict(tmp_path)["counts"]["app"]["faults"] > 1) == is_repeated
