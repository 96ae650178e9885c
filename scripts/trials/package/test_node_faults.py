"""The test broker's faults of nodes, leaders, groups and producers."""

import contextlib
import os
import signal
import socket

import pytest
import streams_members
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from harness import processes_of, until

from ordeal import Broker, OrdealError
from ordeal.kafka import admin
from ordeal.kafka.error_codes import Error
from ordeal.situations.clients.logs import batch_of

WAIT_S = 90


@pytest.fixture
def broker(built, request, tmp_path, monkeypatch):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    with Broker(**{"nodes": 3, "topics": {"a": 1}} | getattr(request, "param", {})) as started:
        yield started
    assert not processes_of(tmp_path) and not list(tmp_path.iterdir())


def call(broker, node, api, version, request):
    dial = broker.credentials.client.dial if broker.credentials else socket.create_connection
    return admin.call(admin.endpoints(broker.bootstrap)[node - 1], api, version, request, dial=dial)


def write(broker, key):
    """Returns the record's offset. A client library might choose the failed node for its producer id, and wait for it."""
    data, rows = {"Name": "a", "PartitionData": [{"Records": batch_of({key: ""})}]}, []

    def is_written():
        response = call(broker, broker.leader("a"), "Produce", 9, {"Acks": -1, "TimeoutMs": 20_000, "TopicData": [data]})
        rows[:] = response["Responses"][0]["PartitionResponses"]
        return not rows[0]["ErrorCode"]

    until(is_written, WAIT_S, "the record is acknowledged")
    return rows[0]["BaseOffset"]


@pytest.mark.parametrize(
    ("broker", "verb"),
    [({}, "kill"), ({}, "pause"), ({}, "isolate"), ({"users": {"u": "p"}, "acls": True}, "isolate"), ({"tls": True}, "kill")],
    indirect=["broker"],
)
def test_a_failed_leader_is_replaced_and_can_lead_again(broker, verb):
    before = write(broker, "before")
    with getattr(broker, verb)(first := broker.leader("a", 0)):
        assert broker.leader("a") != first and (during := write(broker, "during")) > before
    assert broker.move_leader("a", to=first) == first and write(broker, "after") > during


@pytest.mark.parametrize("broker", [{}, pytest.param({"nodes": 6}, marks=pytest.mark.long)], indirect=True)
def test_an_isolated_node_learns_nothing_whatever_its_role(broker):
    for node in range(1, broker.nodes + 1):
        with broker.isolate(node):
            broker.move_leader("a")
            views = (call(broker, one, "Metadata", 9, {"Topics": [{"Name": "a"}]}) for one in (node, broker.leader("a")))
            stale, current = (view["Topics"][0]["Partitions"][0]["LeaderEpoch"] for view in views)
            assert stale < current


@pytest.mark.parametrize("broker", [{"nodes": 1}, {}], indirect=True)
def test_killed_nodes_refuse_connections_and_return_with_their_data(broker):
    write(broker, "before")
    for node, at in enumerate(admin.endpoints(broker.bootstrap), 1):
        broker.kill(node)
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(at)
    broker.heal()
    broker.restart(1)
    assert write(broker, "after") > 0
    broker.pause(1)  # stop() must end it


@pytest.mark.parametrize("broker", [{"nodes": 1}, {}, {"nodes": 1, "tls": True}], indirect=True)
def test_an_added_node_gets_replicas_and_faults(broker):
    count = broker.nodes
    assert broker.add_node() == broker.nodes == len(admin.endpoints(broker.bootstrap)) == len(broker.pids) == count + 1
    broker.create_topics({"b": broker.nodes})
    partition = next(number for number in range(broker.nodes) if broker.leader("b", number) == broker.nodes)
    with broker.kill(broker.nodes):
        assert broker.leader("a") < broker.nodes
    assert broker.move_leader("b", partition, to=broker.nodes) == broker.nodes


def test_a_node_that_was_killed_from_outside_can_be_restarted(broker):
    os.kill(pid := broker.pids[(first := broker.leader("a")) - 1], signal.SIGKILL)
    broker.restart(first)
    assert pid not in broker.pids and broker.move_leader("a", to=first) == first


def test_a_coordinator_moves_with_its_offsets(broker):
    with contextlib.closing(Consumer(broker.librdkafka_config | {"group.id": (group := "g\N{MUSICAL SYMBOL G CLEF}")})) as consumer:
        consumer.commit(offsets=[TopicPartition("a", 0, 7)], asynchronous=False)
    assert broker.coordinator(group) != (moved := broker.move_coordinator(group))
    assert call(broker, 1, "FindCoordinator", 3, {"Key": group})["NodeId"] == moved
    with contextlib.closing(Consumer(broker.librdkafka_config | {"group.id": group})) as consumer:
        assert consumer.committed([TopicPartition("a", 0)], WAIT_S)[0].offset == 7


@pytest.mark.parametrize("settings", [{"heartbeat.interval.ms": 50}, {"group.protocol": "consumer"}])
def test_a_rebalance_assigns_the_partitions_again(broker, settings):
    assigned = []
    with contextlib.closing(Consumer(broker.librdkafka_config | {"group.id": "g"} | settings)) as consumer:
        consumer.subscribe(["a"], on_assign=lambda _, partitions: assigned.extend(partitions))
        until(lambda: consumer.poll(0.05) or assigned, WAIT_S, "the first assignment")
        broker.rebalance("g")
        until(lambda: consumer.poll(0.05) or len(assigned) > 1, WAIT_S, "the second assignment")
    assert len(assigned) > 1


def test_a_rebalance_removes_the_members_of_a_streams_group(broker):
    coordinator = admin.endpoints(broker.bootstrap)[broker.coordinator("g") - 1]
    epoch = until(lambda: streams_members.with_tasks(coordinator), WAIT_S, "the first assignment")
    broker.rebalance("g")
    assert streams_members.heartbeat(coordinator, epoch)["ErrorCode"] == Error.UNKNOWN_MEMBER_ID


def test_a_fenced_producer_cannot_commit(broker):
    producer = Producer(broker.librdkafka_config | {"transactional.id": "t"})
    producer.init_transactions(WAIT_S)
    producer.begin_transaction()
    producer.produce("a", "aborted")
    assert producer.flush(WAIT_S) == 0
    broker.fence("t")
    with pytest.raises(KafkaException, match="FENCED"):
        producer.commit_transaction(WAIT_S)


@pytest.mark.parametrize("broker", [{"nodes": 1, "settings": {"max.connections.per.ip.overrides": "127.0.0.5:0"}}], indirect=True)
def test_the_proxy_preserves_the_address_of_a_client(broker):
    def versions(source):
        [at] = admin.endpoints(broker.bootstrap)
        return admin.call(at, "ApiVersions", 0, {}, dial=lambda *to: socket.create_connection(*to, source_address=(source, 0)))

    assert versions("127.0.0.6")["ApiKeys"]
    with pytest.raises(OrdealError):
        versions("127.0.0.5")


@pytest.mark.parametrize("broker", [{"nodes": 1}], indirect=True)
def test_a_dead_node_cannot_be_paused(broker):
    with broker.kill(1), pytest.raises(OrdealError, match="not running"):
        broker.pause(1)
