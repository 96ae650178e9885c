"""Compares how many inputs go to other topics, such as a dead-letter topic, with the warm-up."""

import itertools
from collections import Counter
from typing import NamedTuple, Self

from ordeal.app.checking.checks import DIVERSION_MARGIN, diversions, is_diversion
from ordeal.app.logs import Logs
from ordeal.app.recorded.evidence import Evidence
from ordeal.app.running.collector import Collector
from ordeal.app.running.instances import SinkFailed
from ordeal.app.running.recovery import wall_ms
from ordeal.app.running.warmup import INTERNAL, SAMPLE_MIN


class Traffic(NamedTuple):
    """The counts since the start of the trial."""

    inputs: int
    elsewhere: Counter[str]  # the records in topics other than the usual outputs
    at_ms: int

    @classmethod
    def of(cls, collector: Collector, logs: Logs) -> Self:
        app = collector.app
        found = {name: many for name, many in logs.other_topics(app.topics).items() if not name.endswith(INTERNAL)}
        found |= {name: logs.sizes[name] for to in app.outputs for name in to.alternatives}
        return cls(len(collector.sent) + logs.count(one.topic for one in app.inputs), Counter(found), wall_ms())

    def is_diverted(self, earlier: Self, warmup: Self) -> bool:
        grown, inputs = self.elsewhere - earlier.elsewhere, self.inputs - earlier.inputs
        return any(is_diversion(many, inputs, warmup.elsewhere[topic], warmup.inputs) for topic, many in grown.items())


class DiversionDetector:
    """It serves one wait. More records in another topic are only a sign, because an application may write them at a fixed rate."""

    def __init__(self, collector: Collector, logs: Logs, warmup: Traffic):
        self._collector, self._logs, self._warmup = collector, logs, warmup
        self._bounds = [Traffic.of(collector, logs)]  # of consecutive intervals with enough inputs

    def is_diverting(self, earlier: Traffic, now: Traffic) -> bool:
        """Earlier intervals are inspected again, because their outputs may have been in flight."""
        if not now.is_diverted(earlier, self._warmup):
            return False
        if now.inputs - self._bounds[-1].inputs >= SAMPLE_MIN:
            self._bounds.append(now)
        if len(self._bounds) == 1:
            return True
        try:
            evidence = self._collector.collect(self._logs, self._collector.records(self._logs))
        except SinkFailed:
            return True
        evidence.faults_from_ms = self._warmup.at_ms
        return not any(_has_usual_outputs(evidence, first.at_ms, last.at_ms) for first, last in itertools.pairwise(self._bounds))


def _has_usual_outputs(evidence: Evidence, from_ms: int, to_ms: int) -> bool:
    """An input that went to an undeclared topic has no output yet, because such topics are inferred only at the end."""
    early = [one for one in evidence.visible_inputs if one.time_ms < evidence.faults_from_ms and not evidence.before_first_commit(one)]
    late = [one for one in evidence.visible_inputs if from_ms <= one.time_ms < to_ms]
    for to in range(len(evidence.destinations)):
        before, after = ([not evidence.count(one, to) for one in some if one.expected[to][1] != 0] for some in (early, late))
        if not after or sum(after) / len(after) > sum(before) / max(1, len(before)) + DIVERSION_MARGIN:
            return False
    return not any(diversions(evidence, from_ms, to_ms))
