"""Programs of Apache Kafka's own system tests, and its tool for transactions, against our brokers: the copier that moves records in
transactions and aborts some at will, and the consumer that says what it was given."""

import json
import re

import pytest
from cluster import Cluster
from harness import until

RECORDS = 400


@pytest.fixture(scope="module")
def at(tools, tmp_path_factory):
    settings = {"offsets.topic.num.partitions": 3, "transaction.state.log.num.partitions": 3, "group.initial.rebalance.delay.ms": 0}
    cluster = Cluster(tmp_path_factory.mktemp("programs"), settings=settings).start()
    yield cluster.bootstrap
    cluster.stop()


def topics(at: str, *names: str) -> None:
    from confluent_kafka.admin import AdminClient, NewTopic

    admin = AdminClient({"bootstrap.servers": at})  # named: the answers end with it
    for made in admin.create_topics([NewTopic(name, 1, 3) for name in names]).values():
        made.result(60)


@pytest.mark.long
def test_the_copier_moves_each_record_once_and_the_verifiable_consumer_gets_them(tools, at, tmp_path):
    from confluent_kafka import Producer

    topics(at, "numbers", "copies")
    producer = Producer({"bootstrap.servers": at, "acks": "all"})
    for i in range(RECORDS):
        producer.produce("numbers", str(i).encode(), partition=0)
    assert producer.flush(60) == 0
    copied = tools.says("TransactionalMessageCopier", "--broker-list", at, "--input-topic", "numbers", "--input-partition", 0, "--output-topic", "copies",
                        "--transactional-id", "copier", "--consumer-group", "copiers", "--transaction-size", 30, "--enable-random-aborts", "--use-group-metadata")
    last = [json.loads(line) for line in copied.splitlines() if line.startswith("{")][-1]
    assert (last["stage"], last["totalProcessed"], last["remaining"]) == ("ShutdownComplete", RECORDS, 0), copied

    (tmp_path / "consumer.properties").write_text("isolation.level=read_committed\n")
    said = tools.says("VerifiableConsumer", "--bootstrap-server", at, "--topic", "copies", "--group-id", "verifiers", "--max-messages", RECORDS, "--verbose",
                      "--consumer.config", tmp_path / "consumer.properties")
    events = [json.loads(line) for line in said.splitlines() if line.startswith("{")]
    assert [int(e["value"]) for e in events if e["name"] == "record_data"] == list(range(RECORDS)), "in order, and none of an aborted transaction"
    assert all(e["success"] for e in events if e["name"] == "offsets_committed") and any(e["name"] == "offsets_committed" for e in events)
    assert next(e for e in events if e["name"] == "partitions_assigned")["partitions"] == [{"topic": "copies", "partition": 0}]


@pytest.mark.long
def test_transactions_are_listed_described_and_aborted(tools, at):
    from confluent_kafka import Producer

    def says(*words: object) -> str:
        return tools.says("TransactionsCommand", "--bootstrap-server", at, *words)

    topics(at, "open")
    producer = Producer({"bootstrap.servers": at, "transactional.id": "lingers", "transaction.timeout.ms": 600000})
    producer.init_transactions(60)
    producer.begin_transaction()
    producer.produce("open", b"v", partition=0)
    assert producer.flush(60) == 0
    assert re.search(r"^lingers\s+\d+\s+\d+\s+Ongoing", says("list"), re.MULTILINE)
    assert re.search(r"lingers\s+\d+\s+\d+\s+Ongoing\s+600000\s.*open-0", says("describe", "--transactional-id", "lingers"))
    assert re.search(r"^\d+\s+0\s+-?\d+\s+0\s+\d+\s+0\s*$", says("describe-producers", "--topic", "open", "--partition", 0), re.MULTILINE)
    assert "lingers" not in says("find-hanging", "--topic", "open"), "its coordinator knows of it"
    says("abort", "--topic", "open", "--partition", 0, "--start-offset", 0)
    until(lambda: re.search(r"\sNone\s*$", says("describe-producers", "--topic", "open", "--partition", 0), re.MULTILINE), 60, "the transaction is over")
    producer.abort_transaction(60)
    assert re.search(r"^lingers\s+\d+\s+\d+\s+CompleteAbort", says("list"), re.MULTILINE)
