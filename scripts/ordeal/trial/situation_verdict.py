"""Adds the outcomes of the situations to a verdict (docs/formats/verdict.md)."""

import dataclasses
from collections import Counter, defaultdict
from collections.abc import Collection
from pathlib import Path

from ordeal.defects.explanation import Explainer, Explanation
from ordeal.defects.finding import Finding
from ordeal.defects.table import KNOWN_DEFECTS
from ordeal.situations import catalog, choices, features
from ordeal.situations.events import Event
from ordeal.situations.journal import FILE
from ordeal.situations.replication import observations, wire
from ordeal.situations.replication.checks import COMPARED
from ordeal.terminal import count
from ordeal.trial.verdict_builder import Row, VerdictBuilder
from ordeal.verdict_document import Property, Situation, Verdict, Violation

STEPS_SHOWN = 16
EXAMPLES = 3  # per finding and property
AREA = {"title": "Situations", "says": "the brokers respond correctly in rare states of the protocol"}
# The properties that the checker does not have.
PROPERTIES = {
    "stalled": "a healthy cluster completes requests, rebalances, reassignments, retention and compaction",
    "refused-request": "a healthy cluster accepts valid requests",
    "unfenced-fetch": "a fetch in an old leader epoch is rejected",
    "wrong-lookup": "a lookup by time or by leader epoch returns the right offset",
    "incomplete-isr": "every in-sync replica has all committed records",
    "incomplete-elr": "every eligible leader replica has all committed records",
    "early-acknowledgement": "no write is acknowledged before a follower has fetched it",
    "committed-truncation": "no replica truncates committed records",
    "diverged-replicas": "the in-sync replicas have the same record at each committed offset",
    "forgotten-topic": "a broker that has listed a topic never reports it as unknown",
    "lost-latest-value": "compaction never removes the last committed value of a key",
    "resurrected-key": "compaction removes a tombstone only after the values that it deletes",
    "changed-record": "a record of a compacted partition keeps its offset, key and value",
    "wrong-table": "a compacted partition yields the last committed value of each key",
    "changed-response": "a disturbance that loses no committed data, a codec or a request version changes no response",
    "wrong-metadata": "the topics, replicas, settings, quotas and ACLs that a broker describes follow from the accepted changes",
    "starved-partition": "a fetch session serves its partitions in turn",
    "reissued-producer-id": "no two producers get the same id",
    "forgotten-producer": "a partition knows each producer of which it has a record",
    "uncommitted-offset": "a group's offset is the one that was committed last",
    "wrong-deduplication": "a batch is appended only in sequence, and its retry gets the original offset",
    "wrong-log-content": "a log has exactly the written records, between its start and end offsets",
    "wrong-log-position": "a lookup by time or by leader epoch, and a diverging fetch, get the offset that follows from the writes",
    "wrong-transaction-state": "a coordinator's responses and descriptions follow from the requests of the transaction",
    "wrong-producer-fencing": "a transactional producer is fenced exactly if its epoch is old",
    "wrong-visibility": "a read_committed consumer gets exactly the committed records below the first open transaction",
    "wrong-rebalance": "a classic group rebalances when its members change, with one leader and one generation",
    "wrong-membership": "a group has exactly the members that have joined, and have neither left nor timed out",
    "wrong-assignment": "a group assigns all subscribed partitions, and a consumer group gives each to one member at a time",
    "wrong-member-fencing": "a member's request is refused exactly if its id, generation or epoch is old",
    "wrong-committed-offset": "the offsets of a group follow from its accepted commits and deletions",
    **{one.violated: f"when {one.api} has returned success, {one.effect}" for one in features.FEATURES.values()},
    "wrong-offset-expiry": "an offset expires only after its retention time, and not while its group uses it",
    "wrong-share-delivery": "a share group delivers only available records, with the right delivery count",
    "wrong-share-acknowledgement": "an acknowledgement needs the record's lock, and the start offset follows from the acknowledgements",
    "wrong-validation": "an administrative request that is invalid or only validated changes nothing, and gets the right error",
    "incomplete-response": "a response has every part that was requested",
    "wrong-response": "each response to a probe is one that its model of the protocol allows",
}


