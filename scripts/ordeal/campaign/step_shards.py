"""`ordeal run --shard`: runs a part of an application's steps, as one job of a CI matrix."""

import argparse
import json
import shlex

from ordeal.app.declared import steps
from ordeal.arguments import shard_of, without
from ordeal.campaign import findings, jobs, ledger, runner, shards
from ordeal.campaign.entries import Entry
from ordeal.config.spec import Spec
from ordeal.errors import usage
from ordeal.terminal import Terminal
from ordeal.trial import options, verdict
from ordeal.trial.trial import Trial


def add_options(p: argparse.ArgumentParser) -> None:
    text = "run only the I-th of N parts of the application's steps; `ordeal merge` combines the results"
    p.add_argument_group("CI matrix").add_argument("--shard", metavar="I/N", help=text)
    p.set_defaults(max_time=None, cluster=None, jobs=None)  # of other campaigns


def run(spec: Spec, arguments: argparse.Namespace, terminal: Terminal) -> int:
    if not spec.app.get("steps"):
        raise usage("--shard divides the steps of an application, and this trial has none", steps.HELP)
    if steps.shard_in(spec.app["steps"]):
        raise usage("the steps already name a shard", "leave it out of --app-steps")
    if (total := shard_of(arguments.shard)[1]) > steps.SHARDS_MAX:
        raise usage(f"--shard: at most {steps.SHARDS_MAX} shards are supported", steps.HELP)
    every = [f"{index}/{total}" for index in range(1, total + 1)]
    (shard,) = shards.of(arguments.shard, every)
    of_shard = _spec_of(spec, shard)
    own = ledger.OwnLedger("app-steps", arguments.out, ledger.fingerprint_of_trials([of_shard]))
    shards.describe(own.file, own.commit, without(shlex.split(spec.command)[1:], "--shard", "--seed"), every, own.id)
    with runner.Runner(own, arguments, terminal) as campaign:
        job = jobs.trial_job(f"shard-{shard.replace('/', '-of-')}", of_shard, _measure)
        (row,) = campaign.run([job], trials=True, refine=lambda row: row.update({"item": shard}))
    found = findings.conclude([row], "trial", campaign.directory, terminal)
    if arguments.json:
        print(json.dumps(found | {"run": row["folder"], "directory": str(campaign.directory)}))
    return int(found["exit"])


def _spec_of(spec: Spec, shard: str) -> Spec:
    """Its command names the shard as a pattern of steps, so that it can be replayed and shrunk like any other trial."""
    words = without(shlex.split(spec.command), "--shard", "--app-steps")
    return options.of_command(shlex.join([*words, f"--app-steps={','.join([*spec.app['steps'], shard])}"]))


def _measure(trial: Trial) -> Entry:
    return {"steps": {step["name"]: bool(step["reached"]) for step in verdict.load(trial.folder).get("app_steps", [])}}
