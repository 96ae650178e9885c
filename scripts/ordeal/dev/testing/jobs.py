"""Finds tests and groups them into jobs. A job is one pytest or doctest process, which runs tests of one file."""

import json
import re
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.dev.testing.suites import DEFAULT, FAILED, LONG, SKIPPED, TIERS, TIMEOUT_S, Case, Result
from ordeal.errors import OrdealError
from ordeal.tail import Tail

EVENTS, OUTPUT = "events.jsonl", "output.log"  # in a job's directory
LISTING_TIMEOUT_S = 300


@dataclass(frozen=True)
class Job:
    cases: tuple[Case, ...]

    @property
    def name(self) -> str:
        return self.cases[0].id if len(self.cases) == 1 else self.cases[0].file

    @property
    def cpus(self) -> float:
        return max(case.cpus for case in self.cases)

    @property
    def alone(self) -> bool:
        return any(case.alone for case in self.cases)

    @property
    def timeout_s(self) -> float:
        """pytest enforces each test's own timeout. This one ends doctest, and a pytest that is stuck outside Python code."""
        limits = [case.timeout_s for case in self.cases]
        if self.cases[0].program:
            return max(limits)
        return max(limits) + (sum(limits) if self.cases[0].tier == LONG else max(limits))

    def prepare(self, directory: Path) -> list[str]:
        """Creates the job's directory, and returns its command."""
        directory.mkdir()
        first = self.cases[0]
        if first.program:
            names = ",".join(re.sub(r"[\\,]", "?", case.name) for case in self.cases)  # doctest's filters treat both specially
            return _doctest(directory, first.program, f"--source-file=*{first.file}", f"--test-case={names}")
        (directory / "only.json").write_text(json.dumps([case.id for case in self.cases]))
        return _pytest(directory, f"--only={directory / 'only.json'}", f"--basetemp={directory / 'tmp'}", first.file)

    def results(self, directory: Path, problem: str) -> list[Result]:
        """Returns one result per test. `problem` describes how the process ended, unless it succeeded."""
        output = (directory / OUTPUT).read_text(errors="replace").strip() if (directory / OUTPUT).exists() else ""
        latest = {_id(event, [self.cases[0].file]): event for event in Tail(directory / EVENTS).read()}
        results, ending = [], f"its process {problem or 'exited'}"
        for case in self.cases:
            match latest.get(case.id, {}):
                case {"event": "end", "outcome": outcome} as event:
                    message = event.get("message", output if outcome == FAILED else "")
                    results.append(Result(case, outcome, event.get("seconds", 0), event.get("cpu_seconds", 0), message))
                case {"event": "start"}:
                    results.append(Result(case, FAILED, message=f"{output}\nthe test was running when {ending}"))
                case _ if any(result.outcome == FAILED for result in results):
                    results.append(Result(case, SKIPPED, message=f"{ending} in an earlier test"))
                case _:
                    results.append(Result(case, FAILED, message=f"{output}\nthe test had not started when {ending}"))
        if problem and all(result.outcome != FAILED for result in results):  # for example, a leak report
            results[-1] = Result(self.cases[-1], FAILED, message=f"{output}\n{ending} after this last test")
        return results


def find(python_files: Iterable[str], programs: Mapping[Path, set[str]]) -> list[Case]:
    """Lists the tests of these Python files, and of these source files of each doctest program."""
    cases = []
    with tempfile.TemporaryDirectory() as scratch:
        directory = Path(scratch)
        if files := sorted(python_files):
            cases += [Case(**event) for event in _listed(directory, _pytest(directory, "--collect-only", "-qq", *files))]
        for program, sources in programs.items():
            for event in _listed(directory, _doctest(directory, str(program), "--list-test-cases", "--no-skip")):
                if name := _id(event, sources):
                    tier = event["suite"] if event["suite"] in TIERS else DEFAULT
                    cases.append(Case(name, tier, event["timeout_s"] or TIMEOUT_S[tier], program=str(program)))
    if repeated := [name for name, count in Counter(case.id for case in cases).items() if count > 1]:
        raise OrdealError(f"several tests have the name {repeated[0]}", "rename one of them")
    return cases


def group(cases: Iterable[Case]) -> list[Job]:
    """The tests of a file share a process. A long test gets its own, unless that would repeat the work of a fixture."""
    groups = defaultdict(list)
    for case in cases:
        separate = case.tier == LONG and not case.shares_setup
        groups[case.id if separate else case.file, case.tier, case.alone, case.cpus].append(case)
    return [Job(tuple(members)) for members in groups.values()]


def _pytest(directory: Path, *arguments: str) -> list[str]:
    options = [f"--config-file={paths.ROOT / 'pytest.ini'}", f"--events={directory / EVENTS}", "--tb=short"]
    return [sys.executable, "-m", "pytest", *options, *arguments]


def _doctest(directory: Path, program: str, *arguments: str) -> list[str]:
    return ["env", f"ORDEAL_TEST_EVENTS={directory / EVENTS}", program, "--minimal", *arguments]


def _id(event: dict[str, Any], sources: Iterable[str]) -> str:
    """Returns an empty string for a doctest case of another file. With a shared compiler cache, its path can be another clone's."""
    return event.get("id") or next((f"{file}::{event['name']}" for file in sources if f"/{event['file']}".endswith(f"/{file}")), "")


def _listed(directory: Path, command: list[str]) -> list[dict[str, Any]]:
    (directory / EVENTS).write_text("")
    try:
        subprocess.run(command, cwd=paths.ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=LISTING_TIMEOUT_S, check=True)
    except (subprocess.CalledProcessError, subprocess.TimeoutExpired) as error:
        detail = (error.stdout or b"").decode(errors="replace") or str(error)
        raise OrdealError("the tests could not be listed", "fix the error above", detail=detail) from error
    return [event for event in map(json.loads, (directory / EVENTS).read_text().splitlines()) if event.pop("event") == "found"]
