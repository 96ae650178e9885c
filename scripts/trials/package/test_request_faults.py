"""The test broker's faults of single requests, as clients see them."""

import contextlib
import functools
import itertools
import math
import os
import socket

import pytest
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from harness import until

from ordeal import Broker, Fault, FaultNotFired, OrdealError
from ordeal.app.declared import steps
from ordeal.interception.rules import injectable_errors
from ordeal.kafka import admin, codec, schema
from ordeal.kafka.connection import Connection, Disconnected, offered_apis
from ordeal.kafka.error_codes import Error, first_error
from ordeal.kafka.primitives import ZERO_ID
from ordeal.situations.clients.logs import batch_of
from ordeal.trial import step_tests

WAIT_S = 60
CATALOG = injectable_errors()
ERRORS = {row["api"]: row["definite"] + row["indefinite"] for row in CATALOG["apis"]}
IN_SESSIONS = {  # these have tests of their own, which open a session
    "Fetch": CATALOG["of_fetch_session"],
    "ShareAcknowledge": [one for one in ERRORS["ShareAcknowledge"] if one not in CATALOG["of_share_session"]],
}
OF_EVERY_VERSION = ("COORDINATOR_LOAD_IN_PROGRESS", "TOPIC_AUTHORIZATION_FAILED", "COORDINATOR_NOT_AVAILABLE", "GROUP_AUTHORIZATION_FAILED")
NEEDED = {  # the fields without which a request cannot get the error
    ("FindCoordinator", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED"): {"KeyType": 1},
    ("InitProducerId", "CLUSTER_AUTHORIZATION_FAILED"): {"TransactionalId": None},
    ("OffsetFetch", "UNSTABLE_OFFSET_COMMIT"): {"RequireStable": True},
    ("ShareFetch", "SHARE_SESSION_LIMIT_REACHED"): {"ShareSessionEpoch": 0},
}


@pytest.fixture
def broker(built):
    with Broker(topics={"a": 1, "b": 1}) as started:
        yield started


def call(broker, api, version, request):
    return admin.call(admin.endpoints(broker.bootstrap)[0], api, version, request)


def connect(broker):
    return contextlib.closing(Connection(socket.create_connection(admin.endpoints(broker.bootstrap)[0])))


def produce(connection, *topics, acks=-1):
    data = [{"Name": topic, "PartitionData": [{"Records": batch_of({"k": "v"})}]} for topic in topics]
    api = schema.find("Produce")
    connection.send(api, 9, codec.encode(api.request, 9, {"Acks": acks, "TimeoutMs": 30_000, "TopicData": data}))


def end_of(broker, topic, partition=0):
    wanted = {"Name": topic, "Partitions": [{"PartitionIndex": partition, "Timestamp": -1}]}
    response = call(broker, "ListOffsets", 1, {"ReplicaId": -1, "Topics": [wanted]})
    return response["Topics"][0]["Partitions"][0]["Offset"]


def write(broker, value=b"v", **settings):
    producer, errors = Producer(broker.librdkafka_config | {key.replace("_", "."): one for key, one in settings.items()}), []
    producer.produce("a", value, on_delivery=lambda error, _: errors.append(error and error.code()))
    assert producer.flush(WAIT_S) == 0
    return errors[0]


def filled(fields, topic_id):
    """Returns a request with one element in each list."""
    known = {"string": "a", "uuid": topic_id, "records": batch_of({"k": "v"}) | {"ProducerId": 1}}
    request = {}
    for field in (one for one in fields if one.tag < 0 and one.name != "ForgottenTopicsData"):
        value = filled(field.fields, topic_id) if field.fields else known.get(field.element, codec.default(field) or 0)
        request[field.name] = "" if field.type == "bytes" else [value] if field.type != field.element else value
    return request | {name: -1 for name in ("Acks", "ShareSessionEpoch") if name in request}


@pytest.mark.parametrize("name", ERRORS)
def test_every_error_and_every_version_gets_a_valid_response(broker, name):
    api, errors = schema.find(name), [error for error in ERRORS[name] if error not in IN_SESSIONS.get(name, ())]
    of_every_version = next(error for error in OF_EVERY_VERSION if error in errors)
    offered = offered_apis(lambda: socket.create_connection(admin.endpoints(broker.bootstrap)[0]), "it")[api.key]
    versions = [one for one in api.versions if one in offered and (name != "AddPartitionsToTxn" or one < 4)]
    request = filled(api.request.fields, call(broker, "Metadata", 12, {"Topics": [{"Name": "a"}]})["Topics"][0]["TopicId"])
    for version, error in {*itertools.product(versions, [of_every_version]), *itertools.product(versions[-1:], errors)}:
        expected = "COORDINATOR_NOT_AVAILABLE" if name == "TxnOffsetCommit" and version < 2 else error
        with broker.fail(name, error):
            assert first_error(call(broker, name, version, request | NEEDED.get((name, error), {}))) == Error[expected], version


def test_an_old_version_gets_the_error_that_it_knows(broker):
    with broker.fail("EndTxn", "PRODUCER_FENCED", times=2):
        assert [first_error(call(broker, "EndTxn", one, {})) for one in (1, 2)] == [Error.INVALID_PRODUCER_EPOCH, Error.PRODUCER_FENCED]


@pytest.mark.parametrize("error", IN_SESSIONS["Fetch"])
def test_only_a_fetch_within_a_session_gets_an_error_of_its_session(broker, error):
    request = {"Topics": [{"Topic": "a", "Partitions": [{"PartitionMaxBytes": 1000}]}], "SessionEpoch": 0}
    with broker.fail("Fetch", error):
        opened = call(broker, "Fetch", 12, request)
        write(broker)
        refused = call(broker, "Fetch", 12, request | {"SessionId": opened["SessionId"], "SessionEpoch": 1})
    assert (first_error(opened), refused["ErrorCode"], refused["Responses"]) == (0, Error[error], [])


def test_a_refused_acknowledgement_advances_the_share_session(broker):
    topic_id = call(broker, "Metadata", 12, {"Topics": [{"Name": "a"}]})["Topics"][0]["TopicId"]
    request = {"GroupId": "g", "MemberId": "AAAAAAAAAAAAAAAAAAAAAQ", "Topics": [{"TopicId": topic_id, "Partitions": [{}]}]}
    with connect(broker) as connection:

        def send(name, epoch):
            api = schema.find(name)
            connection.send(api, 1, codec.encode(api.request, 1, request | {"ShareSessionEpoch": epoch}))
            return connection.receive(WAIT_S)

        assert send("ShareFetch", 0)["ErrorCode"] == 0
        for epoch, error in enumerate(IN_SESSIONS["ShareAcknowledge"], 1):
            with broker.fail("ShareAcknowledge", error):
                response = send("ShareAcknowledge", epoch)
            assert (response["ErrorCode"], first_error(response["Responses"])) == (0, Error[error])


def test_a_missing_leader_is_an_error_of_the_partitions_and_not_of_their_topic(broker):
    with broker.fail("Metadata", "LEADER_NOT_AVAILABLE"):
        call(broker, "Metadata", 12, {"Topics": [{"Name": "absent"}], "AllowAutoTopicCreation": False})
        [topic] = call(broker, "Metadata", 12, {"Topics": [{"Name": "a"}]})["Topics"]
    rows = [(row["ErrorCode"], row["LeaderId"], row["ReplicaNodes"]) for row in topic["Partitions"]]
    assert (topic["ErrorCode"], rows) == (0, [(Error.LEADER_NOT_AVAILABLE, -1, [1])])


@pytest.mark.parametrize("version", [7, 9])
def test_an_unstable_offset_is_an_error_of_the_partition_and_needs_require_stable(broker, version):
    broker.coordinator("g")
    group = {"GroupId": "g", "Topics": [{"Name": "a", "PartitionIndexes": [0]}]}
    until(lambda: not first_error(call(broker, "OffsetFetch", 7, group)), WAIT_S, "the coordinator has loaded the group")
    with broker.fail("OffsetFetch", "UNSTABLE_OFFSET_COMMIT"):
        plain, stable = (call(broker, "OffsetFetch", version, group | {"Groups": [group], "RequireStable": one}) for one in (False, True))
    [refused] = stable.get("Groups", [stable])
    [row] = refused["Topics"][0]["Partitions"]
    assert (first_error(plain), refused["ErrorCode"], row["ErrorCode"], row["CommittedOffset"]) == (0, 0, Error.UNSTABLE_OFFSET_COMMIT, -1)


def test_the_abort_of_an_open_transaction_counts_as_an_applied_init(broker):
    producer = Producer(broker.librdkafka_config | {"transactional.id": "t"})
    producer.init_transactions(WAIT_S)
    producer.begin_transaction()
    producer.produce("a", b"v")
    producer.flush(WAIT_S)
    with broker.fail("InitProducerId", "CONCURRENT_TRANSACTIONS", applied=True):
        response = call(broker, "InitProducerId", 4, {"TransactionalId": "t", "TransactionTimeoutMs": 60_000})
    assert response["ErrorCode"] == Error.CONCURRENT_TRANSACTIONS
    until(lambda: end_of(broker, "a") == 2, WAIT_S, "the marker is written")


@pytest.mark.parametrize(("name", "error"), [(row["api"], row["error"]) for row in CATALOG["obsolete"]])
def test_an_error_of_earlier_brokers_is_injected_with_a_warning(broker, name, error):
    request = filled(schema.find(name).request.fields, ZERO_ID)
    with pytest.warns(UserWarning, match=f"never returns {error} for {name}"), broker.fail(name, error):
        assert first_error(call(broker, name, 7, request)) == Error[error]


def test_a_refused_commit_is_not_stored(broker):
    with contextlib.closing(Consumer(broker.librdkafka_config | {"group.id": "g"})) as consumer:
        consumer.commit(offsets=[TopicPartition("a", 0, 1)], asynchronous=False)
        with broker.fail("OffsetCommit", error="REBALANCE_IN_PROGRESS") as fault, pytest.raises(KafkaException, match="REBALANCE_IN"):
            consumer.commit(offsets=[TopicPartition("a", 0, 2)], asynchronous=False)
        assert fault.requests[0]["GroupId"] == "g" and consumer.committed([TopicPartition("a", 0)], WAIT_S)[0].offset == 1


@pytest.mark.parametrize(("idempotent", "records"), [(False, 2), (True, 1)])
@pytest.mark.parametrize("lost", [False, True])
def test_the_retry_of_an_applied_write_is_a_duplicate_without_idempotence(broker, lost, idempotent, records):
    with broker.lose_response("Produce", topic="a") if lost else broker.fail("Produce", "REQUEST_TIMED_OUT", applied=True):
        assert write(broker, os.urandom(900_000), enable_idempotence=idempotent) is None
    assert end_of(broker, "a") == records


def test_refusals_keep_their_place_among_pipelined_responses_and_spare_other_topics(broker):
    with connect(broker) as connection, broker.fail("Produce", "MESSAGE_TOO_LARGE", topic="a", times=2):
        for topics in ("b", "ab", "a", "a"):
            produce(connection, *topics)
        errors = [{one["Name"]: first_error(one) for one in connection.receive(WAIT_S)["Responses"]} for _ in range(4)]
    assert errors == [{"b": 0}, {"a": 10, "b": 0}, {"a": 10}, {"a": 0}] and (end_of(broker, "a"), end_of(broker, "b")) == (1, 2)


def test_a_write_without_acknowledgement_is_refused_by_a_reset(broker):
    succeeded = broker.expect("Produce")
    with connect(broker) as connection, broker.fail("Produce", "MESSAGE_TOO_LARGE"), pytest.raises(Disconnected):
        produce(connection, "a", acks=0)
        connection.receive(WAIT_S)
    assert end_of(broker, "a") == succeeded.fired == 0


@pytest.mark.parametrize("applied", [False, True])
def test_a_held_request_outlives_its_client(broker, applied):
    with broker.hold("Produce", applied=applied) as fault, connect(broker) as connection:
        produce(connection, "a")
        fault.wait()
        assert end_of(broker, "a") == int(applied)
    until(lambda: end_of(broker, "a") == 1, WAIT_S, "the record is written")


def test_a_dropped_request_never_arrives(broker):
    with connect(broker) as connection, pytest.raises(Disconnected):
        with broker.drop("Produce") as fault:
            produce(connection, "a")
            fault.wait()
        connection.receive(WAIT_S)
    assert end_of(broker, "a") == 0


def test_the_printed_test_of_each_step_injects_a_fault_and_waits_for_it(broker, monkeypatch):
    monkeypatch.setattr(Fault, "wait", functools.partialmethod(Fault.wait, timeout=0))
    for api, failure in (kind for kind in steps.KINDS if kind[0]):
        step = step_tests.step_named(f"stage:{api}:{failure}" + ":a" * (api == "Produce"))
        exec("\n".join(step_tests.for_pytest(step)[1:]), defined := {})
        with pytest.raises(FaultNotFired, match=rf"\({api}.*{step.error}.*{step.subject}\) fired 0 of 1 times"):
            next(value for name, value in defined.items() if name.startswith("test_"))(broker)


def test_a_delay_ends_by_itself_and_releases_no_other_request(broker):
    with connect(broker) as connection, broker.hold("Produce", topic="b") as held:
        with broker.delay("Produce", 0.05, topic="a"), broker.expect("Produce") as written:
            produce(connection, "a")
            produce(connection, "b")
            written.wait()
            held.wait()
        assert (end_of(broker, "a"), end_of(broker, "b")) == (1, 0)


def test_a_fetch_is_selected_by_the_id_of_its_topic(broker):
    write(broker)
    consumer = Consumer(broker.librdkafka_config | {"group.id": "g"})
    with contextlib.closing(consumer), broker.fail("Fetch", "TOPIC_AUTHORIZATION_FAILED", topic="a") as fault:
        consumer.assign([TopicPartition("a", 0, 0)])
        assert consumer.poll(WAIT_S).error().code() == KafkaError.TOPIC_AUTHORIZATION_FAILED
        assert consumer.poll(WAIT_S).value() == b"v" and "TopicId" in fault.requests[0]["Topics"][0]


@pytest.mark.parametrize(
    ("arguments", "reason"),
    [
        ({"error": "MESSAGE_TOO_LARGE", "topic": "b"}, "a request for a"),
        ({"error": "MESSAGE_TOO_LARGE", "client": "other"}, "of the client 'mine'"),
        ({"error": "NOT_ENOUGH_REPLICAS"}, "cannot get this error"),
        ({"error": "OUT_OF_ORDER_SEQUENCE_NUMBER"}, "cannot get this error"),
    ],
)
def test_a_fault_that_never_fired_fails_the_test(broker, arguments, reason):
    with pytest.raises(FaultNotFired, match=reason), broker.fail("Produce", **arguments):
        assert write(broker, client_id="mine", acks=1) is None


def test_only_the_response_to_an_applied_request_is_lost(broker):
    with connect(broker) as connection, pytest.raises(FaultNotFired, match="UNKNOWN_TOPIC"), broker.lose_response("Produce"):
        produce(connection, "absent")
        assert first_error(connection.receive(WAIT_S))


def test_a_malformed_request_reaches_the_broker(broker):
    with broker.fail("Produce", "MESSAGE_TOO_LARGE"):
        with connect(broker) as connection, pytest.raises(Disconnected):
            connection.send(schema.find("Produce"), 9, b"\xff" * 20)
            connection.receive(WAIT_S)
        assert write(broker) == KafkaError.MSG_SIZE_TOO_LARGE


def test_a_fault_of_one_partition_spares_the_others_of_its_request(broker):
    broker.create_topics({"c": 3})
    data = [{"Name": "c", "PartitionData": [{"Index": number, "Records": batch_of({"k": "v"})} for number in range(3)]}]
    with broker.fail("Produce", "MESSAGE_TOO_LARGE", topic="c", partition=1):
        [topic] = call(broker, "Produce", 9, {"Acks": -1, "TimeoutMs": 30_000, "TopicData": data})["Responses"]
    assert {row["Index"]: row["ErrorCode"] for row in topic["PartitionResponses"]} == {0: 0, 1: Error.MESSAGE_TOO_LARGE, 2: 0}
    assert [end_of(broker, "c", number) for number in range(3)] == [1, 0, 1]


@pytest.mark.parametrize(
    ("api", "matching", "field"),
    [("Heartbeat", "group", "GroupId"), ("EndTxn", "transactional_id", "TransactionalId"), ("FindCoordinator", "group", "Key")],
)
def test_a_fault_selects_a_group_or_a_transactional_id(broker, api, matching, field):
    with broker.hold(api, **{matching: "wanted"}) as fault, connect(broker) as connection:
        call(broker, api, 1, {field: "other"})
        with pytest.raises(FaultNotFired, match="a request for other"):
            fault.wait(timeout=0)
        connection.send(schema.find(api), 1, codec.encode(schema.find(api).request, 1, {field: "wanted"}))
        assert [request[field] for request in fault.wait().requests] == ["wanted"]


@pytest.mark.parametrize("api", ["OFFSET_COMMIT", "OffsetCommitRequest"])
def test_an_api_can_be_spelled_as_in_java(broker, api):
    request = {"GroupId": "g", "Topics": [{"Name": "a", "Partitions": [{}]}]}
    with broker.fail(api, "REBALANCE_IN_PROGRESS"):
        assert first_error(call(broker, "OffsetCommit", 8, request)) == Error.REBALANCE_IN_PROGRESS


def test_a_topic_that_is_created_after_the_fault_is_selected_by_its_id(broker):
    with broker.fail("Produce", "MESSAGE_TOO_LARGE", topic="later"):
        broker.create_topics({"later": 1})
        topic_id = call(broker, "Metadata", 12, {"Topics": [{"Name": "later"}]})["Topics"][0]["TopicId"]
        request = filled(schema.find("Produce").request.fields, topic_id)
        assert first_error(call(broker, "Produce", 13, request)) == Error.MESSAGE_TOO_LARGE


def test_a_fault_retains_a_large_request_after_its_broker_has_stopped(built):
    with Broker(topics={"a": 1}) as broker:
        written, unused = broker.expect("Produce"), broker.hold("EndTxn")
        write(broker, value := os.urandom(900_000))
    assert written.wait().fired == 1 and value.hex() in written.requests[0]["TopicData"][0]["PartitionData"][0]["Records"]
    with pytest.raises(FaultNotFired):
        unused.end()


def test_impossible_faults_are_rejected(broker):
    for message, attempt in {
        "its APIs are .*Produce": lambda: broker.hold("produce"),
        "only into Produce": lambda: broker.fail("ApiVersions", "NONE"),
        "possible errors: .*MESSAGE_TOO_LARGE": lambda: broker.fail("Produce", "REBALANCE_IN_PROGRESS"),
        "has not applied": lambda: broker.fail("Produce", "MESSAGE_TOO_LARGE", applied=True),
        "names no topic": lambda: broker.hold("EndTxn", topic="a"),
        "names no group": lambda: broker.hold("Produce", group="g"),
        "names no partition": lambda: broker.hold("Heartbeat", partition=0),
        "names no transactional_id": lambda: broker.hold("Fetch", transactional_id="t"),
        "cannot be negative": lambda: broker.hold("Produce", partition=-1),
        "not valid": lambda: broker.delay("Produce", math.nan),
        "times cannot": lambda: broker.hold("EndTxn", times=0),
        "no node 0": lambda: broker.kill(0),
        "no link": lambda: broker.isolate(1),
        "does not exist": lambda: broker.leader("a", 1),
        "no other available replica": lambda: broker.move_leader("a"),
        "no members": lambda: broker.rebalance("g"),
        "no producer": lambda: broker.fence("t"),
        "not running": lambda: Broker().hold("Produce"),
    }.items():
        with pytest.raises(OrdealError, match=message):
            attempt()