def apply(
    verdict: VerdictBuilder, run: Path, events: list[Event], explainer: Explainer, required: Collection[str], faults: list[Row]
) -> None:
    if events:
        findings, unchecked = _findings(run, events)
        explained = sorted(((one, explainer.explain(one)) for one in findings), key=lambda pair: bool(pair[1].defect))
        rows = {name: _summary(name, text, events, explained) for name, text in events[0]["situations"].items()}
        _add_violations(verdict, explained, events, faults)
        _add_doubts(verdict, rows, events, required)
        _add_turned_off(verdict, rows, events)
        for row in rows.values():
            verdict.add_situation(row)
        _add_coverage(verdict, events)
        _add_differences(verdict, events)
        if unchecked and events[-1]["event"] == "end":
            verdict.doubt(f"the observations of {unchecked[0]} are missing or incomplete")
    if not any(event["event"] == "end" for event in events):
        verdict.doubt(f"the situations were not completed, or {FILE} is incomplete")


def shortest_case(verdict: Verdict) -> list[str]:
    """Returns the terminal's lines for the first generated case that has failed and was reduced."""
    for violation in verdict.get("violations", []):
        if violation["status"] == "violated" and violation.get("situation") in catalog.AREAS["search"] and violation.get("needs"):
            steps = [f"{number}. {step}" for number, step in enumerate(violation["steps"], 1)]
            return [f"the shortest case that was found has {len(steps)} steps:", *steps[-STEPS_SHOWN:]]
    return []


def _findings(run: Path, events: list[Event]) -> tuple[list[Finding], list[str]]:
    """Derives the violations of replication again. Also returns the topics for which that is not possible.

    A listed round that has passed leaves no observations.
    """
    recorded = [(Finding.of_row(event), bool(event.get("is_derived"))) for event in events if event["event"] == "violation"]
    needed = {finding.prefix for finding, is_derived in recorded if is_derived}
    if events[0].get("has_observations"):
        needed |= {wire.TOPIC for event in events if (event["event"], event.get("topic")) == ("round", wire.TOPIC)}
    complete = {topic: found for topic, (found, is_complete) in observations.check_all(run).items() if is_complete}
    clock = next((finding.unix_s - finding.t / 1e9 for finding, _ in recorded), 0)
    derived = [dataclasses.replace(one, unix_s=clock and clock + one.t / 1e9) for found in complete.values() for one in found]
    others = [finding for finding, is_derived in recorded if not (is_derived and finding.prefix in complete)]
    return sorted(others + derived, key=lambda finding: finding.t), sorted(needed - complete.keys())


def _summary(name: str, description: str, events: list[Event], explained: list[tuple[Finding, Explanation]]) -> Situation:
    own = [event for event in events if event.get("situation") == name]
    reasons = Counter(event["why"] for event in own if event["event"] == "missed")
    violations = [explanation for finding, explanation in explained if finding.situation == name]
    reached = sum(event["event"] == "reached" for event in own) + len(violations)
    lacks = [event["why"] for event in own if event.get("is_unsupported")] if not reached else []
    why = "" if reached else lacks[0] if lacks else reasons.most_common(1)[0][0] if reasons else "it was not observed"
    row = Situation(name=name, description=description, reached=reached, violations=len(violations), why=why, status="held")
    if violations:
        row["status"] = "allowed" if all(one.accepted_by for one in violations) else "violated"
    elif not reached:
        row["status"] = "not-reached"
    if lacks:
        row["unsupported"] = True
    return row


def _add_doubts(verdict: VerdictBuilder, rows: dict[str, Situation], events: list[Event], required: Collection[str]) -> None:
    def doubt(names: Collection[str], reason: str) -> None:
        for row in (rows[name] for name in names if name in rows and rows[name]["status"] != "violated"):
            row.update({"status": "unknown", "why": row["why"] or reason})
        verdict.doubt(reason)

    missed = [event for event in events if event["event"] == "missed"]
    if COMPARED in rows and (why := next((one["why"] for one in missed if one["situation"] == COMPARED), rows[COMPARED]["why"])):
        doubt([COMPARED], f"the replicas were not compared: {why}")  # without that, acknowledged writes are unchecked
    for name, why in {one["situation"]: one["why"] for one in missed if one.get("is_undecided")}.items():
        doubt([name], f"the situation {name} could not be decided: {why}")
    for name in required:
        members = [rows[one] for one in catalog.AREAS.get(name, [name]) if one in rows]
        if not any(row["reached"] for row in members):
            what = f"no situation of the area {name} was reached" if name in catalog.AREAS else f"the situation {name} was not reached"
            doubt([row["name"] for row in members], f"{what}: {members[0]['why'] if members else 'this target does not support it'}")
    if rows and COMPARED not in rows and not required and not any(row["reached"] for row in rows.values()):
        doubt(rows, f"no situation was reached: {next(iter(rows.values()))['why']}")


