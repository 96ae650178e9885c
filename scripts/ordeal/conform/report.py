"""Reports the results of a comparison as a table by API, as text for each difference, and as JSON, JUnit and HTML."""

import json
import re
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
from ordeal.conform.cases import Case
from ordeal.conform.compare import Difference
from ordeal.conform.known import ranges
from ordeal.reports.junit import counted
from ordeal.terminal import Terminal

EQUAL, DIFFERING, KNOWN, LACKING, NOT_RUN = "equal", "differing", "excused", "lacking", "not held"
STATES = (EQUAL, DIFFERING, KNOWN, LACKING, NOT_RUN)
FREQUENT_SHOWN = 15
HEADINGS = ("equal", "different", "known diff.", "unsupported", "not run")


@dataclass
class Result:
    case: Case
    state: str
    why: str = ""  # why the case was not compared, or why it is known to differ
    differences: list[Difference] = field(default_factory=list)  # without the known differences
    expected: list[tuple[Difference, str]] = field(default_factory=list)
    responses: tuple[list[dict[str, Any]], list[dict[str, Any]]] = ([], [])  # Kafka's, then the other broker's
    options: tuple[str, ...] = ()  # the command-line options that select the broker
    has_crashed: bool = False  # the broker
    is_expected: bool = False  # it has failed, and the baseline lists it

    @property
    def has_failed(self) -> bool:
        return self.state in (DIFFERING, NOT_RUN)

    @property
    def again(self) -> str:
        return shlex.join([paths.COMMAND, "conform", *self.options, self.case.name])


def by_api(results: Iterable[Result]) -> dict[str, Counter[str]]:
    rows: dict[str, Counter[str]] = {}
    for result in sorted(results, key=lambda c: c.case.api):
        rows.setdefault(result.case.api, Counter())[result.state] += 1
    return rows


def table(results: list[Result]) -> list[str]:
    rows = by_api(results)
    total: Counter[str] = Counter()
    for row in rows.values():
        total.update(row)
    head = f"  {'API':<30}{'compared':>8}" + "".join(f"{heading:>13}" for heading in HEADINGS)
    return [head, *(_row(name, row) for name, row in rows.items()), _row("all", total)]


def _row(name: str, row: Counter[str]) -> str:
    return f"  {name:<30}{sum(row[s] for s in STATES[:3]):>8}" + "".join(f"{row[state] or '·':>13}" for state in STATES)


def grouped(results: list[Result]) -> list[tuple[Result, str]]:
    """Groups the versions of a test case that differ in the same way. Returns one result per group, with the other versions."""
    groups: dict[tuple[str, str], list[Result]] = {}
    for result in results:
        found = json.dumps([[d.place, d.kafka, d.other] for d in result.differences])
        groups.setdefault((result.case.name.rpartition("@")[0], found), []).append(result)
    return [(group[-1], ranges([c.case.version for c in group[:-1]])) for group in groups.values()]


def frequent_differences(results: Iterable[Result]) -> list[str]:
    """One mistake in a common response affects many test cases. A case counts for the first field that differs, usually its cause."""
    by_field: dict[tuple[str, str], list[Difference]] = {}
    for result in results:
        step = min(one.step for one in result.differences)
        first = min((one for one in result.differences if one.step == step), key=lambda one: "ErrorCode" not in one.field)
        api = result.case.steps[step - 1].api
        by_field.setdefault((api.name if api else result.case.api, re.sub(r"\[.*?]", "[]", first.field)), []).append(first)
    lines = ["  The most test cases differ first in:"]
    for (api_name, name), found in sorted(by_field.items(), key=lambda item: -len(item[1]))[:FREQUENT_SHOWN]:
        one = found[0]
        lines.append(
            f"  {len(found):>6}  {api_name} {name}, as in {one.case}: Kafka {_value(one.kafka)[:40]}, here {_value(one.other)[:40]}"
        )
    return lines


def crashes(results: Iterable[Result]) -> dict[str, list[str]]:
    """Returns the test cases by the way in which they have crashed the broker."""
    found: dict[str, list[str]] = {}
    for result in (one for one in results if one.has_crashed):
        found.setdefault(result.why, []).append(result.case.name)
    return found


