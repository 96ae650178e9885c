"""Which tests stand beside a file, or above it where none are beside it.

C++ cases are found by the table that CMake writes (tests.txt: a program and the file whose cases it has), Python tests by
their names. What is written in Python is tested in a folder of its own, as are data that only Python reads.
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

NEMESIS = "faults/real/nemesis_test.py"  # a program of its own: it needs no pytest
# Folders whose tests stand elsewhere.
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
    "workloads/program/main.cpp": ("scripts/trials/real/test_workload_program.py",),
    "workloads/program": ("workloads/log", "workloads/register"),
    "cmake": ("scripts/tests/test_building.py",),
}
PAGES = "scripts/tests/test_documents.py"


@dataclass
class Chosen:
    cases: dict[str, set[str]] = field(default_factory=lambda: defaultdict(set))  # by doctest program, the files whose cases are meant
    files: set[str] = field(default_factory=set)  # for pytest
    alone: list[str] = field(default_factory=list)  # what no test stands beside or above

    def targets(self) -> tuple[str, ...]:
        """What has to be built; trials run the real programs."""
        real = any(map(_runs_programs, self.files))
        injector = ("ordeal-nemesis",) if NEMESIS in self.files or (not real and any(map(_reads_plans, self.files))) else ()
        return (*sorted(self.cases), *injector, *((*build.TRIAL_TARGETS, *build.OTHER_PROGRAMS, "ordeal-check-audit") if real else ()))

    def suites(self) -> list[suites.Suite]:
        found, python = [], sorted(self.files - {NEMESIS})
        if self.cases:
            found.append(suites.Suite("unit", "C++ cases beside these files", True, suites.unit_of(self.cases)))
        if python:
            abreast = len(python) > 1 and all(file.startswith("scripts/tests/test_") for file in python)
            found.append(suites.Suite("python", "Python tests beside these files", True, suites.pytest_of(python, "python", abreast)))
        if NEMESIS in self.files:
            found.append(next(s for s in suites.SUITES if s.name == "nemesis"))
        return found


def choose(names: Iterable[str], table: str) -> Chosen:
    """Of `names`, files and folders relative to the root; `table` is the text of tests.txt."""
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


def named(words: Iterable[str]) -> list[str]:
    """Paths as somebody typed them, relative to the root."""
    out = []
    for word in words:
        path = Path(word).resolve()
        if not path.exists():
            raise usage(f"there is no suite and no file '{word}'", "./ordeal test --help names the suites")
        if not path.is_relative_to(paths.ROOT):
            raise usage(f"{word} is not in this checkout")
        out.append(str(path.relative_to(paths.ROOT)))
    return out


def _python_tests() -> list[str]:
    folders = ("broker", "checker", "faults", "simulator", "workloads", "scripts/tests", "scripts/trials")
    found = (p for folder in folders for p in (paths.ROOT / folder).rglob("*.py"))
    return [str(p.relative_to(paths.ROOT)) for p in found if p.name.startswith("test_") or p.name.endswith("_test.py")]


def _runs_programs(file: str) -> bool:
    """Whether a Python test needs what is built; most of those in scripts/tests pretend."""
    return file.startswith("scripts/trials") or re.search(r"paths\.binary\(|judges\.figures\(", (paths.ROOT / file).read_text()) is not None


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
    for folder, others in ELSEWHERE.items():
        if place.is_relative_to(folder):
            own = f"scripts/tests/test_{place.stem}.py"
            return [own] if own in tests and place.suffix == ".py" else sorted({t for other in others for t in _tests_for(other, tests)})
    for above in place.parents:
        beside = [t for t in tests if PurePosixPath(t).parent == above]
        if beside:
            return beside
    return []


def table(folder: Path) -> str:
    try:
        return (folder / "tests.txt").read_text()
    except OSError as error:
        raise OrdealError(f"{paths.shown(folder)} has no table of its tests: {error.strerror}", "./ordeal build") from error
