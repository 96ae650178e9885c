"""Selects the step that is suspected of a violation, so that it can be repeated alone on a new cluster."""

from dataclasses import replace
from pathlib import Path

from ordeal.app.checking.disruptions import Row
from ordeal.app.declared.declaration import App
from ordeal.app.recorded.evidence import Repetition
from ordeal.app.schemas import registry
from ordeal.config.spec import Spec

DIRECTORY = "app/repeated"


def suspected_step(spec: Spec, verdict: Row) -> str:
    """Returns the step of the first violation, unless evidence ties a cause to its records. A user's time limit is not extended."""
    first: Row = next((one for one in verdict["violations"] if one["status"] == "violated"), {})
    if not first.get("step") or first["cause"] or first["confirmed"] or spec.repeats_app_steps or spec.fail_fast:
        return ""
    return "" if _has_state_elsewhere(App.of(spec.app)) else str(first["step"])


def _has_state_elsewhere(app: App) -> bool:
    """A second trial has the same input ids, so it must not reach a user's own database or files."""
    if app.services.keys() - app.service_commands.keys() - {registry.SERVICE}:
        return True
    commands = [*(to.command for to in app.outputs), *(one.feed for one in app.inputs if one.feed.startswith(("file:", "command:")))]
    names = ("state_dir", "shared_dir", *app.service_commands)
    return any(text and not any(name.lower() in text.lower() for name in names) for text in commands)


def spec_for(spec: Spec, run: Path, step: str) -> Spec:
    return replace(spec, app=spec.app | {"steps": [step]}, out=str(run / DIRECTORY))


def result(step: str, verdict: Row) -> Repetition:
    seen = sorted({one["property"] for one in verdict["violations"] if one.get("step") == step})
    return Repetition(step, seen, verdict["sentence"] if verdict["verdict"] == "unknown" and not seen else "")
