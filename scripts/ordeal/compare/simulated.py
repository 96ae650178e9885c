"""Compares two builds or mutations of Ordeal's broker by simulations, which take a fraction of a second each."""

import argparse
import dataclasses
import functools
import shlex
import time
from pathlib import Path

from ordeal import paths, targets
from ordeal.campaign.entries import Entry
from ordeal.campaign.jobs import Job, Site
from ordeal.campaign.runner import Runner
from ordeal.compare import run_options
from ordeal.compare.comparison import Comparison, Outcome
from ordeal.config import catalog
from ordeal.errors import HARNESS, PASS, USAGE, VIOLATION, OrdealError
from ordeal.reports.invariants import TITLES as INVARIANTS
from ordeal.simulation.jobs import Source

PROGRAM = "ordeal-sim"
PAIRS_MAX = 24


@dataclasses.dataclass(frozen=True)
class Simulations:
    """The simulations of one side."""

    title: str
    label: str
    source: Source

    @property
    def command(self) -> str:
        return shlex.join([*(self.source.command or [paths.COMMAND, "sim"]), *self.source.options])

    def job(self, seed: int) -> Job:
        key = f"sim-{self.label}-{seed}"
        return Job(key, seed, functools.partial(_simulate, dataclasses.replace(self.source, seed=seed), key))


def source_of(given: argparse.Namespace) -> Source | None:
    """Returns None if the options of `ordeal run` have one that a simulation would not honor, or name a build without its simulator."""
    passed, command = list[str](), list[str]()
    for _, flag, value in run_options.given_in(given):
        if flag in ("--mutate", "--scenario") and value:
            passed += [flag, value]
        elif flag == "--broker-binary" and (simulator := _simulator_beside(Path(given.broker_binary))):
            command = [str(simulator)]
        elif (flag, value) != ("--target", targets.DEFAULT):
            return None
    return Source(passed if given.scenario else [*passed, "--small"], command=command).with_files()


def _simulator_beside(broker: Path) -> Path | None:
    """An older simulator may lack the change that is tested. A newer one may too: neither program records its sources."""
    simulator = broker.with_name(PROGRAM)
    is_of_build = broker.name == "ordeal-broker" and simulator.is_file() and simulator.stat().st_mtime >= broker.stat().st_mtime
    return simulator if is_of_build else None


def compare(a: Simulations, b: Simulations, seeds: range, runner: Runner, resolution: float) -> Comparison:
    """Only the user's budget limits the time, so that equal seeds give the same result on any machine."""
    comparison, checked = Comparison(resolution, unit="simulation"), _properties()
    for seed in seeds[:PAIRS_MAX]:
        jobs = [side.job(seed) for side in (a, b)]
        rows = {row["job"]: row for row in runner.run(jobs, timed=False)}
        of_a, of_b = (rows[job.key] for job in jobs)
        if USAGE in (exits := (of_a["exit"], of_b["exit"])):
            break
        comparison.pairs.append((_outcome(of_a, checked), _outcome(of_b, checked)))
        # A simulator that hangs would take minutes for each further seed.
        if comparison.difference() or HARNESS in exits or time.monotonic() > runner.deadline:
            break
    return comparison


def _properties() -> frozenset[str]:
    """A simulation reports only what it has violated, so the p-values are corrected for everything that it can violate."""
    return frozenset({*INVARIANTS, *(name for _, name, _ in catalog.printed_table("ordeal-check", "--properties"))})


def _simulate(source: Source, key: str, site: Site) -> Entry:
    try:
        row = source.simulate(dataclasses.replace(site, out=site.out / key))
    except OrdealError as error:  # for example, the scenario is only for real processes
        return {"exit": error.code, "sentence": error.message, "violated": [], "folder": ""}
    violated = {one.get("property") or one["invariant"] for one in row["violations"]} if row["exit"] == VIOLATION else set()
    return {"exit": row["exit"], "sentence": row["sentence"], "violated": sorted(violated), "folder": row.get("folder", "")}


def _outcome(row: Entry, checked: frozenset[str]) -> Outcome:
    undecided = row["exit"] != PASS and not row["violated"]
    excluded = row["sentence"] if undecided else ""
    violated = frozenset(row["violated"])  # another build may have further properties
    return Outcome(row["seed"], violated, checked | violated, excluded, undecided, directory=row["folder"])
