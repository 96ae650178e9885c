"""`ordeal bench broker --only threads` with one round of each load."""

import json

import pytest
from harness import ordeal, told

from ordeal.bench.threads import LOADS


@pytest.mark.long
def test_each_load_is_measured_on_one_broker_and_on_two(tmp_path):
    done = ordeal(tmp_path, "bench", "broker", "--only", "threads", "--quick", "--preset", "dev", "--json")
    assert done.returncode == 0, told(done)
    rows = {row["title"]: row for row in json.loads(done.stdout)["figures"]["threads"]}
    assert rows.keys() == {f"produce, {load.title}" for load in LOADS} | {f"fetch, {load.title}" for load in LOADS if load.fetched}
    assert all(row["request_thread_cpus"] > 0 and row["gain"]["median"] > 0 for row in rows.values()), rows
