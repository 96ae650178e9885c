"""Checks a program's evidence, and combines the result with the cluster's verdict."""

import bisect
import copy
import json
from dataclasses import dataclass, replace
from pathlib import Path

from ordeal.app import coverage, properties
from ordeal.app.checks import Finding
from ordeal.app.declaration import PROMISES, SINK
from ordeal.app.evidence import Evidence
from ordeal.app.happenings import Happenings, Row, in_its_terms
from ordeal.app.logs import THERE
from ordeal.app.properties import AHEAD, DOUBLED, DOUBLED_IN_SINK, LOST, OF_ABORTED, REORDERED, STUCK, WITHOUT_COMMIT, Property
from ordeal.app.stories import Stories, Story
from ordeal.tail import Tail
from ordeal.terminal import count

STORIES = 3  # of a property
APART_MS = 1500  # findings nearer to one another are one episode
AROUND_NS = (500 * 10**6, 2 * 10**9)  # before and after a finding, for what was done then
# A fault meets a program at work if that has written within the first of these; or committed within the second, if it writes no topic.
AT_WORK_MS = (1500, 6000)
OF_THE_CLUSTER = ("lost-write", "vanished-read", "inconsistent-offsets")  # where these are seen, allowed or not, no program is accused
HABITS = (WITHOUT_COMMIT, OF_ABORTED, AHEAD)  # they need no fault
OF_ANY_GUARANTEE = (LOST, DOUBLED, DOUBLED_IN_SINK, STUCK)  # a trial without --promise can fail by these
NO_FAULT = "no fault was injected while the program was processing records"


@dataclass
class Outcome:
    of: Property
    absent: str  # why there is nothing to check, which leaves the guarantee intact
    findings: list[Finding]
    doubts: list[str]  # why a violation could have gone unnoticed

    @property
    def inputs(self) -> int:
        return len({finding.input.id for finding in self.findings})

    @property
    def words(self) -> str:
        return f"{count(self.inputs, 'input')} {self.of.broken}"


