"""Ends the sessions and transactions of an instance early, in the order in which their timeouts would end them."""

import time
from collections import defaultdict
from collections.abc import Collection
from typing import NamedTuple

from ordeal.app.running.groups import Group, Groups, Transaction
from ordeal.app.running.recovery import wall_ms
from ordeal.app.running.sent_timeouts import Producer
from ordeal.app.running.wire import Wire
from ordeal.situations.outcomes import NotReached
from ordeal.testbed.app_hosts import instance_on
from ordeal.testbed.events import NemesisEvent

RENEWING = ("Heartbeat", "JoinGroup", "SyncGroup")  # the suffixes of the APIs that renew a session


class Exit(NamedTuple):
    at_ns: int
    was_expected: bool


class Expiry(NamedTuple):
    removed: int  # members
    obstacle: str = ""  # why a member may remain


class Timers:
    """It observes the trial's events."""

    def __init__(self, groups: Groups, wire: Wire, has_checkpoints: bool):
        """An application with checkpoints may commit an open transaction after its restart."""
        self._groups, self._wire, self._has_checkpoints = groups, wire, has_checkpoints
        self.exits: dict[int, list[Exit]] = defaultdict(list)  # by instance
        self._expired_ns: dict[int, int] = defaultdict(int)  # by instance: when all of its sessions were last ended
        self._settled: set[tuple[str, Producer]] = set()  # the producers that have exited and left no pending offsets

    def event(self, event: NemesisEvent) -> None:
        if event.get("event") == "app.exit":
            self.exits[instance_on(event["id"])].append(Exit(event["t"], bool(event.get("expected"))))

    def tick(self) -> None:
        pass

    def own_exits(self, instance: int) -> int:
        return sum(not one.was_expected for one in self.exits[instance])

    def expire(self, instance: int, with_static: bool = True) -> Expiry:
        """Removes the members of an instance that is dead or paused, and so ends none of its transactions by itself."""
        renewed_ns = [made.last_ns for api, made in self._wire.requests(instance).items() if api.endswith(RENEWING)]
        names = [name for name, one in self._wire.sent.producers.copy().items() if one.instance == instance]
        return self._expire(instance, with_static, wall_ms(max(renewed_ns, default=None)), names)

    def expel(self, instance: int, blocked: Collection[str] = ()) -> Expiry:
        """Removes the members of a running instance. Only the transactions that a held request has `blocked` can time out."""
        return self._expire(instance, True, wall_ms(), [name for name in blocked if name in self._wire.sent.producers])

    def _expire(self, instance: int, with_static: bool, renewed_ms: int, stalled: Collection[str]) -> Expiry:
        groups = {name: self._groups.describe(name) for name in self._groups.names}
        obstacles = [f"the coordinator of the group {name} was not available" for name, group in groups.items() if not group]
        sessions = [
            (renewed_ms + self._session_ms(name, group, instance), name, group.protocol, member.id)
            for name, group in groups.items()
            if group
            for member in group.members
            if member.instance == instance and (with_static or not member.is_static)
        ]
        removed = 0
        try:
            for ends_ms, name, protocol, member in sorted(sessions):
                for transactional_id in stalled:
                    self._time_out(transactional_id, renewed_ms, ends_ms)
                self._groups.remove(name, protocol, member)
                removed += 1
        except NotReached as reason:
            obstacles.append(str(reason))
        if not obstacles:
            self._expired_ns[instance] = time.monotonic_ns()
        return Expiry(removed, next(iter(obstacles), ""))

    def _session_ms(self, name: str, group: Group, instance: int) -> int:
        return self._wire.sent.session_ms(name, instance) or self._groups.configured_session_ms(name, group.protocol)

    def _time_out(self, transactional_id: str, stalled_ms: int, until_ms: int) -> None:
        """Aborts the open transaction if it times out by then. Raises NotReached if it may do so, but is still open."""
        try:
            transaction = self._groups.open_transaction(transactional_id)
        except NotReached:
            if stalled_ms + self._wire.sent.producers[transactional_id].timeout_ms < until_ms:
                raise
            return
        if transaction and transaction.deadline_ms < until_ms:
            if self._has_checkpoints:
                raise NotReached("its transaction would time out before its session, and a checkpoint may depend on that transaction")
            self._groups.abort(transactional_id, transaction.timeout_ms)

    def abort_abandoned(self, after_s: float) -> list[Transaction]:
        """Aborts the transactions with offsets whose producer exited at least that long ago, and returns them."""
        aborted = []
        for name, producer in self._wire.sent.producers.copy().items() - self._settled:
            exit_ns = next((one.at_ns for one in self.exits[producer.instance] if one.at_ns > producer.initialized_ns), 0)
            if not exit_ns or time.monotonic_ns() - exit_ns < after_s * 1e9:
                continue
            try:
                transaction = self._groups.open_transaction(name)
                if not (transaction and transaction.has_offsets and transaction.began_ms <= wall_ms(exit_ns)):
                    self._settled.add((name, producer))
                elif self._is_next(transaction, producer.instance, exit_ns) and self._wire.sent.producers[name] == producer:
                    self._groups.abort(name, transaction.timeout_ms)
                    aborted.append(transaction)
            except NotReached:  # the next call tries again, and the transaction's own timeout still applies
                continue
        return aborted

    def _is_next(self, transaction: Transaction, instance: int, exit_ns: int) -> bool:
        """Whether no session of the process that exited still has to end before the transaction does."""
        if self._expired_ns[instance] > exit_ns:
            return True
        groups = {name: self._groups.describe(name) for name in self._groups.names}
        ends_ms = [wall_ms(exit_ns) + self._session_ms(name, group, instance) for name, group in groups.items() if group]
        return all(groups.values()) and not any(wall_ms() < one < transaction.deadline_ms for one in ends_ms)
