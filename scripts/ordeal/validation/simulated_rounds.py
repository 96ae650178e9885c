"""Regenerates the starting corpus of `ordeal hunt`: PYTHONPATH=scripts python -m ordeal.validation.simulated_rounds

Each mutation of replication is simulated under random steps that rounds also have. A failure is shrunk, and written as a round.
"""

import json
import random
import tempfile
import time
from pathlib import Path

import yaml

from ordeal.arguments import seconds_of
from ordeal.campaign.documents import Row
from ordeal.errors import PASS, VIOLATION
from ordeal.hunt.schedules import CORPUS
from ordeal.simulation import simulator
from ordeal.simulation.jobs import Source
from ordeal.situations import composed, faults
from ordeal.situations.composed import Step
from ordeal.validation import corpus

NODES = (1, 2, 3)
PREFIXES = ("repl.", "isr.")
WEIGHTS = {"hold-records": 4, "hold-fetches": 3, "hold-metadata": 1, "hold-isr-changes": 1, "fence": 4, "kill": 1}
SEEDS, STEPS, TIME_S, SHRINK_S = 60, 24, 30, 60
SETTINGS = {"broker.session.timeout.ms": "1000", "broker.heartbeat.interval.ms": "200", "replica.lag.time.max.ms": "8000"}
HOLD_S = (1.5, 6)  # longer than a session, because a round waits for the eviction


def fault_of(step: Step) -> faults.Fault:
    first, second, peers = step.nodes[:1], step.nodes[1:], [node for node in NODES if node != step.nodes[0]]
    fault = {
        "hold-records": faults.messages("Fetch", first, second, "hold", reply=True),
        "hold-fetches": faults.messages("Fetch", first, second, "hold"),
        "hold-metadata": faults.messages("raft_append", peers, first, "hold"),
        "hold-isr-changes": faults.messages("alter_partition", first, peers, "hold"),
        "fence": faults.partition(first, peers, "control"),
        "kill": {"do": "proc.kill", "on": faults.hosts(first)},
    }[step.verb]
    return {key: value for key, value in fault.items() if key != "only_replication"}


def scenario_of(seed: int) -> tuple[Row, dict[str, Step]]:
    """Also returns the steps by the ids of their faults. One broker at a time is absent, so that the quorum remains available."""
    chance, steps, planned, ends_s = random.Random(seed), dict[str, Step](), [], dict[Step | None, float]()
    for at_s in sorted(chance.uniform(2, TIME_S - HOLD_S[1]) for _ in range(STEPS)):
        [verb] = chance.choices(list(WEIGHTS), list(WEIGHTS.values()))
        step = Step(verb, tuple(chance.sample(NODES, composed.ARITY[verb])))
        if at_s > ends_s.get(kind := None if verb in composed.OF_BROKERS else step, 0):
            hold_s = chance.uniform(HOLD_S[0], HOLD_S[1] if kind else 2 * HOLD_S[0])
            ends_s[kind], steps[name := f"s{len(steps)}"] = at_s + hold_s + 0.01, step
            planned.append(fault_of(step) | {"id": name, "when": f"{at_s * 1000:.0f}ms", "hold": f"{hold_s * 1000:.0f}ms"})
    workload = {"rate": 30, "topics": [{"name": "t", "partitions": 3, "replication": 3}]}
    cluster, plan = {"nodes": len(NODES), "set": SETTINGS}, {"steps": planned, "min_faults": 0}
    return {"name": "rounds", "seed": seed, "cluster": cluster, "workload": workload, "plan": plan, "time": f"{TIME_S}s"}, steps


def round_of(plan: Row, steps: dict[str, Step]) -> str:
    """Keeps the order in which the faults begin and end, but not their times."""
    timed = []
    for fault in plan.get("steps", ()):
        at_s, step = seconds_of(fault["when"]["time"]), steps[fault["id"]]
        timed += [(at_s, step), (at_s + seconds_of(fault["hold"]), step._replace(ends=True))]
    return ", ".join(str(step) for _, step in sorted(timed))


def search(mutation: str, first_seed: int, scratch: Path) -> str:
    """Returns a round whose simulation fails only with the mutation, or an empty string."""
    whole, shrunk, mutate = scratch / "whole.yaml", scratch / "shrunk.yaml", ["--mutate", mutation]
    for seed in range(first_seed, first_seed + SEEDS):
        scenario, steps = scenario_of(seed)
        whole.write_text(json.dumps(scenario))
        if simulator.world(["--scenario", str(whole), *mutate])["exit"] == VIOLATION:
            Source(mutate).shrink(whole, shrunk, SHRINK_S).check_returncode()
            if simulator.world(["--scenario", str(shrunk)])["exit"] == PASS:
                return round_of(yaml.safe_load(shrunk.read_text()).get("plan", {}), steps)
    return ""


def main() -> None:
    found = {}
    with tempfile.TemporaryDirectory() as scratch:
        for name in (bug["name"] for bug in corpus.bugs() if bug["name"].startswith(PREFIXES) and "code" not in bug):
            if text := search(name, int(time.time()) * 1000, Path(scratch)):
                composed.parse(text, len(NODES))
                found[name] = text
            print(f"{name}: {text or 'not found'}", flush=True)
    CORPUS.write_text(json.dumps(found, indent=2) + "\n")


if __name__ == "__main__":
    main()
