"""The cases to which hunts have minimized published bugs of Apache Kafka (docs/evidence/hunts.md)."""

import json

import pytest
from harness import ordeal, told

from ordeal.hunt import schedules, symptoms

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("java_8")]
CASES = {
    "KAFKA-13141": (
        "2.8.0",
        "2.8.1",
        "incomplete-isr",
        "delay-records n1 n2, hold-records n3 n1, elect-others, end hold-records n3 n1, idle",
    ),
    # 2.0.0 has the fix too, but this round can make it truncate committed records, as in KAFKA-7415.
    "KAFKA-6361": ("1.1.1", "2.0.1", "diverged-replicas", "hold-records n1 n3, hold-records n3 n1, elect-others, elect-back"),
}


@pytest.mark.parametrize(("faulty", "fixed", "violated", "steps"), CASES.values(), ids=CASES)
def test_a_minimal_round_fails_its_release_and_not_the_fixed_one(tmp_path, faulty, fixed, violated, steps):
    (plan := tmp_path / "given.yaml").write_text(
        json.dumps({"workload": schedules.WORKLOAD, "situations": ["replication"], "rounds": [steps]})
    )
    done = ordeal(tmp_path, "run", "--kafka-version", faulty, "--plan", str(plan), "--time", "4m", "--fail-fast", timeout_s=900)
    assert done.returncode == 1 and violated in {one["property"] for one in symptoms.of(tmp_path / "latest").values()}, told(done)
    done = ordeal(tmp_path, "run", "--kafka-version", fixed, "--plan", str(plan), "--time", "30s", timeout_s=900)
    assert done.returncode == 0, told(done)
