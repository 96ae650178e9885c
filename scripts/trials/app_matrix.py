"""Runs the plan `app` on correct and faulty programs for every guarantee, and prints a table for docs/evidence/default-trials.md.

.venv/bin/python scripts/trials/app_matrix.py DIRECTORY [--target kafka] [--seeds 20] [--jobs 3] [more options of ordeal run]
Each trial is recorded in DIRECTORY/ledger.jsonl, so a second start resumes where the first one ended.
"""

import argparse
import json
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import apps
from harness import ROOT, ordeal, told

TRIES = 3
BACKWARDS = ("in batch:", "in batch[::-1]:")
OFFSETS = "    producer.send_offsets_to_transaction([TopicPartition(*of, offset) for of, offset in following.items()], membership, 30)\n"
NEXT_TRANSACTION = "    producer.commit_transaction(30)\n    producer.begin_transaction()\n"
OUTPUTS_FIRST = (OFFSETS, NEXT_TRANSACTION + OFFSETS)
OFFSETS_FIRST = (
    "    following = {}\n",
    "    following = {(m.topic(), m.partition()): m.offset() + 1 for m in batch}\n" + OFFSETS + NEXT_TRANSACTION,
)
KEEPING = (
    "    producer.flush()\n",
    """    producer.flush()
    table = __import__("sqlite3").connect(os.environ["ORDEAL_SHARED_DIR"] + "/bills.db", timeout=60)
    table.execute("pragma synchronous = off")
    with table:
        table.execute("create table if not exists bills (id integer primary key, total integer)")
        table.executemany("insert or ignore into bills values (?, 0)", [(json.loads(m.value())["id"],) for m in batch])
    table.close()
""",
)
NO_KEY = (" primary key", "")


@dataclass(frozen=True)
class Program:
    promise: str
    wrong: str  # the anomaly that the verdict must show (a key of SHOWN_BY); empty for a correct program
    file: str  # if empty, the trials of the correct effectively-once program are checked again
    changes: tuple = ()
    arguments: str = ""

    @property
    def name(self):
        return f"{self.promise}-{self.wrong or 'right'}"


PROGRAMS = (
    Program("exactly-once", "", "transactional.py"),
    Program("exactly-once", "lost", "transactional.py", (OFFSETS_FIRST,)),
    Program("exactly-once", "doubled", "transactional.py", (OUTPUTS_FIRST,)),
    Program("exactly-once", "reordered", "transactional.py", (BACKWARDS, ("following.items()", "ends(batch)"), (
        "def finish", "def ends(batch):\n    return {(m.topic(), m.partition()): m.offset() + 1 for m in batch}.items()\n\n\ndef finish"))),
    Program("effectively-once", "", "loop.py", (KEEPING,)),
    Program("effectively-once", "lost", "loop.py", (KEEPING,), "--commit-first"),
    Program("effectively-once", "doubled", "loop.py", (KEEPING, NO_KEY)),
    Program("effectively-once", "reordered", "loop.py", (BACKWARDS, KEEPING)),
    Program("at-least-once", "", ""),
    Program("at-least-once", "lost", "loop.py", (), "--commit-first"),
    Program("at-least-once", "reordered", "loop.py", (BACKWARDS,)),
    Program("at-most-once", "", "loop.py", (), "--commit-first"),
    Program("at-most-once", "doubled", "loop.py"),
    Program("at-most-once", "reordered", "loop.py", (BACKWARDS,), "--commit-first"),
)  # fmt: skip
SHOWN_BY = {"lost": ("app-lost-input",), "doubled": ("app-doubled-output", "app-doubled-in-sink"), "reordered": ("app-key-order",)}


