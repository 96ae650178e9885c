"""`ordeal mutate`: measures the search with bugs that have no scenario."""

import argparse
import dataclasses
import functools
import json
import tempfile
from collections import Counter
from pathlib import Path

from ordeal import paths
from ordeal.arguments import positive_duration
from ordeal.campaign import ledger, runner, shards
from ordeal.campaign.entries import Entry
from ordeal.campaign.jobs import Job, Site
from ordeal.cli import Parser
from ordeal.errors import PASS, UNKNOWN, VIOLATION, usage, worst
from ordeal.simulation import simulator
from ordeal.simulation.jobs import Source
from ordeal.terminal import Terminal, seconds
from ordeal.toolchain import build
from ordeal.validation import detection, mutant_build, mutants

QUICK_S = 90
UNCHANGED = "the unchanged broker"


def parser() -> Parser:
    p = Parser(
        "mutate",
        "Measure the search of `ordeal sim`. Small random changes are made to a copy of the broker's state machines: a comparison is "
        "flipped, or a check or a write is dropped. Each mutant is then searched for without any knowledge of it. The exit code is 1 "
        "only if the unchanged broker fails.",
        "  ./ordeal mutate --sample 1 --budget 10m\n  ./ordeal mutate --sample 1 --revision main~10\n  ./ordeal mutate --known DHI",
    )
    p.add_argument("--sample", type=int, default=1, metavar="N", help="the seed that chooses the mutants (default 1)")
    p.add_argument("--mutants", type=int, default=40, metavar="N", help="the number of mutants (default 40)")
    p.add_argument("--known", nargs="?", const="", metavar="GROUPS", help="search for the known bugs instead, or those of some groups")
    p.add_argument("--only", action="append", metavar="TEXT", help="search only for the bugs whose names contain this; can be repeated")
    p.add_argument("--budget", type=positive_duration, default=QUICK_S, metavar="T", help=f"the CPU time per bug (default {QUICK_S}s)")
    p.add_argument("--revision", metavar="REV", help="measure the simulator of this commit, with the same mutants")
    p.add_argument("--no-futures", action="store_true", help=argparse.SUPPRESS)  # every search runs without them
    p.add_argument("--first", type=int, metavar="N", help="the first seed of each search (default: from the clock)")
    p.add_argument("--list", action="store_true", help="only list the mutants")
    p.add_argument("--out", metavar="DIR", help="the output directory (default runs/<time>-mutate)")
    p.add_argument("--json", action="store_true", help="print one JSON object per bug")
    runner.add_options(p)
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    if not 1 <= arguments.mutants <= mutant_build.MUTANTS_MAX:
        raise usage(f"--mutants must be from 1 to {mutant_build.MUTANTS_MAX}")
    if arguments.cluster and (arguments.known is None or arguments.revision):
        raise usage("--cluster needs --known without --revision, because the workers have only their own simulator")
    sample = mutants.sample(paths.ROOT, arguments.sample, arguments.mutants) if arguments.known is None else []
    groups = {str(one): one.kind for one in sample} or _known(arguments.known, terminal)
    names = shards.of(arguments.shard, every := _selected(list(groups), arguments.only))
    if arguments.list:
        terminal.lines(names)
        return PASS
    built, planted = mutant_build.prepare(sample, arguments.revision, terminal) if sample or arguments.revision else (None, set())
    program = str(built / "ordeal-sim") if built else simulator.program()
    rows: list[Entry] = []
    own = ledger.OwnLedger("mutate", arguments.out, ledger.fingerprint([runner.identity_of(arguments), program], ()))
    first = own.new_seed if arguments.first is None else arguments.first
    options = ["--budget", f"{arguments.budget:g}s", "--first", str(first)]
    numbers = {str(one): number for number, one in enumerate(sample)}

    def job_of(name: str) -> Job:
        number = numbers.get(name, -1)
        source = Source([] if sample else ["--mutate", name], command=[program] if built else [])
        if number >= 0 and number not in own.rows[UNCHANGED]["reached_mutants"]:  # so it costs nothing
            return Job(name, first, lambda _: {"exit": PASS, "planted": number in planted, "reached": False, "differed": False})
        return Job(name, first, functools.partial(_search, source, number, first, arguments.budget))

    with runner.Runner(own, arguments, terminal) as campaign:
        alarms = [row for row in campaign.run([job_of(UNCHANGED)] if sample else [], timed=False) if "alarm" in row]
        for row in alarms or campaign.run(map(job_of, names), len(names)):
            rows.append(row | {"name": row["job"], "group": groups.get(row["job"], "none"), "result": _result(row, arguments.budget)})
            if arguments.json:
                print(json.dumps(rows[-1]), flush=True)
            terminal.line(f"  {row['job']}: " + (f"found after {seconds(row['cpu_s'])}" if "cpu_s" in row else rows[-1]["result"]))
    details, stamp = campaign.directory / "mutate.jsonl", {"commit": arguments.revision or own.commit, "options": options}
    details.write_text("".join(json.dumps({**row, **stamp}) + "\n" for row in rows))
    for group in (*sorted({row["group"] for row in rows}), "all"):
        results = Counter(row["result"] for row in rows if group in (row["group"], "all"))
        terminal.line(f"{group} ({results.total()}): " + ", ".join(f"{n} {text}" for text, n in results.most_common()))
    terminal.line(f"details: {paths.shown(details)}")
    shards.conclude(own, runner.identity_of(arguments), every, [row | {"item": row["name"], "campaign": None} for row in rows])
    exits = [row["exit"] for row in rows]
    return worst([*exits, UNKNOWN] if campaign.is_cut_short else exits)


