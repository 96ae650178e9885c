"""Transactions and their readers."""

import functools
import itertools
import time
from collections.abc import Mapping, Sequence

from ordeal.defects.finding import Circumstance
from ordeal.kafka.client import LATEST
from ordeal.kafka.error_codes import Error
from ordeal.situations.clients.logs import ABORT_MARKER, COMMIT_MARKER, Batch, Log, complete_batches, delivered, keys_of, logs, offset_of
from ordeal.situations.clients.producers import Transactional
from ordeal.situations.episode import QUIET, Episode
from ordeal.situations.outcomes import NotReached, Refused, Unsupported, reached_if, require

DIRTY_READ = "aborted-transaction-read"
EXPIRED_MS = 8 * 86_400_000  # longer than any release keeps an idle producer by default
EXPIRY_CHECK_S = 1.2
COMMIT_SHARE = 0.6  # of an episode's only transaction
END_SHARE = 0.6  # of the turns of a producer with an open transaction, so that transactions overlap and still end
EITHER = 0.5  # for a choice in which neither outcome is the more telling one
PARKED_S = 0.05  # in which the fetches reach the broker and begin to wait


def _expect(committed: Mapping[Log, Sequence[str]]) -> None:
    for log, keys in committed.items():
        log.expect(keys, "lost-commit", DIRTY_READ)


def _end(episode: Episode, producer: Transactional, written: Mapping[Log, Sequence[str]]) -> None:
    """Commits or aborts the episode's only transaction, and checks its outcome."""
    commit = episode.random.random() < COMMIT_SHARE
    producer.end(commit).ok()
    _expect({log: keys if commit else [] for log, keys in written.items()})


def _fetch_without(log: Log, offset: int, hidden: Sequence[str], **fields: int) -> None:
    """`hidden` may grow while the fetch waits."""
    leaked = [record.key for record in delivered(log.fetch(offset, **fields)) if record.key in hidden]
    # No commit of these records has been requested, so not even a stale replica may deliver them.
    require(not leaked, DIRTY_READ, f"a read_committed fetch of {log.at} delivered {', '.join(leaked)}, which were not committed")


def _use_version_2(episode: Episode) -> None:
    if episode.cluster.features.get("transaction.version", 0) < 2:
        raise Unsupported("version 1 of the transaction protocol cannot detect this")
    episode.transaction_version = 2


def interleaved_transactions(episode: Episode) -> None:
    """A reader starts at any offset among the open, aborted and committed transactions of several producers."""
    (log,) = logs(episode)
    pending: dict[Transactional, list[str]] = {Transactional(episode, name): [] for name in "abc"}
    offsets: dict[str, int] = {}
    committed: set[str] = set()
    for turn in range(14):
        producer = episode.random.choice(list(pending))
        if pending[producer] and episode.random.random() < END_SHARE:
            producer.end(commit := episode.random.random() < EITHER).ok()
            committed.update(pending[producer] if commit else ())
            pending[producer] = []
        else:
            keys = keys_of(producer.write(log))
            offsets.update(zip(keys, range(log.end - len(keys), log.end)))
            pending[producer] += keys
        if turn == 9:
            episode.vary(log.at)
        for offset in (log.start, episode.random.randrange(log.start, log.end)):
            _fetch_without(log, offset, [key for key in offsets if key not in committed])
    for producer in filter(pending.get, pending):
        producer.end(False).ok()
    for start in (log.start, episode.random.randrange(log.start, log.end)):
        log.expect([key for key, offset in offsets.items() if key in committed and offset >= start], "lost-commit", DIRTY_READ, start)


def waiting_reader(episode: Episode) -> None:
    """A transaction begins, and later aborts, while a fetch is waiting."""
    (log,), producer = logs(episode), Transactional(episode)
    batch = producer.batch(log)
    producer.add(log)
    fetch = functools.partial(_fetch_without, log, log.fill() + 1, keys_of(batch), MaxWaitMs=1500)
    waiting = []
    for step in (lambda: producer.write(log, batch), lambda: producer.end(False).ok()):
        waiting += [episode.in_background(functools.partial(fetch, MinBytes=min_bytes)) for min_bytes in (1, 1 << 20)]
        episode.sleep(PARKED_S)
        step()
    was_waiting = not all(one.done() for one in waiting)
    for one in waiting:
        one.result()
    _expect({log: []})
    reached_if(was_waiting, "the fetch had returned before the transaction ended")


