"""`ordeal shrink RUN|SEED|FILE`: cuts a failing world down to a small scenario that still fails by the same name."""

import json
import os
import shlex
import tempfile
from pathlib import Path

from ordeal import paths, runs
from ordeal.arguments import seconds_of
from ordeal.cli import Parser
from ordeal.commands import sim
from ordeal.errors import HARNESS, PASS, USAGE, VIOLATION, OrdealError, usage
from ordeal.hunt import stored_trial
from ordeal.simulation import simulator, sweeps
from ordeal.simulation.jobs import Source
from ordeal.terminal import seconds
from ordeal.toolchain import build
from ordeal.trial import testbeds

# What is told before and after, in this order; a scenario has what applies to it.
SIZES = (("faults", "faults"), ("steps", "script steps"), ("nodes", "nodes"), ("partitions", "partitions"), ("clients", "clients"),
         ("rate", "records/s"), ("time_s", "s"))


def parser() -> Parser:
    p = Parser("shrink", "Minimize a failing trial or simulation. Faults and time, and in a simulation also clients and brokers, are removed as long as the same "
                        "property is violated. The result is a plan or scenario that you can read, store and run again. A trial also gets a draft report.",
               "  ./ordeal shrink latest\n  ./ordeal shrink runs/20260301-120000-sim/seed-4711\n  ./ordeal shrink 4711 --mutate repl.truncate_to_hw --budget 60s --out mine.yaml")
    p.add_argument("what", help="the directory of a trial or a simulation, a seed, or a scenario file")
    p.add_argument("--budget", metavar="T", help="the wall-clock time limit (default 120s, or 20m for a trial)")
    p.add_argument("--finding", metavar="NAME", help="for a trial: the finding to minimize (default: the first, and an unknown one before a known defect)")
    p.add_argument("--round", metavar="STEPS", help="for a trial: the listed round to minimize (default: the one with the most violations)")
    p.add_argument("--out", metavar="FILE", help="the scenario file to write (default: shrunk.yaml next to the input, or in the current directory for a seed)")
    p.add_argument("--yes", action="store_true", help="for a trial of your own cluster: inject the faults without asking")
    testbeds.add_options(p, testbeds.AS_STORED)
    sim.add_world_options(p)
    p.add_argument("--json", action="store_true", help="print the result as JSON")
    return p


def main(arguments, terminal) -> int:
    run = None if arguments.what.isdigit() or Path(arguments.what).is_file() else runs.find(arguments.what)
    is_trial = run and (run / "plan.yaml").is_file() and not (run / "scenario.yaml").is_file()
    budget = seconds_of(arguments.budget or ("20m" if is_trial else "120s"), "--budget")
    if budget <= 0:
        raise usage("--budget must be positive")
    if is_trial:
        if words := sweeps.arguments_of(arguments):
            raise usage(f"{words[0]} cannot be used when shrinking a trial", "run a trial with that option, and shrink that one")
        return stored_trial.shrink(run, Path(arguments.out) if arguments.out else _default_target(run), budget, arguments, terminal)
    if arguments.finding or arguments.round:
        raise usage("--finding and --round apply only to a trial on real processes")
    if arguments.testbed:
        raise usage("--testbed applies only to a trial on real processes")
    build.ensure(terminal, ("ordeal-sim",))
    with tempfile.TemporaryDirectory(prefix="ordeal-shrink-") as scratch:
        source, mutations, beside = _source(arguments, Path(scratch), terminal)
        target = Path(arguments.out) if arguments.out else _default_target(beside)
        if target.resolve() == source.resolve():
            raise usage("--out would overwrite the scenario that is being shrunk", "give a different file name")
        found = _shrink(source, target, mutations, budget, terminal)
    if found["exit"] == PASS:
        _tell(found, target, mutations, arguments, terminal)
    else:
        said = found.get("said") or "the simulation did not fail, so there is nothing to shrink"
        if arguments.json:
            print(json.dumps(found))
        terminal.line(f"shrink: {said}")
    return found["exit"]


def _default_target(beside: Path) -> Path:
    """shrunk.yaml, unless a file of that name exists that the shrinker did not write."""
    return next(file for file in runs.alternatives(beside / "shrunk", ".yaml")
                if not os.path.lexists(file) or (file.is_file() and b"\n# Shrunk from " in file.read_bytes()))


def _source(arguments, scratch: Path, terminal) -> tuple[Path, list[str], Path]:
    """(scenario to shrink, bugs to switch on, folder of the result)."""
    given = Path(arguments.what)
    words = sweeps.arguments_of(arguments)
    if arguments.what.isdigit():
        terminal.live("shrink", f"running seed {arguments.what} to get its scenario")
        row = simulator.world(["--seed", arguments.what, *words, "--keep", "--out", str(scratch)])
        if row["exit"] != VIOLATION:
            raise OrdealError(f"seed {arguments.what} does not fail: {row.get('sentence', '')}", "only a failing simulation can be shrunk", USAGE)
        return Path(row["folder"]) / "scenario.yaml", arguments.mutate, Path.cwd()
    if given.is_file():
        if others := [w for w in words if w not in ("--mutate", *arguments.mutate)]:
            raise usage(f"{others[0]} cannot be used with a scenario file; only --mutate can be added")
        return given, arguments.mutate, given.parent
    folder = runs.find(arguments.what)
    if not (folder / "scenario.yaml").is_file():
        raise usage(f"{paths.shown(folder)} is not a simulated run: it has no scenario.yaml", "give a seed, or the directory of a failed simulation")
    if words:
        raise usage(f"{words[0]} cannot be used when shrinking a stored simulation", "give its scenario.yaml instead")
    trial = json.loads((folder / "trial.json").read_text()) if (folder / "trial.json").is_file() else {}
    return folder / "scenario.yaml", list(trial.get("mutations") or []), folder


def _shrink(source: Path, target: Path, mutations: list[str], budget: float, terminal) -> dict:
    terminal.live("shrink", f"trying smaller scenarios for up to {seconds(budget)}")
    done = Source([word for bug in mutations for word in ("--mutate", bug)]).shrink(source, target, budget)
    rows = [json.loads(line) for line in done.stdout.splitlines() if line.startswith("{")]
    if done.returncode not in (PASS, VIOLATION) or (done.returncode == PASS and (not rows or not target.is_file())):
        raise OrdealError(f"the shrinker exited with code {done.returncode}", "the original scenario is unchanged", HARNESS, done.stdout + done.stderr)
    return (rows[-1] if rows else {}) | {"exit": done.returncode, "said": done.stderr.strip()}


def _tell(found: dict, target: Path, mutations: list[str], arguments, terminal) -> None:
    again = [paths.COMMAND, "sim", "--scenario", paths.shown(target), *[w for bug in mutations for w in ("--mutate", bug)]]
    if arguments.json:
        print(json.dumps(found | {"scenario": str(target), "again": shlex.join(again)}))
    before, after = found.get("before") or {}, found.get("after") or {}
    for key, word in SIZES:
        if key in before or key in after:
            was, now = before.get(key, 0), after.get(key, 0)
            terminal.line(f"  {word:<12} {was:>8,} -> {now:,}" + ("" if was != now else "  (not reducible within the budget)"))
    terminal.line(f"still fails: {found.get('property', '?')}; {found.get('tries', 0):,} scenarios tried in {seconds(found.get('took_ms', 0) / 1000)}")
    terminal.lines([f"scenario: {paths.shown(target)}", f"  next: {shlex.join(again)}"])
