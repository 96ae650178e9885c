"""Tests the adapter of confluent-kafka with a library that misbehaves."""

import json
import socket
import subprocess
import sys

from ordeal import paths

NEVER_PURGES = """
import sys, threading
import confluent_kafka, producer

class Hanging(confluent_kafka.Producer):
    def purge(self, **_):
        threading.Event().wait()

producer.Producer, producer.PURGE_S = Hanging, 0.1
producer.properties = lambda *_, **__: {"bootstrap.servers": sys.argv[1]}
host = producer.ProducerHost(1, {})
host.send({"tag": 7, "topic": "t", "partition": 0, "value": ""})
host.accept({"cmd": "close"})
host.run()
"""


def test_a_producer_that_hangs_while_it_closes_leaves_its_records_unknown():
    with socket.create_server(("127.0.0.1", 0)) as silent:
        command = [sys.executable, "-B", "-c", NEVER_PURGES, f"127.0.0.1:{silent.getsockname()[1]}"]
        output = subprocess.check_output(command, cwd=paths.ROOT / "workloads/adapter/python", timeout=60)
    failed, closed = map(json.loads, output.splitlines())
    assert (failed["tag"], failed["error"], failed["persisted"], closed["event"]) == (7, "_STUCK", "maybe", "closed")
