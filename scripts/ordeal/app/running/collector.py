"""Builds the evidence from the logs and the sink's rows, according to the declared or inferred settings."""

import itertools
import sys
import zlib
from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import replace

from ordeal.app import inputs
from ordeal.app.checking import checks
from ordeal.app.declared import matching
from ordeal.app.declared.declaration import BY_CONTENT, FEED, SINK, TOTALS, App, Destination
from ordeal.app.logs import VISIBLE, Batch, Logs, Record
from ordeal.app.recorded import interpolation, transactions
from ordeal.app.recorded.baseline import Baseline, Comparison
from ordeal.app.recorded.evidence import Committed, Evidence, Input, Output, Place, shared
from ordeal.app.recorded.totals import Totals
from ordeal.app.running.feeds import Sent


class Collector:
    """It is called repeatedly while the logs grow."""

    def __init__(self, app: App, instances: dict[str, int], read_sink: Callable[[Destination], list[bytes]]):
        self.app, self.instances, self.read_sink = app, instances, read_sink
        self.sent: list[Sent] = []  # by a feeder
        self.markers_from_ms = 0  # set when the faults have been healed
        self.totals_from: dict[int, int] = {}  # by destination: the serial number of the first input that is checked
        self.interpolated: dict[tuple[int, str], frozenset[int]] = {}  # by destination and inferred expectation: amounts without evidence
        self.baseline: Baseline | None = None
        self.comparisons: dict[int, Comparison | Totals] = {}  # by destination, of the latest evidence
        self._matchers: dict[str, matching.Matcher] = {}
        self._expectations: dict[str, Callable[[inputs.Fields, str], inputs.Bounds]] = {}

    def groups(self, logs: Logs) -> list[str]:
        """Returns the consumer groups that have committed offsets of the input topics."""
        topics = {source.topic for source in self.app.inputs}
        return sorted({commit.group for commit in logs.commits if commit.of[0] in topics and commit.batch.outcome in VISIBLE})

    def records(self, logs: Logs) -> list[list[Record]]:
        """Returns the records of each destination."""
        sink = Batch(SINK)
        found = []
        for to in self.app.outputs:
            rows = [Record(sink, n, None, row) for n, row in enumerate(self.read_sink(to), 1)] if to.topic == SINK else []
            found.append(
                rows + [record for topic in (to.topic, *to.alternatives) for record in logs.records[topic] if not record.is_copied_marker]
            )
        return found

    def collect(self, logs: Logs, records: list[list[Record]]) -> Evidence:
        self.comparisons = {}
        evidence = self._unattributed(logs, records)
        _let_dead_letters_suffice(evidence)
        for to, first in self.totals_from.items():
            totals = self.comparisons[to] = Totals(self.app, evidence, to, indexed(records, to))
            totals.attribute(first)
        for to in range(len(records)) if self.baseline else ():
            assert self.baseline
            comparison = self.comparisons[to] = Comparison(self.baseline, evidence, to, indexed(records, to))
            comparison.attribute()
        return evidence

    def collect_final(self, logs: Logs, records: list[list[Record]], held_up: list[str]) -> Evidence:
        """Also reports the totals, and the outputs that differ from the baseline, which cannot be merely late."""
        evidence = self.collect(logs, records)
        missing = checks.missing_outputs(replace(evidence, settle_s=self.app.settle_s, held_up=held_up)) if self.comparisons else ()
        overdue = [(to, one.id) for one, to, certain in missing if certain]
        for to, comparison in self.comparisons.items():
            evidence.states += comparison.conclude({number for destination, number in overdue if destination == to})
        self.comparisons = {}
        amounts = {to: some for (to, expect), some in self.interpolated.items() if some and self.app.outputs[to].expect == expect}
        return interpolation.relaxed(evidence, amounts) if amounts else evidence

    def _unattributed(self, logs: Logs, records: list[list[Record]]) -> Evidence:
        app, topics = self.app, {source.topic for source in self.app.inputs}
        counted = [commit for commit in logs.commits if commit.batch.outcome in VISIBLE]
        identified = transactions.identify(logs)
        written = (record for topic in topics for record in logs.records[topic] if app.poison)
        poisoned = {number for record in written if inputs.POISON_HEADER in record.flat_headers for number in record.ids or ()}
        return Evidence(
            destinations=[to.topic for to in app.outputs],
            inputs=self._with_last_required(self._fed() if app.is_fed else self._inputs(logs, poisoned)),
            outputs=[self._output(to, record, poisoned) for to, some in enumerate(records) for record in some],
            commits=[
                Committed(Place(*c.of, c.offset), c.batch.time_ms, c.batch.producer, self.instances.get(c.owner, 0), c.batch.transaction)
                for c in counted
                if c.group == app.group and c.of[0] in topics and not app.is_without_offsets
            ],
            stages=any(commit.of[0] not in topics for commit in counted),
            transactions=identified,
            skewed_from_ms=logs.skewed_from_ms,
            checkpoints=app.is_without_offsets,
            markers_from_ms=self.markers_from_ms,
            windows=[number for number, to in enumerate(app.outputs) if to.expect == inputs.WINDOW],
            totals=[number for number, to in enumerate(app.outputs) if to.match == TOTALS],
            by_content=[number for number, to in enumerate(app.outputs) if to.match == BY_CONTENT],
            poisoned=sorted(poisoned),
            other_topics=logs.other_topics(app.topics),
            transactional_ids={str(producer): name for producer, name in logs.transactional_ids.items()},
            members=sorted({self.instances.get(host, 0) for one in logs.generations[app.group] for host in one.owners.values()} - {0}),
            session_timeout_ms=max((one.session_timeout_ms for one in logs.generations[app.group]), default=0),
            rebalances_ms=sorted(one.time_ms for one in logs.generations[app.group]),
        )

    def _fed(self) -> list[Input]:
        """The feed counts as one partition."""
        return [
            Input(one.id, _text(one.key), one.time_ms, "there" if one.acknowledged else "unclear", (Place(FEED, 0, offset),), expected)
            for offset, one in enumerate(list(self.sent))
            for expected in [self._expectations_of(one.id, FEED, one.time_ms)]
        ]

    def _with_last_required(self, found: list[Input]) -> list[Input]:
        """With the expectation `last`, a later input of its key may supersede an input, so only the last one needs an output."""
        numbers = [number for number, to in enumerate(self.app.outputs) if to.expect == inputs.LAST]
        may_be_last = enumerate(found) if numbers and self.markers_from_ms else ()
        for at in {one.key: at for at, one in may_be_last if one.state == "there" and one.expected[numbers[0]][1]}.values():
            found[at] = found[at]._replace(expected=tuple((1, 1) if to in numbers else was for to, was in enumerate(found[at].expected)))
        return found

    def _expectations_of(self, number: int, topic: str, time_ms: int) -> tuple[inputs.Bounds, ...]:
        """Markers close the windows of earlier inputs. Their own windows may stay open."""
        is_marker = 0 < self.markers_from_ms <= time_ms
        each = ((0, 1) if is_marker and to.expect == inputs.WINDOW else self._expect(to.expect, number, topic) for to in self.app.outputs)
        return shared(tuple(each))

    def _inputs(self, logs: Logs, poisoned: set[int]) -> list[Input]:
        parts: dict[int, list[Record]] = defaultdict(list)
        for source in self.app.inputs:
            for record in logs.records[source.topic]:
                for number in record.ids or ():
                    parts[number].append(record)
        return [self._input(number, parts.pop(number), number in poisoned) for number in sorted(parts)]

    def _input(self, number: int, records: list[Record], is_poison: bool) -> Input:
        """A poison record may be skipped, unless there is a dead-letter topic for it."""
        outcomes, first = {record.batch.outcome for record in records}, records[0]
        complete = len(records) == len({record.topic for record in records}) == (len(self.app.inputs) if self.app.joined else 1)
        state = "aborted" if outcomes == {"aborted"} else "there" if complete and outcomes == {"plain"} else "unclear"
        expected = self._expectations_of(number, first.topic, first.batch.time_ms)
        if is_poison:
            expected = tuple((1, len(records)) if to.alternatives else inputs.ANY for to in self.app.outputs)
        return Input(number, _text(first.key), first.batch.time_ms, state, tuple(map(_place, records)), expected)

    def _expect(self, text: str, number: int, topic: str) -> inputs.Bounds:
        if text.isdecimal() or not text:
            return (int(text), int(text)) if text else inputs.ANY
        if text not in self._expectations:
            self._expectations[text] = inputs.expectation(text)
        return self._expectations[text](self.app.fields_of(number), topic)

    def match(self, how: str, record: Record) -> Sequence[int] | None:
        if how in (TOTALS, BY_CONTENT):
            return ()
        if how not in self._matchers:
            self._matchers[how] = matching.matcher(how, self.app.hooks)
        if record.matched_by != how:
            found = self._matchers[how](record)
            record.matched_by, record.ids = how, None if found is None else tuple(found)
        return record.ids

    def _output(self, to: int, record: Record, poisoned: set[int]) -> Output:
        batch, destination = record.batch, self.app.outputs[to]
        if record.topic in destination.alternatives or (poisoned and poisoned.intersection(inputs.ids_in(record.value))):
            ids: Sequence[int] | None = tuple(matching.anywhere(record) or ()) or None
        else:
            ids = self.match(destination.match, record)
        time_ms = batch.time_ms if batch.append_time else 0
        key = 0 if record.key is None else zlib.crc32(record.key) + 1
        return Output(to, _place(record), time_ms, batch.producer, batch.epoch, batch.outcome, ids, batch.transaction, key)


def indexed(records: list[list[Record]], to: int) -> list[tuple[int, Record]]:
    """Returns the records of a destination with the indexes of their outputs in the evidence."""
    return list(zip(itertools.count(sum(map(len, records[:to]))), records[to]))


def _let_dead_letters_suffice(evidence: Evidence) -> None:
    """One dead letter stands for all outputs of its input."""
    letters = (one for one in evidence.outputs if evidence.is_dead_letter(one) and one.outcome in VISIBLE)
    diverted = {(number, letter.destination) for letter in letters for number in letter.ids or ()}
    for at, one in enumerate(evidence.inputs) if diverted else ():
        for to, (least, most) in enumerate(one.expected):
            if least > 1 and (one.id, to) in diverted:
                evidence.expect(at, to, (1, most))


def _text(key: bytes | None) -> str | None:
    return None if key is None else sys.intern(key.decode(errors="backslashreplace"))


def _place(record: Record) -> Place:
    return Place(record.topic, record.batch.partition, record.offset)
