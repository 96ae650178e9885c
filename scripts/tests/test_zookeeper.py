"""The roles of a Kafka cluster are derived from ZooKeeper's transaction logs."""

import itertools
import json
import struct
import zlib

from ordeal.config import scenarios
from ordeal.targets.kafka.zookeeper_log import Logs
from ordeal.targets.kafka.zookeeper_roles import Roles

STATE = "/brokers/topics/t/partitions/0/state"
ZXIDS = itertools.count(1)


def buffer(content):
    content = content if isinstance(content, bytes) else (content if isinstance(content, str) else json.dumps(content)).encode()
    return struct.pack(">i", len(content)) + content


def create(path, data, ephemeral=False):
    return 1, buffer(path) + buffer(data) + struct.pack(">ii", 1, 31) + buffer("world") + buffer("anyone") + struct.pack(
        ">?i", ephemeral, 1
    )


def set_data(path, data, version):
    return 5, buffer(path) + buffer(data) + struct.pack(">i", version)


def multi(*operations):
    return 14, struct.pack(">i", len(operations)) + b"".join(struct.pack(">i", kind) + buffer(body) for kind, body in operations)


def entry(operation, session=1):
    kind, body = operation
    content = struct.pack(">qiqqi", session, 0, next(ZXIDS), 1000, kind) + body
    return struct.pack(">q", zlib.adler32(content)) + buffer(content) + b"B"


def write(directory, *entries):
    (directory / "version-2").mkdir(parents=True, exist_ok=True)
    (directory / "version-2" / "log.1").write_bytes(b"ZKLG" + bytes(12) + b"".join(entries) + bytes(100))


def state(leader, epoch, isr):
    return {"leader": leader, "leader_epoch": epoch, "isr": isr}


def test_leaders_and_sessions_become_trace_events(tmp_path):
    write(
        tmp_path,
        entry(create("/brokers/ids/1", {}, ephemeral=True)),
        entry(create("/brokers/ids/2", {}, ephemeral=True), session=2),
        entry(multi(create("/controller", {"brokerid": 2}, ephemeral=True)), session=2),
        entry(create("/brokers/topics/t", {"partitions": {"0": [2, 1]}})),
        entry(create("/brokers/topics/other", {"partitions": {"0": [1]}})),
        entry(create("/brokers/topics/other/partitions/0/state", state(1, 0, [1]))),
        entry(create(STATE, state(2, 0, [2, 1]))),
        entry(multi(set_data(STATE, state(1, 7, [1]), 1), (-1, struct.pack(">i", -103)))),
        entry(set_data(STATE, state(2, 0, [2]), 1)),
        entry((-11, b""), session=2),
        entry(set_data(STATE, state(-1, 1, [2]), 2)),
    )
    roles = Roles(["t"])
    rows = [row for transaction in Logs([tmp_path]).read() for row in roles.apply(transaction) if row["k"] != "controller.partition"]
    assert [(row["k"], row["n"], row.get("leader_epoch"), row.get("isr")) for row in rows] == [
        ("controller.active", 2, None, None),
        ("partition.leader", 2, 0, "1,2"),
        ("partition.follower", 1, 0, None),
        ("partition.isr", 2, 0, "2"),
        ("controller.resigned", 2, None, None),
        ("partition.follower", 2, 1, None),
        ("partition.follower", 1, 1, None),
    ]
    assert roles.state()["node"] == {"unfenced": [1]}
    assert roles.state()["t/0"] == {"leader": 0, "epoch": 1, "replicas": [2, 1], "isr": [2]}


def test_a_transaction_counts_once_when_a_majority_has_all_of_it(tmp_path):
    servers = [tmp_path / name for name in "abc"]
    logs, first, second = Logs(servers), entry(create("/first", "")), entry(create("/second", ""))

    def committed():
        return [change.path for transaction in logs.read() for change in transaction.changes]

    write(servers[0], first, second)
    assert committed() == []
    write(servers[1], first, second[:-9])
    assert committed() == ["/first"]
    write(servers[1], first, second)
    assert committed() == ["/second"]
    write(servers[2], first, second)
    assert committed() == []


def test_a_server_counts_once_and_its_log_is_read_again_after_a_truncation(tmp_path):
    servers = [tmp_path / name for name in "abc"]
    logs, (first, dropped, last) = Logs(servers), (entry(create(path, "")) for path in ("/first", "/a-dropped-one", "/last"))
    write(servers[0], first, dropped)
    assert logs.read() == []
    write(servers[0], first, last)
    assert logs.read() == []
    write(servers[1], first, last)
    assert [change.path for transaction in logs.read() for change in transaction.changes] == ["/first", "/last"]


def test_the_role_is_distinguished_from_names():
    roles = ("zookeeper", "one(zookeeper)", "leader | zookeeper", "(zookeeper - n91)")
    names = ("leader(zookeeper/0)", "same(zookeeper)", "group_coordinator(zookeeper)", "leader(my-zookeeper/0)")
    assert [target for target in (*roles, *names) if scenarios.names_zookeeper([{"on": {"to": target}}])] == list(roles)
