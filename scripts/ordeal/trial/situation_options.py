"""Decides whether a trial has situations, and adds what they need to its specification."""

import argparse
from collections.abc import Collection

from ordeal import targets
from ordeal.config import plans, scenarios
from ordeal.config.catalog import plan_text
from ordeal.config.settings import DEFAULTS
from ordeal.config.spec import Spec
from ordeal.defects import baseline
from ordeal.defects.explanation import ALL_KNOWN
from ordeal.defects.table import KNOWN_DEFECTS
from ordeal.errors import meant, usage
from ordeal.situations import catalog, composed, faults, guest, settings
from ordeal.targets.command_line import CommandLine
from ordeal.targets.external import ExternalCluster

PLAN = "situations"
DEFAULT_FOR = (targets.DEFAULT, "kafka", CommandLine.name)
DEFAULT_FROM_S = 30
RATE = 1000  # of a workload with a log, which leaves the CPUs to the situations
PIPELINE = {"session_timeout_ms": settings.SESSION_TIMEOUT_MS, "crash_every_s": 60, "slow_every_s": 80, "batch_max": 50}
DRAIN_MAX_S = 900  # of a pipeline that is making progress
ON_LIBRDKAFKA = ("librdkafka", "python")
HELP = "docs/reference/situations.md lists them"


def add_options(parser: argparse.ArgumentParser) -> None:
    text = f"do not fail for these known defects of Apache Kafka; `{ALL_KNOWN}` accepts all that are on record for the tested release"
    parser.add_argument("--accept", action="append", default=[], metavar="DEFECT,...", help=text)
    baseline.add_option(parser)


def apply(spec: Spec, arguments: argparse.Namespace, plan: plans.Plan) -> None:
    accepted = [name.strip() for names in arguments.accept for name in names.split(",")]
    for name in accepted:
        if name not in (ALL_KNOWN, *KNOWN_DEFECTS):
            raise usage(f"--accept: there is no known defect {name!r}{meant(name, [ALL_KNOWN, *KNOWN_DEFECTS])}", HELP)
    spec.baseline = [entry for entry in arguments.baseline if not baseline.is_test_case(entry)]
    if spec.app and (option := "--accept" if accepted else "--baseline" if arguments.baseline else ""):
        text = f"{option} is not supported with --app, because the effects of a defect on an application have no bounds"
        raise usage(text, "leave it out")
    obstacle, has_time = obstacle_of(spec, spec.given_settings), arguments.time is not None or plan.time_s is not None
    if arguments.plan is None and not getattr(arguments, "scenario", None) and not spec.app:
        spec.situations_turned_off_by = obstacle or _reason_against_default(spec)
        if not spec.situations_turned_off_by:
            plan = plans.parse(plan_text(PLAN).encode(), PLAN)
            spec.plan_name, spec.plan_text, spec.places, spec.min_faults = plan.name, plan.text, plan.places, plan.fields["min_faults"]
            usual = (DEFAULTS["workload"], DEFAULTS["client"], "declared")
            spec.tolerates_other_defects = (spec.workload, spec.client, spec.promises) != usual
    spec.situations, spec.accepted_defects = plan.fields.get("situations", []), accepted
    if not spec.situations:
        return
    for name in spec.situations:
        if name not in catalog.NAMES:
            raise usage(f"{plan.places['situations']}: situations: {name!r} is unknown{meant(name, catalog.NAMES)}", HELP)
    if obstacle:
        raise usage(f"plan {plan.name}: situations are not supported with {obstacle}", "use --plan mixed")
    spec.rounds, spec.required_situations = plan.fields.get("rounds", []), [name for name in spec.situations if name != "all"]
    sections = {key: plan.fields.get(key) for key in ("promises", "loss", "cluster", "workload")}
    spec.plan_sections = {key: value for key, value in sections.items() if value and value != {"config": {}}}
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
    spec.awaits_rounds = not has_time
    has_rate = arguments.rate is not None or "rate" in plan.fields.get("workload", {})
    if not has_rate and (arguments.plan is None or spec.workload == DEFAULTS["workload"]):
        spec.rate = min(spec.rate, RATE)
    if spec.workload == DEFAULTS["workload"] and not spec.workload_extra.keys() & {"protocol", *PIPELINE}:
        spec.workload_extra |= PIPELINE
    if spec.order:
        spec.workload_extra.setdefault("drain_max_s", DRAIN_MAX_S)
        if spec.client in ON_LIBRDKAFKA and "client" not in spec.promises.split(","):  # its defect would look like a broker's lost write
            spec.workload_extra.setdefault("restart_after_abort", True)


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
    if not guest.select(spec.situations, "compose" in spec.target_options):
        raise usage(f"plan {spec.plan_name}: none of its situations is supported with --target {spec.target}", HELP)
    name = targets.find(spec.target).defaults["plan"]
    plan = plans.parse(plan_text(name).encode(), name)
    spec.plan_name, spec.plan_text, spec.faults = plan.name, plan.text, scenarios.fault_kinds(plan.fields)


def _reason_against_default(spec: Spec) -> str:
    """Returns the option because of which a trial keeps another default plan, or an empty string."""
    reasons = {
        f"--target {spec.target}": spec.target not in DEFAULT_FOR and "compose" not in spec.target_options,
        "--upgrade-to": bool(spec.upgrade_to),
        "a cluster of fewer than three brokers": spec.nodes < 3 and spec.target in (targets.DEFAULT, "kafka"),
        f"a --time below {DEFAULT_FROM_S}s": spec.time_s < DEFAULT_FROM_S,
        "--max-unavailable": bool(spec.max_unavailable_s),  # its limit was chosen for the faults of `mixed`
    }
    return next(filter(reasons.get, reasons), "")


def obstacle_of(spec: Spec, given_settings: list[str]) -> str:
    """Returns what rules out situations, as a noun phrase that messages use as their subject or object, or an empty string."""
    target = targets.find(spec.target)
    if not (target.controlled or issubclass(target, ExternalCluster)):
        return f"--target {spec.target}"
    if "during" in spec.target_options:
        return "--during"
    if conflicts := settings.conflicts(given_settings):  # the checks of the situations depend on their values
        return f"the setting {conflicts[0]}"
    return "--app" if spec.app else "--until-checked" if spec.until_checked is not None else ""
