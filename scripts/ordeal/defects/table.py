"""The known defects of Apache Kafka: their releases, and the evidence without which a violation is not one of them."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass

from ordeal.defects.finding import Circumstance, Finding
from ordeal.defects.kafka_logs import (
    CommittedTruncation,
    CreatedLog,
    DeletedRecords,
    DeletedSnapshot,
    KafkaLogs,
    RecoveredLog,
    RejectedFirstBatch,
    RejectedRetry,
    SkippedEpoch,
    SkippedMarker,
    StartedBroker,
)

NEWEST = "4.4.0"  # nothing is on record for a later release
OLDEST = "0.11.0.0"
Evidence = Callable[[Finding, KafkaLogs], bool]
OF_TRANSACTION_RECORDS = ("fused-transactions", "lost-commit", "torn-transaction")
OF_MARKERS = ("hanging-transaction", "aborted-transaction-read", *OF_TRANSACTION_RECORDS)
OF_PIPELINE = ("input-skipped", "input-processed-twice", "output-without-commit", "commit-without-output")
OF_POSITIONS = ("committed-offset-regression", "nonmonotonic-poll", "poll-skip")
OF_TRANSACTION_INPUTS = (*OF_PIPELINE, *OF_POSITIONS)
OF_LOST_COMMITS = ("lost-write", "vanished-read", "inconsistent-offsets", "incomplete-isr", "incomplete-elr", "committed-truncation",
                   "end-offset-regression")  # fmt: skip
# The rules of a compacted partition, and those of the probes. Runs of earlier versions have only the first name of each list.
OF_TABLES = ("wrong-table", "lost-latest-value", "resurrected-key", "changed-record", "diverged-replicas", "aborted-transaction-read",
             "lost-commit")  # fmt: skip
OF_PROBES = ("wrong-response", "lost-latest-value", "resurrected-key", "wrong-deduplication", "wrong-log-content", "wrong-log-position",
             "wrong-transaction-state", "wrong-producer-fencing", "wrong-visibility", "wrong-rebalance", "wrong-membership",
             "wrong-assignment", "wrong-member-fencing", "wrong-committed-offset", "wrong-offset-expiry", "wrong-share-delivery",
             "wrong-share-acknowledgement", "wrong-validation", "incomplete-response")  # fmt: skip


@dataclass(frozen=True)
class Defect:
    name: str
    summary: str
    first: str  # the first release that has it
    fixed: str  # the first release from which all later ones are correct, or empty
    breaks: tuple[str, ...]  # guarantee sets
    properties: tuple[str, ...]
    evidence: Evidence
    bounds: str  # describes the evidence

    def explains(self, finding: Finding, logs: KafkaLogs) -> bool:
        if finding.recorded_defect:
            return finding.recorded_defect == self.name
        return finding.property in self.properties and self.evidence(finding, logs)

    def releases(self) -> str:
        return f"from {self.first}, fixed in {self.fixed}" if self.fixed else f"{self.first} to {NEWEST}"


def _observed(*circumstances: Circumstance) -> Evidence:
    return lambda finding, _: finding.circumstance in circumstances


def _lacks_marker(finding: Finding, logs: KafkaLogs) -> bool:
    """Without their marker, staged offsets share the outcome of the producer's next transaction, as records do."""
    own = {*map(logs.transactional_ids.get, finding.producer_ids), *finding.staged_by}
    for skipped in logs.before(finding, SkippedMarker):
        name, is_there = skipped.transactional_id, skipped.partition in finding.offsets
        is_own = name in own or bool(finding.prefix and name.startswith(finding.prefix))
        if finding.property in (*OF_TRANSACTION_INPUTS, *OF_TRANSACTION_RECORDS) and not finding.situation:  # a situation has its own ids
            is_own &= any(one.transactional_id == name and skipped.time and one.contains(skipped.time) for one in finding.transactions)
        affects_offsets = skipped.partition.startswith("__consumer_offsets/") and finding.property in OF_TRANSACTION_INPUTS
        affects_records = finding.property not in OF_POSITIONS and (is_there or not finding.offsets)
        if (is_own and (affects_offsets or affects_records)) or (is_there and finding.property == "hanging-transaction"):
            return True
    return False


def _is_in_skipped_tail(finding: Finding, logs: KafkaLogs) -> bool:
    is_replaced = finding.circumstance == Circumstance.RECORD_REPLACED
    for skipped in logs.before(finding, SkippedEpoch):
        same_log = (
            one for one in logs.before(finding, CommittedTruncation) if (one.node, one.partition) == (skipped.node, skipped.partition)
        )
        truncated = [one.offsets for one in same_log if one.position > skipped.position]
        offsets = finding.offsets.get(skipped.partition, [])
        if offsets and all(at in skipped.tail and (not is_replaced or any(at in some for some in truncated)) for at in offsets):
            return True
    return False


def _lacks_remote_snapshot(finding: Finding, logs: KafkaLogs) -> bool:
    responders = set(map(str, finding.responders))
    return any(one.partition in finding.offsets and one.node in responders for one in logs.before(finding, DeletedSnapshot))