def fenced_producer(episode: Episode) -> None:
    """A producer with an open transaction carries on after another one has taken its transactional id."""
    (first, second), old = logs(episode, 2), Transactional(episode)
    old.write(first)
    zombie, new = old.zombie(), Transactional(episode)
    keys = keys_of(new.write(first)) if episode.random.random() < EITHER else []
    episode.vary(new.coordinator, first.at)
    # InitProducerId has returned, so the old epoch is fenced and the markers of its transaction are written.
    for log in (first, second):
        require(zombie.send(log, zombie.batch(log)).rejected(), "zombie-write", f"{log.at} accepted a write of a fenced producer")
    require(zombie.end(True).rejected(), "zombie-write", "a fenced producer committed its transaction")
    _end(episode, new, {first: keys + keys_of(new.write(first)), second: keys_of(new.write(second))})


def timed_out_transaction(episode: Episode) -> None:
    """A producer carries on after its transaction has timed out."""
    timeout_ms = episode.cluster.timeout_ms(1000 * episode.cluster.time_scale)
    (first, second), producer, began = logs(episode, 2), Transactional(episode, timeout_ms=timeout_ms), time.monotonic()
    try:
        producer.write(first)
    except Refused as refusal:
        if 1000 * (time.monotonic() - began) < timeout_ms:
            raise
        raise NotReached("the transaction timed out before its first write") from refusal
    episode.vary(producer.coordinator, first.at)
    if not episode.cluster.has_short_timers:
        episode.until_configured(lambda: episode.list_offset(first.at, LATEST, isolation=1) >= first.end, "no transaction timed out")
    _expect({first: []})
    zombie = producer.zombie()
    zombie.send(second, zombie.batch(second))
    # A reader has passed the first records without getting them, so the transaction has been aborted.
    require(zombie.end(True).rejected(), "torn-transaction", "a transaction was committed after a timeout had aborted its first records")
    Transactional(episode)
    _expect({second: []})


def late_end_of_transaction(episode: Episode) -> None:
    """An EndTxn request arrives after its retry, when the next transaction is open."""
    _use_version_2(episode)
    (log,), producer = logs(episode), Transactional(episode)
    commit = episode.random.random() < EITHER
    first, late = producer.write(log), producer.zombie()
    producer.end(commit).ok()
    second = producer.write(log)
    episode.vary(producer.coordinator)
    late.end(commit).rejected()
    third = producer.write(log)
    producer.end(not commit).ok()
    log.expect(keys_of(first) if commit else keys_of(second, third), "fused-transactions", "fused-transactions")


def _repeat_marker(episode: Episode, log: Log, producer: Transactional, committed: Batch, epochs_ago: int) -> None:
    """Sends the log's last commit marker again during the next transaction, from that coordinator or from an earlier one."""
    if episode.cluster.is_foreign:
        raise Unsupported("only Apache Kafka's coordinators are known to send WriteTxnMarkers")
    _expect({log: keys_of(committed)})  # it waits for the marker
    markers = [batch for fetched in log.scan() for batch in complete_batches(fetched) if keys_of(batch) == [COMMIT_MARKER]]
    if not markers:
        raise NotReached("the broker does not deliver transaction markers")
    found = markers[-1]
    marker = {"ProducerId": found["ProducerId"], "ProducerEpoch": found["ProducerEpoch"], "TransactionResult": True}
    marker["CoordinatorEpoch"] = int(found["Records"][0]["Value"][-8:], 16) - epochs_ago
    marker["Topics"] = [{"Name": log.at.topic, "PartitionIndexes": [log.at.number]}]
    marker |= {"TransactionVersion": 2} if episode.transaction_version == 2 else {}
    reached_if(marker["CoordinatorEpoch"] >= 0, "the first coordinator has ended the transaction")
    producer.write(log)
    episode.vary(log.at)
    reply = episode.call(log.at, "WriteTxnMarkers", {"Markers": [marker]}, "repeat the commit marker")
    producer.end(False).ok()
    log.expect(keys_of(committed), "lost-commit", "fused-transactions")
    reached_if(reply.error in (0, Error.INVALID_PRODUCER_EPOCH, Error.TRANSACTION_COORDINATOR_FENCED), str(reply))


