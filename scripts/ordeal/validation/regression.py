"""`ordeal corpus --against`: tests one build for every known bug of leader epochs and replication."""

import argparse
import copy
import dataclasses
import functools
import json
import shlex
import time
from collections.abc import Sequence
from pathlib import Path

from ordeal import capacity, facts, paths, targets
from ordeal.campaign import ledger, runner, shards
from ordeal.campaign.documents import Row
from ordeal.campaign.entries import Entry
from ordeal.compare import progress, sides
from ordeal.config.spec import Spec
from ordeal.errors import PASS, UNKNOWN, VIOLATION, usage, worst
from ordeal.reports.regression import word, write_all
from ordeal.targets.base import Target
from ordeal.targets.kafka import KafkaBroker
from ordeal.targets.kafka.kafka_releases import KRAFT
from ordeal.terminal import Terminal, count, seconds
from ordeal.toolchain import build
from ordeal.trial import options, preflight
from ordeal.validation import regression_trials, selection
from ordeal.validation.regression_trials import ATTEMPTS, Case
from ordeal.validation.replication_bugs import BUGS, Bug

# A scenario mostly waits for timeouts, so a CPU serves several: the clusters per CPU, and the memory that each needs.
LOAD_OF_JVMS, LOAD_OF_OTHERS = (2.5, 2500 << 20), (6, 400 << 20)
COLORS = {PASS: "green", VIOLATION: "red"}


def run(arguments: argparse.Namespace, terminal: Terminal) -> int:
    for option in ("kafka", "group", "search", "budget", "cap", "time", "real", "record"):
        if getattr(arguments, option) not in (None, False):
            raise usage(f"--{option} cannot be combined with --against")
    began, every = time.monotonic(), select(arguments.bug)
    words = sides.options_of(arguments.against)
    build.ensure(terminal)
    commands = {bug: _command(bug, words) for bug in shards.of(arguments.shard, every)}
    resolved = functools.cache(options.of_command)  # bugs can share a scenario
    specs = {bug: resolved(command) for bug, command in commands.items()}
    target = _ready_target(resolved(next(iter(commands.values()), _command(BUGS[0], words))), terminal)
    obstacles = {bug: obstacle(bug, spec, target) for bug, spec in specs.items()}
    own = ledger.OwnLedger("regression", arguments.out, ledger.fingerprint_of_trials(specs.values(), runner.identity_of(arguments)))
    seeds = range(own.new_seed, own.new_seed + ATTEMPTS * (arguments.trials or 1), ATTEMPTS)
    cases = {bug: _case(bug, spec) for bug, spec in specs.items() if not obstacles[bug]}
    trials = [dataclasses.replace(case, seed=seed) for seed in seeds for case in dict.fromkeys(cases.values())]
    title = _title(target)
    terminal.line(f"ordeal regression suite · {title} · {count(len(cases), 'bug')} in {count(len(trials), 'trial')}")
    with runner.Runner(own, arguments, terminal) as campaign:
        campaign.jobs, campaign.terminal_of_trials = arguments.jobs or _clusters_at_once(target), progress.LiveOnly(terminal)
        queue = regression_trials.jobs_for(trials, may_share=isinstance(target, KafkaBroker) and target.mode == KRAFT)
        results: list[Entry] = []
        for row in campaign.run(queue, trials=True):
            results += row["cases"]
            outcomes = ", ".join(f"{one['name']} {word(one['exit'])}" for one in row["cases"])
            terminal.phase(f"{len(results)}/{len(trials)}", outcomes)
    rows = [
        row_of(bug, command, obstacles[bug], [one for one in results if bug in cases and one["name"] == cases[bug].name], len(seeds))
        for bug, command in commands.items()
    ]
    command = shlex.join([paths.COMMAND, "corpus", "--against", arguments.against, *(["--bug", arguments.bug] if arguments.bug else [])])
    document = describe(rows, title, command) | {"took_s": round(time.monotonic() - began, 1)}
    document |= {"versions": facts.versions() | target.versions(), "machine": facts.machine(campaign.directory)}
    page = write_all(campaign.directory, document)
    items = [Entry(item=of_bug["id"], exit=of_bug["exit"] or PASS) for of_bug in rows]
    shards.record(own, runner.identity_of(arguments), [bug.id for bug in every], items)
    for of_bug in rows if arguments.json else ():
        print(json.dumps(of_bug), flush=True)
    _show(document, terminal)
    terminal.line(f"      report  {paths.shown(page)} · {seconds(document['took_s'])}")
    return int(document["exit"])


def select(name: str | None) -> list[Bug]:
    """A bug can also be named by its mutation."""
    return selection.select(BUGS, name, lambda bug: [*bug.names, *filter(None, [bug.mutation])], f"the regression suite has no bug {name}")


