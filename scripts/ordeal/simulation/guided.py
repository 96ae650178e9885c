"""Runs a search for a command: shows its progress, stores the first simulation of each finding, and maintains the corpus."""

import argparse
import functools
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.errors import HARNESS, PASS, VIOLATION
from ordeal.simulation import findings, jobs, sweeps
from ordeal.simulation.corpus import Corpus
from ordeal.simulation.search import Search, Strategy
from ordeal.terminal import Terminal, count, seconds
from ordeal.workers import Workers

STORED_EACH = 3  # per finding


def add_corpus_option(p: argparse.ArgumentParser) -> None:
    p.add_argument(
        "--corpus", metavar="DIR", help="continue from the scenarios in this directory, and save those that reach rare code there"
    )


class GuidedRun:
    def __init__(self, options: list[str], seeds: Iterable[int], strategy: Strategy, corpus: str | None, out: Path, terminal: Terminal):
        self._corpus = Corpus(Path(corpus)) if corpus else None
        self._options, self._strategy, self._out, self._terminal = options, strategy, out, terminal
        self.search = Search(options, seeds, strategy, self._corpus.scenarios(time.time_ns()) if self._corpus else ())
        self.origins: Counter[str] = Counter()
        self.met: Counter[str] = Counter()  # by finding
        self.has_failed = False  # an inconclusive simulation is no failure

    def rows(self, workers: Workers, is_over: Callable[[], bool], shrink_s: float = 0) -> Iterator[dict[str, Any]]:
        try:
            for result in self.search.run(workers, is_over, self._show_progress):
                self.origins[result.source.origin] += 1
                if self._corpus:
                    self._corpus.observe(result)
                if result.row["exit"] != PASS:
                    self._record(result, workers, shrink_s)
                self.has_failed |= result.row["exit"] in (VIOLATION, HARNESS)
                yield result.row | {"found_after_cpu_s": self.search.cpu_s}
        finally:
            self._terminal.clear()
            if self._corpus:
                self._terminal.line(f"corpus: {count(self._corpus.save(self.search.worth_saving()), 'scenario')}")

    def summary(self) -> str:
        parts = [count(self.origins["seed"], "seed"), count(self.origins["future"], "future")]
        parts += [f"{self.origins['corpus']:,} from the corpus"] * bool(self._corpus)
        return f"{', '.join(parts)} in {seconds(self.search.cpu_s)} of CPU time"

    def _show_progress(self) -> None:
        self._terminal.live("search", f"{self.summary()} · {count(len(self.met), 'finding')}")

    def _record(self, result: jobs.Result, workers: Workers, shrink_s: float) -> None:
        """A simulation repeats exactly, so it is stored by running it here, wherever it was found."""
        row, name = result.row, findings.name_of(result.row)
        self.met[name] += 1
        if self.met[name] > STORED_EACH and result.source.origin == "seed":
            return
        if "digest" in row and self.met[name] <= sweeps.MOST_STORED:
            again = jobs.simulate(result.source, False, self._strategy.limit_s, "--out", str(self._out)).row
            if again.get("digest") != row["digest"]:
                row |= {"exit": HARNESS, "outcome": "harness", "named": "", "sentence": "it gave another digest when it was repeated here"}
            row |= {"folder": again["folder"]} if "folder" in again else {}
        elif "digest" not in row and result.source.scenario:  # it crashed or hung, and has no seed to repeat it with
            self._out.mkdir(parents=True, exist_ok=True)
            row["folder"] = tempfile.mkdtemp(prefix=f"{result.source.origin}-", dir=self._out)
            Path(row["folder"], "scenario.yaml").write_text(result.source.scenario, encoding="utf-8")
        if self.met[name] == 1:
            self._terminal.lines([*sweeps.lines_of(row), *([f"    from: {paths.shown(Path(row['file']))}"] if "file" in row else [])])
        if self.met[name] == 1 and shrink_s and row["exit"] == VIOLATION and "folder" in row:
            self._terminal.live("shrink", name)
            if text := workers.result(workers.submit(functools.partial(jobs.shrunk, result.source, shrink_s))):
                row["shrunk"] = str(Path(row["folder"], "shrunk.yaml"))
                Path(row["shrunk"]).write_text(text, encoding="utf-8")
