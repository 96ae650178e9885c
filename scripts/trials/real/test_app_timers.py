"""The order in which sessions and transactions are ended early, and the states of injected errors, on the test broker."""

import contextlib
import math
import socket
import time
from collections import defaultdict
from types import SimpleNamespace

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from harness import until
from proxy import Proxy

from ordeal import Broker
from ordeal.app.logs import OFFSETS, Logs
from ordeal.app.running import hidden_offsets
from ordeal.app.running.groups import Groups
from ordeal.app.running.hidden_offsets import HiddenOffsets
from ordeal.app.running.implied_states import ImpliedStates
from ordeal.app.running.sent_timeouts import SentTimeouts
from ordeal.app.running.timers import Timers
from ordeal.app.running.wire import rules_of
from ordeal.kafka import admin, codec
from ordeal.kafka.error_codes import Error

WAIT_S = 60


@pytest.fixture
def broker(built):
    with Broker(topics={"a": 1}, settings={"group.consumer.session.timeout.ms": 50_000}) as started:
        yield started


@contextlib.contextmanager
def instance(broker, timeout_s, session_s=0, has_checkpoints=False):
    """Instance 1 is a member, and has an open transaction with offsets. Without a session timeout, it uses the consumer protocol."""
    at, sent = admin.endpoints(broker.bootstrap)[0], SentTimeouts()
    target = SimpleNamespace(nodes=lambda: [1], endpoint=lambda _: ("broker", 9092), credentials=None)
    groups = Groups(target, lambda _, seconds: socket.create_connection(at, seconds), {"127.0.0.1": 1}, ["g", "unused"])
    settings = {"session.timeout.ms": 1000 * session_s} if session_s else {"group.protocol": "consumer"}
    broker.coordinator("g"), broker.coordinator(transactional_id="t")
    with (
        contextlib.closing(groups.cluster),
        contextlib.closing(Consumer(broker.librdkafka_config | settings | {"group.id": "g"})) as member,
    ):
        member.subscribe(["a"])
        producer = Producer(broker.librdkafka_config | {"transactional.id": "t", "transaction.timeout.ms": 1000 * timeout_s})
        producer.init_transactions(WAIT_S)
        until(lambda: member.poll(0.01) or member.assignment(), WAIT_S, "it has joined")
        producer.begin_transaction()
        producer.send_offsets_to_transaction([TopicPartition("a", 0, 0)], member.consumer_group_metadata(), WAIT_S)
        sent.on_init(1, {"TransactionalId": "t", "TransactionTimeoutMs": 1000 * timeout_s})
        if session_s:
            sent.on_join(1, {"GroupId": "g", "SessionTimeoutMs": 1000 * session_s, "RebalanceTimeoutMs": 900_000})
        yield groups, sent, Timers(groups, SimpleNamespace(sent=sent, requests=lambda _: {}), has_checkpoints)


def exit_of(number):
    return {"event": "app.exit", "id": f"c{100 + number}", "t": time.monotonic_ns()}


@pytest.mark.parametrize(("timeout_s", "session_s", "is_aborted"), [(100, 200, True), (200, 100, False), (48, 0, True), (200, 0, False)])
def test_a_transaction_is_aborted_only_if_it_would_time_out_before_the_session(broker, timeout_s, session_s, is_aborted):
    with instance(broker, timeout_s, session_s) as (groups, _, timers):
        open_at_removal, remove = [], groups.remove
        groups.remove = lambda *member: (open_at_removal.append(bool(groups.open_transaction("t"))), remove(*member))
        assert timers.expire(1) == (1, "")
        assert open_at_removal == [not is_aborted] and bool(groups.open_transaction("t")) != is_aborted


@pytest.mark.parametrize("blocked", [[], ["t"]])
def test_the_transaction_of_a_running_instance_times_out_only_if_it_is_blocked(broker, blocked):
    with instance(broker, 100, 200) as (groups, _, timers):
        assert timers.expel(1, blocked).removed and bool(groups.open_transaction("t")) != bool(blocked)


def test_no_timer_is_shortened_if_a_checkpoint_may_depend_on_the_transaction(broker):
    with instance(broker, 100, 200, has_checkpoints=True) as (groups, _, timers):
        assert "a checkpoint may depend" in timers.expire(1).obstacle
        assert groups.open_transaction("t") and groups.instances() == {1}


def test_a_transaction_is_abandoned_only_after_the_exit_and_the_session_of_its_own_producer(broker):
    with instance(broker, 200, 100) as (groups, _, timers):
        timers.event(exit_of(2))
        timers.expire(2)
        assert not timers.abort_abandoned(0)
        timers.event(exit_of(1))
        assert not timers.abort_abandoned(0)
        timers.expire(1)
        assert not timers.abort_abandoned(3600) and groups.open_transaction("t")
        assert [one.timeout_ms for one in timers.abort_abandoned(0)] == [200_000] and not groups.open_transaction("t")