def _command(bug: Bug, words: list[str]) -> str:
    return shlex.join([paths.COMMAND, "run", *shlex.split(bug.options), *words, "--scenario", bug.scenario])


def _case(bug: Bug, spec: Spec) -> Case:
    name = bug.scenario.removeprefix("kafka.") + (f".{bug.id}" if bug.options else "")
    return Case(name, spec, seed=0)


def _ready_target(spec: Spec, terminal: Terminal) -> Target:
    """Downloads and checks the build once, before the trials that need it run in parallel."""
    if spec.target not in (targets.DEFAULT, KafkaBroker.name):
        raise usage(f"--against: the scenarios do not run on --target {spec.target}", "name a build of Ordeal's broker or of Apache Kafka")
    target = targets.find(spec.target)(copy.deepcopy(spec))  # it adapts the settings to its release
    target.make_ready(terminal)
    return target


def _title(target: Target) -> str:
    """A result for a changed build must not read like one for its release."""
    changes = [*target.spec.mutations, *(Path(patch).name for patch in target.spec.target_options.get("kafka_patch", ()))]
    return " + ".join([target.title, *changes])


def obstacle(bug: Bug, spec: Spec, target: Target) -> str:
    """Returns why the bug's scenario cannot run on this build and machine, or an empty string."""
    if isinstance(target, KafkaBroker):
        if not target.oldest.release.since(bug.since):
            return f"its scenario needs Kafka {bug.since} or later"
        if bug.needs_kraft and target.mode != KRAFT:
            return "its scenario needs KRaft"
    unsupported = preflight.unsupported_fault(spec, target)
    return f"its scenario needs {': '.join(unsupported)}" if unsupported else ""


def _clusters_at_once(target: Target) -> int:
    per_cpu, memory = LOAD_OF_JVMS if isinstance(target, KafkaBroker) else LOAD_OF_OTHERS
    return max(1, min(int(per_cpu * capacity.cpus()), capacity.memory() // memory))


def row_of(bug: Bug, command: str, why_untested: str, trials: Sequence[Entry], wanted: int) -> Row:
    """The `exit` of an untested bug is None. A bug passes only if all of its trials have run and passed."""
    row = {"id": bug.id, "names": bug.names, "summary": bug.summary, "scenario": bug.scenario, "command": command, "trials": trials}
    if why_untested:
        return row | {"exit": None, "reason": why_untested}
    code = worst([*(trial["exit"] for trial in trials), *([UNKNOWN] if len(trials) < wanted else [])])
    deciding = [trial for trial in trials if trial["exit"] == code]
    if not deciding:
        return row | {"exit": code, "reason": "the campaign ended before all of its trials had run"}
    reason = ", ".join(deciding[0]["violated"]) or deciding[0]["sentence"]
    share = f"{len(deciding)} of {wanted} trials" if wanted > 1 else ""
    return row | {"exit": code, "reason": "; ".join(filter(None, (reason, share))), "run": deciding[0]["run"]}


def describe(rows: list[Row], title: str, command: str) -> Row:
    tested = [row for row in rows if row["exit"] is not None]
    code = worst([row["exit"] for row in tested]) if tested else UNKNOWN
    deciding = ", ".join(row["id"] for row in tested if row["exit"] == code)
    if code == PASS:
        sentence = f"{title} passes the scenarios of {count(len(tested), 'known bug')}"
    elif code == VIOLATION:
        sentence = f"{title} violates a guarantee in the scenario of {deciding}"
    else:
        sentence = f"there is no result for {deciding}" if tested else f"no scenario can run on {title}"
    untested = f"; {len(rows) - len(tested)} not tested" if len(tested) < len(rows) else ""
    return {"schema": 1, "command": command, "broker": title, "exit": code, "sentence": sentence + untested, "bugs": rows}


def _show(document: Row, terminal: Terminal) -> None:
    terminal.line()
    width = max(len(", ".join(row["names"])) for row in document["bugs"])
    for row in document["bugs"]:
        result = terminal.paint(f"{word(row['exit']):<10}", COLORS.get(row["exit"], "yellow"))
        terminal.line(f"  {', '.join(row['names']):<{width}}  {result}  {row['summary']}")
        details = [row["reason"], paths.shown(row["run"]) if row["exit"] and row.get("run") else ""]
        terminal.lines(f"  {'':<{width + 12}}  {detail}" for detail in details if detail)
    terminal.line()
    terminal.line(f"{terminal.paint(word(document['exit']), COLORS.get(document['exit'], 'yellow'), 'bold')}  {document['sentence']}")
