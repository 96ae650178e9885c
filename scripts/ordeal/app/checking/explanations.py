"""Explains a finding in the application's terms: what happened to one input, and its cause if the logs show one."""

import itertools
import statistics
from collections.abc import Sequence
from functools import cached_property
from typing import NamedTuple

from ordeal.app.checking.causes import Causes
from ordeal.app.checking.checks import Finding
from ordeal.app.checking.disruptions import Disruptions
from ordeal.app.checking.wire_causes import Suspected
from ordeal.app.declared.aggregates import BUILT_IN, described
from ordeal.app.recorded import baseline
from ordeal.app.recorded.evidence import Evidence, Input, Output, Stall
from ordeal.terminal import count, seconds

FEED_ID = "ordeal-feed"  # the transactional id of the aborted inputs
LIVENESS = "--app-set liveness=http:PORT/PATH"
PERIOD_MIN_MS = 900  # an application that commits after each batch does so more often than this


class Explanation(NamedTuple):
    what: str
    cause: str = ""  # empty unless the evidence shows it
    notes: Sequence[str] = ()  # further observations, which claim no cause
    regardless_of_faults: bool = False  # the faults of that moment are left out, because naming them would blame them

    @property
    def uncertainty(self) -> tuple[bool, bool]:
        return not self.cause, isinstance(self.cause, Suspected)


