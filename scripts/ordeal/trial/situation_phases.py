"""The part of a trial that works through the situations of its plan."""

import contextlib
import time
from pathlib import Path
from typing import Any

from ordeal import layout
from ordeal.config import plans
from ordeal.credentials import secured
from ordeal.errors import OrdealError
from ordeal.situations import catalog, probes, rounds
from ordeal.situations.cluster import Cluster
from ordeal.situations.director import Director
from ordeal.situations.outcomes import Journal
from ordeal.targets.base import Target
from ordeal.terminal import Terminal, count
from ordeal.testbed import dialer_process
from ordeal.trial.monitor import Monitor

FINISH_S = 90
STATUS_S = 1.5  # the clients report their totals more often than this


def setup_plan() -> str:
    """Returns a plan that makes the nemesis prepare what the rounds of faults need."""
    return plans.as_text({"steps": [{"do": "net.delay", "on": "all", "params": {"by": "1ms"}}] * rounds.can_delay_links()})


class SituationPhases:
    def __init__(self, target: Target, run: Path, monitor: Monitor, terminal: Terminal):
        self._target, self._monitor, self._terminal = target, monitor, terminal
        self._situations = catalog.select(target.spec.situations)
        self.journal = Journal(run, self._situations, target.spec.accepted_defects)
        self._began = self._ticked = self._progressed = time.monotonic()
        self._acknowledged, self._served_s = 0, 0.0
        with contextlib.ExitStack() as resources:
            dial = secured(resources.enter_context(dialer_process.opened(monitor.nemesis, run)).dial, target.credentials)
            brokers = {node: (target.address(node), layout.CLIENT_PORT) for node in target.nodes()}
            self._cluster = Cluster(brokers, dial, target.patience, layout.REPLICATION_PORT)
            self._probes = self._start_probes(run)
            self._director = Director(self._cluster, self.journal, target.spec.seed)
            resources.callback(self._director.close)
            self._director.start(self._situations, monitor.nemesis, target.servers())
            self._resources = resources.pop_all()
        monitor.observers.append(self)

    def _start_probes(self, run: Path) -> probes.Probes | None:
        spec, wanted = self._target.spec, [name for name in probes.SITUATIONS if name in self._situations]
        obstacle = probes.obstacle(self._cluster, spec.settings)
        for name in wanted if obstacle else ():
            self.journal.record_missed(name, obstacle)
        argv = probes.command(self._cluster, wanted, spec.settings, self._target.controllers == "ordeal", spec.seed)
        return probes.Probes(self._monitor.nemesis, self.journal, run, argv) if wanted and not obstacle else None

    def event(self, event: dict[str, Any]) -> None:
        if self._probes and (event.get("event"), event.get("id")) == ("client.exit", probes.PROCESS):
            self._probes.on_exit()

    def tick(self) -> None:
        self._director.check()
        if self._probes:
            self._probes.poll()
        if not self._cluster.faults_over.is_set():
            self._measure_service()

    def _measure_service(self) -> None:
        now, acknowledged = time.monotonic(), self._monitor.live.total("ok")
        if acknowledged > self._acknowledged:
            self._acknowledged, self._progressed = acknowledged, now
        if now - self._progressed < STATUS_S:
            self._served_s += now - self._ticked
        self._ticked, self._director.served_share = now, self._served_s / (now - self._began)

    def line(self) -> str:
        return f"reached {len(self.journal.reached)} of {len(self._situations)} situations"

    def stop_faults(self) -> None:
        self._monitor.wait_for(self._director.stop_faults, rounds.COMMAND_S, "heal", "ending the round of faults")
        if not self._director.stop_faults():
            raise OrdealError(f"the round of faults {self._director.round} did not end within {rounds.COMMAND_S} s")

    def on_healed(self, healthy: bool) -> None:
        """Begins the last checks, which overlap with the end of the workload."""
        self._director.begin_last_checks(healthy)
        if not healthy:
            self._probes = None

    def _has_ended(self) -> bool:
        return self._director.has_ended() and (not self._probes or self._probes.have_ended)

    def finish(self) -> None:
        if self._probes:
            self._probes.finish()
        self._monitor.wait_for(self._has_ended, FINISH_S * self._target.patience, "settle", "completing the situations")
        if self._has_ended():
            self.journal.record_end()
        self._monitor.observers.remove(self)
        self.close()
        served = f"the workload's writes were served {self._director.served_share:.0%} of the time"
        self._terminal.phase("settle", f"{self.line()}, with {count(self._cluster.transactions, 'transaction')} · {served}")

    def close(self) -> None:
        self._resources.close()
