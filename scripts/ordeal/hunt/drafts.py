"""Collects what a report of one finding needs, and writes its directory."""

import json
import os
import re
import shlex
from pathlib import Path

from ordeal import paths
from ordeal.campaign import documents
from ordeal.campaign.documents import Row
from ordeal.config.settings import MAX_NODES
from ordeal.defects.table import KNOWN_DEFECTS
from ordeal.hunt import evidence, reductions, standalone, symptoms
from ordeal.hunt.case import Case
from ordeal.hunt.shrinking import Result
from ordeal.printable import printable
from ordeal.situations import catalog, composed
from ordeal.terminal import count

EXPECTED = {"broker-crash": "no broker exits by itself", "no-recovery": "the cluster recovers once every fault is healed"}
SECRET = re.compile(r"password|secret|jaas|\.key$")  # a draft is meant to be published
CASE = "shrunk.yaml"
INDEX = "finding.json"  # from which `ordeal compare --case` finds the trial


def summary(result: Result) -> Row:
    fields = {key: getattr(result, key) for key in ("name", "status", "failed", "trials", "also", "control")}
    return fields | {"summary": result.summary(), "run": str(result.run), "steps": result.case and reductions.size_of(result.case)}


def write_case(result: Result, file: Path) -> Case:
    """Returns the case as it was written. Its options are those that a plan cannot contain."""
    assert result.case
    case = standalone.of(result.case)
    header = [result.name, f"Shrunk from a trial: {result.summary()}."]
    if case.arguments:
        header.append(f"It also needs these options: {shlex.join(case.arguments)}")
    file.write_text("".join(f"# {printable(line)}\n" for line in header) + case.text, encoding="utf-8")
    return case


def write(result: Result, directory: Path) -> Path:
    """Returns the page."""
    from ordeal.reports.hunt import write_finding

    directory.mkdir(parents=True, exist_ok=True)
    run, case = result.run, result.case
    in_round, *_ = (case and case.get("rounds")) or [result.round]
    symptom, trial = symptoms.of(run, in_round)[result.name], documents.document(run / "trial.json", config=dict)
    titles = {row["name"]: row.get("title") for row in documents.document(run / "verdict.json")["properties"]} | EXPECTED
    if case:
        case = write_case(result, directory / CASE)
    situation = [catalog.DESCRIPTIONS[symptom["situation"]]] if symptom["situation"] in catalog.DESCRIPTIONS else []
    of_round = ["--round", result.round] if result.round else []
    document = summary(result) | {
        "broker": f"{trial['broker']}, {count(len(trial['nodes']), 'broker')}",
        "versions": trial["versions"],
        "settings": {key: value for key, value in sorted(trial["config"].items()) if not SECRET.search(key)},
        "known": KNOWN_DEFECTS[symptom["defect"]].summary if symptom["defect"] else "",
        "expected": titles.get(symptom["property"]) or f"no {symptom['property']} occurs",
        "actual": symptom["text"],
        "procedure": [*(_procedure(case) if case else ["The faults of the whole trial are injected."]), *situation],
        "plan": case.text if case else "",
        "command": case.command(directory / CASE) if case else trial["command"],
        "next": "" if case else shlex.join([paths.COMMAND, "shrink", paths.shown(run), "--finding", result.name, *of_round]),
        "messages": evidence.messages(run, symptom),
        "log": evidence.log_lines(run, symptom),
        "report": os.path.relpath(run / "report.html", directory),
    }
    (directory / INDEX).write_text(json.dumps({"schema": 1, "name": result.name, "report": document["report"]}) + "\n")
    return write_finding(directory, document)


def _procedure(case: Case) -> list[str]:
    steps = [f"The application is taken through the step {name}." for name in case.get("app.steps") or []]
    for text in (text for text in case.get("rounds") or [] if text != composed.IDLE):
        steps += [catalog.ROUNDS[text]] if text in catalog.ROUNDS else [step.describe() for step in composed.parse(text, MAX_NODES)]
        steps.append("The remaining faults are healed, and the preferred replicas are elected.")
    for step in case.get("steps") or case.get("script") or []:
        steps.append(json.dumps({key: value for key, value in step.items() if key != "seed"}).replace('"', "")[1:-1])
    has_default_faults = case.get("situations") and not case.get("rounds")
    return steps or ["The target's default faults are injected." if has_default_faults else "No fault is injected."]
