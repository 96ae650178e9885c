"""Supplies the jobs of a campaign of simulations, which are seeds and the scenarios of a corpus, and tracks what they reach."""

import base64
import dataclasses
import functools
import operator
from collections import Counter, deque
from collections.abc import Iterable, Iterator

from ordeal.campaign.entries import Entry
from ordeal.campaign.jobs import Job
from ordeal.errors import PASS
from ordeal.simulation.jobs import Source

RARE = 2  # a point is rare while at most this many simulations have reached it
CANDIDATES_MAX = 2000


@dataclasses.dataclass
class Candidate:
    source: Source
    points: int  # that were reached while the plan was running


class Search:
    def __init__(self, template: Source, seeds: Iterable[int | None], budget_s: float, corpus: Iterable[str] = ()):
        self.template, self._seeds, self._budget_s = template, seeds, budget_s  # of CPU time
        self._corpus = deque(corpus)
        self._candidates: list[Candidate] = []
        self._more_than = [0] * (RARE + 1)  # the points that more than 0, 1, ... simulations have reached
        self._started = 0
        self._running: dict[str, Source] = {}
        self._spent: Counter[str] = Counter()  # CPU milliseconds by origin
        self.runs: Counter[str] = Counter()

    @property
    def cpu_s(self) -> float:
        return self._spent.total() / 1000

    @property
    def reached(self) -> int:
        return self._more_than[0]

    def jobs(self) -> Iterator[Job]:
        """Each outcome must be passed to learn()."""
        seeds = (dataclasses.replace(self.template, seed=seed) for seed in self._seeds)
        while self.cpu_s < self._budget_s:
            if self._corpus and self._spent["corpus"] <= self._spent["seed"]:
                yield self._start(self.template.with_scenario(self._corpus.popleft(), "corpus"))
            elif source := next(seeds, None):
                yield self._start(source)
            else:
                return

    def learn(self, row: Entry) -> Source | None:
        """Returns the source of a simulation that this search has started."""
        source = self._running.pop(row["job"], None)
        phases = [int.from_bytes(base64.b64decode(text), "little") for text in row.pop("points", ())]  # one bit per point
        self.runs[row["origin"]] += 1
        self._spent[row["origin"]] += row.get("cpu_ms", round(row["took_s"] * 1000))
        fresh, points = functools.reduce(operator.or_, phases, 0), phases[1] if len(phases) > 2 else 0
        for level, known in enumerate(self._more_than):
            self._more_than[level], fresh = known | fresh, known & fresh
        wanted = self._rare()
        if source and row["exit"] == PASS and points & wanted:
            self._candidates.append(Candidate(source, points))
        if len(self._candidates) > CANDIDATES_MAX:
            self._candidates = [one for one in self._candidates if one.points & wanted][-CANDIDATES_MAX // 2 :]
        return source

    def worth_saving(self) -> list[Source]:
        """Returns the simulations that have a rare point which no other returned one has."""
        rare, sources = self._rare(), []
        for one in sorted(self._candidates, key=lambda one: -(one.points & rare).bit_count()):
            if one.points & rare:
                sources.append(one.source)
                rare &= ~one.points
        return sources

    def _start(self, source: Source) -> Job:
        self._started += 1
        job = source.sometimes_twice(self._started if source.seed is None else source.seed).job()
        self._running[job.key] = source
        return job

    def _rare(self) -> int:
        return self.reached & ~self._more_than[RARE]
