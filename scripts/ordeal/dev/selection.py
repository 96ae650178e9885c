"""Selects the tests for a file: those in its directory, or else those in the nearest parent directory that has any.

C++ tests are found through tests.txt, in which CMake maps each test program to its source files. Python tests are found by name. Python
code, and data that only Python reads, is tested in a separate directory.
"""

import re
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath

from ordeal import paths
from ordeal.dev import suites
from ordeal.errors import OrdealError, usage
from ordeal.toolchain import build

NEMESIS = "faults/real/nemesis_test.py"  # a standalone program that does not use pytest
# The tests of these directories are located elsewhere.
ELSEWHERE = {
    "scripts/ordeal": ("scripts/tests",),
    "scripts/ordeal/throwaway": ("scripts/trials/package/test_throwaway.py",),
    "scripts/ordeal/package": ("scripts/trials/package/test_wheel.py",),
    "scripts/ordeal/api.py": ("scripts/trials/package/test_api.py",),
    "reports": ("scripts/tests/test_reports.py", "scripts/tests/browser"),
    "workloads/adapter/java": ("scripts/trials/clients/test_adapters.py",),
    "workloads/adapter/python": ("scripts/trials/clients/test_adapters.py",),
    "workloads/audit": ("workloads/client/native/world",),
    "compose": ("scripts/trials/compose",),
    "broker/channel": ("workloads/client/native/world",),
    "broker/env": ("broker/real/real_env_test.cpp", "broker/simulated/sim_executor_test.cpp"),
    "broker/mutation": ("broker/meta/raft_mutation_test.cpp", "workloads/config/config_test.cpp"),
    "checker/audit/main.cpp": ("scripts/trials/sim/test_planted_violations.py",),
    "checker/command": ("scripts/tests/test_check_operations.py",),
    "workloads/program/commands": ("scripts/trials/real/test_workload_program.py",),
    "workloads/real": ("scripts/trials/real/test_secured_trials.py",),
    "workloads/program/main.cpp": ("scripts/trials/real/test_workload_program.py",),
    "workloads/program": ("workloads/log", "workloads/register"),
    "cmake": ("scripts/tests/test_building.py",),
}
PAGES = "scripts/tests/test_documents.py"


@dataclass
class Chosen:
    cases: dict[str, set[str]] = field(default_factory=lambda: defaultdict(set))  # the selected source files of each doctest program
    files: set[str] = field(default_factory=set)  # for pytest
    alone: list[str] = field(default_factory=list)  # the paths that have no tests

    def targets(self) -> tuple[str, ...]:
        """Returns the targets to build. Trials run the real programs."""
        real = any(map(_runs_programs, self.files))
        injector = ("ordeal-nemesis",) if NEMESIS in self.files or (not real and any(map(_reads_plans, self.files))) else ()
        return (*sorted(self.cases), *injector, *((*build.TRIAL_TARGETS, *build.OTHER_PROGRAMS, "ordeal-check-audit") if real else ()))

    def suites(self) -> list[suites.Suite]:
        found, python = [], sorted(self.files - {NEMESIS})
        if self.cases:
            found.append(suites.Suite("unit", "C++ tests of these files", True, suites.unit_of(self.cases)))
        if python:
            abreast = len(python) > 1 and all(file.startswith("scripts/tests/test_") for file in python)
            found.append(suites.Suite("python", "Python tests of these files", True, suites.pytest_of(python, "python", abreast)))
        if NEMESIS in self.files:
            found.append(next(s for s in suites.SUITES if s.name == "nemesis"))
        return found


def choose(names: Iterable[str], table: str) -> Chosen:
    """Selects the tests for `names`, which are files and directories relative to the root. `table` is the text of tests.txt."""
    programs = {source: program for program, _, source in (line.partition(" ") for line in table.splitlines())}
    tests = sorted({*programs, *_python_tests()})
    chosen = Chosen()
    for name in names:
        found = _tests_for(name, tests)
        if not found:
            chosen.alone.append(name)
        for test in found:
            if test in programs:
                chosen.cases[programs[test]].add(test)
            else:
                chosen.files.add(test)
    return chosen


def named(arguments: Iterable[str]) -> list[str]:
    """Converts paths from the command line to paths relative to the root."""
    out = []
    for argument in arguments:
        path = Path(argument).resolve()
        if not path.exists():
            raise usage(f"there is no suite or file '{argument}'", "./ordeal test --help lists the suites")
        if not path.is_relative_to(paths.ROOT):
            raise usage(f"{argument} is not in this checkout")
        out.append(str(path.relative_to(paths.ROOT)))
    return out


def _python_tests() -> list[str]:
    directories = ("broker", "checker", "faults", "simulator", "workloads", "scripts/tests", "scripts/trials")
    found = (p for directory in directories for p in (paths.ROOT / directory).rglob("*.py"))
    return [str(p.relative_to(paths.ROOT)) for p in found if p.name.startswith("test_") or p.name.endswith("_test.py")]


def _runs_programs(file: str) -> bool:
    """Returns whether a Python test needs the built programs. Most tests in scripts/tests use fakes."""
    return (
        file.startswith("scripts/trials")
        or re.search(r"paths\.binary\(|judges\.figures\(|catalog\.", (paths.ROOT / file).read_text()) is not None
    )


def _reads_plans(file: str) -> bool:
    """Whether a Python test sets up trials, whose plans the real nemesis parses even where the other programs are fakes."""
    return re.search(r"options\.(resolve|of_command)\(|plans\.parse\(|from test_cli import", (paths.ROOT / file).read_text()) is not None


def _tests_for(name: str, tests: list[str]) -> list[str]:
    if name in tests:
        return [name]
    if name == ".":
        return tests
    if name.endswith(".md"):
        return [PAGES]
    place = PurePosixPath(name)
    below = [t for t in tests if t.startswith(f"{name}/")]
    if below:
        return below
    for directory, others in ELSEWHERE.items():
        if place.is_relative_to(directory):
            own = f"scripts/tests/test_{place.stem}.py"
            return [own] if own in tests and place.suffix == ".py" else sorted({t for other in others for t in _tests_for(other, tests)})
    for above in place.parents:
        beside = [t for t in tests if PurePosixPath(t).parent == above]
        if beside:
            return beside
    return []


def table(directory: Path) -> str:
    try:
        return (directory / "tests.txt").read_text()
    except OSError as error:
        raise OrdealError(f"{paths.shown(directory)} has no table of its tests: {error.strerror}", "./ordeal build") from error
