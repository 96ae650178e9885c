"""Single requests that come late, twice or never between real processes, and what the two versions of Kafka's transaction protocol
make of a late one."""

import json

import pytest
from harness import events, ordeal, told, verdict

pytestmark = pytest.mark.cpus(0.5)
LATE = ("run", "--plan", "late-end", "--time", "18s", "--seed", "7")


def late_requests(runs) -> list[dict]:
    return [e for e in events(runs) if e["event"] == "fault.message.settled" and e["fate"] == "after_close"]


@pytest.mark.long
def test_a_late_end_meets_the_next_transaction_of_version_1(tmp_path):
    """KAFKA-17754: no broker can tell, so it is allowed, and the story says which request it was."""
    done = ordeal(tmp_path, *LATE)
    assert done.returncode == 0, told(done)
    assert late_requests(tmp_path), told(done)
    found = verdict(tmp_path)
    assert [p for p in found["properties"] if p["status"] == "allowed"], told(done)
    lines = [line for v in found["violations"] for line in v["story"]]
    assert any("a late EndTxn from c" in line for line in lines) and any("KAFKA-17754" in line for line in lines), lines


@pytest.mark.long
@pytest.mark.cpus(1.5)
def test_a_late_end_changes_nothing_with_version_2(tmp_path):
    done = ordeal(tmp_path, *LATE, "--client", "java")
    assert done.returncode == 0, told(done)
    assert late_requests(tmp_path), told(done)
    found = verdict(tmp_path)
    assert {p["status"] for p in found["properties"] if p["checked"]} == {"held"} and not found["violations"], told(done)
    assert json.loads((tmp_path / "latest" / "trial.json").read_text())["protocol_versions"]["java"]["EndTxn"] >= 5


@pytest.mark.long
@pytest.mark.parametrize(("words", "api"), [(("share",), "Share"), (("group", "--group-protocol", "consumer", "--client", "java"), "ConsumerGroup")])
def test_members_survive_late_lost_and_doubled_requests(tmp_path, words, api):
    done = ordeal(tmp_path, "run", "--workload", *words, "--plan", "members", "--rate", "300", "--seed", "41", "--time", "25s")
    assert done.returncode == 0, told(done)
    assert any(e["api"].startswith(api) for e in events(tmp_path) if e["event"] == "fault.message.touched"), told(done)


@pytest.mark.long
def test_exactly_once_survives_late_lost_and_doubled_requests(tmp_path):
    done = ordeal(tmp_path, "run", "--workload", "eos", "--plan", "requests", "--rate", "300", "--seed", "41", "--time", "25s")
    assert done.returncode == 0, told(done)
    touched = {(e["api"], e["action"]) for e in events(tmp_path) if e["event"] == "fault.message.touched"}
    assert len(touched) >= 4, touched
