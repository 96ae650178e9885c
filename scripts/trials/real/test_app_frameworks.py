"""A correct and a subtly wrong application for each stream processing framework, under the default plan."""

import apps
import pytest
from app_recipes import EXACTLY_ONCE, ONE_INSTANCE, RECIPES
from harness import ordeal, told, verdict

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("built")]
BYTEWAX = """
import os
from bytewax import operators
from bytewax.connectors.kafka import KafkaSink, KafkaSinkMessage, KafkaSource
from bytewax.dataflow import Dataflow
brokers = os.environ["ORDEAL_BOOTSTRAP_SERVERS"].split(",")
flow = Dataflow("billing")
orders = operators.input("orders", flow, KafkaSource(brokers, ["app-in"]))
bills = operators.map("bill", orders, lambda order: KafkaSinkMessage(order.key, order.value))
operators.output("bills", bills, KafkaSink(brokers, "app-out", add_config={"enable.idempotence": "true"}))
"""


def check(directory, command, *arguments, violated="", cause="", inferred=""):
    done = ordeal(directory, "run", "--app", command, "--time", "40s", *arguments, timeout_s=1200)
    found = verdict(directory) if done.returncode in (0, 1) else {"violations": [], "reasons": []}
    stories = [" ".join(one["story"]) for one in found["violations"] if (one["property"], one["status"]) == (violated, "violated")]
    assert done.returncode == bool(violated) and bool(stories) == bool(violated), told(done)
    assert cause in " ".join(stories) and inferred in " ".join(found["reasons"]), told(done)


@pytest.mark.parametrize("name", RECIPES)
def test_a_recipe_gets_its_verdict(tmp_path, name):
    done, as_expected = RECIPES[name].run(tmp_path, "--time", "40s")
    assert as_expected, told(done)


def test_a_cached_sum_is_checked_through_the_header_that_streams_copies(tmp_path):
    command = apps.java("Totals", "exactly_once_v2", "sum", "--no-changelog")
    check(tmp_path, command, *EXACTLY_ONCE, "--app-expect", "last", violated="app-state-lost", inferred="running sum")


@pytest.mark.parametrize(("steps", "violated"), [("kill-before", ""), ("Produce:invalid-record", "app-lost-input")])
def test_bytewax_gets_a_verdict_without_offsets(tmp_path, steps, violated):
    """Its sink ignores delivery reports, so it loses a rejected write."""
    (tmp_path / "flow.py").write_text(BYTEWAX)
    python = apps.python_with(tmp_path / "python", "bytewax[kafka]==0.21.1", older="3.12")  # it has no build for later releases
    recovery = f"[ -e {{state_dir}}/part-0.sqlite3 ] || {python} -m bytewax.recovery {{state_dir}} 1"
    command = f"{recovery}; {python} -m bytewax.run {tmp_path}/flow.py:flow -r {{state_dir}} -s 2 -b 0"
    check(
        tmp_path,
        command,
        "--promise",
        "at-least-once",
        *ONE_INSTANCE,
        "--app-steps",
        steps,
        violated=violated,
        inferred="commits no offsets",
    )


def test_a_transactional_loop_is_killed_at_each_step_of_its_protocol(tmp_path):
    hit = "Produce response, SyncGroup response, EndTxn request, EndTxn response, TxnOffsetCommit request"
    check(tmp_path, apps.python("transactional.py"), *EXACTLY_ONCE, "--plan", "app-commits", "--time", "100s", inferred=hit)


def test_a_kill_before_the_offset_commit_duplicates_outputs(tmp_path):
    command, plan = apps.python("loop.py"), ("--plan", "app-commits", "--time", "60s")
    check(tmp_path, command, "--promise", "at-most-once", *plan, violated="app-doubled-output", inferred="OffsetCommit request")
