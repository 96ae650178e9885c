"""Share groups. ShareConsumer checks every delivery."""

import functools
import time

from ordeal.kafka.error_codes import Error
from ordeal.situations.clients.shares import ACCEPT, DELIVERY_LIMIT, LOCK_S, REJECT, RELEASE, ShareConsumer, ShareGroup
from ordeal.situations.episode import Episode
from ordeal.situations.outcomes import NotReached, Overdue, Unsupported, reached_if, require

NO_DELIVERY = "the share consumer got no record"
EXPIRED_S = 1.2 * LOCK_S
HEAD_START_S = 0.001  # of a release, so that the other member's fetch arrives while it is being persisted
LATE_WRITE_S = 0.2  # the leader may write its new start offset after its response


def _acquire(episode: Episode, consumer: ShareConsumer) -> list[int]:
    return episode.until(functools.partial(consumer.fetch, 100), Overdue(NO_DELIVERY))


def _watch_expired_locks(episode: Episode, consumer: ShareConsumer) -> None:
    episode.sleep(EXPIRED_S)
    for _ in range(2):
        consumer.fetch(100)


def partly_settled_records(episode: Episode) -> None:
    """The leader changes while settled, released and locked records alternate."""
    consumer = ShareConsumer(group := ShareGroup(episode), "a")
    for _ in range(2):
        for _ in range(3):
            group.write()
        kinds = {offset: episode.random.choice((ACCEPT, REJECT, RELEASE, None, None)) for offset in _acquire(episode, consumer)}
        for kind in (ACCEPT, REJECT, RELEASE):
            if offsets := [offset for offset in kinds if kinds[offset] == kind]:
                consumer.acknowledge(offsets, kind)
        episode.vary(group.coordinator)
        episode.failover(group.log.at)
    group.write()
    group.drain()


def lock_outlives_acknowledgement(episode: Episode) -> None:
    """The locks of settled records run out while an earlier record is unsettled."""
    consumer = ShareConsumer(group := ShareGroup(episode), "a")
    group.write()
    group.write()
    acquired = sorted(_acquire(episode, consumer))
    if len(acquired) < 2 or not consumer.acknowledge(acquired[1:], episode.random.choice((ACCEPT, REJECT))):
        raise NotReached("no acknowledgement was confirmed")
    _watch_expired_locks(episode, consumer)
    episode.vary(group.log.at)
    group.drain()


def release_meets_fetch(episode: Episode) -> None:
    """Records are released while another consumer fetches, and that consumer then hangs."""
    group = ShareGroup(episode)
    first, second = ShareConsumer(group, "a"), ShareConsumer(group, "b")
    group.write()
    acquired = _acquire(episode, first)
    second.fetch(100, round(500 * LOCK_S))
    release = episode.in_background(functools.partial(first.acknowledge, acquired, RELEASE))
    began, has_failed = time.monotonic(), episode.cluster.watch_failures()
    episode.sleep(HEAD_START_S)
    locked = set(second.fetch(100, 200))
    release.result()
    taken = sorted(locked.intersection(first.fetch(100, round(700 * LOCK_S))))
    undisturbed = time.monotonic() - began < 0.9 * LOCK_S and not has_failed()
    if taken and undisturbed:  # a change of the leader epoch ends all locks
        same_epoch = group.log.epoch_of(group.log.fill()) == group.log.epoch_of(group.log.start)
        require(not same_epoch, "double-lock", f"the offsets {taken} of {group.log.at} were delivered while another consumer held them")
    group.drain()
    reached_if(release.result() and locked.intersection(acquired), "the fetch did not get the released records")


def last_delivery(episode: Episode) -> None:
    """A record is delivered up to the limit, and its last lock expires or is released."""
    consumer = ShareConsumer(group := ShareGroup(episode), "a")

    def is_at_limit(offset: int, releases_last: bool) -> bool:
        acquired = consumer.fetch(100)
        if group.lost_fetches:
            raise NotReached("a response with records may have been lost")
        at_limit = group.deliveries[offset] == DELIVERY_LIMIT
        if acquired and (releases_last or not at_limit):
            consumer.acknowledge(acquired, RELEASE)
        return at_limit

    episode.until(functools.partial(is_at_limit, group.log.start, False), Overdue(NO_DELIVERY))
    _watch_expired_locks(episode, consumer)
    episode.until(functools.partial(is_at_limit, group.log.fill(), True), Overdue(NO_DELIVERY))
    consumer.fetch(100)


def late_share_state(episode: Episode) -> None:
    """A leader's write of its state reaches the coordinator after later writes, and again after its successor has loaded the state."""
    if episode.cluster.is_foreign:
        raise Unsupported("only Apache Kafka's leaders are known to store their state with a share coordinator")
    consumer, cluster = ShareConsumer(group := ShareGroup(episode), "a"), episode.cluster
    group.write()
    acquired = _acquire(episode, consumer)
    node, state = group.read_state(cluster.roles(group.log.at).epoch)
    if not consumer.acknowledge(acquired, ACCEPT):
        raise NotReached("no acknowledgement was confirmed")
    group.write()
    consumer.acknowledge(_acquire(episode, consumer), ACCEPT)
    episode.sleep(LATE_WRITE_S)
    group.write_state(node, state)
    episode.failover(group.log.at, at_once=True)
    node, loaded = group.read_state(cluster.roles(group.log.at).epoch)
    text = f"a deposed leader of {group.log.at} can still settle records, which its successor would deliver again"
    reply = group.write_state(node, loaded | {"LeaderEpoch": state["LeaderEpoch"]})
    # The coordinator has served a read in the later leader epoch, which fences the earlier one (KAFKA-17796).
    require(reply.error, "delivered-after-ack", text)
    group.write()
    group.drain()
    reached_if(reply.error == Error.FENCED_LEADER_EPOCH, str(reply))


SITUATIONS = (late_share_state, partly_settled_records, lock_outlives_acknowledgement, release_meets_fetch, last_delivery)
