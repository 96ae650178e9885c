"""Observes the application before the first fault, to confirm that it works and to infer the settings that were not declared."""

import itertools
from collections import Counter

from ordeal.app import inputs
from ordeal.app.declared import matching
from ordeal.app.declared.aggregates import described
from ordeal.app.declared.declaration import BY_CONTENT, SINK, TOTALS, Destination
from ordeal.app.logs import OURS, VISIBLE, Logs, Partition, Record
from ordeal.app.recorded import baseline
from ordeal.app.recorded.evidence import Evidence, Input, Output
from ordeal.app.recorded.state import States
from ordeal.app.recorded.totals import Totals
from ordeal.app.running import expectations
from ordeal.app.running.collector import Collector, indexed
from ordeal.errors import USAGE, OrdealError, usage

SAMPLE_MIN = 20  # the smallest number of outputs or inputs to infer a setting from
IN_FLIGHT_MS = 1000  # the outputs of a more recent input may still be in flight
STALLED_MS = 40_000  # longer than common commit intervals
INTERNAL = ("-changelog", "-repartition")  # the suffixes of Kafka Streams' internal topics
DOCS = "see docs/reference/application.md for the application's environment and settings"


class Silent(OrdealError):
    """The application has shown no sign of work, so the cause must be sought in its processes."""


