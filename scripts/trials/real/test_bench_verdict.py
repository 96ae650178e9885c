"""`ordeal bench verdict` with its shortest trial."""

import json

import pytest
from harness import ordeal, told

from ordeal.bench.verdict_time import PARTS


@pytest.mark.long
def test_the_parts_of_a_trial_add_up_to_the_time_to_its_verdict(tmp_path):
    done = ordeal(tmp_path, "bench", "verdict", "--quick", "--json")
    assert done.returncode == 0, told(done)
    ((trial,),) = json.loads(done.stdout)["figures"]["trials"].values()
    assert trial["verdict"] == "failed" and 0 < trial["reached"] <= trial["listed"], trial
    assert tuple(trial["parts_s"]) == PARTS and min(trial["parts_s"].values()) > 0, trial
    assert sum(trial["parts_s"].values()) == pytest.approx(trial["total_s"]) and trial["alarm_s"] < trial["total_s"], trial
