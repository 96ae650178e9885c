"""Apache Kafka where namespaces are denied."""

import subprocess

import pytest
import unprivileged
from harness import command, environment, told


@pytest.mark.long
def test_kafka_survives_a_kill_and_a_partition_on_loopback(tmp_path):
    steps = [
        f"{{when: {when}, do: {verb}, on: leader(t/0), hold: 3s, required: true}}"
        for when, verb in (("2s", "net.partition"), ("9s", "proc.kill"))
    ]
    (tmp_path / "plan.yaml").write_text(f"steps: [{', '.join(steps)}]")
    argv = command("run", "--target", "kafka", "--workload", "log", "--plan", str(tmp_path / "plan.yaml"), "--time", "20s")
    done = subprocess.run([*unprivileged.PREFIX, *argv], capture_output=True, text=True, env=environment(tmp_path), timeout=900)
    assert done.returncode == 0 and "the trial runs on loopback" in done.stdout, told(done)
