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
from ordeal.compare import document, equal_builds, progress, run_options, sides, simulated, stored_case
from ordeal.compare.comparison import UNTESTABLE, Comparison, Outcome
from ordeal.compare.series import Series
from ordeal.config.spec import Spec
from ordeal.errors import HARNESS, INTERRUPTED, PASS, VIOLATION, OrdealError, usage
from ordeal.terminal import Terminal, count
from ordeal.toolchain import build
from ordeal.trial import options

TRIALS_MAX = 1000


def add_options(p: argparse.ArgumentParser) -> None:
    p.add_argument(
        "--case",
        metavar="RUN",
        help="repeat the faults of this failed trial or finding of a hunt, and count only the properties that it violated",
    )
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
        self._arguments, self._terminal = arguments, terminal
        build.ensure(terminal)
        self._properties = arguments.property
        self._failed_simulation: Outcome | None = None  # of B, if trials had to follow
        self._own = {side: sides.options_of(side) for side in every}
        self._share([str(one) for one in run_options.given_in(arguments) if one.flag not in sides.SHARED])
        if arguments.case:
            self._add_case()
        self._sides = {side: self._resolve(side) for side in every}
        if len({bool(spec.situations) for _, spec in self._sides.values()}) > 1 and not self._has_plan():
            terminal.line("not every side supports the default plan, so all use the plan mixed")
            self._share([*self._shared, "--plan", "mixed"])
            self._sides = {side: self._resolve(side) for side in every}
        fingerprint = ledger.fingerprint_of_trials((spec for _, spec in self._sides.values()), runner.identity_of(arguments))
        for side in (every[0], every[-1]):
            self.make_ready(side)
        self._warnings = equal_builds.warnings(self._sides[every[0]][1], self._sides[every[-1]][1], terminal)
        for text in self._warnings:
            terminal.warning(text)
        own = ledger.OwnLedger(name, arguments.out, fingerprint)
        self.runner, self.directory = runner.Runner(own, arguments, terminal), own.file.parent
        self._first_seed = own.new_seed if arguments.seed is None else arguments.seed
        if all(spec.target in ("ordeal", "kafka") for _, spec in self._sides.values()):  # others may have to ask for consent
            self.runner.terminal_of_trials = progress.LiveOnly(terminal)

    def _share(self, shared: list[str]) -> None:
        """Sets the options that all sides have before their own."""
        self._shared = shared
        self._given = {side: run_options.parse([*shared, *own]) for side, own in self._own.items()}

    def _add_case(self) -> None:
        if self._has_plan():
            raise usage("--case brings its own faults", "leave out --plan and --scenario")
        case = stored_case.read(self._arguments.case, self._arguments.testbed)
        self._share([*case.options_beside(self._given.values()), *self._shared])
        self._properties = self._properties or case.properties
        self._terminal.phase("case", case.finding)

    def _has_plan(self) -> bool:
        return any(given.plan or given.scenario for given in self._given.values())

    def _resolve(self, side: str) -> tuple[str, Spec]:
        words, given = [*self._shared, *self._own[side]], self._given[side]
        spec = options.resolve(given)
        if spec.app.get("steps") and given.plan is None and not (given.app_steps or side.startswith("app:")):
            words += ["--plan", "app"]
            spec = options.resolve(run_options.parse(words))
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
        return Series(side, label, self._sides[side][0], self._properties, self.runner.ledger)

    def seeds(self, *sides: Series) -> Iterator[int]:
        """Runs the sides, and yields the seeds that all have finished. The statistics require that these stay in order."""
        every = range(self._first_seed, self._first_seed + self._arguments.trials)

        def jobs() -> Iterator[Job]:
            """The order alternates, so that no side always inherits the state of the machine from another."""
            for number, seed in enumerate(every):
                if number and not all(side.has_run(seed) for side in sides) and self.runner.is_over():
                    return
                yield from (side.job(seed) for side in sides[:: -1 if number % 2 else 1])

        due = every.start
        for _ in self.runner.run(jobs(), trials=True, timed=False):
            while all(side.has_run(due) for side in sides):
                yield due
                due += 1

    def simulate(self, a: Series, b: Series) -> dict[str, Any] | None:
        """Returns the result if both sides can be simulated, and that shows a difference."""
        of_a, of_b = (simulated.source_of(self._given[side.title]) for side in (a, b))
        if not of_a or not of_b or of_a == of_b or self._properties or self._arguments.cluster:
            return None
        build.ensure(self._terminal, [simulated.PROGRAM])
        both = simulated.Simulations(a.title, a.label, of_a), simulated.Simulations(b.title, b.label, of_b)
        seeds = range(self._first_seed, self._first_seed + self._arguments.trials)
        comparison = simulated.compare(*both, seeds, self.runner, self._arguments.resolution / 100)
        if comparison.difference():  # equal results decide nothing, because the simulator replaces part of the broker
            found = self.describe(comparison, *both)
            found["notes"].append("Simulations decided this. To compare trials on real processes, name a --testbed.")
            return document.with_trial(found, self._one_trial(b)) if found["exit"] == PASS else found
        if comparison.pairs:
            self._terminal.phase("simulate", f"{count(len(comparison.pairs), 'pair')} showed no clear difference, so trials follow")
        self._failed_simulation = next((one for _, one in comparison.pairs if one.violated), None)
        return None

    def _one_trial(self, side: Series) -> Outcome:
        """The exit code 0 requires a trial, so this one runs even if the budget is spent."""
        self._terminal.phase("trial", "B passed its simulations, so one trial of it follows on real processes")
        list(self.runner.run([side.job(self._first_seed)], trials=True, timed=False))
        return side(self._first_seed)

    def compare(self, a: Series, b: Series) -> Comparison:
        from ordeal.reports.compare import write_all  # --help must work before Jinja is installed

        comparison = Comparison(self._arguments.resolution / 100)
        pairs = progress.Pairs(comparison, self._arguments.trials)
        self._terminal.phase("compare", f"A: {a.title} · B: {b.title} · the first pair of trials gives an estimate of the time")
        for seed in self.seeds(a, b):
            comparison.pairs.append((a(seed), b(seed)))
            interim = self.describe(comparison, a, b)
            self._terminal.phase(f"pair {len(comparison.pairs)}", pairs.line_of_last())
            write_all(
                self.directory, interim | {"exit": INTERRUPTED} | {key: f"unfinished: {interim[key]}" for key in ("conclusion", "sentence")}
            )
            if comparison.finished:
                break
        return comparison

    def describe(self, comparison: Comparison, a: document.Side, b: document.Side) -> dict[str, Any]:
        found = document.describe(comparison, a, b) | self._facts
        found["notes"][:0] = self._warnings
        if failed := self._failed_simulation:
            found["exit"], found["conclusion"] = VIOLATION, f"B failed a simulation. In the trials: {found['conclusion']}"
            found["notes"].insert(0, f"The simulation that B failed is in {failed.directory}.")
        return found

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
            terminal.lines(["", *("  " + "".join(map(str.ljust, row, widths, strict=True)).rstrip() for row in table)])
        terminal.lines(["", f"{headline(found)}  {found['conclusion']}"])
        terminal.lines(f"  {line}" for line in (found["sentence"], *titles(found), *found["notes"]))
        terminal.line(f"  report  {paths.shown(self.directory / 'compare.html')}")
        if self._arguments.json:
            print(json.dumps(found))
        return found["exit"]
