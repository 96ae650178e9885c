"""A trial of a real Apache Kafka cluster: roles by the watcher, faults by role, and a verdict.

Needs Java, and the network once (Maven fetches Kafka). Where they cannot be had the tests are skipped, which the summary shows;
in CI they fail instead.
"""

import json

import pytest
from harness import ROOT, UNTIL_CHECKED, events, ordeal, row, told, verdict

from ordeal.targets.kafka import kafka_files

PLAN = """
name: two-leaders
min_faults: 2
steps:
  - {id: kill, when: 4s, do: proc.kill, on: leader(t/0), hold: 1s, required: true}
  - {id: cut, when: {after: kill, delay: 5s}, do: net.partition, on: leader(t/1), params: {shape: brokers-not-clients}, hold: 4s, required: true}
"""
SETTINGS = ("--set", "broker.session.timeout.ms=3000", "--set", "broker.heartbeat.interval.ms=500")


def rows(path) -> list[dict]:
    return [json.loads(line) for line in path.read_text().splitlines()]


def leaders(trace: list[dict]) -> dict:
    """The last word on every partition: leader, epoch, in-sync replicas."""
    told_last = {}
    for event in trace:
        if event["k"] in ("partition.leader", "partition.isr"):
            told_last[event["topic"], event["partition"]] = (event["n"], event["leader_epoch"], event["isr"])
    return told_last


@pytest.mark.ci
def test_kafka_survives_a_killed_and_a_cut_off_leader_and_is_seen_to(tmp_path):
    plan = tmp_path / "plan.yaml"
    plan.write_text(PLAN)
    runs = tmp_path / "runs"
    done = ordeal(runs, "run", "--target", "kafka", "--plan", str(plan), "--seed", "4", *UNTIL_CHECKED, "--rate", "200", *SETTINGS)
    assert done.returncode == 0, told(done)
    found, run = verdict(runs), (runs / "latest").resolve()
    assert found["counts"]["sends_ok"] > 1000 and found["counts"]["partitions_drained"] == found["counts"]["partitions"]
    assert row(found, "lost-write")["promised"] == "promised" and row(found, "lost-write")["status"] == "held"
    trial = json.loads((run / "trial.json").read_text())
    assert trial["broker"] == f"Apache Kafka {kafka_files.DEFAULT_VERSION}" and trial["versions"]["kafka"] == kafka_files.DEFAULT_VERSION
    assert trial["effective"]["min.insync.replicas"] == "2" and int(trial["effective"]["log.flush.interval.messages"]) > 1
    assert not any("could not be read" in line for line in trial["not_covered"])
    trace, seen = rows(run / "nodes" / "watch" / "trace.jsonl"), rows(run / "nodes" / "watch" / "seen.jsonl")
    assert leaders(trace) == leaders(seen), "the watcher's last look and the metadata log agree once all is healed"
    assert not any(event["k"] == "trace.dropped" for event in trace)
    assert any(event["k"] == "controller.active" for event in trace)
    victim = next(e for e in events(runs) if e["event"] == "fault.begin" and e["id"] == "kill")["targets"]
    first = next(event for event in trace if event["k"] == "partition.leader" and event["partition"] == 0)
    assert victim == [f"n{first['n']}"]


@pytest.mark.long
def test_the_native_client_speaks_with_kafka(tmp_path):
    done = ordeal(tmp_path, "run", "--target", "kafka", "--client", "native", "--plan", "none", "--seed", "5", "--time", "8s")
    assert done.returncode == 0, told(done)
    found = verdict(tmp_path)
    assert found["counts"]["sends_ok"] > 1000 and found["counts"]["reads"] > 1000


@pytest.mark.long
def test_a_script_is_played_on_kafka(tmp_path):
    done = ordeal(tmp_path, "run", "--target", "kafka", "--scenario", str(ROOT / "scripts/trials/every_world.yaml"))
    assert done.returncode == 0, told(done)


@pytest.mark.long
def test_a_plan_waits_for_conditions_on_kafka(tmp_path):
    done = ordeal(tmp_path, "run", "--target", "kafka", "--plan", str(ROOT / "scripts/trials/conditions.yaml"), "--time", "25s")
    assert done.returncode == 0, told(done)


@pytest.mark.long
def test_the_final_read_avoids_a_deposed_leader_that_is_still_running(tmp_path):
    done = ordeal(tmp_path, "run", "--target", "kafka", "--plan", str(ROOT / "docs/examples/clock-step-back.yaml"), timeout_s=900)
    assert done.returncode == 1 and "the cluster did not recover" in done.stdout, told(done)
    assert [one["name"] for one in verdict(tmp_path)["properties"] if one["status"] == "violated"] == ["end-offset-regression"]
    assert row(verdict(tmp_path), "lost-write")["status"] == "held"
    output = map(json.loads, (tmp_path / "latest" / "clients" / "c1" / "out-audit.log").read_text().splitlines())
    assert [len(line["brokers"]) for line in output if line["event"] == "current_brokers"] == [2]


@pytest.mark.long
@pytest.mark.parametrize(
    ("plan", "properties", "logged"),
    [
        ("last-known-leader", ["lost-write"], "UNCLEAN partition change for t-0"),
        ("offline-partition", ["torn-transaction", "fused-transactions", "hanging-transaction"], "Couldn't find leader endpoint"),
    ],
)
def test_the_plans_of_known_findings_fail_for_the_documented_reason(tmp_path, plan, properties, logged):
    done = ordeal(tmp_path, "run", "--target", "kafka", "--plan", str(ROOT / f"docs/examples/{plan}.yaml"), timeout_s=900)
    assert done.returncode == 1 and "violated" in [row(verdict(tmp_path), name)["status"] for name in properties], told(done)
    assert any(logged in log.read_text() for log in (tmp_path / "latest").glob("nodes/*/broker.log"))


@pytest.mark.long
def test_a_skipped_leader_epoch_loses_an_acknowledged_write(tmp_path):
    done = ordeal(tmp_path, "run", "--kafka-version", "4.4.0", "--metadata-nodes", "1", "--scenario", "kafka.skipped_epoch", timeout_s=900)
    assert row(verdict(tmp_path), "lost-write")["status"] == "violated", told(done)
    assert any("below high watermark" in log.read_text() for log in (tmp_path / "latest").glob("nodes/*/broker.log"))
    assert [finding["name"] for finding in verdict(tmp_path)["findings"]] == ["skipped-epoch"], told(done)


@pytest.mark.long
def test_a_broker_logs_its_controlled_shutdown(tmp_path):
    plan = tmp_path / "plan.yaml"
    plan.write_text("steps: [{when: 2s, do: proc.restart, on: leader(t/0), required: true}]")
    cluster = ("--target", "kafka", "--nodes", "1", "--workload", "log", "--rate", "100")
    done = ordeal(tmp_path, "run", *cluster, "--plan", str(plan), "--accept", "known", *UNTIL_CHECKED)
    assert done.returncode == 0, told(done)
    (log,) = (tmp_path / "latest").glob("nodes/*/broker.log")
    after_signal = log.read_text().partition("due to signal SIGTERM")[2]
    assert "[BrokerServer id=1] shut down completed" in after_signal.partition("Kafka Server started")[0]
