"""Checks an application's evidence and combines the result with the cluster's verdict."""

import bisect
import copy
import itertools
import json
from dataclasses import dataclass, replace
from pathlib import Path

from ordeal.app.checking import coverage, offset_evidence, properties
from ordeal.app.checking.causes import STOPS, Causes
from ordeal.app.checking.checks import Finding
from ordeal.app.checking.disruptions import Disruption, Disruptions, Row
from ordeal.app.checking.explanations import Explainer, Explanation
from ordeal.app.checking.properties import (
    AHEAD,
    ALWAYS_REQUIRED,
    DUPLICATED,
    DUPLICATED_IN_SINK,
    LOST,
    OF_ABORTED,
    OF_RECOVERY,
    REORDERED,
    WITHOUT_COMMIT,
    Property,
)
from ordeal.app.checking.step_results import StepResults
from ordeal.app.checking.wire_causes import Suspected
from ordeal.app.declared import guarantees
from ordeal.app.declared.declaration import PROMISES, SINK
from ordeal.app.logs import VISIBLE
from ordeal.app.recorded.evidence import Evidence
from ordeal.tail import Tail
from ordeal.terminal import count
from ordeal.testbed.app_hosts import with_instance_names

EPISODES_MAX = 3  # reported per property
EPISODE_GAP_MS = 1500  # findings that are closer together belong to one episode
AROUND_NS = (500 * 10**6, 2 * 10**9)  # how long before and after a finding a fault is reported with it
# The application counts as processing records at a fault if it wrote an output, or else committed an offset, this recently.
RECENT_OUTPUT_MS, RECENT_COMMIT_MS = 1500, 6000
CLUSTER_LOSSES = ("lost-write", "vanished-read", "inconsistent-offsets")  # after any of these, even if allowed, no application is blamed
FAULT_INDEPENDENT = (WITHOUT_COMMIT, OF_ABORTED, AHEAD)  # these can be violated without a fault
LOSSES, DUPLICATES = {LOST, properties.STATE_LOW}, {DUPLICATED, DUPLICATED_IN_SINK, properties.STATE_HIGH}
OF_ANY_GUARANTEE = (*LOSSES, *DUPLICATES, *ALWAYS_REQUIRED)  # a trial without --promise can fail by these
NO_FAULT = "no fault was injected while the application was processing records"
NO_KILL = "no instance was killed while it was processing records, so its recovery from its own state was not tested"


@dataclass
class Result:
    of: Property
    absent: str  # why there is nothing to check, which leaves the guarantee intact
    findings: list[Finding]
    doubts: list[str]  # why a violation could have gone unnoticed

    @property
    def inputs(self) -> int:
        return len({finding.subject for finding in self.findings})

    @property
    def description(self) -> str:
        stages = sorted({finding.stage for finding in self.findings} - {""})
        return f"{count(self.inputs, self.of.unit)} {self.of.violation}" + f" by {' and '.join(stages)}" * bool(stages)


