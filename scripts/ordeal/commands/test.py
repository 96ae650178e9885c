"""`ordeal test`: builds and runs one tier of the tests. The last line is `N passed, N failed`."""

import argparse
import json
import os
import sys
import time
import zlib

from ordeal import capacity, paths
from ordeal.arguments import seconds_of, shard_of
from ordeal.cli import Parser
from ordeal.dev.testing import ctest, jobs, ledger, selection
from ordeal.dev.testing.suites import CI, DEFAULT, LONG, SUITES, TIERS, Case, Result, suite_of
from ordeal.dev.testing.summary import Summary
from ordeal.errors import usage
from ordeal.terminal import Terminal, count, seconds
from ordeal.toolchain import build

SUITE_NAMES = [suite.name for suite in SUITES]


def parser() -> Parser:
    p = Parser(
        "test",
        "Run Ordeal's tests on all CPUs. The summary names every skipped test and shows the output of each failure.",
        "  ./ordeal test --quick\n  ./ordeal test unit browser --junit build/tests.xml\n  ./ordeal test broker/log/append.cpp\n"
        "  ./ordeal test --changed\n  ./ordeal test --long --budget 20m\n  ./ordeal test --long --stale --list",
    )
    what = f"run only these suites ({', '.join(SUITE_NAMES)}), or build and run only the tests nearest to these files and directories"
    p.add_argument("what", nargs="*", metavar="SUITE|PATH", help=f"{what} (default: all)")
    p.add_argument("--changed", action="store_true", help="run the tests of the files that differ from the last commit")
    tier = p.add_mutually_exclusive_group()
    tier.add_argument("--quick", action="store_true", help="leave out the slower tests")
    tier.add_argument("--ci", action="store_true", help="also run the slower trials, and those of Docker, SSH, Apache Kafka and upgrades")
    tier.add_argument("--long", action="store_true", help="run the long tests, stalest first, and record their results")
    p.add_argument("--budget", metavar="T", help="with --long: start no test after this time, such as 20m")
    p.add_argument("--stale", action="store_true", help="with --long: leave out the tests that passed recently on unchanged code")
    p.add_argument("--shard", metavar="I/N", help="run only part I of N of the tests")
    p.add_argument("--list", action="store_true", help="list the tests instead of running them; with --long, also their expected time")
    p.add_argument("--junit", metavar="FILE", help="also write the results to this file, as JUnit XML")
    p.add_argument("--json", action="store_true", help="print the results as JSON")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    if (arguments.budget is not None or arguments.stale) and not arguments.long:
        raise usage(f"{'--stale' if arguments.stale else '--budget'} applies only to the long tests", "add --long")
    budget_s = None if arguments.budget is None else seconds_of(arguments.budget, "--budget")
    if budget_s == 0:
        raise usage("--budget must be more than 0")
    index, shards = (1, 1) if arguments.shard is None else shard_of(arguments.shard)
    began = time.monotonic()
    chosen = _build(arguments, terminal)
    summary = Summary(terminal, strict_skips=os.environ.get("CI") in ("true", "1"))
    cases = _of_tier(arguments, jobs.find(chosen.files, {paths.build_dir() / name: files for name, files in chosen.cases.items()}))
    if arguments.long and not (arguments.what or arguments.changed or arguments.list):
        ledger.retain(cases)
    cases = [case for job in jobs.group(cases) if zlib.crc32(job.name.encode()) % shards == index - 1 for case in job.cases]
    past = ledger.Ledger(cases) if arguments.long else None
    if past:
        queue = past.ordered(jobs.group(case for case in cases if not arguments.stale or past.state(case) != ledger.FRESH))
    else:  # trials take longest, and the many short unit tests fill the end
        queue = sorted(jobs.group(cases), key=lambda job: (job.alone, bool(job.cases[0].program), job.cpus))
    if arguments.list:
        _list(queue, past, arguments.json, terminal)
        return 0
    if past:
        _run_long(queue, past, budget_s, summary, terminal)
        stale = sum(past.state(case) != ledger.FRESH for case in cases)
        terminal.phase("stale", f"{stale} of {count(len(cases), 'long test')}; the results are in {ledger.FILE}")
    else:
        ctest.run(queue, terminal, summary.add)
    summary.show()
    if arguments.junit:
        (paths.ROOT / arguments.junit).write_text(summary.as_junit(), encoding="utf-8")
    if arguments.json:
        print(json.dumps(summary.as_json() | {"seconds": round(time.monotonic() - began, 1)}))
    return summary.exit_code