def test_an_error_of_a_member_or_a_producer_is_made_true(broker):
    with instance(broker, 200, 100) as (groups, sent, _):
        states, [member] = ImpliedStates(groups, sent, Logs(), ["a"], str), groups.describe("g").members
        request = {"GroupId": "g", "MemberId": member.id, "TransactionalId": "t"}

        def after(error):
            [rule] = map(states.added_to, rules_of({"api": "TxnOffsetCommit", "outcome": error}, ()))
            assert not (rule.on_match and rule.on_match(request, None))
            return member in groups.describe("g").members, bool(groups.open_transaction("t"))

        assert after("NOT_COORDINATOR") == (True, True)
        assert after("INVALID_PRODUCER_EPOCH") == (True, False)
        assert after("UNKNOWN_MEMBER_ID") == (False, False)


@pytest.mark.parametrize(("resume", "in_log", "group"), [("", [7], ""), ("", [6], "g"), ("", [], "g"), ("checkpoints", [], "")])
def test_an_offset_that_only_the_coordinator_has_is_hidden(broker, resume, in_log, group):
    broker.coordinator("g")
    with contextlib.closing(Consumer(broker.librdkafka_config | {"group.id": "g"})) as consumer:
        consumer.commit(offsets=[TopicPartition("a", 0, 7)], asynchronous=False)
    app = SimpleNamespace(inputs=[SimpleNamespace(topic="a")], is_without_offsets=bool(resume))
    offsets = HiddenOffsets(app, broker.bootstrap, lambda: socket.create_connection)
    offsets.query()
    offsets.compare(SimpleNamespace(commits=[SimpleNamespace(group="g", of=("a", 0), offset=offset) for offset in in_log]))
    assert offsets.group == group and bool(offsets.reason) == bool(group)


def test_offsets_are_hidden_only_if_the_followed_log_was_read_to_its_end(broker, monkeypatch):
    monkeypatch.setattr(hidden_offsets, "LAG_S", 0)
    broker.coordinator("g")
    with contextlib.closing(Consumer(broker.librdkafka_config | {"group.id": "g"})) as consumer:
        consumer.commit(offsets=[TopicPartition("a", 0, 7)], asynchronous=False)
        numbers = consumer.list_topics(OFFSETS, WAIT_S).topics[OFFSETS].partitions
        number = admin.coordinator_partition("g", len(numbers))
        _, end = consumer.get_watermark_offsets(TopicPartition(OFFSETS, number), WAIT_S)
    app = SimpleNamespace(inputs=[SimpleNamespace(topic="a")], is_without_offsets=False, resume="", group="")
    offsets, logs = HiddenOffsets(app, broker.bootstrap, lambda: socket.create_connection), Logs()
    offsets.query()
    batch = {"topic": OFFSETS, "partition": number, "time_ms": 0, "append_time": False, "producer": -1, "epoch": -1}
    for offset in range(end):  # none of these batches has a commit
        offsets.poll(logs)
        assert (offsets.group, app.resume) == ("", "")
        logs.add(batch | {"offset": offset, "count": 1, "transactional": False, "records": []})
    until(lambda: offsets.poll(logs) or offsets.group, WAIT_S, "the offsets are found to be hidden")
    assert end > 0 and (app.group, app.resume) == ("g", "checkpoints")


def hide_topic(response):
    response["Topics"] = [topic for topic in response["Topics"] if topic["Name"] != OFFSETS]


def hide_leader(response):
    for topic in response["Topics"]:
        topic["Partitions"][-1]["LeaderId"] = -1


def refuse(response):
    response["Topics"][0]["Partitions"][0]["ErrorCode"] = Error.NOT_LEADER_OR_FOLLOWER


@pytest.mark.parametrize(
    ("api", "change", "group"),
    [("", None, "g"), ("Metadata", hide_topic, "g"), ("Metadata", hide_leader, ""), ("ListOffsets", refuse, ""), ("ListOffsets", None, "")],
)
def test_offsets_are_hidden_only_if_every_end_of_their_topic_is_known(broker, monkeypatch, api, change, group):
    """Without a change, the connection is closed instead of a response."""

    def respond(of, version, body):
        if of.name != api or not change:
            return None if of.name == api else body
        change(response := codec.decode(of.response, version, body))
        return codec.encode(of.response, version, response)

    monkeypatch.setattr(hidden_offsets, "LAG_S", 0)
    broker.coordinator("g")
    with contextlib.closing(Consumer(broker.librdkafka_config | {"group.id": "g"})) as consumer:
        consumer.commit(offsets=[TopicPartition("a", 0, 7)], asynchronous=False)
    app = SimpleNamespace(inputs=[SimpleNamespace(topic="a")], is_without_offsets=False, resume="", group="")
    read_to_end = SimpleNamespace(commits=[], positions=defaultdict(lambda: math.inf))
    with contextlib.closing(Proxy(lambda: socket.create_connection(admin.endpoints(broker.bootstrap)[0]), respond)) as proxy:
        offsets = HiddenOffsets(app, broker.bootstrap, lambda: lambda _, seconds: socket.create_connection(proxy.address, seconds))
        offsets.query()
        if group:
            until(lambda: offsets.poll(read_to_end) or offsets.group, WAIT_S, "the offsets are found to be hidden")
        offsets.poll(read_to_end)
        assert offsets.group == group
        offsets.compare(read_to_end)
    assert offsets.group == "g"  # so the offset was reported
