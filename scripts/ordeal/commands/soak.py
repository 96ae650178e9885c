"""`ordeal soak`: many trials or simulations by seed, in a campaign that the same name resumes."""

import argparse
import json
import math
import sys
import time
from collections import Counter

from ordeal import paths, runs
from ordeal.arguments import positive
from ordeal.campaign import findings, jobs, ledger, runner, shards
from ordeal.cli import Parser
from ordeal.errors import OUTCOME_WORDS as WORDS
from ordeal.errors import PASS, usage
from ordeal.simulation import ledger as recorded_seeds
from ordeal.simulation import marks, pairs, simulator, sweeps
from ordeal.simulation.jobs import Source
from ordeal.terminal import count, seconds
from ordeal.toolchain import build
from ordeal.trial import options

OWN_OPTIONS = ("--trials", "--hours", "--first", "--first-seed", "--name", "--seed", *runner.OPTIONS)  # no part of the command that repeats one trial
OF_SIMULATIONS = ("sim", "seeds", "ledger", "corpus")
OF_BOTH = ("hours", "max_time", "jobs", "first", "name", "cluster", "shard", "json", "yes", "target", "time", "plan", "workload", "group_protocol", "nodes", "settings", "mutate")
SHRINK_S = 60  # per finding


def parser() -> Parser:
    p = Parser("soak", "Run many trials with consecutive seeds, or many simulations with --sim. Trials take the options of `ordeal run`, except "
                       "--seed and --out. Results are recorded in a ledger, so an interrupted soak test resumes where it stopped.",
               "  ./ordeal soak --trials 10 --time 90s\n  ./ordeal soak --name night --hours 8 --plan kills\n  ./ordeal soak --sim --seeds 1000 --jobs 2 --ledger\n"
               "  ./ordeal soak --sim --seeds 100000 --cluster tcp://scheduler:8786 --corpus corpus\n  ./ordeal soak --trials 40 --shard 2/4")
    p.add_argument("--trials", type=positive, default=10, metavar="N", help="the number of trials (default 10)")
    p.add_argument("--hours", type=float, metavar="H", help="--max-time, in hours")
    p.add_argument("--first", "--first-seed", type=int, metavar="N", help="the first seed (default 1; with --ledger, the seed after the last one recorded for this commit)")
    p.add_argument("--name", default="default", help="the name of the ledger; use the same name to resume (default: default)")
    p.add_argument("--sim", action="store_true", help="run simulations instead of trials")
    p.add_argument("--seeds", type=positive, metavar="N", help="with --sim: the number of seeds (default 1000)")
    p.add_argument("--ledger", action="store_true", help="with --sim: record the seeds for this commit in docs/ledger.json")
    p.add_argument("--corpus", metavar="DIR", help=f"with --sim: {sweeps.CORPUS_HELP}")
    runner.add_options(p)
    options.add_trial_options(p)
    return p


def main(arguments, terminal) -> int:
    if (arguments.first or 0) < 0 or (arguments.hours is not None and not arguments.hours > 0):
        raise usage("--first must not be negative, and --hours must be more than 0")
    reject_unused(arguments)
    arguments.max_time = min(filter(None, (arguments.max_time, (arguments.hours or 0) * 3600)), default=None)
    found = simulations(arguments, terminal) if arguments.sim else trials(arguments, terminal)
    if arguments.json:
        print(json.dumps(found))
    return found["exit"]


def reject_unused(arguments) -> None:
    for action in parser()._actions:
        option, value = action.option_strings[0], getattr(arguments, action.dest, None)
        if value is None or action.dest in OF_BOTH or (value != action.const if action.nargs == 0 else value == action.default):
            continue
        if instead := {"seed": "--first", "out": "--name"}.get(action.dest):
            raise usage(f"{option} does not apply to a soak test", f"use {instead}")
        if action.dest in OF_SIMULATIONS and not arguments.sim:
            raise usage(f"{option} needs --sim")
        if action.dest not in OF_SIMULATIONS and arguments.sim:
            raise usage(f"{option} applies only to trials on real processes", "with --sim each seed generates its own configuration; --time, --plan, --nodes and --set constrain it")


