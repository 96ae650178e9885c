"""`ordeal truth`: configurations that must lose acknowledged writes and configurations that must not, each in a trial of its own."""

import json
import time
from pathlib import Path

from ordeal import paths, runs
from ordeal.cli import Parser
from ordeal.errors import usage
from ordeal.simulation import resumption
from ordeal.tail import Tail, append
from ordeal.terminal import seconds
from ordeal.toolchain import build
from ordeal.trial import options
from ordeal.trial.trial import Trial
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
    return p


def main(arguments, terminal) -> int:
    time_s = options.seconds_of(arguments.time)
    chosen = wanted(arguments.only)
    build.ensure(terminal)
    base = paths.runs_dir() / "truth"
    base.mkdir(parents=True, exist_ok=True)
    ledger, rows = base / "ledger.jsonl", []
    jobs = [(config, truth.new_row(config, target, arguments.seed, time_s)) for target in ([arguments.target] if arguments.target else truth.TARGETS) for config in chosen]
    planned = {row["again"]: [row[key] for key in ("programs", "config", "expected")] for _, row in jobs}
    campaign, earlier = resumption.resume(ledger, resumption.fingerprint(planned, ()), () if arguments.afresh else planned, "again")
    done = {row["again"]: row for row in earlier if row["code"] != truth.OPEN}
    findings = {base / Path(row["folder"]).name for row in Tail(ledger).read() if row.get("code") == truth.DIFFERS and row.get("folder")}
    for config, row in jobs:
        if not (known := done.get(row["again"])):
            row = held(config, row, runs.vacate(base / f"{row['target']}-{row['name']}", findings), arguments.keep, terminal)
            append(ledger, row | {"campaign": campaign})
        rows.append(known or row)
        terminal.line(line_of(rows[-1], terminal) + (" (from the ledger)" if known else ""))
        if rows[-1]["code"] != truth.AGREES:
            terminal.line(f"    {rows[-1]['why_not']}: {paths.shown(Path(rows[-1].get('folder', base)))}")
        if arguments.json:
            print(json.dumps(rows[-1]), flush=True)
    if arguments.record:
        from ordeal.reports import truth as pages

        pages.record(RECORD, rows)
        terminal.line(f"recorded: {paths.shown(RECORD)}, {paths.shown(RECORD.parent / pages.PAGE)}")
    codes = [row["code"] for row in rows]
    terminal.line(" · ".join([f"{codes.count(truth.AGREES)} of {len(rows)} as expected",
                              *(f"{codes.count(code)} {code}" for code in (truth.DIFFERS, truth.OPEN) if code in codes)]))
    return truth.outcome(rows)


def wanted(names: list[str]) -> list[truth.Config]:
    known = [c.name for c in truth.CONFIGS]
    for name in names:
        if name not in known:
            raise usage(f"there is no configuration '{name}'", f"one of: {', '.join(known)}")
    return [c for c in truth.CONFIGS if not names or c.name in names]


def held(config: truth.Config, row: dict, folder: Path, keep: bool, terminal) -> dict:
    """One trial. Its folder stays unless it ended as it had to."""
    began, spec = time.monotonic(), options.of_command(row["again"], folder)

    def tried() -> dict:
        Trial(spec, terminal).run()
        return truth.measured(row, folder)

    found, why = runs.attempt(tried)
    row = truth.failed(row, why) | {"folder": str(folder)} if why else found
    row["took_s"] = round(time.monotonic() - began, 1)
    if row["code"] == truth.AGREES and not keep:
        runs.discard(folder)
    return row


def line_of(row: dict, terminal) -> str:
    code = terminal.paint(f"{row['code']:<10}", COLOURS[row["code"]])
    kinds = ", ".join(f"{n} {kind}" for kind, n in (row.get("faults") or {}).items())
    words = [truth.found_words(row), f"expected {row['expected']}", kinds, seconds(row.get("took_s", 0))]
    return f"  {row['target']:<7}{row['name']:<26} {code} " + " · ".join(w for w in words if w)
