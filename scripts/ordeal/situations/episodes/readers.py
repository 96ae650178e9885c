"""Consumers that locate their position by leader epoch or by time."""

from collections.abc import Iterable, Mapping

from ordeal.defects.finding import Circumstance
from ordeal.kafka import codec
from ordeal.kafka.client import Roles
from ordeal.situations.clients.logs import COMPACTED, Log, complete_batches, delivered, keys_of, logs
from ordeal.situations.clients.producers import Producer
from ordeal.situations.cluster import only
from ordeal.situations.episode import Episode
from ordeal.situations.outcomes import NotReached, Overdue, Violation, reached_if, require


def _require_fenced(response: codec.Values, log: Log, old: Roles, reader: str, circumstance: Circumstance = Circumstance.NONE) -> None:
    served = [one for topic in response.get("Responses", ()) for row in topic["Partitions"] for one in complete_batches(row)]
    newest = max((batch["PartitionLeaderEpoch"] for batch in served), default=-1)
    text = f"n{old.leader} served records of leader epoch {newest} to a fetch of {log.at} in epoch {old.epoch}"
    # Even a stale broker knows the epoch of a record that it serves, so it must fence an older one (KIP-320).
    require(not newest > old.epoch >= 0, "unfenced-fetch", f"{text}, so the {reader} cannot detect a truncation", circumstance)


def fetch_in_old_epoch(episode: Episode) -> None:
    """A consumer and a follower miss two elections and keep fetching from the same broker, inside and outside a fetch session."""
    episode.cluster.need("Fetch", 9)
    episode.cluster.need_brokers(2)
    (log,) = logs(episode)
    old = episode.cluster.roles(log.at)

    def request_at(offset: int) -> codec.Values:
        partition = {"Partition": 0, "CurrentLeaderEpoch": old.epoch, "FetchOffset": offset, "PartitionMaxBytes": 1 << 16}
        return {"Topics": [{"Topic": log.at.topic, "Partitions": [partition]}]}

    def fetch_at(offset: int, **session: int) -> codec.Values:
        what = f"fetch at offset {offset} in leader epoch {old.epoch}" + (" in a session" if session else "")
        response = episode.call(old.leader, "Fetch", request_at(offset) | session, what, attempts=1).body
        if response["ErrorCode"]:
            raise NotReached("the connection or the fetch session was lost")
        return response

    session_id = fetch_at(log.start, SessionEpoch=0)["SessionId"]
    episode.failover(log.at, at_once=True)
    episode.make_leader(log.at, [old.leader])
    # The metadata can be ahead of the replicas, so only a record shows that the epoch has begun.
    epoch = episode.cluster.roles(log.at, refresh=False).epoch
    episode.until(lambda: log.epoch_of(log.fill()) >= epoch, Overdue(f"{log.at} writes no record in its new leader epoch"))
    follows = old.epoch >= 0 and not episode.cluster.is_foreign  # the protocol does not say how brokers replicate
    if follows:  # a follower's late fetch claims no record, so that it cannot advance the high watermark
        request = request_at(0) | {"ReplicaId": next(node for node in old.replicas if node != old.leader)}
        of_follower = episode.cluster.call(old.leader, "Fetch", request, port=episode.cluster.replication_port)
        _require_fenced(of_follower, log, old, "follower")
    sessions = [{"SessionId": session_id, "SessionEpoch": epoch} for epoch in (1, -1) if session_id]  # -1 closes it
    for session in ({}, *sessions):
        _require_fenced(
            fetch_at(log.end - 1, **session), log, old, "consumer", Circumstance.IN_FETCH_SESSION if session else Circumstance.NONE
        )
    reached_if(not follows or of_follower.get("Responses"), "the follower's fetch got no response")


