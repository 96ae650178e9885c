"""Tells a finding in the program's terms: what happened to one input, and the cause as far as the logs prove one."""

import itertools
import statistics
from functools import cached_property

from ordeal.app import checks
from ordeal.app.checks import Finding
from ordeal.app.evidence import Evidence, Input, Output
from ordeal.app.happenings import Happenings
from ordeal.terminal import count, seconds

FEED_ID = "ordeal-feed"  # the transactional id of the aborted inputs
PERIOD_MIN_MS = 900  # loops commit by their pace, and that is quicker


class Stories:
    """Each story is what happened, then causes."""

    def __init__(self, evidence: Evidence, happenings: Happenings):
        self.evidence, self.happenings = evidence, happenings

    def ns(self, wall_ms: int) -> int:
        return wall_ms * 10**6 + self.evidence.wall_to_monotonic_ns

    def _at(self, wall_ms: int) -> str:
        return self.happenings.moment(self.ns(wall_ms))

    def _input(self, one: Input) -> str:
        return f"input {one.id} ({'' if one.key in (None, str(one.id)) else f'key {one.key:.40}, '}{one.places[0]})"

    def _output(self, output: Output) -> str:
        name = self.evidence.transactional_ids.get(str(output.producer))
        by = f" by transactional id {name}" if name else f" by producer {output.producer}" if output.producer >= 0 else ""
        return f"{output.place}{f' at {self._at(output.time_ms)}' if output.time_ms else ''}{by}"

    def _commit(self, finding: Finding) -> str:
        if not finding.commit:
            return "its offset was never committed"
        owner = f", while instance {finding.commit.instance} had the partition" if finding.commit.instance else ""
        return f"the group committed {finding.commit.place.offset:,} at {self._at(finding.commit.time_ms)}{owner}"

    def lost(self, finding: Finding) -> list[str]:
        evidence, causes = self.evidence, []
        have, least = evidence.count(finding.input, finding.destination), finding.input.expected[finding.destination][0]
        outputs = f"only {have} of its {least} outputs" if have else "no output"
        if finding.outputs and finding.commit and finding.commit.producer < 0:
            causes.append("Cause: its output was in a transaction that was aborted, and its offset was committed outside of it.")
        elif finding.outputs:
            causes.append("Cause: its output was in a transaction that was aborted, and the program went on without reading it again.")
        elif self._ahead:
            causes.append(f"Cause: offsets are committed before the output is written, as {count(self._ahead, 'other input')} show.")
        what = f"{self._input(finding.input)} has {outputs} in {evidence.destinations[finding.destination]}, but {self._commit(finding)}."
        return [what, *causes, *self._by_the_clock]

    def doubled(self, finding: Finding) -> list[str]:
        first, second = finding.outputs[0], finding.outputs[finding.input.expected[finding.destination][1] or 1]
        causes = self._no_transaction(second)
        if not causes and finding.commit and finding.commit.time_ms <= second.time_ms:
            causes = [f"Cause: it was processed again although {self._commit(finding)}."]
        elif not causes:
            causes = ["Cause: the transaction with its first output was committed without an offset beyond it."]
        if first.producer < 0:
            causes.append("The producer is not idempotent, so its own retries can double a record too (enable.idempotence).")
        what = f"{self._input(finding.input)} has {len(finding.outputs)} outputs: {self._output(first)}, and again {self._output(second)}."
        return [what, *causes, *self._by_the_clock, *self.shared_ids]

    def doubled_in_sink(self, finding: Finding) -> list[str]:
        rows = " and ".join(f"{output.place.offset:,}" for output in finding.outputs[:4])
        return [f"{self._input(finding.input)} is in rows {rows} of the sink; {self._commit(finding)}."]

    def without_commit(self, finding: Finding) -> list[str]:
        causes = self._no_transaction(finding.outputs[0]) or [
            "Cause: the offsets in its transactions fall short; they name the next record to read."
        ]
        return [f"{self._input(finding.input)} has its output at {self._output(finding.outputs[0])}; {self._commit(finding)}.", *causes]

    def of_aborted(self, finding: Finding) -> list[str]:
        what = f"{self._input(finding.input)} is of an aborted transaction, and has an output: {self._output(finding.outputs[0])}."
        return [what, "Cause: the program reads what is not committed; its consumer needs isolation.level=read_committed."]

    def reordered(self, finding: Finding) -> list[str]:
        assert finding.other
        early, late = finding.outputs
        causes = []
        if early.producer < 0:
            causes = ["The producer is not idempotent, so its own retries can change the order too (enable.idempotence)."]
        elif (early.producer, early.epoch) == (late.producer, late.epoch):
            causes = ["Cause: one idempotent producer wrote both, so the program itself handed them over in this order."]
        what = f"{self._input(finding.input)} follows input {finding.other.id}, but its output stands before that one's"
        return [f"{what}: {self._output(early)}, then {self._output(late)}.", *causes]

    def ahead(self, finding: Finding) -> list[str]:
        what = f"For {self._input(finding.input)} {self._commit(finding)}; its output came later: {self._output(finding.outputs[0])}."
        return [what, *self._by_the_clock]

    def stuck(self, finding: Finding) -> list[str]:
        what = f"{self._input(finding.input)}, written at {self._at(finding.input.time_ms)}, has no output and was not committed."
        waited = f"The cluster was whole, and the program made no progress for {seconds(self.evidence.waited_s)}."
        ends = self.happenings.ends
        return [f"{what} {waited}", *([f"It ended {count(len(ends), 'time')} by itself."] if ends else []), *self.shared_ids]

    def _no_transaction(self, output: Output) -> list[str]:
        if output.fate == "plain":
            return ["Cause: there is no transaction around output and offset, so whatever comes between the two parts them."]
        if not self.evidence.offsets_in_transactions:
            return ["Cause: the outputs are in transactions, but the offsets are committed outside of them (sendOffsetsToTransaction)."]
        return []

    @cached_property
    def _ahead(self) -> int:
        return sum(1 for _ in checks.ahead(self.evidence))

    @cached_property
    def _by_the_clock(self) -> list[str]:
        plain = ([c.time_ms for c in commits if c.producer < 0] for commits in self.evidence.commits_of.values())
        gaps = [b - a for times in plain for a, b in itertools.pairwise(times)]
        period = statistics.median_low(gaps) if len(gaps) >= 10 else 0
        if period < PERIOD_MIN_MS or sum(abs(gap - period) < period / 10 for gap in gaps) < len(gaps) / 2:
            return []
        return [f"Offsets are committed by the clock, every {period / 1000:.1f} s, as automatic commits are (enable.auto.commit)."]

    @cached_property
    def shared_ids(self) -> list[str]:
        """All instances that were given partitions had one id. With a single partition it may be that partition's own."""
        evidence, names = self.evidence, set(self.evidence.transactional_ids.values()) - {FEED_ID}
        if len(names) != 1 or len(evidence.members) < 2 or len(evidence.commits_of) < 2 or not self.happenings.ends:
            return []
        instances = " and ".join(map(str, evidence.members))
        return [f"Instances {instances} share the transactional id {names.pop()}, so each fences the other when it starts."]
