"""The test suites, as data and three ways to run one: a doctest program, a pytest folder, a libFuzzer target.

Each yields a Result; `./ordeal test` prints them as they come and adds them up. A suite that cannot even start counts
as one failure, never as nothing.
"""

import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from xml.etree import ElementTree

from ordeal import capacity, paths
from ordeal.terminal import Terminal, seconds
from ordeal.toolchain import build

UNIT_TIMEOUT_S = 600  # one of them plays the script of every known bug, twice
PARTS = 16  # of a program's cases, at most
SUITE_TIMEOUT_S = 3600
QUICK, USUAL, LONG = "quick", "usual", "long"  # how much of each suite is run
LEFT_OUT = {QUICK: ("slow", "long"), USUAL: ("long",), LONG: ()}  # pytest markers
_PYTESTS: set[subprocess.Popen] = set()  # those that run now
FUZZ_SECONDS = {QUICK: 5, USUAL: 30, LONG: 300}  # a target

_DURATION = re.compile(r"^(\d+\.\d+) s: (.+)\n", re.MULTILINE)  # of one doctest case
_COUNTED = re.compile(r"passing the current filters: (\d+)")
_CASE = re.compile(r"^TEST CASE:\s*(.+)$", re.MULTILINE)
_SOURCE = re.compile(r"^/\S*?/(?=(?:broker|checker|faults|simulator|workloads)/\S+:\d+:)", re.MULTILINE)  # maybe another clone's
_DOCTEST = re.compile(r"test cases:\s*(\d+)\s*\|\s*(\d+) passed\s*\|\s*(\d+) failed\s*\|\s*(\d+) skipped")
_LIBFUZZER = re.compile(r"(?:#|stat::number_of_executed_units:\s*)(\d+)")


@dataclass
class Result:
    name: str
    passed: int = 0
    failed: int = 0
    skipped: int = 0
    took_s: float = 0.0
    output: str = ""  # shown when something failed
    failures: list[str] = field(default_factory=list)
    cases: list[tuple[float, str]] = field(default_factory=list)  # seconds and name of each


@dataclass
class Suite:
    name: str
    what: str
    quick: bool  # part of `test --quick`
    run: Callable[[Terminal, str], list[Result]]  # (terminal, level)
    while_building: bool = False  # needs no program but those of a trial, and minds no busy machine
    prepare: Callable[[Terminal], object] = lambda terminal: None  # builds what this suite alone needs


def unit(terminal: Terminal, level: str) -> list[Result]:
    """Every doctest program of the dev build."""
    folder = paths.build_dir("dev")
    table = folder / "tests.txt"  # what CMake knows today: older programs may lie about
    programs = [folder / name for name in sorted({line.split()[0] for line in table.read_text().splitlines()})] if table.exists() else []
    if not programs:
        return [Result("unit", failed=1, output=f"no test program in {folder}", failures=["no test program was built"])]
    return _side_by_side(lambda program: _doctest(terminal, program), programs)


def unit_of(cases: dict[str, set[str]]):
    """Of some doctest programs, the cases that stand in some files; in parts, so that one program keeps two processors busy."""

    def run(terminal: Terminal, level: str) -> list[Result]:
        chosen = [(paths.build_dir("dev") / program, tuple(sorted(cases[program]))) for program in sorted(cases)]
        parts = [(*one, part) for one in chosen for part in _parts(*one)]
        return _side_by_side(lambda part: _doctest(terminal, *part), parts)

    return run


def _only(sources: tuple[str, ...]) -> list[str]:
    return [f"--source-file={','.join(f'*{s}' for s in sources)}"] if sources else []


def _parts(program: Path, sources: tuple[str, ...]) -> list[tuple[str, ...]]:
    """doctest's options for each; a program that cannot count its cases is run whole, and shows what is wrong with it."""
    counted = _COUNTED.search(subprocess.run([program, "--count", *_only(sources)], capture_output=True, text=True, errors="replace").stdout)
    total = int(counted[1]) if counted else 0
    size = total // PARTS + 1
    return [(f"--first={at + 1}", f"--last={at + size}") for at in range(0, total, size)] or [()]


def _side_by_side(work, items: list) -> list[Result]:
    """At most two at a time, on any machine: some measure time."""
    with ThreadPoolExecutor(min(2, capacity.cpus())) as pool:
        return list(pool.map(work, items))


