"""The final read takes a partition for empty only if every broker denies that it exists."""

import json
import subprocess

import pytest

from ordeal import Broker, paths
from ordeal.ports import free_ports


@pytest.mark.parametrize(("unreachable", "drained"), [(False, 2), (True, 0)])
def test_a_topic_that_no_broker_knows_is_empty(built, tmp_path, unreachable, drained):
    with Broker(nodes=2) as broker:
        servers = broker.bootstrap.split(",")
        if unreachable:
            servers[1] = f"127.0.0.1:{free_ports(1)[0]}"
        config = {"run_id": "r", "bootstrap": ",".join(servers), "topics": [{"name": "gone", "partitions": 2}], "audit_budget_s": 1}
        (tmp_path / "config").write_text(json.dumps(config))
        command = [paths.binary("ordeal-workload"), "audit", "--config", tmp_path / "config", "--out", tmp_path, "--host", "c1"]
        done = subprocess.run(command, capture_output=True, text=True)
    assert json.loads(done.stdout.splitlines()[-1]).get("partitions_drained") == drained, done.stdout + done.stderr
