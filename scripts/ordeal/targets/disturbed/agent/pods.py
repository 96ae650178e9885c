"""One container of a Kubernetes pod, seen from a privileged pod that shares the node's PID namespace."""

from __future__ import annotations

import contextlib
import os
import signal
import threading

from .nodes import KILLED, SIGNAL_S, Failure, Node, all_pids, exits, proc_text, thread_states, wait_for

BACK_OFF_S = 330  # the kubelet delays a restart by up to five minutes
POLL_S = 0.02


class PodContainer(Node):
    """Signals go to the processes, so the pod is never deleted.

    The kubelet restarts a container that has exited. Until start(), each of its new processes is stopped as it appears.
    """

    def __init__(self, uid: str, container: str):
        self._mount = f"/{uid}/containers/{container}/"  # the kubelet mounts its termination log from there
        self._started = threading.Event()
        self._holder: threading.Thread | None = None
        if not (found := [pid for pid in all_pids() if self._mount in proc_text(pid, "mountinfo")]):
            raise Failure(f"the agent sees no process of the container {container}")
        # While this is open, no later pod can get the number of the namespace, and with it this pod's faults.
        self._network = os.readlink(f"/proc/self/fd/{os.open(f'/proc/{found[0]}/ns/net', os.O_RDONLY)}")

    def _residents(self) -> list[int]:
        """Returns the processes of the pod, the oldest first."""
        stats = {pid: proc_text(pid, "stat") for pid in all_pids() if _network_of(pid) == self._network}
        return sorted(filter(stats.get, stats), key=lambda pid: (int(stats[pid].rpartition(")")[2].split()[19]), pid))

    def _pids(self) -> list[int]:
        return [pid for pid in self._residents() if self._mount in proc_text(pid, "mountinfo")]

    def _signal(self, pids: list[int], number: int) -> None:
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    def pid(self) -> int:
        return 0 if self._holder else next(iter(self._pids()), 0)

    def network_pid(self) -> int:
        return next(iter(self._residents()), 0)

    def kill(self) -> None:
        self._end(self._running())

    def stop(self, timeout_s: float) -> str:
        pids = self._running()
        self._signal(pids[:1], signal.SIGTERM)
        is_clean = exits(pids[0], timeout_s)
        self._end([] if is_clean else self._pids())
        return "" if is_clean else KILLED.format(timeout_s)

    def _running(self) -> list[int]:
        if not (pids := self._pids()):
            raise Failure("the container is not running")
        return pids

    def _end(self, pids: list[int]) -> None:
        self._signal(pids, signal.SIGKILL)
        wait_for(lambda: not any(map(thread_states, pids)), SIGNAL_S, "the container is still running")
        self._started.clear()
        self._holder = threading.Thread(target=self._hold, daemon=True)
        self._holder.start()

    def _hold(self) -> None:
        while not self._started.wait(POLL_S):
            self._signal(self._pids(), signal.SIGSTOP)

    def start(self) -> None:
        self._started.set()
        if self._holder:
            self._holder.join()
        self._holder = None
        self._signal(self._pids(), signal.SIGCONT)
        wait_for(lambda: self.pid() or not self.network_pid(), BACK_OFF_S, "the kubelet has not restarted the container")
        if not self.network_pid():
            raise Failure("the pod has been deleted")

    def abandon(self) -> None:
        """Ends the wait in start(), even if a process of the deleted pod lingers."""
        self._started.set()
        self._signal(self._residents(), signal.SIGCONT)
        self._network = "none"

    def set_paused(self, paused: bool) -> None:
        self._signal(self._pids(), signal.SIGSTOP if paused else signal.SIGCONT)
        wait_for(lambda: self.is_paused() == paused, SIGNAL_S, "the container has not " + ("stopped" if paused else "resumed"))

    def is_paused(self) -> bool:
        """Only the first process counts, because probes start others."""
        return thread_states(self.pid()) == {"T"}


def _network_of(pid: int) -> str:
    try:
        return os.readlink(f"/proc/{pid}/ns/net")
    except OSError:
        return ""
