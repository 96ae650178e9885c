"""Deletes and evicts pods, and makes the other process faults yield to a pod's replacement."""

import time
from collections.abc import Callable, Collection

from ordeal.arguments import seconds_in
from ordeal.errors import OrdealError
from ordeal.injection.delegate import Fault, Superseded, in_parallel
from ordeal.targets.disturbed.member_processes import MemberProcesses
from ordeal.targets.disturbed.members import Member, targets_of
from ordeal.targets.kubernetes.tracker import PodTracker
from ordeal.terminal import count

VERBS = ("pod.delete", "pod.evict")
RESTARTS = ("proc.kill", "proc.restart")
REPLACE_S = 480
QUIET_S = 10  # a controller deletes the next pod within this time after all have become ready
REPLACE_POLL_S = 0.1


class PodProcesses(MemberProcesses):
    def __init__(
        self,
        members: list[Member],
        verbs: Collection[str],
        changed: Callable[[Member], None],
        serves: Callable[[Member], bool],
        tracker: PodTracker,
        fixed_steps: Collection[str],
        has_command: bool,
    ):
        super().__init__(members, verbs, changed, serves)
        self._tracker, self._fixed_steps, self._has_command = tracker, fixed_steps, has_command
        self._claimed: dict[Member, str] = {}  # the uid of the pod that its fault began with
        self._deleted_by_others: list[str] = []
        self._unsettled_at = 0.0

    def prepare(self) -> None:
        super().prepare()
        self._tracker.on_deleted = self._note_deletion
        self._tracker.follow(self._changed, self._resumes)

    def _note_deletion(self, member: Member) -> None:
        if member.fault not in VERBS:
            self._deleted_by_others.append(member.name)

    def _resumes(self, member: Member) -> bool:
        if not self._serves(member):
            return False
        member.refresh()
        self._pids[member] = member.pid
        return True

    def begin(self, fault: Fault) -> str:
        self._tracker.poll()
        if fault.kind in VERBS:
            return self._delete(fault)
        if fault.kind in RESTARTS and fault.id not in self._fixed_steps:
            for member in targets_of(fault, self._members):
                if (delay_s := self._tracker.pods[member].next_back_off_s(time.time())) > seconds_in(fault.params.get("timeout", "30s")):
                    raise Superseded(f"after its earlier restarts, the kubelet would keep {member.name} down for {delay_s} s")
        return super().begin(fault)

    def _claim(self, fault: Fault, needs_all: bool) -> list[Member]:
        victims = super()._claim(fault, needs_all)
        self._claimed |= {member: self._tracker.pods[member].uid for member in victims}
        return victims

    def _was_deleted(self, member: Member) -> bool:
        self._tracker.poll()
        return member.replacing or self._tracker.pods[member].uid != self._claimed[member]

    def _delete(self, fault: Fault) -> str:
        victims = self._claim(fault, needs_all=True)
        try:
            in_parallel(self._note_crash, victims)
            pods = [self._tracker.pods[member] for member in victims]
            refusals = in_parallel(lambda pod: self._tracker.kubectl.remove(pod, evict=fault.kind == "pod.evict"), pods)
            if all(refusals):
                raise Superseded("; ".join(refusals))
            self._tracker.poll()
            return "; ".join(refusal or self._await_exit(member) for member, refusal in zip(victims, refusals, strict=True))
        except OrdealError:
            in_parallel(self._restore, victims)
            raise

    def _await_exit(self, member: Member) -> str:
        self._await(lambda: member.pid != self._pids[member] or not member.replacing, lambda: f"{member.name} is still running")
        return f"{member.host} ({member.name}): its container has exited"

    def _await(self, condition: Callable[[], bool], problem: Callable[[], str]) -> None:
        deadline = time.monotonic() + REPLACE_S
        while not condition():
            if time.monotonic() > deadline or self._closed.wait(REPLACE_POLL_S):
                raise OrdealError(f"after {REPLACE_S} s, {problem()}")

    def _take_down(self, member: Member, action: str, fault: Fault) -> str:
        try:
            return super()._take_down(member, action, fault)
        except OrdealError as error:
            if self._was_deleted(member):
                raise Superseded(f"{member.name} is being replaced") from error
            raise

    def _bring_back(self, member: Member) -> bool:
        try:
            lasted = member.fault in VERBS or super()._bring_back(member)
            if not self._was_deleted(member):
                return lasted
        except OrdealError:
            if not self._was_deleted(member):
                raise
        self._await(lambda: not member.replacing, lambda: f"{member.name} does not serve: {self._tracker.problems.get(member)}")
        return True

    def _has_crashed(self, member: Member) -> bool:
        if member.replacing or not super()._has_crashed(member):
            return False
        self._tracker.poll()
        return not member.replacing

    def await_rollout(self) -> str:
        """A command such as `kubectl rollout restart` exits before its work is done. Returns what the command did to the pods."""
        self._unsettled_at, seen = time.monotonic(), -1
        while seen < (seen := len(self._deleted_by_others)):  # each deletion renews the time limit
            self._await_progress(seen)
        return count(seen, "pod replacement") if seen else ""

    def _await_progress(self, deletions: int) -> None:
        def unready() -> str:
            return ", ".join(member.name for member, pod in self._tracker.pods.items() if member.replacing or not pod.is_ready)

        def has_progressed() -> bool:
            self._unsettled_at = time.monotonic() if unready() else self._unsettled_at
            return len(self._deleted_by_others) > deletions or time.monotonic() > self._unsettled_at + QUIET_S

        self._await(has_progressed, lambda: f"these pods are not ready: {unready()}")

    def unmet(self) -> list[str]:
        crashes, foreign = super().unmet(), () if self._has_command else self._deleted_by_others
        return [*crashes, *(f"the pod {name} was deleted, but not by a fault" for name in foreign)]
