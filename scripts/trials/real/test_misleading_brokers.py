"""Trials of our broker behind a proxy that falsifies its responses."""

import contextlib
import json
import socket
import time

import pytest
from cluster import Cluster
from harness import UNTIL_CHECKED, ordeal, row, told, verdict
from proxy import Proxy

from ordeal.kafka import batches, codec

MARKER_END = bytes.fromhex("08 00000001 0c 000000000000 00")  # the key of a commit marker, its value, and no headers
MARKER_SIZE, CRC_AT = 78, 17
NOT_ENOUGH_REPLICAS, OUT_OF_ORDER, UNKNOWN_PRODUCER_ID = 19, 45, 59


def run_behind(change, directory, *options, settings=None):
    with contextlib.closing(Proxy(lambda: socket.create_connection(("127.0.0.1", cluster.client_ports[0])), change)) as proxy:
        address = f"127.0.0.1:{proxy.address[1]}"
        (directory / "broker").mkdir()
        cluster = Cluster(directory / "broker", 1, {"advertised.listeners": f"CLIENT://{address}", **(settings or {})}).start()
        try:
            target = ("--target", "external", "--bootstrap", address, "--rf", "1", "--min-isr", "1", "--partitions", "1", "--clients", "1")
            return ordeal(directory, "run", *target, "--plan", "none", "--rate", "50", *options, *UNTIL_CHECKED)
        finally:
            cluster.stop()


def test_a_marker_without_a_value_is_reported_and_still_commits(tmp_path):
    def change(api, _, body):
        data = bytearray(body)
        while api.name == "Fetch" and (at := data.find(MARKER_END)) >= 0:
            end = at + len(MARKER_END)
            data[at + 5 : end] = b"\x01\x02\x08fill\x01"  # a header takes the place of the value
            crc = end - MARKER_SIZE + CRC_AT
            data[crc : crc + 4] = batches.crc32c(data[crc + 4 : end]).to_bytes(4)
        return bytes(data)

    plan = tmp_path / "members.yaml"
    plan.write_text("workload: {name: txn, subscribe_share: 1}\nsteps: []\n")  # a pass needs offset commits by members
    done = run_behind(change, tmp_path, "--plan", str(plan), "--client", "native", "--workers", "2")
    assert done.returncode == 0 and done.stdout.count("transaction marker without a value") == 1, told(done)


@pytest.mark.long
def test_a_large_retention_limit_and_claimed_compaction_explain_no_loss(tmp_path):
    def change(api, version, body):
        if api.name != "ListOffsets":
            return body.replace(b"\x07delete", b"\x08compact") if api.name == "DescribeConfigs" else body
        response = codec.decode(api.response, version, body)
        for partition in response["Topics"][0]["Partitions"]:
            if partition["Offset"] == 0 and list(tmp_path.glob("*/clients/c1/out-audit.log")):
                partition["Offset"] = ends[-1]  # the final read finds an empty log
            ends.append(partition["Offset"] or ends[-1])
        return codec.encode(api.response, version, response)

    ends = [0]
    done = run_behind(change, tmp_path, "--workload", "log", settings={"log.retention.bytes": str(10**12)})
    assert done.returncode == 1 and row(verdict(tmp_path), "lost-write")["violated"], told(done)


def run_with_errors(directory, client, *codes):
    """The first batches of the only producer are stored, but get these errors. Their responses wait for the next batch."""

    def change(api, version, body):
        if api.name != "Produce" or not (code := next(errors, 0)):
            return body
        time.sleep(0.5)
        response = codec.decode(api.response, version, body)
        response["Responses"][0]["PartitionResponses"][0] |= {"ErrorCode": code, "BaseOffset": -1}
        return codec.encode(api.response, version, response)

    errors = iter(codes)
    load = {"producers": 1, "outstanding_max": len(codes), "adapter" if client == "python" else client: {"batch.num.messages": "1"}}
    (directory / "plan.yaml").write_text(json.dumps({"workload": load, "steps": []}))
    return run_behind(change, directory, "--plan", str(directory / "plan.yaml"), "--client", client)


@pytest.mark.parametrize("client", ["librdkafka", pytest.param("python", marks=pytest.mark.long)])
def test_duplicates_after_a_false_error_are_blamed_on_the_broker(client, tmp_path):
    done = run_with_errors(tmp_path, client, UNKNOWN_PRODUCER_ID)
    assert done.returncode == 1 and row(verdict(tmp_path), "duplicate")["violated"], told(done)


@pytest.mark.long
@pytest.mark.parametrize("client", ["librdkafka", "python"])
def test_duplicates_after_a_recorded_epoch_bump_are_allowed_and_reported(client, tmp_path):
    done = run_with_errors(tmp_path, client, NOT_ENOUGH_REPLICAS, OUT_OF_ORDER)
    (allowance,) = verdict(tmp_path)["allowances"]
    assert (done.returncode, allowance["kind"]) == (0, "client-resend"), told(done)
    assert allowance["cause"] in (tmp_path / "latest" / "report.html").read_text().partition('id="allowances"')[2]