def _add_coverage(verdict: VerdictBuilder, events: list[Event]) -> None:
    if offered := [event["choices"] for event in events if event["event"] == "offered"]:
        pairs, missing = choices.coverage(offered, (event.get("choices", {}) for event in events if event["event"] == "reached"))
        verdict.set_coverage({"pairs": pairs, "covered": pairs - len(missing), "missing": missing})


def _add_differences(verdict: VerdictBuilder, events: list[Event]) -> None:
    texts = [event["text"] for event in events if event["event"] == "difference"]
    if cases := sum(event["cases"] for event in events if event["event"] == "compared"):
        verdict.note(f"{count(cases, 'generated case')} also ran on Ordeal's broker, with {count(len(texts), 'confirmed difference')}")
    verdict.note(*(f"unlike on Ordeal's broker, which may be wrong: {text} ({FILE} has the steps)" for text in texts))


def _add_turned_off(verdict: VerdictBuilder, rows: dict[str, Situation], events: list[Event]) -> None:
    names: dict[str, dict[str, None]] = defaultdict(dict)
    for event in (event for event in events if event.get("option") and event.get("situation") in rows):
        names[str(event["option"])][event["situation"]] = None
    for option, some in names.items():
        verdict.add_turned_off(option, ", ".join(some))


def _add_violations(verdict: VerdictBuilder, explained: list[tuple[Finding, Explanation]], events: list[Event], faults: list[Row]) -> None:
    rounds = {one["topic"]: one["name"] for one in events if one["event"] == "round" and one.get("topic", wire.TOPIC) != wire.TOPIC}
    counts = Counter(explanation.name_of(finding) for finding, explanation in explained if not explanation.accepted_by)
    shown: Counter[tuple[str, str]] = Counter()
    for finding, explanation in explained:
        name, is_accepted = explanation.name_of(finding), bool(explanation.accepted_by)
        verdict.add_finding(finding, explanation, "allowed" if is_accepted else "violated", listed_round=rounds.get(finding.prefix, ""))
        row = _property(verdict, finding.property)
        is_undecided = row["status"] == "unknown" and row.get("checked", True)
        row["checked"], row["count"] = True, row["count"] + 1
        if not is_accepted:
            row["violated"] += 1
        shown[name, finding.property] += 1
        if shown[name, finding.property] > EXAMPLES:
            continue
        if row["status"] != "violated" and not (is_accepted and is_undecided):
            why = explanation.accepted_by or f"it was violated in the situation {finding.situation}"
            row["status"], row["promised"] = ("allowed", "allowed") if is_accepted else ("violated", "promised")
            row["why"], row["first_violation"] = why, len(verdict.violations)
        verdict.violations.append(_violation(finding, explanation, events[0]["situations"].get(finding.situation, ""), faults))
        if number := counts.pop(name, 0):
            known = f"known defect {explanation.defect}; " if explanation.defect else ""
            times = "once" if number == 1 else f"{number} times, first"
            verdict.fail(f"{finding.property}: {finding.description()} ({known}{times} in {finding.situation})")


def _violation(finding: Finding, explanation: Explanation, description: str, faults: list[Row]) -> Violation:
    end = finding.t
    active = [one["id"] for one in faults if (one.get("begin_ns") or end) < end and (one.get("heal_ns") or end) > finding.since]
    story = [finding.description(), f"situation {finding.situation}: {description}"]
    if explanation.defect:
        story.append(f"this is the known defect {explanation.defect}: {KNOWN_DEFECTS[explanation.defect].summary}")
    return Violation(
        property=finding.property, status="allowed" if explanation.accepted_by else "violated", title=finding.text, story=story,
        operations=[], records=[], trace=[], from_ns=finding.since, to_ns=end, faults=active,
        situation=finding.situation, defect=explanation.defect or None, steps=finding.steps, needs=finding.needs,
    )  # fmt: skip


def _property(verdict: VerdictBuilder, name: str) -> Property:
    if not any(row["name"] == name for row in verdict.properties):
        title = PROPERTIES.get(name, f"no {name} occurs")
        verdict.properties.append(Property(name=name, title=title, says="", area=AREA, status="held", count=0, by_client=0, violated=0))
    return next(row for row in verdict.properties if row["name"] == name)
