"""`ordeal soak`: many trials by seed, with a ledger that makes it resumable.

Each finished trial is one line of runs/soak-<name>/ledger.jsonl. simulation/resumption.py decides which are reused.
"""

import copy
import dataclasses
import functools
import json
import shutil
import sys
import time
from collections import Counter
from pathlib import Path

from ordeal import facts, paths, runs, workers
from ordeal.cli import Parser
from ordeal.errors import HARNESS, PASS, UNKNOWN, VIOLATION, OrdealError, usage, worst
from ordeal.errors import OUTCOME_WORDS as WORDS
from ordeal.simulation import findings, guided, resumption, shards
from ordeal.tail import Tail, append
from ordeal.terminal import Terminal, count, seconds
from ordeal.toolchain import build
from ordeal.trial import options, verdict
from ordeal.trial.trial import Trial

OWN_OPTIONS = ("--trials", "--hours", "--first", "--first-seed", "--name", "--seed", "--cluster", "--shard")  # no part of the command that repeats one trial
OF_SIMULATIONS = ("sim", "seeds", "jobs", "ledger", "corpus")
OF_BOTH = ("hours", "first", "name", "cluster", "shard", "json", "yes", "target", "time", "plan", "workload", "group_protocol", "nodes", "settings", "mutate")


def parser() -> Parser:
    p = Parser("soak", "Run many trials with consecutive seeds, or many simulations with --sim. Trials take the options of `ordeal run`, except "
                       "--seed and --out. Results are recorded in a ledger, so an interrupted soak test resumes where it stopped.",
               "  ./ordeal soak --trials 10 --time 90s\n  ./ordeal soak --name night --hours 8 --plan kills\n  ./ordeal soak --sim --seeds 1000 --jobs 2 --ledger\n"
               "  ./ordeal soak --sim --seeds 100000 --cluster tcp://scheduler:8786 --corpus corpus\n  ./ordeal soak --trials 40 --shard 2/4")
    p.add_argument("--trials", type=int, default=10, metavar="N", help="the number of trials (default 10)")
    p.add_argument("--hours", type=float, metavar="H", help="start no new trial after this many hours")
    p.add_argument("--first", "--first-seed", type=int, metavar="N", help="the first seed (default 1; with --ledger, the seed after the last one recorded for this commit)")
    p.add_argument("--name", default="default", help="the name of the ledger; use the same name to resume (default: default)")
    p.add_argument("--sim", action="store_true", help="run generated simulations instead of trials on real processes")
    p.add_argument("--seeds", type=int, metavar="N", help="with --sim: the number of seeds (default 1000)")
    p.add_argument("--jobs", type=int, metavar="N", help="with --sim: the number of parallel processes (default: one per CPU)")
    p.add_argument("--ledger", action="store_true", help="with --sim: record the seeds for this commit in docs/ledger.json")
    p.add_argument("--cluster", metavar="ADDRESS", help="run on the workers of the Dask scheduler at this address (see docs/guides/campaigns.md)")
    p.add_argument("--shard", metavar="I/N", help="run only the I-th of N equal parts of the seeds; `ordeal merge` combines the results")
    guided.add_corpus_option(p)
    options.add_trial_options(p)
    return p


def main(arguments, terminal) -> int:
    if (arguments.jobs is not None and arguments.jobs < 1) or (arguments.first is not None and arguments.first < 0):
        raise usage("--jobs must be at least 1, and --first must not be negative")
    if arguments.trials < 1 or (arguments.hours is not None and not arguments.hours > 0):
        raise usage("--trials must be at least 1, and --hours must be more than 0")
    reject_unused(arguments)
    if arguments.sim:
        from ordeal.simulation import soak

        return soak.main(arguments, terminal)
    return trials(arguments, terminal)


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


def trials(arguments, terminal) -> int:
    arguments.first = 1 if arguments.first is None else arguments.first
    folder = runs.of_soak(arguments.name)
    ledger, commit = folder / "ledger.jsonl", facts.versions().get("commit", "")
    every = range(arguments.first, arguments.first + arguments.trials)
    seeds = shards.of(arguments.shard, every)
    build.ensure(terminal)
    resolved = dataclasses.asdict(options.resolve(arguments)) | dict.fromkeys(("seed", "command", "consented"))
    campaign, earlier = resumption.resume(ledger, resumption.fingerprint([commit, resolved], build.TRIAL_TARGETS), seeds)
    shards.describe(folder, ledger.name, commit, options.without(sys.argv[2:], *OWN_OPTIONS), every, campaign)
    done = {row["seed"]: row for row in earlier}
    began, rows = time.monotonic(), [done[seed] for seed in seeds if seed in done]
    terminal.lines(f"{line_of(row)} (from the ledger)" for row in rows)
    findings_so_far = {folder / Path(row["folder"]).name for row in Tail(ledger).read() if row["exit"] == VIOLATION and row.get("folder")}
    specs = (spec_of(arguments, seed, folder, findings_so_far) for seed in seeds
             if seed not in done and not (arguments.hours and time.monotonic() - began > arguments.hours * 3600))
    for row in on_cluster(arguments.cluster, specs) if arguments.cluster else (one(spec, terminal) for spec in specs):
        append(ledger, row | {"commit": commit, "campaign": campaign})
        rows.append(row)
        terminal.line(line_of(row))
    return finish(arguments, terminal, sorted(rows, key=lambda row: row["seed"]), folder)


