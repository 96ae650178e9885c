"""Runs a sweep of seeds with progress, and formats the result of each simulated run."""

import argparse
import json
import shlex
import time
from collections.abc import Callable
from pathlib import Path

from ordeal import paths, runs
from ordeal.errors import HARNESS, OUTCOME_WORDS, PASS
from ordeal.simulation import simulator
from ordeal.terminal import Terminal, count, seconds

VIOLATIONS_SHOWN = 3  # per simulated run
MOST_STORED = 50  # failing runs stored per sweep; any other can be replayed from its seed


def arguments_of(arguments: argparse.Namespace) -> list[str]:
    options = []
    for name in ("scenario", "time", "plan", "workload", "group_protocol", "nodes"):
        if getattr(arguments, name, None) is not None:
            options += [f"--{name.replace('_', '-')}", str(getattr(arguments, name))]
    options += [f"--{name}" for name in ("plain", "small") if getattr(arguments, name, False)]
    for option, values in (("--set", arguments.settings), ("--mutate", arguments.mutate)):
        for value in values:
            options += [option, value]
    return options


def run(
    sweep: simulator.Sweep,
    terminal: Terminal,
    as_json: bool = False,
    until_fail: bool = False,
    most: int = MOST_STORED,
    on_row: Callable[[dict], None] = lambda row: None,
) -> list[dict]:
    """Runs the sweep. Simulations that do not pass are printed as they finish, and the first `most` stay stored."""
    rows: list[dict] = []
    began, total, stored = time.monotonic(), len(sweep.seeds), 0

    def show() -> None:
        took = time.monotonic() - began
        if not rows:
            terminal.live("sim", f"0/{total:,} simulations")
            return
        bad = sum(row["exit"] != PASS for row in rows)
        passed = f"{len(rows) - bad:,} passed" + (f", {bad} did not" if bad else "")
        left = f" · {seconds((total - len(rows)) * took / len(rows))} left" if len(rows) < total else ""
        progress = f"{len(rows):,}/{total:,} simulations · {passed} · {len(rows) / took:.2f} seeds/s{left}"
        terminal.live("sim", progress, lines_of(rows[-1])[0].strip())

    found = sweep.run(show)
    for row in found:
        rows.append(row)
        if row.get("folder"):
            stored += 1
            if stored > most:
                runs.discard(Path(row.pop("folder")))
        on_row(row)
        if as_json:
            print(json.dumps(row), flush=True)
        elif row["exit"] != PASS:
            terminal.lines(lines_of(row))
        show()
        if until_fail and row["exit"] != PASS:
            break
    found.close()
    terminal.clear()
    return sorted(rows, key=lambda row: row["seed"])


def replay_command(row: dict, options: list[str]) -> str:
    """Returns the command that replays a simulation: from its directory if it was stored, otherwise from its seed and options."""
    if row.get("folder"):
        return f"{paths.COMMAND} replay {shlex.quote(paths.shown(Path(row['folder'])))}"
    if row.get("origin", "seed") != "seed":
        return f"{paths.COMMAND} sim --scenario {shlex.quote(row['file'])}" if "file" in row else ""
    if "--scenario" in options:
        return f"{paths.COMMAND} sim " + shlex.join(([str(row["seed"])] if row.get("seed") else []) + options)
    return f"{paths.COMMAND} replay " + shlex.join([str(row["seed"]), *options])


def lines_of(row: dict) -> list[str]:
    head = f"  seed {row['seed']:<6} {OUTCOME_WORDS.get(row['exit'], '?'):<14} "
    if "digest" in row:
        head += (
            f"{row.get('sends_ok', 0):,} writes · {count(row.get('faults', 0), 'fault')} · digest {row['digest']} · "
            f"{row.get('real_ms', 0) / 1000:.1f} s"
        )
    lines = [head.rstrip()]
    lines += [f"    {v.get('property') or v.get('invariant')}: {v.get('text')}" for v in row.get("violations", [])[:VIOLATIONS_SHOWN]]
    if row["exit"] != PASS and len(lines) == 1:
        lines.append(f"    {row.get('sentence') or row.get('said')}")
        lines += [f"      {line}" for line in row.get("said", "").splitlines()[-3:] if row["exit"] == HARNESS]
    if row.get("folder"):
        lines.append(f"    stored: {paths.shown(Path(row['folder']))}")
    return lines
