"""Measures how long `ordeal sim` takes to find a bug that it knows nothing about."""

import json
import os
import subprocess
import sys
import tempfile
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.errors import HARNESS, USAGE, VIOLATION, OrdealError


@dataclass(frozen=True)
class Bug:
    name: str
    group: str
    options: tuple[str, ...] = ()
    environment: dict[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class Measurement:
    programs: Path
    options: list[str]  # of the search

    def search(self, bug: Bug) -> dict[str, Any]:
        """Returns `cpu_s` and what was violated, if the bug was found. A violation that remains without the bug is an `alarm`."""
        with tempfile.TemporaryDirectory(prefix="ordeal-mutate-") as scratch:
            command = [sys.executable, "-m", "ordeal", "sim", *self.options, *bug.options, "--jobs", "1", "--until-fail", "--json"]
            own = {"ORDEAL_BIN": str(self.programs), "PYTHONPATH": str(paths.PACKAGE.parent)}
            done = subprocess.run([*command, "--out", scratch], env=os.environ | own | bug.environment, capture_output=True, text=True)
            rows = [json.loads(line) for line in done.stdout.splitlines()]
            if done.returncode == USAGE or not rows or "error" in rows[-1]:
                raise OrdealError(f"the search for {bug.name} failed", detail=done.stderr)
            ran = sum(sum(row.get("mutations_ran", {}).values()) for row in rows)
            result: dict[str, Any] = {"name": bug.name, "group": bug.group, "simulations": len(rows), "differed": ran > 0}
            if not (bad := next((row for row in rows if row["exit"] in (VIOLATION, HARNESS)), None)):
                return result
            is_found = bad["exit"] == VIOLATION and self._passes_without(Path(bad["folder"], "scenario.yaml"))
            found = {"cpu_s": bad["found_after_cpu_s"], "origin": bad["origin"], "seed": bad["seed"], "sentence": bad["sentence"]}
            if is_found:
                return result | found
            scenario = Path(bad["folder"], "scenario.yaml").read_text(encoding="utf-8") if "folder" in bad else ""
            return result | {"alarm": found | {"stderr": bad.get("said", ""), "scenario": scenario}}

    def _passes_without(self, scenario: Path) -> bool:
        return subprocess.run([self.programs / "ordeal-sim", "--scenario", scenario], capture_output=True).returncode != VIOLATION