class Assessment:
    """Decides the verdict of a trial with an application. `cluster_verdict` is the checker's verdict on the cluster."""

    def __init__(self, evidence: Evidence, disruptions: Disruptions, wants_faults: bool, cluster_verdict: str = "pass"):
        if evidence.promise == guarantees.DURABLE:
            evidence = replace(evidence, promise=guarantees.WITHOUT_LOSS, ordered=False)
        self.evidence, self.disruptions, self.cluster_verdict = evidence, disruptions, cluster_verdict
        in_processing = self._faults_in_processing()
        self.faults_in_processing = len(in_processing)
        self.untested = [NO_FAULT] if wants_faults and not in_processing else []
        has_times = evidence.sink_times_ms or any(output.time_ms for output in evidence.outputs)
        # An instance that a fault has stalled in the middle of its work is still processing records.
        stops = [one for one in disruptions.faults if not has_times or any(one.begins_during(other) for other in in_processing)]
        stopped = disruptions.exits or any(fault.instances and fault.kind in STOPS and fault.kind != "proc.restart" for fault in stops)
        self.untested += [NO_KILL] if evidence.checkpoints and wants_faults and in_processing and not stopped else []
        self.results = [self._check(one) for one in properties.ALL if one.listed(evidence)]
        findings = {result.of: result.findings for result in self.results}
        causes = Causes(evidence, disruptions, findings[LOST], findings[AHEAD], findings[WITHOUT_COMMIT])
        self.explainer, self.steps = Explainer(evidence, disruptions, causes), StepResults(causes)
        self.is_order_refuted = evidence.infers_order and causes.reordered_before_faults > 0
        self.upheld = [promise for promise in PROMISES if self._is_upheld(promise)]
        self.promise = evidence.promise or next(iter(self.upheld), "")
        self.required = [result for result in self.results if self._is_required(result.of)]
        self.violated = [] if evidence.cluster_doubts else [result for result in self.required if result.findings]
        needed = [one for one in self.results if one in self.required or (not evidence.promise and one.of in OF_ANY_GUARANTEE)]
        doubts = [*evidence.cluster_doubts, *evidence.doubts, *(doubt for result in needed for doubt in result.doubts)]
        doubts += coverage.doubts_of_matching(evidence) + coverage.doubts_of_values(evidence) + self.untested
        self.doubts = list(dict.fromkeys(doubts))
        self.inconclusive = bool(self.doubts) or not self.promise

    @property
    def verdict(self) -> str:
        if self.violated or self.cluster_verdict == "fail":
            return "fail"
        return "unknown" if self.inconclusive or self.cluster_verdict != "pass" else "pass"

    def _check(self, of: Property) -> Result:
        if reason := offset_evidence.missing(of, self.evidence):
            return Result(of, "", [], [reason])
        if absent := of.absent(self.evidence):
            return Result(of, absent, [], [])
        findings = sorted(of.check(self.evidence), key=lambda finding: finding.from_ms)
        return Result(of, "", findings, of.doubts(self.evidence) + ([] if of in FAULT_INDEPENDENT else self.untested))

    def _is_upheld(self, promise: str) -> bool:
        if promise == "effectively-once" and SINK not in self.evidence.destinations:
            return False
        parts = [result for result in self.results if promise in result.of.guarantees and result.of not in (REORDERED, *ALWAYS_REQUIRED)]
        return not any(result.findings or result.doubts for result in parts)

    def _is_required(self, of: Property) -> bool:
        if of is REORDERED:
            return bool(self.evidence.promise) and self.evidence.ordered and not self.is_order_refuted
        if self.promise:
            return self.promise in of.guarantees
        # No guarantee was requested and none was upheld. Only what every guarantee forbids is a violation.
        found = {result.of for result in self.results if result.findings}
        return of in ALWAYS_REQUIRED or (of in LOSSES | DUPLICATES and bool(found & LOSSES) and bool(found & DUPLICATES))

    def _faults_in_processing(self) -> list[Disruption]:
        """If there are neither output times nor commits, only the end of the warm-up shows that the application was processing."""
        evidence = self.evidence
        written = [output.time_ms for output in evidence.outputs if output.time_ms] + evidence.sink_times_ms
        others = [evidence.faults_from_ms] if evidence.checkpoints else [commit.time_ms for commit in evidence.commits]
        times = sorted(map(evidence.monotonic_ns, written or others))
        within_ns = (RECENT_OUTPUT_MS if written else RECENT_COMMIT_MS) * 10**6
        return [one for one in self.disruptions.faults if bisect.bisect(times, one.from_ns) > bisect.bisect(times, one.from_ns - within_ns)]

    def sentence(self) -> str:
        under = f"for {len(self.evidence.visible_inputs):,} inputs under {self.disruptions.summary()}"
        if self.violated:
            what = f"violated {self.evidence.promise}" if self.evidence.promise else "upheld no delivery guarantee"
            if self.promise in self.upheld and [result.of for result in self.violated] == [REORDERED] and not self.doubts:
                what = f"upheld {self.promise}, but violated key order"
            return f"the application {what}: {'; '.join(result.description for result in self.violated)}"
        if self.inconclusive:
            requested = f" for {self.evidence.promise}" if self.evidence.promise else ""
            return f"the application could not be checked{requested}: {'; '.join(self.doubts[:2])}"
        if self.evidence.promise:
            return f"the application upheld {self.promise} {under}"
        both = self.promise == "at-least-once" and "at-most-once" in self.upheld
        unchecked = " (exactly-once was not checked)" if self._doubts_of_exactly_once() else ""
        found = "".join(f"{result.description}; " for result in self.results if result.findings and result.of in (*LOSSES, REORDERED))
        strongest = f"the strongest guarantee that the application upheld is {self.promise}{' (and at-most-once)' * both}"
        return f"{found}{strongest}, {under}{unchecked}"

    def _doubts_of_exactly_once(self) -> list[str]:
        """Returns why exactly-once is unknown, unless it is violated or the application has only a sink."""
        parts = [one for one in self.results if PROMISES[0] in one.of.guarantees and one.of is not REORDERED]
        if coverage.no_topic(self.evidence) or any(one.findings for one in parts):
            return []
        return [doubt for one in parts for doubt in one.doubts if doubt not in self.doubts]

    def notes(self) -> list[str]:
        evidence, notes = self.evidence, [*self.steps.notes(), *self.evidence.notes]
        notes += [f"the application writes with acks={acks}, which can lose outputs" for acks in evidence.acks if acks >= 0]
        if not evidence.promise:
            seen = [result for result in self.results if result.findings and result not in self.required and result.of.guarantees]
            for result in seen:
                what = "does not preserve key order" if result.of is REORDERED else f"is not {' or '.join(result.of.guarantees)}"
                notes.append(f"the application {what}: {result.description}")
            if self.verdict == "pass" and any(result.of in LOSSES for result in seen):
                notes.append(
                    "the exit code is 0 because no guarantee was requested; add --promise at-least-once, or at-most-once to accept losses"
                )
            notes += [f"exactly-once was not checked: {doubt}" for doubt in self._doubts_of_exactly_once()[:1]]
        elif self.is_order_refuted and evidence.ordered:
            notes.append("outputs were out of key order even before the first fault, so order is not required (add --promise ordered)")
        notes += [text for text in coverage.copied_markers(evidence) if text not in self.doubts]
        notes += coverage.notes_on_order(evidence) if any(one.of is REORDERED and not one.absent for one in self.required) else []
        if evidence.values or not (evidence.states or evidence.by_content):
            notes.append(coverage.note_on_values(evidence))
        if self.disruptions.exits:
            notes.append(f"the application exited unexpectedly {count(len(self.disruptions.exits), 'time')} and was restarted")
        if evidence.sign_of_state and not evidence.states and not evidence.windows:
            notes.append(
                f"the application keeps state ({evidence.sign_of_state}), but no value that depends on it was checked (--app-state)"
            )
        if unchecked := max((state.unchecked_keys for state in evidence.states), default=0):
            notes.append(f"the state of {count(unchecked, 'key')} was not checked to its end, because it is not known which inputs count")
        if not evidence.steps and (messages := self.disruptions.messages_at_kills()):
            notes.append(f"an instance was killed before each of these messages had arrived: {', '.join(dict.fromkeys(messages))}")
        notes += self.explainer.shared_ids
        if 2 * self.faults_in_processing < len(self.disruptions.faults):
            session = f"; after a kill, its consumer group waits for the session timeout of {evidence.session_timeout_ms / 1000:g} s"
            notes.append(
                f"only {self.faults_in_processing} of {len(self.disruptions.faults)} faults were injected "
                "while the application was processing records" + session * (evidence.session_timeout_ms > 15_000)
            )
        return notes + [f"inferred: {text}" for text in evidence.proposed]

    def row(self, result: Result) -> Row:
        of, promised = result.of, result in self.required
        why = (
            f"part of {self.promise}"
            if promised and self.promise
            else "not part of any guarantee"
            if not of.guarantees
            else "not requested"
        )
        status = "violated" if result in self.violated else "allowed" if result.findings and not promised else "held"
        # The application is not blamed for findings that the cluster may have caused.
        reasons = [result.absent] if result.absent else self.evidence.cluster_doubts + result.doubts
        checked = status != "held" or not reasons
        if not checked:
            why, status = reasons[0], "unknown"
        return {
            "name": of.name,
            "title": of.title,
            "says": of.description,
            "area": properties.AREA,
            "promised": "not-judged" if result.absent else "promised" if promised else "allowed",
            "status": status,
            "checked": checked,
            "count": result.inputs,
            "violated": result.inputs if status == "violated" else 0,
            "why": why,
            "first_violation": None,
        }

    def episodes(self, result: Result) -> list[Row]:
        groups: list[list[Finding]] = []
        for finding in result.findings:
            if not groups or self._are_apart(result.of, groups[-1][-1], finding):
                groups.append([])
            groups[-1].append(finding)
        explained = [(group, *self._explain(result.of, group)) for group in groups]
        # An episode helps more if its cause is known, or if one step repeats it.
        explained.sort(key=lambda episode: (episode[2].uncertainty, not self.steps.step_of(result.of, episode[1])))
        return [
            self._episode(replace(result, findings=group), result in self.violated, finding, explanation)
            for group, finding, explanation in explained[:EPISODES_MAX]
        ]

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

    def _episode(self, part: Result, violated: bool, first: Finding, explanation: Explanation) -> Row:
        from_ns, to_ns = self.evidence.monotonic_ns(first.from_ms), self.evidence.monotonic_ns(max(first.from_ms, first.to_ms))
        with_faults = part.of not in FAULT_INDEPENDENT and not explanation.regardless_of_faults
        step, again = self.steps.step_of(part.of, first) if with_faults else None, []
        until_ns = min(from_ns + AROUND_NS[1], self.evidence.monotonic_ns(step.to_ms)) if step else from_ns + AROUND_NS[1]
        then = self.disruptions.during(from_ns - AROUND_NS[0], until_ns) if with_faults else []
        if with_faults and not then and part.of in (DUPLICATED, DUPLICATED_IN_SINK, *properties.OF_STATE):
            then = self.disruptions.during(from_ns, to_ns)  # a duplicate or a total may be written much later
        done = "; ".join(f"{one.description} at {self.disruptions.moment(one.from_ns)}" for one in then)
        around = [f"Faults at that time: {done}." if then else "No fault was active at that time."] if with_faults else []
        around = [] if first.absence else around  # it is not known when the instance left
        if step:
            around.insert(0, f"Step {step.name}: {f'it began, but was not reached ({step.missed})' if step.missed else step.description}.")
            again = self.steps.advice(part.of, step)
        is_confirmed = with_faults and self.steps.is_confirmed(part.of, step)
        is_fact = is_confirmed or not isinstance(explanation.cause, Suspected)
        cause = [f"Cause: {explanation.cause}."] if explanation.cause and is_fact else []
        return {
            "property": part.of.name,
            "status": "violated" if violated else "allowed",
            "title": f"{part.description}, starting at {self.disruptions.moment(self.evidence.monotonic_ns(part.findings[0].from_ms))}",
            "story": [explanation.what[:1].upper() + explanation.what[1:], *around, *cause, *explanation.notes, *again],
            "step": step.name if step else None,
            "confirmed": is_confirmed,
            "cause": explanation.cause if cause else None,
            "inputs": [finding.input.id for finding in part.findings[:100] if not finding.absence],
            "operations": [],
            "records": [],
            "faults": [one.fault for one in then if one.fault],
            "trace": [],
            "from_ns": from_ns,
            "to_ns": to_ns,
        }

    def counts(self) -> Row:
        evidence, found = self.evidence, {result.of: result.inputs for result in self.results}
        return {
            "inputs": len(evidence.visible_inputs),
            "outputs": sum(output.outcome in VISIBLE for output in evidence.outputs),
            "outputs_aborted": sum(output.outcome == "aborted" for output in evidence.outputs),
            "commits": len(evidence.commits),
            "lost": found[LOST],
            "doubled": found[DUPLICATED] + found[DUPLICATED_IN_SINK],
            "reordered": found[REORDERED],
            "ends": len(self.disruptions.exits),
            "faults_at_work": self.faults_in_processing,
            "recovery_s": round(evidence.recovery_s, 1) if evidence.recovery == "recovered" else None,
            "promise": evidence.promise or None,
            "kept": [] if evidence.cluster_doubts else self.upheld,
        }