class Warmup:
    """Completes the collector's declaration: group, resume, match, expect and state."""

    def __init__(self, collector: Collector):
        self.collector, self.app = collector, collector.app
        self.proposed = [text for one in self.app.inputs if (values := self.app.values_of(one)) for text in values.remarks(one.topic)]
        self.repeating: list[str] = []  # destinations whose inferred number of outputs may count duplicates
        self.filtered: set[str] = set()  # destinations in which an input had one output or none
        self.outputs = 0  # at the latest poll
        self._lacking_since_ms: dict[tuple[int, int], int] = {}  # when a finished input first had no output, by destination and id
        self._has_late_outputs = False

    def poll(self, logs: Logs, now_ms: int, last: bool, records: list[list[Record]] | None = None) -> bool:
        """Returns whether the faults can begin. On the `last` poll it raises an error instead of returning False."""
        records = records or self.collector.records(logs)
        self.outputs = sum(map(len, records))
        visible = [[r for r in some if r.batch.outcome in VISIBLE and r.topic == to.topic] for to, some in zip(self.app.outputs, records)]
        for to, some in zip(self.app.outputs, visible):
            if len(some) >= (1 if last else SAMPLE_MIN):
                self._settle_match(to, some)
        if silent := [(to, some) for to, some, committed in zip(self.app.outputs, records, visible) if not committed or not to.match]:
            if last:
                raise self._no_output(logs, *silent[0])
            return False
        if not self._settle_group(logs, last):
            return False
        if not self._settle_totals(logs, records, last):
            return False
        evidence = self.collector.collect(logs, records)
        # The last poll does not require a commit for every partition, because the application may filter out all inputs of one.
        started = {place[:2] for one in filter(evidence.passed, evidence.visible_inputs) for place in one.places} | set(evidence.commits_of)
        if evidence.checkpoints and evidence.by_content and not self.collector.baseline:
            return True  # this is the baseline, and nothing shows which inputs it has processed
        if not last and (not started or {place[:2] for one in evidence.visible_inputs for place in one.places} - started):
            return False
        if not (self._is_like_baseline(evidence, last) if self.app.oracle else self._settle_expectations(evidence, records, now_ms, last)):
            return False
        states = States(self.app, evidence, records)
        undecided = [n for n, to in enumerate(self.app.outputs) if not (to.state or to.match == BY_CONTENT or states.can_infer(n))]
        if (
            undecided
            and not last
            and (len(self._sample(evidence, now_ms, [])) < inputs.AMOUNTS or any(map(states.is_coalescing, undecided)))
        ):
            return False  # a running value is inferred only from several outputs of one key
        self._settle_state(states, evidence)
        return True

    def _settle_totals(self, logs: Logs, records: list[list[Record]], last: bool) -> bool:
        for number, to in enumerate(self.app.outputs):
            if to.match != TOTALS or number in self.collector.totals_from:
                continue
            declared, totals = to.state, Totals(self.app, self.collector.collect(logs, records), number, indexed(records, number))
            if (first := totals.settle()) is None:
                if not last:
                    return False
                what = "the declared state" if declared else "a count or a sum per key"
                hint = "declare the value with --app-state; if the application is slow, raise app.start_timeout_s or lower app.keys"
                raise usage(f"even without faults, the outputs in {to.topic} are not {what}: {totals.example()}", hint)
            self.collector.totals_from[number] = first
            per = "key and window" if to.expect == inputs.WINDOW else "key"
            self.proposed += [f"{described(name)} in {to.topic} is a {how} per {per}" for name, how in to.state.items() if not declared]
        return True

    def _is_like_baseline(self, evidence: Evidence, last: bool) -> bool:
        """The rows of a sink may be updated later, so only some of them have to be in the baseline."""
        for number, comparison in self.collector.comparisons.items():
            assert isinstance(comparison, baseline.Comparison)
            name, is_alike = evidence.destinations[number], comparison.equal >= (1 if last else SAMPLE_MIN)
            if comparison.different and (name != SINK or (last and not is_alike)):
                example = baseline.content(comparison.different[0][1], self.app.ignore)
                raise usage(
                    f"the application is not deterministic: without faults, {name} has an output that the baseline lacks: {example:.300}",
                    "leave out fields with --app-ignore; for outputs that depend on time, as windows do, use --app-match none instead",
                )
            if not (is_alike or last):
                return False
        return True

    def _settle_state(self, states: States, evidence: Evidence) -> None:
        for state in states.check():
            if wrong := states.unexplained(state, evidence.rebalances_ms):
                found = f"the output at {evidence.outputs[wrong.output].place} has {wrong.found} instead of {wrong.expected}"
                raise usage(f"{described(state.field)} is not the declared {state.how}: even without faults, {found}", DOCS)
        for number, to in enumerate(self.app.outputs):
            if not to.state and to.match != BY_CONTENT:
                to.state = states.infer(number, evidence.rebalances_ms)
                self.proposed += [f"{described(name)} in {to.topic} is a running {how} per key" for name, how in to.state.items()]

    def _settle_match(self, to: Destination, records: list[Record]) -> None:
        if not to.match and (how := matching.propose(records[-500:])):
            to.match = how
            self.proposed.append(f"outputs in {to.topic} are matched to inputs by {how}")
        if not to.match and self.app.oracle:
            to.match = BY_CONTENT
            self.proposed.append(f"outputs in {to.topic} name no input, so they are looked up in the baseline")
        if to.match in (TOTALS, BY_CONTENT):
            return
        if to.match and any(self.collector.match(to.match, record) for record in records[-500:]):
            return
        first, way = records[0], f"in {to.match}" if to.match else "in a consistent place"
        shown = f"key {first.key!r:.80}, value {first.value!r:.200}" + (f", headers {first.headers!r:.200}" if first.headers else "")
        raise usage(
            f"the outputs in {to.topic} cannot be matched: they do not contain an input id, such as {inputs.make_id(0)}, {way}",
            "".join(f"{text}; " for text in self.proposed)
            + f"the first output has {shown}; specify where the id is with --app-match (with 'key', Ordeal uses ids as input keys). "
            "For totals per key, use --app-match none; for any other deterministic output, --app-oracle baseline",
        )

    def _settle_group(self, logs: Logs, last: bool) -> bool:
        groups = self.collector.groups(logs)
        if logs.share_groups and not (groups or self.app.resume):
            self.app.resume = "shares"
            self.proposed.append(f"the application is a member of the share group {min(logs.share_groups)}, which does not preserve order")
        if last and not (groups or logs.joined or self.app.resume):
            self.app.resume = "checkpoints"
            self.proposed.append("the application commits no offsets and joins no group; --app-resume checkpoints saves this wait")
        if self.app.is_without_offsets:
            self.app.group = self.app.group or next(iter(sorted(logs.joined) + groups), "")
            return True
        if not self.app.group and len(groups) > 1:
            raise usage(f"several groups commit offsets of the inputs: {', '.join(groups)}", "select one with app.group in a plan")
        self.app.group = self.app.group or next(iter(groups), "")
        if last and self.app.group not in groups:
            others = f" for group {self.app.group}, only for {', '.join(groups)}" if groups else ""
            message = f"the application wrote outputs but committed no offset of its inputs within {self.app.start_s} s{others}"
            raise usage(message, "if it stores its position elsewhere, add --app-resume checkpoints")
        return self.app.group in groups

    def _no_output(self, logs: Logs, to: Destination, records: list[Record]) -> OrdealError:
        within = f"within {self.app.start_s} s"
        if records:
            return usage(f"the application wrote to {to.topic} but committed none of its transactions {within}", DOCS)
        if to.topic == SINK:
            return usage(f"the sink's command printed no row {within}", DOCS)
        others = sorted(topic for topic in logs.sizes if topic not in ("t", *self.app.topics) and not OURS.match(topic))
        if others and all(topic.endswith(INTERNAL) for topic in others):
            message = f"the application wrote nothing to {to.topic} {within}, only to its internal topics {', '.join(others)}"
            return usage(message, "if it starts slowly or has long windows, raise app.start_timeout_s with --app-set")
        if others:
            return usage(
                f"the application wrote nothing to {to.topic} {within}, only to {', '.join(others)}", "set the topic with --app-output"
            )
        if any(logs.sizes[other.topic] for other in self.app.outputs):
            return usage(f"the application wrote nothing to {to.topic} {within}", DOCS)
        reads = "committed offsets" if self.collector.groups(logs) else f"committed no offset of {self.app.inputs[0].topic}"
        return Silent(f"the application {reads + ' and ' if not self.app.is_fed else ''}wrote to no topic {within}", DOCS, USAGE)

    def _settle_expectations(self, evidence: Evidence, records: list[list[Record]], now_ms: int, last: bool) -> bool:
        open_ones = [(n, to) for n, to in enumerate(self.app.outputs) if not to.expect]
        if not open_ones:
            return True
        listing = {output.destination for output in evidence.outputs if len(output.ids or ()) > 1 and not self.app.joined}
        windows = [n for n, _ in open_ones if n in listing]
        if last and 2 * len(self._sample(evidence, now_ms, windows)) < len(self._sample(evidence, now_ms, [])):
            windows = []  # too many inputs are in no output for that to be a delay
        finished = self._finished(evidence, now_ms, windows)
        finished = self._before_pending_output(evidence, finished, [n for n, _ in open_ones if n not in listing], now_ms)
        sample = finished[-inputs.AMOUNTS :]
        if last:  # a slow application never gets far enough from its start
            sample = expectations.without_startup(evidence, sample, [n for n, _ in open_ones], SAMPLE_MIN)
        counts = [Counter(evidence.count(one, n) for one in sample) for n, _ in open_ones]
        varying = [n for (n, _), seen in zip(open_ones, counts) if len(seen) > 1 or 0 in seen]
        rules = {n: rule for n in varying if n not in windows and (rule := self._rule(evidence, n, finished, last))}
        if not last and (len(sample) < inputs.AMOUNTS or len(rules) < len(varying)):
            return False
        if len(sample) < SAMPLE_MIN:
            raise usage(
                f"the application finished only {len(sample)} consecutive inputs within {self.app.start_s} s",
                "if it cannot keep up, lower --rate or raise app.start_timeout_s; otherwise specify --app-expect",
            )
        for (n, to), seen in zip(open_ones, counts):
            if n not in rules and (max(seen) == 0 or (len(seen) > 1 and max(seen) > 1)):
                found = ", ".join(f"{many} inputs have {each}" for each, many in sorted(seen.items()))
                raise usage(
                    f"the number of outputs per input in {to.topic} cannot be inferred: without faults, {found}",
                    "specify it with --app-expect",
                )
            self.filtered |= {to.topic} if set(seen) == {0, 1} else set()
            if n in windows and list(seen) == [1]:
                to.expect = inputs.WINDOW
                self.proposed.append(f"the outputs in {to.topic} are windows or batches, and each input is listed in one of them")
                continue
            to.expect = str(max(seen)) if len(seen) == 1 else inputs.ONE_OR_NONE
            outputs = "one output or none" if len(seen) > 1 else "one output" if max(seen) == 1 else f"{max(seen)} outputs"
            claim = f"each input has {outputs} in {to.topic} (observed for {len(sample):,} consecutive inputs without faults)"
            if rule := rules.get(n):
                to.expect, claim = rule.expression, rule.description(to.topic)
                self.collector.interpolated[n, to.expect] = rule.interpolated
            self.proposed.append(claim)
            fullest = next(one for one in reversed(sample) if evidence.count(one, n) == max(seen))
            if max(seen) > 1 and _look_alike(evidence.visible_outputs[n, fullest.id], records[n]):
                if evidence.checkpoints and max(seen) == self.app.instances:
                    message = f"each of the {max(seen)} instances seems to process every input"
                    raise usage(message, "add --app-instances 1, or --app-expect if this is intended")
                self.repeating.append(to.topic)
        return True

    def _before_pending_output(self, evidence: Evidence, finished: list[Input], destinations: list[int], now_ms: int) -> list[Input]:
        """An application that commits first and lags seems to filter its latest inputs, until one of them gets its output.

        From then on, an output counts as absent only after the output timeout. Other applications are spared that wait.
        """
        for one, to in itertools.product(finished, destinations):
            if not evidence.count(one, to):
                self._lacking_since_ms.setdefault((to, one.id), now_ms)
            elif (to, one.id) in self._lacking_since_ms:
                self._has_late_outputs = True

        def is_final(one: Input) -> bool:
            overdue_ms = now_ms - 1000 * self.app.settle_s
            return all(evidence.count(one, to) or self._lacking_since_ms[to, one.id] <= overdue_ms for to in destinations)

        return list(itertools.takewhile(is_final, finished)) if self._has_late_outputs else finished

    def _rule(self, evidence: Evidence, to: int, finished: list[Input], last: bool) -> expectations.Rule | None:
        """The first rebalances may have duplicated outputs, so the latest inputs are tried first."""
        counts = [(one.id, evidence.count(one, to)) for one in finished if not evidence.before_first_commit(one)]
        return expectations.learn(self.app, dict(counts[-expectations.SAMPLE :]), last) or expectations.learn(self.app, dict(counts), last)

    def _sample(self, evidence: Evidence, now_ms: int, windows: list[int]) -> list[Input]:
        return self._finished(evidence, now_ms, windows)[-inputs.AMOUNTS :]

    def _finished(self, evidence: Evidence, now_ms: int, windows: list[int]) -> list[Input]:
        """Returns the consecutive inputs that the group has committed, and whose windows have been closed."""
        closed = evidence.last_with_output(windows)
        # The first step waits for a stalled partition. In any other plan, a kill could revive it and hide the stall.
        skipped = _stalled(evidence) if self.app.steps else set()

        def is_done(one: Input) -> bool:
            is_closed = all(closed.get((to, one.key), 0) >= one.id for to in windows)
            return evidence.passed(one) and one.time_ms < now_ms - IN_FLIGHT_MS and is_closed

        candidates = (one for one in evidence.visible_inputs if one.places[0][:2] not in skipped)
        return list(itertools.takewhile(is_done, candidates))


def _look_alike(outputs: list[Output], records: list[Record]) -> bool:
    """Returns whether the outputs of one input may be duplicates: two are equal, or different producers wrote them."""
    places = {output.place[1:] for output in outputs}
    contents = {(record.key, record.value) for record in records if (record.batch.partition, record.offset) in places}
    return len(contents) < len(outputs) or len({output.producer for output in outputs}) > 1


def _stalled(evidence: Evidence) -> set[Partition]:
    """Returns the partitions that are far behind the others."""
    latest_ms = max((one.time_ms for one in filter(evidence.passed, evidence.visible_inputs)), default=0)
    return {one.places[0][:2] for one in evidence.visible_inputs if one.time_ms < latest_ms - STALLED_MS and not evidence.passed(one)}
