"""The probes' models allow what a correct broker may forget, and nothing else."""

import json

import pytest
from harness import ordeal, told


@pytest.mark.parametrize(
    ("expiration_ms", "mutation", "code"),
    [(600, (), 0), (6000, (), 0), (6000, ("--mutate", "idem.window_1"), 1)],
    ids=["expired", "cached", "cached-but-rejected"],
)
def test_a_retry_must_succeed_unless_its_producer_may_have_expired(tmp_path, expiration_ms, mutation, code):
    settings = {"producer.id.expiration.ms": str(expiration_ms), "log.retention.check.interval.ms": "100"}
    workload = {"rate": 1, "idempotence": False, "probes": ["log"]}
    scenario = tmp_path / "idle.yaml"
    scenario.write_text(json.dumps({"cluster": {"set": settings}, "workload": workload, "script": [{"run": "30s"}]}))
    done = ordeal(tmp_path, "sim", "--scenario", str(scenario), "--seeds", "10", *mutation)
    assert done.returncode == code and ("a retry of the batch" in done.stdout) == bool(code), told(done)