class Judgement:
    def __init__(self, evidence: Evidence, happenings: Happenings, wants_faults: bool):
        self.evidence, self.happenings, self.stories = evidence, happenings, Stories(evidence, happenings)
        self.at_work = self._faults_at_work()
        self.untested = [NO_FAULT] if wants_faults and not self.at_work else []
        self.outcomes = [self._outcome(one) for one in properties.ALL]
        self.kept = [promise for promise in PROMISES if self._kept(promise)]
        self.promise = evidence.promise or next(iter(self.kept), "")
        self.promised = [outcome for outcome in self.outcomes if self._is_promised(outcome.of)]
        self.broken = [] if evidence.cluster_doubts else [outcome for outcome in self.promised if outcome.findings]
        needed = [one for one in self.outcomes if one in self.promised or (not evidence.promise and one.of in OF_ANY_GUARANTEE)]
        doubts = [*evidence.cluster_doubts, *evidence.doubts, *(doubt for outcome in needed for doubt in outcome.doubts)]
        doubts += coverage.doubts_of_matching(evidence) + self.untested
        self.doubts = list(dict.fromkeys(doubts))
        self.verdict = "fail" if self.broken else "unknown" if self.doubts or not self.promise else "pass"

    def _outcome(self, of: Property) -> Outcome:
        if absent := of.absent(self.evidence):
            return Outcome(of, absent, [], [])
        findings = sorted(of.check(self.evidence), key=lambda finding: finding.from_ms)
        return Outcome(of, "", findings, of.doubts(self.evidence) + ([] if of in HABITS else self.untested))

    def _kept(self, promise: str) -> bool:
        if promise == "effectively-once" and SINK not in self.evidence.destinations:
            return False
        asked = [outcome for outcome in self.outcomes if promise in outcome.of.promises and outcome.of not in (REORDERED, STUCK)]
        return not any(outcome.findings or outcome.doubts for outcome in asked)

    def _is_promised(self, of: Property) -> bool:
        if of is REORDERED:
            return bool(self.evidence.promise) and self.evidence.ordered
        if self.promise:
            return self.promise in of.promises
        found = {outcome.of for outcome in self.outcomes if outcome.findings}  # no promise is left: wrong under any of them?
        return of is STUCK or (of in (LOST, DOUBLED, DOUBLED_IN_SINK) and LOST in found and bool(found & {DOUBLED, DOUBLED_IN_SINK}))

    def _faults_at_work(self) -> int:
        written = [output.time_ms for output in self.evidence.outputs if output.time_ms]
        times = sorted(map(self.stories.ns, written or [commit.time_ms for commit in self.evidence.commits]))
        within_ns = AT_WORK_MS[0 if written else 1] * 10**6
        return sum(
            bisect.bisect(times, fault.from_ns) > bisect.bisect(times, fault.from_ns - within_ns) for fault in self.happenings.faults
        )

    def sentence(self) -> str:
        under = f"over {len(self.evidence.there):,} inputs, under {self.happenings.words()}"
        if self.broken:
            what = f"is not {self.evidence.promise}" if self.evidence.promise else "keeps no promise"
            return f"the program {what}: {'; '.join(outcome.words for outcome in self.broken)}"
        if self.verdict == "unknown":
            asked = f" for {self.evidence.promise}" if self.evidence.promise else ""
            return f"the program could not be checked{asked}: {'; '.join(self.doubts[:2])}"
        if self.evidence.promise:
            return f"the program kept {self.promise} {under}"
        both = self.promise == "at-least-once" and "at-most-once" in self.kept
        unchecked = " (exactly-once was not checked)" if self._doubts_of_exactly_once() else ""
        return f"the strongest promise that the program kept is {self.promise}{' (and at-most-once)' * both}, {under}{unchecked}"

    def _doubts_of_exactly_once(self) -> list[str]:
        """Returns why exactly-once is unknown, unless it is violated or the program has only a sink."""
        parts = [one for one in self.outcomes if PROMISES[0] in one.of.promises and one.of is not REORDERED]
        if coverage.no_topic(self.evidence) or any(one.findings for one in parts):
            return []
        return [doubt for one in parts for doubt in one.doubts if doubt not in self.doubts]

    def notes(self) -> list[str]:
        evidence, notes = self.evidence, []
        if not evidence.promise:
            seen = [outcome for outcome in self.outcomes if outcome.findings and outcome not in self.promised and outcome.of.promises]
            notes += [f"{'order is not kept' if o.of is REORDERED else 'not ' + ' or '.join(o.of.promises)}: {o.words}" for o in seen]
            notes += [f"exactly-once was not checked: {doubt}" for doubt in self._doubts_of_exactly_once()[:1]]
        if self.happenings.ends:
            notes.append(f"the program ended {count(len(self.happenings.ends), 'time')} by itself and was started again")
        notes += self.stories.shared_ids
        if 2 * self.at_work < len(self.happenings.faults):
            session = f"; after a kill its group waits for a session of {evidence.session_timeout_ms / 1000:g} s"
            notes.append(
                f"only {self.at_work} of {len(self.happenings.faults)} faults met the program at work"
                + session * (evidence.session_timeout_ms > 15_000)
            )
        return notes + [f"proposed, not declared: {words}" for words in evidence.proposed]

    def row(self, outcome: Outcome) -> Row:
        of, promised = outcome.of, outcome in self.promised
        why = f"part of {self.promise}" if promised and self.promise else "part of no promise" if not of.promises else "not asked for"
        status = "violated" if outcome in self.broken else "allowed" if outcome.findings and not promised else "held"
        # Findings are not charged to the program while the cluster is in doubt.
        reasons = [outcome.absent] if outcome.absent else self.evidence.cluster_doubts + outcome.doubts
        checked = status != "held" or not reasons
        if not checked:
            why, status = reasons[0], "unknown"
        return {
            "name": of.name,
            "title": of.title,
            "says": of.says,
            "area": properties.AREA,
            "promised": "not-judged" if outcome.absent else "promised" if promised else "allowed",
            "status": status,
            "checked": checked,
            "count": outcome.inputs,
            "violated": outcome.inputs if status == "violated" else 0,
            "why": why,
            "first_violation": None,
        }

    def episodes(self, outcome: Outcome) -> list[Row]:
        groups: list[list[Finding]] = []
        for finding in outcome.findings:
            if not groups or (finding.from_ms - groups[-1][-1].from_ms > APART_MS and outcome.of not in (*HABITS, STUCK)):
                groups.append([])
            groups[-1].append(finding)
        explained = [(group, *self._explain(outcome.of, group)) for group in groups]
        explained.sort(key=lambda episode: not episode[2].cause)  # an episode whose cause is known helps more, so it comes first
        return [
            self._episode(replace(outcome, findings=group), outcome in self.broken, finding, story)
            for group, finding, story in explained[:STORIES]
        ]

    def _explain(self, of: Property, group: list[Finding]) -> tuple[Finding, Story]:
        # The last duplicate of an episode lies nearest to what interrupted the program.
        ends = (group[-1], group[0]) if of in (DOUBLED, DOUBLED_IN_SINK) else (group[0],)
        return min(((finding, of.tell(self.stories, finding)) for finding in ends), key=lambda told: not told[1].cause)

    def _episode(self, part: Outcome, broken: bool, first: Finding, story: Story) -> Row:
        from_ns, to_ns = self.stories.ns(first.from_ms), self.stories.ns(max(first.from_ms, first.to_ms))
        with_faults = part.of not in HABITS and not story.regardless_of_faults
        then = self.happenings.during(from_ns - AROUND_NS[0], from_ns + AROUND_NS[1]) if with_faults else []
        if with_faults and not then and part.of in (DOUBLED, DOUBLED_IN_SINK):
            then = self.happenings.during(from_ns, to_ns)  # the duplicate may be much later than the first output
        done = "; ".join(f"{one.words} at {self.happenings.moment(one.from_ns)}" for one in then)
        around = [f"Around then: {done}." if then else "No fault was active then."] if with_faults else []
        cause = [f"Cause: {story.cause}."] if story.cause else []
        return {
            "property": part.of.name,
            "status": "violated" if broken else "allowed",
            "title": f"{part.words}, from {self.happenings.moment(self.stories.ns(part.findings[0].from_ms))}",
            "story": [story.what[:1].upper() + story.what[1:], *around, *cause, *story.notes],
            "inputs": [finding.input.id for finding in part.findings[:100]],
            "operations": [],
            "records": [],
            "faults": [one.fault for one in then if one.fault],
            "trace": [],
            "from_ns": from_ns,
            "to_ns": to_ns,
        }

    def counts(self) -> Row:
        evidence, found = self.evidence, {outcome.of: outcome.inputs for outcome in self.outcomes}
        return {
            "inputs": len(evidence.there),
            "outputs": sum(output.fate in THERE for output in evidence.outputs),
            "outputs_aborted": sum(output.fate == "aborted" for output in evidence.outputs),
            "commits": len(evidence.commits),
            "lost": found[LOST],
            "doubled": found[DOUBLED] + found[DOUBLED_IN_SINK],
            "reordered": found[REORDERED],
            "ends": len(self.happenings.ends),
            "faults_at_work": self.at_work,
            "recovery_s": round(evidence.recovery_s, 1) if evidence.recovery == "recovered" else None,
            "promise": evidence.promise or None,
            "kept": [] if evidence.cluster_doubts else self.kept,
        }


