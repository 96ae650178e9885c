"""Reads a scenario for a trial on real processes, and refuses by name what they cannot play."""

import json
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.errors import HARNESS, USAGE, OrdealError, meant, usage

FOLDER = paths.ROOT / "faults" / "scenario"
LONGEST = "10m"  # that a script may take, unless --time says otherwise
ONLY_OURS = ("log.segment.bytes",)  # of the defaults: Kafka has no segments as small


@dataclass(frozen=True)
class Scenario:
    path: Path
    read: dict[str, Any]  # what `ordeal-nemesis --read-scenario` says

    @property
    def bugs(self) -> list[str]:
        return [self.read["bug"], *self.read.get("with", [])] if self.read.get("bug") else []

    def refusals(self, watched: bool) -> list[tuple[str, str, str]]:
        """(what, why, where) of all that cannot be played; `watched`: the brokers are seen from outside."""
        return [(what, why, where) for what, why, where in self.read.get("refused_if_watched" if watched else "refused", [])]

    def as_plan(self, ours: bool) -> dict[str, Any]:
        """Its cluster and load, with the defaults that a simulated world has, as the fields of a plan."""
        cluster = self.read["cluster"]
        whole = _asked(
            "ordeal-workload", "scenario", json.dumps({"cluster": cluster, "workload": self.read.get("workload", {})}), self.path
        )
        defaults = {key: value for key, value in whole["brokers"].items() if ours or key not in ONLY_OURS}
        settings = {key: value for key, value in (defaults | cluster.get("set", {})).items() if ours or not key.startswith("ordeal.")}
        load, own = whole["workload"], len(self.read["clients"])
        first = load["topics"][0]
        minimum = int(first.get("configs", {}).get("min.insync.replicas", settings["min.insync.replicas"]))
        if own and not load.get("audit_stable_s"):
            load["audit_stable_s"] = 40  # longer than their transactions last
        if "script" in self.read:
            load["value_stride"] = own + 2  # the workload, each client of the script, and its sends
        plan: dict[str, Any] = self.read.get("plan", {})
        return plan | {
            "name": "scenario",
            "seed": self.read.get("seed", 1),
            "time": LONGEST if "script" in self.read else self.read.get("time", "60s"),
            "cluster": {
                "nodes": cluster["nodes"],
                "rf": first["replication"],
                "min_isr": min(minimum, first["replication"]),
                "config": settings,
                **({"durability": "page-cache"} if settings.get("log.flush.interval.messages", "1") != "1" else {}),
            },
            "workload": load | {"name": whole["name"], "client": "native", "clients": 1, "partitions": first["partitions"]},
        }

    def script(self) -> dict[str, Any]:
        """What a trial keeps of it; nothing if it has a plan."""
        if "script" not in self.read:
            return {}
        unclean = any(part.get("unclean") or part.get("unclean.leader.election.enable") == "true" for part in mappings(self.read["script"]))
        return {
            "text": self.path.read_text(errors="replace"),
            "origin": self.path.name,
            "clients": self.read["clients"],
            "faults": self.read.get("faults", []),
            "unclean": unclean,
        }


def find(name: str) -> Scenario:
    """A file, or one that comes with the program, by the name that `ordeal sim --scenario` takes."""
    known = {("" if file.parent.name == "corpus" else f"{file.parent.name}.") + file.stem: file for file in FOLDER.glob("*/*.yaml")}
    path = Path(name) if Path(name).is_file() else known.get(name)
    if path is None:
        raise usage(f"there is no scenario '{name}'{meant(name, known)}", "a file, or a name that ./ordeal corpus shows")
    return Scenario(path, _asked("ordeal-nemesis", "--read-scenario", paths.shown(path), path))


def has_conditions(plan: dict[str, Any]) -> bool:
    """Whether a step, or one of a manoeuvre, waits for a condition. The plan is not checked yet, and may be anything."""

    def listed(part: object, key: str) -> list[dict[str, Any]]:
        found = part.get(key) if isinstance(part, dict) else None
        return [one for one in found if isinstance(one, dict)] if isinstance(found, list) else []

    steps = (step for part in (plan, *listed(plan.get("random"), "choose")) for step in listed(part, "steps"))
    return any(isinstance(step.get(key), dict) and "condition" in step[key] for step in steps for key in ("when", "until"))


def _asked(program: str, command: str, argument: str, path: Path) -> dict[str, Any]:
    done = subprocess.run([paths.binary(program), command, argument], capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        code = USAGE if done.returncode == USAGE else HARNESS
        raise OrdealError(f"scenario {path.name} refused", "docs/formats/scenario.md shows the form", code, done.stderr)
    return dict(json.loads(done.stdout))


def mappings(part: object) -> Iterator[dict[str, Any]]:
    if isinstance(part, dict):
        yield part
    for inner in part.values() if isinstance(part, dict) else part if isinstance(part, list) else ():
        yield from mappings(inner)
