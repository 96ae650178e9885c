"""Group members that are replaced, fenced or slow, with both rebalance protocols."""

import copy
import itertools

from ordeal.defects.finding import Circumstance
from ordeal.kafka.error_codes import Error
from ordeal.situations.clients.groups import PARTITIONS, SESSION_MS, TESTED, ClassicMember, ConsumerMember, Group, Member
from ordeal.situations.clients.producers import Transactional
from ordeal.situations.episode import Episode
from ordeal.situations.outcomes import NotReached, Overdue, Unsupported, Violation, require

EVICTED_SHARE = 0.5  # of the stale members; the others have only missed a rebalance


def _is_fenced(group: Group, stale: Member, partition: int = TESTED) -> None:
    # The coordinator has confirmed a later generation, instance or owner of the partition, which it persists before it responds.
    text = f"group {group.coordinator.key} accepted a commit from the fenced member {stale.name} of epoch {stale.epoch}"
    require(group.commit(3, stale, partition).rejected(), "fenced-commit", text)


def _stale_member(episode: Episode, group: Group, evicted: bool) -> tuple[ClassicMember, ClassicMember]:
    """Returns a member of one generation, and the member of a later one, which has committed offset 7."""
    stale = ClassicMember(group, "a")
    stale.rebalance()
    current = ClassicMember(group, "b") if evicted else copy.copy(stale)
    current.rebalance()
    if current.epoch <= stale.epoch:
        raise NotReached("the generation did not change")
    group.commit(7, current).ok()
    episode.vary(group.coordinator)
    return stale, current


def _consumer_group(episode: Episode) -> Group:
    episode.cluster.need("ConsumerGroupHeartbeat", 1)
    if not episode.cluster.features.get("group.version"):
        raise Unsupported("the consumer rebalance protocol is not enabled")
    episode.configure_group({"consumer.assignment.interval.ms": 0})  # a broker that rejects this setting has no such interval
    return Group(episode)


def _settle(episode: Episode, *members: ClassicMember | ConsumerMember) -> None:
    def each_has_its_share() -> bool:
        owned = [member.poll() for member in members]
        return all(owned) and sorted(itertools.chain(*owned)) == sorted(PARTITIONS)

    episode.until(each_has_its_share, Violation("stalled", f"group {episode.name} does not assign each partition to one member"))


def _are_disjoint(member: ConsumerMember, other: ConsumerMember) -> None:
    # A partition gets a new owner only when the old one has reported its revocation, or is no longer a member (KIP-848).
    if shared := sorted(member.owned & other.owned):
        other.heartbeat().ok()  # its session may have expired
        raise Violation("double-ownership", f"member {member.name} got the partitions {shared}, which {other.name} has not revoked")


def old_generation_commit(episode: Episode) -> None:
    """A member's commit arrives after it has joined the next generation."""
    stale, current = _stale_member(episode, group := Group(episode), evicted=False)
    _is_fenced(group, stale)
    group.expect(7, current)


def evicted_member(episode: Episode) -> None:
    """A member misses a rebalance and carries on."""
    stale, current = _stale_member(episode, group := Group(episode), evicted=True)
    _is_fenced(group, stale)
    group.expect(7, current)


def fenced_member_in_transaction(episode: Episode) -> None:
    """A member of an earlier generation adds offsets to a transaction."""
    episode.cluster.need("TxnOffsetCommit", 3)
    stale, current = _stale_member(episode, group := Group(episode), evicted=episode.random.random() < EVICTED_SHARE)
    reply = Transactional(episode).stage(group, 3, stale)
    Transactional(episode)
    # The later generation has committed an offset, and this request names the earlier one (KIP-447).
    require(reply.rejected(), "fenced-commit", f"group {episode.name} staged an offset for a member of an earlier generation")
    group.expect(7, current)


def replaced_static_member(episode: Episode) -> None:
    """A static member carries on after another process has taken its instance id."""
    episode.cluster.need("JoinGroup", 5)
    group = Group(episode)
    old, new = ClassicMember(group, "a", "instance"), ClassicMember(group, "b", "instance")
    old.rebalance()
    new.rebalance()
    episode.vary(group.coordinator)
    _is_fenced(group, old)
    group.commit(7, new).ok()


