"""The broker settings of a trial with situations."""

import fnmatch
from collections.abc import Collection, Iterable, Mapping

# Timers that would otherwise not fire within a trial.
REQUIRED = {
    "log.cleaner.backoff.ms": "200",
    "log.flush.offset.checkpoint.interval.ms": "2000",
    "log.retention.check.interval.ms": "1000",
    "offsets.retention.check.interval.ms": "500",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": "1000",
    "group.initial.rebalance.delay.ms": "0",
    "group.min.session.timeout.ms": "1000",
    "group.share.min.record.lock.duration.ms": "1000",
}
# With another value of these, a correct broker may forget or delay what the situations check.
ASSUMED = (*REQUIRED, "unclean.leader.election.enable", "*.id.expiration.ms", "offsets.retention.minutes",
           "transaction.partition.verification.enable", "group.share.delivery.count.limit", "*.assignment.interval.ms",
           "log.message.format.version", "inter.broker.protocol.version", "replica.fetch.*.ms")  # fmt: skip
# Defaults that let Apache Kafka detect a failure and restart sooner.
OF_KAFKA = {
    "broker.session.timeout.ms": "4000",
    "broker.heartbeat.interval.ms": "500",
    "zookeeper.session.timeout.ms": "4000",
    "replica.lag.time.max.ms": "8000",
    "replica.fetch.backoff.ms": "200",
    "log.initial.task.delay.ms": "1000",
    "producer.id.expiration.check.interval.ms": "1000",
    "log.cleaner.dedupe.buffer.size": "4194304",
    "offsets.topic.num.partitions": "17",
    "transaction.state.log.num.partitions": "17",
    "share.coordinator.state.topic.num.partitions": "3",
}
TIERED_STORAGE = "remote.log.storage.system.enable"


def has_tiered_storage(given: Mapping[str, str]) -> bool:
    return given.get(TIERED_STORAGE, "").strip().lower() == "true"


def matches(key: str, patterns: Iterable[str]) -> bool:
    return any(fnmatch.fnmatch(key, pattern) for pattern in patterns)


def conflicts(given: Iterable[str]) -> list[str]:
    return [key for key in given if matches(key, ASSUMED)]


def for_kafka(given: Mapping[str, str], known: Collection[str]) -> dict[str, str]:
    """Leaves out the plan's settings that this release lacks. Its timers depend on each other, so one that is given disables them all."""
    merged = dict(given) if OF_KAFKA.keys() & given.keys() else OF_KAFKA | dict(given)
    return {key: value for key, value in merged.items() if key in known or (key in given and key not in REQUIRED)}
