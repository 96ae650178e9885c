"""Runs the test suites in sequence and records their durations. The first suites start while C++ is still compiling.

The remaining time is estimated from each suite's last duration on this machine, or from a typical one.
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
    """A terminal for a suite that runs in the background, while the build owns the live line."""

    def live(self, label: str, text: str, below: str = "") -> None:
        pass

    def clear(self) -> None:
        pass


class SuiteRunner:
    def __init__(self, terminal: Terminal, level: str, chosen: list[Suite]):
        self.terminal, self.level, self.chosen = terminal, level, chosen
        self.known = _known_times().get(level, {})
        self.outcomes: list[Outcome] = []

    def run(self) -> list[Outcome]:
        """Builds what the suites need, and runs them."""
        build.ensure(self.terminal, (*build.TRIAL_TARGETS, "ordeal-judge"), whole=True)
        early = [s for s in self.chosen if s.while_building]
        background = threading.Thread(target=lambda: [self._run_suite(s, Silent(self.terminal.stream)) for s in early], daemon=True)
        background.start()
        try:
            build.ensure(self.terminal, ())
            for suite in self.chosen:
                with contextlib.suppress(OrdealError):  # the suite hits the same error and reports it
                    suite.prepare(self.terminal)
            background.join()
        except BaseException:
            suites.stop()
            raise
        for outcome in self.outcomes:
            self._show(outcome)
        for suite in self.chosen:
            if suite not in early:
                self._show(self._run_suite(suite, self.terminal))
        _remember(self.level, self.outcomes)
        return self.outcomes

    def _run_suite(self, suite: Suite, terminal: Terminal) -> Outcome:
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
        finished = {o.suite.name for o in self.outcomes}
        left = sum(self.known.get(s.name, TYPICAL_S.get(s.name, 0)) for s in self.chosen if s.name not in finished)
        if left:
            self.terminal.line(f"            about {seconds(max(60, left))} left")


def show(terminal: Terminal, outcome: Outcome) -> None:
    passed, failed, skipped = (outcome.count(key) for key in ("passed", "failed", "skipped"))
    status = terminal.paint("FAIL", "red", "bold") if failed else terminal.paint("ok", "green")
    what = f"{passed:>5} passed, {failed} failed{f', {skipped} skipped' if skipped else ''}"
    terminal.line(f"  {outcome.suite.name:<9} {status:<5} {what}  {seconds(outcome.took_s):>9}  {outcome.suite.what}")
    _show_failures(terminal, outcome, OUTPUT_SHOWN)


def repeat_failures(terminal: Terminal, outcomes: list[Outcome]) -> None:
    """Repeats the failures of earlier suites, because a CI system may show only the end of the output."""
    for outcome in outcomes[:-1]:
        _show_failures(terminal, outcome, OUTPUT_SHOWN // 2)


def _show_failures(terminal: Terminal, outcome: Outcome, lines: int) -> None:
    for result in outcome.results:
        if result.failed:
            terminal.lines(result.output.splitlines()[-lines:])
            for name in result.failures:
                terminal.line(f"            {terminal.paint('failed', 'red')}: {outcome.suite.name}: {result.name}: {name}")


def slowest(outcomes: Iterable[Outcome]) -> list[tuple[float, str]]:
    """Returns the duration and name of the slowest tests that took at least a second."""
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
    except (OSError, ValueError):  # the file is missing or truncated, so typical durations are used
        return {}


def _remember(level: str, outcomes: list[Outcome]) -> None:
    known = _known_times()
    known.setdefault(level, {}).update({o.suite.name: round(o.took_s, 1) for o in outcomes})
    TIMES.parent.mkdir(exist_ok=True)
    TIMES.write_text(json.dumps(known))
