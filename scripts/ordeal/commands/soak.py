"""`ordeal soak`: many trials by seed, with a ledger that makes it resumable.

Each finished trial is one line of runs/soak-<name>/ledger.jsonl. Started again with the same name, seeds that are in
the ledger are not run again, unless the harness failed on them or the commit changed.
"""

import copy
import json
import shutil
import sys
import time
from collections import Counter
from pathlib import Path

from ordeal import facts, paths, runs
from ordeal.cli import Parser
from ordeal.errors import HARNESS, PASS, UNKNOWN, VIOLATION, OrdealError, usage, worst
from ordeal.errors import OUTCOME_WORDS as WORDS
from ordeal.tail import Tail, append
from ordeal.terminal import count, seconds
from ordeal.toolchain import build
from ordeal.trial import options
from ordeal.trial.trial import Trial

OWN_OPTIONS = ("--trials", "--hours", "--first", "--first-seed", "--name", "--seed")  # no part of the command that repeats one trial


def parser() -> Parser:
    p = Parser("soak", "Run many trials with consecutive seeds, or many simulations with --sim. Every option of `ordeal run` is "
                       "accepted. Results are recorded in a ledger, so an interrupted soak test resumes where it stopped.",
               "  ./ordeal soak --trials 10 --time 90s\n  ./ordeal soak --name night --hours 8 --plan kills\n  ./ordeal soak --sim --seeds 1000 --jobs 2 --ledger")
    p.add_argument("--trials", type=int, default=10, metavar="N", help="the number of trials (default 10)")
    p.add_argument("--hours", type=float, metavar="H", help="start no new trial after this many hours")
    p.add_argument("--first", "--first-seed", type=int, metavar="N", help="the first seed (default 1; with --ledger, the seed after the last one recorded for this commit)")
    p.add_argument("--name", default="default", help="the name of the ledger; use the same name to resume (default: default)")
    p.add_argument("--sim", action="store_true", help="run generated simulations instead of trials on real processes")
    p.add_argument("--seeds", type=int, metavar="N", help="with --sim: the number of seeds (default 1000)")
    p.add_argument("--jobs", type=int, metavar="N", help="with --sim: the number of parallel processes (default: one per CPU)")
    p.add_argument("--ledger", action="store_true", help="with --sim: record the seeds for this commit in docs/ledger.json")
    options.add_trial_options(p)
    return p


def main(arguments, terminal) -> int:
    if (arguments.jobs is not None and arguments.jobs < 1) or (arguments.first is not None and arguments.first < 0):
        raise usage("--jobs must be at least 1, and --first must not be negative")
    if arguments.sim:
        from ordeal.simulation import soak

        return soak.main(arguments, terminal)
    for name in ("seeds", "jobs", "ledger"):
        if getattr(arguments, name):
            raise usage(f"--{name} needs --sim")
    return trials(arguments, terminal)


def trials(arguments, terminal) -> int:
    arguments.first = 1 if arguments.first is None else arguments.first
    folder = runs.of_soak(arguments.name)
    ledger, commit = folder / "ledger.jsonl", facts.versions().get("commit", "")
    done = {row["seed"]: row for row in Tail(ledger).read() if row.get("commit") == commit and row["exit"] != HARNESS}
    build.ensure(terminal)
    began, rows = time.monotonic(), []
    for seed in range(arguments.first, arguments.first + arguments.trials):
        if seed in done:
            rows.append(done[seed])
            terminal.line(f"{line_of(done[seed])} (from the ledger)")
            continue
        if arguments.hours and time.monotonic() - began > arguments.hours * 3600:
            break
        row = one(arguments, seed, folder, commit, terminal)
        append(ledger, row)
        rows.append(row)
        terminal.line(line_of(row))
    return finish(arguments, terminal, rows, folder)


def one(arguments, seed: int, folder: Path, commit: str, terminal) -> dict:
    given = copy.copy(arguments)
    given.seed, given.out = seed, None
    spec = options.resolve(given)  # Bad usage is reported before an earlier trial is deleted.
    spec.out = given.out = str(runs.vacate(folder / f"seed-{seed}"))
    spec.command = options.command_line(["run", *options.without(sys.argv[2:], *OWN_OPTIONS)], seed)
    began = time.monotonic()
    row = {"seed": seed, "commit": commit, "started": time.strftime("%Y-%m-%dT%H:%M:%S"), "folder": given.out}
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
    if row["exit"] == PASS and not arguments.keep:
        shutil.rmtree(Path(given.out) / "history", ignore_errors=True)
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
        print(json.dumps({"exit": worst(codes), "trials": len(rows), **tally, "faults": faults, "ledger": str(folder / "ledger.jsonl")}))
    kinds = ", ".join(f"{n} {kind}" for kind, n in sorted(faults.items()))
    terminal.line()
    terminal.line(f"{count(len(rows), 'trial')}: {tally['passed']} passed, {tally['failed']} failed, {tally['unknown']} unknown, "
                  f"{tally['harness failed']} harness failed · {count(sum(faults.values()), 'fault')} took effect ({kinds or 'none'})")
    bad = next((row for row in rows if row["exit"] in (VIOLATION, HARNESS, UNKNOWN)), None)
    terminal.line(f"next: open {paths.shown(Path(bad['folder']) / 'report.html')}" if bad else f"ledger: {paths.shown(folder / 'ledger.jsonl')}")
    return worst(codes)
