"""The members of a consumer group, with each rebalance protocol, and its offsets."""

import copy
import functools
import hashlib
import itertools
import random
from collections.abc import Mapping
from typing import ClassVar

from ordeal.kafka import primitives
from ordeal.situations import disturbances
from ordeal.situations.clients.groups import PARTITIONS, ClassicMember, ConsumerMember, Member
from ordeal.situations.cluster import Cluster
from ordeal.situations.outcomes import NotReached, Unsupported
from ordeal.situations.search.operations.base import (
    ANCHOR,
    COMPACTION,
    PROMPT_GROUP,
    RELOAD,
    Clients,
    delete_offset,
    fetch_offsets,
    offset_fields,
)
from ordeal.situations.search.run import Run, View

MEMBERS_MAX = 3
FENCING = "wrong-member-fencing"
REBALANCE_MS = 8000  # longer than a fault delays a join
OF_OFFSETS = {"commit": 4, "commit_as_stale": 2, "fetch_offsets": 2, "delete_offset": 0.7, "delete_group": 0.7, "describe": 2}


def member_id(name: str) -> str:
    """It is the same in each run, because the assignment depends on it."""
    return primitives.of_id(hashlib.sha256(name.encode()).digest()[:16])


class GroupClients[AnyMember: Member](Clients):
    HAS_MEMBERS = True
    CHECKS = ("describe", "fetch_offsets", "commit_as_stale", "heartbeat", "commit")
    DISTURBANCES = (RELOAD, disturbances.RETURN, COMPACTION)

    def __init__(self, run: Run, first_timestamp: int):
        super().__init__(run, first_timestamp)
        self.group = self.new_group()
        self.members: list[AnyMember] = []
        self.stale: list[AnyMember] = []  # members as they were before they left, were replaced or got a new epoch
        self._numbers = itertools.count()

    def new_name(self) -> str:
        return f"m{next(self._numbers)}"

    def commit(self, chance: random.Random) -> None:
        self._commit(chance.choice([*self.members, *self.members, None]), chance)

    def commit_as_stale(self, chance: random.Random) -> None:
        for member in self.stale[-2:]:
            self._commit(member, chance)

    def _commit(self, member: Member | None, chance: random.Random) -> None:
        fields = self.group.commit_fields(0, member) | offset_fields(self.group, chance)
        what = "commit offsets" + (f" as member {member.name}, epoch {member.epoch}" if member else "")
        self.group.call("OffsetCommit", what, fields, member.commit_version if member else None)

    def fetch_offsets(self, chance: random.Random) -> None:
        fetch_offsets(self.group, chance)

    def delete_offset(self, chance: random.Random) -> None:
        delete_offset(self.group, chance)

    def delete_group(self, chance: random.Random) -> None:
        if not self.run.call(self.group.coordinator, "DeleteGroups", {"GroupsNames": [self.run.name]}, "delete the group").error:
            self.stale.clear()
            self.group.commit(0, partition=ANCHOR).ok()


class ClassicGroupClients(GroupClients[ClassicMember]):
    OPERATIONS: ClassVar[Mapping[str, float]] = {
        "join": 4, "leave": 2, "replace": 2, "heartbeat": 2, "rejoin": 1, "replace_in_rebalance": 1.5, **OF_OFFSETS,
    }  # fmt: skip

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        cluster.need("JoinGroup", 5)
        cluster.need("OffsetDelete")

    def _member(self, name: str, instance: str | None) -> ClassicMember:
        member = ClassicMember(self.group, name, instance)
        member.rebalance_ms = REBALANCE_MS
        return member

    def join(self, chance: random.Random) -> None:
        if len(self.members) < MEMBERS_MAX:
            name = self.new_name()
            self._rebalance(self._member(name, chance.choice((None, f"instance-{name}"))))

    def rejoin(self, chance: random.Random) -> None:
        """The only member is the leader, whose join starts a rebalance."""
        if len(self.members) == 1:
            self._rebalance()

    def leave(self, chance: random.Random) -> None:
        if self.members:
            self.stale.append(copy.copy(member := self.members.pop(chance.randrange(len(self.members)))))
            member.leave()
            self._rebalance()

    def replace(self, chance: random.Random) -> None:
        """Another process takes a static member's instance id."""
        if not (static := [member for member in self.members if member.instance]):
            return
        old = chance.choice(static)
        self.stale.append(old)
        self.members[self.members.index(old)] = new = self._member(old.name, old.instance)

        def view() -> View:
            if not (new.join() and new.sync(self._assignment())):
                raise NotReached("a rebalance was interrupted")
            return self._generation()

        self.run.compare("JoinGroup", f"member {old.name} is replaced", view, waits=0)

    def replace_in_rebalance(self, chance: random.Random) -> None:
        """The other process joins in place of the static member, when a third member has begun a rebalance."""
        if len(self.members) < MEMBERS_MAX and (static := [member for member in self.members if member.instance]):
            self.stale.append(old := chance.choice(static))
            self._rebalance(self._member(self.new_name(), None), replaced=old)
            what = f"member {old.name} was replaced during a rebalance"
            self.run.expect("JoinGroup", what, {"its id is in use": False}, {"its id is in use": old.id in self._assignment()}, FENCING)

    def _rebalance(self, newcomer: ClassicMember | None = None, replaced: ClassicMember | None = None) -> None:
        others = self.members.copy()
        self.stale += map(copy.copy, others[:1])
        self.members = [self._member(one.name, one.instance) if one is replaced else one for one in others]
        successors = self.members.copy()
        self.members += [newcomer] if newcomer else []

        def view() -> View:
            joins = [self.run.in_background(newcomer.join)] if newcomer else []
            if newcomer and others:
                with self.run.uncompared():
                    self.run.soon(lambda: joins[0].done() or not others[0].heartbeat())
            joins += [self.run.in_background(member.join) for member in successors]
            has_joined = [join.result() for join in joins]
            assignment = self._assignment()
            syncs = [self.run.in_background(functools.partial(member.sync, assignment)) for member in self.members if all(has_joined)]
            if not all([*has_joined, *(sync.result() for sync in syncs)]):
                raise NotReached("a rebalance was interrupted")
            return self._generation()

        if self.members:
            self.run.compare("JoinGroup", "the members rebalance", view, waits=0)

    def _assignment(self) -> dict[str, list[int]]:
        """Each member sends it, because the choice of the leader is the broker's."""
        shift = max(member.epoch for member in self.members)
        by_partition = [(number, self.members[(number + shift) % len(self.members)]) for number in sorted(PARTITIONS)]
        return {member.id: [number for number, owner in by_partition if owner is member] for member in self.members}

    def _generation(self) -> View:
        return {f"member {one.name}": {"GenerationId": one.epoch, "Assignment": str(sorted(one.owned))} for one in self.members}

    def heartbeat(self, chance: random.Random) -> None:
        for member in (*self.members, *self.stale[-2:]):
            fields = {"MemberId": member.id, "GenerationId": member.epoch, "GroupInstanceId": member.instance}
            self.group.call("Heartbeat", f"member {member.name} sends a heartbeat in generation {member.epoch}", fields)

    def describe(self, chance: random.Random) -> None:
        self.run.call(self.group.coordinator, "DescribeGroups", {"Groups": [self.run.name]}, "describe the group")


