"""Compares how many inputs go to other topics, such as a dead-letter topic, with the warm-up."""

from collections import Counter
from typing import NamedTuple, Self

from ordeal.app.checking.checks import is_diversion
from ordeal.app.logs import Logs
from ordeal.app.running.collector import Collector
from ordeal.app.running.warmup import INTERNAL


class Traffic(NamedTuple):
    """The counts since the start of the trial."""

    inputs: int
    elsewhere: Counter[str]  # the records in topics other than the usual outputs

    @classmethod
    def of(cls, collector: Collector, logs: Logs) -> Self:
        app = collector.app
        found = {name: many for name, many in logs.other_topics(app.topics).items() if not name.endswith(INTERNAL)}
        found |= {name: logs.sizes[name] for to in app.outputs for name in to.alternatives}
        return cls(len(collector.sent) + logs.count(one.topic for one in app.inputs), Counter(found))

    def is_diverted(self, earlier: Self, warmup: Self) -> bool:
        grown, inputs = self.elsewhere - earlier.elsewhere, self.inputs - earlier.inputs
        return any(is_diversion(many, inputs, warmup.elsewhere[topic], warmup.inputs) for topic, many in grown.items())