def combine(directory: Path, evidence: Evidence, promise: str | None, cluster: Row, aggregates: Row) -> tuple[Row, Row]:
    """Returns the checker's verdict and aggregates with the application's results added. It writes no file."""
    verdict, evidence = copy.deepcopy(cluster), replace(evidence, promise=guarantees.for_check(promise, evidence.promise))
    evidence.doubts, evidence.cluster_doubts = list(evidence.doubts), list(evidence.cluster_doubts)
    aggregates, trial = copy.deepcopy(aggregates), json.loads((directory / "trial.json").read_bytes())
    evidence.infers_order &= guarantees.ORDERED not in guarantees.names_in(promise or trial.get("promises"))
    if guarantees.of_application(promise) == "effectively-once" and SINK not in evidence.destinations:
        evidence.doubts.append("effectively-once applies to a sink, and this trial had no sink")
    if verdict["verdict"] == "fail":
        evidence.cluster_doubts.append("the cluster violated one of its guarantees")
    elif seen := [row["name"] for row in verdict["properties"] if row["name"] in CLUSTER_LOSSES and row["count"]]:
        evidence.cluster_doubts.append(f"the cluster lost records, which its settings allow ({', '.join(seen)})")
    wants_faults = bool(trial.get("min_faults") or aggregates.get("faults"))
    assessment = Assessment(evidence, Disruptions(aggregates, Tail(directory / "faults.jsonl").read()), wants_faults, cluster["verdict"])
    _merge(verdict, assessment)
    _add_series(aggregates, assessment)
    return verdict, aggregates