def _selected(names: list[str], only: list[str] | None) -> list[str]:
    for text in only or ():
        if not any(text in name for name in names):
            raise usage(f"--only {text}: matches no bug", "--list shows the mutants, and docs/evidence/known-bugs.md the known bugs")
    return [name for name in names if not only or any(text in name for text in only)]


def _result(row: Entry, budget_s: float) -> str:
    if "cpu_s" in row:
        return f"found within {seconds(min(QUICK_S, budget_s) if row['cpu_s'] <= QUICK_S else budget_s)}"
    if "alarm" in row:
        return "stopped by another failure"
    if not row.get("planted", True):
        return "not in that revision"
    return (
        "changed a decision without a violation"
        if row["differed"]
        else "changed no decision"
        if row.get("reached", True)
        else "not reached"
    )


def _known(groups: str, terminal: Terminal) -> dict[str, str]:
    build.ensure(terminal, ("ordeal-sim",))
    bugs = [bug for bug in simulator.ask("--list", "bugs") if "absence" not in bug and bug["id"][0] in (groups or bug["id"])]
    if not bugs:
        raise usage(f"--known {groups}: there is no such group", "name groups by their letters, such as DHI")
    return {bug["name"]: bug["id"][0] for bug in bugs}


def _search(source: Source, mutant: int, first: int, budget_s: float, site: Site) -> Entry:
    with tempfile.NamedTemporaryFile(prefix="ordeal-counts-") as scratch:
        mutant_build.new_counts(counts := Path(scratch.name))
        command = ["env", f"{mutant_build.ENABLED}={mutant}", f"{mutant_build.COUNTS}={counts}", *(source.command or [simulator.program()])]
        row = detection.search_for(dataclasses.replace(source, command=command), first, budget_s, site)
        flags = mutant_build.counts_in(counts)
    row |= {"differed": flags[mutant][1] if mutant >= 0 else row["exercised"] > 0, "exit": VIOLATION if "alarm" in row else PASS}
    if mutant < 0:
        row["reached_mutants"] = [number for number, (reached, _) in enumerate(flags) if reached]
    return row
