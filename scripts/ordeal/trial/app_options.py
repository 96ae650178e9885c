"""Decides whether an application is taken through its steps, and checks a plan's faults of requests."""

import argparse

from ordeal import targets
from ordeal.app.declared import steps
from ordeal.app.running import wire
from ordeal.config import plans, scenarios
from ordeal.config.addresses import LOOPBACK
from ordeal.config.spec import Spec
from ordeal.errors import OrdealError, usage
from ordeal.jvm import hosts as jvm_hosts
from ordeal.testbed import nemesis

PLAN = "app-steps"
DEFAULT_FOR = (targets.DEFAULT, "kafka")


def apply(spec: Spec, arguments: argparse.Namespace, plan: plans.Plan) -> None:
    if steps.REQUEST in spec.all_faults:
        _check_requests(spec, plan)
    if not spec.app:
        return
    if _has_only_app_steps(plan) and not spec.app["steps"]:
        raise usage(f"{plan.places['app.steps']}: app.steps: the list is empty", steps.HELP)
    written = plans.read(PLAN) if arguments.plan is None else plan if _has_only_app_steps(plan) else plan.without_default_faults
    if not spec.app["steps"] and not (written and spec.target in DEFAULT_FOR and not spec.max_unavailable_s):
        return
    obstacle = _obstacle_of_steps(spec) if written else "a plan that has `steps`, `random` or `min_faults: 0`"
    if obstacle and spec.app["steps"]:
        raise usage(f"the steps of an application are not supported with {obstacle}", steps.HELP)
    if written and not obstacle:
        spec.app["steps"] = spec.app["steps"] or [steps.ALL]
        spec.plan_name, spec.plan_text, spec.faults = written.name, written.text, list(steps.VERBS)
        if steps.THREAD_STALL in steps.optional_in(spec.app["steps"]):
            spec.faults.append(jvm_hosts.VERB)
        if arguments.durability is None and "durability" not in plan.fields.get("cluster", {}):
            spec.durability = "page-cache"  # no step cuts the power, so an fsync would only cost time
        spec.repeats_app_steps = arguments.time is not None or written.time_s is not None
        spec.time_s = spec.time_s if spec.repeats_app_steps else steps.EVERY_STEP_S * max(1, len(spec.app["stages"]))


def _has_only_app_steps(plan: plans.Plan) -> bool:
    return bool("steps" in plan.fields.get("app", {}) and plan.fields.get("min_faults") and not scenarios.faults_in(plan.fields))


def _obstacle_of_steps(spec: Spec) -> str:
    return "--upgrade-to" if spec.upgrade_to else "--app-oracle" if spec.app["oracle"] else _obstacle_of_proxy(spec)


def _obstacle_of_proxy(spec: Spec) -> str:
    if not (target := targets.find(spec.target)).controlled or target.hosting != "local":
        return f"--target {spec.target}"
    if "tls.rotate" in spec.all_faults:
        return "tls.rotate, because clients would see only the proxy's certificate"
    has_proxy = spec.testbed == LOOPBACK or "nftables translates addresses" in nemesis.capabilities()
    return "" if has_proxy else "this kernel, which lacks address translation"


def _check_requests(spec: Spec, plan: plans.Plan) -> None:
    if obstacle := _obstacle_of_proxy(spec) if spec.app else "a trial that has no --app":
        raise usage(f"plan {plan.name}: {steps.REQUEST} is not supported with {obstacle}", steps.HELP)
    for step in scenarios.faults_in(plan.fields):
        try:
            if step["do"] == steps.REQUEST:
                wire.rules_of(step["params"], ())
        except OrdealError as error:
            raise usage(f"plan {plan.name}: step {step.get('id', steps.REQUEST)}: {error.message}", error.hint) from error
