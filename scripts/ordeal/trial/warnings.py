"""Warns before a trial starts if it is valid, but probably tests less than its author expects."""

import re
from collections.abc import Iterator

from ordeal.app.declared import steps
from ordeal.app.running import wire
from ordeal.config import plans, scenarios
from ordeal.config.spec import Spec
from ordeal.situations import composed
from ordeal.terminal import Terminal

NO_GUARANTEE = "the application has no guarantee to uphold, so lost inputs alone do not change the exit code; add --promise at-least-once"


def show(spec: Spec, terminal: Terminal) -> None:
    for text in of(spec):
        terminal.warning(text)


def of(spec: Spec) -> Iterator[str]:
    if spec.app and not spec.app["promise"]:
        yield NO_GUARANTEE
    if steps.REQUEST in spec.all_faults:
        yield from _of_obsolete_errors(spec)
    for number, text in enumerate(spec.rounds):
        if _may_be_split(text, spec):
            yield (
                f"{spec.places.get('rounds', spec.plan_name)}: rounds[{number}]: {text!r} is a whole round, so it ends before the next "
                f'step begins; to overlap steps, quote them as one round: ["{text}, ..."]'
            )


def _of_obsolete_errors(spec: Spec) -> Iterator[str]:
    fields = plans.parse(spec.plan_text.encode(), spec.plan_name).fields
    requests = (step["params"] for step in scenarios.faults_in(fields) if step["do"] == steps.REQUEST)
    texts = (text for params in requests for text in wire.rules_of(params, ()).values())
    yield from (f"plan {spec.plan_name}: {text}" for text in dict.fromkeys(texts) if text)


def _may_be_split(text: str, spec: Spec) -> bool:
    """In YAML's [a, b], a comma separates rounds, not steps. A hold is rarely meant to be alone, however it is written."""
    verb = text.split()[0]
    if "," in text or verb not in composed.VERBS or verb in composed.INSTANT:
        return False
    is_between_commas = re.search(rf"[\[,]\s*{re.escape(text)}\s*,|,\s*{re.escape(text)}\s*]", spec.plan_text)
    return verb.startswith("hold-") or bool(is_between_commas and re.search(r"\brounds:\s*\[", spec.plan_text))
