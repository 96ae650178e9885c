"""Reads a scenario for a trial on real processes, and reports the steps that they do not support."""

import json
import os
import re
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.arguments import seconds_in
from ordeal.config import plans
from ordeal.errors import HARNESS, USAGE, OrdealError, meant, usage

DIRECTORY = paths.ROOT / "faults" / "scenario"
HELP = "docs/formats/scenario.md describes the format"
LONGEST_S = 600.0  # the time limit of a script, unless --time is given
TARGET_KEYS = ("on", "from", "to", "node", "kill", "start", "stop", "pause", "resume")
NAMED_HOST = re.compile(r"\bhost\(([^)]*)\)")
ZOOKEEPER = re.compile(r"(^|[ |&-]|(?<!\w)\(|\bone\()zookeeper(?![\w./])")  # not the name of a topic, group or step
REQUESTS = {"move": "partition.move", "elect": "partition.elect", "alter": "topic.set"}  # the fault that sends the same request as a step
ROLES = "process.roles"
ONLY_OURS = ("log.segment.bytes",)  # defaults that Apache Kafka rejects: it does not allow segments this small


@dataclass(frozen=True)
class Scenario:
    path: Path
    read: dict[str, Any]  # the output of `ordeal-nemesis --read-scenario`

    @property
    def bugs(self) -> list[str]:
        return [self.read["bug"], *self.read.get("with", [])] if self.read.get("bug") else []

    @property
    def has_dedicated_controller(self) -> bool:
        return "script" in self.read and self.read["cluster"].get("set", {}).get(ROLES) == "broker"

    def refusals(self, watched: bool) -> list[tuple[str, str, str]]:
        """Returns (what, why, where) for each unsupported feature. `watched` means that the brokers write no trace."""
        return [(what, why, where) for what, why, where in self.read.get("refused_if_watched" if watched else "refused", [])]

    def as_plan(self, ours: bool) -> plans.Plan:
        """Converts the scenario's cluster and workload to a plan, using the simulator's defaults."""
        cluster = self.read["cluster"]
        complete = self._with_defaults()
        defaults = {key: value for key, value in complete["brokers"].items() if ours or key not in ONLY_OURS}
        settings = {key: value for key, value in (defaults | cluster.get("set", {})).items() if ours or not key.startswith("ordeal.")}
        if self.has_dedicated_controller:
            del settings[ROLES]  # the target gives each node its own
        load, own = complete["workload"], len(self.read["clients"])
        first = load["topics"][0]
        minimum = first.get("configs", {}).get("min.insync.replicas", settings["min.insync.replicas"])
        if not minimum.isdecimal():
            place = next((at for path, at in self.read["places"].items() if path.endswith("min.insync.replicas")), self.path.name)
            raise usage(f"{place}: min.insync.replicas: an integer is expected, not {minimum!r}", HELP)
        if own and not load.get("audit_stable_s"):
            load["audit_stable_s"] = 40  # longer than their transactions last
        if "script" in self.read:
            load["value_stride"] = own + 2  # the workload, each client of the script, and its sends
        time_s = self.read.get("time_s", LONGEST_S)
        fields = self.read.get("plan", {}) | {
            "name": "scenario",
            "seed": self.read.get("seed", 1),
            "time": self.read.get("time", f"{LONGEST_S:g}s"),
            "cluster": {
                "nodes": cluster["nodes"],
                "rf": first["replication"],
                "min_isr": min(int(minimum), first["replication"]),
                "config": settings,
                **({"durability": "page-cache"} if settings.get("log.flush.interval.messages", "1") != "1" else {}),
            },
            "workload": load | {"name": complete["name"], "client": "native", "clients": 1, "partitions": first["partitions"]},
        }
        return plans.Plan(self.read.get("name") or self.path.stem, plans.as_text(fields), fields, self.read["places"], time_s)

    def _with_defaults(self) -> dict[str, Any]:
        given = json.dumps({"cluster": {"nodes": self.read["cluster"]["nodes"]}, "workload": self.read.get("workload", {})})
        done = subprocess.run([paths.binary("ordeal-workload"), "scenario", given], capture_output=True, text=True, errors="replace")
        if done.returncode == USAGE:
            raise usage(plans.located(self.read["places"], "workload", done.stderr.strip()), HELP)
        if done.returncode != 0:
            raise OrdealError(f"ordeal-workload scenario exited with code {done.returncode}", "./ordeal doctor", HARNESS, done.stderr)
        return dict(json.loads(done.stdout))

    def script(self) -> dict[str, Any]:
        """Returns the script as a trial stores it, or an empty dictionary if the scenario has a plan instead."""
        if "script" not in self.read:
            return {}
        parts = list(_mappings(self.read["script"]))
        unclean = any(part.get("unclean") or part.get("unclean.leader.election.enable") == "true" for part in parts)
        requests = [fault for verb, fault in REQUESTS.items() if any(isinstance(part.get(verb), dict) for part in parts)]
        return {
            "text": self.read["text"],
            "origin": self.path.name,
            "clients": self.read["clients"],
            "property": self.read.get("property", ""),
            "faults": [*self.read.get("faults", []), *requests],
            "unclean": unclean,
            "dedicated_controller": self.has_dedicated_controller,
            "retention": [part for part in parts if "retention.ms" in part or "retention.bytes" in part],
        }


