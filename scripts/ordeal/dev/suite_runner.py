"""The course of a test run: suites one after another, the first of them while C++ still compiles, and what they took.

How long each suite took last time on this machine says how long is left; before there is such a time, a typical one does.
"""

import contextlib
import json
import threading
import time
from collections.abc import Iterable
from dataclasses import dataclass
from xml.etree import ElementTree

from ordeal import paths
from ordeal.dev import suites
from ordeal.dev.suites import Result, Suite
from ordeal.errors import OrdealError
from ordeal.reports.escaping import xml_document
from ordeal.terminal import Terminal, seconds
from ordeal.toolchain import build

OUTPUT_SHOWN = 80  # lines of a failed suite's output
SLOWEST = 10
TIMES = paths.ROOT / ".cache" / "test-times.json"
TYPICAL_S = {
    "unit": 70,
    "harness": 170,
    "browser": 20,
    "fuzz": 95,
    "nemesis": 20,
    "sim": 65,
    "conform": 60,
    "clients": 175,
    "tools": 160,
    "trials": 430,
    "kafka": 275,
    "package": 55,
    "compose": 5,
}


@dataclass
class Outcome:
    suite: Suite
    results: list[Result]
    took_s: float

    def count(self, key: str) -> int:
        return sum(getattr(r, key) for r in self.results)


class Silent(Terminal):
    """For a suite in the background: the build has the live line."""

    def live(self, label: str, text: str, below: str = "") -> None:
        pass

    def clear(self) -> None:
        pass


class Course:
    def __init__(self, terminal: Terminal, level: str, chosen: list[Suite]):
        self.terminal, self.level, self.chosen = terminal, level, chosen
        self.known = _known_times().get(level, {})
        self.outcomes: list[Outcome] = []

    def run(self) -> list[Outcome]:
        """Everything that the suites need is built on the way."""
        build.ensure(self.terminal, (*build.TRIAL_TARGETS, "ordeal-judge"), whole=True)
        early = [s for s in self.chosen if s.while_building]
        beside = threading.Thread(target=lambda: [self._hold(s, Silent(self.terminal.stream)) for s in early], daemon=True)
        beside.start()
        try:
            build.ensure(self.terminal, ())
            for suite in self.chosen:
                with contextlib.suppress(OrdealError):  # the suite meets it again, and says so
                    suite.prepare(self.terminal)
            beside.join()
        except BaseException:
            suites.stop()
            raise
        for outcome in self.outcomes:
            self._show(outcome)
        for suite in self.chosen:
            if suite not in early:
                self._show(self._hold(suite, self.terminal))
        _remember(self.level, self.outcomes)
        return self.outcomes

    def _hold(self, suite: Suite, terminal: Terminal) -> Outcome:
        began = time.monotonic()
        try:
            results = suite.run(terminal, self.level)
        except (OrdealError, OSError) as error:  # a suite that cannot start is a failure of the suite, not of the run
            detail = getattr(error, "detail", "")
            results = [Result(suite.name, failed=1, output=f"{detail}\n{error}", failures=[str(error)])]
        self.outcomes.append(Outcome(suite, results, time.monotonic() - began))
        return self.outcomes[-1]

    def _show(self, outcome: Outcome) -> None:
        show(self.terminal, outcome)
        held = {o.suite.name for o in self.outcomes}
        left = sum(self.known.get(s.name, TYPICAL_S.get(s.name, 0)) for s in self.chosen if s.name not in held)
        if left:
            self.terminal.line(f"            about {seconds(max(60, left))} left")


def show(terminal: Terminal, outcome: Outcome) -> None:
    passed, failed, skipped = (outcome.count(key) for key in ("passed", "failed", "skipped"))
    word = terminal.paint("FAIL", "red", "bold") if failed else terminal.paint("ok", "green")
    what = f"{passed:>5} passed, {failed} failed{f', {skipped} skipped' if skipped else ''}"
    terminal.line(f"  {outcome.suite.name:<9} {word:<5} {what}  {seconds(outcome.took_s):>9}  {outcome.suite.what}")
    for result in outcome.results:
        if result.failed:
            terminal.lines(result.output.splitlines()[-OUTPUT_SHOWN:])
            for name in result.failures:
                terminal.line(f"            {terminal.paint('failed', 'red')}: {outcome.suite.name}: {result.name}: {name}")


def slowest(outcomes: Iterable[Outcome]) -> list[tuple[float, str]]:
    """Seconds and names; none of less than a second."""
    return sorted((case for o in outcomes for r in o.results for case in r.cases if case[0] >= 1), reverse=True)[:SLOWEST]


def write_junit(path: str, outcomes: list[Outcome]) -> None:
    root = ElementTree.Element("testsuites")
    for outcome in outcomes:
        for r in outcome.results:
            took, all_cases = f"{r.took_s:.2f}", str(r.passed + r.failed + r.skipped)
            element = ElementTree.SubElement(
                root,
                "testsuite",
                name=f"{outcome.suite.name}.{r.name}",
                tests=all_cases,
                failures=str(r.failed),
                skipped=str(r.skipped),
                time=took,
            )
            case = ElementTree.SubElement(element, "testcase", classname=outcome.suite.name, name=r.name, time=took)
            if r.failed:
                ElementTree.SubElement(case, "failure", message="; ".join(r.failures)).text = r.output[-8000:]
    (paths.ROOT / path).write_text(xml_document(root), encoding="utf-8")


def _known_times() -> dict[str, dict[str, float]]:
    try:
        return json.loads(TIMES.read_text())
    except (OSError, ValueError):  # none yet, or cut short: typical times do
        return {}


def _remember(level: str, outcomes: list[Outcome]) -> None:
    known = _known_times()
    known.setdefault(level, {}).update({o.suite.name: round(o.took_s, 1) for o in outcomes})
    TIMES.parent.mkdir(exist_ok=True)
    TIMES.write_text(json.dumps(known))