def describe(result: Result, terminal: Terminal, both: bool, versions: str = "") -> list[str]:
    """Returns lines with the steps of the test case, its differences, and the command that repeats it.

    `both` adds the complete responses. `versions` lists the other versions that differ in the same way.
    """
    lines = [terminal.paint(result.case.name, "bold") + (f"  {result.case.why}" if result.case.why else "")]
    places = dict(zip(result.case.steps_with_outcome(), range(len(result.case.steps))))
    for number, step in enumerate(result.case.steps, 1):
        lines.append(f"  {number}. {step.describe()}")
        here = [d for d in result.differences if d.step == number]
        if both and here and not result.has_crashed:
            for name, responses in zip(("Kafka", "other"), result.responses):
                outcome = responses[places[number]] if places[number] < len(responses) else {"ended": "nothing"}
                lines.append(f"       {name}  {_value(outcome.get('answer', outcome.get('ended')))}")
        lines += [f"     {terminal.paint('≠', 'red')} {d.field}: Kafka {_value(d.kafka)}, here {_value(d.other)}" for d in here]
    return [*lines, f"     again  {result.again}" + (f"   (the same at version {versions})" if versions else "")]


def _value(value: Any) -> str:
    return value if isinstance(value, str) and not value.startswith("$") else json.dumps(value, ensure_ascii=False)


def as_json(results: list[Result], about: dict[str, Any]) -> dict[str, Any]:
    return about | {
        "apis": {name: {state: row[state] for state in STATES} for name, row in by_api(results).items()},
        "differences": [
            {
                "conversation": d.case,
                "step": d.step,
                "field": d.field,
                "kafka": d.kafka,
                "other": d.other,
                "excused": why or None,
                "again": result.again,
            }
            for result in results
            for d, why in [*((d, "") for d in result.differences), *result.expected]
        ],
        "not_compared": {result.case.name: result.why for result in results if result.state in (LACKING, NOT_RUN)},
    }


def _plain_text(result: Result, versions: str = "") -> str:
    plain = Terminal()
    plain.colour = False
    return "\n".join(describe(result, plain, True, versions))


def write_page(results: list[Result], document: dict[str, Any], command: str) -> Path:
    """Writes the HTML report into a new directory under runs/."""
    from ordeal.reports.conform import render

    paths.runs_dir().mkdir(parents=True, exist_ok=True)
    directory = Path(tempfile.mkdtemp(prefix=f"conform-{time.strftime('%Y%m%dT%H%M%S')}-", dir=paths.runs_dir()))
    directory.chmod(0o755)
    explanations = [
        {"api": c.case.api, "name": c.case.name, "fields": len(c.differences), "text": _plain_text(c, versions)}
        for c, versions in grouped([c for c in results if c.state == DIFFERING])
    ]
    return render(directory, document | {"command": command, "stories": explanations, "versions": facts.versions()})


def write_junit(path: Path, results: list[Result], unneeded: list[str], took_s: float) -> None:
    """Writes one JUnit case per test case. An unknown difference is a failure, and a case that could not run is an error."""
    suite = ElementTree.Element("testsuite", name="ordeal.conform", time=f"{took_s:.1f}")

    def add(api: str, name: str, tag: str, message: str, text: str = "") -> None:
        element = ElementTree.SubElement(suite, "testcase", classname=f"ordeal.conform.{api}", name=name, time="0")
        if tag:
            ElementTree.SubElement(element, tag, message=message).text = text

    tags = {DIFFERING: "failure", NOT_RUN: "error", LACKING: "skipped", KNOWN: "skipped", EQUAL: ""}
    for result in results:
        text = _plain_text(result) if result.differences else ""
        add(result.case.api, result.case.name, tags[result.state], result.why or f"{len(result.differences)} fields differ", text)
    for entry in unneeded:
        add("known", entry, "failure", "this known difference no longer occurs")
    path.write_text(counted(suite), encoding="utf-8")