def leader_never_syncs(episode: Episode) -> None:
    """The group's leader hangs during a rebalance, but its heartbeats continue."""
    member = ClassicMember(Group(episode), "a")
    episode.until(member.join, Violation("stalled", "member a cannot join its group"))
    stalled = Violation("stalled", f"group {episode.name} waits for SyncGroup beyond the rebalance timeout", Circumstance.AWAITING_SYNC)
    episode.until(lambda: not member.heartbeat() and not member.id, stalled)


def slow_revocation(episode: Episode) -> None:
    """Members of the consumer protocol join and leave while others are still revoking partitions."""
    group, choose = _consumer_group(episode), episode.random.choice
    members: list[ConsumerMember] = []
    earlier: dict[ConsumerMember, ConsumerMember] = {}
    for turn in range(50):
        action = choose(("join", "leave", "revoke", "revoke", "heartbeat", "heartbeat")) if members else "join"
        if action == "join" and len(members) < 3:
            members.append(member := ConsumerMember(group, f"m{turn}"))
        elif action == "leave" and len(members) > 1:
            members.pop(choose((-1, -1, 0))).leave()
            continue
        else:
            member = choose(members)
        before = copy.copy(member)
        if action == "revoke":
            member.revoke()
        member.heartbeat().ok()
        if member.epoch > before.epoch:
            earlier[member] = before
        for other in (other for other in members if other is not member):
            _are_disjoint(member, other)
            if other in earlier and (moved := earlier[other].owned & member.owned):
                _is_fenced(group, earlier.pop(other), min(moved))
        if turn % 20 == 19:
            episode.vary(group.coordinator)
    _settle(episode, *members)


def returning_partition(episode: Episode) -> None:
    """Partitions return to the member that is revoking them, and are then assigned to another."""
    owner = ConsumerMember(group := _consumer_group(episode), "owner")
    for name in "abc":
        _settle(episode, owner)
        visitor = ConsumerMember(group, name)
        visitor.poll()
        episode.until(lambda: owner.heartbeat().ok() and owner.assigned != PARTITIONS, Overdue("no partition was revoked"))
        if name == "c":
            episode.vary(group.coordinator)
        visitor.poll()
        _are_disjoint(visitor, owner)
        visitor.leave()


def static_member_returns(episode: Episode) -> None:
    """A static member of either protocol is replaced by one of the consumer protocol."""
    group = _consumer_group(episode)
    old, other = ClassicMember(group, "a", "instance"), ConsumerMember(group, "other")
    old.rebalance_ms = SESSION_MS
    _settle(episode, old, other)
    stale: Member = old
    for name in "bc":
        new = ConsumerMember(group, name, "instance")
        reply = new.heartbeat()
        # The previous owner of the id is a classic member or has left. After a retry, the first attempt may have taken the id.
        if reply.error == Error.UNRELEASED_INSTANCE_ID and not reply.retried:
            raise Violation("stalled", f"member {name} cannot take the instance id of a member that has stopped ({reply})")
        reply.ok()
        episode.vary(group.coordinator)
        _is_fenced(group, stale)
        _settle(episode, new, other)
        new.leave(-2)
        stale = new


def protocol_downgrade(episode: Episode) -> None:
    """The last member of the consumer protocol leaves a group that also has a classic member, possibly during a rebalance."""
    group = _consumer_group(episode)
    classic = ClassicMember(group, "classic")
    classic.rebalance_ms = SESSION_MS
    for turn in range(3):
        members = [ConsumerMember(group, f"m{turn}{name}") for name in "ab"[: episode.random.randint(1, 2)]]
        _settle(episode, classic, *members)
        if turn == 1:
            episode.vary(group.coordinator)
        for member in members:
            member.leave()
        _settle(episode, classic)


SITUATIONS = (old_generation_commit, evicted_member, fenced_member_in_transaction, replaced_static_member, leader_never_syncs,
              slow_revocation, returning_partition, static_member_returns, protocol_downgrade)  # fmt: skip
