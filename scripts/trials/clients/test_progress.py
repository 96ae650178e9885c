"""Tests with single requests that ordinary clients make progress: the broker acts on its own metadata, and serves partitions in turn."""

import contextlib
import socket

import pytest
from harness import until

from ordeal.kafka import admin, codec, schema
from ordeal.kafka.connection import Connection
from ordeal.throwaway.broker import Broker

ACCEPT = 1


@pytest.fixture(scope="module")
def request_to_broker(tmp_path_factory):
    settings = {"group.share.assignment.interval.ms": 0}
    with Broker(data=tmp_path_factory.mktemp("progress"), settings=settings) as broker:
        (at,) = admin.endpoints(broker.bootstrap)
        with contextlib.closing(Connection(socket.create_connection(at))) as link:

            def send(name, version, **fields):
                api = schema.find(name)
                link.send(api, version, codec.encode(api.request, version, fields))
                return link.receive(60)

            yield send


def produce(send, topic, partition=0):
    data = [{"Name": topic, "PartitionData": [{"Index": partition, "Records": {"Records": [{"Value": "x"}]}}]}]
    return send("Produce", 7, Acks=-1, TimeoutMs=30_000, TopicData=data)["Responses"][0]["PartitionResponses"][0]["ErrorCode"]


def create(send, name, partitions):
    (topic,) = send("CreateTopics", 7, timeoutMs=30_000, Topics=[{"Name": name, "NumPartitions": partitions, "ReplicationFactor": 1}])[
        "Topics"
    ]
    until(lambda: produce(send, name, partitions - 1) == 0, 30, f"{name} is served")
    return topic["TopicId"]


def test_a_leader_that_metadata_names_accepts_writes(request_to_broker):
    def leader(name):
        (topic,) = request_to_broker("Metadata", 7, Topics=[{"Name": name}], AllowAutoTopicCreation=True)["Topics"]
        return any(partition["LeaderId"] == 1 for partition in topic["Partitions"])

    for name in (f"new-{number}" for number in range(10)):
        until(lambda name=name: leader(name), 30, f"{name} has a leader")
        assert produce(request_to_broker, name) == 0


def test_reassignments_are_listed_with_a_timeout_of_zero(request_to_broker):
    assert request_to_broker("ListPartitionReassignments", 0, TimeoutMs=0, Topics=None)["ErrorCode"] == 0


def test_a_subscription_pattern_may_have_named_groups_and_counted_unicode_classes(request_to_broker):
    topic = create(request_to_broker, "orders.eu", 1)
    member = {"GroupId": "patterns", "MemberId": "a", "RebalanceTimeoutMs": 9000, "TopicPartitions": []}

    def assignment():
        request_to_broker("FindCoordinator", 3, Key="patterns")
        return request_to_broker("ConsumerGroupHeartbeat", 1, SubscribedTopicRegex=r"orders\.(?<region>[\pL\pN]{1,249})", **member)[
            "Assignment"
        ]

    assert until(assignment, 30, "the member joins")["TopicPartitions"] == [{"TopicId": topic, "Partitions": [0]}]


@pytest.mark.parametrize("partitions", [2, 3, 4])
def test_a_share_consumer_that_acknowledges_separately_gets_each_partition_in_turn(request_to_broker, partitions):
    send, name = request_to_broker, f"backlog-{partitions}"
    topic, member = create(send, name, partitions), {"GroupId": name, "MemberId": "a"}
    for number in range(6 * partitions):
        assert produce(send, name, number % partitions) == 0
    send("FindCoordinator", 3, Key=name)
    starts = [{"TopicName": name, "Partitions": [{"PartitionIndex": number, "StartOffset": 0} for number in range(partitions)]}]
    until(lambda: send("AlterShareGroupOffsets", 0, GroupId=name, Topics=starts)["ErrorCode"] == 0, 30, "the group starts at 0")
    served, wanted = [], [{"TopicId": topic, "Partitions": [{"PartitionIndex": number} for number in range(partitions)]}]
    for epoch in range(0, 6 * partitions, 2):
        limits = {"MaxWaitMs": 30_000, "MinBytes": 1, "MaxBytes": 10**6, "MaxRecords": 1, "BatchSize": 1}
        (response,) = send("ShareFetch", 1, ShareSessionEpoch=epoch, Topics=wanted, **member, **limits)["Responses"]
        (got,) = (partition for partition in response["Partitions"] if partition["AcquiredRecords"])
        served.append(got["PartitionIndex"])
        offset = got["AcquiredRecords"][0]["FirstOffset"]
        accepted = {
            "PartitionIndex": served[-1],
            "AcknowledgementBatches": [{"FirstOffset": offset, "LastOffset": offset, "AcknowledgeTypes": [ACCEPT]}],
        }
        send("ShareAcknowledge", 1, ShareSessionEpoch=epoch + 1, Topics=[{"TopicId": topic, "Partitions": [accepted]}], **member)
    assert sorted(served[-partitions:]) == list(range(partitions))