def _told(output: str) -> tuple[list[str], str]:
    """The cases that failed, and what doctest says of them; with durations it names every case."""
    parts = _SOURCE.sub("", _DURATION.sub("", output)).split("=" * 79 + "\n")
    blocks = [part for part in parts if " ERROR: " in part]
    failed = dict.fromkeys(name for block in blocks for name in _CASE.findall(block))
    return list(failed), "".join([*blocks, parts[-1]])


def _doctest(terminal: Terminal, program: Path, sources: tuple[str, ...] = (), part: tuple[str, ...] = ()) -> Result:
    """All cases of a program, or only those that stand in these files."""
    name = program.name.removesuffix("_test")
    terminal.live("unit", name)
    began = time.monotonic()
    command = [str(program), "--duration=true", *_only(sources), *part]
    try:
        done = subprocess.run(command, cwd=paths.ROOT, capture_output=True, text=True, errors="replace", timeout=UNIT_TIMEOUT_S)
        output, code = done.stdout + done.stderr, done.returncode
    except subprocess.TimeoutExpired as error:
        output, code = f"{error.stdout or ''}\nstill running after {UNIT_TIMEOUT_S} s", -1
    found = _DOCTEST.search(output)
    cases = [(float(took), f"{name}: {case}") for took, case in _DURATION.findall(output)]
    result = Result(name, took_s=time.monotonic() - began, output=output, cases=cases)
    if found:
        result.passed, result.failed = int(found[2]), int(found[3])
        if part:  # doctest counts the cases of other parts as passed
            result.passed = max(0, len(cases) - result.failed)
        result.skipped = 0 if sources else int(found[4])  # doctest counts the cases of other files too
        result.failures, result.output = _told(output)
    if code != 0 and not result.failed:  # crashed, or a leak after the last test
        result.failed, result.failures = 1, [f"ended with code {code}"]
    return result


def pytest_suite(folder: str, ignore: tuple[str, ...] = (), abreast: bool = False):
    """`abreast`: two files at a time, for tests that mind neither each other nor a busy machine. A trial keeps its pace, so two of
    them leave the machine idle most of the time."""

    return pytest_of([folder, *(w for i in ignore for w in ("--ignore", i))], folder.rsplit("/", 1)[-1], abreast)


def pytest_of(words: list[str], name: str, abreast: bool):
    def run(terminal: Terminal, level: str) -> list[Result]:
        select = [f"not {mark}" for mark in LEFT_OUT[level]]
        marks = ["-m", " and ".join(select)] if select else []
        return [_pytest(terminal, name, [*words, *marks, *(["-n", "2", "--dist", "loadfile"] if abreast else [])])]

    return run