class Explainer:
    def __init__(self, evidence: Evidence, disruptions: Disruptions, causes: Causes):
        self.evidence, self.disruptions, self.causes = evidence, disruptions, causes

    def _at(self, wall_ms: int) -> str:
        return self.disruptions.moment(self.evidence.monotonic_ns(wall_ms))

    def _input(self, one: Input) -> str:
        return f"input {one.id} ({'' if one.key in (None, str(one.id)) else f'key {one.key:.40}, '}{one.places[0]})"

    def _output(self, output: Output) -> str:
        name = self.evidence.transactional_ids.get(str(output.producer))
        by = f" by transactional id {name}" if name else f" by producer {output.producer}" if output.producer >= 0 else ""
        return f"{output.place}{f' at {self._at(output.time_ms)}' if output.time_ms else ''}{by}"

    def _commit(self, finding: Finding) -> str:
        if self.evidence.checkpoints:
            return "a later input, which was written after the faults, has its output"
        if not finding.commit:
            return "its offset was never committed"
        place = finding.commit.place
        committed = f"{finding.stage} committed {place}" if finding.stage else f"committed offset {place.offset:,}"
        owner = f", while instance {finding.commit.instance} owned the partition" if finding.commit.instance else ""
        return f"the group {committed} at {self._at(finding.commit.time_ms)}{owner}"

    def _by_position(self, finding: Finding) -> list[str]:
        is_rough = finding.destination in self.evidence.by_content
        return ["The outputs name no input, so this input was derived from the order of the baseline's outputs."] if is_rough else []

    def lost(self, finding: Finding) -> Explanation:
        evidence = self.evidence
        have, least = evidence.count(finding.input, finding.destination), finding.input.expected[finding.destination][0]
        outputs = f"only {have} of its {least} outputs" if have else "no output"
        what = f"{self._input(finding.input)} has {outputs} in {evidence.destinations[finding.destination]}, but {self._commit(finding)}."
        if not finding.outputs and (signs := self.causes.signs_of_routing(finding)):
            return Explanation(what, notes=signs, regardless_of_faults=True)
        aborted = [f"An output at {self._output(output)} was aborted." for output in finding.outputs[-1:]]
        periodic = [] if evidence.acks in ([0], [1]) and self.causes.of_loss_on_wire(finding) else self._periodic_commits
        return Explanation(what, self.causes.of_loss(finding), [*aborted, *periodic, *self._by_position(finding)])

    def duplicated(self, finding: Finding) -> Explanation:
        first, second = finding.outputs[0], finding.outputs[finding.input.expected[finding.destination][1] or 1]
        what = f"{self._input(finding.input)} has {len(finding.outputs)} outputs: {self._output(first)}, and again {self._output(second)}."
        if len({output.transaction for output in finding.outputs}) == 1 and first.transaction >= 0:
            cause = "the application wrote all of them in one transaction"
            between = [at for at in self.evidence.rebalances_ms if finding.input.time_ms <= at <= second.time_ms][-1:]
            notes = [f"A rebalance ended at {self._at(at)}. Discard the buffered records of revoked partitions." for at in between]
            if self.causes.duplicates_need_faults:
                cause += ": after a fault, its consumer delivered it again, or it repeated a write without an abort"
            return Explanation(what, cause, notes, regardless_of_faults=not (between or self.causes.duplicates_need_faults))
        cause, notes = self.causes.of_duplicate(finding.input, first, second), []
        if not cause and finding.commit and finding.commit.time_ms <= second.time_ms:
            notes.append(f"Before the second output was written, {self._commit(finding)}.")
        if first.producer < 0:
            notes.append("The producer is not idempotent, so its own retries can duplicate a record too (enable.idempotence).")
        return Explanation(what, cause, [*notes, *self._periodic_commits, *self.shared_ids, *self._by_position(finding)])

    def duplicated_in_sink(self, finding: Finding) -> Explanation:
        rows = " and ".join(f"{output.place.offset:,}" for output in finding.outputs[:4])
        return Explanation(f"{self._input(finding.input)} is in rows {rows} of the sink; {self._commit(finding)}.")

    def wrong_state(self, finding: Finding) -> Explanation:
        assert finding.state
        state, wrong = finding.state
        if state.how == baseline.HOW:
            what = f"the output at {self._output(finding.outputs[0])} is {wrong.found}, but the baseline has {wrong.expected}"
            notes = [*self._by_position(finding), "If the difference is intended, leave the field out with --app-ignore."]
            return Explanation(f"{what} for {self._input(finding.input)}.", notes=notes)
        how = "latest amount" if state.how == "latest" else state.how
        reference = f"the {how} of its key's inputs" if state.how in BUILT_IN else f"the result of {state.how.partition(':')[2]}"
        what = (
            f"the output of {self._input(finding.input)}, {self._output(finding.outputs[0])}, has {wrong.found} as {described(state.field)}"
        )
        run = self.causes.inputs_in_difference(finding)
        notes = [f"The difference equals the amounts of this key's inputs from {run[0].id} to {run[-1].id}."] if run else []
        return Explanation(f"{what}, but {reference} is {wrong.expected}.", self.causes.of_wrong_state(finding), notes)

    def wrong_value(self, finding: Finding) -> Explanation:
        assert finding.state
        field, wrong = finding.state
        what = f"the output of {self._input(finding.input)}, {self._output(finding.outputs[0])}, has {wrong.found}"
        earlier = f"Before the faults, the input's {field.how} decided it, and it was {wrong.expected} for this {field.how}."
        hint = f"If it may change, add --app-ignore {field.field}."
        return Explanation(f"{what} as {described(field.field)}. {earlier}", notes=[hint])

    def without_commit(self, finding: Finding) -> Explanation:
        what = f"{self._input(finding.input)} has its output at {self._output(finding.outputs[0])}; {self._commit(finding)}."
        return Explanation(what, self.causes.of_separation(finding.input, finding.outputs[0]))

    def of_aborted(self, finding: Finding) -> Explanation:
        what = f"{self._input(finding.input)} belongs to an aborted transaction but has an output: {self._output(finding.outputs[0])}."
        return Explanation(what, self.causes.of_aborted_output(), ["Check that the consumer has isolation.level=read_committed."])

    def reordered(self, finding: Finding) -> Explanation:
        assert finding.other
        early, late = finding.outputs
        cause, notes = self.causes.of_reordering(finding), []
        if early.producer < 0 and not cause:
            notes.append("The producer is not idempotent, so its own retries can change the order too (enable.idempotence).")
        if before := self.causes.reordered_before_faults:
            notes.append(f"{count(before, 'input')} had outputs out of order before the first fault.")
        what = f"{self._input(finding.input)} follows input {finding.other.id}, but its output comes first"
        return Explanation(f"{what}: {self._output(early)}, then {self._output(late)}.", cause, notes, regardless_of_faults=bool(before))

    def ahead(self, finding: Finding) -> Explanation:
        what = f"For {self._input(finding.input)} {self._commit(finding)}, before the output at {self._output(finding.outputs[0])}."
        return Explanation(what, notes=self._periodic_commits)

    def stuck(self, finding: Finding) -> Explanation:
        assert finding.stall
        was_restarted = finding.stall in self.evidence.stalls
        what = f"{self._input(finding.input)}, written at {self._at(finding.input.time_ms)}, {'had' if was_restarted else 'has'} no output"
        what += "." if self.evidence.checkpoints else " and was not committed."
        waited = f"The cluster was healthy, and the application made no progress for {seconds(finding.stall.waited_s)}."
        exits = sum(one.from_ns < self.evidence.monotonic_ns(finding.stall.at_ms) for one in self.disruptions.exits)
        ends = [f"It exited unexpectedly {count(exits, 'time')}."] if exits else []
        return Explanation(f"{what} {waited}", self.causes.of_stall(finding), [*ends, *self.shared_ids, *self._of_stall(finding.stall)])

    def absent(self, finding: Finding) -> Explanation:
        one = finding.absence
        assert one and finding.stall
        took = seconds((one.to_ms - one.from_ms) / 1000)
        if one.relapses:
            what = f"instance {one.instance} exited or left its group {one.relapses} times within {took}, although no fault was active."
        else:
            state = f"has only {one.members} of its {one.members_before} members in" if one.members else "is no longer a member of"
            what = f"instance {one.instance} is running, but {state} the group {one.group}."
            what += f" The cluster was healthy, and it did not rejoin within {took}."
        return Explanation(what, self.causes.of_absence(finding), self._of_stall(finding.stall, one.instance))

    def diverted(self, finding: Finding) -> Explanation:
        in_step = self.evidence.diversion_at(finding.input.time_ms)
        period = in_step or self.evidence.calm
        assert period
        usual, after = self.evidence.destinations[finding.destination], seconds(period.waited_s)
        what = f"{self._input(finding.input)} went to {finding.outputs[0].place} instead of {usual}."
        notes = [f"Ordeal restarted the application at {self._at(in_step.to_ms)}."] if in_step else []
        return Explanation(f"{what} The cluster had been healthy for about {after}.", notes=notes, regardless_of_faults=not in_step)

    def _of_stall(self, stall: Stall, instance: int = 0) -> list[str]:
        lines = self._last_activities(stall, instance)
        if stall in self.evidence.stalls:
            lines.insert(0, f"Ordeal restarted it at {self._at(stall.at_ms)}. If an orchestrator would, declare its probe: {LIVENESS}")
        return lines

    def _last_activities(self, stall: Stall, instance: int) -> list[str]:
        lines = []
        for one in (one for one in stall.activities if instance in (0, one.instance)):
            last = f"The last request of instance {one.instance}, apart from fetches, heartbeats and lookups, was {one.request}"
            stalled = ", ".join(f"{topic}/{number}" for topic, number in one.stalled)
            if stalled:
                lines.append(f"Instance {one.instance} owns {stalled}, where inputs are waiting.")
            if one.request:
                lines.append(f"{last} at {self._at(one.request_ms)}.")
            if error := " | ".join(filter(None, map(str.strip, one.first_error))):
                lines.append(f"The first error that instance {one.instance} logged after {self._at(one.error_after_ms)} is: {error}")
            if one.log:
                lines.append(f"The log of instance {one.instance} ends with: {' | '.join(one.log)}")
        return lines

    @cached_property
    def _periodic_commits(self) -> list[str]:
        plain = ([c.time_ms for c in commits if c.producer < 0] for commits in self.evidence.commits_of.values())
        gaps = [b - a for times in plain for a, b in itertools.pairwise(times)]
        period = statistics.median_low(gaps) if len(gaps) >= 10 else 0
        if period < PERIOD_MIN_MS or sum(abs(gap - period) < period / 10 for gap in gaps) < len(gaps) / 2:
            return []
        return [f"Offsets are committed every {period / 1000:.1f} s, which suggests automatic commits (enable.auto.commit)."]

    @cached_property
    def shared_ids(self) -> list[str]:
        """Reports a transactional id that all instances share. With a single input partition, it may be an id per partition."""
        evidence, names = self.evidence, set(self.evidence.transactional_ids.values()) - {FEED_ID}
        if len(names) != 1 or len(evidence.members) < 2 or len(evidence.commits_of) < 2 or not self.disruptions.exits:
            return []
        instances = " and ".join(map(str, evidence.members))
        return [f"Instances {instances} share the transactional id {names.pop()}, so each fences the other when it starts."]