def late_marker(episode: Episode) -> None:
    """A coordinator's commit marker arrives after its retry, when the next transaction is open."""
    episode.cluster.need("WriteTxnMarkers", 2)
    _use_version_2(episode)
    (log,), producer = logs(episode), Transactional(episode)
    batch = producer.write(log)
    producer.end(True).ok()
    _repeat_marker(episode, log, producer, batch, epochs_ago=0)


def marker_of_deposed_coordinator(episode: Episode) -> None:
    """A deposed coordinator's marker arrives during the next transaction of a producer whose records are old enough for it to expire."""
    episode.cluster.need("WriteTxnMarkers")
    episode.transaction_version = 1  # only the coordinator's epoch then fences the marker
    (log,), producer = logs(episode), Transactional(episode)
    batch = producer.batch(log)
    producer.write(log, batch | {"BaseTimestamp": batch["BaseTimestamp"] - EXPIRED_MS})
    episode.failover(producer.coordinator, at_once=True)
    producer.end(True).ok()
    episode.sleep(EXPIRY_CHECK_S)
    _repeat_marker(episode, log, producer, batch, epochs_ago=1)


def retried_commit(episode: Episode) -> None:
    """A producer retries a commit that has succeeded, and then tries to abort."""
    (log,), producer = logs(episode), Transactional(episode)
    batch, retrying, aborting = producer.write(log), producer.zombie(), producer.zombie()
    producer.end(True).ok()
    episode.vary(producer.coordinator)
    reply = retrying.end(True)
    # The commit was acknowledged. Fencing leaves the outcome open to a client, but these errors claim that it was an abort.
    failed = reply.error in (Error.INVALID_TXN_STATE, Error.TRANSACTION_ABORTABLE)
    require(not failed, DIRTY_READ, f"a committed transaction was reported as failed ({reply})")
    require(aborting.end(False).rejected(), DIRTY_READ, "a committed transaction was reported as aborted")
    _expect({log: keys_of(batch)})


def late_write(episode: Episode) -> None:
    """A write arrives after its transaction was aborted."""
    (log,), producer = logs(episode), Transactional(episode)
    producer.write(log)
    late = producer.zombie()
    producer.end(False).ok()
    _expect({log: []})
    episode.vary(log.at, producer.coordinator)
    # A reader has passed the abort marker, and the producer has begun no other transaction (KIP-890).
    text = f"{log.at} accepted a write after its transaction had ended, and no marker will follow it"
    require(late.send(log, late.batch(log)).rejected(), "hanging-transaction", text, Circumstance.WRITE_AFTER_MARKER)


def write_races_abort(episode: Episode) -> None:
    """A transaction is aborted while its first write to a partition is being verified."""
    episode.cluster.need("Produce", 10)  # older brokers verify nothing, which late_write shows
    (first, second), cluster, producers = logs(episode, 2), episode.cluster, []
    for name, version in zip("abcd", itertools.cycle((1, episode.transaction_version))):
        episode.transaction_version = version
        producers.append(producer := Transactional(episode, name))
        producer.add(second)
        if version == 2:
            producer.write(first)
    if episode.variation != QUIET and cluster.faults.calm_since is None and len(cluster.nodes) > 2:
        episode.during_faults(lambda: cluster.faults.are_verifications_late, "verifications were delayed")
    was_in_flight = False
    for producer in producers:
        racing = producer.zombie()
        sent = episode.in_background(functools.partial(racing.send, second, racing.batch(second)))
        episode.sleep(episode.random.choice((0.002, 0.02, 0.05)))
        was_in_flight |= not sent.done()
        producer.end(False).ok()
        if not (reply := sent.result()).error:
            own = [one for one in complete_batches(second.fetch(second.start, IsolationLevel=0)) if one["ProducerId"] == racing.id]
            # Either order is correct for racing requests. Only the log shows a write after the marker, which no other marker ends.
            has_ended = any(keys_of(one) == [ABORT_MARKER] and one["BaseOffset"] < offset_of(reply) for one in own)
            require(not has_ended, "hanging-transaction", f"{second.at} appended a write after the abort marker of its transaction")
    _expect({first: [], second: []})
    reached_if(was_in_flight, "the write had ended before the abort")


