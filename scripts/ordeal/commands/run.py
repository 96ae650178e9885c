"""`ordeal run`: one trial on real processes."""

import json

from ordeal import runs
from ordeal.campaign import step_shards
from ordeal.cli import Parser
from ordeal.targets.external.consent import DryRun
from ordeal.toolchain import build
from ordeal.trial import app_preview, options, verdict
from ordeal.trial.trial import Trial


def parser() -> Parser:
    p = Parser("run", "Run a fault-injection trial on real processes. Ordeal starts the brokers, runs a workload with Kafka clients "
                      "and injects faults. It then heals the faults, reads back every partition, checks the history and writes a "
                      "report.\nOptions override the plan, and the plan overrides the defaults.",
               "  ./ordeal run --kafka-version 4.4.0 --time 5m\n  ./ordeal run --app 'java -jar pipeline.jar' --promise exactly-once\n"
               "  ./ordeal run --compose compose.yaml\n  ./ordeal run --plan acks1-loss --promise durable\n"
               "  ./ordeal run --scenario repl.ignore_fetch_leader_epoch --target kafka\n"
               "  ./ordeal run --time 2m --nodes 5 --rate 20000 --set log.segment.bytes=1048576")
    options.add_trial_options(p)
    options.add_scenario_option(p)
    step_shards.add_options(p)
    return p


def main(arguments, terminal) -> int:
    build.ensure(terminal)  # the programs parse plans and scenarios
    spec = app_preview.resolve(arguments) if arguments.dry_run else options.resolve(arguments)
    preview = {"app": app_preview.describe(spec)} if arguments.dry_run and spec.app else {}
    try:
        if preview:
            app_preview.show(preview["app"], terminal)
            if "dry_run" not in spec.target_options:  # otherwise, the target lists what it would disturb
                raise DryRun
        if arguments.shard:
            return step_shards.run(spec, arguments, terminal)
        trial = Trial(spec, terminal)
        code = trial.run()
    except DryRun as ended:
        terminal.line(f"  {ended.message.capitalize()}.")
        if arguments.json:
            print(json.dumps({"exit": ended.code} | preview))
        return ended.code
    except OSError as error:
        raise runs.harness_error(error) from error
    if arguments.json:
        said = json.loads((trial.folder / "trial.json").read_text())
        print(json.dumps({"exit": code, "run": str(trial.folder), "verdict": verdict.load(trial.folder), "versions": said["versions"],
                          "protocol_versions": said["protocol_versions"]}))
    return code