def _write_epochs(episode: Episode, log: Log, elections: Iterable[int]) -> dict[int, int]:
    """Writes a batch before each series of elections and after the last. Returns the end offset of each epoch."""
    producer, ends = Producer(episode), {}
    for count in (*elections, 0):
        batch = producer.write(log)
        ends[log.epoch_of(log.end - 1)] = log.end
        for _ in range(count):
            episode.failover(log.at, at_once=True)
    producer.write(log, producer.batch(log, dict.fromkeys(keys_of(batch), "newer")))  # so that compaction would remove that batch
    return ends


def _expect_ends(episode: Episode, log: Log, ends: Mapping[int, int], is_compacted: bool = False) -> None:
    for epoch, end in sorted(ends.items())[:-1]:
        current = max(episode.cluster.roles(log.at).epoch, *ends)
        request = {"Topics": [{"Topic": log.at.topic, "Partitions": [{"CurrentLeaderEpoch": current, "LeaderEpoch": epoch}]}]}
        reply = episode.call(log.at, "OffsetForLeaderEpoch", request | {"ReplicaId": -1}, f"look up the end of epoch {epoch}", attempts=3)
        found = only(reply.ok(), "Topics", "Partitions")["EndOffset"]
        text = f"leader epoch {epoch} of {log.at} ends at offset {end}, but n{reply.node} returned {found}"
        if is_compacted and end < found <= next((one.offset for one in delivered(log.fetch(end)) if one.offset >= end), end):
            raise Violation("wrong-lookup", text, Circumstance.END_IN_COMPACTED_EPOCH)
        # Only this episode writes the log, and a later epoch has an acknowledged record, so the end of this one is final.
        require(found == end, "wrong-lookup", text)
    reached_if(len(ends) > 1, "all records have one leader epoch")


def end_of_old_epoch(episode: Episode) -> None:
    """After several elections, a consumer validates its position with OffsetForLeaderEpoch."""
    episode.cluster.need("OffsetForLeaderEpoch")
    (log,) = logs(episode)
    ends = _write_epochs(episode, log, (1, 2))
    episode.vary(log.at)
    _expect_ends(episode, log, ends)


def end_of_epoch_after_outage(episode: Episode) -> None:
    """The end of an epoch in an earlier segment is looked up after all brokers have failed together."""
    episode.cluster.need("OffsetForLeaderEpoch")
    (log,) = logs(episode, settings={"segment.ms": 100})
    ends = _write_epochs(episode, log, (1,))
    log.await_outage()
    log.fill()
    _expect_ends(episode, log, ends)


def end_of_compacted_epoch(episode: Episode) -> None:
    """The end of an epoch is looked up at a leader that has copied the log after compaction removed the next epoch's first records."""
    episode.cluster.need_brokers(3)
    episode.cluster.need("AlterPartitionReassignments")
    (log,) = logs(episode, settings=COMPACTED)
    ends = _write_epochs(episode, log, (1,))
    log.compact()
    episode.replace_leader(log.at)
    _expect_ends(episode, log, ends, is_compacted=True)


def lookup_by_time(episode: Episode) -> None:
    """A consumer seeks by time in a log whose timestamps are not in order."""
    (log,), producer = logs(episode, settings={"segment.ms": 500}), Producer(episode)
    times: dict[int, int] = {}
    for turn in range(8):
        batch = producer.batch(log)
        for record in batch["Records"]:
            record["Timestamp"] = batch["BaseTimestamp"] + 60_000 + 200 * turn + episode.random.randrange(800)
        producer.write(log, batch)
        times.update(enumerate((record["Timestamp"] for record in batch["Records"]), log.end - len(batch["Records"])))
    episode.vary(log.at)
    for wanted in episode.random.sample(list(times.values()), 5):
        found, first = log.list_offset(wanted), min(offset for offset, time in times.items() if time >= wanted)
        if found < 0:
            raise NotReached("a new leader did not serve an acknowledged record yet")
        # This episode has written all records with such timestamps, and each was acknowledged.
        require(found == first, "wrong-lookup", f"the first record of {log.at} from time {wanted} has the offset {first}, not {found}")


SITUATIONS = (fetch_in_old_epoch, end_of_old_epoch, end_of_epoch_after_outage, end_of_compacted_epoch, lookup_by_time)
