"""`ordeal bench broker --only scale` with few partitions, which are enough for the logs to be created without directories."""

import json

import pytest
from harness import ordeal, told

from ordeal.bench.scale import COLUMNS


@pytest.mark.long
def test_the_scale_benchmark_creates_writes_and_recovers_many_partitions(tmp_path):
    done = ordeal(tmp_path, "bench", "broker", "--only", "scale", "--quick", "--preset", "dev", "--json")
    assert done.returncode == 0, told(done)
    (row,) = json.loads(done.stdout)["figures"]["scale"]
    assert row["partitions"] == 200 and COLUMNS.keys() <= row.keys()
