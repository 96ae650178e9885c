"""Runs and reports comparisons within one budget and one directory, for `ordeal compare` and `ordeal bisect`."""

import argparse
import contextlib
import copy
import json
import shlex
import sys
from collections.abc import Iterator
from functools import cached_property
from typing import Any

from ordeal import facts, paths, targets
from ordeal.campaign import ledger, runner
from ordeal.campaign.jobs import Job
from ordeal.cli import Parser
from ordeal.compare import document, sides
from ordeal.compare.comparison import UNTESTABLE, Comparison
from ordeal.compare.series import Series
from ordeal.config.spec import Spec
from ordeal.errors import HARNESS, INTERRUPTED, OrdealError, usage
from ordeal.terminal import Terminal
from ordeal.toolchain import build
from ordeal.trial import options

TRIALS_MAX = 1000


def add_options(p: argparse.ArgumentParser) -> None:
    p.add_argument("--trials", type=int, default=100, metavar="N", help="the most trials per side (default 100)")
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
    runner.add_options(p, "--budget", shards=False)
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
    def __init__(self, name: str, every: list[str], arguments: argparse.Namespace, terminal: Terminal):
        if not 1 <= arguments.trials <= TRIALS_MAX:
            raise usage(f"--trials must be 1 to {TRIALS_MAX}")
        if not 0 < arguments.resolution < 100:
            raise usage("--resolution must be above 0 and below 100")
        self._arguments, self._terminal, self._parser = arguments, terminal, Parser(name, "", "")
        options.add_run_options(self._parser)
        build.ensure(terminal)
        self._sides = {side: self._resolve(side) for side in every}
        fingerprint = ledger.fingerprint_of_trials((spec for _, spec in self._sides.values()), runner.identity_of(arguments))
        for side in (every[0], every[-1]):
            self.make_ready(side)
        own = ledger.OwnLedger(name, arguments.out, fingerprint)
        self.runner, self.directory = runner.Runner(own, arguments, terminal), own.file.parent
        self._first_seed = own.new_seed if arguments.seed is None else arguments.seed

    def _resolve(self, side: str) -> tuple[str, Spec]:
        words = [*self._common_options(), *sides.options_of(side)]
        given = self._parser.parse_args(words)
        spec = options.resolve(given)
        if spec.situations and given.plan is None:  # the other side may not have that default
            words += ["--plan", "mixed"]
            spec = options.resolve(self._parser.parse_args(words))
        if spec.app.get("steps") and given.plan is None and not (given.app_steps or side.startswith("app:")):
            words += ["--plan", "app"]
            spec = options.resolve(self._parser.parse_args(words))
        if spec.app and not spec.app["promise"]:
            raise usage("applications can be compared only against a stated guarantee", "add --promise, such as --promise at-least-once")
        runner.check_parallel(self._arguments, spec)
        return shlex.join([paths.COMMAND, "run", *words]), spec

    def make_ready(self, side: str) -> None:
        """An unusable side is reported before any of its trials runs."""
        spec = copy.deepcopy(self._sides[side][1])
        with contextlib.closing(targets.find(spec.target)(spec)) as target:
            target.make_ready(self._terminal)

    def series(self, side: str, label: str) -> Series:
        return Series(side, label, self._sides[side][0], self._arguments.property, self.runner.ledger)

    def seeds(self, *sides: Series) -> Iterator[int]:
        """Runs the sides, and yields the seeds that all have finished. The statistics require that these stay in order."""
        every = range(self._first_seed, self._first_seed + self._arguments.trials)

        def jobs() -> Iterator[Job]:
            """The order alternates, so that no side always inherits the state of the machine from another."""
            for number, seed in enumerate(every):
                if number and not all(side.has_run(seed) for side in sides) and self.runner.is_over():
                    return
                for side in sides[:: -1 if number % 2 else 1]:
                    self._terminal.lines([] if side.has_run(seed) else [f"\n{side.title}, seed {seed}:"])
                    yield side.job(seed)

        due = every.start
        for _ in self.runner.run(jobs(), trials=True, timed=False):
            while all(side.has_run(due) for side in sides):
                yield due
                due += 1

    def compare(self, a: Series, b: Series) -> Comparison:
        from ordeal.reports.compare import write_all  # --help must work before Jinja is installed

        comparison = Comparison(self._arguments.resolution / 100)
        for seed in self.seeds(a, b):
            comparison.pairs.append((a(seed), b(seed)))
            interim = self.describe(comparison, a, b)
            self._terminal.phase("compare", interim["sentence"])
            write_all(self.directory, interim | {"exit": INTERRUPTED, "sentence": f"unfinished: {interim['sentence']}"})
            if comparison.finished:
                break
        return comparison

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
