"""Pipelines, groups and transactions on a real Apache Kafka: what each order promises holds, and what it does not promise is seen."""

import pipelines
import pytest
from harness import ordeal, told

pytestmark = pytest.mark.cpus(1.5)
KAFKA = ("--target", "kafka", "--set", "broker.session.timeout.ms=3000", "--set", "broker.heartbeat.interval.ms=500", "--rate", "300")


@pytest.mark.long
def test_exactly_once_holds_on_kafka_under_kills_and_pauses(tmp_path):
    pipelines.exactly_once_holds(tmp_path, *KAFKA, "--seed", "21")


@pytest.mark.long
def test_at_least_once_loses_nothing_on_kafka_and_repeats(tmp_path):
    pipelines.at_least_once_loses_nothing_and_repeats(tmp_path, *KAFKA, "--seed", "22")


@pytest.mark.long
def test_at_most_once_repeats_nothing_on_kafka_and_loses(tmp_path):
    pipelines.at_most_once_repeats_nothing_and_loses(tmp_path, *KAFKA, "--seed", "23")


@pytest.mark.long
def test_a_broken_order_is_named_on_kafka(tmp_path):
    pipelines.a_broken_order_is_named(tmp_path, *KAFKA, "--seed", "24")


@pytest.mark.long
# Under all faults at once a short trial may hold so few commits that whose they were cannot be judged.
@pytest.mark.parametrize(("workload", "plan"), [("group", "mixed"), ("txn", "kills")])
def test_groups_and_transactions_at_will_pass_on_kafka(tmp_path, workload, plan):
    done = ordeal(tmp_path, "run", *KAFKA[:-2], "--workload", workload, "--plan", plan, "--seed", "25", "--time", "25s")
    assert done.returncode == 0, told(done)
    assert pipelines.status(tmp_path, {"group": "log-epoch-order", "txn": "torn-transaction"}[workload]) == ("held", 0), told(done)
    assert pipelines.status(tmp_path, "fenced-commit")[1] == 0, told(done)


@pytest.mark.long
def test_members_of_the_consumer_protocol_are_judged_on_kafka(tmp_path):
    # Who coordinates a group is not known of brokers that are only watched.
    pipelines.consumer_protocol_holds(tmp_path, *KAFKA, "--group-protocol", "consumer", "--seed", "26", killed="leader(t/0)")


@pytest.mark.long
def test_a_queue_is_judged_on_kafka(tmp_path):
    pipelines.a_queue_holds(tmp_path, *KAFKA, "--client", "native", "--seed", "27")


@pytest.mark.long
def test_share_locks_are_exclusive_and_expire_on_kafka(tmp_path):
    pipelines.locks_are_exclusive_and_expire(tmp_path, *KAFKA, "--client", "native", "--seed", "28")
