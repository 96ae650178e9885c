"""Collects the results of a run, and reports them as text, JSON and JUnit XML."""

import dataclasses
import fnmatch
import time
from collections.abc import Iterator
from typing import Any
from xml.etree import ElementTree

from ordeal import paths
from ordeal.dev.testing.suites import FAILED, OUTCOMES, SKIPPED, SUITES, Result, Suite, suite_of
from ordeal.reports.escaping import xml_document
from ordeal.terminal import Terminal, seconds

ALLOWED_SKIPS = "scripts/trials/allowed-skips.txt"
OUTPUT_LINES = 60  # per failure
SLOWEST = 10


class Summary:
    def __init__(self, terminal: Terminal, strict_skips: bool):
        self.results: list[Result] = []
        self._terminal, self._began = terminal, time.monotonic()
        self._allowed_skips = _allowed_skips() if strict_skips else ["*"]

    def add(self, results: list[Result]) -> None:
        for result in results:
            skip = f"{result.case.id}: {result.message}"
            if result.outcome == SKIPPED and not any(fnmatch.fnmatchcase(skip, pattern) for pattern in self._allowed_skips):
                result = dataclasses.replace(result, outcome=FAILED, message=f"{ALLOWED_SKIPS} does not list this skip: {result.message}")
            if result.outcome == FAILED:
                self._terminal.phase(FAILED, result.case.id)
            self.results.append(result)

    @property
    def exit_code(self) -> int:
        return 1 if self._with(FAILED) else 0

    def show(self) -> None:
        """Failures come last, because a CI system may keep only the end of the output."""
        line, paint = self._terminal.line, self._terminal.paint
        for suite, results in self._by_suite():
            passed, failed, skipped = _counts(results).values()
            status = paint("FAIL", "red", "bold") if failed else paint("ok  ", "green")
            counts = f"{passed:>5} passed, {failed} failed{f', {skipped} skipped' if skipped else ''}"
            line(f"  {suite.name:<10} {status} {counts}  {seconds(sum(result.seconds for result in results)):>11}  {suite.description}")
        if slowest := self._slowest():
            line("\nslowest tests:")
            self._terminal.lines(f"  {seconds(result.seconds):>11}  {result.case.id}" for result in slowest)
        for result in self._with(SKIPPED):
            line(f"{paint(SKIPPED, 'yellow')}: {result.case.id}: {result.message}")
        for result in self._with(FAILED):
            line(f"\n{paint(FAILED, 'red')}: {result.case.id}")
            self._terminal.lines(result.message.strip().splitlines()[-OUTPUT_LINES:])
        passed, failed, skipped = _counts(self.results).values()
        notes = (f"; {skipped} skipped" if skipped else "") + ("; next: fix the failures above" if failed else "")
        line(f"\ntests took {seconds(time.monotonic() - self._began)} after the build{notes}")
        line(f"{passed} passed, {failed} failed")

    def as_json(self) -> dict[str, Any]:
        return {
            "exit": self.exit_code,
            **_counts(self.results),
            "failures": [result.case.name for result in self._with(FAILED)],
            "slowest": [{"seconds": round(result.seconds, 2), "name": result.case.id} for result in self._slowest()],
            "tests": [
                {"id": one.case.id, "outcome": one.outcome, "seconds": round(one.seconds, 2), "cpu_seconds": round(one.cpu_seconds, 2)}
                for one in self.results
            ],
        }

    def as_junit(self) -> str:
        root = ElementTree.Element("testsuites")
        for suite, results in self._by_suite():
            counts, took = _counts(results), round(sum(result.seconds for result in results), 2)
            totals = {"name": suite.name, "tests": len(results), "failures": counts[FAILED], "skipped": counts[SKIPPED], "time": took}
            element = ElementTree.SubElement(root, "testsuite", {key: str(value) for key, value in totals.items()})
            for result in results:
                case = ElementTree.SubElement(element, "testcase", classname=suite.name, name=result.case.id, time=f"{result.seconds:.2f}")
                if tag := {FAILED: "failure", SKIPPED: "skipped"}.get(result.outcome):
                    ElementTree.SubElement(case, tag, message=result.message.rpartition("\n")[2]).text = result.message[-8000:]
        return xml_document(root)

    def _with(self, outcome: str) -> list[Result]:
        return [result for result in self.results if result.outcome == outcome]

    def _slowest(self) -> list[Result]:
        return sorted((result for result in self.results if result.seconds >= 1), key=lambda result: -result.seconds)[:SLOWEST]

    def _by_suite(self) -> Iterator[tuple[Suite, list[Result]]]:
        for suite in SUITES:
            if results := [result for result in self.results if suite_of(result.case.file) is suite]:
                yield suite, results


def _counts(results: list[Result]) -> dict[str, int]:
    return {outcome: sum(result.outcome == outcome for result in results) for outcome in OUTCOMES}


def _allowed_skips() -> list[str]:
    lines = map(str.strip, (paths.ROOT / ALLOWED_SKIPS).read_text("utf-8-sig", "replace").splitlines())
    return [line for line in lines if line and not line.startswith("#")]
