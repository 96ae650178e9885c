"""Idempotent producers. A batch that is sent again is one whose response was lost, and a batch that is held back is a delayed one."""

from collections.abc import Callable

from ordeal.defects.finding import Circumstance
from ordeal.kafka.error_codes import Error
from ordeal.situations.clients.logs import COMPACTED, Batch, Log, keys_of, logs, offset_of
from ordeal.situations.clients.producers import SEQUENCES, Producer
from ordeal.situations.episode import Episode
from ordeal.situations.outcomes import NotReached, Unsupported, require

IN_FLIGHT = 5
MESSAGE_MAX_BYTES = 20_000  # more than a batch with large headers


def _retry(log: Log, batch: Batch, offset: int, has_failed: Callable[[], bool] = lambda: False) -> None:
    reply = log.produce(batch)
    text = f"the retry of the batch at offset {offset} was rejected, so a client would write it again in a new epoch ({reply})"
    circumstance = Circumstance.EARLIER_BATCH_REJECTED if has_failed() else Circumstance.NONE
    # The batch was acknowledged and is among its producer's last five, which a partition must recognize (KIP-98, KAFKA-5494).
    require(reply.error != Error.OUT_OF_ORDER_SEQUENCE_NUMBER, "duplicate", text, circumstance)
    if reply.error != Error.DUPLICATE_SEQUENCE_NUMBER:
        again = offset_of(reply)
        require(again == offset, "duplicate", f"the retry of the batch at offset {offset} of {log.at} got the offset {again}")


def _written(log: Log, producer: Producer, count: int) -> list[tuple[Batch, int]]:
    return [(batch := producer.write(log), log.end - len(batch["Records"])) for _ in range(count)]


def retried_batches(episode: Episode) -> None:
    """A producer retries five batches that were all written."""
    (log,), producer = logs(episode), Producer(episode)
    has_failed = episode.cluster.watch_failures()
    written = _written(log, producer, IN_FLIGHT + episode.random.randint(0, 2))
    episode.vary(log.at)
    _retry(log, *written[-1])  # first, because no known defect affects it
    for batch, offset in written[-IN_FLIGHT:-1]:
        _retry(log, batch, offset, has_failed)
    log.expect(keys_of(*(batch for batch, _ in written), producer.write(log)))


def retry_after_failover(episode: Episode) -> None:
    """A written batch is retried at the next leader."""
    (log,), producer = logs(episode), Producer(episode)
    written = []
    for _ in range(2):
        written += _written(log, producer, episode.random.randint(1, 2))
        episode.failover(log.at)
        _retry(log, *written[-1])
    log.expect(keys_of(*(batch for batch, _ in written)))


def retry_after_outage(episode: Episode) -> None:
    """A batch in an earlier segment is retried after all brokers have failed together."""
    (log,), producer = logs(episode, settings={"segment.ms": 100}), Producer(episode)
    ((batch, offset),) = _written(log, producer, 1)
    log.await_outage()
    _retry(log, batch, offset)
    log.expect(keys_of(batch, producer.write(log)))


def overtaken_batch(episode: Episode) -> None:
    """A batch arrives before its predecessor."""
    (log,), producer = logs(episode), Producer(episode)
    first, second, third = producer.write(log), producer.batch(log), producer.batch(log)
    episode.vary(log.at)
    # The second batch has not been sent, so no late request can have filled the gap.
    require(log.produce(third).rejected(), "broken-sequence", f"{log.at} accepted a batch although the one before it is missing")
    log.expect(keys_of(first, producer.write(log, second), producer.write(log, third)))


def overtaken_first_batch(episode: Episode) -> None:
    """A broker rejects a new producer's first batch because it does not lead yet, and leads when the second batch arrives."""
    episode.cluster.need_brokers(2)
    (log,), producer, cluster = logs(episode), Producer(episode), episode.cluster
    first, second = producer.batch(log), producer.batch(log)
    roles, has_failed = cluster.roles(log.at), cluster.watch_failures()
    followers = [node for node in roles.isr if node != roles.leader]
    if not followers or log.produce(first, attempts=1, node=followers[0]).error != Error.NOT_LEADER_OR_FOLLOWER:
        raise NotReached("no follower rejected the first batch")
    episode.make_leader(log.at, followers[:1])
    rejected = log.produce(second, attempts=10, node=followers[0]).rejected()
    if has_failed():  # a producer that loses its connection begins again with the first batch
        raise NotReached("a broker failed in between")
    # The only attempt to write the first batch was rejected, so the log cannot have it.
    text = f"{log.at} accepted a new producer's second batch before its first"
    require(rejected, "nonmonotonic-send", text, Circumstance.FIRST_BATCH_OVERTAKEN)
    log.expect(keys_of(producer.write(log, first), producer.write(log, second)))


