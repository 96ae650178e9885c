"""Decides the verdict on an application from its checked copies, and combines it with the cluster's verdict."""

import copy
import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Literal, NamedTuple, cast

from ordeal import verdict_document
from ordeal.app.checking import coverage, properties, step_results
from ordeal.app.checking.copy_checks import FAULT_INDEPENDENT, CheckedCopy, Result
from ordeal.app.checking.disruptions import Disruptions, Row, summary
from ordeal.app.checking.properties import ALWAYS_REQUIRED, DUPLICATED, DUPLICATED_IN_SINK, LOST, REORDERED, Property
from ordeal.app.declared import guarantees
from ordeal.app.declared.declaration import PROMISES, SINK
from ordeal.app.logs import VISIBLE
from ordeal.app.recorded.evidence import Evidence
from ordeal.tail import Tail
from ordeal.terminal import count
from ordeal.testbed.app_hosts import with_instance_names
from ordeal.testbed.events import NemesisEvent
from ordeal.verdict_document import AppCounts, AppStep, Verdict, Violation

EPISODES_MAX = 3  # reported per property
CLUSTER_LOSSES = ("lost-write", "vanished-read", "inconsistent-offsets")  # after any of these, even if allowed, no application is blamed
LOSSES, DUPLICATES = {LOST, properties.STATE_LOW}, {DUPLICATED, DUPLICATED_IN_SINK, properties.STATE_HIGH}
OF_ANY_GUARANTEE = (*LOSSES, *DUPLICATES, *ALWAYS_REQUIRED)  # a trial without --promise can fail by these
ALONE = "add --app-set copies=1"
NO_FAULT = "no fault was injected while the application was processing records"
NO_KILL = "no instance was killed while it was processing records, so its recovery from its own state was not tested"


