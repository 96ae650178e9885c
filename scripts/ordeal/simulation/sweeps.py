"""Runs a campaign of simulations for `ordeal sim` and `ordeal soak --sim`, and formats the result of each."""

import argparse
import dataclasses
import shlex
import time
from collections import Counter
from collections.abc import Iterable, Iterator
from pathlib import Path

from ordeal import paths, runs
from ordeal.campaign import findings
from ordeal.campaign.entries import Entry
from ordeal.campaign.runner import Runner
from ordeal.errors import HARNESS, OUTCOME_WORDS, PASS, VIOLATION
from ordeal.simulation.corpus import Corpus
from ordeal.simulation.jobs import Source
from ordeal.simulation.search import Search
from ordeal.terminal import count

VIOLATIONS_SHOWN = 3  # per simulated run
MOST_STORED = 50  # failing runs, and after them the first of each new finding; any other can be replayed from its seed
CORPUS_HELP = "continue from the scenarios in this directory, and save those that reach rare code there"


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


class Sweep:
    def __init__(
        self, runner: Runner, template: Source, seeds: Iterable[int | None], budget_s: float, corpus: str | None, shrink_s: float = 0
    ):
        self._runner, self._shrink_s, self._corpus = runner, shrink_s, Corpus(Path(corpus)) if corpus else None
        flags = [*template.flags, "--points"] if corpus else list(template.flags)
        scenarios = self._corpus.scenarios(time.time_ns()) if self._corpus else ()
        self.search = Search(dataclasses.replace(template.with_files(), flags=flags), seeds, budget_s, scenarios)
        earlier = runner.ledger.rows.values()
        self.marks = Counter(name for row in earlier for name in row["new_marks"])
        self._met = Counter(findings.name_of(row) for row in earlier if row["exit"] != PASS)

    def run(self, total: int = 0) -> Iterator[Entry]:
        """Yields each outcome once, and first those of the ledger."""
        for row in list(self._runner.ledger.rows.values()):
            self.search.learn(row)
            yield row
        try:
            yield from (row for row in self._runner.run(self.search.jobs(), total, refine=self._refine) if "reused" not in row)
        finally:
            if self._corpus:
                self._runner.terminal.line(f"corpus: {count(self._corpus.save(self.search.worth_saving()), 'scenario')}")

    def _refine(self, row: Entry) -> None:
        source, template, terminal = self.search.learn(row), self.search.template, self._runner.terminal
        if self._corpus and source and source.origin == "corpus":
            self._corpus.observe(source, row)
        row["new_marks"] = sorted(name for name, many in row["marks"].items() if many and not self.marks[name])
        self.marks.update(row.pop("marks"))
        is_first_remote = self._runner.cluster and row["exit"] == VIOLATION and not self._met[findings.name_of(row)]
        if source and is_first_remote and source.simulate().get("digest") != row.get("digest"):
            row |= {"exit": HARNESS, "outcome": "harness", "named": "", "sentence": "it gave another digest on the driver"}
        if row["exit"] != PASS:
            self._met[name := findings.name_of(row)] += 1
            run, is_new = Path(row.get("folder", "")), self._met[name] == 1
            if is_new or self._met.total() <= MOST_STORED:
                terminal.lines([*lines_of(row), *([f"    from: {paths.shown(Path(row['file']))}"] if "file" in row else [])])
            elif "folder" in row and "--keep" not in template.flags:
                runs.discard(Path(row.pop("folder")))
            if is_new and self._shrink_s and row["exit"] == VIOLATION and "folder" in row:
                terminal.live("shrink", name)
                done, error = runs.attempt(lambda: template.shrink(run / "scenario.yaml", run / "shrunk.yaml", self._shrink_s))
                if done and done.returncode == 0:
                    row["shrunk"] = str(run / "shrunk.yaml")
                if error:
                    terminal.lines([f"    not shrunk: {error}"])
        row |= {"found_after_cpu_s": self.search.cpu_s, "words": template.options, "again": replay_command(row, list(template.options))}


def replay_command(row: Entry, options: list[str]) -> str:
    """Returns the command that replays a simulation: from its directory if it was stored, otherwise from its seed and options."""
    if row.get("folder"):
        return f"{paths.COMMAND} replay {shlex.quote(paths.shown(Path(row['folder'])))}"
    if row.get("origin", "seed") != "seed":
        return f"{paths.COMMAND} sim --scenario {shlex.quote(row['file'])}" if "file" in row else ""
    if "--scenario" in options:
        return f"{paths.COMMAND} sim " + shlex.join(([str(row["seed"])] if row.get("seed") else []) + options)
    return f"{paths.COMMAND} replay " + shlex.join([str(row["seed"]), *options])


def lines_of(row: Entry) -> list[str]:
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
