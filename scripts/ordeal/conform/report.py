"""What a comparison found: a table by API, each difference with the conversation and both answers, JSON, JUnit, a page."""

import json
import shlex
import tempfile
import time
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

from ordeal import facts, paths
from ordeal.conform.compare import Difference
from ordeal.conform.conversation import Conversation
from ordeal.conform.known import ranges
from ordeal.reports.junit import counted
from ordeal.terminal import Terminal

EQUAL, DIFFERING, EXCUSED, LACKING, UNHELD = "equal", "differing", "excused", "lacking", "not held"
STATES = (EQUAL, DIFFERING, EXCUSED, LACKING, UNHELD)


@dataclass
class Case:
    conversation: Conversation
    state: str
    why: str = ""  # of what was not compared, or is excused
    differences: list[Difference] = field(default_factory=list)  # those that nobody excuses
    excused: list[tuple[Difference, str]] = field(default_factory=list)
    answers: tuple[list[dict[str, Any]], list[dict[str, Any]]] = ([], [])  # Kafka's, the other's
    options: tuple[str, ...] = ()  # of the command line, which say whose answers they are

    @property
    def again(self) -> str:
        return shlex.join([paths.COMMAND, "conform", *self.options, self.conversation.name])


def by_api(cases: Iterable[Case]) -> dict[str, Counter[str]]:
    rows: dict[str, Counter[str]] = {}
    for case in sorted(cases, key=lambda c: c.conversation.api):
        rows.setdefault(case.conversation.api, Counter())[case.state] += 1
    return rows


def table(cases: list[Case]) -> list[str]:
    rows = by_api(cases)
    total: Counter[str] = Counter()
    for row in rows.values():
        total.update(row)
    head = f"  {'API':<30}{'held':>7}" + "".join(f"{state:>11}" for state in STATES)
    return [head, *(_row(name, row) for name, row in rows.items()), _row("all", total)]


def _row(name: str, row: Counter[str]) -> str:
    return f"  {name:<30}{sum(row[s] for s in STATES[:3]):>7}" + "".join(f"{row[state] or '·':>11}" for state in STATES)


def alike(cases: list[Case]) -> list[tuple[Case, str]]:
    """One of all versions of a conversation that differ in the same way, and which others there are."""
    groups: dict[tuple[str, str], list[Case]] = {}
    for case in cases:
        found = json.dumps([[d.place, d.kafka, d.other] for d in case.differences])
        groups.setdefault((case.conversation.name.rpartition("@")[0], found), []).append(case)
    return [(group[-1], ranges([c.conversation.version for c in group[:-1]])) for group in groups.values()]


def told(case: Case, terminal: Terminal, both: bool, versions: str = "") -> list[str]:
    """The conversation as text, where it differs, and what repeats it; `both`: also the whole answers. `versions`: that do the same."""
    lines = [terminal.paint(case.conversation.name, "bold") + (f"  {case.conversation.why}" if case.conversation.why else "")]
    places = dict(zip(case.conversation.answered(), range(len(case.conversation.steps))))
    for number, step in enumerate(case.conversation.steps, 1):
        lines.append(f"  {number}. {step.words()}")
        here = [d for d in case.differences if d.step == number]
        if both and here:
            for name, answers in zip(("Kafka", "other"), case.answers):
                outcome = answers[places[number]] if places[number] < len(answers) else {"ended": "nothing"}
                lines.append(f"       {name}  {_value(outcome.get('answer', outcome.get('ended')))}")
        lines += [f"     {terminal.paint('≠', 'red')} {d.field}: Kafka {_value(d.kafka)}, here {_value(d.other)}" for d in here]
    return [*lines, f"     again  {case.again}" + (f"   (the same at version {versions})" if versions else "")]


def _value(value: Any) -> str:
    return value if isinstance(value, str) and not value.startswith("$") else json.dumps(value, ensure_ascii=False)


def as_json(cases: list[Case], about: dict[str, Any]) -> dict[str, Any]:
    return about | {
        "apis": {name: {state: row[state] for state in STATES} for name, row in by_api(cases).items()},
        "differences": [
            {
                "conversation": d.case,
                "step": d.step,
                "field": d.field,
                "kafka": d.kafka,
                "other": d.other,
                "excused": why or None,
                "again": case.again,
            }
            for case in cases
            for d, why in [*((d, "") for d in case.differences), *case.excused]
        ],
        "not_compared": {case.conversation.name: case.why for case in cases if case.state in (LACKING, UNHELD)},
    }


def _plain_text(case: Case, versions: str = "") -> str:
    plain = Terminal()
    plain.colour = False
    return "\n".join(told(case, plain, True, versions))


def write_page(cases: list[Case], document: dict[str, Any], command: str) -> Path:
    """Into a new folder among the runs."""
    from ordeal.reports.conform import render

    paths.runs_dir().mkdir(parents=True, exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix=f"conform-{time.strftime('%Y%m%dT%H%M%S')}-", dir=paths.runs_dir()))
    folder.chmod(0o755)
    stories = [
        {"api": c.conversation.api, "name": c.conversation.name, "fields": len(c.differences), "text": _plain_text(c, versions)}
        for c, versions in alike([c for c in cases if c.state == DIFFERING])
    ]
    return render(folder, document | {"command": command, "stories": stories, "versions": facts.versions()})


def write_junit(path: Path, cases: list[Case], unneeded: list[str], took_s: float) -> None:
    """One test case a conversation; what nobody excuses is a failure, what could not be held an error."""
    suite = ElementTree.Element("testsuite", name="ordeal.conform", time=f"{took_s:.1f}")

    def add(api: str, name: str, tag: str, message: str, text: str = "") -> None:
        case = ElementTree.SubElement(suite, "testcase", classname=f"ordeal.conform.{api}", name=name, time="0")
        if tag:
            ElementTree.SubElement(case, tag, message=message).text = text

    tags = {DIFFERING: "failure", UNHELD: "error", LACKING: "skipped", EXCUSED: "skipped", EQUAL: ""}
    for case in cases:
        text = _plain_text(case) if case.differences else ""
        add(case.conversation.api, case.conversation.name, tags[case.state], case.why or f"{len(case.differences)} fields differ", text)
    for excuse in unneeded:
        add("known", excuse, "failure", "nothing needs this excuse any more")
    path.write_text(counted(suite), encoding="utf-8")
