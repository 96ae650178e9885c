"""Variants of the example loop that are correct in an unusual way, or that only seem to recover."""

import apps
import pytest
from harness import verdict
from test_app_step_trials import DYING, run

pytestmark = pytest.mark.long

SMALL = ("--nodes", "1", "--rf", "1", "--min-isr", "1")
COLLECTING = (
    ("        raise KafkaException(error)", "        failed.append(error)"),
    ("batch: list[Message] = []", "batch: list[Message] = []\nfailed = []"),
)
TO_ERRORS = """    producer.flush()
    if failed:
        for message in batch:
            producer.produce("errors", message.value(), message.key())
        producer.flush()
"""
BATCH_TO_ERRORS = (*COLLECTING, ("    producer.flush()\n", TO_ERRORS + "    failed.clear()\n"))
STUCK_BREAKER = (
    *COLLECTING,
    ("    for message in batch:", "    for message in batch * (not failed):"),
    ("    producer.flush()\n", TO_ERRORS),
)
WAS_STARTED = """marker = os.environ["ORDEAL_STATE_DIR"] + "/started"
is_restarted, began = os.path.exists(marker), time.monotonic()
open(marker, "w").close()
common = {"""
PROBED = ("    finish()\n", '    finish()\n    open(os.environ["ORDEAL_STATE_DIR"] + "/alive", "w").close()\n')


def loop(directory, *changes):
    return apps.changed(directory, "loop.py", *changes)


def test_a_relay_without_keys_that_starts_at_the_end_has_neither_order_nor_state(tmp_path):
    changes = ("json.dumps(bill), message.key()", "message.value()"), ('"earliest"', '"latest"'), ("+ 0.1", "+ 1")
    command = loop(tmp_path, *changes, ('"enable.idempotence": True', '"enable.idempotence": True, "sticky.partitioning.linger.ms": 0'))
    assert "running count" not in run(tmp_path, 0, *SMALL, command=command, steps=["OffsetCommit:kill-before"])
    rows = {row["name"]: row for row in verdict(tmp_path)["properties"]}
    assert rows["app-doubled-output"]["count"] and "spread over partitions" in rows["app-key-order"]["why"]


def test_a_batch_in_a_dead_letter_topic_is_not_lost(tmp_path):
    output = run(tmp_path, 0, *SMALL, command=loop(tmp_path, *BATCH_TO_ERRORS), steps=["Produce:permanent-error"], instances=1)
    assert "went to errors instead of app-out" in output


def test_a_circuit_breaker_that_never_closes_has_not_recovered_although_a_kill_resets_it(tmp_path):
    steps = ["Produce:invalid-record", "Produce:restart-before"]
    output = run(tmp_path, 1, *SMALL, command=loop(tmp_path, *STUCK_BREAKER), steps=steps, patience_s=15)
    assert "still sent to a dead-letter topic" in output and "step Produce:invalid-record:" in output


def test_an_instance_that_works_only_for_a_moment_has_not_recovered(tmp_path):
    crashing = ("    finish()\n", "    finish()\n    assert not is_restarted or time.monotonic() - began < 4\n")
    output = run(tmp_path, 1, *SMALL, command=loop(tmp_path, ("common = {", WAS_STARTED), crashing), steps=["kill"], patience_s=30)
    assert "exited or left its group" in output and "AssertionError" in output


def test_values_that_are_wrong_after_a_restart_are_found(tmp_path):
    command = loop(tmp_path, ("common = {", WAS_STARTED), ('order["amount"] * 2', 'None if is_restarted else order["amount"] * 2'))
    output = run(tmp_path, 1, *SMALL, command=command, steps=["OffsetCommit:kill-before"])
    assert "has null as the field total" in output and "Step OffsetCommit:kill-before" in output


def test_the_steps_go_on_after_a_stall_and_can_be_left_out(tmp_path):
    steps = ["OffsetCommit:permanent-error", "sigterm", "pause", "-pause"]
    output = run(tmp_path, 1, *SMALL, command=loop(tmp_path, DYING), steps=steps, patience_s=15)
    assert "Ordeal restarted it" in output and "add --app-steps OffsetCommit:permanent-error" in output
    rows = [(row["name"], row["reached"], row["violated"]) for row in verdict(tmp_path)["app_steps"]]
    assert rows == [("OffsetCommit:permanent-error", 1, True), ("sigterm", 1, False), ("pause", 0, False)]


def test_a_restart_by_the_liveness_probe_is_a_recovery(tmp_path):
    probe = """command:find "$ORDEAL_STATE_DIR/alive" -newermt "-5 seconds" | grep -q ."""
    output = run(tmp_path, 0, *SMALL, command=loop(tmp_path, DYING, PROBED), steps=["OffsetCommit:permanent-error"], liveness=probe)
    assert "the liveness probe restarted an instance 1 time" in output


@pytest.mark.parametrize(("path", "code"), [("", 0), ("missing", 64)])
def test_an_http_probe_must_succeed_in_the_warm_up(tmp_path, path, code):
    command = f"python3 -m http.server -d {{state_dir}} 8080 & exec {apps.python('loop.py')}"
    run(tmp_path, code, *SMALL, command=command, steps=["Produce:lost-response"], liveness=f"http:8080/{path}")


def test_a_handler_of_five_records_per_second_gets_a_verdict(tmp_path):
    command = loop(
        tmp_path,
        ("        bill =", "        time.sleep(0.2)\n        bill ="),
        ("time.monotonic()) > 0:", "time.monotonic()) > 0 and not batch:"),
    )
    assert "so it gets" in run(tmp_path, 0, *SMALL, command=command, steps=["Produce:kill-before"], instances=1)
