"""The units of work of a search. They run on any worker, so they exchange scenarios as text and leave no files."""

import base64
import itertools
import json
import subprocess
import tempfile
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ordeal.errors import HARNESS, USAGE, OrdealError
from ordeal.simulation import simulator


@dataclass(frozen=True)
class Source:
    """What defines a simulation: a seed with the options of the command, or a scenario."""

    options: tuple[str, ...]  # for a scenario, only the mutations
    seed: int = 0
    scenario: str = ""
    origin: str = "seed"  # or future, or corpus

    def arguments(self, scratch: str) -> list[str]:
        if not self.scenario:
            return ["--seed", str(self.seed), *self.options]
        Path(scratch, "scenario.yaml").write_text(self.scenario, encoding="utf-8")
        return ["--scenario", f"{scratch}/scenario.yaml", *self.options]

    def as_scenario(self) -> str:
        if self.scenario:
            return self.scenario
        done = subprocess.run([simulator.program(), "--show-world", *self.arguments("")], capture_output=True, encoding="utf-8")
        if done.returncode != 0:
            raise OrdealError(f"the scenario of seed {self.seed} cannot be generated", detail=done.stderr)
        return done.stdout


@dataclass
class Result:
    source: Source
    row: dict[str, Any]
    marks: dict[str, int] = field(default_factory=dict)
    # Sets of coverage points, with one bit each.
    reached: int = 0
    under_faults: int = 0  # while the plan was running, so that faults can be aimed at them


@dataclass
class Futures:
    scenarios: list[str]
    cpu_s: float


def mutations_in(options: list[str]) -> tuple[str, ...]:
    return tuple(word for flag, name in itertools.pairwise(options) if flag == "--mutate" for word in (flag, name))


def simulate(source: Source, with_points: bool, limit_s: float, *more: str) -> Result:
    with tempfile.TemporaryDirectory(prefix="ordeal-sim-") as scratch:
        marks = Path(scratch, "marks.json")
        try:
            row = simulator.world([*source.arguments(scratch), "--marks", str(marks), *["--points"] * with_points, *more], limit_s)
        except OrdealError as error:
            if error.code == USAGE and source.origin == "seed":
                raise
            row = {"seed": source.seed, "outcome": "harness", "exit": HARNESS, "sentence": error.message, "said": error.detail}
        phases = [int.from_bytes(base64.b64decode(text), "little") for text in row.pop("points", ())]
        result = Result(source, row | {"origin": source.origin}, json.loads(marks.read_text()) if marks.is_file() else {})
    for points in phases:
        result.reached |= points
    result.under_faults = phases[1] if len(phases) > 2 else 0
    return result


def futures_of(past: Result, points: list[int], first: int, count: int) -> Futures:
    """Finding the moments takes about as long as the past itself."""
    with tempfile.TemporaryDirectory(prefix="ordeal-sim-") as scratch:
        source = Source(mutations_in(list(past.source.options)), scenario=past.source.as_scenario())
        follow = (word for point in points for word in ("--follow", str(point)))
        scenarios = simulator.ask(*source.arguments(scratch), *follow, "--first", str(first), "--seeds", str(count))
    return Futures(scenarios, past.row["cpu_ms"] / 1000)


def shrunk(source: Source, budget_s: float) -> str:
    """Returns the smallest scenario found that fails in the same way, or an empty string if it does not fail."""
    with tempfile.TemporaryDirectory(prefix="ordeal-shrink-") as scratch:
        given, small = Path(scratch, "given.yaml"), Path(scratch, "small.yaml")
        given.write_text(source.as_scenario(), encoding="utf-8")
        options = ["--shrink", str(given), "--out", str(small), "--budget", f"{budget_s:g}s", *mutations_in(list(source.options))]
        subprocess.run([simulator.program(), *options], capture_output=True)
        return small.read_text(encoding="utf-8") if small.is_file() else ""
