"""A correct and a subtly wrong application for each stream processing framework, under the default plan."""

import functools
import shlex
import subprocess
import sys

import apps
import pytest
from harness import ordeal, told, verdict

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("built")]
EXACTLY_ONCE = ("--promise", "exactly-once")
ONE_INSTANCE = ("--app-instances", "1")
BYTEWAX = """
import os
from bytewax import operators
from bytewax.connectors.kafka import KafkaSink, KafkaSinkMessage, KafkaSource
from bytewax.dataflow import Dataflow
brokers = os.environ["ORDEAL_BOOTSTRAP_SERVERS"].split(",")
flow = Dataflow("billing")
orders = operators.input("orders", flow, KafkaSource(brokers, ["app-in"]))
bills = operators.map("bill", orders, lambda order: KafkaSinkMessage(order.key, order.value))
operators.output("bills", bills, KafkaSink(brokers, "app-out"))
"""


@functools.cache
def python_with_frameworks():
    home = apps.BUILT / "frameworks"
    subprocess.run([sys.executable, "-m", "venv", home], check=True)
    subprocess.run([home / "bin" / "pip", "install", "-q", "quixstreams==3.28.1", "bytewax==0.21.1"], check=True)
    return str(home / "bin" / "python")


def check(directory, command, *arguments, violated="", cause="", inferred=""):
    done = ordeal(directory, "run", "--app", command, "--time", "40s", *arguments, timeout_s=1200)
    found = verdict(directory) if done.returncode in (0, 1) else {"violations": [], "reasons": []}
    stories = [" ".join(one["story"]) for one in found["violations"] if (one["property"], one["status"]) == (violated, "violated")]
    assert done.returncode == bool(violated) and bool(stories) == bool(violated), told(done)
    assert cause in " ".join(stories) and inferred in " ".join(found["reasons"]), told(done)


@pytest.mark.parametrize("violated", ["", "app-state-lost"])
def test_a_running_count_of_quix_streams(tmp_path, violated):
    command = shlex.join([python_with_frameworks(), str(apps.EXAMPLES / "python" / "quix_count.py"), *["--no-changelog"] * bool(violated)])
    check(tmp_path, command, *EXACTLY_ONCE, violated=violated, cause="has lost state" * bool(violated), inferred="running count")


@pytest.mark.parametrize("violated", ["", "app-state-lost"])
def test_a_running_sum_of_kafka_streams(tmp_path, violated):
    command = apps.java("Totals", "exactly_once_v2", "sum", *["--no-changelog"] * bool(violated))
    check(tmp_path, command, *EXACTLY_ONCE, "--app-expect", "last", violated=violated, inferred="running sum")


@pytest.mark.parametrize("violated", ["", "app-lost-input"])
def test_a_window_of_kafka_streams(tmp_path, violated):
    command = apps.java("Totals", "exactly_once_v2", "window", *["--no-changelog"] * bool(violated))
    check(tmp_path, command, *EXACTLY_ONCE, violated=violated, inferred="are windows")


def test_flink_is_exactly_once_with_its_own_checkpoints(tmp_path):
    check(tmp_path, apps.java("Job", "EXACTLY_ONCE", project="flink"), *EXACTLY_ONCE, *ONE_INSTANCE, inferred="ignored rewound offsets")


def test_flink_repeats_outputs_without_transactions(tmp_path):
    command, declared = apps.java("Job", "AT_LEAST_ONCE", project="flink"), ("--app-resume", "checkpoints")
    check(tmp_path, command, *EXACTLY_ONCE, *ONE_INSTANCE, *declared, violated="app-doubled-output", cause="resumed from a point before")


def test_spring_kafka_sends_rejected_inputs_to_its_dead_letter_topic(tmp_path):
    check(tmp_path, apps.java("Listener", project="spring"), *EXACTLY_ONCE, "--rate", "40", inferred="went to app-out-dlt")


def test_spring_kafka_loses_the_inputs_that_it_discards(tmp_path):
    command = apps.java("Listener", "--discard", project="spring")
    check(tmp_path, command, *EXACTLY_ONCE, "--rate", "40", "--app-expect", "1", violated="app-lost-input")


def test_bytewax_gets_a_verdict_without_offsets(tmp_path):
    (tmp_path / "flow.py").write_text(BYTEWAX)
    python = python_with_frameworks()
    recovery = f"[ -e {{state_dir}}/part-0.sqlite3 ] || {python} -m bytewax.recovery {{state_dir}} 1"
    command = f"{recovery}; {python} -m bytewax.run {tmp_path}/flow.py:flow -r {{state_dir}} -s 2 -b 0"
    check(tmp_path, command, "--promise", "at-least-once", *ONE_INSTANCE, inferred="commits no offsets")


def test_a_transactional_loop_is_killed_at_each_step_of_its_protocol(tmp_path):
    hit = "Produce response, SyncGroup response, EndTxn request, EndTxn response, TxnOffsetCommit request"
    check(tmp_path, apps.python("transactional.py"), *EXACTLY_ONCE, "--plan", "app-commits", "--time", "100s", inferred=hit)


def test_a_kill_before_the_offset_commit_duplicates_outputs(tmp_path):
    command, plan = apps.python("loop.py"), ("--plan", "app-commits", "--time", "60s")
    check(tmp_path, command, "--promise", "at-most-once", *plan, violated="app-doubled-output", inferred="OffsetCommit request")
