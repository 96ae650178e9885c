"""Adds everything that a run directory records beside the history to the checker's verdict."""

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ordeal import pace, paths
from ordeal.defects.explanation import Explainer, Explanation
from ordeal.defects.finding import Finding
from ordeal.defects.transactions import Transactions
from ordeal.errors import OrdealError
from ordeal.jvm import suspects
from ordeal.situations.journal import read_events
from ordeal.trial import advice, availability, history_verdict, situation_verdict, step_tests
from ordeal.trial.verdict_builder import Row, VerdictBuilder
from ordeal.verdict_document import Verdict, Violation

NO_RECOVERY = "the cluster did not recover"
OF_RUNNING_CLUSTERS = ("external", "docker", "ssh", "kubernetes")
MORE_FOR_RUNNING_CLUSTERS = (
    "--plan situations adds the situations that are safe on a running cluster. With --compose, a copy also gets the generated search, "
    "and with --broker-command, every situation."
)
# The fields of trial.json that the checker does not validate. Any of them may be absent.
FIELDS: dict[str, Any] = {
    "spec": dict, "versions": {str: str}, "phases": {str: int}, "pace": {str: int | float}, "command": str, "software": str,
    "promises": str, "unrecovered": str, "crashes": [str], "unmet": [str],
    "spec.situations": [str], "spec.required_situations": [str], "spec.accepted_defects": [str], "spec.until_checked": [str],
    "spec.baseline": [str], "spec.max_unavailable_s": int | float, "spec.plan_sections": dict,
}  # fmt: skip


def complete(checked: Verdict, run: Path, promise: str | None, list_all: Callable[[], list[Violation]]) -> Verdict:
    """`promise` replaces the trial's guarantee sets, and `list_all` returns every violation of the history."""
    trial, verdict = _read_trial(run), VerdictBuilder(checked)
    spec, phases = trial.setdefault("spec", {}), trial.get("phases", {})
    times = phases.get("drive", 0), phases.get("drain", 0)
    explainer = Explainer.of_trial(run, trial, spec.get("accepted_defects", ()), promise)
    events = read_events(run) if spec.get("situations") else []
    if checked["verdict"] == "fail" or any(event["event"] == "violation" for event in events):
        explainer.logs.read()
    history_verdict.apply(verdict, explainer, list_all, times, Transactions(run, trial, explainer.logs.ids_with_skipped_markers()))
    for name, why in unchecked(checked, spec.get("until_checked", ())).items():
        if not verdict.has_reason(reason := f"{name} was not checked: {why}"):
            verdict.doubt(reason)
    aggregates = json.loads((run / "aggregates.json").read_bytes())
    faults, measured = aggregates.get("faults", []), aggregates.get("availability", availability.NOT_MEASURED)
    if spec.get("situations"):
        situation_verdict.apply(verdict, run, events, explainer, spec.get("required_situations", ()), faults)
    if option := spec.get("situations_turned_off_by"):
        verdict.add_turned_off(str(option), "the situations")
        if str(option).removeprefix("--target ") in OF_RUNNING_CLUSTERS and verdict.is_passing():
            verdict.advise({"text": MORE_FOR_RUNNING_CLUSTERS, "command": ""})
    if limit_s := spec.get("max_unavailable_s"):
        availability.apply_limit(verdict, measured, limit_s)
    _add_breakdowns(verdict, trial, times)
    advice.apply(verdict, run, trial, events, explainer)
    step_tests.add_to(verdict, trial)
    verdict.note(*suspects.add_to(verdict.violations, run))
    notes = trial.get("notes") or []
    verdict.note(*map(str, notes if isinstance(notes, list) else [notes]), *availability.stalls(measured, faults))
    verdict.note(*pace.notes_of(trial.get("pace", {})))
    return verdict.build()


def unchecked(checked: Verdict, names: list[str]) -> dict[str, str]:
    """Returns those of the properties that the run has no evidence for, with the reasons."""
    rows = {row["name"]: row for row in checked["properties"]}
    absent = "the history has none of its operations"
    return {name: rows[name]["why"] if name in rows else absent for name in names if name not in rows or not rows[name]["checked"]}


def _add_breakdowns(verdict: VerdictBuilder, trial: Row, times: tuple[int, int]) -> None:
    """The checker has made these a reason against a pass. Before version 0.4.0, only `unmet` recorded the second."""
    unrecovered = trial.get("unrecovered") or next((reason for reason in trial.get("unmet", ()) if NO_RECOVERY in reason), "")
    for name, text in (("broker-crash", next(iter(trial.get("crashes", ())), "")), ("no-recovery", unrecovered)):
        if text:
            verdict.add_finding(Finding(name, text, *times), Explanation(), "unknown")


def _read_trial(run: Path) -> Row:
    file = run / "trial.json"
    trial: Row = json.loads(file.read_bytes()) if file.is_file() else {}
    for path, kind in FIELDS.items():
        section, _, key = path.rpartition(".")
        fields = trial.get(section, {}) if section else trial
        if fields.get(key) is None:
            fields.pop(key, None)
        elif not _has_type(fields[key], kind):
            raise OrdealError(f"the run cannot be checked, so there is no verdict: {paths.shown(file)}: {path} is not {_describe(kind)}")
    return trial


def _has_type(value: Any, kind: Any) -> bool:
    if isinstance(kind, list):
        return isinstance(value, list) and all(isinstance(one, kind[0]) for one in value)
    if isinstance(kind, dict):
        return isinstance(value, dict) and all(isinstance(one, kind[str]) for one in value.values())
    return isinstance(value, kind)


def _describe(kind: Any) -> str:
    if isinstance(kind, dict):
        return f"an object in which each value is {_describe(kind[str])}"
    return "a list of texts" if isinstance(kind, list) else {dict: "an object", str: "a text"}.get(kind, "a number")
