"""Checks a trial's plan and workload before any process starts, with the programs that will run them."""

import fnmatch
import json
import re
import subprocess
from pathlib import Path

from ordeal import paths
from ordeal.app.running import shared_network
from ordeal.config import catalog, plans, settings, workloads
from ordeal.config.addresses import LOOPBACK
from ordeal.config.spec import Spec
from ordeal.errors import HARNESS, USAGE, OrdealError, meant, usage
from ordeal.targets.base import Target


def check_plan(spec: Spec, file: Path, watched: bool) -> None:
    """Rejects faults that real processes do not support, and plans that would generate too many steps."""
    run = ["--seed", str(spec.seed), "--time", f"{round(spec.time_s * 1000)}ms", *(["--watched"] if watched else [])]
    done = _run("ordeal-nemesis", *run, "--check-plan", str(file))
    if done.returncode == USAGE:
        raise usage(f"plan {spec.plan_name}: {done.stderr.strip().removeprefix(f'{file}: ')}", plans.HELP)


def unsupported_fault(spec: Spec, target: Target) -> tuple[str, str] | None:
    """Returns the first of the trial's faults that the target does not support, with the reason."""
    found = ((verb, reason) for pattern, reason in target.unsupported().items() for verb in fnmatch.filter(spec.all_faults, pattern))
    return next(found, None)


def check_target(spec: Spec, target: Target) -> None:
    """Rejects faults that the nemesis supports, but not with this target."""
    if unsupported := unsupported_fault(spec, target):
        verb, reason = unsupported
        if spec.testbed == LOOPBACK and verb in catalog.unsupported(LOOPBACK):
            raise usage(f"plan {spec.plan_name}: {verb} is not supported: {reason}", shared_network.HINT)
        cause = f"{verb} is not supported with {target.title}: {reason}"
        raise usage(f"plan {spec.plan_name}: {cause}", "use another plan or another --target")
    for verb in set(spec.all_faults) - {verb for injector in target.injectors for verb in injector.verbs}:
        if needed := {"pod": "kubernetes", "dns": "docker or kubernetes"}.get(verb.partition(".")[0]):
            raise usage(f"plan {spec.plan_name}: {verb} is not supported with {target.title}", f"use --target {needed}")
    if spec.needs_zookeeper and target.controllers != "zookeeper":
        cause = f"it has the role zookeeper, but {target.title} does not use ZooKeeper here"
        raise usage(f"plan {spec.plan_name}: {cause}", "use --target kafka with a release before 4.0 and --kafka-mode zookeeper")


def check_parameters(spec: Spec, file: Path) -> None:
    """Rejects a fault that needs namespaces only because of its parameters."""
    if spec.testbed == LOOPBACK and (done := _run("ordeal-nemesis", "--loopback", "--check-plan", str(file))).returncode == USAGE:
        raise usage(f"plan {spec.plan_name}: {done.stderr.strip()}", shared_network.HINT)


def check_workload(spec: Spec, file: Path) -> None:
    """Rejects the fields of a plan's `workload` section that the workload does not have, and wrong values."""
    done = _run("ordeal-workload", "check", spec.workload, str(file))
    if done.returncode == 0:
        return
    found = json.loads(done.stdout)
    message = found["error"].removeprefix(f"{file}: ").removeprefix("parts: ")
    if unknown := re.fullmatch(r"unknown field '(.*)'", message):
        known = [*found["fields"], *workloads.find(spec.workload).own_fields, *settings.plan_keys("workload")]
        message = f"the workload {spec.workload} has no field '{unknown[1]}'{meant(unknown[1], known)}"
        place = spec.places.get(f"workload.{unknown[1]}")
        raise usage(f"{place}: {message}" if place else message, "docs/formats/workload.md lists the fields")
    raise usage(plans.located(spec.places, "workload", f"workload: {message}"), "docs/formats/workload.md lists the fields")


def prepare_brokers(spec: Spec, target: Target, folder: Path) -> None:
    """Lets the target write and check its configuration, and adds the position in the plan to a rejected setting."""
    try:
        target.prepare(folder)
    except OrdealError as error:
        section = "cluster.set" if "cluster.set" in spec.places else "cluster.config"
        if error.code == USAGE:
            error.detail = plans.located(spec.places, section, error.detail)
        raise


def _run(program: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    done = subprocess.run([paths.binary(program), *arguments], capture_output=True, text=True, errors="replace")
    if done.returncode not in (0, USAGE):
        raise OrdealError(f"{program} exited with code {done.returncode}", "./ordeal doctor", HARNESS, done.stderr)
    return done
