"""Decides whether a trial has situations, and adds what they need to its specification."""

import argparse
from collections.abc import Collection

from ordeal import targets
from ordeal.arguments import setting
from ordeal.config import plans, scenarios
from ordeal.config.catalog import plan_text
from ordeal.config.settings import DEFAULTS
from ordeal.config.spec import Spec
from ordeal.errors import meant, usage
from ordeal.situations import catalog, composed, faults, guest, settings
from ordeal.situations.outcomes import KNOWN_DEFECTS
from ordeal.targets.external import ExternalCluster
from ordeal.trial import known_defects

PLAN = "situations"
DEFAULT_FOR = (targets.DEFAULT, "kafka")
DEFAULT_FROM_S = 30
RATE = 1000  # of the default workload, which leaves the CPUs to the situations
# Each crash or stall of a worker stops the pipeline for a session timeout.
PIPELINE = {"session_timeout_ms": 3000, "crash_every_s": 60, "slow_every_s": 80, "batch_max": 50}
HELP = "docs/reference/situations.md lists them"


def add_options(parser: argparse.ArgumentParser) -> None:
    text = "do not fail for one of these known defects of Apache Kafka, which the verdict names"
    parser.add_argument("--accept", action="append", default=[], metavar="DEFECT,...", help=text)


def apply(spec: Spec, arguments: argparse.Namespace, plan: plans.Plan) -> None:
    accepted = [name.strip() for names in arguments.accept for name in names.split(",")]
    for name in accepted:
        if name not in KNOWN_DEFECTS:
            raise usage(f"--accept: there is no known defect {name!r}{meant(name, KNOWN_DEFECTS)}", HELP)
    given = [*plan.fields.get("cluster", {}).get("config", ()), *dict(map(setting, arguments.settings))]
    obstacle = obstacle_of(spec, given)
    if arguments.plan is None and not spec.script and not obstacle and _suits_default(spec):
        plan = plans.parse(plan_text(PLAN).encode(), PLAN)
        spec.plan_name, spec.plan_text, spec.places, spec.min_faults = plan.name, plan.text, plan.places, plan.fields["min_faults"]
    spec.situations, spec.accepted_defects = plan.fields.get("situations", []), accepted
    if not spec.situations:
        if accepted and (spec.app or known_defects.SNAPSHOT not in accepted):
            raise usage(f"--accept applies to situations, but plan {plan.name} has none", "add --plan situations")
        return
    for name in spec.situations:
        if name not in catalog.NAMES:
            raise usage(f"{plan.places['situations']}: situations: {name!r} is unknown{meant(name, catalog.NAMES)}", HELP)
    if obstacle:
        raise usage(f"plan {plan.name}: situations are not supported with {obstacle}", "use --plan mixed")
    spec.rounds = plan.fields.get("rounds", [])
    if not targets.find(spec.target).controlled:
        return _use_default_faults(spec)
    check_rounds(spec, [verb for verb in faults.ALL if verb != faults.AMNESIA or spec.target == "kafka"])
    if composed.WIPE in (verbs := composed.verbs_of(spec.rounds)) and (
        (plan.fields.get("loss"), spec.situations) != ("any", ["replication"]) or composed.MOVE_LOGS in verbs
    ):
        raise usage(f"{plan.places['rounds']}: wipe needs `loss: any` and `situations: [replication]`, and excludes move-logs", HELP)
    if verbs and verbs <= set(composed.WITHOUT_FAULT) and "min_faults" not in plan.places:
        spec.min_faults = 0
    spec.faults = list(faults.BASIC)  # the trial adds those that its machine supports
    spec.settings |= settings.REQUIRED
    if spec.workload == DEFAULTS["workload"] and arguments.rate is None and "rate" not in plan.fields.get("workload", {}):
        spec.rate = RATE
    if spec.workload == DEFAULTS["workload"] and not spec.workload_extra.keys() & {"protocol", *PIPELINE}:
        spec.workload_extra |= PIPELINE


def check_rounds(spec: Spec, verbs: Collection[str]) -> None:
    for number, text in enumerate(spec.rounds):
        try:
            catalog.check_round(text, spec.nodes, verbs)
        except ValueError as error:
            raise usage(f"{spec.places.get('rounds', spec.plan_name)}: rounds[{number}]: {error}", HELP) from error


def _use_default_faults(spec: Spec) -> None:
    """The rounds of faults need control of the brokers, so the target's default plan takes their place."""
    if spec.rounds:
        raise usage(f"{spec.places['rounds']}: rounds are not supported with --target {spec.target}", "leave them out")
    if not guest.select(spec.situations):
        raise usage(f"plan {spec.plan_name}: none of its situations is supported with --target {spec.target}", HELP)
    name = targets.find(spec.target).defaults["plan"]
    plan = plans.parse(plan_text(name).encode(), name)
    spec.plan_name, spec.plan_text, spec.faults = plan.name, plan.text, scenarios.fault_kinds(plan.fields)


def _suits_default(spec: Spec) -> bool:
    """A named workload, client or guarantee, a short trial and a limit on outages were chosen with the faults of `mixed` in mind."""
    is_usual = spec.target in DEFAULT_FOR and (spec.plan_name, spec.workload) == (DEFAULTS["plan"], DEFAULTS["workload"])
    is_usual = is_usual and spec.client == DEFAULTS["client"] and spec.promises == "declared"
    return is_usual and spec.nodes >= 3 and spec.time_s >= DEFAULT_FROM_S and not spec.max_unavailable_s


def obstacle_of(spec: Spec, given_settings: list[str]) -> str:
    target = targets.find(spec.target)
    if not (target.controlled or issubclass(target, ExternalCluster)):
        return f"--target {spec.target}"
    if "during" in spec.target_options:
        return "--during"
    if conflicts := settings.conflicts(given_settings):
        return f"the setting {conflicts[0]}, because their checks depend on its value"
    return "--app" if spec.app else "--until-checked" if spec.until_checked is not None else ""