class Assessment:
    """Decides the verdict of a trial with an application. `cluster_verdict` is the checker's verdict on the cluster."""

    def __init__(self, copies: Sequence[CheckedCopy], wants_faults: bool, cluster_verdict: str = "pass"):
        """The first copy has the trial's settings."""
        self.copies, self.cluster_verdict = copies, cluster_verdict
        self.evidence = evidence = copies[0].evidence
        self.faults = [fault for one in copies for fault in one.disruptions.faults]
        self.exits = sum(len(one.disruptions.exits) for one in copies)
        self.inputs = sum(len(one.evidence.visible_inputs) for one in copies)
        self.faults_in_processing = sum(one.faults_in_processing for one in copies)
        self.untested = []
        if wants_faults and not self.faults_in_processing:
            self.untested = [NO_FAULT]
        elif wants_faults and evidence.checkpoints and not any(one.was_stopped_at_work for one in copies):
            self.untested = [NO_KILL]
        self.results = [self._joined(of) for of in properties.ALL if any(of in one.results for one in copies)]
        self.is_order_refuted = any(one.is_order_refuted for one in copies)
        self.upheld = [promise for promise in PROMISES if self._is_upheld(promise)]
        self.promise = evidence.promise or next(iter(self.upheld), "")
        self.required = [result for result in self.results if self._is_required(result.of)]
        self.violated = [] if evidence.cluster_doubts else [result for result in self.required if result.findings]
        needed = [one for one in self.results if one in self.required or (not evidence.promise and one.of in OF_ANY_GUARANTEE)]
        doubts = [_of_copy(one, doubt) for one in copies for doubt in (*one.evidence.cluster_doubts, *one.evidence.doubts)]
        doubts += [doubt for result in needed for doubt in result.doubts]
        for one in copies:
            doubts += [
                _of_copy(one, doubt) for doubt in coverage.doubts_of_matching(one.evidence) + coverage.doubts_of_values(one.evidence)
            ]
        self.doubts = list(dict.fromkeys(doubts + self.untested))
        self.inconclusive = bool(self.doubts) or not self.promise

    @property
    def verdict(self) -> verdict_document.Outcome:
        if self.violated or self.cluster_verdict == "fail":
            return "fail"
        return "unknown" if self.inconclusive or self.cluster_verdict != "pass" else "pass"

    def _joined(self, of: Property) -> Result:
        """A finding does not count if the cluster of another copy, or state that the copies share, may have caused it."""
        each = [(one, one.results[of]) for one in self.copies if of in one.results]
        if all(result.absent for _, result in each):
            return each[0][1]
        findings = [finding for one, result in each if not (one.name and one.evidence.cluster_doubts) for finding in result.findings]
        doubts = [_of_copy(one, doubt) for one, result in each for doubt in result.doubts]
        doubts += [_of_copy(one, doubt) for one in self.copies[1:] for doubt in one.evidence.cluster_doubts]
        if sharing := self.evidence.sharing:
            earlier = [one for one in findings if not one.copy and one.to_ms < sharing.from_ms and of not in properties.OF_RECOVERY]
            if len(earlier) < len(findings):
                doubts.insert(0, f"an anomaly occurred, but its copies may share state, because {sharing.sign} ({ALONE})")
            findings = earlier
        return Result(of, "", findings, doubts + ([] if of in FAULT_INDEPENDENT else self.untested))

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

    def sentence(self) -> str:
        under = f"for {self.inputs:,} inputs under {summary(self.faults)}"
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
        strongest = f"the strongest guarantee that the application upheld is {self.promise}{' (and at-most-once)' if both else ''}"
        return f"{found}{strongest}, {under}{unchecked}"

    def _doubts_of_exactly_once(self) -> list[str]:
        """Returns why exactly-once is unknown, unless it is violated or the application has only a sink."""
        parts = [one for one in self.results if PROMISES[0] in one.of.guarantees and one.of is not REORDERED]
        if coverage.no_topic(self.evidence) or any(one.findings for one in parts):
            return []
        return [doubt for one in parts for doubt in one.doubts if doubt not in self.doubts]

    def notes(self) -> list[str]:
        evidence, notes = self.evidence, step_results.notes([run for one in self.copies for run in one.evidence.steps], len(self.copies))
        notes += evidence.notes + _distinct([note for one in self.copies[1:] for note in one.evidence.notes], evidence.notes)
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
        if self.exits:
            notes.append(f"the application exited unexpectedly {count(self.exits, 'time')} and was restarted")
        if evidence.sign_of_state and not evidence.states and not evidence.windows:
            notes.append(
                f"the application keeps state ({evidence.sign_of_state}), but no value that depends on it was checked (--app-state)"
            )
        if unchecked := max((state.unchecked_keys for state in evidence.states), default=0):
            notes.append(f"the state of {count(unchecked, 'key')} was not checked to its end, because it is not known which inputs count")
        if not evidence.steps and (messages := self.copies[0].disruptions.messages_at_kills()):
            notes.append(f"an instance was killed before each of these messages had arrived: {', '.join(dict.fromkeys(messages))}")
        notes += _distinct([note for one in self.copies for note in one.explainer.shared_ids])
        if 2 * self.faults_in_processing < len(self.faults):
            session = f"; after a kill, its consumer group waits for the session timeout of {evidence.session_timeout_ms / 1000:g} s"
            notes.append(
                f"only {self.faults_in_processing} of {len(self.faults)} faults were injected "
                "while the application was processing records" + (session if evidence.session_timeout_ms > 15_000 else "")
            )
        return notes + [f"inferred: {text}" for text in evidence.proposed]

    def row(self, result: Result) -> verdict_document.Property:
        of, promised = result.of, result in self.required
        why = (
            f"part of {self.promise}"
            if promised and self.promise
            else "not part of any guarantee"
            if not of.guarantees
            else "not requested"
        )
        status: verdict_document.Status | Literal["held"]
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

    def episodes(self, result: Result) -> list[Violation]:
        """Of equally helpful episodes, those of the first copy come first, because the report has their timeline."""
        found = sorted((episode for one in self.copies for episode in one.episodes(result)), key=lambda episode: episode.rank)
        return [episode.row(result in self.violated) for episode in found[:EPISODES_MAX]]

    def step_rows(self) -> list[AppStep]:
        violated, rows = [result.of for result in self.violated], []
        for one in self.copies:
            findings = {result.of: one.own(result) for result in self.results if result.of not in FAULT_INDEPENDENT}
            rows += [row | {"copy": one.name} if one.name else row for row in one.steps.rows(findings, violated)]
        if len(self.copies) > 1:
            began_ms = {run.name: run.from_ms for one in self.copies for run in one.evidence.steps}
            rows.sort(key=lambda row: (not began_ms[row["name"]], began_ms[row["name"]]))
        return rows

    def counts(self) -> AppCounts:
        evidence, found = self.evidence, {result.of: result.inputs for result in self.results}
        each = [one.evidence for one in self.copies]
        return {
            "inputs": self.inputs,
            "outputs": sum(output.outcome in VISIBLE for one in each for output in one.outputs),
            "outputs_aborted": sum(output.outcome == "aborted" for one in each for output in one.outputs),
            "commits": sum(len(one.commits) for one in each),
            "lost": found[LOST],
            "doubled": found[DUPLICATED] + found[DUPLICATED_IN_SINK],
            "reordered": found[REORDERED],
            "ends": self.exits,
            "copies": len(each),
            "faults": len(self.faults),
            "faults_at_work": self.faults_in_processing,
            "recovery_s": round(max(one.recovery_s for one in each), 1) if all(one.recovery == "recovered" for one in each) else None,
            "promise": evidence.promise or None,
            "kept": [] if evidence.cluster_doubts else self.upheld,
        }


