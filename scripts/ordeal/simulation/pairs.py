"""Pair coverage: which features of the broker and its clients have occurred together in one simulation."""

import itertools
from collections.abc import Iterable
from typing import Any

from ordeal.simulation import simulator
from ordeal.terminal import Terminal


def coverage(rows: Iterable[dict[str, Any]]) -> dict[str, Any]:
    """Returns the number of pairs and those that have not occurred, or nothing if the simulator has reported no features."""
    combinations = {tuple(row["features"]) for row in rows if "features" in row}
    if not combinations:
        return {}
    every = list(itertools.combinations([feature["name"] for feature in simulator.ask("--list", "features")], 2))
    seen = {pair for features in combinations for pair in itertools.combinations(features, 2)}
    return {"pairs": len(every), "never": [list(pair) for pair in every if pair not in seen]}


def show(terminal: Terminal, found: dict[str, Any], in_detail: bool) -> None:
    if not found:
        return
    terminal.line(f"features: {found['pairs'] - len(found['never'])} of {found['pairs']} pairs occurred together")
    if in_detail:
        for first, pairs in itertools.groupby(found["never"], lambda pair: pair[0]):
            terminal.line(f"  {first} never with: {', '.join(second for _, second in pairs)}")