def opened(arguments, terminal, file: str, fingerprint: str, words: list[str], every: range):
    """Returns the campaign, and the seeds of this shard."""
    seeds = shards.of(arguments.shard, every)
    own = ledger.Ledger(runs.of_soak(arguments.name) / file, fingerprint, (f"seed-{seed}" for seed in seeds))
    shards.describe(own.file, own.commit, words, every, own.id)
    return runner.Runner(own, arguments, terminal), seeds


def trials(arguments, terminal) -> dict:
    def job_of(seed: int) -> jobs.Job:
        spec = options.resolve(argparse.Namespace(**vars(arguments) | {"seed": seed}))
        spec.command = options.command_line(["run", *words], seed)
        return jobs.trial_job(f"seed-{seed}", spec, jobs.drop_history)

    build.ensure(terminal)
    words, first = options.without(sys.argv[2:], *OWN_OPTIONS), 1 if arguments.first is None else arguments.first
    runner.check_parallel(arguments, common := options.resolve(arguments))
    campaign, seeds = opened(arguments, terminal, ledger.FILE, ledger.fingerprint_of_trials([common]), words, range(first, first + arguments.trials))
    for row in campaign.run(map(job_of, seeds), len(seeds), trials=True):
        counts = f"{row.get('ok', 0):,} ok · {row.get('info', 0):,} unknown · {seconds(row['took_s'])}{' (from the ledger)' * ('reused' in row)}"
        terminal.line(f"seed {row['seed']:<6} {WORDS[row['exit']]:<14} {fault_words(row.get('faults', {}))} · {counts}")
    rows = campaign.ledger.rows.values()
    faults = sum((Counter(row.get("faults")) for row in rows), Counter())
    terminal.line(f"\ntook effect: {fault_words(faults)}")
    return findings.conclude(rows, "trial", campaign.directory, terminal) | {"trials": len(rows), "faults": faults, "ledger": str(campaign.ledger.file)}


def fault_words(faults: dict) -> str:
    return count(sum(faults.values()), "fault") + (f" ({', '.join(f'{n} {kind}' for kind, n in sorted(faults.items()))})" if faults else "")


def simulations(arguments, terminal) -> dict:
    if arguments.target not in (None, "ordeal"):
        raise usage(f"--target {arguments.target}: only Ordeal's broker can be simulated", "leave out --sim")
    if arguments.ledger and (arguments.mutate or arguments.corpus or arguments.shard):
        raise usage("--ledger records only consecutive seeds of the correct broker", "leave out --mutate, --corpus and --shard")
    words, commit = sweeps.arguments_of(arguments), arguments.ledger and recorded_seeds.refuse_unless_exact()
    build.ensure(terminal, ("ordeal-sim",))
    first = arguments.first or (recorded_seeds.next_seed(recorded_seeds.read(), commit, words) if commit else 1)
    every = simulator.seed_range(first, arguments.seeds or 1000)
    campaign, seeds = opened(arguments, terminal, "sim-ledger.jsonl", ledger.fingerprint(words, ["ordeal-sim"]), words, every)
    sweep = sweeps.Sweep(campaign, Source(words), seeds, math.inf, arguments.corpus, SHRINK_S)
    rows = sorted(sweep.run(len(seeds)), key=lambda row: row["seed"])
    if commit and rows:
        took_s = sum(row["took_s"] for row in rows) / (arguments.jobs or build.jobs())
        recorded_seeds.write(recorded_seeds.add(recorded_seeds.read(), recorded_seeds.entry(commit, words, rows, sweep.marks, took_s, time.strftime("%Y-%m-%d"))))
        terminal.line(f"recorded in {paths.shown(recorded_seeds.FILE)} and the table in {paths.shown(recorded_seeds.PAGE)}")
    pairs.show(terminal, pairs.coverage(rows), False)
    marks.show(terminal, sweep.marks, False)
    coverage = {"worlds": len(rows), "marks": len(sweep.marks), "reached": len(+sweep.marks), "bad": [row["seed"] for row in rows if row["exit"] != PASS]}
    return findings.conclude(rows, "simulation", campaign.directory, terminal) | coverage