def _of_copy(one: CheckedCopy, doubt: str) -> str:
    return f"in {one.name}, {doubt}" if one.name else doubt


def _distinct(notes: list[str], known: Sequence[str] = ()) -> list[str]:
    """Leaves out the notes that differ from an earlier or a known one only in their numbers."""
    first = {re.sub(r"\d[\d,.]*", "", note): note for note in reversed([*known, *notes])}
    return [note for note in dict.fromkeys(notes) if note in first.values() and note not in known]


class Recorded(NamedTuple):
    """One copy of the application, with the checker's results for its cluster."""

    evidence: Evidence
    cluster: Verdict
    aggregates: Row


def combine(directory: Path, first: Recorded, others: Mapping[str, Recorded], promise: str | None) -> tuple[Verdict, Row]:
    """Returns the checker's verdict and aggregates with the application's results added. It writes no file."""
    verdict, aggregates = copy.deepcopy(first.cluster), copy.deepcopy(first.aggregates)
    trial = json.loads((directory / "trial.json").read_bytes())
    requires_order = guarantees.ORDERED in guarantees.names_in(promise or trial.get("promises"))
    copies = []
    for name, one in {"": first, **others}.items():
        evidence = replace(one.evidence, promise=guarantees.for_check(promise, one.evidence.promise), repetition=first.evidence.repetition)
        evidence.doubts, evidence.cluster_doubts = list(evidence.doubts), evidence.cluster_doubts + _doubts_of_cluster(one.cluster)
        evidence.infers_order &= not requires_order
        if name and one.cluster["verdict"] == "unknown":
            evidence.doubts.append(f"the check of the cluster is incomplete: {one.cluster['sentence']}")
        if not name and guarantees.of_application(promise) == "effectively-once" and SINK not in evidence.destinations:
            evidence.doubts.append("effectively-once applies to a sink, and this trial had no sink")
        events = cast(list[NemesisEvent], Tail(directory / name / "faults.jsonl").read())
        copies.append(CheckedCopy(evidence, Disruptions(one.aggregates, events), name))
    assessment = Assessment(copies, bool(trial.get("min_faults") or aggregates.get("faults")), verdict["verdict"])
    _merge(verdict, assessment)
    _add_series(aggregates, copies[0])
    return verdict, aggregates


def _doubts_of_cluster(verdict: Verdict) -> list[str]:
    if verdict["verdict"] == "fail":
        return ["the cluster violated one of its guarantees"]
    seen = [row["name"] for row in verdict["properties"] if row["name"] in CLUSTER_LOSSES and row["count"]]
    return [f"the cluster lost records, which its settings allow ({', '.join(seen)})"] if seen else []


def _merge(verdict: Verdict, assessment: Assessment) -> None:
    verdict["verdict"], verdict["sentence"] = assessment.verdict, _headline(assessment, verdict)
    rows = []
    violations: list[Violation] = []
    for result in assessment.results:
        rows.append(assessment.row(result) | {"first_violation": len(violations) if result.findings else None})
        violations += assessment.episodes(result)
    for row in verdict["properties"]:
        if row["first_violation"] is not None:
            row["first_violation"] += len(violations)
    verdict["properties"], verdict["violations"] = rows + verdict["properties"], violations + verdict["violations"]
    verdict["counts"]["app"] = assessment.counts()
    if steps := assessment.step_rows():
        verdict["app_steps"] = steps
    of_cluster = [reason if reason in verdict["sentence"] else f"the cluster: {reason}" for reason in verdict["reasons"]]
    verdict["reasons"] = [*assessment.doubts, *assessment.notes(), *of_cluster]


def _headline(assessment: Assessment, cluster: Verdict) -> str:
    """Returns a sentence in which each claim names its subject: the application or the cluster."""
    if assessment.cluster_verdict == "fail":
        return f"the cluster violated one of its guarantees, so the application was not checked: {cluster['sentence']}"
    if assessment.cluster_verdict != "pass":
        return f"{assessment.sentence()}; the check of the cluster is incomplete: {cluster['sentence']}"
    if any(row.get("by_client") for row in cluster["properties"]):  # only the checker's sentence names the library and its anomalies
        return f"{assessment.sentence()}; in the check of the cluster, {cluster['sentence']}"
    return assessment.sentence() + ("; the cluster violated no guarantee" if assessment.verdict == "pass" else "")


def _add_series(aggregates: Row, first: CheckedCopy) -> None:
    evidence, t0, bucket = first.evidence, aggregates["t0_ns"], aggregates["bucket_ns"]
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
    aggregates["lanes"]["instances"] = first.disruptions.lanes()
    for fault in aggregates["faults"]:
        if isinstance(fault.get("resolved"), str):
            fault["resolved"] = with_instance_names(fault["resolved"])
