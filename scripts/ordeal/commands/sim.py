"""`ordeal sim`: simulated worlds by seed, with progress, a folder for each world that did not pass, and how to see it again."""

import argparse
import json
import math
import os
import shlex
import time
from pathlib import Path

from ordeal import facts, paths
from ordeal.arguments import plan_duration, positive, positive_duration, seconds_of
from ordeal.campaign import findings, ledger, runner, shards
from ordeal.cli import Parser
from ordeal.config import group_protocol, workloads
from ordeal.errors import PASS, UNKNOWN, usage
from ordeal.simulation import changed, marks, pairs, simulator, sweeps
from ordeal.simulation.jobs import Source
from ordeal.terminal import count, seconds
from ordeal.toolchain import build
from ordeal.trial import verdict

DEFAULT_SEEDS = 10
DEFAULT_BUDGET = "90s"
INCONCLUSIVE_MAX = 0.02  # of the simulations of a search that passes


def parser() -> Parser:
    p = Parser("sim", "Run deterministic simulations. Each one runs a cluster of Ordeal's brokers in a single process, with a virtual "
                      "clock, network and disk. The seed generates the cluster, workload and faults, unless --plan or --scenario "
                      "provides them, and the same seed always gives the same run. One seed in twenty runs twice to verify this. The "
                      f"first {sweeps.MOST_STORED} runs that do not pass are stored under runs/, with the command that replays them.",
               "  ./ordeal sim --seeds 1000 --jobs 2\n  ./ordeal sim --budget 10m --corpus corpus\n  ./ordeal sim --changed main\n  ./ordeal sim 7 100-120 --marks\n  ./ordeal sim --seeds 20 --mutate repl.truncate_to_hw\n"
               "  ./ordeal sim --scenario repl.truncate_to_hw --mutate repl.truncate_to_hw")
    p.add_argument("given", nargs="*", metavar="SEED", help="the seeds to run, such as 7 or 100-120 (default: --seeds seeds, starting at --first)")
    p.add_argument("--seeds", type=positive, metavar="N", help=f"the number of seeds to run (default {DEFAULT_SEEDS})")
    p.add_argument("--first", "--first-seed", type=int, metavar="N", help="the first seed (default: the seed in the plan, or 1)")
    p.add_argument("--scenario", metavar="FILE|NAME", help="run this scenario instead of a generated one, with its own seed unless seeds are given (see docs/formats/scenario.md)")
    p.add_argument("--budget", metavar="T", help="run new seeds for this much CPU time "
                                                 f"(default with --corpus or --changed: {DEFAULT_BUDGET})")
    p.add_argument("--corpus", metavar="DIR", help=sweeps.CORPUS_HELP)
    p.add_argument("--changed", nargs="?", const="HEAD", metavar="REV", help="search, and list the broker's lines that differ from this commit and were not reached (default HEAD)")
    p.add_argument("--no-futures", action="store_true", help=argparse.SUPPRESS)  # every search runs without them
    add_world_options(p)
    p.add_argument("--twice", "--check-determinism", action="store_true", help="run every seed twice and compare the runs (default: one in twenty)")
    p.add_argument("--marks", "--coverage", action="store_true", help="list the rare code branches that were reached and those that were not, and the pairs of features that did not occur")
    p.add_argument("--until-fail", action="store_true", help="stop at the first run that does not pass")
    p.add_argument("--keep", action="store_true", help="also store the runs that pass")
    p.add_argument("--limit", "--timeout", type=positive_duration, default="180s", metavar="T", help="the wall-clock time after which an unresponsive simulation counts as a harness failure (default 180s)")
    p.add_argument("--out", metavar="DIR", help="the output directory (default runs/<time>-sim)")
    p.add_argument("--json", action="store_true", help="print one JSON object per seed")
    runner.add_options(p)
    return p


def add_world_options(p) -> None:
    """What shapes a drawn world; `replay` takes the same."""
    p.add_argument("--time", type=plan_duration, metavar="T", help="the simulated duration of each run (default: random)")
    p.add_argument("--plan", metavar="FILE|NAME", help="the fault plan: a file, or a name from `./ordeal plans` (default: generated from the seed)")
    p.add_argument("--workload", choices=[c for c in workloads.CHOICES if c != "full"], help="the client workload (default: random)")
    p.add_argument("--group-protocol", choices=group_protocol.CHOICES, help="the group protocol of the group and eos workloads (default: random)")
    p.add_argument("--nodes", "--brokers", type=int, metavar="N", help="the number of brokers (default: random)")
    p.add_argument("--plain", "--default-settings", action="store_true", help="use three brokers and default settings instead of random ones")
    p.add_argument("--small", action="store_true", help="generate short runs with severe faults")
    p.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", dest="settings", help="set a broker setting, by its Kafka name; can be repeated")
    p.add_argument("--mutate", action="append", default=[], metavar="NAME", help="enable a mutation, which injects a known bug; can be repeated")