class ConsumerGroupClients(GroupClients[ConsumerMember]):
    OPERATIONS: ClassVar[Mapping[str, float]] = {
        "join": 4, "heartbeat": 5, "revoke": 5, "leave": 1.5, "replace": 1.5, "heartbeat_in_old_epoch": 1, "take_instance": 0.5,
        **OF_OFFSETS,
    }  # fmt: skip
    IS_SPECIFIED = False  # any balanced assignment is valid

    def __init__(self, run: Run, first_timestamp: int):
        super().__init__(run, first_timestamp)
        self._left_static: list[ConsumerMember] = []
        self.configure_group("consumer", PROMPT_GROUP)

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        cluster.need("ConsumerGroupHeartbeat", 1)
        if not cluster.features.get("group.version"):
            raise Unsupported("the consumer rebalance protocol is not enabled")

    def _join(self, instance: str | None) -> None:
        member = ConsumerMember(self.group, self.new_name(), instance)
        member.id = member_id(member.name)
        if not member.heartbeat().error:
            self.members.append(member)

    def _heartbeat(self, member: ConsumerMember) -> None:
        before = copy.copy(member)
        if member.heartbeat().error:
            self.members.remove(member)
        if member not in self.members or member.epoch != before.epoch:
            self.stale.append(before)

    def join(self, chance: random.Random) -> None:
        if self._left_static:
            self._join(self._left_static.pop().instance)
        elif len(self.members) < MEMBERS_MAX:
            self._join(chance.choice((None, f"instance-{chance.randrange(1000)}")))

    def take_instance(self, chance: random.Random) -> None:
        """The instance id is still in use."""
        if static := [member for member in self.members if member.instance]:
            self._join(chance.choice(static).instance)

    def heartbeat(self, chance: random.Random) -> None:
        for member in chance.sample(self.members, chance.randint(min(1, len(self.members)), len(self.members))):
            self._heartbeat(member)

    def revoke(self, chance: random.Random) -> None:
        if revoking := [member for member in self.members if member.owned != member.assigned]:
            (member := chance.choice(revoking)).revoke()
            self._heartbeat(member)

    def heartbeat_in_old_epoch(self, chance: random.Random) -> None:
        """The member has lost the response with its new epoch."""
        if self.stale:
            copy.copy(self.stale[-1]).heartbeat()

    def leave(self, chance: random.Random) -> None:
        if self.members:
            self.stale.append(copy.copy(member := self.members.pop(chance.randrange(len(self.members)))))
            member.leave()

    def replace(self, chance: random.Random) -> None:
        """A static member announces that it will return, which the next join does."""
        if static := [member for member in self.members if member.instance]:
            self.members.remove(member := chance.choice(static))
            self.stale.append(copy.copy(member))
            self._left_static.append(member)
            member.leave(-2)

    def describe(self, chance: random.Random) -> None:
        self.run.call(self.group.coordinator, "ConsumerGroupDescribe", {"GroupIds": [self.run.name]}, "describe the group")
