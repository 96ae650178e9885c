"""The recipes of docs/guides/recipes.md: a correct and a subtly wrong application per framework, and the verdict that each must get.

PYTHONPATH=scripts .venv/bin/python scripts/trials/app_recipes.py DIRECTORY [NAME ...] [--trials 5] [--jobs 2]
It prints a table. Each trial is recorded in DIRECTORY/ledger.jsonl, from which a second start resumes.
"""

import argparse
import functools
import json
import shlex
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import apps
from harness import ordeal, told, verdict

EXACTLY_ONCE = ("--promise", "exactly-once")
ONE_INSTANCE = ("--app-instances", "1")
BUILDING = threading.Lock()


@functools.cache
def python_with_frameworks():
    """Quix Streams needs rocksdict, which has no build for Python 3.15."""
    return apps.python_with(apps.BUILT / "frameworks", "quixstreams==3.28.2", "psycopg[binary]==3.3.11", older="3.14")


def quix(_, *arguments):
    return "--app", shlex.join([python_with_frameworks(), str(apps.EXAMPLES / "python" / "quix_count.py"), *arguments]), *EXACTLY_ONCE


def streams(_, *arguments):
    return "--app", apps.java("Totals", "exactly_once_v2", *arguments), *EXACTLY_ONCE


def flink(_, guarantee):
    return "--app", apps.java("Job", guarantee, project="flink"), *EXACTLY_ONCE, *ONE_INSTANCE, "--app-set", "start_timeout_s=120"


def spring(_, *arguments):
    return "--app", apps.java("Listener", *arguments, project="spring"), *EXACTLY_ONCE


def mirror(directory, support):
    home = apps.EXAMPLES / "mirror"
    (directory / "mm2.properties").write_text((home / "mm2.properties").read_text().replace("support = enabled", f"support = {support}"))
    worker = apps.java("org.apache.kafka.connect.mirror.MirrorMaker", project="mirror")
    command = f"bash {shlex.quote(str(home / 'supervise.sh'))} {worker} {{config}} --clusters target"
    return "--plan", str(home / "mirror.yaml"), "--app", command, "--app-set", f"config={directory}/mm2.properties"


def outbox(_, *arguments):
    home = apps.EXAMPLES / "postgres"
    command = shlex.join([python_with_frameworks(), "relay.py", *arguments])
    return "--plan", str(home / "outbox.yaml"), "--app", command, "--app-set", f"directory={home}"


@dataclass(frozen=True)
class Recipe:
    application: Callable  # returns the options that declare it
    arguments: str = ""
    options: str = ""
    violated: str = ""  # the property that a wrong application violates
    shows: str = ""  # a part of that violation's explanation, or of the reasons for a pass

    def run(self, directory, *options):
        """Returns the result of the command, and whether the verdict is the expected one."""
        with BUILDING:
            declared = self.application(directory, *self.arguments.split())
        done = ordeal(directory, "run", *declared, *self.options.split(), *options, timeout_s=1200)
        if done.returncode != bool(self.violated):
            return done, False
        found = verdict(directory)
        stories = [" ".join(one["story"]) for one in found["violations"] if (one["property"], one["status"]) == (self.violated, "violated")]
        return done, any(self.shows in text for text in (stories if self.violated else found["reasons"]))


TOTALS, CHECKPOINTS = "--app-match none", "--app-resume checkpoints"
STREAMS_GROUP = "group.protocol=streams"
RECIPES = {
    "streams-sum": Recipe(streams, "sum", TOTALS, shows="is a sum per key"),
    "streams-sum-wrong": Recipe(streams, "sum --no-changelog", TOTALS, "app-state-lost", "The difference equals the amounts"),
    "streams-window": Recipe(streams, "window", shows="are windows"),
    "streams-window-wrong": Recipe(streams, "window --no-changelog", "", "app-lost-input", "has no output"),
    "streams-group-sum": Recipe(streams, f"sum {STREAMS_GROUP}", TOTALS, shows="is a sum per key"),
    "streams-group-sum-wrong": Recipe(
        streams, f"sum --no-changelog {STREAMS_GROUP}", TOTALS, "app-state-lost", "The difference equals the amounts"
    ),
    "streams-group-window": Recipe(streams, f"window {STREAMS_GROUP}", shows="are windows"),
    "streams-group-window-wrong": Recipe(streams, f"window --no-changelog {STREAMS_GROUP}", "", "app-lost-input", "has no output"),
    "flink": Recipe(flink, "EXACTLY_ONCE", "--fail-fast", shows="ignored rewound offsets"),
    "flink-wrong": Recipe(flink, "AT_LEAST_ONCE", CHECKPOINTS, "app-doubled-output", "resumed from a point before"),
    "spring": Recipe(spring, "", "--app-expect 1", shows="went to app-out-dlt"),
    "spring-discard-wrong": Recipe(spring, "--discard", "--app-expect 1", "app-lost-input", "has no output"),
    "spring-local-wrong": Recipe(spring, "--local-transactions", "--app-expect 1", "app-output-without-commit", "committed outside of it"),
    "mirror": Recipe(mirror, "enabled", shows="each input has one output"),
    "mirror-wrong": Recipe(mirror, "disabled", "", "app-doubled-output", "resumed from a point before"),
    "quix": Recipe(quix, shows="running count"),
    "quix-wrong": Recipe(quix, "--no-changelog", "", "app-state-lost", "has lost state"),
    "outbox": Recipe(outbox, shows="each input has one output"),
    "outbox-wrong": Recipe(outbox, "--autocommit", "", "app-lost-input", "instance 1 killed"),
}


def main(recipes, description):
    p = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    p.add_argument("directory", type=Path)
    p.add_argument("names", nargs="*", default=list(recipes), metavar="NAME")
    p.add_argument("--trials", type=int, default=5)
    p.add_argument("--jobs", type=int, default=1, help="concurrent trials")
    arguments = p.parse_args()
    arguments.directory.mkdir(parents=True, exist_ok=True)
    ledger = arguments.directory.resolve() / "ledger.jsonl"
    ledger.touch()

    def results(name):
        return [row["as_expected"] for row in map(json.loads, ledger.read_text().splitlines()) if row["name"] == name]

    def trial(seed, name):
        directory, began = ledger.with_name(f"{name}-{seed}"), time.monotonic()
        directory.mkdir()
        done, as_expected = recipes[name].run(directory, "--seed", str(seed))
        (directory / "output.log").write_text(told(done))
        row = {"name": name, "seed": seed, "exit": done.returncode, "as_expected": as_expected, "seconds": round(time.monotonic() - began)}
        with ledger.open("a") as file:
            file.write(json.dumps(row) + "\n")

    wanted = [name for n in range(arguments.trials) for name in arguments.names if n >= len(results(name))]
    with ThreadPoolExecutor(arguments.jobs) as pool:
        list(pool.map(trial, range(int(time.time()) * 1000, sys.maxsize)[: len(wanted)], wanted))
    for name in arguments.names:
        print(f"| {name} | {sum(results(name))} of {len(results(name))} |")
    return 0 if all(all(results(name)) for name in arguments.names) else 1


if __name__ == "__main__":
    sys.exit(main(RECIPES, __doc__))
