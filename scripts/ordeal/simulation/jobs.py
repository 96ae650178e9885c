"""One simulation as a unit of work. It runs on any worker, so it carries its scenario or plan."""

import contextlib
import dataclasses
import hashlib
import itertools
import json
import os
import subprocess
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import cast

from ordeal.campaign.entries import Entry
from ordeal.campaign.jobs import Job, Site
from ordeal.errors import HARNESS, USAGE, OrdealError
from ordeal.simulation import simulator

TWICE_IN = 20  # one in so many simulations is repeated, to check that it is deterministic


@dataclasses.dataclass(frozen=True)
class Source:
    """What defines a simulation: a seed with the options of the command, or a scenario with its mutations."""

    options: Sequence[str]
    seed: int | None = None
    scenario: str = ""
    origin: str = "seed"  # or corpus
    flags: Sequence[str] = ()  # those that do not change the simulation
    limit_s: float = simulator.WORLD_LIMIT_S
    command: Sequence[str] = ()  # of another build of the simulator
    files: dict[str, bytes] = dataclasses.field(default_factory=dict)  # that the options name

    def with_files(self) -> Source:
        named = (name for flag, name in itertools.pairwise(self.options) if flag in ("--plan", "--scenario") and os.path.isfile(name))
        return dataclasses.replace(self, files={name: Path(name).read_bytes() for name in named})

    @property
    def mutations(self) -> list[str]:
        return [word for pair in itertools.pairwise(self.options) if pair[0] == "--mutate" for word in pair]

    def sometimes_twice(self, number: int) -> Source:
        return dataclasses.replace(self, flags=[*self.flags, "--twice"]) if number % TWICE_IN == 0 else self

    def with_scenario(self, text: str, origin: str) -> Source:
        return dataclasses.replace(self, options=self.mutations, seed=None, scenario=text, origin=origin, files={})

    def job(self) -> Job:
        name = hashlib.sha256(self.scenario.encode()).hexdigest()[:16] if self.scenario else self.seed
        return Job(f"{self.origin}-{name}", self.seed or 0, self.simulate)

    @contextlib.contextmanager
    def _arguments(self) -> Iterator[tuple[list[str], Path]]:
        """Also yields the path for an output file."""
        with tempfile.TemporaryDirectory(prefix="ordeal-sim-") as scratch:
            words = [*(["--seed", str(self.seed)] if self.seed is not None else []), *self.options]
            for name, content in self.files.items():
                if not os.path.isfile(name) or Path(name).read_bytes() != content:
                    (copy := Path(scratch, Path(name).name)).write_bytes(content)
                    words[words.index(name)] = str(copy)
            if self.scenario:
                Path(scratch, "scenario.yaml").write_text(self.scenario, encoding="utf-8")
                words[:0] = ["--scenario", f"{scratch}/scenario.yaml"]
            yield words, Path(scratch, ".output")

    def as_scenario(self) -> str:
        if self.scenario:
            return self.scenario
        with self._arguments() as (words, _):
            done = simulator.run(["--show-world", *words], command=self.command)
        if done.returncode != 0:
            raise OrdealError(f"the scenario of seed {self.seed} cannot be generated", detail=done.stderr)
        return done.stdout

    def simulate(self, site: Site | None = None) -> Entry:
        """A simulation that does not pass is stored at the site."""
        with self._arguments() as (words, marks):
            words += ["--marks", str(marks), *self.flags, *(["--out", str(site.out)] if site else [])]
            try:
                row = cast("Entry", simulator.world(words, self.limit_s, self.command))
            except OrdealError as error:
                if error.code == USAGE and not self.scenario:
                    raise
                row = {"exit": HARNESS, "sentence": error.message, "said": error.detail, "violations": []}
                if site and self.scenario:  # there is no seed to repeat it with
                    row["folder"] = tempfile.mkdtemp(prefix=f"{self.origin}-", dir=site.out)
                    Path(row["folder"], "scenario.yaml").write_text(self.scenario, encoding="utf-8")
            if row["exit"] == HARNESS and row.get("outcome") != "harness":  # a second run may have differed
                row |= {"outcome": "harness", "sentence": row["said"].partition("\n")[0] if "digest" in row else row["sentence"]}
            return row | {"origin": self.origin, "marks": json.loads(marks.read_text()) if marks.is_file() else {}}

    def shrink(self, given: Path, small: Path, budget_s: float) -> subprocess.CompletedProcess[str]:
        """The exit code is 0 if it has written a scenario that fails in the same way."""
        words = ["--shrink", str(given), "--out", str(small), "--budget", f"{budget_s:g}s", *self.mutations]
        return simulator.run([*words, "--json"], 2 * budget_s + self.limit_s)
