"""Writes the outline of a test that injects the fault of an application's step with the test broker, for JUnit or pytest."""

import itertools
import json
import re

from ordeal.app.declared import steps
from ordeal.app.declared.steps import Step
from ordeal.trial.verdict_builder import Row, VerdictBuilder

OF_A_JVM = re.compile(r"\b(java|mvnw?|gradlew?)\b|\.jar\b")
KILL, PAUSE = "kill the application", "pause the application until its session has expired"
MEANWHILE = {  # what the test has to do during the fault
    "kill-before": KILL,
    "kill-after": KILL,
    "kill-during": f"{KILL} when a write to another broker has succeeded",
    "sigterm-before": "send SIGTERM to the application",
    "restart-before": "kill all instances, and start this one first",
    "pause-before": PAUSE,
    "pause-after": PAUSE,
    "delay": "wait until another instance has taken over",
    "timeout": "wait until the transaction has timed out",
    "rebalance": "rebalance the group",
    "invalid-record": "wait for a few retries",
    "too-large": f"{KILL} unless it exits",
    "unavailable": f"wait for {steps.OUTAGE_S} s, and {KILL} if it still commits",
}
TRIGGERS = {"": "start the application, and write inputs", "restart": "start the application", "rebalance": "start two instances"}
LAST = "let the application recover, and check its outputs"


def step_named(name: str) -> Step | None:
    """Returns only a step with a fault of requests, whose name is [STAGE:]API:FAILURE[:TOPIC]."""
    parts = name.split(":")
    for at, (api, failure) in enumerate(itertools.pairwise(parts)):
        if (api, failure) in steps.KINDS and api:
            return Step("", api, failure, ":".join(parts[at + 2 :]))
    return None


def for_pytest(step: Step) -> list[str]:
    arguments = [json.dumps(text) for text in (step.api, step.error) if text]
    arguments += _selection(step, "topic={}", "times=None", "applied=True")
    return [
        "@pytest.mark.ordeal_broker(nodes=3)",
        f"def test_{'_'.join(_words(step))}(ordeal_broker):",
        f"    with ordeal_broker.{_method(step)}({', '.join(arguments)}) as fault:",
        f"        # {TRIGGERS[steps.APIS[step.api].trigger]}",
        "        fault.wait()",
        *([f"        # {MEANWHILE[step.failure]}"] if step.failure in MEANWHILE else []),
        f"    # {LAST}",
    ]


def for_junit(step: Step) -> list[str]:
    requests = ".".join([f'Requests.of("{step.api}")', *_selection(step, "topic({})", "always()", "applied()")])
    arguments = f'{requests}, "{step.error}"' if step.error else requests
    return [
        "@Test // in a class with @OrdealCluster(nodes = 3)",
        f"void {_camel_case(_words(step))}(Cluster cluster) {{",
        f"  try (var fault = cluster.{_camel_case(_method(step).split('_'))}({arguments})) {{",
        f"    // {TRIGGERS[steps.APIS[step.api].trigger]}",
        "    fault.await();",
        *([f"    // {MEANWHILE[step.failure]}"] if step.failure in MEANWHILE else []),
        "  }",
        f"  // {LAST}",
        "}",
    ]


def add_to(verdict: VerdictBuilder, trial: Row) -> None:
    failed = next((one.get("step") for one in verdict.violations if one["status"] == "violated"), None)
    if step := step_named(str(failed or "")):
        is_java = OF_A_JVM.search(json.dumps(trial["spec"].get("app")))
        text = f"To inject this fault in a {'JUnit' if is_java else 'pytest'} test of your own:"
        verdict.advise({"text": text, "command": "", "code": "\n".join(for_junit(step) if is_java else for_pytest(step))})


def _method(step: Step) -> str:
    return "fail" if step.error else step.outcome


def _selection(step: Step, of_topic: str, of_all: str, of_applied: str) -> list[str]:
    needs_applied = step.is_applied and step.outcome != "lose_response"
    options = {of_topic.format(json.dumps(step.subject)): step.subject, of_all: not step.affects_one_request, of_applied: needs_applied}
    return [text for text, is_needed in options.items() if is_needed]


def _words(step: Step) -> list[str]:
    return [word.lower() for word in re.findall("[A-Za-z][a-z]*", f"{step.api}-{step.failure}")]


def _camel_case(words: list[str]) -> str:
    return words[0] + "".join(map(str.capitalize, words[1:]))
