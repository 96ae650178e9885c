"""`ordeal bench verdict`: the time from the command to the verdict of default trials, with its parts."""

import argparse
import itertools
import json
import resource
import shlex
import shutil
import statistics
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.errors import OUTCOME_WORDS, OrdealError
from ordeal.tail import Tail
from ordeal.terminal import Terminal

Row = dict[str, Any]
ROUNDS = 3
PARTS = ("start", "warm-up", "faults", "recovery", "final read", "check")
EXAMPLES = paths.ROOT / "docs" / "examples" / "app" / "python"


def _cases(arguments: argparse.Namespace) -> dict[str, list[str]]:
    """Returns the options of each trial. With --target, only that broker is measured."""
    if arguments.target:
        given = [(name, getattr(arguments, name)) for name in ("target", "kafka_version", "kafka_home")]
        return {
            f"default trial, {arguments.target}": [
                *(f"--{name.replace('_', '-')}={value}" for name, value in given if value),
                "--accept=known",
            ]
        }

    def app(file: str, options: str, promise: str) -> list[str]:
        return [f"--app={shlex.join([sys.executable, str(EXAMPLES / file)])} {options}", f"--promise={promise}"]

    faulty = {"loop.py --commit-first, with --fail-fast": [*app("loop.py", "--commit-first", "at-least-once"), "--fail-fast"]}
    return faulty if arguments.quick else {"default trial": [], "transactional.py": app("transactional.py", "", "exactly-once"), **faulty}


def measure(folder: Path, arguments: argparse.Namespace, terminal: Terminal) -> Row:
    cases, rounds = _cases(arguments), arguments.rounds or (1 if arguments.quick else ROUNDS)
    trials: dict[str, list[Row]] = {name: [] for name in cases}
    for number, (_, name) in enumerate(itertools.product(range(rounds), cases), 1):
        terminal.phase("trial", f"{number} of {rounds * len(cases)}: {name}")
        trials[name].append(_trial(folder / f"trial-{number}", cases[name]))
    return {"trials": trials}


def _trial(run: Path, options: list[str]) -> Row:
    """It runs in a directory of its own, because a file that changes there would count as state of the application."""
    (scratch := run.with_suffix(".cwd")).mkdir()
    argv, output, alarm_ns = [*paths.python_running("ordeal"), "run", *options, f"--out={run}"], [], 0
    began_ns, cpu_before_s = time.monotonic_ns(), _cpu_s()
    with subprocess.Popen(
        argv, cwd=scratch, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    ) as process:
        for line in process.stdout or ():
            output.append(line)
            if not alarm_ns and line.split()[:1] == ["alarm"]:
                alarm_ns = time.monotonic_ns()
    ended_ns = time.monotonic_ns()
    shutil.rmtree(scratch)
    if not (run / "verdict.json").is_file():
        raise OrdealError(f"a trial exited with code {process.returncode} and no verdict", detail="".join(output))
    verdict, phases = json.loads((run / "verdict.json").read_bytes()), json.loads((run / "trial.json").read_bytes())["phases"]
    events = {event["event"]: event["t"] for event in Tail(run / "faults.jsonl").read()}
    started_ns = min(phases["drive"], events["plan.start"])  # the search runs before the workload
    times = (began_ns, started_ns, events["plan.start"], phases["heal"], phases["drain"], events["nemesis.stop"], ended_ns)
    covered, counts = verdict.get("app_steps") or verdict.get("situations", []), verdict["counts"]
    return {
        "verdict": OUTCOME_WORDS[process.returncode],
        "total_s": (ended_ns - began_ns) / 1e9,
        "parts_s": {part: (end - begin) / 1e9 for part, (begin, end) in zip(PARTS, itertools.pairwise(times), strict=True)},
        "cpu_s": _cpu_s() - cpu_before_s,
        "alarm_s": (alarm_ns - began_ns) / 1e9 if alarm_ns else None,
        "faults": counts["app"]["faults"] if "app" in counts else counts["faults_acted"],
        "reached": sum(bool(one["reached"]) for one in covered),
        "listed": len(covered),
    }


def _cpu_s() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def show(terminal: Terminal, figures: Row) -> None:
    terminal.line("\n" + "".join(f"{heading:>12}" for heading in ("median, s", *PARTS, "total", "CPU", "first alarm")))
    for name, trials in figures["trials"].items():
        columns = [[one["parts_s"][part] for one in trials] for part in PARTS]
        columns += [[one[key] for one in trials if one[key]] for key in ("total_s", "cpu_s", "alarm_s")]
        terminal.line(name)
        terminal.line(" " * 12 + "".join(f"{statistics.median(column):>12.1f}" for column in columns if column))
        for one in trials:
            terminal.line(
                f"  {one['verdict']} in {one['total_s']:.1f} s, with {one['faults']} faults; reached {one['reached']} of {one['listed']}"
            )
