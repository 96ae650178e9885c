"""`ordeal test`: every suite, or the tests beside some files, with their times; the last line is `N passed, N failed`."""

import argparse
import json
import os
import subprocess
import time

from ordeal import paths
from ordeal.cli import Parser
from ordeal.dev import selection, suite_runner, suites
from ordeal.errors import OrdealError, usage
from ordeal.terminal import Terminal, seconds
from ordeal.toolchain import build


def parser() -> Parser:
    names = ", ".join(s.name for s in suites.SUITES)
    p = Parser("test", "Run Ordeal's tests. The command prints the duration of each suite and the full output of each failure.",
               "  ./ordeal test --quick\n  ./ordeal test unit browser --junit build/tests.xml\n"
               "  ./ordeal test broker/log/append.cpp\n  ./ordeal test --changed")
    p.add_argument("what", nargs="*", metavar="SUITE|PATH", help=f"run only these suites ({names}), or build and run only the tests nearest to these files and directories "
                        "(default: all)")
    p.add_argument("--changed", action="store_true", help="run the tests of the files that differ from the last commit")
    depth = p.add_mutually_exclusive_group()
    depth.add_argument("--quick", action="store_true", help="run a subset that takes a few minutes")
    depth.add_argument("--long", action="store_true", help="also run the long trials, which the default run omits to stay within 40 minutes")
    p.add_argument("--junit", metavar="FILE", help="also write the results to this file, as JUnit XML")
    p.add_argument("--json", action="store_true", help="print the results as JSON")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    level = suites.QUICK if arguments.quick else suites.LONG if arguments.long else suites.USUAL
    known = {s.name: s for s in suites.SUITES}
    names = [word for word in arguments.what if word in known]
    files = selection.named(word for word in arguments.what if word not in known)
    began, outcomes = time.monotonic(), []
    if names or not (files or arguments.changed):
        chosen = [known[name] for name in names] if names else [s for s in suites.SUITES if s.quick or not arguments.quick]
        outcomes += suite_runner.SuiteRunner(terminal, level, chosen).run()
    if files or arguments.changed:
        outcomes += _beside(terminal, level, files, _changed() if arguments.changed else [])
    return _sum(arguments, terminal, outcomes, time.monotonic() - began)


def _beside(terminal: Terminal, level: str, files: list[str], changed: list[str]) -> list[suite_runner.Outcome]:
    """The tests of single files: only what they need is built."""
    os.environ[build.DRAFT] = "1"  # also for the commands that tests start, which would compile the same files again
    folder = paths.build_dir("dev")
    build.ensure(terminal, ("build.ninja",))
    table = selection.table(folder)
    chosen = selection.choose([*files, *changed], table)
    for name in chosen.alone:
        if name in files:
            raise usage(f"there is no test for {name} in its directory or a parent directory", "./ordeal test runs all tests")
        terminal.line(f"  {name} has no test in its directory or a parent directory")
    if targets := chosen.targets():  # none would mean everything
        build.ensure(terminal, targets)
    outcomes = []
    for suite in chosen.suites():
        began = time.monotonic()
        outcomes.append(suite_runner.Outcome(suite, suite.run(terminal, level), time.monotonic() - began))
        suite_runner.show(terminal, outcomes[-1])
    return outcomes


def _changed() -> list[str]:
    """What differs from the last commit, new files too."""
    command = ["git", "status", "--porcelain", "-z", "--no-renames", "--untracked-files=all"]
    done = subprocess.run(command, cwd=paths.ROOT, capture_output=True, text=True)
    if done.returncode != 0:
        raise OrdealError("git could not list the changed files", "name the files instead", detail=done.stderr)
    return [line[3:] for line in done.stdout.split("\0") if line]


def _sum(arguments: argparse.Namespace, terminal: Terminal, outcomes: list[suite_runner.Outcome], took_s: float) -> int:
    passed, failed, skipped = (sum(o.count(key) for o in outcomes) for key in ("passed", "failed", "skipped"))
    slowest = suite_runner.slowest(outcomes)
    if arguments.junit:
        suite_runner.write_junit(arguments.junit, outcomes)
    if arguments.json:
        print(json.dumps({"exit": 1 if failed else 0, "passed": passed, "failed": failed, "skipped": skipped, "seconds": round(took_s, 1),
                          "failures": [f for o in outcomes for r in o.results for f in r.failures],
                          "slowest": [{"seconds": round(took, 2), "name": name} for took, name in slowest]}))
    terminal.line()
    if slowest:
        terminal.line("slowest tests:")
        for took, name in slowest:
            terminal.line(f"  {seconds(took):>9}  {name}")
    suite_runner.repeat_failures(terminal, outcomes)
    terminal.line(f"tests took {seconds(took_s)}{f'; {skipped} skipped' if skipped else ''}" + ("; next: fix the failures above" if failed else ""))
    terminal.line(f"{passed} passed, {failed} failed")
    return 1 if failed else 0
