"""Runs the trials of one side, once per seed, and reads their outcomes."""

import dataclasses
import functools
import json
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ordeal import runs, workers
from ordeal.compare import availability
from ordeal.compare.comparison import Outcome
from ordeal.errors import PASS, meant, usage
from ordeal.terminal import Terminal
from ordeal.trial import options, verdict
from ordeal.trial.trial import Trial


class Series:
    def __init__(self, title: str, command: str, directory_of: Callable[[int], Path], properties: list[str], terminal: Terminal):
        self.title, self.command = title, command
        self._directory_of, self._properties, self._terminal = directory_of, properties, terminal
        self._outcomes: dict[int, Outcome] = {}
        self._started: dict[int, Callable[[], tuple[Outcome, bytes]]] = {}  # on a cluster; each waits for its trial

    def start(self, seed: int, cluster: workers.Workers) -> None:
        """Starts a trial ahead of its turn. Outcomes are still taken in the order of their seeds, as the statistics require."""
        if seed not in self._started:
            future = cluster.submit(workers.trial_job(functools.partial(_on_worker, self.command, self._properties, seed)))
            self._started[seed] = functools.partial(cluster.result, future)

    def has_run(self, seed: int) -> bool:
        return seed in self._outcomes

    def __call__(self, seed: int) -> Outcome:
        if seed not in self._outcomes:
            self._terminal.lines(["", f"{self.title}:"])
            run = self._directory_of(seed)
            found, error = runs.attempt(lambda: self._fetch(run, seed) if seed in self._started else self.run(run, seed))
            if error:
                self._terminal.phase("error", error)
            self._outcomes[seed] = dataclasses.replace(found or Outcome(seed, excluded=error, undecided=True), directory=str(run))
        return self._outcomes[seed]

    def _fetch(self, run: Path, seed: int) -> Outcome:
        outcome, archive = self._started[seed]()
        workers.unpack(archive, run)
        return outcome

    def run(self, run: Path, seed: int) -> Outcome:
        spec = options.of_command(f"{self.command} --seed {seed}", run)
        trial = Trial(spec, self._terminal)
        if trial.run() == PASS and not spec.keep:
            shutil.rmtree(run / "history")
        found, aggregates = verdict.load(run), json.loads((run / "aggregates.json").read_text())
        rows = self._selected(found["properties"])
        violated = frozenset(row["name"] for row in rows if row["status"] == "violated")
        checked = violated | {row["name"] for row in rows if row["status"] in ("held", "allowed") and row["promised"] == "promised"}
        allowed = frozenset(row["name"] for row in rows if row["status"] == "allowed")
        acted = {fault["id"] for fault in aggregates["faults"] if fault["status"] == "acted"}
        unreached = [
            trial.script_unmet,
            *(f"the required fault {step} did not take effect" for step in spec.required if step not in acted),
            "too few faults took effect" if len(acted) < spec.min_faults else "",
        ]
        # A crash or a cluster that does not recover can be the very reason that the situation was not reached.
        broken = [*trial.monitor.crashes, *(reason for reason in trial.unmet if reason != trial.script_unmet)]
        unknown = broken or ([found["sentence"]] if found["verdict"] == "unknown" and not any(unreached) else [])
        unchecked = (f"{name} is not guaranteed or was not checked" for name in self._properties if name not in checked)
        excluded = next(filter(None, (*(() if violated else unknown), *unreached, *unchecked)), "")
        impacts = availability.impacts(aggregates, None if spec.script else trial.phases["drain"])
        return Outcome(seed, violated, checked, excluded, bool(unknown) and not violated, tuple(impacts), allowed)

    def _selected(self, rows: list[dict[str, Any]]) -> list[dict[str, Any]]:
        known = [row["name"] for row in rows]
        for name in self._properties:
            if name not in known:
                raise usage(f"--property {name}: this workload has no such property{meant(name, known)}", f"one of: {', '.join(known)}")
        return [row for row in rows if not self._properties or row["name"] in self._properties]


def _on_worker(command: str, properties: list[str], seed: int, run: Path) -> Outcome:
    return Series("", command, lambda _: run, properties, Terminal()).run(run, seed)
