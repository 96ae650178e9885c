"""The client of ordeal.kafka, against test brokers."""

import contextlib
import socket

import pytest

from ordeal import Broker
from ordeal.kafka import admin
from ordeal.kafka.client import Client, Partition
from ordeal.kafka.error_codes import Error, first_error
from ordeal.kafka.routing import Coordinator, Router

RETRY_S = 120
COMMIT = {"GroupId": "g", "Topics": [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 7}]}]}
END_OFFSET = {"ReplicaId": -1, "Topics": [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "Timestamp": -1}]}]}


@pytest.fixture
def broker(built):
    with Broker(3, topics={"t": 1}) as started:
        yield started


@pytest.fixture
def router(broker):
    with contextlib.closing(Client(admin.discover_brokers(admin.endpoints(broker.bootstrap)), socket.create_connection)) as client:
        client.negotiate()
        yield Router(client)


def test_requests_follow_a_leader_and_a_coordinator_that_are_killed(broker, router):
    cases = (
        (Partition("t", 0), "ListOffsets", END_OFFSET, lambda: broker.leader("t")),
        (Coordinator("g"), "OffsetCommit", COMMIT, lambda: broker.coordinator("g")),
    )
    for to, api, request, holder in cases:
        assert not first_error(router.request(to, api, request, retry_s=RETRY_S))
        with broker.kill(victim := holder()):
            assert not first_error(router.request(to, api, request, retry_s=RETRY_S))
            assert router.node_of(to, refresh=False) != victim


def test_only_retriable_errors_are_retried_and_only_on_request(broker, router):
    def commit(retry_s):
        return first_error(router.request(Coordinator("g"), "OffsetCommit", COMMIT, retry_s=retry_s))

    assert commit(RETRY_S) == Error.NONE
    with broker.fail("OffsetCommit", "COORDINATOR_LOAD_IN_PROGRESS", times=3) as fault:
        assert commit(0) == Error.COORDINATOR_LOAD_IN_PROGRESS
        assert (commit(RETRY_S), fault.fired) == (Error.NONE, 3)
    with broker.fail("OffsetCommit", "UNKNOWN_MEMBER_ID"):
        assert commit(RETRY_S) == Error.UNKNOWN_MEMBER_ID


def test_a_later_bootstrap_server_serves_if_the_first_is_down(broker):
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        down = unused.getsockname()
        with contextlib.closing(Client.of_bootstrap([down], socket.create_connection)) as client:
            assert f"no broker responds on port {down[1]}" in Router(client).request(None, "Metadata", {"Topics": []}, 1)["ErrorMessage"]
        with contextlib.closing(Client.of_bootstrap([down, *admin.endpoints(broker.bootstrap)], socket.create_connection)) as client:
            client.add_brokers(Router(client).request(None, "Metadata", {"Topics": []}, 1))
            assert [node for node in client.nodes if node >= 0] == [1, 2, 3]