def _merge(verdict: Row, assessment: Assessment) -> None:
    verdict["verdict"], verdict["sentence"] = assessment.verdict, _headline(assessment, verdict)
    rows = []
    violations: list[Row] = []
    for result in assessment.results:
        rows.append(assessment.row(result) | {"first_violation": len(violations) if result.findings else None})
        violations += assessment.episodes(result)
    for row in verdict["properties"]:
        if row["first_violation"] is not None:
            row["first_violation"] += len(violations)
    verdict["properties"], verdict["violations"] = rows + verdict["properties"], violations + verdict["violations"]
    verdict["counts"]["app"] = assessment.counts()
    if assessment.evidence.steps:
        findings = {result.of: result.findings for result in assessment.results if result.of not in FAULT_INDEPENDENT}
        verdict["app_steps"] = assessment.steps.rows(findings, [result.of for result in assessment.violated])
    of_cluster = [reason if reason in verdict["sentence"] else f"the cluster: {reason}" for reason in verdict["reasons"]]
    verdict["reasons"] = [*assessment.doubts, *assessment.notes(), *of_cluster]


def _headline(assessment: Assessment, cluster: Row) -> str:
    """Returns a sentence in which each claim names its subject: the application or the cluster."""
    if assessment.cluster_verdict == "fail":
        return f"the cluster violated one of its guarantees, so the application was not checked: {cluster['sentence']}"
    if assessment.cluster_verdict != "pass":
        return f"{assessment.sentence()}; the check of the cluster is incomplete: {cluster['sentence']}"
    if any(row.get("by_client") for row in cluster["properties"]):  # only the checker's sentence names the library and its anomalies
        return f"{assessment.sentence()}; in the check of the cluster, {cluster['sentence']}"
    return assessment.sentence() + ("; the cluster violated no guarantee" if assessment.verdict == "pass" else "")


def _add_series(aggregates: Row, assessment: Assessment) -> None:
    evidence, t0, bucket = assessment.evidence, aggregates["t0_ns"], aggregates["bucket_ns"]
    series = {
        "app_input": [one.time_ms for one in evidence.visible_inputs],
        "app_output": [output.time_ms for output in evidence.outputs if output.outcome in VISIBLE],
        "app_aborted": [output.time_ms for output in evidence.outputs if output.outcome == "aborted"],
        "app_commit": [commit.time_ms for commit in evidence.commits],
    }
    for name, times in series.items():
        counts = aggregates["series"][name] = [0] * len(aggregates["series"]["send_ok"])
        for at in ((evidence.monotonic_ns(time_ms) - t0) // bucket for time_ms in times):
            if 0 <= at < len(counts):
                counts[at] += 1
    aggregates["lanes"]["instances"] = assessment.disruptions.lanes()
    for fault in aggregates["faults"]:
        if isinstance(fault.get("resolved"), str):
            fault["resolved"] = with_instance_names(fault["resolved"])