def new_producer_epoch(episode: Episode) -> None:
    """A producer abandons a batch and continues in a new epoch, and then that batch arrives."""
    (log,), producer = logs(episode), Producer(episode)
    first, abandoned = producer.write(log), producer.batch(log)
    producer.bump_epoch()
    second, third = producer.batch(log), producer.batch(log)
    # An epoch begins with the sequence number 0, which has not been sent.
    require(log.produce(third).rejected(), "broken-sequence", f"{log.at} accepted the second batch of an epoch before its first")
    producer.write(log, second)
    episode.vary(log.at)
    # A write in the new epoch was acknowledged by all in-sync replicas, so every later leader knows that epoch.
    require(log.produce(abandoned).rejected(), "zombie-write", f"{log.at} accepted a batch of an earlier producer epoch")
    log.expect(keys_of(first, second, producer.write(log, third)))


def sequence_wraps(episode: Episode) -> None:
    """A long-lived producer, whose state the partition no longer has, passes the highest sequence number within or between batches."""
    episode.cluster.need("InitProducerId", 3)  # before KIP-360, an unknown producer had to begin with 0
    producers, (log,) = [Producer(episode), Producer(episode)], logs(episode, settings={})
    written = []
    for remaining, producer in enumerate(producers, 3):
        producer.sequences[log.at] = SEQUENCES - remaining
        first, *later = [producer.batch(log, {f"r{remaining}{turn}{key}": "" for key in "ab"}) for turn in range(3)]
        if log.produce(first).rejected():
            raise Unsupported("the broker requires that an unknown producer begins with the sequence number 0")
        for batch in later:
            _retry(log, producer.write(log, batch), log.end - 2)
        written += [first, *later]
    episode.vary(log.at)
    log.expect(keys_of(*written, *(producer.write(log) for producer in producers)))


def rejected_batch(episode: Episode) -> None:
    """A batch is corrupted in transit or is too large, and the producer uses its sequence numbers again."""
    (log,), producer = logs(episode, settings={"max.message.bytes": MESSAGE_MAX_BYTES}), Producer(episode)
    first, second, third = producer.write(log), producer.batch(log), producer.batch(log)
    # This batch has not been sent intact, so the broker cannot take it for a duplicate.
    require(log.produce(second | {"Crc": 1}).rejected(), "corrupt-value", f"{log.at} accepted a batch with a wrong checksum")
    producer.write(log, second)
    large = {"Key": "large", "Value": episode.random.randbytes(2 * MESSAGE_MAX_BYTES).hex()}  # even when it is compressed
    if not log.produce(third | {"Records": [*third["Records"], large]}).rejected():
        raise NotReached("the broker does not enforce max.message.bytes")
    episode.vary(log.at)
    log.expect(keys_of(first, second, producer.write(log, third)))


def retry_after_deletion(episode: Episode) -> None:
    """A batch is retried after all of its producer's records were deleted."""
    episode.cluster.need("InitProducerId", 3)  # before KIP-360, a producer's state went with its records
    (log,), producer = logs(episode), Producer(episode)
    batch, offset = _written(log, producer, 2)[-1]
    has_failed = episode.cluster.watch_failures()
    log.await_replicas(offset)  # one that is behind would continue at the new start of the log, without the producer's state
    log.delete_records(log.end)
    again = offset_of(log.produce(batch))
    if has_failed() or episode.rebuilt_replicas:  # a replica that restarts or catches up knows only the remaining records
        raise NotReached("a broker failed in between, or a replica was rebuilt")
    # Since KIP-360, a replica that had the batch keeps its producer's state until that expires.
    require(again == offset, "duplicate", f"the retry of the deleted batch at offset {offset} of {log.at} got the offset {again}")


def retry_after_compaction(episode: Episode) -> None:
    """A batch is retried at a leader that has copied the log after compaction removed its records."""
    episode.cluster.need_brokers(3)
    (log,), producer, other = logs(episode, settings=COMPACTED), Producer(episode), Producer(episode)
    ((batch, offset),) = _written(log, producer, 1)
    same_segment = {"BaseTimestamp": batch["BaseTimestamp"]}  # the last batch of a segment is never removed entirely
    other.write(log, other.batch(log, dict.fromkeys(keys_of(batch), "newer")) | same_segment)
    log.compact(offset)
    episode.replace_leader(log.at)
    _retry(log, batch, offset)


SITUATIONS = (retried_batches, retry_after_failover, overtaken_batch, overtaken_first_batch, new_producer_epoch, rejected_batch,
              sequence_wraps, retry_after_deletion, retry_after_compaction, retry_after_outage)  # fmt: skip