def spec_of(arguments, seed: int, folder: Path, keep: set[Path]):
    given = copy.copy(arguments)
    given.seed, given.out = seed, None
    spec = options.resolve(given)  # Bad usage is reported before an earlier trial is deleted.
    spec.out = str(runs.vacate(folder / f"seed-{seed}", keep))
    spec.command = options.command_line(["run", *options.without(sys.argv[2:], *OWN_OPTIONS)], seed)
    return spec


def on_cluster(address: str, specs):
    def next_job():
        spec = next(specs, None)
        return spec and workers.trial_job(functools.partial(on_worker, spec.command, spec.out))

    with workers.connect(address, 1) as pool:
        for row, archive in pool.results(next_job):
            workers.unpack(archive, Path(row["folder"]))
            yield row


def on_worker(command: str, destination: str, run: Path) -> dict:
    return one(options.of_command(command, run), Terminal()) | {"folder": destination}


def one(spec, terminal) -> dict:
    began = time.monotonic()
    row = {"seed": spec.seed, "started": time.strftime("%Y-%m-%dT%H:%M:%S"), "folder": spec.out}
    trial = None
    try:
        trial = Trial(spec, terminal)
        row["exit"] = trial.run()
    except OrdealError as error:
        if error.code != HARNESS:
            raise
        terminal.line(f"  {error.message}")
        row |= {"exit": HARNESS, "error": error.message}
    except OSError as error:
        row |= {"exit": HARNESS, "error": runs.harness_error(error).message}
    row["took_s"] = round(time.monotonic() - began, 1)
    if trial:
        live = trial.monitor.live
        row |= {"faults": live.kinds, "ok": live.total("ok"), "info": live.total("info"), "fail": live.total("fail")}
    if row["exit"] in (VIOLATION, UNKNOWN):
        found = verdict.load(Path(spec.out))
        row |= {"sentence": found["sentence"], "named": next((p["name"] for p in found["properties"] if p["status"] == "violated"), "")}
    if row["exit"] == PASS and not spec.keep:
        shutil.rmtree(Path(spec.out) / "history", ignore_errors=True)
    return row


def line_of(row: dict) -> str:
    faults = row.get("faults") or {}
    kinds = ", ".join(f"{n} {kind}" for kind, n in sorted(faults.items()))
    words = [f"seed {row['seed']:<6} {WORDS.get(row['exit'], '?'):<14} {count(sum(faults.values()), 'fault')}" + (f" ({kinds})" if kinds else ""),
             f"{row.get('ok', 0):,} ok", f"{row.get('info', 0):,} unknown", seconds(row.get("took_s", 0))]
    return " · ".join(words)


def finish(arguments, terminal, rows: list[dict], folder: Path) -> int:
    codes = [row["exit"] for row in rows]
    faults = sum((Counter(row.get("faults")) for row in rows), Counter())
    tally = {word: codes.count(code) for code, word in WORDS.items()}
    if arguments.json:
        print(json.dumps({"exit": worst(codes or [UNKNOWN]), "trials": len(rows), **tally, "faults": faults, "ledger": str(folder / "ledger.jsonl")}))
    kinds = ", ".join(f"{n} {kind}" for kind, n in sorted(faults.items()))
    terminal.line()
    findings.show(terminal, findings.grouped(rows))
    terminal.line(f"{count(len(rows), 'trial')}: {tally['passed']} passed, {tally['failed']} failed, {tally['unknown']} unknown, "
                  f"{tally['harness failed']} harness failed · {count(sum(faults.values()), 'fault')} took effect ({kinds or 'none'})")
    bad = next((row for row in rows if row["exit"] in (VIOLATION, HARNESS, UNKNOWN)), None)
    terminal.line(f"next: open {paths.shown(Path(bad['folder']) / 'report.html')}" if bad else f"ledger: {paths.shown(folder / 'ledger.jsonl')}")
    return worst(codes or [UNKNOWN])
