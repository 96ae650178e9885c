"""Small checks with confluent-kafka, which confirm a trial's findings without Ordeal's own client. Each returns what is wrong."""

import contextlib
import functools
import time
from collections.abc import Callable
from dataclasses import dataclass

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewPartitions, NewTopic

WAIT_S = 20


class NotTested(Exception):
    pass


@dataclass
class Session:
    bootstrap: str
    name: str  # of its topic, group and transactional id
    signal: Callable[[str], None] | None  # of the broker
    restart: Callable[[], None] | None  # after a kill; None if the broker stores nothing

    def settings(self, more=None):
        return {"bootstrap.servers": self.bootstrap, "log_level": 0, **(more or {})}

    @functools.cached_property
    def admin(self):
        return AdminClient(self.settings())

    def producer(self, more=None):
        return Producer(self.settings({"enable.idempotence": True, "linger.ms": 100, **(more or {})}))

    def transactional(self):
        (producer := self.producer({"transactional.id": self.name})).init_transactions(WAIT_S)
        producer.begin_transaction()
        return producer

    def consumer(self):
        return contextlib.closing(
            Consumer(self.settings({"group.id": self.name, "enable.auto.commit": False, "enable.partition.eof": True}))
        )

    def at(self, offset):
        return [TopicPartition(self.name, 0, offset)]

    def create_topic(self):
        with contextlib.suppress(KafkaException):  # librdkafka's mock creates a topic when it is first used
            self.admin.create_topics([NewTopic(self.name, 1, 1)], request_timeout=5)[self.name].result()

    def write(self, producer, *values, timestamps=()):
        offsets = []
        for value, timestamp in zip(values, timestamps or [0] * len(values)):
            producer.produce(self.name, value, partition=0, timestamp=timestamp, on_delivery=lambda _, one: offsets.append(one.offset()))
        if producer.flush(WAIT_S) or None in offsets:
            raise NotTested("a write was not acknowledged")
        return offsets

    def read(self):
        values, deadline = [], time.monotonic() + WAIT_S
        with self.consumer() as consumer:
            consumer.assign(self.at(0))
            while time.monotonic() < deadline:
                if (message := consumer.poll(0.2)) is None:
                    continue
                if message.error() and message.error().code() == KafkaError._PARTITION_EOF:
                    return values
                values += [] if message.error() else [message.value().decode()]
        raise NotTested("the end of the partition was not reached")

    def kill_and_restart(self):
        if not self.restart:
            raise NotTested("it stores nothing")
        self.restart()

    def join(self, consumer):
        consumer.subscribe([self.name])
        deadline = time.monotonic() + 3 * WAIT_S
        while not consumer.assignment():
            consumer.poll(0.1)
            if time.monotonic() > deadline:
                raise NotTested("the consumer got no assignment")


def end_offset(session):
    """The end offset follows the last record of a batch."""
    last = session.write(session.producer(), "a", "b", "c")[-1]
    with session.consumer() as consumer:
        _, end = consumer.get_watermark_offsets(session.at(0)[0], WAIT_S)
    return f"it is {end} after offset {last} was acknowledged" if end != last + 1 else ""


def durability(session):
    """An acknowledged record survives a kill."""
    producer = session.producer()
    session.write(producer, "a")
    session.kill_and_restart()
    session.create_topic()
    session.write(session.producer(), "b")
    return "the record is gone" if "a" not in session.read() else ""


def lookup_by_time(session):
    """A lookup by time returns the first record that is not older."""
    now = int(time.time() * 1000)
    session.write(session.producer(), "a", "b", "c", timestamps=(now, now + 10, now + 20))
    with session.consumer() as consumer:
        (found,) = consumer.offsets_for_times(session.at(now + 10), WAIT_S)
    return f"it returns {found.offset} instead of 1" if found.offset != 1 else ""


def deduplication(session):
    """Batches that an idempotent producer retries during a pause of the broker are stored once."""
    if not session.signal:
        raise NotTested("it cannot be paused")
    producer = session.producer({"batch.num.messages": 1, "linger.ms": 0, "socket.timeout.ms": 1000, "request.timeout.ms": 500})
    session.write(producer, "first")
    session.signal("STOP")
    for value in "abcd":
        producer.produce(session.name, value, partition=0)
    producer.flush(3)
    session.signal("CONT")
    producer.flush(WAIT_S)
    found = session.read()
    return f"the log has {' '.join(found)}" if len(found) > len(set(found)) else ""


def deleted_log(session):
    """After all records were deleted and the broker was killed, offsets are not used again."""
    end = session.write(session.producer(), "a", "b")[-1] + 1
    (deletion,) = session.admin.delete_records(session.at(end)).values()
    deletion.result(WAIT_S)
    session.kill_and_restart()
    (offset,) = session.write(session.producer(), "c")
    return f"the next record gets the offset {offset} instead of {end}" if offset < end else ""


def aborted_records(session):
    """A `read_committed` consumer gets only the records of committed transactions."""
    producer = session.transactional()
    for value, end in (("aborted", producer.abort_transaction), ("committed", producer.commit_transaction)):
        session.write(producer, value)
        end(WAIT_S)
        producer.begin_transaction()
    found = session.read()
    return f"it gets {found}" if found != ["committed"] else ""


def later_commit(session):
    """An offset commit wins over an earlier one of a transaction that commits later."""
    producer = session.transactional()
    with session.consumer() as consumer:
        producer.send_offsets_to_transaction(session.at(5), consumer.consumer_group_metadata(), WAIT_S)
        consumer.commit(offsets=session.at(9), asynchronous=False)
        producer.commit_transaction(WAIT_S)
        (found,) = consumer.committed(session.at(0), WAIT_S)
    return f"the group has the offset {found.offset} instead of 9" if found.offset != 9 else ""


def former_member(session):
    """A member that has left its group cannot add offsets to a transaction."""
    with session.consumer() as first:
        session.join(first)
        membership = first.consumer_group_metadata()
    with session.consumer() as second:
        session.join(second)
        producer = session.transactional()
        try:
            producer.send_offsets_to_transaction(session.at(5), membership, WAIT_S)
        except KafkaException:
            return ""
    return "they are accepted"


def unknown_broker(session):
    """A new partition cannot be assigned to a broker that does not exist."""
    try:
        session.admin.create_partitions([NewPartitions(session.name, 2, [[99]])], request_timeout=5)[session.name].result()
    except KafkaException as error:
        if error.args[0].code() < 0:  # the client's own error
            raise
        return ""
    return "the request succeeds"


BY_AREA = {
    "records": (end_offset, durability),
    "readers": (lookup_by_time,),
    "idempotence": (deduplication,),
    "cleanup": (deleted_log,),
    "transactions": (aborted_records,),
    "offsets": (later_commit,),
    "membership": (former_member,),
    "topics": (unknown_broker,),
}


def run_all(bootstrap, signal=None, restart=None):
    """Returns by check what is wrong, or an empty string, or None if it could not be completed."""
    results = {}
    for check in (check for checks in BY_AREA.values() for check in checks):
        session = Session(bootstrap, f"check-{check.__name__.replace('_', '-')}", signal, restart)
        try:
            session.create_topic()
            results[check.__name__] = check(session)
        except (NotTested, KafkaException) as reason:
            print(f"  {check.__name__} was not completed: {reason}")
            results[check.__name__] = None
    return results
