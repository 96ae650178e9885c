"""`ordeal hunt`: from an unmodified broker or application to minimal cases and draft reports."""

import argparse
import json
import shlex
import sys

from ordeal import facts, paths, targets
from ordeal.arguments import positive, positive_duration, setting
from ordeal.campaign import findings, ledger, runner
from ordeal.campaign.documents import Row
from ordeal.cli import Parser
from ordeal.config.spec import Spec
from ordeal.errors import PASS, UNKNOWN, usage, worst
from ordeal.hunt import case, schedules
from ordeal.hunt.search import Hunt, SpecOf
from ordeal.terminal import Terminal, count
from ordeal.toolchain import build
from ordeal.trial import options, situation_options, warnings

OWN_OPTIONS = ("--budget", "--trials", "--seed", "--out", *runner.OPTIONS)
BUDGET_S = 3600


def parser() -> Parser:
    p = Parser(
        "hunt",
        "Search a broker or an application for defects. Each new finding is repeated on a fresh cluster and minimized, and gets a draft "
        "report. Nothing is sent anywhere.\nThe options of `ordeal run` apply to every trial. Without --plan, trials of brokers that "
        f"Ordeal starts have generated schedules and settings, and last {schedules.TIME_S} s.",
        "  ./ordeal hunt --kafka-version 4.4.0 --budget 2h\n  ./ordeal hunt --app 'python app.py' --promise exactly-once --budget 20m\n"
        "  ./ordeal hunt --kafka-home ~/kafka-rc --out runs/rc",
    )
    p.add_argument("--budget", dest="max_time", type=positive_duration, metavar="T", help="how long to hunt (default 1h)")
    p.add_argument("--trials", type=positive, metavar="N", help="end the search after this many trials")
    options.add_trial_options(p)
    runner.add_options(p, shards=False)
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    for option in ("keep", "dry_run"):
        if getattr(arguments, option):
            raise usage(f"--{option.replace('_', '-')} does not apply to a hunt", "use it with ./ordeal run")
    build.ensure(terminal)
    common = options.resolve(argparse.Namespace(**vars(arguments) | {"accept": []}))
    if common.app and not common.app["promise"]:
        raise usage("a hunt needs the guarantee that the application should uphold", "add --promise, such as --promise at-least-once")
    runner.check_parallel(arguments, common)
    warnings.show(common, terminal)
    arguments.max_time = arguments.max_time or BUDGET_S
    own = ledger.OwnLedger("hunt", arguments.out, ledger.fingerprint_of_trials([common], runner.identity_of(arguments)))
    typed = [one for one in options.without(sys.argv[2:], *OWN_OPTIONS) if one != "--json"]
    with runner.Runner(own, arguments, terminal) as campaign:
        spec_of = _trials(arguments, common, typed, own.new_seed if arguments.seed is None else arguments.seed, campaign)
        hunt = Hunt(campaign, spec_of, arguments.trials, [one for one in typed if one in case.CONSENT])
        unmet = "the hunt was aborted"
        try:
            hunt.run()
            unmet = ""
        finally:
            document = _conclude(hunt, campaign, unmet) if hunt.rows else {"exit": UNKNOWN}
    if arguments.json:
        print(json.dumps(document))
    return document["exit"]


def _trials(arguments: argparse.Namespace, common: Spec, typed: list[str], first: int, campaign: runner.Runner) -> SpecOf:
    obstacle = situation_options.obstacle_of(common, [setting(one)[0] for one in arguments.settings])
    is_plan_fixed = obstacle or arguments.plan or common.upgrade_to or "broker_command" in common.target_options
    if is_plan_fixed or not targets.find(common.target).controlled:
        # A cluster that outlives the trial gets the topics and elections of situations only on request.
        is_copy = "compose" in common.target_options and not is_plan_fixed
        turns = [["--plan", name] for name in ("mixed", situation_options.PLAN)] if is_copy else [[]]
        campaign.terminal.line(f"ordeal hunt · plan {common.plan_name} · seeds from {first}")
        return lambda number, _: options.of_command(options.command_line(["run", *typed, *turns[number % len(turns)]], first + number))
    time_s = common.time_s if arguments.time else schedules.TIME_S
    generator = schedules.Schedules(common, options.without(typed, "--time"), time_s, campaign.directory, campaign.terminal)
    campaign.terminal.line(f"ordeal hunt · generated schedules · seeds from {first}")
    return lambda number, exhausted: generator.generate(first + number, number, exhausted).spec(campaign.directory, first + number)


def _conclude(hunt: Hunt, campaign: runner.Runner, unmet: str) -> Row:
    from ordeal.reports.hunt import state_of, write_index

    terminal, rows, found = campaign.terminal, list(hunt.rows.values()), hunt.findings()
    unknown = sum(not one["defect"] and not one["with"] for one in found)
    undecided = findings.grouped(row for row in rows if row["exit"] != PASS and not row.get("violated"))
    code = worst([UNKNOWN if unmet else PASS, *(row["exit"] for row in rows)])
    document: Row = {"schema": 1, "exit": code, "command": shlex.join([paths.COMMAND, *sys.argv[1:]])}
    document |= {"trials": len(rows), "episodes": hunt.episodes, "states": len(hunt.states), "search_s": round(hunt.search_s)}
    document |= {"findings": found, "inconclusive": undecided, "versions": facts.versions(), "directory": str(campaign.directory)}
    known = count(sum(bool(one["defect"]) for one in found), "known defect")
    document["sentence"] = (
        f"{count(unknown, 'new finding')} and {known} in {count(len(rows), 'trial')} with {count(hunt.episodes, 'episode')}"
    )
    findings.write_junit(findings.grouped(rows), document["sentence"], unmet, campaign.directory)
    terminal.lines(["", document["sentence"], *(f"  {one['name']}: {state_of(one)}" for one in found)])
    findings.show(terminal, undecided)
    terminal.line(f"report: {paths.shown(write_index(campaign.directory, document))}")
    return document