def find(name: str) -> Scenario:
    """Reads a scenario file, or a built-in scenario by the name that `ordeal sim --scenario` accepts."""
    known = {("" if file.parent.name == "corpus" else f"{file.parent.name}.") + file.stem: file for file in DIRECTORY.glob("*/*.yaml")}
    path = Path(name) if os.path.isfile(name) else known.get(name, Path(name) if os.path.exists(name) else None)
    if path is None:
        raise usage(f"there is no scenario '{name}'{meant(name, known)}", "a file, or a name that ./ordeal corpus shows")
    return Scenario(path, plans.run_parser("--read-scenario", plans.read_bounded(path), paths.shown(path), HELP))


def has_conditions(plan: dict[str, Any]) -> bool:
    """Returns whether any step waits for a condition, including the steps of random sequences."""
    steps = (step for part in (plan, *plan.get("random", {}).get("choose", [])) for step in part.get("steps", []))
    return any("condition" in step.get(key, {}) for step in steps for key in ("when", "until"))


def names_zookeeper(steps: object) -> bool:
    """Returns whether a step of a plan or a script has the role `zookeeper` among its targets."""
    targets = (part.get(key) for part in _mappings(steps) for key in TARGET_KEYS)
    return any(isinstance(text, str) and ZOOKEEPER.search(NAMED_HOST.sub("", text)) for text in targets)


def replace_zookeeper(plan: dict[str, Any], hosts: str) -> None:
    for part in _mappings([plan.get("steps"), plan.get("random")]):
        for key in (key for key in TARGET_KEYS if isinstance(part.get(key), str)):
            part[key] = re.sub(rf"{ZOOKEEPER.pattern}|{NAMED_HOST.pattern}", lambda m: m[0] if m[2] else f"{m[1]}({hosts})", part[key])


def named_hosts(plan: dict[str, Any]) -> list[str]:
    """Returns the NAME of every `host(NAME)` among the targets."""
    targets = (part.get(key) for part in _mappings([plan.get("steps"), plan.get("random")]) for key in TARGET_KEYS)
    return [name for text in targets if isinstance(text, str) for name in NAMED_HOST.findall(text)]


def names_listeners(plan: dict[str, Any]) -> bool:
    return any(part.get("listeners") for part in _mappings([plan.get("steps"), plan.get("random")]))


def faults_in(plan: dict[str, Any]) -> list[dict[str, Any]]:
    """Returns every fixed and random step."""
    return [part for part in _mappings([plan.get("steps"), plan.get("random")]) if "do" in part]


def fault_kinds(plan: dict[str, Any]) -> list[str]:
    return sorted({part["do"] for part in faults_in(plan)})


def topic_changes(plan: dict[str, Any]) -> list[dict[str, str]]:
    """Returns the topic settings that each step can put in force. An unclean election counts as permitting one."""
    found = []
    for part in _mappings([plan.get("steps"), plan.get("random")]):
        params = part.get("params") or {}
        if part.get("do") == "topic.set":
            found.append(params["set"])
        if part.get("do") == "partition.elect" and params.get("unclean"):
            found.append({"unclean.leader.election.enable": "true"})
    return found


def clock_shift_s(steps: object, time_s: float) -> float:
    """Returns the sum of all jumps and drifts in a plan or a script."""
    clocks = [step.get("params") if str(step.get("do")).startswith("clock.") else step.get("clock") for step in _mappings(steps)]
    parts = list(_mappings(clocks))
    jumps = sum(seconds_in(str(part.get("offset", ""))) for part in parts)
    return jumps + time_s * sum(abs(float(part.get(key, 0))) for part in parts for key in ("ppm", "drift_ppm")) / 1e6


def _mappings(part: object) -> Iterator[dict[str, Any]]:
    if isinstance(part, dict):
        yield part
    for inner in part.values() if isinstance(part, dict) else part if isinstance(part, list) else ():
        yield from _mappings(inner)
