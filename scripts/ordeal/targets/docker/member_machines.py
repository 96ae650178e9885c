"""Adds the faults of power, disks and clocks to those of processes.

The nemesis injects them into the brokers' volumes and clocks. This module does what they need of the containers.
"""

import os
import threading
from collections.abc import Callable, Collection

from ordeal.errors import OrdealError
from ordeal.injection.delegate import Fault, Missed, in_parallel
from ordeal.targets.disturbed.member_processes import MemberProcesses
from ordeal.targets.disturbed.members import Member, targets_of

OF_POWER = ("node.power_cut", "node.crash", "node.amnesia", "node.rollback")
OF_FILES = ("disk.eio", "disk.short_write", "disk.full", "disk.slow", "disk.stall", "disk.fsync_lie", "disk.bitflip", "disk.truncate")
OF_DISKS, OF_CLOCKS = (*OF_POWER, *OF_FILES, "disk.wipe"), ("clock.jump", "clock.drift", "clock.strobe")
VERBS = (*OF_DISKS, *OF_CLOCKS)
EXITED = "an exit after a disk fault"
POLL_S = 0.05


class MemberMachines(MemberProcesses):
    def __init__(self, members: list[Member], verbs: Collection[str], changed: Callable[[Member], None], serves: Callable[[Member], bool]):
        super().__init__(members, verbs, changed, serves)
        self._disk_faults: dict[str, list[Member]] = {}  # the active ones, by id
        self._killed: set[str] = set()  # the ids of the power faults that have reached their kill
        self._harmed: dict[Member, int] = {}  # the process that a fault has affected, which may exit at any later time

    def prepare(self) -> None:
        super().prepare()
        for member in self._members:
            threading.Thread(target=self._supervise, args=(member,), daemon=True).start()

    def begin(self, fault: Fault) -> str:
        if fault.kind not in VERBS:
            return super().begin(fault)
        targets = targets_of(fault, self._members)
        if other := next((member for member in targets if not member.is_broker), None):
            raise Missed(f"{other.name} is not a broker, so it has no disk or clock faults")
        if fault.kind in OF_POWER:
            in_parallel(self._note_crash, self._claim(fault, needs_all=True))
        if fault.kind in OF_FILES:
            self._disk_faults[fault.id] = targets
        if fault.kind in (*OF_POWER, *OF_FILES):
            self._harmed |= {member: member.pid for member in targets}
        return ""

    def pids(self, fault: Fault) -> dict[str, list[int]]:
        if fault.kind not in VERBS or fault.kind in OF_FILES:
            return {}
        found = {member: member.agent.call("server_pids") for member in targets_of(fault, self._members)}
        # A broker that is starting has no listener yet, but its disk is in use.
        return {member.host: pids or list(filter(None, [member.agent.call("describe")["pid"]])) for member, pids in found.items()}

    def kill(self, fault: Fault) -> str:
        action = "kill" if fault.params.get("process") else "power"
        evidence = "; ".join(in_parallel(lambda member: self._take_down(member, action, fault), self._victims[fault.id]))
        self._killed.add(fault.id)
        return evidence

    def heal(self, fault: Fault) -> str:
        if fault.kind not in VERBS or fault.id in self._killed:
            return super().heal(fault)
        for member in self._victims.pop(fault.id, []):  # the fault was abandoned before its kill
            self._restore(member)
        exited = [member for member in self._disk_faults.get(fault.id, []) if member.fault == EXITED]
        self._disk_faults.pop(fault.id, None)
        for member in exited:
            while member.fault == EXITED and not self._has_disk_fault(member) and not self._closed.wait(POLL_S):
                pass
        return "; ".join(f"{member.host} ({member.name}) had exited" for member in exited)

    def _has_disk_fault(self, member: Member) -> bool:
        return any(member in members for members in list(self._disk_faults.values()))

    def _may_exit(self, member: Member) -> bool:
        return self._harmed.get(member) == self._pids[member] or self._has_disk_fault(member)

    def _note_crash(self, member: Member) -> None:
        if not self._may_exit(member):
            super()._note_crash(member)

    def _supervise(self, member: Member) -> None:
        """Restarts a broker that a disk fault has ended, once its disk is healthy."""
        while not self._closed.wait(POLL_S):
            with self._lock:
                if member.fault or not self._may_exit(member) or os.path.exists(f"/proc/{self._pids[member]}"):
                    continue
                member.fault = EXITED
            try:
                member.agent.call("take_down", how="kill", timeout_s=0)
                self._refresh(member)
                while self._has_disk_fault(member):
                    if self._closed.wait(POLL_S):
                        return
                self._restore(member)
            except OrdealError as error:
                self._crashes.append(f"broker {member.host} did not recover from a disk fault: {error.message}")
                member.fault = "a failed restart"
