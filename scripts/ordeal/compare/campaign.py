"""Runs and reports comparisons within one budget and one directory, for `ordeal compare` and `ordeal bisect`."""

import argparse
import contextlib
import json
import math
import shlex
import sys
import time
from collections.abc import Iterator
from functools import cached_property
from pathlib import Path
from typing import Any

from ordeal import facts, paths, runs, targets, workers
from ordeal.arguments import seconds_of
from ordeal.cli import Parser
from ordeal.compare import document, sides
from ordeal.compare.comparison import UNTESTABLE, Comparison, alternate
from ordeal.compare.series import Series
from ordeal.errors import HARNESS, INTERRUPTED, OrdealError, usage
from ordeal.terminal import Terminal
from ordeal.toolchain import build
from ordeal.trial import options

TRIALS_MAX = 1000


def add_options(p: argparse.ArgumentParser) -> None:
    p.add_argument("--trials", type=int, default=100, metavar="N", help="the most trials per side (default 100)")
    p.add_argument("--budget", metavar="T", help="start no further pair of trials after this time, such as 30m (default: no limit)")
    p.add_argument(
        "--resolution",
        type=float,
        default=20,
        metavar="PERCENT",
        help="stop once a difference in this share of the trials is ruled out (default 20, which takes 24 trials per side)",
    )
    p.add_argument(
        "--property", action="append", default=[], metavar="NAME", help="count only violations of this property; can be repeated"
    )
    options.add_run_options(p)


@contextlib.contextmanager
def failures_as_untestable() -> Iterator[None]:
    """`git bisect run` would take the exit code of a harness failure for a bad commit."""
    try:
        yield
    except OrdealError as error:
        if error.code == HARNESS:
            error.code = UNTESTABLE
        raise


class Campaign:
    def __init__(self, name: str, arguments: argparse.Namespace, terminal: Terminal):
        if not 1 <= arguments.trials <= TRIALS_MAX:
            raise usage(f"--trials must be 1 to {TRIALS_MAX}")
        if not 0 < arguments.resolution < 100:
            raise usage("--resolution must be above 0 and below 100")
        self._name, self._arguments, self._terminal = name, arguments, terminal
        self._deadline = time.monotonic() + (seconds_of(arguments.budget, "--budget") if arguments.budget else math.inf)
        self._first_seed = int(time.time()) * 1000 if arguments.seed is None else arguments.seed
        self._parser = Parser(name, "", "")
        options.add_run_options(self._parser)
        build.ensure(terminal)

    @cached_property
    def directory(self) -> Path:
        return runs.create(self._name, self._arguments.out)

    def series(self, side: str, label: str) -> Series:
        words = [*self._common_options(), *sides.options_of(side)]
        given = self._parser.parse_args(words)
        spec = options.resolve(given)
        if spec.situations and given.plan is None:  # the other side may not have that default
            words += ["--plan", "mixed"]
            spec = options.resolve(self._parser.parse_args(words))
        if spec.app and not spec.app["promise"]:
            raise usage("applications can be compared only against a stated guarantee", "add --promise, such as --promise at-least-once")
        target = targets.find(spec.target)(spec)
        target.make_ready(self._terminal)  # an unusable side is reported before any trial runs
        target.close()
        command = shlex.join([paths.COMMAND, "run", *words])
        return Series(side, command, lambda seed: self.directory / f"{label}-{seed}", self._arguments.property, self._terminal)

    def seeds(self, *sides: Series) -> Iterator[int]:
        """Once the budget is spent, only seeds that all these sides have already run follow the first."""
        for seed in range(self._first_seed, self._first_seed + self._arguments.trials):
            if seed > self._first_seed and time.monotonic() > self._deadline and not all(side.has_run(seed) for side in sides):
                return
            yield seed

    def compare(self, a: Series, b: Series, cluster: workers.Workers | None = None) -> Comparison:
        from ordeal.reports.compare import write_all  # --help must work before Jinja is installed

        comparison = Comparison(self._arguments.resolution / 100)
        for pair in alternate(a, b, self._started_ahead(a, b, cluster) if cluster else self.seeds(a, b)):
            comparison.pairs.append(pair)
            interim = self.describe(comparison, a, b)
            self._terminal.phase("compare", interim["sentence"])
            write_all(self.directory, interim | {"exit": INTERRUPTED, "sentence": f"unfinished: {interim['sentence']}"})
            if comparison.finished:
                break
        return comparison

    def _started_ahead(self, a: Series, b: Series, cluster: workers.Workers) -> Iterator[int]:
        for seed in self.seeds(a, b):
            for ahead in range(seed, min(seed + (cluster.slots() + 1) // 2, self._first_seed + self._arguments.trials)):
                for side in (a, b) if ahead % 2 else (b, a):
                    side.start(ahead, cluster)
            yield seed

    def describe(self, comparison: Comparison, a: Series, b: Series) -> dict[str, Any]:
        return document.describe(comparison, a, b) | self._facts

    @cached_property
    def _facts(self) -> dict[str, Any]:
        return {
            "directory": str(self.directory),
            "command": options.command_line(sys.argv[1:], self._first_seed),
            "versions": facts.versions(),
            "machine": facts.machine(self.directory),
        }

    def conclude(self, found: dict[str, Any]) -> int:
        from ordeal.reports.compare import headline, tables, titles, write_all

        terminal = self._terminal
        write_all(self.directory, found)
        for table in tables(found).values():
            widths = [max(map(len, column)) + 2 for column in zip(*table, strict=True)]
            terminal.lines(["", *("  " + "".join(map(str.ljust, row, widths)).rstrip() for row in table)])
        terminal.lines(["", f"{headline(found)}  {found['sentence']}"])
        terminal.lines(f"  {line}" for line in (*titles(found), *found["notes"]))
        terminal.line(f"  report  {paths.shown(self.directory / 'compare.html')}")
        if self._arguments.json:
            print(json.dumps(found))
        return found["exit"]

    def _common_options(self) -> Iterator[str]:
        """Yields the options of `ordeal run` that were given for all sides."""
        for action in self._parser._actions:
            option, value = action.option_strings[0], getattr(self._arguments, action.dest, None)
            if value is None or option in sides.SHARED:
                continue
            if action.nargs != 0:
                yield from (f"{option}={one}" for one in (value if isinstance(value, list) else [value]))
            elif value == action.const:
                yield option
