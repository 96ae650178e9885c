"""Selects the tests for a file: those in its directory, or else those in the nearest parent directory that has any.

C++ tests are found through tests.txt, in which CMake maps each test program to its source files. Python tests are found by name. Python
code, and data that only Python reads, is tested in a separate directory.
"""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath

from ordeal import checkout, paths
from ordeal.dev.testing import subjects
from ordeal.dev.testing.suites import suite_of
from ordeal.errors import OrdealError, usage
from ordeal.toolchain import build

NEMESIS = "faults/real/nemesis_tests"
RUNNER = "scripts/tests/test_runner.py"
# The tests of these directories are located elsewhere.
ELSEWHERE = {
    "scripts/ordeal": ("scripts/tests",),
    "scripts/ordeal/throwaway": ("scripts/trials/package/test_throwaway.py", "scripts/trials/package/test_node_faults.py"),
    "scripts/ordeal/interception": ("scripts/trials/real/test_app_faithful_faults.py",),
    "testbroker": tuple(f"scripts/trials/package/test_{name}.py" for name in ("throwaway", "node_faults", "request_faults", "control")),
    **dict.fromkeys(("testbroker/go", "testbroker/java", "testbroker/node"), ("scripts/trials/package/test_languages.py",)),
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
    "workloads/probes": ("simulator/trial/sim_view_test.cpp", "scripts/trials/real/test_situations_on_brokers.py"),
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
        injector = ("ordeal-nemesis",) if any(file.startswith(NEMESIS) or _reads_plans(file) for file in self.files) else ()
        programs = (*build.TRIAL_TARGETS, *build.OTHER_PROGRAMS, "ordeal-check-audit") if real else injector
        return (*sorted(self.cases), *programs, *(["ordeal_doctest_main"] if RUNNER in self.files else []))


def choose(names: Collection[str], table: str, suites: Collection[str] = (), by_subject: bool = False) -> Chosen:
    """Selects these suites and the tests for `names`, which are files and directories relative to the root.

    `table` is the text of tests.txt. `by_subject` adds the test files whose subject includes one of the names.
    """
    programs = {source: program for program, _, source in (line.partition(" ") for line in table.splitlines())}
    tests = sorted({*programs, *_python_tests()})
    # Deriving every subject takes seconds, and a test file selects only itself.
    prefixes = dict(zip(tests, map(subjects.Subjects().prefixes_of, tests), strict=True)) if by_subject and {*names} - {*tests} else {}
    chosen, selected = Chosen(), [test for test in tests if suite_of(test).name in suites]
    for name in names:
        found = _tests_for(name, tests)
        if name not in tests:
            found = [*found, *(test for test, subject in prefixes.items() if _overlaps(name, subject))]
        if not found:
            chosen.alone.append(name)
        selected += found
    for test in selected:
        if test in programs:
            chosen.cases[programs[test]].add(test)
        else:
            chosen.files.add(test)
    return chosen


def changed() -> list[str]:
    """Returns the files that differ from the last commit, including new ones."""
    status = checkout.git("status", "--porcelain", "-z", "--no-renames", "--untracked-files=all")
    return [line[3:] for line in status.split("\0") if line]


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


def _overlaps(name: str, subject: tuple[str, ...]) -> bool:
    return f"{name}/".startswith(subject) or any(prefix.startswith(f"{name}/") for prefix in subject)


def _python_tests() -> list[str]:
    found = [file for directory in ("scripts/tests", "scripts/trials") for file in (paths.ROOT / directory).rglob("test_*.py")]
    found += [file for file in (paths.ROOT / NEMESIS).glob("*.py") if "def test_" in file.read_text()]
    return [str(file.relative_to(paths.ROOT)) for file in found]


def _runs_programs(file: str) -> bool:
    """Returns whether a Python test needs the built programs. Most tests in scripts/tests use fakes."""
    return (
        file.startswith("scripts/trials")
        or re.search(r"paths\.binary\(|build\.ensure\(Terminal\(\)|judges\.figures\(|catalog\.", (paths.ROOT / file).read_text())
        is not None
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
        directories = (str(above), str(above / PurePosixPath(NEMESIS).name))
        beside = [t for t in tests if t.rpartition("/")[0] in directories]
        if beside:
            return beside
    return []


def table(directory: Path) -> str:
    try:
        return (directory / "tests.txt").read_text()
    except OSError as error:
        raise OrdealError(f"{paths.shown(directory)} has no table of its tests: {error.strerror}", "./ordeal build") from error
