"""`ordeal truth`: configurations that must lose acknowledged writes and configurations that must not, each in a trial of its own."""

import functools
import json
from pathlib import Path

from ordeal import paths, runs
from ordeal.campaign import jobs, ledger, runner, shards
from ordeal.cli import Parser
from ordeal.errors import UNKNOWN, usage, worst
from ordeal.terminal import seconds
from ordeal.toolchain import build
from ordeal.trial import options
from ordeal.validation import truth

COLOURS = {truth.AGREES: "green", truth.DIFFERS: "red", truth.OPEN: "yellow"}
RECORD = paths.ROOT / "docs" / "truth.json"


def parser() -> Parser:
    p = Parser("truth", "Test the checker against configurations whose outcome is known in advance. The trials vary acks, idempotence, "
                        "min.insync.replicas, the replication factor, unclean leader election and a pipeline's delivery semantics, under "
                        "kills, pauses and network partitions. Some configurations must lose acknowledged writes, and the checker must "
                        "detect the loss. The others must lose nothing. An interrupted run resumes where it stopped.",
               "  ./ordeal truth --target kafka\n  ./ordeal truth --only acks1 --only unclean\n  ./ordeal truth --record")
    p.add_argument("--target", choices=truth.TARGETS, help="test only this broker (default: both)")
    p.add_argument("--only", action="append", default=[], metavar="NAME", help=f"run only this configuration; can be repeated: {', '.join(c.name for c in truth.CONFIGS)}")
    p.add_argument("--time", default="90s", metavar="T", help="the duration of each trial (default 90s; below 70s there is no time for the random faults)")
    p.add_argument("--seed", type=int, default=1, metavar="N", help="the seed of the random faults that follow the scripted ones (default 1)")
    p.add_argument("--afresh", "--rerun", action="store_true", help="start again instead of resuming an interrupted run")
    p.add_argument("--keep", action="store_true", help="keep the run directory of a trial that had the expected outcome")
    p.add_argument("--record", action="store_true", help="record the results in docs/truth.json and in the table of docs/evidence/ground-truth.md")
    p.add_argument("--json", action="store_true", help="print one JSON object per configuration")
    runner.add_options(p)
    return p


def main(arguments, terminal) -> int:
    time_s = options.seconds_of(arguments.time)
    chosen = wanted(arguments.only)
    build.ensure(terminal)
    every = {f"{target}-{config.name}": truth.new_row(config, target, arguments.seed, time_s) for target in truth.TARGETS for config in chosen if arguments.target in (None, target)}
    specs = {key: options.of_command(every[key]["again"]) for key in shards.of(arguments.shard, list(every))}
    own = ledger.Ledger(paths.runs_dir() / "truth" / ledger.FILE, ledger.fingerprint_of_trials(specs.values(), arguments.seed), () if arguments.afresh else specs)

    def refine(row: dict) -> None:
        row |= truth.failed(every[row["job"]], row["error"]) if "error" in row else {}
        row |= {"repeat": True} if row["code"] == truth.OPEN else {}
        if row["code"] == truth.AGREES and not arguments.keep:
            runs.discard(Path(row["folder"]))

    trials = (jobs.trial_job(key, spec, functools.partial(measure, every[key])) for key, spec in specs.items())
    for row in runner.Runner(own, arguments, terminal).run(trials, len(specs), trials=True, refine=refine):
        terminal.line(line_of(row, terminal) + " (from the ledger)" * ("reused" in row))
        if row["code"] != truth.AGREES:
            terminal.line(f"    {row['why_not']}: {paths.shown(Path(row['folder']))}")
        if arguments.json:
            print(json.dumps(row), flush=True)
    rows = [own.rows[key] for key in specs if key in own.rows]
    results = [{"item": row["job"], "seed": row["seed"], "exit": truth.outcome([row]), "sentence": row["why_not"], "folder": row["folder"]} for row in rows]
    shards.conclude(own, runner.identity_of(arguments), list(every), results)
    if arguments.record:
        from ordeal.reports import truth as pages

        pages.record(RECORD, rows)
        terminal.line(f"recorded: {paths.shown(RECORD)}, {paths.shown(RECORD.parent / pages.PAGE)}")
    codes = [row["code"] for row in rows]
    terminal.line(" · ".join([f"{codes.count(truth.AGREES)} of {len(specs)} as expected",
                              *(f"{codes.count(code)} {code}" for code in (truth.DIFFERS, truth.OPEN) if code in codes)]))
    return worst([truth.outcome(rows), *[UNKNOWN] * (len(specs) - len(rows))])


def wanted(names: list[str]) -> list[truth.Config]:
    known = [c.name for c in truth.CONFIGS]
    for name in names:
        if name not in known:
            raise usage(f"there is no configuration '{name}'", f"one of: {', '.join(known)}")
    return [c for c in truth.CONFIGS if not names or c.name in names]


def measure(row: dict, trial) -> dict:
    return truth.measured(row, trial.folder)


def line_of(row: dict, terminal) -> str:
    code = terminal.paint(f"{row['code']:<10}", COLOURS[row["code"]])
    kinds = ", ".join(f"{n} {kind}" for kind, n in (row.get("faults") or {}).items())
    words = [truth.found_words(row), f"expected {row['expected']}", kinds, seconds(row.get("took_s", 0))]
    return f"  {row['target']:<7}{row['name']:<26} {code} " + " · ".join(w for w in words if w)
