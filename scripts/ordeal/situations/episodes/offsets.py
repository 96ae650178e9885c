"""Committed offsets, inside and outside transactions."""

import functools

from ordeal.situations.clients.groups import SESSION_MS, SPARE, TESTED, ClassicMember, Group, committed_offset
from ordeal.situations.clients.producers import Transactional
from ordeal.situations.episode import Episode
from ordeal.situations.outcomes import NotReached, reached_if, require

REGRESSION = "committed-offset-regression"
EXPIRY_CHECK_S = 1.2  # the plan's offsets.retention.check.interval.ms, twice and more
HEAD_START_S = 0.01  # of a commit, so that the fetch arrives while it is being replicated


def _with_stable_offsets(episode: Episode) -> tuple[Group, Transactional]:
    episode.cluster.need("OffsetFetch", 7)
    return Group(episode), Transactional(episode)


def empty_group_fails_over(episode: Episode) -> None:
    """The coordinator changes after the last member has left, and the new one checks for expired offsets."""
    member = ClassicMember(group := Group(episode), "a")
    member.rebalance()
    for offset in (9, 5):
        group.commit(offset, member).ok()
    member.leave()
    episode.failover(group.coordinator)
    episode.sleep(EXPIRY_CHECK_S)
    group.expect(5)


def commit_in_flight(episode: Episode) -> None:
    """An offset is fetched while its commit is being replicated, and then the coordinator changes."""
    group = Group(episode)
    group.commit(known := 1).ok()
    was_in_flight = False
    for offset in range(2, 6):
        commit = episode.in_background(functools.partial(group.commit, offset, attempts=1))
        episode.sleep(HEAD_START_S)
        known = max(known, committed_offset(group.fetch(stable=False)))
        was_in_flight |= not commit.done()
        episode.failover(group.coordinator, at_once=True)
        known = known if commit.result().error else offset
        found = group.committed()
        # `known` was acknowledged or returned by a fetch, and no later commit has a lower offset.
        require(found >= known, REGRESSION, f"the offset of group {episode.name} went back from {known} to {found}")
        known = found
    reached_if(was_in_flight, "each commit had ended before the fetch")


def staged_offset(episode: Episode) -> None:
    """An offset is fetched while a transaction has staged another, and after that transaction has committed or aborted."""
    group, producer = _with_stable_offsets(episode)
    group.commit(current := 1).ok()
    for offset, commit in zip((2, 3), episode.random.sample((True, False), 2)):
        producer.stage(group, offset).ok()
        episode.vary(group.coordinator, producer.coordinator)
        group.expect(current, stable=False)
        producer.end(commit).ok()
        group.expect(current := offset if commit else current)


def fetch_before_marker(episode: Episode) -> None:
    """A stable offset is fetched just before and just after the commit of a transaction that has staged a newer one."""
    group, producer = _with_stable_offsets(episode)
    group.commit(1).ok()
    for offset in (2, 3):
        staged = producer.stage(group, offset)
        staged.ok()
        before = group.fetch(stable=True, attempts=1)
        producer.end(True).ok()
        for reply in (before, group.fetch(stable=True)):
            # Only the coordinator that has staged the offset must know it, and has to withhold the old one until the marker (KIP-447).
            if not reply.error and reply.node == staged.node:
                found = committed_offset(reply)
                require(found == offset, REGRESSION, f"the offset {found} was returned as stable, but a transaction commits {offset}")


def commit_overtakes_transaction(episode: Episode) -> None:
    """An offset is committed while a transaction has staged an older one, which commits later."""
    group, producer = _with_stable_offsets(episode)
    producer.stage(group, 5).ok()
    group.commit(9).ok()
    producer.end(True).ok()
    group.expect(9)
    episode.vary(group.coordinator)
    group.expect(9)


def expiry_of_staged_offset(episode: Episode) -> None:
    """An offset is due to expire while a transaction has staged its replacement."""
    group, producer = _with_stable_offsets(episode)
    for partition in (TESTED, SPARE):
        fields = group.commit_fields(1, partition=partition) | {"RetentionTimeMs": 2500}
        group.call("OffsetCommit", f"commit offset 1 of partition {partition} for 2.5 s", fields, version=4).ok()
    producer.stage(group, 2).ok()
    was_unexpired = committed_offset(group.fetch(stable=False)) == 1
    episode.until_configured(lambda: committed_offset(group.fetch(False, SPARE)) < 0, f"no offset of group {episode.name} expired")
    producer.end(True).ok()
    episode.vary(group.coordinator)
    group.expect(2)
    reached_if(was_unexpired, "the offset had expired before another was staged")


def expiry_during_rebalance(episode: Episode) -> None:
    """A member's offset is due to expire while its group is rebalancing."""
    episode.cluster.need("OffsetCommit", 5)  # before KIP-211, the offsets of active groups expired too
    member = ClassicMember(group := Group(episode), "a")
    member.rebalance()
    first_id, member.rebalance_ms = member.id, SESSION_MS
    group.call("OffsetCommit", "commit offset 1 for 0.1 s", group.commit_fields(1, member) | {"RetentionTimeMs": 100}, version=4).ok()
    member.join()
    episode.sleep(EXPIRY_CHECK_S)
    if not member.sync() or member.id != first_id:
        raise NotReached("the rebalance was interrupted")
    group.expect(1, member)


SITUATIONS = (empty_group_fails_over, commit_in_flight, staged_offset, fetch_before_marker, commit_overtakes_transaction,
              expiry_of_staged_offset, expiry_during_rebalance)  # fmt: skip