def main(arguments, terminal) -> int:
    is_search = bool(arguments.budget or arguments.corpus or arguments.changed or arguments.no_futures)
    _check(arguments, is_search)
    build.ensure(terminal, ("ordeal-sim",))
    words, changes = sweeps.arguments_of(arguments), changed.Changes(arguments.changed) if arguments.changed else None
    budget_s = seconds_of(arguments.budget or DEFAULT_BUDGET) if is_search else math.inf
    own = ledger.OwnLedger("sim", arguments.out, ledger.fingerprint(runner.identity_of(arguments), ["ordeal-sim"]))
    with runner.Runner(own, arguments, terminal) as campaign:
        arguments.first = own.new_seed if is_search and arguments.first is None else arguments.first
        seeds = shards.of(arguments.shard, every := _seeds(arguments, is_search))
        if arguments.shard:
            shards.describe(own.file, own.commit, words, every, own.id)
        template = Source(words, flags=["--twice"] * arguments.twice + ["--keep"] * arguments.keep + ["--points"] * bool(changes), limit_s=arguments.limit)
        sweep = sweeps.Sweep(campaign, template, seeds, budget_s, arguments.corpus)
        for row in sweep.run(0 if is_search else len(seeds)):
            if arguments.json:
                print(json.dumps(row), flush=True)
            if every == [None] and row["exit"] == PASS:
                terminal.lines(sweeps.lines_of(row))
            if arguments.until_fail and row["exit"] != PASS and not (is_search and row["exit"] == UNKNOWN):
                break
    rows = sorted(own.rows.values(), key=lambda row: row["seed"])
    if not is_search:
        return finish(arguments, terminal, rows, sweep.marks, campaign.directory)
    origins = ", ".join(count(many, origin.replace("corpus", "stored scenario")) for origin, many in sweep.search.runs.items())
    terminal.line(f"search: {origins} in {seconds(sweep.search.cpu_s)} of CPU time")
    lines, missed = (changes.lines, changes.missed(sweep.search.reached)) if changes else ([], [])
    if changes:
        changes.show(terminal, sweep.search.reached)
    more = {"changed_lines": lines, "changed_lines_not_reached": missed} if changes else {}
    unmet = "UNKNOWN: no simulation reached any changed line" if missed and len(missed) == len(lines) else ""
    return finish(arguments, terminal, rows, sweep.marks, campaign.directory, more, unmet=unmet, inconclusive_max=INCONCLUSIVE_MAX)


def _check(arguments, is_search: bool) -> None:
    if arguments.scenario and (more := [w for w in ("time", "plan", "workload", "group_protocol", "nodes", "plain", "small", "settings") if getattr(arguments, w)]):
        raise usage(f"--{'set' if more[0] == 'settings' else more[0].replace('_', '-')} cannot be combined with --scenario, which sets it", f"edit {arguments.scenario}, or omit --scenario")
    if arguments.given and (arguments.seeds is not None or arguments.first is not None):
        raise usage("a list of seeds cannot be combined with --seeds or --first")
    for name in ("given", "scenario", "keep", "twice", "shard") if is_search else ():
        if getattr(arguments, name):
            raise usage(f"{'a list of seeds' if name == 'given' else f'--{name}'} cannot be combined with a search")
    if seconds_of(arguments.budget or DEFAULT_BUDGET, "--budget") <= 0 or (arguments.first or 0) < 0:
        raise usage("--budget must be positive, and --first must not be negative")


def _seeds(arguments, is_search: bool):
    """A scenario or a plan may have a seed of its own."""
    if arguments.given:
        return simulator.seeds_of(arguments.given)
    if arguments.scenario and not (arguments.seeds or arguments.first or arguments.shard):
        return [None]
    if (first := arguments.first) is None:
        first = simulator.ask("--show-world", *sweeps.arguments_of(arguments))["seed"] if os.path.isfile(arguments.plan or "") else 1
    return simulator.seed_range(first, arguments.seeds or (simulator.SEEDS_MAX if is_search else DEFAULT_SEEDS))


def finish(arguments, terminal, rows: list[dict], counts: dict, folder: Path, more: dict | None = None, **rules) -> int:
    from ordeal.reports import simulation

    words = sweeps.arguments_of(arguments)
    for row in rows:
        _render(row, terminal)
    document = {"schema": 1, "command": f"{paths.COMMAND} sim " + shlex.join(_typed(arguments, words)), "words": words, "versions": facts.versions(),
                "machine": facts.machine(folder), "worlds": [_small(row) for row in rows], "marks": counts,
                "started": time.strftime("%Y-%m-%dT%H:%M:%S"), "features": {} if arguments.scenario else pairs.coverage(rows),
                "findings": findings.grouped(rows), **(more or {})}
    (folder / "sim.json").write_text(json.dumps(document, indent=1) + "\n")
    if rows:
        terminal.line(f"report: {paths.shown(simulation.render_sweep(folder, document))}")
    marks.show(terminal, counts, arguments.marks)
    pairs.show(terminal, document["features"], arguments.marks)
    return findings.conclude(rows, "simulation", folder, terminal, **rules)["exit"]


def _typed(arguments, words: list[str]) -> list[str]:
    seeds = [] if arguments.given else [w for name in ("seeds", "first", "budget", "corpus", "changed") if getattr(arguments, name) is not None
                                        for w in (f"--{name}", str(getattr(arguments, name)))]
    return [*arguments.given, *seeds, *words]


def _render(row: dict, terminal) -> None:
    """A stored world gets its report; that it cannot be drawn must not hide what it found."""
    folder = Path(row["folder"]) if row.get("folder") else None
    if folder and (folder / "verdict.json").is_file():
        try:
            row["report"] = str(verdict.render(folder))
        except (OSError, ValueError, KeyError, TypeError) as error:
            terminal.line(f"  seed {row['seed']}: its report could not be rendered: {error!r}")


def _small(row: dict) -> dict:
    return {key: row[key] for key in ("seed", "digest", "outcome", "exit", "sentence", "operations", "sends_ok", "faults", "events", "simulated_s",
                                      "real_ms", "cpu_ms", "violations", "mutations_ran", "scenario", "caught", "named", "folder", "report", "again",
                                      "said", "origin") if row.get(key) not in (None, "", [])}
