"""Supplies the jobs of a campaign of simulations: seeds, the scenarios of a corpus, and futures.

A future repeats a simulation up to about the moment at which a broker reached some point, and has new faults before or after it.
"""

import base64
import dataclasses
import functools
import math
import operator
import random
from collections import Counter, deque
from collections.abc import Iterable, Iterator

from ordeal.campaign.documents import Row
from ordeal.campaign.jobs import Job
from ordeal.errors import PASS
from ordeal.simulation.jobs import Source

RARE = 2  # a point is rare while at most this many simulations have reached it
SEEDS_FIRST = 20  # before that, almost every point is rare
FUTURES_EACH, POINTS_EACH = 6, 12
CANDIDATES_MAX = 2000
TWICE_IN = 20


@dataclasses.dataclass(frozen=True)
class Strategy:
    budget_s: float = math.inf  # of CPU time
    futures: float = 0  # their share of it
    targets: int = 0  # if any, futures are aimed only at these points, of which each is one bit
    follows_mutation: bool = False  # they are aimed at the branch of a known bug


@dataclasses.dataclass
class Candidate:
    source: Source
    points: int  # that were reached while the plan was running, so that faults can be aimed at them
    cpu_ms: int
    followed: int = 0


def members(points: int) -> list[int]:
    return [at for at, bit in enumerate(reversed(f"{points:b}")) if bit == "1"]


def points_of(row: Row) -> list[int]:
    """Removes the points from the outcome, and returns those of each phase."""
    return [int.from_bytes(base64.b64decode(text), "little") for text in row.pop("points", ())]


class Search:
    def __init__(self, template: Source, seeds: Iterable[int | None], strategy: Strategy, corpus: Iterable[str] = ()):
        self.template, self._seeds, self._strategy = template, seeds, strategy
        self._corpus, self._futures = deque(corpus), deque[str]()
        self._candidates: list[Candidate] = []
        self._more_than = [0] * (RARE + 1)  # the points that more than 0, 1, ... simulations have reached
        self._started = self._futures_made = 0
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
        while self.cpu_s < self._strategy.budget_s:
            if self._futures:
                yield self._start(self.template.with_scenario(self._futures.popleft(), "future"))
            elif self._corpus and self._spent["corpus"] <= self._spent["seed"]:
                yield self._start(self.template.with_scenario(self._corpus.popleft(), "corpus"))
            elif self._spent["future"] < self._strategy.futures * self._spent.total() and (job := self._follow()):
                yield job
            elif source := next(seeds, None):
                yield self._start(source)
            else:
                return

    def learn(self, row: Row) -> Source | None:
        """Returns the source of a simulation that this search has started."""
        if "futures" in row:
            self._futures += row["futures"]
            return None
        source, phases = self._running.pop(row["job"], None), points_of(row)
        self.runs[row["origin"]] += 1
        self._spent[row["origin"]] += row.get("cpu_ms", round(row["took_s"] * 1000))
        fresh, points = functools.reduce(operator.or_, phases, 0), phases[1] if len(phases) > 2 else 0
        for level, known in enumerate(self._more_than):
            self._more_than[level], fresh = known | fresh, known & fresh
        wanted = self._rare() | self._strategy.targets
        is_mutated = self._strategy.follows_mutation and any(row.get("mutations_ran", {}).values())
        if source and row["exit"] == PASS and (points & wanted or is_mutated):
            self._candidates.append(Candidate(source, points, row["cpu_ms"]))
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
        is_repeated = (self._started if source.seed is None else source.seed) % TWICE_IN == 0
        job = dataclasses.replace(source, flags=[*source.flags, *["--twice"] * is_repeated]).job()
        self._running[job.key] = source
        return job

    def _rare(self) -> int:
        return self.reached & ~self._more_than[RARE]

    def _follow(self) -> Job | None:
        rare, targets, of_mutation = self._rare(), self._strategy.targets, self._strategy.follows_mutation
        if not (targets or of_mutation or self._started >= SEEDS_FIRST):
            return None

        def aim_of(one: Candidate) -> int:
            return 1 if of_mutation else (one.points & targets & rare or one.points & targets) if targets else one.points & rare

        def promise(one: Candidate) -> float:
            own = aim_of(one)
            return (own.bit_count() * (8 if own & rare else 1)) ** 0.5 / (1 + one.followed) ** 2 / max(100, one.cpu_ms)

        best = max(self._candidates, key=promise, default=None)
        if best is None or not (points := members(aim_of(best))):
            return None
        best.followed += 1
        self._futures_made += FUTURES_EACH
        self._spent["future"] += best.cpu_ms  # finding the moments takes about as long as the past itself
        chosen = random.Random(self._futures_made).sample(points, min(len(points), POINTS_EACH))
        aim = ["--follow-mutation"] if of_mutation else [word for point in chosen for word in ("--follow", str(point))]
        return Job("", 0, functools.partial(best.source.futures, aim, self._futures_made, FUTURES_EACH))