def _pytest(terminal: Terminal, name: str, words: list[str]) -> Result:
    with tempfile.TemporaryDirectory() as scratch:
        report = Path(scratch) / "junit.xml"
        command = [sys.executable, "-m", "pytest", "-v", "--tb=short", "-p", "no:cacheprovider", f"--junitxml={report}", *words]
        began, lines = time.monotonic(), []
        child = subprocess.Popen(command, cwd=paths.ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
        _PYTESTS.add(child)
        try:
            for line in child.stdout:
                lines.append(line)
                if "::" in line:
                    terminal.live(name, line.split("::", 1)[1].strip(), f"{seconds(time.monotonic() - began)}")
            child.wait(SUITE_TIMEOUT_S)
        except BaseException:
            child.terminate()
            child.wait()
            raise
        finally:
            _PYTESTS.discard(child)
        result = Result(name, took_s=time.monotonic() - began, output="".join(lines))
        if report.is_file():
            _count(result, ElementTree.parse(report).getroot())
        if child.returncode not in (0, 5) and not result.failed:
            result.failed, result.failures = 1, [f"pytest ended with code {child.returncode}"]
        return result


def stop() -> None:
    """Ends what runs in other threads."""
    for child in tuple(_PYTESTS):
        child.terminate()
        child.wait()


def _count(result: Result, root: ElementTree.Element) -> None:
    for case in root.iter("testcase"):
        result.cases.append((float(case.get("time", 0)), f"{case.get('classname', '?').rsplit('.', 1)[-1]}: {case.get('name', '?')}"))
        if case.find("failure") is not None or case.find("error") is not None:
            result.failed += 1
            result.failures.append(case.get("name", "?"))
        elif case.find("skipped") is not None:
            result.skipped += 1
        else:
            result.passed += 1


def build_fuzzers(terminal: Terminal) -> list[str]:
    """Every libFuzzer target's name."""
    names = sorted(n for p in paths.ROOT.glob("*/*/CMakeLists.txt") for n in re.findall(r"^ordeal_fuzzer\((\w+)", p.read_text(), re.MULTILINE))
    if names:
        build.ensure(terminal, tuple(names), "fuzz", whole=True)
    return names


def fuzz(terminal: Terminal, level: str) -> list[Result]:
    """A short run of every libFuzzer target, from its corpus if it has one."""
    names = build_fuzzers(terminal)
    if not names:
        return [Result("fuzz", failed=1, output="no CMakeLists.txt declares a fuzzer", failures=["no fuzz target"])]
    return _side_by_side(lambda name: _fuzz(terminal, paths.build_dir("fuzz") / "fuzz" / name, FUZZ_SECONDS[level]), names)


def _fuzz(terminal: Terminal, target: Path, limit: int) -> Result:
    name = target.name
    terminal.live("fuzz", f"{name} for {limit} s")
    with tempfile.TemporaryDirectory() as scratch:
        command = [str(target), f"-max_total_time={limit}", "-print_final_stats=1", "-rss_limit_mb=2048", f"-artifact_prefix={scratch}/", scratch]
        began = time.monotonic()
        done = subprocess.run(command, cwd=scratch, capture_output=True, text=True, errors="replace", timeout=limit + 120)
        result = Result(name, took_s=time.monotonic() - began, output=done.stdout[-4000:] + done.stderr[-8000:])
        runs = [int(n) for n in _LIBFUZZER.findall(done.stderr)]
        if done.returncode == 0 and runs and max(runs) > 0:
            result.passed = 1
        else:
            found = next(Path(scratch).glob("*-*"), None)
            kept = found.read_bytes().hex() if found else "no input was saved"
            result.failed, result.failures = 1, [f"{name}: input {kept[:400]}"]
        return result


def nemesis(terminal: Terminal, level: str) -> list[Result]:
    """The injector's own integration test: real namespaces, small servers as nodes."""
    terminal.live("nemesis", "real namespaces, firewall tables and processes")
    test, program, began = paths.ROOT / "faults" / "real" / "nemesis_test.py", paths.binary("ordeal-nemesis"), time.monotonic()
    done = subprocess.run([sys.executable, str(test), str(program)], cwd=paths.ROOT, capture_output=True, text=True, errors="replace", timeout=300)
    result = Result("nemesis", took_s=time.monotonic() - began, output=done.stdout + done.stderr)
    result.passed = len(re.findall(r"^ok ", done.stdout, re.MULTILINE))
    result.failures = re.findall(r"^FAIL (.+)$", done.stdout, re.MULTILINE)
    result.failed, result.skipped = len(result.failures), len(re.findall(r"^skip", done.stdout, re.MULTILINE))
    if done.returncode not in (0, 77) and not result.failed:
        result.failed, result.failures = 1, [f"ended with code {done.returncode}"]
    return [result]


SUITES = (
    Suite("unit", "C++ unit tests", True, unit),
    Suite("harness", "Python: include graph, command line, reports, documents", True,
          pytest_suite("scripts/tests", ignore=("scripts/tests/browser",), abreast=True), while_building=True),
    Suite("browser", "the report in headless Chromium, on narrow and wide screens", True, pytest_suite("scripts/tests/browser")),
    Suite("fuzz", "short runs of the libFuzzer targets", True, fuzz, prepare=build_fuzzers),
    Suite("nemesis", "the fault injector on real namespaces", True, nemesis),
    Suite("sim", "simulation: fixed seeds, digests, replay, shrinking, known bugs", True, pytest_suite("scripts/trials/sim")),
    Suite("conform", "the broker's responses compared with Apache Kafka's", True, pytest_suite("scripts/trials/conform")),
    Suite("clients", "third-party clients against a real cluster", True, pytest_suite("scripts/trials/clients", abreast=True)),
    Suite("tools", "Apache Kafka's command-line tools against a real cluster and its files (needs Java and Kafka)", True,
          pytest_suite("scripts/trials/tools", abreast=True)),
    Suite("trials", "complete trials on real processes, including those that must fail", True, pytest_suite("scripts/trials/real", abreast=True)),
    Suite("kafka", "trials of an Apache Kafka cluster (needs Java and Kafka)", True, pytest_suite("scripts/trials/kafka")),
    Suite("package", "the throwaway broker, `import ordeal`, and the wheel on minimal systems", True, pytest_suite("scripts/trials/package", abreast=True)),
    Suite("compose", "the container files (needs a Docker engine)", True, pytest_suite("scripts/trials/compose")),
)