def _build(arguments: argparse.Namespace, terminal: Terminal) -> selection.Chosen:
    """Selects the test files, and builds what they need."""
    files = selection.named(name for name in arguments.what if name not in SUITE_NAMES)
    suites = [name for name in arguments.what if name in SUITE_NAMES] if arguments.what or arguments.changed else SUITE_NAMES
    if not (suites or arguments.long):
        os.environ[build.DRAFT] = "1"
    build.ensure(terminal, () if suites else ("build.ninja",))
    changed = selection.changed() if arguments.changed else []
    chosen = selection.choose([*files, *changed], selection.table(paths.build_dir()), suites, by_subject=arguments.long)
    for name in chosen.alone:
        if name in files:
            raise usage(f"there is no test for {name} in its directory or a parent directory", "./ordeal test runs all tests")
        terminal.line(f"  {name} has no test in its directory or a parent directory")
    if not suites and (targets := chosen.targets()):
        build.ensure(terminal, targets)
    os.environ.setdefault("ORDEAL_BIN", str(paths.build_dir() / "bin"))  # no test rebuilds a program that others are running
    # Tests start Python thousands of times, so it must neither recompile its modules nor go through a version manager's shim.
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
    os.environ["PATH"] = os.pathsep.join([os.path.dirname(sys.executable), *os.get_exec_path()])
    return chosen


def _of_tier(arguments: argparse.Namespace, found: list[Case]) -> list[Case]:
    """A named suite or test file without default tests contributes those of its first tier, so that it does not pass unseen."""
    tiers = (LONG,) if arguments.long else (DEFAULT, CI) if arguments.ci else (DEFAULT,)
    wanted = {case for case in found if case.tier in tiers}
    for name in () if arguments.long else arguments.what:
        name = name if name in SUITE_NAMES else selection.named([name])[0]
        own = [case for case in found if name in (case.file, suite_of(case.file).name)]
        first = min((case.tier for case in own), key=TIERS.index, default=DEFAULT)
        wanted |= {case for case in own if case.tier == first}
    if arguments.what and not wanted:
        hint = "leave out --long" if arguments.long else "add --ci or --long"
        raise usage(f"{' '.join(arguments.what)}: there are no {tiers[0]} tests", hint)
    return [case for case in found if case in wanted and not (arguments.quick and case.slow)]


def _run_long(queue: list[jobs.Job], past: ledger.Ledger, budget_s: float | None, summary: Summary, terminal: Terminal) -> None:
    """CTest lets light jobs overtake heavy ones, so it gets only as many at a time as the budget is expected to cover."""

    def record(results: list[Result]) -> None:
        past.record(results)
        summary.add(results)

    if budget_s is None:
        return ctest.run(ctest.heavy_first(queue), terminal, record)
    deadline = time.time() + budget_s
    while queue and (left_s := deadline - time.time()) > 0:
        size = past.fitting(queue, left_s)
        ctest.run(ctest.heavy_first(queue[:size]), terminal, record, deadline)
        queue = queue[size:]


def _list(queue: list[jobs.Job], past: ledger.Ledger | None, as_json: bool, terminal: Terminal) -> None:
    states = {case.id: past.state(case) if past else case.tier for job in queue for case in job.cases}
    total, expected = count(len(states), "test"), {}
    if past:
        wall_s, sum_s = ctest.expected_s(ctest.heavy_first(queue), past.duration_s), sum(map(past.duration_s, queue))
        expected = {"expected_seconds": wall_s}
        total += f": about {seconds(wall_s)} on {count(capacity.cpus(), 'CPU')}, or {seconds(sum_s)} one after another"
        if never := list(states.values()).count(ledger.NEVER):
            total += f"; this assumes {ledger.UNKNOWN_S} s per test that has never run ({never})"
    if as_json:
        print(json.dumps({"exit": 0, "tests": [{"id": name, "state": state} for name, state in states.items()]} | expected))
    else:
        terminal.lines(f"{state:<9} {name}" for name, state in states.items())
    terminal.line(total)
