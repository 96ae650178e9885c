"""A pytest plugin that applies tiers and timeouts, and reports tests to the runner.

It writes one JSON object per line: `found` with the fields of a Case, `start`, and `end` with the fields of a Result.
broker/base/events_test.h does the same for doctest.
"""

import dataclasses
import json
import os
import time
from collections.abc import Generator
from pathlib import Path
from typing import Any

import pytest

from ordeal.dev.testing.suites import CI, DEFAULT, FAILED, LONG, LONG_CPUS, PASSED, SKIPPED, TIMEOUT_S, Case, suite_of

MARKERS = (
    "slow: left out by `./ordeal test --quick`",
    "ci: runs only with `./ordeal test --ci`",
    "long: runs only with `./ordeal test --long`",
    "cpus(n): the number of CPUs that the test keeps busy, such as 0.2",
    "alone: no other test runs at the same time",
)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--events", type=Path, help="append an event per test to this file")
    parser.addoption("--only", type=Path, help="run only the tests whose ids this JSON file lists")


def pytest_configure(config: pytest.Config) -> None:
    for marker in MARKERS:
        config.addinivalue_line("markers", marker)
    if config.option.events:
        config.pluginmanager.register(Events(config.option.events))


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Function]) -> None:
    if config.option.only:
        wanted = set(json.loads(config.option.only.read_text()))
        items[:] = [item for item in items if item.nodeid in wanted]
    for item in items:
        item.add_marker(pytest.mark.timeout(_case_of(item).timeout_s))


def _case_of(item: pytest.Function) -> Case:
    parameters, of_parameters = (item.callspec.params, item.callspec.marks) if hasattr(item, "callspec") else ({}, [])
    closest_first = [*of_parameters, *item.iter_markers()]  # pytest lists a function's marks before those of its parameters
    marks = {mark.name: mark.args for mark in reversed(closest_first)}
    suite, tier = suite_of(item.nodeid), next((mark.name for mark in closest_first if mark.name in (CI, LONG)), DEFAULT)
    fixtures = [definitions[-1] for definitions in item._fixtureinfo.name2fixturedefs.values()]
    return Case(
        item.nodeid,
        tier,
        timeout_s=marks.get("timeout", [TIMEOUT_S[tier]])[0],
        cpus=marks.get("cpus", [max(suite.cpus, LONG_CPUS) if tier == LONG else suite.cpus])[0],
        alone=(suite.alone and "cpus" not in marks) or "alone" in marks or (tier != DEFAULT and "kafka" in parameters.values()),
        slow="slow" in marks,
        shares_setup=any(fixture.scope != "function" and fixture.baseid for fixture in fixtures),
    )


class Events:
    def __init__(self, file: Path):
        self._file = file
        self._reports: list[pytest.TestReport] = []

    def pytest_collection_finish(self, session: Any) -> None:
        if session.config.option.collectonly:
            for item in session.items:
                self._write("found", **dataclasses.asdict(_case_of(item)))

    @pytest.hookimpl(wrapper=True)
    def pytest_make_collect_report(self) -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
        report = yield
        if report.skipped:  # its tests would be missing from the summary
            report.outcome, report.longrepr = "failed", "skip the tests with a marker or a fixture, instead of skipping the module"
        return report

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        self._reports.append(report)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_protocol(self, item: pytest.Item) -> Generator[None, object, object]:
        self._reports.clear()
        self._write("start", id=item.nodeid)
        began, cpu = time.monotonic(), sum(os.times()[:4])
        result = yield
        outcome, message = self._outcome()
        times = {"seconds": time.monotonic() - began, "cpu_seconds": sum(os.times()[:4]) - cpu}
        self._write("end", id=item.nodeid, outcome=outcome, message=message, **times)
        return result

    def _outcome(self) -> tuple[str, str]:
        """Combines the setup, the call and the teardown."""
        if failed := [report for report in self._reports if report.failed]:
            return FAILED, "\n".join([failed[-1].capstdout, failed[-1].capstderr, *(report.longreprtext for report in failed)]).strip()
        for report in self._reports:
            if report.skipped:
                return SKIPPED, report.longrepr[2].removeprefix("Skipped: ") if isinstance(report.longrepr, tuple) else "expected to fail"
        return PASSED, ""

    def _write(self, event: str, **fields: object) -> None:
        with self._file.open("a") as out:
            out.write(json.dumps({"event": event, **fields}) + "\n")
