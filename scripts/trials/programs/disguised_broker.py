"""Ordeal's broker as if it were another one: `disguised_broker.py PROGRAM ADDRESS PORT DIRECTORY [PEERS] [FLAW...]`.

Its ids begin with 0. It has Kafka's default timers, the API versions of a small broker, and no internal topics.
Without a flaw, it is correct.
"""

import os
import signal
import socket
import struct
import subprocess
import sys
import time

from proxy import APIS, Proxy

from ordeal.kafka import codec

NEWEST = {"Produce": 9, "Fetch": 11, "ListOffsets": 5, "Metadata": 10, "OffsetCommit": 7, "OffsetFetch": 7, "ListGroups": 3,
          "JoinGroup": 5, "SyncGroup": 3, "InitProducerId": 4, "EndTxn": 3, "AddPartitionsToTxn": 3, "TxnOffsetCommit": 3}  # fmt: skip
MISSING = ("Share", "Consumer", "Elect", "Reassign", "Quorum", "Voter", "WriteTxn", "Scram", "DescribeTopicPartitions")
CREATE_TOPICS, CREATE_PARTITIONS = 19, 37


def disguise(api, version, body):
    if api.name not in ("ApiVersions", "Metadata", "DescribeConfigs") or (api.name, body[:2]) == ("ApiVersions", b"\0\x23"):
        return body
    response = codec.decode(api.response, version, body)
    if api.name == "ApiVersions":
        named = [(APIS[row["ApiKey"]].name, row) for row in response["ApiKeys"]]
        offered = [(name, row) for name, row in named if not any(part in name for part in MISSING)]
        response = {"ApiKeys": [row | {"MaxVersion": min(row["MaxVersion"], NEWEST.get(name, 99))} for name, row in offered]}
    elif api.name == "Metadata":
        response["Topics"] = [topic for topic in response["Topics"] if not (topic["Name"] or "").startswith("__")]
    else:
        for result in response["Results"]:
            result["Configs"] = [row for row in result["Configs"] if not row["Name"].startswith(("ordeal.", "log.cleaner.", "process."))]
    return codec.encode(api.response, version, response)


def main(program, address, port, directory, *flaws):
    def with_flaws(frame):
        key, version = struct.unpack_from(">hh", frame)
        if key not in APIS and "crashes-on-unknown-key" in flaws:
            print(f"panic: unknown key {key}", flush=True)
            os._exit(2)
        if key == CREATE_TOPICS and b"advertised-features" in frame and "creates-topics-slowly" in flaws:
            time.sleep(8)
        if key == CREATE_PARTITIONS and "ignores-new-partitions" in flaws:
            at = len(frame) - (2 if version in APIS[key].request.flexible else 1)  # ValidateOnly
            return frame[:at] + b"\1" + frame[at + 1 :]
        return frame

    replication, control, hidden = (f"{address}:{int(port) + offset}" for offset in (1, 2, 3))
    peers = next((one.split(",") for one in flaws if ":" in one), [control])
    settings = {
        "node.id": peers.index(control),
        "cluster.id": "disguised",
        "listeners": f"CLIENT://{hidden},REPLICATION://{replication},CONTROLLER://{control}",
        "advertised.listeners": f"CLIENT://{address}:{port}",
        "controller.quorum.voters": ",".join(f"{node}@{peer}" for node, peer in enumerate(peers)),
        "log.dirs": directory,
    }
    signal.signal(signal.SIGTERM, lambda *_: None)  # the broker gets it too
    broker = subprocess.Popen([program, "--config", "/dev/null", *(f"--set={key}={value}" for key, value in settings.items())])
    while broker.poll() is None:
        with socket.socket() as sock:
            if sock.connect_ex((address, int(port) + 3)) == 0:
                Proxy(lambda: socket.create_connection((address, int(port) + 3)), disguise, (address, int(port)), with_flaws)
                break
        time.sleep(0.01)
    return broker.wait()


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
