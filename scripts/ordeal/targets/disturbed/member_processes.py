"""Kills, stops and pauses the members of a user's cluster, and brings them back."""

import threading
import time
from collections.abc import Callable, Collection

from ordeal.arguments import seconds_in
from ordeal.errors import OrdealError
from ordeal.injection.delegate import Fault, Injector, Missed, Superseded, in_parallel
from ordeal.targets.disturbed.members import Member, targets_of

ACTIONS = {"proc.kill": "kill", "proc.restart": "stop", "proc.pause": "pause", "node.amnesia": "wipe"}
EFFECTS = {
    "kill": "exited after SIGKILL",
    "stop": "shut down",
    "pause": "is paused",
    "wipe": "was killed, and its data was wiped",
    "power": "was silenced and killed",
}
AGENT_S = 400  # longer than the agent's own limits
SERVE_S, RESTARTS_S = 180, 45
SERVE_POLL_S = 0.3  # each attempt opens a connection to a broker that is starting


class MemberProcesses(Injector):
    def __init__(self, members: list[Member], verbs: Collection[str], changed: Callable[[Member], None], serves: Callable[[Member], bool]):
        """`changed` is called when a member has gone down or has started."""
        self.verbs = verbs
        self._members, self._changed, self._serves = members, changed, serves
        self._victims: dict[str, list[Member]] = {}
        self._crashes: list[str] = []
        self._unclean: list[str] = []
        self._lost: Member | None = None  # it did not come back, so no other member is taken down
        self._pids: dict[Member, int] = {}  # as Ordeal has left them
        self._lock, self._closed = threading.Lock(), threading.Event()

    def prepare(self) -> None:
        self._pids = {member: member.pid for member in self._members}

    def begin(self, fault: Fault) -> str:
        victims = self._claim(fault, needs_all=False)
        try:
            return "; ".join(in_parallel(lambda member: self._take_down(member, ACTIONS[fault.kind], fault), victims))
        except OrdealError:
            in_parallel(self._restore, victims)
            raise

    def _claim(self, fault: Fault, needs_all: bool) -> list[Member]:
        """Reserves the targets that no other process fault affects."""
        targets = targets_of(fault, self._members)
        if self._lost:
            raise Missed(f"{self._lost.name} could not be restored after an earlier fault")
        with self._lock:
            victims = [member for member in targets if not member.is_away]
            if not victims or (needs_all and victims != targets):
                raise Superseded(", ".join(f"{m.host} is affected by {m.fault or 'a replacement'}" for m in targets if m.is_away))
            for member in victims:
                member.fault = fault.kind
        self._victims[fault.id] = victims
        return victims

    def heal(self, fault: Fault) -> str:
        if not fault.params.get("restart", True):
            return "it stays down until the trial ends, as planned"
        victims = self._victims.pop(fault.id)
        for member, lasted in zip(victims, in_parallel(self._restore, victims), strict=True):
            if not lasted:
                raise OrdealError(f"{member.name} was running again before the fault was healed")
        return "; ".join(f"{member.host} ({member.name}): pid {member.pid} is serving" for member in victims)

    def unmet(self) -> list[str]:
        try:
            in_parallel(self._note_crash, [member for member in self._members if not member.fault])
        except OrdealError as error:
            return [*self._crashes, error.message]
        return self._crashes

    def notes(self) -> list[str]:
        return self._unclean

    def close(self) -> None:
        self._closed.set()

    def _has_crashed(self, member: Member) -> bool:
        """Other members may be jobs that end by themselves."""
        member.refresh()
        return member.is_broker and member.pid != self._pids[member]

    def _note_crash(self, member: Member) -> None:
        if self._has_crashed(member):
            self._crashes.append(f"broker {member.host} ({member.name}) exited unexpectedly")

    def _take_down(self, member: Member, action: str, fault: Fault) -> str:
        self._note_crash(member)
        timeout_s = seconds_in(fault.params.get("timeout", "30s"))
        if unclean := member.agent.call("take_down", timeout_s + AGENT_S, how=action, timeout_s=timeout_s):
            self._unclean.append(f"{member.name} {unclean}")
        evidence = f"{member.host} ({member.name}): pid {member.pid} {unclean or EFFECTS[action]}"
        if action != "pause":
            self._refresh(member)
        return evidence

    def _refresh(self, member: Member) -> None:
        member.refresh()
        self._changed(member)

    def _restore(self, member: Member) -> bool:
        """Returns whether the fault had lasted until now."""
        try:
            lasted = self._bring_back(member)
        except OrdealError:
            self._lost = member
            raise
        member.fault, self._pids[member] = "", member.pid
        return lasted

    def _bring_back(self, member: Member) -> bool:
        lasted = bool(member.agent.call("restore", AGENT_S))
        if member.fault != "proc.pause":
            self.await_serving(member)
        return lasted

    def await_serving(self, member: Member) -> None:
        """A broker exits if ZooKeeper still has its previous session, so it is started again for a while."""
        began = time.monotonic()
        self._refresh(member)
        while not self._serves(member):
            waited_s, pid = time.monotonic() - began, member.pid
            if waited_s > SERVE_S or self._closed.wait(SERVE_POLL_S):
                raise OrdealError(f"{member.name} does not serve {SERVE_S} s after its start")
            member.refresh()
            if not member.pid and waited_s > RESTARTS_S:
                raise OrdealError(f"{member.name} has exited after each start for {RESTARTS_S} s")
            if not member.pid:
                member.agent.call("start", AGENT_S)
            if not member.pid or member.pid != pid:
                self._refresh(member)
