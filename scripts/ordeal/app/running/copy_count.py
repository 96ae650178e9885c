"""Decides how many copies of an application run side by side. Each has a cluster of its own, and the same input ids."""

import contextlib
import os
import time
from collections.abc import Iterable
from pathlib import Path

from ordeal import capacity, paths, targets
from ordeal.app.declared import steps
from ordeal.app.declared.declaration import App
from ordeal.app.running import outside_state, process_tree
from ordeal.config.addresses import LOOPBACK, Addresses
from ordeal.config.spec import Spec
from ordeal.targets.disturbed.agent import network

STEPS_MIN = 6  # per copy; fewer take less time than its warm-up and its drain
STEP_LOAD = 0.8  # of the CPU load of the warm-up, which starts every process and has more inputs
LOAD_MIN = 0.25  # CPUs per copy, for its cluster and its checks, even if the warm-up has mostly waited
MEMORY_SHARE = 0.5  # of the machine's
CPU_SHARE_MIN = 0.5  # of the machine's, which a trial can expect beside other programs


def obstacle_in(spec: Spec) -> str:
    """Returns why the trial can have only one copy, or an empty string."""
    app = App.of(spec.app)
    if spec.repeats_app_steps:
        return "the trial has a --time"
    if spec.target != targets.DEFAULT:
        return f"--target {spec.target} would need a cluster for each"
    if app.image:
        return "the application is an image"
    if outside_state.is_declared(app, has_host_names=spec.testbed != LOOPBACK):
        return "the application has a service, sink or feed that Ordeal does not start"
    return ""


def sign_of_outside_state(app: App, spec: Spec, run: Path, pids: Iterable[int], since_unix_ns: int) -> str:
    """Call it at the end of the warm-up, with the process ids of the instances and the services."""
    if app.resume == "checkpoints" and not (app.is_fed or app.service_commands or outside_state.has_own_files(run)):
        return "the application commits no offsets, and has no files in its state directory"
    for pid in (one.pid for one in process_tree.below(pids)):
        opened = set(process_tree.opened_for_writing(pid))
        if file := next((name for name in sorted(opened) if outside_state.may_be_state(name, run)), ""):
            return f"the application writes to {paths.shown(Path(file))}"
        if spec.testbed == LOOPBACK and (peer := _other_peer(pid, opened, spec.addresses)):
            return f"the application has a connection to {peer}"
    if changed := outside_state.changed_file(app, run, spec.name, since_unix_ns):
        return f"{paths.shown(changed)} has changed, and may be state of the application"
    return ""


def _other_peer(pid: int, opened: set[str], trial: Addresses) -> str:
    """Returns an address outside of the trial to which the process has connected."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has exited
        own = [one for one in network.tcp_sockets(pid) if f"socket:[{one.inode}]" in opened]
        own_ports = {one.port for one in own}
        for one in own:
            is_accepted = any(other.state == network.LISTEN and other.port == one.port for other in own)
            if one.state == network.ESTABLISHED and not (
                is_accepted or one.peer_port in own_ports or one.peer.startswith(f"{trial.subnet}.")
            ):
                return f"{one.peer}:{one.peer_port}"
    return ""


class Load:
    """Measures what this process and a trial's other processes use, from now on."""

    def __init__(self) -> None:
        self._began, self._own_cpu_s, self._spare_s = time.monotonic(), time.process_time(), capacity.spare_cpu_s()

    def copies_for(self, nemesis: int, step_count: int, slowdown: float) -> int:
        """`slowdown` is that of a machine that other programs keep busy."""
        processes = process_tree.below([nemesis])
        cpu_s = time.process_time() - self._own_cpu_s + sum(one.cpu_s for one in processes)
        memory = sum(one.memory for one in processes) + process_tree.below([os.getpid()])[0].memory
        cpus, elapsed_s = capacity.cpus(), time.monotonic() - self._began
        available = min(cpus, max(CPU_SHARE_MIN * cpus, (cpu_s + capacity.spare_cpu_s() - self._spare_s) / elapsed_s))
        by_cpu = available / slowdown / max(LOAD_MIN, STEP_LOAD * cpu_s / elapsed_s)
        return max(1, min(round(by_cpu), int(MEMORY_SHARE * capacity.memory() / memory), step_count // STEPS_MIN, steps.COPIES_MAX))