def combine(folder: Path, evidence: Evidence, promise: str | None, cluster: Row) -> Row:
    """Returns the complete verdict document, given the checker's, and adds the program's series to aggregates.json."""
    verdict, evidence = copy.deepcopy(cluster), replace(evidence, promise=promise or evidence.promise)
    evidence.doubts, evidence.cluster_doubts = list(evidence.doubts), list(evidence.cluster_doubts)
    aggregates, trial = (json.loads((folder / f"{name}.json").read_bytes()) for name in ("aggregates", "trial"))
    if promise == "effectively-once" and SINK not in evidence.destinations:
        evidence.doubts.append("effectively-once is about a sink, and this trial read none")
    if verdict["verdict"] == "fail":
        evidence.cluster_doubts.append("the cluster violated a guarantee of its own")
    elif seen := [row["name"] for row in verdict["properties"] if row["name"] in OF_THE_CLUSTER and row["count"]]:
        evidence.cluster_doubts.append(f"the cluster itself lost records, as its settings allow ({', '.join(seen)})")
    wants_faults = bool(trial.get("min_faults") or aggregates.get("faults"))
    judgement = Judgement(evidence, Happenings(aggregates, Tail(folder / "faults.jsonl").read()), wants_faults)
    _merge(verdict, judgement)
    _draw(aggregates, judgement)
    (folder / "aggregates.json").write_text(json.dumps(aggregates) + "\n")
    return verdict


