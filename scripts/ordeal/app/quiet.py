"""Watches the program before any fault: whether it works at all, and what was not declared of it."""

from collections import Counter

from ordeal.app import inputs, matching
from ordeal.app.collector import Collector
from ordeal.app.declaration import SINK, Destination
from ordeal.app.evidence import Evidence, Input, Output
from ordeal.app.logs import THERE, Logs, Record
from ordeal.errors import OrdealError, usage

FEW = 20  # outputs, or inputs, that are enough to go by
RIPE_MS = 1000  # the outputs of a younger input may be on their way
DOCS = "docs/app.md says what a program is given, and what can be declared"


class Quiet:
    """Completes the collector's declaration: group, match and expect."""

    def __init__(self, collector: Collector):
        self.collector, self.app = collector, collector.app
        self.proposed: list[str] = []
        self.repeating: list[str] = []  # destinations whose proposed number of outputs may count duplicates

    def look(self, logs: Logs, now_ms: int, last: bool) -> bool:
        """Whether the faults can begin. At the `last` look it is that or an error."""
        records = self.collector.records(logs)
        there = [[record for record in some if record.batch.fate in THERE] for some in records]
        for to, some in zip(self.app.outputs, there):
            if len(some) >= (1 if last else FEW):
                self._settle_match(to, some)
        if silent := [(to, some) for to, some, kept in zip(self.app.outputs, records, there) if not kept or not to.match]:
            if last:
                raise self._no_output(logs, *silent[0])
            return False
        if not self._settle_group(logs, last):
            return False
        evidence = self.collector.collect(logs, records)
        # A partition of which the program wants nothing may never get a commit, so the last look does not insist.
        if not last and {place[:2] for one in evidence.there for place in one.places} - set(evidence.commits_of):
            return False
        return self._settle_expectations(evidence, records, now_ms, last)

    def _settle_match(self, to: Destination, records: list[Record]) -> None:
        if not to.match and (how := matching.propose(records[-500:])):
            to.match = how
            self.proposed.append(f"an output in {to.topic} names its input by {how}")
        if to.match and any(self.collector.match(to.match, record) for record in records[-500:]):
            return
        first, way = records[0], f"by {to.match}" if to.match else "in one and the same way"
        shown = f"key {first.key!r:.80}, value {first.value!r:.200}" + (f", headers {first.headers!r:.200}" if first.headers else "")
        raise usage(
            f"the outputs in {to.topic} cannot be matched: they do not name an input's id, such as {inputs.make_id(0)}, {way}",
            f"the first has {shown}; --app-match says where the id is (with 'key', the inputs' keys are ids)",
        )

    def _settle_group(self, logs: Logs, last: bool) -> bool:
        groups = self.collector.groups(logs)
        if not self.app.group and len(groups) > 1:
            raise usage(f"several groups commit offsets of the inputs: {', '.join(groups)}", "app.group in a plan says which is meant")
        self.app.group = self.app.group or next(iter(groups), "")
        if last and self.app.group not in groups:
            others = f" for group {self.app.group}, but for {', '.join(groups)}" if groups else ""
            raise usage(f"the program writes outputs but committed no offset of its inputs within {self.app.start_s} s{others}", DOCS)
        return self.app.group in groups

    def _no_output(self, logs: Logs, to: Destination, records: list[Record]) -> OrdealError:
        within = f"within {self.app.start_s} s"
        if records:
            return usage(f"the program writes to {to.topic} but committed none of its transactions {within}", DOCS)
        if to.topic == SINK:
            return usage(f"the sink's command printed no row {within}", DOCS)
        others = sorted(topic for topic in logs.sizes if topic not in ("t", *self.app.topics) and not topic.startswith("__"))
        if others:
            return usage(f"the program wrote nothing to {to.topic} {within}, but to {', '.join(others)}", "--app-output names its topic")
        if any(logs.sizes[other.topic] for other in self.app.outputs):
            return usage(f"the program wrote nothing to {to.topic} {within}", DOCS)
        reads = "commits offsets" if self.collector.groups(logs) else f"shows no sign of reading {self.app.inputs[0].topic}"
        return usage(f"the program {reads} and wrote to no topic {within}", DOCS)

    def _settle_expectations(self, evidence: Evidence, records: list[list[Record]], now_ms: int, last: bool) -> bool:
        open_ones = [(n, to) for n, to in enumerate(self.app.outputs) if not to.expect]
        if not open_ones:
            return True
        sample = _sample(evidence, now_ms)
        counts = [Counter(evidence.count(one, n) for one in sample) for n, _ in open_ones]
        if not last and (len(sample) < inputs.AMOUNTS or any(len(seen) > 1 or 0 in seen for seen in counts)):
            return False
        if len(sample) < FEW:
            raise usage(
                f"the program was done with only {len(sample)} inputs in a row after {self.app.start_s} s",
                "if it cannot keep up, a lower --rate or a longer app.start_s; else declare --app-expect",
            )
        for (n, to), seen in zip(open_ones, counts):
            if max(seen) == 0 or (len(seen) > 1 and max(seen) > 1):
                found = ", ".join(f"{many} have {each}" for each, many in sorted(seen.items()))
                raise usage(f"how many outputs in {to.topic} is an input to have? Without faults {found}", "--app-expect declares it")
            to.expect = str(max(seen)) if len(seen) == 1 else "(0, 1)"
            outputs = "one output or none" if len(seen) > 1 else "one output" if max(seen) == 1 else f"{max(seen)} outputs"
            self.proposed.append(f"each input has {outputs} in {to.topic}, as {len(sample):,} in a row had without faults")
            if max(seen) > 1 and _look_alike(evidence.made[n, sample[-1].id], records[n]):
                self.repeating.append(to.topic)
        return True


def _look_alike(outputs: list[Output], records: list[Record]) -> bool:
    """Whether the outputs of one input may be duplicates: two are equal, or different producers wrote them."""
    places = {output.place[1:] for output in outputs}
    contents = {(record.key, record.value) for record in records if (record.batch.partition, record.offset) in places}
    return len(contents) < len(outputs) or len({output.producer for output in outputs}) > 1


def _sample(evidence: Evidence, now_ms: int) -> list[Input]:
    """The newest inputs in a row that the group is done with."""
    done = 0
    while done < len(evidence.there) and evidence.passed(evidence.there[done]) and evidence.there[done].time_ms < now_ms - RIPE_MS:
        done += 1
    return evidence.there[max(0, done - inputs.AMOUNTS) : done]
