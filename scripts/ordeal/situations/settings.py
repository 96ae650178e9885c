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
    "broker.session.timeout.ms": "3000",
    "broker.heartbeat.interval.ms": "500",
    "zookeeper.session.timeout.ms": "4000",
    "replica.lag.time.max.ms": "8000",
    "replica.fetch.backoff.ms": "200",
    "log.cleaner.dedupe.buffer.size": "4194304",
    "offsets.topic.num.partitions": "17",
    "transaction.state.log.num.partitions": "17",
    "share.coordinator.state.topic.num.partitions": "3",
}
# Internal timers of Apache Kafka, which it does not document. With the defaults, each of these waits takes 30 s or more.
INTERNAL_OF_KAFKA = {
    "log.initial.task.delay.ms": "1000",
    "producer.id.expiration.check.interval.ms": "1000",
    "group.share.initialize.retry.interval.ms": "5000",
}
# The probes' models take the values of these from the trial.
MODELLED = ("group.*.session.timeout.ms", "group.*.heartbeat.interval.ms", "group.share.*record.lock.duration.ms",
            "group.*.assignment.interval.ms", "group.*.max.size", "group.share.delivery.count.limit",
            "group.share.partition.max.record.locks", "*.id.expiration.ms", *REQUIRED)  # fmt: skip
# Other settings that can change the response to a valid request, by the probes that they concern. The rest change only timing or
# resources, or the situations' topics override them.
CHANGE_RESPONSES = {
    "*": ("message.max.bytes", "max.decompressed.*", "socket.request.max.bytes", "fetch.max.bytes", "max.request.partition.*",
          "compression.*", "log.message.*", "log.cleanup.policy", "*.class", "*.class.name", "*quota*", "max.connection*",
          "connections.max.idle.ms", "unclean.leader.election.enable", "remote.log.*", "auto.create.topics.enable", "delete.topic.enable"),
    "probe-table": ("log.cleaner.enable", "log.cleaner.*.lag.ms"),
    "probe-transactions": ("log.cleaner.enable", "log.cleaner.*.lag.ms", "transaction.max.timeout.ms", "transaction.partition.*",
                           "ordeal.transaction.*", "offset.metadata.max.bytes", "offsets.retention.minutes"),
    "probe-*-group": ("group.coordinator.rebalance.protocols", "group.max.*", "offset.metadata.max.bytes", "offsets.retention.minutes"),
    "probe-offset-expiry": ("group.coordinator.rebalance.protocols", "group.max.*", "group.consumer.*", "offsets.retention.minutes"),
    "probe-consumer-group": ("group.consumer.*",),
    "probe-streams-group": ("group.streams.*",),
    "probe-share-*": ("group.coordinator.rebalance.protocols", "group.share.*", "errors.deadletterqueue.*"),
    "probe-admin": ("num.partitions", "default.replication.factor"),
}  # fmt: skip
SESSION_TIMEOUT_MS = 3000  # of the pipeline, which each crash or stall of a worker stops for that long
TIERED_STORAGE = "remote.log.storage.system.enable"


def has_short_timers(reported: Mapping[str, str]) -> bool:
    """A release without share groups lacks their setting."""
    return all(reported.get(key, value if ".share." in key else "") == value for key, value in REQUIRED.items())


def has_tiered_storage(given: Mapping[str, str]) -> bool:
    return given.get(TIERED_STORAGE, "").strip().lower() == "true"


def matches(key: str, patterns: Iterable[str]) -> bool:
    return any(fnmatch.fnmatch(key, pattern) for pattern in patterns)


def conflicts(given: Iterable[str]) -> list[str]:
    return [key for key in given if matches(key, ASSUMED)]


def changing_responses(given: Iterable[str], probe: str = "") -> list[str]:
    """Selects the settings that concern one probe, or any situation."""
    patterns = [one for probes, some in CHANGE_RESPONSES.items() if not probe or fnmatch.fnmatch(probe, probes) for one in some]
    return [key for key in given if matches(key, patterns) and not matches(key, (*MODELLED, *INTERNAL_OF_KAFKA))]


def for_kafka(given: Mapping[str, str], known: Collection[str] | None) -> dict[str, str]:
    """Leaves out the plan's settings that are not `known`. Those of OF_KAFKA depend on each other, so giving one disables all."""
    merged = INTERNAL_OF_KAFKA | ({} if OF_KAFKA.keys() & given.keys() else OF_KAFKA) | dict(given)
    return {key: value for key, value in merged.items() if known is None or key in known or (key in given and key not in REQUIRED)}
