"""Runs an application without faults on a cluster of its own, and records its outputs for a trial to compare with."""

import json
import time
from dataclasses import replace
from pathlib import Path

from ordeal.app.logs import VISIBLE
from ordeal.app.recorded.baseline import Baseline, Outputs
from ordeal.app.running.app_phases import AppPhases
from ordeal.app.running.collector import indexed
from ordeal.app.running.instances import SinkFailed
from ordeal.config.spec import Spec
from ordeal.errors import OrdealError, usage


def spec_for(spec: Spec, run: Path) -> Spec:
    without_faults = replace(spec, min_faults=0, required=[], faults=[], conditions=False, topic_changes=[], upgrade_to="", fail_fast=False)
    return replace(without_faults, plan_name="baseline", plan_text=json.dumps({"steps": []}), out=str(run / "app" / "baseline"))


class BaselinePhases(AppPhases):
    result: Baseline

    def begin(self) -> None:
        super().begin()
        self._warm_inputs = self.feed.serial * self.feed.taken // max(1, self.feed.lines)

    def end(self, unhealthy: str) -> None:
        app, feed = self.app, self.feed
        feed.limit = feed.serial + self._warm_inputs // 2  # the trial's warm-up may take longer
        self.until(lambda: feed.is_exhausted, "baseline", "writing the remaining inputs")
        self.processes.stop_helper("feed")
        self._await_outputs()
        final, doubts = self.read_to_end()
        records = self.collector.records(final)
        evidence = self.collector.collect(final, records)
        if doubts or unhealthy or len(evidence.visible_inputs) != feed.limit:
            cause = next(filter(None, [unhealthy, *doubts]), f"{len(evidence.visible_inputs):,} of {feed.limit:,} inputs were written")
            raise OrdealError(f"the baseline cannot be used: {cause}")
        outputs = [Outputs.of(app, evidence, to, indexed(records, to)) for to in range(len(records))]
        self.result = Baseline(app, feed.limit, self._warm_inputs, outputs, self.warmup.proposed)
        self.processes.stop_services()
        self.terminal.phase("baseline", self.line())

    def _await_outputs(self) -> None:
        """Waits until all inputs are committed, and neither the outputs nor the offsets have changed for the output timeout."""
        app, seen, changed_at = self.app, 0, time.monotonic()

        def is_quiet() -> bool:
            nonlocal seen, changed_at
            idle_s = time.monotonic() - changed_at
            try:
                records = self.collector.records(self.logs)
            except SinkFailed:
                if idle_s > app.patience_s:
                    raise
                return False
            evidence = self.collector.collect(self.logs, records)
            waiting = 0 if app.is_without_offsets else sum(not evidence.passed(one) for one in evidence.visible_inputs)
            state = waiting + sum(hash(record.value) for some in records for record in some if record.batch.outcome in VISIBLE)
            if state != seen:
                seen, changed_at, idle_s = state, time.monotonic(), 0
            if idle_s > max(app.patience_s, app.settle_s + 1):
                raise usage(f"even without faults, the application left {waiting:,} inputs uncommitted or a transaction open")
            return not waiting and not self.logs.open_topics() and idle_s >= app.settle_s

        self.until(is_quiet, "baseline", "waiting for the last outputs")
