"""Trials in which voters, partitions and brokers are added and removed."""

import administration
import pytest
from harness import events, ordeal, told

pytestmark = [pytest.mark.long, pytest.mark.cpus(1.4)]  # four brokers at the full rate


def test_voters_partitions_and_brokers_change_under_load(tmp_path):
    administration.check_trial(tmp_path, "15s", "--workload", "log", "--keep")
    written = {log.parent.name for log in (tmp_path / "latest").glob("nodes/*/data/t-?/*.log") if any(log.read_bytes()[:64])}
    assert written == {"t-0", "t-1", "t-2"}, "the added partition gets records, and the last one is added after the faults"


@pytest.mark.parametrize("client", ["librdkafka", "java", "python", "native"])
def test_groups_and_transactions_follow_the_changes(tmp_path, client):
    administration.check_trial(tmp_path, "25s", "--client", client)


def test_a_broker_that_no_other_can_replace_is_not_removed(tmp_path):
    (tmp_path / "plan.yaml").write_text("steps: [{when: 1s, do: broker.remove, on: n1, hold: 1s}]")
    done = ordeal(tmp_path, "run", "--plan", str(tmp_path / "plan.yaml"), "--time", "4s", "--workload", "log", "--rate", "300")
    assert done.returncode == 2, told(done)
    assert any("was not drained" in event.get("why", "") for event in events(tmp_path))
