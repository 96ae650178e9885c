"""Measures how long seeds take to find one bug without its scenario."""

import dataclasses
import itertools
import time

from ordeal.campaign.entries import Entry
from ordeal.campaign.jobs import Site
from ordeal.errors import HARNESS, PASS, VIOLATION
from ordeal.simulation.jobs import Source


def search_for(bug: Source, first: int, budget_s: float, _: Site) -> Entry:
    """The options of the source enable the bug, or the environment in its command does. A failure without it is an `alarm`."""
    result: Entry = {"exit": PASS, "found": False, "simulations": 0, "exercised": 0, "crashed": 0}
    cpu_s, seeds = 0.0, itertools.count(first)
    while cpu_s < budget_s:
        source, began = dataclasses.replace(bug, seed=(seed := next(seeds))), time.monotonic()
        row = source.sometimes_twice(result["simulations"] + 1).simulate()
        cpu_s += row["cpu_ms"] / 1000 if row.get("cpu_ms") else time.monotonic() - began
        result["simulations"] += 1
        result["exercised"] += any(row.get("mutations_ran", {}).values())
        result["crashed"] += row["exit"] == HARNESS
        if row["exit"] in (VIOLATION, HARNESS):
            failure: Entry = {"origin": "seed", "seed": seed, "sentence": row["sentence"], "cpu_s": round(cpu_s, 3)}
            correct = Source((), scenario=source.as_scenario(), command=bug.command[-1:])
            without = correct.simulate()
            if without["exit"] != HARNESS and (names := [name for name in _violated(row) if name not in _violated(without)]):
                return result | failure | {"found": True, "violated": names}
            if without["exit"] != PASS:  # otherwise the bug has made the simulator hang or crash, which is no verdict
                result.setdefault("alarm", {**failure, "stderr": row["said"], "scenario": correct.scenario})
    return result


def _violated(row: Entry) -> list[str]:
    return [one.get("property") or one["invariant"] for one in row["violations"]]
