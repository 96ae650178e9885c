"""Builds a program with a chosen release of its client library, and runs default trials of it."""

import argparse
import hashlib
import shlex
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from apps import BUILT, EXAMPLES, JAVA, call, python_with, text_of
from harness import ROOT, ordeal, told, verdict

from ordeal.locks import locked
from ordeal.validation.kafka_corpus import TABLE

AT_LEAST_ONCE, EXACTLY_ONCE = "at-least-once", "exactly-once"
GO_MODULES = {"franz-go": "github.com/twmb/franz-go", "sarama": "github.com/IBM/sarama", "kafka-go": "github.com/segmentio/kafka-go"}


@dataclass(frozen=True)
class Program:
    library: str  # its name in its registry; a Java program that has no Spring gets Kafka's clients and Streams
    release: str
    source: Path
    arguments: str = ""
    guarantee: str = AT_LEAST_ONCE
    changes: tuple[tuple[str, str], ...] = ()  # replacements in the source
    options: tuple[str, ...] = ()  # of its trials

    @property
    def name(self):
        variant = hashlib.sha256(f"{text_of(self.source, self.changes)} {self.arguments}".encode()).hexdigest()[:6]
        return f"{self.library}-{self.release}-{self.guarantee}-{variant}"

    def command(self):
        home = BUILT / "clients" / self.name
        with locked(home):
            if not (built := home / "command").exists():
                (file := home / self.source.name).write_text(text_of(self.source, self.changes))
                build = {".py": self._python, ".java": self._java, ".go": self._go, ".mjs": self._node}[file.suffix]
                built.write_text(shlex.join(map(str, build(home, file))))
        return f"{built.read_text()} {self.arguments}".strip()

    def _python(self, home, file):
        return python_with(home / "venv", f"{self.library}=={self.release}", older="3.12"), file  # old releases have no newer builds

    def _java(self, home, file):
        project, setting = ("spring", "spring.version") if self.library == "spring-kafka" else ("java", "kafka.version")
        options = (f"-D{setting}={self.release}", f"-DbuildDirectory={home}", f"-DoutputDirectory={home}/lib")
        call(EXAMPLES / project, "mvn", "-q", "-B", *options, "dependency:copy-dependencies")
        call(home, "javac", "-cp", "lib/*", file)
        return *JAVA, "-cp", f"{home}:{home}/lib/*", file.stem

    def _go(self, home, _):
        (home / "go.mod").write_text(f"module example\n\nrequire {GO_MODULES[self.library]} v{self.release}\n")
        call(home, "go", "build", "-mod=mod", "-buildvcs=false", "-o", "service", ".")
        return [home / "service"]

    def _node(self, home, file):
        call(home, "npm", "install", "--silent", "--no-audit", "--prefix", home, f"{self.library}@{self.release}")
        return shutil.which("node"), file

    def trial(self, directory, *options):
        """Returns the verdict. A trial that has one in `directory` is not repeated."""
        runs = directory / "_".join([self.name, *(option.lstrip("-") for option in options)])
        if not (runs / "latest" / "verdict.json").exists():
            runs.mkdir(parents=True, exist_ok=True)
            arguments = ("--app", self.command(), "--promise", self.guarantee, "--seed", str(time.time_ns() // 10**6), *options)
            done = ordeal(runs, "run", *arguments, *self.options, timeout_s=1200)
            (runs / "output.log").write_text(told(done))
            if done.returncode not in (0, 1, 2):
                return {"verdict": f"exit code {done.returncode}", "violations": [], "app_steps": []}
        return verdict(runs)


def explanations(found):
    """Returns the lines of the first explanation of each violated property."""
    first = {}
    for one in found["violations"]:
        if one["status"] == "violated":
            first.setdefault(one["property"], one["story"])
    return first


def step_of(explanation):
    """Returns an empty string for a violation that needs no fault."""
    return explanation[-1].partition("--app-steps ")[2]


def outcome(found):
    return f"{found['verdict'].upper()} ({sum(bool(step['reached']) for step in found['app_steps'])} of {len(found['app_steps'])} steps)"


def record(description, programs, page, tables):
    """The main function of a script. It runs the programs, and writes `tables(directory)` to the page."""
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", type=lambda name: Path(name).resolve())
    parser.add_argument("--jobs", type=int, default=1, help="concurrent trials; the copies of one fill two cores")
    arguments = parser.parse_args()
    with ThreadPoolExecutor(arguments.jobs) as pool:
        list(pool.map(lambda one: one.trial(arguments.directory), dict.fromkeys(programs)))
    text = "\n".join("".join(map(_row, [head, ["---"] * len(head), *rows])) for head, *rows in tables(arguments.directory))
    file = ROOT / "docs" / "evidence" / page
    file.write_text(TABLE.sub(lambda _: text, file.read_text()))


def _row(cells):
    return f"| {' | '.join(cells)} |\n"