def _was_forgotten_by_snapshot(finding: Finding, logs: KafkaLogs) -> bool:
    """In the workload's history, each record of a rejected retry explains one duplicate."""
    if finding.situation:
        return finding.circumstance == Circumstance.EARLIER_BATCH_REJECTED
    for retry in logs.before(finding, RejectedRetry):
        if retry.records and any(offset < retry.snapshot for offset in finding.offsets.get(retry.partition, ())):
            retry.records -= 1
            return True
    return False


def _overtook_first_batch(finding: Finding, logs: KafkaLogs) -> bool:
    """In the workload's history, each record that the broker had when it rejected the first batch explains one reordering."""
    if finding.situation or finding.circumstance:
        return finding.circumstance == Circumstance.FIRST_BATCH_OVERTAKEN
    for rejected in logs.before(finding, RejectedFirstBatch):
        offsets = finding.offsets.get(rejected.partition)
        if rejected.records and offsets and min(offsets) < rejected.log_end <= max(offsets):
            rejected.records -= 1
            return True
    return False


def _have_all_replicas_crashed(finding: Finding, logs: KafkaLogs) -> bool:
    """A probe's violation names no partition. The log probe has one, whose topic is the prefix of its names."""
    partition = next(iter(finding.offsets), f"{finding.prefix.removesuffix('-')}/0")
    deletions = [one for one in logs.before(finding, DeletedRecords) if one.partition == partition]
    deleted_at = max(deletions, key=lambda one: one.start).time if deletions else None
    if finding.circumstance != Circumstance.START_REGRESSED or not deleted_at:
        return False
    replicas = {one.node for one in logs.before(finding, CreatedLog) if one.partition == partition}
    recoveries = (one for one in logs.before(finding, RecoveredLog) if one.partition == partition)
    return bool(replicas) and replicas <= {one.node for one in recoveries if one.time and one.time > deleted_at}


def _was_inherited_in_restart(finding: Finding, logs: KafkaLogs) -> bool:
    created = [one for one in logs.before(finding, CreatedLog) if one.partition.startswith(finding.prefix)]
    has_restarted = any(
        start.node == log.node and start.position > log.position for start in logs.before(finding, StartedBroker) for log in created
    )
    return finding.circumstance == Circumstance.SETTING_INHERITED and has_restarted


