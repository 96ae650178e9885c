"""Faults that need the message proxy, on a test broker with TLS or SASL."""

import contextlib
import os
import socket

import pytest
from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition

from ordeal import Broker, OrdealError
from ordeal.kafka import admin

WAIT_S = 60
USERS = {"alice": "sesame"}


def deliver(config, *values):
    """Returns the error code of each record, or None."""
    errors = []
    producer = Producer(config | {"message.max.bytes": 1 << 24})
    for value in values:
        producer.produce("t", value, on_delivery=lambda error, _: errors.append(error and error.code()))
    assert producer.flush(WAIT_S) == 0
    return errors


def without_certificate(config):
    return {key: value for key, value in config.items() if not key.startswith(("ssl.key.", "ssl.certificate."))}


@pytest.mark.parametrize("security", [{"tls": True}, {"users": USERS}, {"tls": True, "users": USERS}], ids=["ssl", "sasl", "sasl_ssl"])
def test_requests_fail_and_a_node_is_isolated(built, security):
    with Broker(3, topics={"t": 1}, proxy=True, **security) as broker:
        with broker.fail("Produce", "TOPIC_AUTHORIZATION_FAILED"):
            assert deliver(broker.librdkafka_config, b"refused") == [KafkaError.TOPIC_AUTHORIZATION_FAILED]
        leader = broker.leader("t", 0)
        with broker.isolate(leader):
            assert broker.leader("t", 0) != leader
        assert deliver(broker.librdkafka_config, b"accepted") == [None]


def test_messages_that_exceed_the_socket_buffers_arrive_whole(built):
    values = [os.urandom(8 << 20), b"small", os.urandom(8 << 20)]
    with Broker(topics={"t": 1}, tls=True, proxy=True, settings={"message.max.bytes": 1 << 24}) as broker:
        assert deliver(broker.librdkafka_config, *values) == [None] * len(values)
        with contextlib.closing(Consumer(broker.librdkafka_config | {"group.id": "g"})) as consumer:
            consumer.assign([TopicPartition("t", 0, 0)])
            assert [consumer.poll(WAIT_S).value() for _ in values] == values


def test_the_broker_sees_the_certificate_of_a_client_or_that_it_has_none(built):
    authorizer = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer"}
    with Broker(topics={"t": 1}, tls=True, proxy=True, settings=authorizer) as broker:
        assert deliver(broker.librdkafka_config, b"of a super user") == [None]
        assert deliver(without_certificate(broker.librdkafka_config), b"anonymous") == [KafkaError.TOPIC_AUTHORIZATION_FAILED]


def test_a_client_without_tls_is_disconnected_and_others_are_served(built):
    with Broker(topics={"t": 1}, tls=True, proxy=True) as broker:
        at = admin.endpoints(broker.bootstrap)[0]
        with socket.create_connection(at), socket.create_connection(at, WAIT_S) as plain:  # the first one stays silent
            plain.sendall(bytes(100))
            with contextlib.suppress(ConnectionResetError):
                while plain.recv(100):
                    pass
            assert deliver(broker.librdkafka_config, b"accepted") == [None]


def test_with_tls_the_proxy_must_be_requested(built):
    with Broker(tls=True) as broker, pytest.raises(OrdealError, match="proxy=True"):
        broker.hold("Produce")
