"""`ordeal run --shard` and `--jobs`: divides the steps of an application among trials that have a cluster each."""

import argparse
import json
import shlex
import time
from pathlib import Path

from ordeal import paths
from ordeal.app.declared import steps
from ordeal.app.declared.declaration import App
from ordeal.app.running import outside_state
from ordeal.arguments import positive, shard_of, without
from ordeal.campaign import findings, jobs, ledger, runner, shards
from ordeal.campaign.documents import Row
from ordeal.config.addresses import LOOPBACK
from ordeal.config.spec import Spec
from ordeal.errors import OUTCOME_WORDS, PASS, UNKNOWN, VIOLATION, usage
from ordeal.terminal import Terminal
from ordeal.trial import options, verdict
from ordeal.trial.trial import Trial

HELP = "docs/guides/campaigns.md explains how steps are divided"


def add_options(p: argparse.ArgumentParser) -> None:
    add = p.add_argument_group("every step of an application").add_argument
    add("--jobs", type=positive, metavar="N", help="run every step, divided among N trials side by side")
    add("--shard", metavar="I/N", help="run every step of the I-th of N parts; `ordeal merge` combines the results")
    p.set_defaults(max_time=None, cluster=None)  # of other campaigns


def run(spec: Spec, arguments: argparse.Namespace, terminal: Terminal) -> int:
    at_once, began_ns = arguments.jobs or 1, time.time_ns()
    total = at_once * (shard_of(arguments.shard)[1] if arguments.shard else 1)
    _check(spec, at_once, total)
    every = [f"{index}/{total}" for index in range(1, total + 1)]
    trials = {f"shard-{shard.replace('/', '-of-')}": (shard, _spec_of(spec, shard)) for shard in shards.of(arguments.shard, every)}
    own = ledger.OwnLedger("app-steps", arguments.out, ledger.fingerprint_of_trials(one for _, one in trials.values()))
    shards.describe(own.file, own.commit, without(shlex.split(spec.command)[1:], "--shard", "--seed"), every, own.id)
    if at_once > 1:
        terminal.line(f"ordeal trial {spec.name} · the steps of the application in {at_once} trials side by side · seed {spec.seed}")

    def refine(row: Row) -> None:
        row["item"] = trials[row["job"]][0]
        is_suspect = at_once > 1 and row["exit"] == VIOLATION
        if is_suspect and (file := outside_state.changed_file(App.of(spec.app), own.file.parent, spec.name, began_ns)):
            doubt = f"a trial failed, but the trials may have disturbed each other through {paths.shown(file)}"
            row.update(exit=UNKNOWN, named="", sentence=doubt, again=_replay(row))

    rows: list[Row] = []
    with runner.Runner(own, arguments, terminal) as campaign:
        for row in campaign.run((jobs.trial_job(key, one, _measure) for key, (_, one) in trials.items()), trials=True, refine=refine):
            rows.append(row)
            terminal.phase("shard", f"{row['item']}: {OUTCOME_WORDS[row['exit']]}")
    deciding = min(rows, key=lambda row: (row["exit"] != VIOLATION, row["exit"] == PASS, not row.get("warning")))
    if at_once > 1 and (deciding["exit"] == VIOLATION or deciding.get("warning")):
        verdict.show(terminal, Path(deciding["folder"]), verdict.load(Path(deciding["folder"])), _replay(deciding))
    found = findings.conclude(rows, "trial", campaign.directory, terminal)
    if arguments.json:
        print(json.dumps(found | {"run": deciding["folder"], "directory": str(campaign.directory)}))
    return int(found["exit"])


def _replay(row: Row) -> str:
    return f"{paths.COMMAND} replay {shlex.quote(paths.shown(Path(row['folder'])))}"


def _check(spec: Spec, at_once: int, total: int) -> None:
    if not spec.app.get("steps"):
        raise usage("--shard and --jobs divide the steps of an application, and this trial has none", steps.HELP)
    if steps.shard_in(spec.app["steps"]):
        raise usage("the steps already name a shard", "leave it out of --app-steps")
    if total > steps.SHARDS_MAX:
        raise usage(f"--shard and --jobs give {total} trials, but at most {steps.SHARDS_MAX} are supported", HELP)
    if at_once > 1 and outside_state.is_declared(App.of(spec.app), has_host_names=spec.testbed != LOOPBACK):
        raise usage("--jobs: the trials would share a service, sink or feed that Ordeal does not start", HELP)


def _spec_of(spec: Spec, shard: str) -> Spec:
    """Its command names the shard as a pattern of steps, so that it can be replayed and shrunk like any other trial."""
    words = without(shlex.split(spec.command), "--shard", "--jobs", "--app-steps")
    return options.of_command(shlex.join([*words, f"--app-steps={','.join([*spec.app['steps'], shard])}"]))


def _measure(trial: Trial) -> Row:
    return {"steps": {step["name"]: bool(step["reached"]) for step in verdict.load(trial.folder).get("app_steps", [])}}
