"""`ordeal mutate`: measures the search with bugs that have no scenario."""

import argparse
import dataclasses
import json
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from ordeal import facts, paths, runs
from ordeal.arguments import seconds_of
from ordeal.cli import Parser
from ordeal.errors import PASS, VIOLATION, usage
from ordeal.simulation import simulator
from ordeal.tail import append
from ordeal.terminal import Terminal, seconds
from ordeal.toolchain import build
from ordeal.validation import mutant_build, mutants
from ordeal.validation.detection import Bug, Measurement

QUICK_S = 90
Row = dict[str, Any]


def parser() -> Parser:
    p = Parser(
        "mutate",
        "Measure the search of `ordeal sim`. Small random changes are made to a copy of the broker's state machines: a comparison is "
        "flipped, or a check or a write is dropped. Each mutant is then searched for without any knowledge of it. The exit code is 1 "
        "only if the unchanged broker fails.",
        "  ./ordeal mutate --sample 1 --budget 10m\n  ./ordeal mutate --sample 1 --revision main~10 --no-futures\n"
        "  ./ordeal mutate --known DHI",
    )
    p.add_argument("--sample", type=int, default=1, metavar="N", help="the seed that chooses the mutants (default 1)")
    p.add_argument("--mutants", type=int, default=40, metavar="N", help="the number of mutants (default 40)")
    p.add_argument("--known", nargs="?", const="", metavar="GROUPS", help="search for the known bugs instead, or those of some groups")
    p.add_argument("--only", action="append", metavar="TEXT", help="search only for the bugs whose names contain this; can be repeated")
    p.add_argument("--budget", default=f"{QUICK_S}s", metavar="T", help=f"the CPU time per bug (default {QUICK_S}s)")
    p.add_argument("--revision", metavar="REV", help="measure the simulator of this commit, with the same mutants")
    p.add_argument("--no-futures", action="store_true", help="run only new seeds")
    p.add_argument("--first", type=int, metavar="N", help="the first seed of each search (default: from the clock)")
    p.add_argument("--jobs", type=int, metavar="N", help="the number of parallel searches (default: one per CPU)")
    p.add_argument("--list", action="store_true", help="only list the mutants")
    p.add_argument("--out", metavar="DIR", help="the output directory (default runs/<time>-mutate)")
    p.add_argument("--json", action="store_true", help="print one JSON object per bug")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    budget_s = seconds_of(arguments.budget, "--budget")
    if not 1 <= arguments.mutants <= mutant_build.MUTANTS_MAX or (arguments.jobs is not None and arguments.jobs < 1) or budget_s <= 0:
        raise usage(f"--mutants must be from 1 to {mutant_build.MUTANTS_MAX}, and --jobs and --budget must be positive")
    sample = mutants.sample(paths.ROOT, arguments.sample, arguments.mutants) if arguments.known is None else []
    if arguments.list:
        terminal.lines(_selected(list(map(str, sample)), arguments.only))
        return PASS
    first = int(time.time()) * 1000 if arguments.first is None else arguments.first
    options = ["--budget", arguments.budget, "--first", str(first), *["--no-futures"] * arguments.no_futures]
    out, rows = runs.create("mutate", arguments.out), []
    with ThreadPoolExecutor(arguments.jobs or build.jobs()) as pool:
        for row in (
            _of_mutants(sample, arguments, options, out, pool, terminal) if sample else _of_known(arguments, options, pool, terminal)
        ):
            rows.append(row | {"result": _result(row, budget_s)})
            append(out / "mutate.jsonl", rows[-1] | {"commit": arguments.revision or facts.versions().get("commit"), "options": options})
            if arguments.json:
                print(json.dumps(rows[-1]), flush=True)
            terminal.line(f"  {row['name']}: " + (f"found after {seconds(row['cpu_s'])}" if "cpu_s" in row else rows[-1]["result"]))
    groups = sorted({row["group"] for row in rows})
    for group, some in [*((group, [row for row in rows if row["group"] == group]) for group in groups), ("all", rows)]:
        terminal.line(
            f"{group} ({len(some)}): " + ", ".join(f"{n} {text}" for text, n in Counter(row["result"] for row in some).most_common())
        )
    terminal.line(f"details: {paths.shown(out / 'mutate.jsonl')}")
    return VIOLATION if any("alarm" in row for row in rows) else PASS


def _selected(names: list[str], only: list[str] | None) -> list[str]:
    for text in only or ():
        if not any(text in name for name in names):
            raise usage(f"--only {text}: matches no bug", "--list shows the mutants, and docs/evidence/known-bugs.md the known bugs")
    return [name for name in names if not only or any(text in name for text in only)]


def _result(row: Row, budget_s: float) -> str:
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


def _of_known(arguments: argparse.Namespace, options: list[str], pool: ThreadPoolExecutor, terminal: Terminal) -> Iterator[Row]:
    build.ensure(terminal, ("ordeal-sim",))
    known = [bug for bug in simulator.ask("--list", "bugs") if "absence" not in bug]
    bugs = [Bug(bug["name"], bug["id"][0], ("--mutate", bug["name"])) for bug in known if bug["id"][0] in (arguments.known or bug["id"])]
    if not bugs:
        raise usage(f"--known {arguments.known}: there is no such group", "name groups by their letters, such as DHI")
    names = _selected([bug.name for bug in bugs], arguments.only)
    programs = mutant_build.prepare([], arguments.revision, terminal)[0] if arguments.revision else Path(simulator.program()).parent
    return pool.map(Measurement(programs, options).search, [bug for bug in bugs if bug.name in names])


def _of_mutants(
    sample: list[mutants.Mutant], arguments: argparse.Namespace, options: list[str], out: Path, pool: ThreadPoolExecutor, terminal: Terminal
) -> Iterator[Row]:
    """A first search without a mutant shows which of them it reaches, so that the others cost nothing."""
    names = _selected(list(map(str, sample)), arguments.only)
    programs, planted = mutant_build.prepare(sample, arguments.revision, terminal)
    measurement = Measurement(programs, options)

    def search(number: int, bug: Bug) -> tuple[Row, list[tuple[bool, bool]]]:
        mutant_build.new_counts(counts := out / f"counts-{number}")
        environment = {mutant_build.ENABLED: str(number), mutant_build.COUNTS: str(counts)}
        row, flags = measurement.search(dataclasses.replace(bug, environment=environment)), mutant_build.counts_in(counts)
        counts.unlink()
        return row, flags

    terminal.phase("search", "running the unchanged broker")
    unchanged, flags = search(-1, Bug("the unchanged broker", "none"))
    if "alarm" in unchanged:
        yield unchanged
        return

    def of_mutant(number: int) -> Row:
        bug = Bug(str(sample[number]), sample[number].kind)
        if not flags[number][0]:
            return {"name": bug.name, "group": bug.group, "planted": number in planted, "reached": False, "differed": False}
        row, own = search(number, bug)
        return row | {"differed": own[number][1]}

    yield from pool.map(of_mutant, [number for number, mutant in enumerate(sample) if str(mutant) in names])
