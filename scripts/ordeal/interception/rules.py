"""Describes a trial's faults of requests. The nemesis validates them, and its message proxy applies them (faults/requests)."""

import dataclasses
import functools
import json
import subprocess
from collections.abc import Callable, Sequence
from typing import Any, Literal

from ordeal import paths
from ordeal.errors import OrdealError, usage
from ordeal.kafka.codec import Values
from ordeal.kafka.error_codes import Error

REQUESTS_MAX = 100  # that a fault reports


@dataclasses.dataclass(frozen=True, eq=False)
class Rule:
    action: Literal["fail", "lose_response", "hold", "drop", "expect"]
    api: str
    hosts: tuple[str, ...]
    topic: str = ""
    times: int | None = None
    applied: bool = True  # the broker handles the request first
    error: str = ""
    # Gets the request and any response just before the rule fires. If it returns a reason, the rule does not fire.
    on_match: Callable[[Values, Values | None], str | None] | None = None
    selects: Callable[[str, Values], bool] | None = None  # the partitions of a Fetch response that get the error

    @property
    def code(self) -> Error:
        return Error[self.error or "NONE"]

    @property
    def command(self) -> dict[str, Any]:
        arguments: dict[str, Any] = {"api": self.api, "topic": self.topic, "times": self.times}
        if self.action == "fail":
            arguments["error"] = self.error
        if self.action != "lose_response":
            arguments["applied"] = self.applied
        return {"add": self.action, "arguments": arguments, "hosts": self.hosts}


def checked(rules: Sequence[Rule]) -> dict[Rule, str]:
    """Returns the rules that can be injected, each with a warning or "". If there is none, it raises the error of the first."""
    results = _ask_nemesis("--check-rules", json.dumps([rule.command for rule in rules]))
    pairs = zip(rules, results, strict=True)
    if not (valid := {dataclasses.replace(rule, api=one["api"]): one["warning"] for rule, one in pairs if "error" not in one}):
        raise usage(results[0]["error"], results[0]["hint"])
    return valid


def injectable_errors() -> dict[str, Any]:
    """`apis` has the `definite` and `indefinite` errors of each `api`, and `obsolete` those that only earlier brokers return."""
    return dict(_ask_nemesis("--injectable-errors"))


@functools.cache
def _ask_nemesis(*arguments: str) -> Any:
    done = subprocess.run([paths.binary("ordeal-nemesis"), *arguments], capture_output=True, text=True)
    if done.returncode != 0:
        raise OrdealError(f"ordeal-nemesis {arguments[0]} failed", "./ordeal build", detail=done.stderr)
    return json.loads(done.stdout)
