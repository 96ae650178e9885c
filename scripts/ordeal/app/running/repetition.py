"""Selects the step that is suspected of a violation, so that it can be repeated alone on a new cluster."""

from dataclasses import replace
from pathlib import Path

from ordeal.app.checking.disruptions import Row
from ordeal.app.declared.declaration import App
from ordeal.app.recorded.evidence import Repetition
from ordeal.app.running import outside_state
from ordeal.config.addresses import LOOPBACK
from ordeal.config.spec import Spec

DIRECTORY = "app/repeated"


def suspected_step(spec: Spec, verdict: Row) -> str:
    """Returns the step of the first violation, unless evidence ties a cause to its records. A user's time limit is not extended."""
    first: Row = next((one for one in verdict["violations"] if one["status"] == "violated"), {})
    if not first.get("step") or first["cause"] or first["confirmed"] or spec.repeats_app_steps or spec.fail_fast:
        return ""
    return "" if outside_state.is_declared(App.of(spec.app), has_host_names=spec.testbed != LOOPBACK) else str(first["step"])


def spec_for(spec: Spec, run: Path, step: str) -> Spec:
    return replace(spec, app=spec.app | {"steps": [step]}, out=str(run / DIRECTORY))


def result(step: str, verdict: Row) -> Repetition:
    """An anomaly that also occurs outside of the step has another cause, such as state that the first trial has left behind."""
    seen = {one["property"] for one in verdict["violations"] if one.get("step") == step}
    if anyway := seen & {one["property"] for one in verdict["violations"] if one.get("step") != step}:
        return Repetition(step, sorted(seen - anyway), f"{min(anyway)} also occurred outside of the step")
    return Repetition(step, sorted(seen), verdict["sentence"] if verdict["verdict"] == "unknown" and not seen else "")
