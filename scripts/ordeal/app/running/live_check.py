"""Looks for a violation after each step, in the logs as they are being followed. Only the final check decides the verdict."""

import time
from dataclasses import replace

from ordeal.app.checking import checks, properties
from ordeal.app.checking.properties import Property
from ordeal.app.declared import guarantees
from ordeal.app.logs import Logs
from ordeal.app.recorded.state import States
from ordeal.app.running import app_resumption
from ordeal.app.running.collector import Collector
from ordeal.app.running.instances import SinkFailed
from ordeal.terminal import count

CHECKED = (
    properties.LOST,
    properties.DUPLICATED,
    properties.STATE_LOW,
    properties.STATE_HIGH,
    properties.WITHOUT_COMMIT,
    properties.OF_ABORTED,
)
LAG_S = 1  # the partitions are read independently, so an anomaly counts only if it is still there after this time
PAUSE_FACTOR = 30  # of the CPU time that an examination takes, which grows with the logs


class LiveCheck:
    def __init__(self, collector: Collector, logs: Logs):
        self._collector, self._logs, self._app = collector, logs, collector.app
        promise = guarantees.WITHOUT_LOSS if self._app.promise == guarantees.DURABLE else self._app.promise
        self._required = [of for of in CHECKED if promise in of.guarantees]
        self._suspected: dict[Property, set[int]] = {}
        self._step, self._due = "", 0.0

    @property
    def is_suspicious(self) -> bool:
        return bool(self._suspected)

    def examine(self, step: str) -> None:
        """Call it when the application has recovered from the step."""
        if self._suspected or not self._required or time.monotonic() < self._due:
            return
        self._step = step
        self._suspected, may_lag = self._anomalies(with_uncertain=True)
        if self._suspected:
            self._due = time.monotonic() + (self._app.settle_s if may_lag else LAG_S)

    def confirmed(self) -> str:
        """Describes a suspected anomaly that has lasted, or returns an empty string."""
        if not self._suspected or time.monotonic() < self._due:
            return ""
        suspected, self._suspected = self._suspected, {}
        for of, inputs in self._anomalies(with_uncertain=False)[0].items():
            if lasting := inputs & suspected.get(of, set()):
                return f"{count(len(lasting), of.unit)} {of.violation}, seen after the step {self._step}"
        return ""

    def _anomalies(self, with_uncertain: bool) -> tuple[dict[Property, set[int]], bool]:
        """Returns the affected inputs, and whether an output may follow the commit of its input by more than a moment."""
        began_cpu_s = time.thread_time()
        try:
            records = self._collector.records(self._logs)
        except SinkFailed:  # its table may be locked
            return {}, False
        evidence = replace(self._collector.collect(self._logs, records), settle_s=self._app.settle_s)
        evidence.states = States(self._app, evidence, records).check()
        checked = [of for of in self._required if not of.absent(evidence)]
        if properties.WITHOUT_COMMIT in checked and app_resumption.is_unclear(self._app, self._logs):
            checked.remove(properties.WITHOUT_COMMIT)  # it may resume from checkpoints, which is tested only after the steps
        found = {of: {one.subject for one in of.check(evidence)} for of in checked}
        may_lag = bool(evidence.stages or evidence.windows or evidence.totals)
        # A loss becomes certain with the output of a later input, which may follow the commit that has ended the recovery.
        if with_uncertain and not may_lag and properties.LOST in found:
            found[properties.LOST] = {one.id for one, _, _ in checks.missing_outputs(evidence)}
        self._due = time.monotonic() + PAUSE_FACTOR * (time.thread_time() - began_cpu_s)
        return {of: inputs for of, inputs in found.items() if inputs}, may_lag
