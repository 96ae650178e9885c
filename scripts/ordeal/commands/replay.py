"""`ordeal replay RUN|SEED`: a real trial again with the same plan and resolved targets; a simulated world exactly."""

import dataclasses
import json
from pathlib import Path

from ordeal import confinement, layout, paths, runs
from ordeal.arguments import positive
from ordeal.campaign import findings, jobs, ledger, runner
from ordeal.cli import Parser
from ordeal.commands import sim
from ordeal.config.spec import Spec
from ordeal.errors import UNKNOWN, VIOLATION, usage, worst
from ordeal.errors import OUTCOME_WORDS as WORDS
from ordeal.simulation import replay, sweeps
from ordeal.toolchain import build
from ordeal.trial import testbeds


def parser() -> Parser:
    p = Parser("replay", "Repeat a trial or a simulation. A trial runs again with the same plan, and its faults hit the same brokers. Its "
                        "timing can differ, so use --times to see how often it fails. A simulation, given by seed or by directory, "
                        "repeats exactly; its digest verifies this, and it gets a new report.",
               "  ./ordeal replay latest --times 5\n  ./ordeal replay 4711 --trace\n  ./ordeal replay runs/20260301-120000-sim/seed-4711")
    p.add_argument("what", help="a run directory, the name of a run, or a simulation seed")
    p.add_argument("--times", "--repeat", type=positive, default=1, metavar="N", help="repeat a trial N times and count the outcomes")
    p.add_argument("--trace", action="store_true", help="print every event of a simulation")
    p.add_argument("--allow-shared", action="store_true", help="start a trial's Compose project even if parts of it cannot be isolated")
    testbeds.add_options(p, testbeds.AS_STORED)
    sim.add_world_options(p)
    p.add_argument("--json", action="store_true", help="print the results as JSON")
    p.add_argument("--out", metavar="DIR", help="the directory for the ledger of repeated trials (default runs/<time>-replay)")
    runner.add_options(p, shards=False)
    return p


def main(arguments, terminal) -> int:
    if arguments.what.isdigit():
        _once(arguments)
        return replay.seed(int(arguments.what), sweeps.arguments_of(arguments), arguments, terminal)
    folder = runs.find(arguments.what)
    if (folder / "scenario.yaml").is_file():
        if extra := sweeps.arguments_of(arguments):
            raise usage(f"{extra[0]} cannot be used when replaying a stored simulation", f"./ordeal sim --scenario {paths.shown(folder / 'scenario.yaml')} {' '.join(extra)}")
        _once(arguments)
        return replay.stored(folder, arguments, terminal)
    if arguments.trace or sweeps.arguments_of(arguments):
        raise usage(f"{paths.shown(folder)} is a trial on real processes; --trace and the simulation options do not apply to it",
                    f"the broker traces are in {paths.shown(folder)}/nodes")
    return _real(arguments, terminal)


def _once(arguments) -> None:
    if arguments.times > 1 or arguments.out or arguments.jobs or arguments.cluster or arguments.max_time:
        raise usage("--times and the options of a campaign do not apply to a simulation, which repeats exactly")
    if arguments.testbed:
        raise usage("--testbed applies only to a trial on real processes")


def _real(arguments, terminal) -> int:
    spec = load_spec(arguments.what, arguments.testbed)
    spec.target_options |= {"allow_shared": True} if arguments.allow_shared and "compose" in spec.target_options else {}
    build.ensure(terminal)
    turns = (jobs.trial_job(f"turn-{turn + 1}", spec, is_listed=not arguments.cluster) for turn in range(arguments.times))
    if arguments.times == 1 and not (arguments.cluster or arguments.out):
        outcomes = [next(turns).run(jobs.Site(paths.runs_dir(), terminal))["exit"]]
    else:
        runner.check_parallel(arguments, spec)
        own = ledger.OwnLedger("replay", arguments.out, ledger.fingerprint_of_trials([spec], [spec.seed, arguments.times]))
        with runner.Runner(own, arguments, terminal) as campaign:
            for turn, row in enumerate(campaign.run(turns, arguments.times, trials=True), 1):
                terminal.line(f"{turn} of {arguments.times}: {WORDS[row['exit']]}")
        outcomes = [row["exit"] for row in own.rows.values()]
        findings.conclude(own.rows.values(), "trial", campaign.directory, terminal)
    if arguments.json:
        print(json.dumps({"exit": worst(outcomes or [UNKNOWN]), "times": len(outcomes), "failed": outcomes.count(VIOLATION), "outcomes": outcomes}))
    return worst(outcomes or [UNKNOWN])


def load_spec(name: str, testbed: str | None = None) -> Spec:
    """The spec of an earlier run, with its plan as it was resolved then (or as written, when it never got so far)."""
    folder = runs.find(name)
    trial = folder / "trial.json"
    if not trial.is_file():
        raise usage(f"{paths.shown(folder)} is not the directory of a trial: it has no trial.json")
    saved = json.loads(trial.read_text()).get("spec")
    if not saved:
        raise usage(f"{paths.shown(trial)} does not contain the trial's settings")
    known = {f.name for f in dataclasses.fields(Spec)}
    spec = Spec(**{k: v for k, v in saved.items() if k in known})
    confinement.check_broker_settings(layout.node_properties(spec, 1, Path()), paths.shown(trial))
    resolved = folder / "resolved-plan.json"
    drawn = resolved.is_file() and json.loads(resolved.read_text()).get("steps")
    spec.plan_text = resolved.read_text() if drawn else (folder / "plan.yaml").read_text()
    spec.out, spec.consented, spec.sought_finding, spec.minimizes_round = None, False, "", False
    spec.target_options.pop("allow_shared", None)
    testbeds.choose(spec, testbeds.for_repetition(spec.testbed, testbed))
    return spec
