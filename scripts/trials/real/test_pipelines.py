"""Pipelines, groups and transactions on our broker: what each order promises holds, and what it does not promise is seen."""

import pipelines
import pytest
from harness import UNTIL_CHECKED, ordeal, row, told, verdict

pytestmark = pytest.mark.cpus(0.5)
QUICK = ("--rate", "300")


def test_exactly_once_holds_under_kills_and_pauses(tmp_path):
    pipelines.exactly_once_holds(tmp_path, *QUICK, "--seed", "31")


@pytest.mark.long
def test_at_least_once_loses_nothing_and_repeats(tmp_path):
    pipelines.at_least_once_loses_nothing_and_repeats(tmp_path, *QUICK, "--seed", "32")


@pytest.mark.long
def test_at_most_once_repeats_nothing_and_loses(tmp_path):
    pipelines.at_most_once_repeats_nothing_and_loses(tmp_path, *QUICK, "--seed", "33")


@pytest.mark.long
def test_effectively_once_keeps_each_once(tmp_path):
    pipelines.effectively_once_keeps_each_once(tmp_path, *QUICK, "--seed", "34")


def test_a_broken_order_is_named(tmp_path):
    pipelines.a_broken_order_is_named(tmp_path, *QUICK, "--seed", "35")


@pytest.mark.long
# Under all faults at once a short trial may hold so few commits that whose they were cannot be judged.
@pytest.mark.parametrize(("workload", "plan"), [("group", "mixed"), ("txn", "kills"), pytest.param("register", "mixed", marks=pytest.mark.long)])
def test_groups_and_transactions_at_will_pass(tmp_path, workload, plan):
    done = ordeal(tmp_path, "run", "--workload", workload, "--plan", plan, "--seed", "36", "--time", "25s")
    assert done.returncode == 0, told(done)
    assert verdict(tmp_path)["counts"]["sends_ok"] > 300


@pytest.mark.long
@pytest.mark.parametrize("workload", ["full", *(pytest.param(name, marks=pytest.mark.long) for name in ("eos", "group", "txn", "register"))])
def test_the_native_client_drives_every_workload(tmp_path, workload):
    plan = tmp_path / "plan.yaml"
    plan.write_text("steps: [{when: 3s, do: proc.kill, on: leader(t/0), hold: 1s, required: true}]")
    done = ordeal(tmp_path, "run", "--client", "native", "--workload", workload, "--plan", str(plan), "--seed", "37", *UNTIL_CHECKED, "committed-offset-regression", *QUICK)
    assert done.returncode == 0, told(done)
    assert row(verdict(tmp_path), "committed-offset-regression")["status"] == "held"


@pytest.mark.cpus(1.5)  # on a busy machine, a pause finds members inside their commits, which are then not stale
@pytest.mark.parametrize(("client", "protocol"), [("librdkafka", "consumer"), *(pytest.param(*one, marks=pytest.mark.long) for one in (
    ("java", "consumer"), ("python", "consumer"), ("native", "mixed")))])
def test_members_of_the_consumer_protocol_are_judged_while_their_coordinator_dies(tmp_path, client, protocol):
    pipelines.consumer_protocol_holds(tmp_path, *QUICK, "--client", client, "--group-protocol", protocol, "--seed", "38")


@pytest.mark.long
@pytest.mark.parametrize("client", ["native", *(pytest.param(name, marks=pytest.mark.long) for name in ("java", "python"))])
def test_a_queue_is_judged_while_its_leader_dies(tmp_path, client):
    pipelines.a_queue_holds(tmp_path, *QUICK, "--client", client, "--seed", "39")


@pytest.mark.long
@pytest.mark.parametrize("client", ["native", "java", "python"])
def test_one_delivery_over_a_lowered_limit_is_allowed(tmp_path, client):
    pipelines.a_lowered_limit_is_exceeded_once(tmp_path, *QUICK, "--client", client, "--seed", "40")


@pytest.mark.parametrize("client", [pytest.param("native", marks=pytest.mark.ci), *(pytest.param(name, marks=pytest.mark.long) for name in ("java", "python"))])
def test_share_locks_are_exclusive_and_expire(tmp_path, client):
    pipelines.locks_are_exclusive_and_expire(tmp_path, "--client", client, "--seed", "41")
