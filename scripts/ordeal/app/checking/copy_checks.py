"""Checks one copy of an application, and explains its findings. assessment.py decides the verdict from all copies."""

import bisect
import itertools
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from functools import partial
from typing import NamedTuple

from ordeal.app.checking import offset_evidence, properties
from ordeal.app.checking.causes import STOPS, Causes
from ordeal.app.checking.checks import Finding
from ordeal.app.checking.disruptions import Disruption, Disruptions
from ordeal.app.checking.explanations import Explainer, Explanation
from ordeal.app.checking.properties import AHEAD, DUPLICATED, DUPLICATED_IN_SINK, LOST, OF_ABORTED, OF_RECOVERY, WITHOUT_COMMIT, Property
from ordeal.app.checking.step_results import StepResults
from ordeal.app.checking.wire_causes import Suspected
from ordeal.app.declared import guarantees
from ordeal.app.recorded.evidence import Evidence
from ordeal.terminal import count
from ordeal.verdict_document import Violation

EPISODE_GAP_MS = 1500  # findings that are closer together belong to one episode
AROUND_NS = (500 * 10**6, 2 * 10**9)  # how long before and after a finding a fault is reported with it
# The application counts as processing records at a fault if it wrote an output, or else committed an offset, this recently.
RECENT_OUTPUT_MS, RECENT_COMMIT_MS = 1500, 6000
FAULT_INDEPENDENT = (WITHOUT_COMMIT, OF_ABORTED, AHEAD)  # these can be violated without a fault


@dataclass
class Result:
    of: Property
    absent: str  # why there is nothing to check, which leaves the guarantee intact
    findings: list[Finding]
    doubts: list[str]  # why a violation could have gone unnoticed

    @property
    def inputs(self) -> int:
        return len({(finding.copy, finding.subject) for finding in self.findings})

    @property
    def description(self) -> str:
        stages = sorted({finding.stage for finding in self.findings} - {""})
        return f"{count(self.inputs, self.of.unit)} {self.of.violation}" + (f" by {' and '.join(stages)}" if stages else "")


class Episode(NamedTuple):
    """Findings that are close together."""

    rank: tuple[tuple[bool, bool], bool]  # an episode helps more if its cause is known, or if one step repeats it
    row: Callable[[bool], Violation]  # its argument says whether the property is violated