def _merge(verdict: Row, judgement: Judgement) -> None:
    rows = []
    violations: list[Row] = []
    for outcome in judgement.outcomes:
        rows.append(judgement.row(outcome) | {"first_violation": len(violations) if outcome.findings else None})
        violations += judgement.episodes(outcome)
    for row in verdict["properties"]:
        if row["first_violation"] is not None:
            row["first_violation"] += len(violations)
    verdict["properties"], verdict["violations"] = rows + verdict["properties"], violations + verdict["violations"]
    verdict["counts"]["app"] = judgement.counts()
    verdict["verdict"], verdict["sentence"] = _headline(judgement, verdict["verdict"], verdict["sentence"])
    of_cluster = [reason if reason in verdict["sentence"] else f"the cluster: {reason}" for reason in verdict["reasons"]]
    verdict["reasons"] = [*judgement.doubts, *judgement.notes(), *of_cluster]


def _headline(program: Judgement, cluster: str, of_cluster: str) -> tuple[str, str]:
    """Returns the verdict, and a sentence that says of each claim whether it is about the program or about the cluster."""
    if cluster == "fail":
        return "fail", f"the cluster violated a guarantee of its own, so the program was not checked: {of_cluster}"
    if cluster != "pass":
        kind = "fail" if program.verdict == "fail" else "unknown"
        return kind, f"{program.sentence()}; the check of the cluster beside it is incomplete: {of_cluster}"
    beside = "; the cluster beside it violated no guarantee" if program.verdict == "pass" else ""
    return program.verdict, program.sentence() + beside


def _draw(aggregates: Row, judgement: Judgement) -> None:
    evidence, t0, bucket = judgement.evidence, aggregates["t0_ns"], aggregates["bucket_ns"]
    series = {
        "app_input": [one.time_ms for one in evidence.there],
        "app_output": [output.time_ms for output in evidence.outputs if output.fate in THERE],
        "app_aborted": [output.time_ms for output in evidence.outputs if output.fate == "aborted"],
        "app_commit": [commit.time_ms for commit in evidence.commits],
    }
    for name, times in series.items():
        counts = aggregates["series"][name] = [0] * len(aggregates["series"]["send_ok"])
        for at in ((judgement.stories.ns(time_ms) - t0) // bucket for time_ms in times):
            if 0 <= at < len(counts):
                counts[at] += 1
    aggregates["lanes"]["instances"] = judgement.happenings.lanes()
    for fault in aggregates["faults"]:
        if isinstance(fault.get("resolved"), str):
            fault["resolved"] = in_its_terms(fault["resolved"])
