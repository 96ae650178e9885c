"""`ordeal shrink RUN` for a trial on real processes."""

import argparse
import json
import shlex
from pathlib import Path

from ordeal import paths, runs
from ordeal.campaign import documents, ledger
from ordeal.campaign.runner import Runner
from ordeal.errors import PASS, UNKNOWN, VIOLATION, meant, usage
from ordeal.hunt import case, drafts, symptoms
from ordeal.hunt.shrinking import Result, Shrinker
from ordeal.reports.files import unlinked
from ordeal.terminal import Terminal
from ordeal.toolchain import build


def shrink(run: Path, out: Path, budget_s: float, arguments: argparse.Namespace, terminal: Terminal) -> int:
    """As for a simulation, the exit code is 0 if a failing case was written, and 1 if the failure did not recur."""
    build.ensure(terminal)
    if not (found := symptoms.of(run)):
        raise usage(f"{paths.shown(run)} has no violation, so there is nothing to shrink")
    if (name := arguments.finding or symptoms.foremost(found)) not in found:
        raise usage(f"--finding: this trial has no {name!r}{meant(name, found)}", f"one of: {', '.join(found)}")
    if arguments.round and arguments.round not in (rounds := found[name]["rounds"]):
        raise usage(f"--round: that round has not shown {name}", f"one of: {shlex.join(rounds)}" if rounds else "leave it out")
    if out.is_dir() or not out.parent.is_dir() or (out.resolve().parent == run.resolve() and out.name in runs.RESULTS):
        raise usage(f"--out {out} cannot be written", "name a new file in an existing directory")
    whole = case.of_untrusted_trial(run, bool(found[name]["situation"]), arguments.testbed)
    fingerprint = ledger.fingerprint([name, arguments.round, whole.arguments, whole.document], build.TRIAL_TARGETS)
    places = runs.alternatives(run / f"shrink-{fingerprint[:6]}")
    own = ledger.OwnLedger(
        "shrink", str(next(one for one in places if not one.exists() or (one / ledger.UNFINISHED).exists())), fingerprint
    )
    runner = Runner(own, argparse.Namespace(jobs=1, max_time=budget_s, cluster=None), terminal)
    seed = documents.document(run / "trial.json", seed=int)["seed"]
    sought = Result(name, run, round=arguments.round or "")
    (shrinker := Shrinker(runner, sought, seed, budget_s / 2, ["--yes"] if arguments.yes else [], arguments.testbed)).run()
    is_unfinished, result = own.close(is_finished=not runner.is_cut_short), shrinker.result
    page = drafts.write(result, runner.directory)
    lines = [f"{name}: {result.summary()}"]
    if result.control:
        lines.append(f"on Ordeal's broker: {result.control}")
    lines.append(f"report: {paths.shown(page)}")
    if is_unfinished:
        lines.append("to continue, repeat the command")
    terminal.lines(lines)
    document: documents.Row = drafts.summary(result) | {"exit": UNKNOWN if is_unfinished else VIOLATION, "report": str(page)}
    if result.case:
        written = drafts.write_case(result, out if arguments.out else unlinked(out))
        document |= {"exit": PASS, "scenario": str(out), "again": written.command(out)}
        terminal.line(f"  next: {document['again']}")
    if arguments.json:
        print(json.dumps(document))
    return document["exit"]