def concurrent_first_writes(episode: Episode) -> None:
    """Several transactions begin at the same moment with batches of one size, on partitions that share a leader."""
    producers = {log: Transactional(episode, str(log.at.number)) for log in logs(episode, 4)}
    for log, producer in producers.items():
        producer.add(log)
    batches = {log: producer.batch(log, {f"p{log.at.number}": episode.name}) for log, producer in producers.items()}
    sent = {log: episode.in_background(functools.partial(producer.write, log, batches[log])) for log, producer in producers.items()}
    written = {log: keys_of(batch.result()) for log, batch in sent.items()}
    for producer in producers.values():
        producer.end(True).ok()
    for log, keys in written.items():
        log.expect(keys, "lost-commit", "wrong-partition")


def coordinator_fails_in_transaction(episode: Episode) -> None:
    """The coordinator changes after each write of a transaction."""
    partitions, producer = logs(episode, 3), Transactional(episode)
    written = {}
    for log in partitions:
        written[log] = keys_of(producer.write(log))
        episode.failover(producer.coordinator)
    _end(episode, producer, written)


def _fail_over_before_markers(episode: Episode, of_coordinator: bool) -> None:
    episode.cluster.need_brokers(2)
    committed: dict[Log, list[str]] = {log: [] for log in logs(episode, 3)}
    producer, was_pending = Transactional(episode), False
    for commit in episode.random.sample((True, False), 2):
        for log, keys in committed.items():
            written = producer.write(log)
            if commit:
                keys += keys_of(written)
        producer.end(commit).ok()
        pending = next((log for log in committed if log.fetch(log.end, 1)["LastStableOffset"] < log.end), None)
        was_pending |= bool(pending)
        episode.failover(producer.coordinator if of_coordinator else (pending or next(iter(committed))).at, at_once=True)
    _expect(committed)
    reached_if(was_pending, "the markers were written before an election could be requested")


def coordinator_fails_before_markers(episode: Episode) -> None:
    """The coordinator is replaced when it has decided a transaction, but has not yet written all markers."""
    _fail_over_before_markers(episode, of_coordinator=True)


def leader_fails_before_marker(episode: Episode) -> None:
    """A partition's leader changes while a transaction on it is ending."""
    _fail_over_before_markers(episode, of_coordinator=False)


def offline_participant(episode: Episode) -> None:
    """A transaction ends while one of its partitions has no leader."""
    episode.cluster.need_brokers(2)
    partitions, producer, cluster = logs(episode, len(episode.cluster.nodes), replicas=1), Transactional(episode), episode.cluster
    written = {log: keys_of(producer.write(log)) for log in partitions}
    topic = partitions[0].at.topic
    episode.during_faults(lambda: any(roles.leader < 0 for roles in cluster.partitions(topic).values()), "a partition was offline")
    _end(episode, producer, written)


SITUATIONS = (interleaved_transactions, waiting_reader, fenced_producer, timed_out_transaction, late_end_of_transaction, retried_commit,
              late_write, write_races_abort, concurrent_first_writes, coordinator_fails_in_transaction, coordinator_fails_before_markers,
              late_marker, marker_of_deposed_coordinator, leader_fails_before_marker, offline_participant)  # fmt: skip