class CheckedCopy:
    def __init__(self, evidence: Evidence, disruptions: Disruptions, name: str = ""):
        """`name` is the directory of the copy within the run, and empty for the first copy."""
        if evidence.promise == guarantees.DURABLE:
            evidence = replace(evidence, promise=guarantees.WITHOUT_LOSS, ordered=False)
        self.evidence, self.disruptions, self.name = evidence, disruptions, name
        in_processing = self._faults_in_processing()
        self.faults_in_processing = len(in_processing)
        has_times = evidence.sink_times_ms or any(output.time_ms for output in evidence.outputs)
        # An instance that a fault has stalled in the middle of its work is still processing records.
        stops = [one for one in disruptions.faults if not has_times or any(one.begins_during(other) for other in in_processing)]
        has_kill = any(fault.instances and fault.kind in STOPS and fault.kind != "proc.restart" for fault in stops)
        self.was_stopped_at_work = bool(in_processing and (has_kill or disruptions.exits))
        self.results = {of: self._check(of) for of in properties.ALL if of.listed(evidence)}
        causes = Causes(evidence, disruptions, *(self.results[of].findings for of in (LOST, AHEAD, WITHOUT_COMMIT)))
        self.explainer, self.steps = Explainer(evidence, disruptions, causes), StepResults(causes)
        self.is_order_refuted = evidence.infers_order and causes.reordered_before_faults > 0

    def _check(self, of: Property) -> Result:
        if reason := offset_evidence.missing(of, self.evidence):
            return Result(of, "", [], [reason])
        if absent := of.absent(self.evidence):
            return Result(of, absent, [], [])
        findings = (replace(one, copy=self.name) if self.name else one for one in of.check(self.evidence))
        return Result(of, "", sorted(findings, key=lambda finding: finding.from_ms), of.doubts(self.evidence))

    def _faults_in_processing(self) -> list[Disruption]:
        """If there are neither output times nor commits, only the end of the warm-up shows that the application was processing."""
        evidence = self.evidence
        written = [output.time_ms for output in evidence.outputs if output.time_ms] + evidence.sink_times_ms
        others = [evidence.faults_from_ms] if evidence.checkpoints else [commit.time_ms for commit in evidence.commits]
        times = sorted(map(evidence.monotonic_ns, written or others))
        within_ns = (RECENT_OUTPUT_MS if written else RECENT_COMMIT_MS) * 10**6
        return [one for one in self.disruptions.faults if bisect.bisect(times, one.from_ns) > bisect.bisect(times, one.from_ns - within_ns)]

    def own(self, result: Result) -> list[Finding]:
        return [one for one in result.findings if one.copy == self.name]

    def episodes(self, result: Result) -> Iterator[Episode]:
        groups: list[list[Finding]] = []
        for finding in self.own(result):
            if not groups or self._are_apart(result.of, groups[-1][-1], finding):
                groups.append([])
            groups[-1].append(finding)
        for group in groups:
            first, explanation = self._explain(result.of, group)
            rank = explanation.uncertainty, not self.steps.step_of(result.of, first)
            yield Episode(rank, partial(self._episode, replace(result, findings=group), first, explanation))

    def _are_apart(self, of: Property, earlier: Finding, later: Finding) -> bool:
        if of in (*FAULT_INDEPENDENT, *OF_RECOVERY):
            return earlier.absence != later.absence or earlier.stall is not later.stall
        return later.from_ms - earlier.from_ms > EPISODE_GAP_MS or self.steps.step_of(of, earlier) != self.steps.step_of(of, later)

    def _explain(self, of: Property, group: list[Finding]) -> tuple[Finding, Explanation]:
        # The last duplicate of an episode lies nearest to what interrupted the application.
        ends = [group[-1], group[0]] if of in (DUPLICATED, DUPLICATED_IN_SINK) else [group[0]]
        if of is LOST:  # a failed write explains only the records that were in it
            hit = set(itertools.chain(*self.evidence.hit_inputs.values()))
            ends += [one for one in group if one.input.id in hit][:1]
        return min(((finding, of.explain(self.explainer, finding)) for finding in ends), key=lambda pair: pair[1].uncertainty)

    def _episode(self, episode: Result, first: Finding, explanation: Explanation, violated: bool) -> Violation:
        from_ns, to_ns = self.evidence.monotonic_ns(first.from_ms), self.evidence.monotonic_ns(max(first.from_ms, first.to_ms))
        with_faults = episode.of not in FAULT_INDEPENDENT and not explanation.regardless_of_faults
        step, again = self.steps.step_of(episode.of, first) if with_faults else None, []
        until_ns = min(from_ns + AROUND_NS[1], self.evidence.monotonic_ns(step.to_ms)) if step else from_ns + AROUND_NS[1]
        then = self.disruptions.during(from_ns - AROUND_NS[0], until_ns) if with_faults else []
        if with_faults and not then and episode.of in (DUPLICATED, DUPLICATED_IN_SINK, *properties.OF_STATE):
            then = self.disruptions.during(from_ns, to_ns)  # a duplicate or a total may be written much later
        done = "; ".join(f"{one.description} at {self.disruptions.moment(one.from_ns)}" for one in then)
        around = [f"Faults at that time: {done}." if then else "No fault was active at that time."] if with_faults else []
        around = [] if first.absence else around  # it is not known when the instance left
        if step:
            around.insert(0, f"Step {step.name}: {f'it began, but was not reached ({step.missed})' if step.missed else step.description}.")
            again = self.steps.advice(episode.of, step)
        is_confirmed = with_faults and self.steps.is_confirmed(episode.of, step)
        is_fact = is_confirmed or not isinstance(explanation.cause, Suspected)
        cause = [f"Cause: {explanation.cause}."] if explanation.cause and is_fact else []
        start = self.disruptions.moment(self.evidence.monotonic_ns(episode.findings[0].from_ms))
        where = [f"This happened in another copy of the application, whose files are in {self.name}."] if self.name else []
        row: Violation = {
            "property": episode.of.name,
            "status": "violated" if violated else "allowed",
            "title": f"{episode.description}, starting at {start}",
            "story": [explanation.what[:1].upper() + explanation.what[1:], *around, *cause, *explanation.notes, *where, *again],
            "step": step.name if step else None,
            "confirmed": is_confirmed,
            "cause": explanation.cause if cause else None,
            "inputs": [finding.input.id for finding in episode.findings[:100] if not finding.absence],
            "operations": [],
            "records": [],
            "faults": [one.fault for one in then if one.fault and not self.name],
            "trace": [],
            "from_ns": from_ns,
            "to_ns": to_ns,
        }
        return row | {"copy": self.name} if self.name else row
