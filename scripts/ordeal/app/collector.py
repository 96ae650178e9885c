"""Builds the evidence from the logs and the sink's rows, according to the declared or inferred settings."""

from collections import defaultdict
from collections.abc import Callable
from pathlib import Path

from ordeal.app import inputs, matching, transactions
from ordeal.app.declaration import FEED, SINK, App
from ordeal.app.evidence import Committed, Evidence, Input, Output, Place
from ordeal.app.feeds import Sent
from ordeal.app.logs import VISIBLE, Batch, Logs, Record


class Collector:
    """Caches the results of the user's code, because it is called repeatedly while the logs grow."""

    def __init__(self, app: App, instances: dict[str, int], read_sink: Callable[[str], list[bytes]]):
        self.app, self.instances, self.read_sink = app, instances, read_sink
        self.sent: list[Sent] = []  # by a feeder
        self.markers_from_ms = 0  # set when the faults have been healed
        self._matchers: dict[str, matching.Matcher] = {}
        self._matched: dict[tuple[object, ...], list[int] | None] = {}
        self._expectations: dict[str, Callable[[inputs.Fields, str], inputs.Bounds]] = {}
        self._expected: dict[tuple[str, int], inputs.Bounds] = {}

    def groups(self, logs: Logs) -> list[str]:
        """Returns the consumer groups that have committed offsets of the input topics."""
        topics = {source.topic for source in self.app.inputs}
        return sorted({commit.group for commit in logs.commits if commit.of[0] in topics and commit.batch.outcome in VISIBLE})

    def records(self, logs: Logs) -> list[list[Record]]:
        """Returns the records of each destination."""
        sink = Batch(SINK)
        found = []
        for to in self.app.outputs:
            rows = [Record(sink, n, None, row) for n, row in enumerate(self.read_sink(to.command), 1)] if to.command else []
            found.append(rows + [record for topic in (to.topic, *to.alternatives) for record in logs.records[topic]])
        return found

    def collect(self, logs: Logs, records: list[list[Record]]) -> Evidence:
        topics = {source.topic for source in self.app.inputs}
        checkpoints = self.app.resume == "checkpoints"
        counted = [commit for commit in logs.commits if commit.batch.outcome in VISIBLE]
        identified = transactions.identify(logs)
        return Evidence(
            destinations=[to.topic for to in self.app.outputs],
            inputs=self._with_last_required(self._fed() if self.app.is_fed else self._inputs(logs)),
            outputs=[self._output(to, record) for to, some in enumerate(records) for record in some],
            commits=[
                Committed(Place(*c.of, c.offset), c.batch.time_ms, c.batch.producer, self.instances.get(c.owner, 0), c.batch.transaction)
                for c in counted
                if c.group == self.app.group and c.of[0] in topics and not checkpoints
            ],
            stages=any(commit.of[0] not in topics for commit in counted),
            transactions=identified,
            skewed_from_ms=logs.skewed_from_ms,
            checkpoints=checkpoints,
            markers_from_ms=self.markers_from_ms,
            windows=[number for number, to in enumerate(self.app.outputs) if to.expect == inputs.WINDOW],
            other_topics=logs.other_topics(self.app.topics),
            transactional_ids={str(producer): name for producer, name in logs.transactional_ids.items()},
            members=sorted({self.instances.get(host, 0) for one in logs.generations[self.app.group] for host in one.owners.values()} - {0}),
            session_timeout_ms=max((one.session_timeout_ms for one in logs.generations[self.app.group]), default=0),
        )

    def _fed(self) -> list[Input]:
        """The feed counts as one partition."""
        return [
            Input(one.id, _text(one.key), one.time_ms, "there" if one.acknowledged else "unclear", [Place(FEED, 0, offset)], expected)
            for offset, one in enumerate(list(self.sent))
            for expected in [self._expectations_of(one.id, FEED, one.time_ms)]
        ]

    def _with_last_required(self, found: list[Input]) -> list[Input]:
        """With the expectation `last`, a later input of its key may supersede an input, so only the last one needs an output."""
        numbers = [number for number, to in enumerate(self.app.outputs) if to.expect == inputs.LAST]
        last = {one.key: at for at, one in enumerate(found) if one.state == "there"} if numbers and self.markers_from_ms else {}
        for at in last.values():
            found[at] = found[at]._replace(expected=[(1, 1) if to in numbers else bounds for to, bounds in enumerate(found[at].expected)])
        return found

    def _expectations_of(self, number: int, topic: str, time_ms: int) -> list[inputs.Bounds]:
        """Markers close the windows of earlier inputs. Their own windows may stay open."""
        is_marker = 0 < self.markers_from_ms <= time_ms
        return [(0, 1) if is_marker and to.expect == inputs.WINDOW else self._expect(to.expect, number, topic) for to in self.app.outputs]

    def _inputs(self, logs: Logs) -> list[Input]:
        parts: dict[int, list[Record]] = defaultdict(list)
        for source in self.app.inputs:
            for record in logs.records[source.topic]:
                for number in inputs.ids_in(record.headers.get(inputs.HEADER)):
                    parts[number].append(record)
        return [self._input(number, parts[number]) for number in sorted(parts)]

    def _input(self, number: int, records: list[Record]) -> Input:
        outcomes, first = {record.batch.outcome for record in records}, records[0]
        complete = len(records) == len({record.topic for record in records}) == (len(self.app.inputs) if self.app.joined else 1)
        state = "aborted" if outcomes == {"aborted"} else "there" if complete and outcomes == {"plain"} else "unclear"
        expected = self._expectations_of(number, first.topic, first.batch.time_ms)
        return Input(number, _text(first.key), first.batch.time_ms, state, [_place(record) for record in records], expected)

    def _expect(self, text: str, number: int, topic: str) -> inputs.Bounds:
        if not text:
            return 0, None
        if text not in self._expectations:
            self._expectations[text] = inputs.expectation(text)
        if (text, number) not in self._expected:
            self._expected[text, number] = self._expectations[text](inputs.Fields.of(number, self.app.keys), topic)
        return self._expected[text, number]

    def match(self, how: str, record: Record) -> list[int] | None:
        if how not in self._matchers:
            self._matchers[how] = matching.matcher(how, Path(self.app.folder))
        known = (how, record.topic, record.key, record.value, *record.headers.items())
        if known not in self._matched:
            self._matched[known] = self._matchers[how](record)
        return self._matched[known]

    def _output(self, to: int, record: Record) -> Output:
        batch, destination = record.batch, self.app.outputs[to]
        ids = matching.anywhere(record) if record.topic in destination.alternatives else self.match(destination.match, record)
        time_ms = batch.time_ms if batch.append_time else 0
        return Output(to, _place(record), time_ms, batch.producer, batch.epoch, batch.outcome, ids, batch.transaction)


def _text(key: bytes | None) -> str | None:
    return None if key is None else key.decode(errors="backslashreplace")


def _place(record: Record) -> Place:
    return Place(record.topic, record.batch.partition, record.offset)