class Matrix:
    def __init__(self, directory, target, options):
        self.options = ["--target", target, *options]
        self.directory, self.target, self.ledger = directory, target, directory / "ledger.jsonl"
        self.seeds = iter(range(int(time.time()) * 1000, sys.maxsize))
        directory.mkdir(parents=True, exist_ok=True)
        self.ledger.touch()

    def rows(self, program):
        rows = map(json.loads, self.ledger.read_text().splitlines())
        return [row for row in rows if (row["program"], row["target"]) == (program.name, self.target)]

    def trial(self, program):
        seed = next(self.seeds)
        directory = self.directory / f"{self.target}-{program.name}-{seed}"
        directory.mkdir()
        app = {"command": f"exec {apps.changed(directory, program.file, *program.changes)} {program.arguments}", "promise": program.promise}
        if program.promise == "effectively-once":
            app["sink"] = {"command": apps.python("to_table.py", "--rows", *["--no-key"] * (NO_KEY in program.changes))}
        plan = (ROOT / "faults" / "plan" / "plans" / "app.yaml").read_text().replace("app: {}", f"app: {json.dumps(app)}")
        (directory / "plan.yaml").write_text(plan)
        done = ordeal(directory, "run", "--plan", str(directory / "plan.yaml"), *self.options, "--seed", str(seed), timeout_s=1200)
        self._note(program, seed, directory, done)
        if program.name == "effectively-once-right":
            self._note(
                Program("at-least-once", "", ""), seed, directory, ordeal(directory, "check", "latest", "--promise", "at-least-once")
            )

    def _note(self, program, seed, directory, done):
        (directory / f"{program.promise}.log").write_text(told(done))
        file = directory / "latest" / "verdict.json"
        found = json.loads(file.read_text()) if file.exists() else {"properties": [], "sentence": done.stderr.strip()}
        broken = [one["name"] for one in found["properties"] if one["status"] == "violated"]
        row = {"program": program.name, "target": self.target, "seed": seed, "exit": done.returncode, "broken": broken}
        with self.ledger.open("a") as ledger:
            ledger.write(json.dumps(row | {"options": self.options, "sentence": found["sentence"]}) + "\n")
        print(program.name, seed, found["sentence"], file=sys.stderr, flush=True)

    def caught_in(self, program):
        """Returns the number of the first trial that detected the program's anomaly, or 0 if none did."""
        return next((n for n, row in enumerate(self.rows(program), 1) if set(row["broken"]) & set(SHOWN_BY[program.wrong])), 0)

    def hunt(self, program):
        while not self.caught_in(program) and len(self.rows(program)) < TRIES:
            self.trial(program)

    def accused(self, program):
        return sum(any(name.startswith("app-") for name in row["broken"]) for row in self.rows(program))

    def holds(self, program):
        return bool(self.caught_in(program)) if program.wrong else not self.accused(program)

    def summary(self, program):
        rows = self.rows(program)
        if program.wrong:
            return f"caught in trial {self.caught_in(program)}" if self.holds(program) else f"NOT CAUGHT in {len(rows)}"
        return f"{sum(row['exit'] == 0 for row in rows)} of {len(rows)} pass, {self.accused(program)} accused"


def main():
    p = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False)
    p.add_argument("directory", type=Path)
    p.add_argument("--target", default="ordeal")
    p.add_argument("--seeds", type=int, default=20, help="trials of each correct program")
    p.add_argument("--jobs", type=int, default=3, help="concurrent trials")
    arguments, options = p.parse_known_args()
    matrix = Matrix(arguments.directory.resolve(), arguments.target, options)
    right = [one for n in range(arguments.seeds) for one in PROGRAMS if one.file and not one.wrong and n >= len(matrix.rows(one))]
    with ThreadPoolExecutor(arguments.jobs) as pool:
        for job in [pool.submit(matrix.hunt, one) for one in PROGRAMS if one.wrong] + [pool.submit(matrix.trial, one) for one in right]:
            job.result()
    for program in PROGRAMS:
        print(f"| {program.promise} | {program.wrong or 'right'} | {matrix.summary(program)} |")
    return 0 if all(map(matrix.holds, PROGRAMS)) else 1


if __name__ == "__main__":
    sys.exit(main())
