"""`ordeal bench coordinator` with a tenth of its offsets: whoever takes a coordinator over has replayed what is committed already.

That holds for a million offsets as for these; more would only take longer to write.
"""

import json

import pytest
from harness import ordeal, told


@pytest.mark.long
def test_taking_over_many_offsets_replays_few_records(tmp_path):
    done = ordeal(tmp_path, "bench", "coordinator", "--quick", "--preset", "dev", "--json")
    assert done.returncode == 0, told(done)
    figures = json.loads(done.stdout.strip().splitlines()[-1])["figures"]
    assert figures["offsets"] == 100_000
    for taken in figures["takeovers"]:
        assert taken["replayed"] < figures["offsets"] / 100, taken
    assert figures["cold"]["from_start_ms"] > 0
    assert figures["memory_mb"]["after"] > figures["memory_mb"]["before"]
    assert not list(tmp_path.glob("bench-*/cluster")), "the brokers' logs are left behind"
