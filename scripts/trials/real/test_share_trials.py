"""Trials of share groups: each client family passes a correct broker and fails a mutated one."""

import pytest
from harness import ordeal, row, told, verdict

pytestmark = [pytest.mark.long, pytest.mark.cpus(0.5)]
CLIENTS = ("java", "python", "native")


def share_trial(runs, client, *words, time="20s"):
    return ordeal(runs, "run", "--workload", "share", "--client", client, "--time", time, "--seed", "8", *words)


@pytest.mark.parametrize("client", CLIENTS)
def test_a_correct_broker_passes_and_its_locks_are_checked(tmp_path, client):
    # A prefetching client's locks are checked only without faults. On a busy machine, the default plan leaves too little such time.
    plan = tmp_path / "plan.yaml"
    plan.write_text("steps: [{when: 8s, do: net.partition, on: n1, hold: 3s}, {when: 12s, do: proc.kill, on: leader(t/0), hold: 2s}]")
    done = share_trial(tmp_path, client, "--plan", str(plan), "--until-checked", "double-lock,delivered-after-ack", time="150s")
    assert done.returncode == 0, told(done)
    for name in ("double-lock", "delivered-after-ack"):
        assert row(verdict(tmp_path), name)["status"] in ("held", "allowed"), told(done)


@pytest.mark.parametrize("client", CLIENTS)
def test_a_broker_that_redelivers_settled_records_fails(tmp_path, client):
    # The mutation acts only behind a record whose lock expires. After a leader change, its effect can pass for a deposed leader's.
    plan = tmp_path / "plan.yaml"
    plan.write_text("{workload: {name: share, slow_every_s: 4}, steps: [{when: 18s, do: proc.kill, on: leader(t/0), hold: 1s}]}")
    done = share_trial(tmp_path, client, "--plan", str(plan), "--mutate", "share.timer_after_ack")
    assert done.returncode == 1, told(done)
    assert row(verdict(tmp_path), "delivered-after-ack")["status"] == "violated", told(done)
