"""Retention, deletion and compaction."""

from collections.abc import Mapping

from ordeal.situations.clients.logs import COMPACTED, EARLIEST, Log, keys_of, logs
from ordeal.situations.clients.producers import Producer, Transactional
from ordeal.situations.episode import Episode
from ordeal.situations.outcomes import NotReached, Violation

TABLE_READS = 3  # a read that takes longer than delete.retention.ms may miss a tombstone or a marker
DIVERGENCE = "compaction-divergence"


def _expect_table(log: Log, written: Mapping[str, str | None], defect: str = "") -> None:
    for _ in range(TABLE_READS):
        table = {record.key: record.value for record in log.read(defect=defect)}
        wrong = [key for key in sorted({*table, *written}) if table.get(key) != written.get(key)]
        if not wrong:
            return
    found, expected = (of.get(wrong[0]) or "no value" for of in (table, written))
    raise Violation("wrong-table", f"the key {wrong[0]} of the compacted partition {log.at} has {found} instead of {expected}", defect)


def deleted_prefix(episode: Episode) -> None:
    """DeleteRecords moves the log start offset into a batch or to the log end, and then the leader changes."""
    (log,), producer = logs(episode), Producer(episode)
    keys = keys_of(*(producer.write(log) for _ in range(3)))
    remaining = episode.random.choice((0, episode.random.randrange(len(keys))))
    log.delete_records(log.end - remaining)
    if episode.cluster.elects and len(episode.cluster.nodes) > 2 and episode.random.random() < 0.3:
        episode.replace_leader(log.at)
    else:
        episode.failover(log.at)
    log.expect(keys[len(keys) - remaining :])


def expired_log(episode: Episode) -> None:
    """Retention removes every record of a log, and then writes resume."""
    (log,) = logs(episode, settings={"retention.ms": 300})
    for _ in range(2):
        episode.until(lambda: log.list_offset(EARLIEST) >= log.end, NotReached("retention removed no record"))
        episode.vary(log.at)
        log.fill()


def compacted_keys(episode: Episode) -> None:
    """A log with overwritten keys and tombstones is compacted."""
    (log,), producer = logs(episode, settings=COMPACTED | {"delete.retention.ms": 86_400_000}), Producer(episode)
    table: dict[str, str | None] = {}
    for turn in range(8):
        entries = {key: episode.random.choice((None, f"v{turn}", f"v{turn}")) for key in episode.random.sample("abcdef", 2)}
        producer.write(log, producer.batch(log, entries))
        table |= entries
        if turn % 4 == 3:
            log.compact()
            episode.vary(log.at)
            _expect_table(log, table)


def compacted_transactions(episode: Episode) -> None:
    """A log is compacted between committed and aborted transactions that write the same keys."""
    has_failed = episode.cluster.watch_failures()
    (log,), producer = logs(episode, settings=COMPACTED), Transactional(episode)
    table: dict[str, str] = {}
    for turn, commit in enumerate((True, False, True)):
        entries = dict.fromkeys(("shared", f"own{turn}"), f"v{turn}")
        producer.write(log, producer.batch(log, entries))
        producer.end(commit).ok()
        table |= entries if commit else {}
        if turn:
            _expect_table(log, table, DIVERGENCE if has_failed() else "")
        for _ in range(2 - turn):  # a marker survives the first pass
            log.compact()
    episode.vary(log.at)
    _expect_table(log, table, DIVERGENCE if has_failed() else "")


def compaction_without_replica(episode: Episode) -> None:
    """A tombstone is written and compacted away while a replica is absent, and that replica later leads."""
    (log,), producer, cluster = logs(episode, settings=COMPACTED), Producer(episode), episode.cluster
    producer.write(log, producer.batch(log, {"deleted": "v0", "retained": "v0"}))
    in_sync = set(cluster.roles(log.at).isr) - cluster.absent
    away = sorted(episode.during_faults(lambda: in_sync & cluster.absent, "a replica was absent"))
    producer.write(log, producer.batch(log, {"deleted": None}))
    log.compact(log.end - 1)
    if away[0] in cluster.roles(log.at).isr:
        raise NotReached("the replica returned before the tombstone was removed")
    episode.make_leader(log.at, away[:1])
    _expect_table(log, {"retained": "v0"}, DIVERGENCE)


SITUATIONS = (deleted_prefix, expired_log, compacted_keys, compacted_transactions, compaction_without_replica)
