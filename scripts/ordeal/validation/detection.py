"""Measures how long the search takes to find one bug without its scenario."""

import dataclasses
import itertools
import tempfile
from pathlib import Path

from ordeal.campaign.documents import Row
from ordeal.campaign.jobs import Site
from ordeal.errors import HARNESS, PASS, VIOLATION
from ordeal.simulation.jobs import Source
from ordeal.simulation.search import Search, Strategy


def search_for(bug: Source, first: int, strategy: Strategy, site: Site) -> Row:
    """The options of the source enable the bug, or the environment in its command does. Any other failure is an `alarm`."""
    search = Search(bug, itertools.count(first), strategy)
    result: Row = {"exit": PASS, "found": False, "exercised": 0, "crashed": 0}
    with tempfile.TemporaryDirectory(prefix="ordeal-search-") as scratch:
        for job in search.jobs():
            row = job.run(Site(Path(scratch), site.terminal))
            if not (source := search.learn(row)):
                continue
            result["exercised"] += row["origin"] == "seed" and any(row.get("mutations_ran", {}).values())
            result["crashed"] += row["exit"] == HARNESS
            if row["exit"] in (VIOLATION, HARNESS):
                failure = {key: row[key] for key in ("origin", "seed", "sentence")} | {"cpu_s": search.cpu_s}
                correct = dataclasses.replace(source.with_scenario(source.as_scenario(), ""), options=(), command=bug.command[-1:])
                regardless = _violated(correct.simulate() if row["exit"] == VIOLATION else row)
                if names := [name for name in _violated(row) if name not in regardless]:
                    result |= failure | {"found": True, "violated": names}
                    break
                result.setdefault("alarm", failure | {"stderr": row["said"], "scenario": correct.scenario})
    return result | {"seeds": search.runs["seed"], "variants": search.runs["future"], "simulations": search.runs.total()}


def _violated(row: Row) -> list[str]:
    return [one.get("property") or one["invariant"] for one in row["violations"]]
