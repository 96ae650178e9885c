"""Retention, deletion and compaction."""

from ordeal.defects.finding import Circumstance
from ordeal.kafka.client import EARLIEST, LATEST
from ordeal.situations.clients.logs import COMPACTED, Log, batch_of, delivered, keys_of, logs, offset_of
from ordeal.situations.clients.producers import Producer, Transactional
from ordeal.situations.episode import Episode
from ordeal.situations.episodes.table_rules import LOST, Scan, Write
from ordeal.situations.episodes.tables import Table
from ordeal.situations.outcomes import NotReached, reached_if, require

REBUILD_SHARE = 0.3  # of the deletions; an empty replica must start at the new log start offset
ROLL_S = 0.12  # longer than segment.ms


def _expect_marker(log: Log, write: Write) -> None:
    """The log has one committed transaction. Without its marker, a replica that rebuilds its state would take it for open."""
    # The marker may go only after all records of its transaction, and one of them is still the last value of its key.
    has_marker = any(not marker.is_abort for marker in Scan(log.scan()).markers)
    require(has_marker, "hanging-transaction", f"compaction has removed a commit marker from {log.at}, but not its record {write}")


def deleted_prefix(episode: Episode) -> None:
    """DeleteRecords moves the log start offset into a batch or to the log end, and then the leader changes."""
    (log,), producer = logs(episode), Producer(episode)
    keys = keys_of(*(producer.write(log) for _ in range(3)))
    remaining = episode.random.choice((0, episode.random.randrange(len(keys))))
    log.delete_records(log.end - remaining)
    if episode.cluster.reassigns and len(episode.cluster.nodes) > 2 and episode.random.random() < REBUILD_SHARE:
        episode.replace_leader(log.at)
    else:
        episode.failover(log.at)
    log.expect(keys[len(keys) - remaining :])


def expired_log(episode: Episode) -> None:
    """Retention removes every record of a log, and then writes resume."""
    (log,) = logs(episode, settings={"retention.ms": 300})
    for _ in range(2):
        episode.until_configured(lambda: log.list_offset(EARLIEST) >= log.list_offset(LATEST), f"retention did not empty {log.at}")
        episode.vary(log.at)
        log.fill()


def compacted_keys(episode: Episode) -> None:
    """A log with overwritten keys and tombstones is compacted."""
    (log,), producer = logs(episode, settings=COMPACTED | {"delete.retention.ms": 86_400_000}), Producer(episode)
    table = Table(episode, log)
    for turn in range(8):
        entries = {key: episode.random.choice((None, f"v{turn}", f"v{turn}")) for key in episode.random.sample("abcdef", 2)}
        table.write(producer, entries)
        if turn % 4 == 3:
            log.compact()
            episode.vary(log.at)
            table.expect()


def compacted_transactions(episode: Episode) -> None:
    """A log is compacted between committed and aborted transactions that write the same keys."""
    has_failed = episode.cluster.watch_failures()
    (log,), producer = logs(episode, settings=COMPACTED), Transactional(episode)
    table = Table(episode, log)
    for turn, commit in enumerate((True, False, True)):
        keys = ["shared", f"own{turn}"]
        if not commit:
            keys.append("own0")  # no later commit replaces this value, so the last read shows whether the aborted record has
        table.write_transaction(producer, dict.fromkeys(keys, f"v{turn}"), commit)
        if turn:
            table.expect(has_failed)
        for _ in range(2 - turn):  # a marker survives the first pass
            log.compact()
        if not turn:
            _expect_marker(log, table.writes[-1])
    episode.vary(log.at)
    table.expect(has_failed)


def uncommitted_overwrite(episode: Episode) -> None:
    """A key of a compacted log is overwritten faster than it is replicated."""
    episode.cluster.need_brokers(2)
    episode.cluster.need("ListOffsets", 5)  # a new leader then returns no end offset until its high watermark has caught up
    (log,), was_ahead = logs(episode, settings=COMPACTED), False
    for _ in range(30):
        written = offset_of(log.produce(batch_of({"key": ""}), acks=1))
        if episode.cluster.faults.over.wait(ROLL_S * episode.cluster.time_scale):
            break
        end = log.list_offset(LATEST)
        was_ahead |= end < written
        fetched = log.fetch(end - 1, 1)
        if fetched["HighWatermark"] == end and not any(delivered(fetched)):
            text = f"compaction has removed offset {end - 1} of {log.at}, although no later record is committed"
            # Only a later record replaces this one. If the end offset has not moved since before the fetch, none was committed.
            require(log.list_offset(LATEST) != end, LOST, text, Circumstance.UNCOMMITTED_OVERWRITE, end - 1)
    reached_if(was_ahead, "replication kept up with the writes")


def compaction_without_replica(episode: Episode) -> None:
    """A tombstone is written and compacted away while a replica is absent, and that replica later leads."""
    episode.cluster.need_brokers(2)
    (log,), producer, cluster = logs(episode, settings=COMPACTED), Producer(episode), episode.cluster
    table = Table(episode, log)
    table.write(producer, {"deleted": "v0", "retained": "v0"})
    in_sync = set(cluster.roles(log.at).isr) - cluster.absent
    away = sorted(episode.during_faults(lambda: in_sync & cluster.absent, "a replica was absent"))
    table.write(producer, {"deleted": None})
    log.compact(log.end - 1)
    if away[0] in cluster.roles(log.at).isr:
        raise NotReached("the replica returned before the tombstone was removed")
    episode.make_leader(log.at, away[:1])
    table.expect(was_absent=lambda: True)


SITUATIONS = (deleted_prefix, expired_log, compacted_keys, compacted_transactions, uncommitted_overwrite, compaction_without_replica)
