"""Names the known defects of a verdict, and says what to do about its failures."""

import json
import re
import shlex
from pathlib import Path

from ordeal import paths
from ordeal.arguments import without
from ordeal.defects import baseline
from ordeal.defects.explanation import ALL_KNOWN, Explainer
from ordeal.defects.finding import Finding
from ordeal.reports.files import unlinked
from ordeal.situations import catalog
from ordeal.situations.composed import IDLE
from ordeal.situations.events import Event
from ordeal.terminal import count
from ordeal.trial.situation_verdict import PROPERTIES
from ordeal.trial.verdict_builder import Group, Row, VerdictBuilder

PLAN_FILE = "repeat.yaml"
NOT_IN_NAME = r"[^\w.-]"  # a stored run may have any names
OF_ONE_TRIAL = ("--plan", "--time", "--out")
FLAGS_OF_ONE_TRIAL = ("--yes", "--allow-shared", "--json", "--keep", "--fail-fast")  # a stored trial cannot give consent
ROUNDS_MAX = 3
AFTER_FAULTS = ("stalled", "refused-request")  # these properties are decided only when the time is up
SHORT_TIME = "10s"


def apply(verdict: VerdictBuilder, run: Path, trial: Row, events: list[Event], explainer: Explainer) -> None:
    groups = verdict.groups
    failed = sorted((one for one in groups.values() if one.status == "violated"), key=lambda one: bool(one.explanation.defect))
    for name, group in groups.items():
        if group.explanation.resembles:
            verdict.remark(f"{name} is a new finding: it resembles {group.explanation.resembles}, but {group.explanation.difference}")
        elif group in failed and group.explanation.defect and not group.first().situation:
            verdict.remark(f"{group.first().property} is caused by the known defect {name}")
    allowed = {name: group for name, group in groups.items() if group.status == "allowed"}
    accepted = {name: group for name, group in allowed.items() if group.explanation.accepted_by != baseline.REASON}
    for reason in dict.fromkeys(group.explanation.accepted_by for group in accepted.values()):
        names = ", ".join(name for name, group in accepted.items() if group.explanation.accepted_by == reason)
        verdict.remark(f"these known defects of {explainer.title()} occurred, and are allowed ({reason}): {names}")
    cases = [one for one in failed if one.first().situation]
    for case in cases:
        file = PLAN_FILE if case is cases[0] else f"repeat-{re.sub(NOT_IN_NAME, '-', case.explanation.name_of(case.first()))}.yaml"
        case.command = _repetition(run / file, trial, events, case, accepted)
    if cases and cases[0].command:
        verdict.advise({"text": f"Repeat only {cases[0].explanation.name_of(cases[0].first())}:", "command": cases[0].command})
    _apply_baseline(verdict, run, events, explainer, [name for name in allowed if name not in accepted])
    if any(one.explanation.defect for one in failed) and not trial.get("spec", {}).get("app"):
        text = f"To allow the defects that are on record for {explainer.title()}, add --accept {ALL_KNOWN}."
        verdict.advise({"text": text, "command": ""})


def _apply_baseline(verdict: VerdictBuilder, run: Path, events: list[Event], explainer: Explainer, expected: list[str]) -> None:
    if expected:
        verdict.remark(f"{count(len(expected), 'finding')} of the baseline occurred")
    reached = {event["situation"] for event in events if event["event"] == "reached"}
    checked = [row["name"] for row in verdict.properties if row.get("checked", True)]
    of_situations = [f"{name}.{one}" for name in {*PROPERTIES, *(row["name"] for row in verdict.properties)} for one in reached]
    if gone := baseline.gone(explainer.expected, checked + of_situations, list(verdict.groups)):
        verdict.note(f"these entries of the baseline were tested and did not occur, so they may be fixed: {', '.join(gone)}")
    failed = baseline.generalized([name for name, group in verdict.groups.items() if group.status == "violated"])
    if failed and (explainer.is_foreign or explainer.expected):
        unlinked(run / baseline.FILE).write_text(baseline.text_of(explainer.expected, failed), encoding="utf-8")
        text = f"To fail only for new findings, keep a copy of {paths.shown(run / baseline.FILE)} and give it to --baseline."
        verdict.advise({"text": text, "command": ""})


def _repetition(file: Path, trial: Row, events: list[Event], case: Group, accepted: dict[str, Group]) -> str:
    """Writes a plan with one situation, and the rounds of faults during its violation. Returns the command that runs it."""
    spec, finding = trial["spec"], case.first()
    _, *typed = shlex.split(trial.get("command", "")) or [""]
    if typed[:1] != ["run"] or "plan_sections" not in spec:
        return ""
    plan = spec["plan_sections"] | {"situations": [finding.situation]} | ({"time": SHORT_TIME} if finding.property in AFTER_FAULTS else {})
    if catalog.AREAS["replication"].keys() & events[0]["situations"].keys():  # a user's cluster has no rounds
        plan["rounds"] = [text for text in case.examples if text][:1] or _rounds_during(finding, events) or [IDLE]
    lines = (f"{key}: {json.dumps(value, ensure_ascii=False)}\n" for key, value in plan.items())
    unlinked(file).write_text("".join(lines), encoding="utf-8")
    arguments = [one for one in without(typed, *OF_ONE_TRIAL) if one not in FLAGS_OF_ONE_TRIAL]
    if accepted and not spec["accepted_defects"] and not case.explanation.defect:
        arguments += ["--accept", ALL_KNOWN]
    return shlex.join([paths.COMMAND, *arguments, "--plan", paths.shown(file), "--fail-fast"])


def _rounds_during(finding: Finding, events: list[Event]) -> list[str]:
    earlier = [event for event in events if event["event"] == "round" and event["t"] < finding.t]
    first = max(0, sum(event["t"] <= finding.since for event in earlier) - 1)
    return list(dict.fromkeys(event["name"] for event in earlier[first:]))[-ROUNDS_MAX:]