# If several explain a violation, the first one counts. So those come first that a broker's log proves.
_DEFECTS = (
    Defect(
        "remote-snapshot",
        "a replica that starts from tiered storage, behind the leader's local log, deletes its producer snapshot and forgets all producers",
        "3.6.0", "", ("idempotent", "ordered", "exactly-once"),
        ("duplicate", "broken-sequence", "zombie-write", "forgotten-producer", "fused-transactions", "aborted-transaction-read"),
        _lacks_remote_snapshot,
        "a broker that served the partition has logged that it deleted the snapshot",
    ),
    Defect(
        "skipped-epoch",
        "a leader that misses an epoch between two requested elections commits records by its followers' outdated positions",
        "2.8.0", "", ("durable", "exactly-once"),
        OF_LOST_COMMITS,
        _is_in_skipped_tail,
        "the offset was uncommitted when a broker logged that it succeeded itself across an epoch, which it does from 3.6.0 on; "
        "if a client saw another record there, that broker has also truncated it",
    ),
    Defect(
        "KAFKA-20734",
        "a partition that has no leader when a transaction ends gets no marker",
        "4.3.0", "", ("exactly-once",),
        (*OF_MARKERS, *OF_PIPELINE, *OF_POSITIONS, *OF_TABLES, *OF_PROBES, "stalled", "zombie-write"),
        _lacks_marker,
        "a coordinator has logged that it skipped a marker, for that partition and for a transactional id of the violation; "
        "for committed offsets, the partition is one of `__consumer_offsets`; "
        "for a pipeline, offsets, or a lost, torn or fused transaction, it was logged between the start of the affected transaction "
        "(the first of two fused ones) and the next initialization of its id, or the first write or offset that was acknowledged to a "
        "later transaction of that id; "
        "a probe's violation names no partition, and a hanging transaction needs no id",
    ),
    Defect(
        "KAFKA-14359",
        "a producer that a partition does not know may begin with any sequence number, so its first batches can be reordered",
        "2.5.0", "", ("idempotent", "ordered"),
        ("nonmonotonic-send", "int-nonmonotonic-send"),
        _overtook_first_batch,
        "the partition accepts a new producer's second batch after it has rejected the first; in the workload's history, a broker has "
        "logged that it rejected the sequence number 0 between the offsets of the two records, and had that many records of the producer",
    ),
    Defect(
        "producer-snapshot",
        "a restarted broker knows only the last batch of each producer, and rejects the retry of an earlier one (KAFKA-12207)",
        "1.0.0", "", ("idempotent",),
        ("duplicate",),
        _was_forgotten_by_snapshot,
        "after a broker failure, the retry of the last batch succeeds and that of an earlier one is rejected; in the workload's "
        "history, each duplicate lies below a snapshot after which that broker has logged such a rejection",
    ),
    Defect(
        "compaction-divergence",
        "a replica that is away while a tombstone or a transaction marker is compacted away never learns of it",
        OLDEST, "", ("exactly-once",),
        (*OF_TABLES, "hanging-transaction", "stalled", "wrong-response"),
        _observed(Circumstance.REPLICA_WAS_ABSENT, Circumstance.OUTLIVED_TOMBSTONE),
        "a replica was absent, and another one has the right records; for the table probe, a value outlives its tombstone",
    ),
    Defect(
        "compacted-epoch",
        "a replica that has copied a compacted log reports too late an end for an epoch, so followers may not truncate",
        OLDEST, "", (),
        ("wrong-lookup",),
        _observed(Circumstance.END_IN_COMPACTED_EPOCH),
        "the returned offset is later than the true end, and not later than the first remaining record of the next epoch",
    ),
    Defect(
        "deleted-timestamp",
        "a lookup by time counts deleted records until their segment is gone, so it returns one of them, or misses a later record",
        OLDEST, "", (),
        ("wrong-lookup",),
        _observed(Circumstance.DELETED_RECORD_COUNTED),
        "the largest timestamp that is returned belongs to a deleted record, or nothing is found for a time that a deleted record reaches",
    ),
    Defect(
        "deleted-divergence",
        "a former leader truncates only to its successor's log start offset, and keeps the producer state of its uncommitted records",
        "2.0.1", "", ("durable", "idempotent", "exactly-once"),
        ("hanging-transaction", "lost-write", "aborted-transaction-read", "zombie-write", "duplicate", "broken-sequence",
         "forgotten-producer", "wrong-lookup", "changed-response", "stalled"),
        _observed(Circumstance.DIVERGED_BELOW_START),
        "in a generated case, the log start offset moved into or to the end of an isolated leader's uncommitted records of that "
        "partition; that broker leads again, or for a stall is out of sync",
    ),
    Defect(
        "lost-credential",
        "SCRAM credentials are lost if they are added together with the deletion of their mechanism's last credential",
        "3.5.0", "", (),
        ("changed-response",),
        _observed(Circumstance.CREDENTIAL_LOST),
        "an acknowledged credential is not listed, and the trial has deleted one of the same mechanism",
    ),
    Defect(
        "inherited-settings",
        "after a restart, a recreated topic can have the settings of the deleted one",
        "3.3.0", "", (),
        ("wrong-metadata",),
        _was_inherited_in_restart,
        "a topic without a setting is described with the value that a deleted topic of the same name had, and a broker has logged "
        "a start after it created a log of that case",
    ),
    Defect(
        "lost-deletion",
        "the log start offset is persisted once per minute, so deleted records return if all replicas crash before that",
        OLDEST, "", (),
        ("wrong-log-content", "wrong-lookup"),
        _have_all_replicas_crashed,
        "a lookup returns an earlier log start offset, and every replica has logged that it recovered the partition from a crash "
        "after the furthest deletion",
    ),
    Defect(
        "repeated-marker",
        "with transaction version 1, a late copy of a marker ends the producer's next transaction",
        OLDEST, "", ("exactly-once",),
        (*OF_MARKERS, "lost-write", "aborted-read"),
        _observed(Circumstance.MARKER_REPEATED),
        "in the log, every affected record is followed by a copy of the previous marker, and then by its own, opposite marker",
    ),
    Defect(
        "KAFKA-14402",
        "a record that arrives after its transaction has ended opens a transaction that never ends",
        OLDEST, "3.6.0", ("exactly-once",),
        ("hanging-transaction",),
        _observed(Circumstance.WRITE_AFTER_MARKER),
        "the write is accepted after the marker, and before the producer's next transaction",
    ),
    Defect(
        "KAFKA-13194",
        "compaction lets an uncommitted record replace a committed one",
        OLDEST, "3.1.0", ("durable",),
        ("wrong-table", "lost-latest-value"),
        _observed(Circumstance.UNCOMMITTED_OVERWRITE),
        "the last record below the high watermark is removed",
    ),
    Defect(
        "KAFKA-12890",
        "a group waits forever for a member that never sends SyncGroup",
        OLDEST, "2.8.1", (),
        ("stalled",),
        _observed(Circumstance.AWAITING_SYNC),
        "the group's leader has joined, and keeps sending heartbeats",
    ),
    Defect(
        "KAFKA-9338",
        "the leader epoch is not checked for fetches within a session",
        "2.1.0", "2.5.0", (),
        ("unfenced-fetch",),
        _observed(Circumstance.IN_FETCH_SESSION),
        "the same fetch is fenced outside a session",
    ),
)  # fmt: skip
KNOWN_DEFECTS: Mapping[str, Defect] = {defect.name: defect for defect in _DEFECTS}
