"""The part of a trial that works through the situations of its plan."""

import contextlib
import time
from pathlib import Path
from typing import Any

from ordeal import layout
from ordeal.config import plans
from ordeal.credentials import secured
from ordeal.errors import OrdealError
from ordeal.situations import catalog, rounds
from ordeal.situations.cluster import Cluster
from ordeal.situations.director import Director
from ordeal.situations.outcomes import Journal
from ordeal.targets.base import Target
from ordeal.terminal import Terminal, seconds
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
            self._director = Director(Cluster(brokers, dial, target.patience), self.journal, target.spec.seed)
            resources.callback(self._director.close)
            self._director.start(self._situations, monitor.nemesis, target.servers())
            self._resources = resources.pop_all()
        monitor.observers.append(self)

    def event(self, event: dict[str, Any]) -> None:
        """The rounds get the replies to their own commands."""

    def tick(self) -> None:
        self._director.check()
        now, acknowledged = time.monotonic(), self._monitor.live.total("ok")
        if acknowledged > self._acknowledged or not acknowledged:  # some workloads write no records
            self._acknowledged, self._progressed = acknowledged, now
        if now - self._progressed < STATUS_S:
            self._served_s += now - self._ticked
        self._ticked, self._director.served_share = now, self._served_s / (now - self._began)

    def line(self) -> str:
        return f"reached {len(self.journal.reached)} of {len(self._situations)} situations"

    def stop_faults(self) -> None:
        self._monitor.observers.remove(self)
        self._monitor.wait_for(self._director.stop_faults, rounds.COMMAND_S, "heal", "ending the round of faults")
        if not self._director.stop_faults():
            raise OrdealError(f"the round of faults {self._director.round} did not end within {rounds.COMMAND_S} s")

    def finish(self, healthy: bool) -> None:
        began, director = time.monotonic(), self._director
        self._monitor.wait_for(lambda: director.finish(healthy), FINISH_S * self._target.patience, "settle", "completing the situations")
        if director.finish(healthy):
            self.journal.record_end()
        self.close()
        served = f"writes were served {director.served_share:.0%} of the time"
        self._terminal.phase("settle", f"{self.line()} · completed in {seconds(time.monotonic() - began)} · {served}")

    def close(self) -> None:
        self._resources.close()
