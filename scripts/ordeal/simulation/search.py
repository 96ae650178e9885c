"""A search that follows up on rare events. Besides new seeds, it runs futures of the simulations that reached rare points.

A future repeats its past up to the moment at which a broker reached such a point, and then has new faults aimed at that broker.
"""

import functools
import random
from collections import Counter, deque
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

from ordeal.errors import PASS
from ordeal.simulation import jobs, simulator
from ordeal.simulation.jobs import Futures, Result, Source
from ordeal.workers import Workers

RARE = 2  # a point is rare while at most this many simulations have reached it
SEEDS_FIRST = 20  # before that, almost every point is rare
FUTURES_EACH, POINTS_EACH = 6, 12
CANDIDATES_MAX = 2000
TWICE_IN = 20


@dataclass(frozen=True)
class Strategy:
    futures: float = 0.25  # their share of the CPU time
    targets: int = 0  # if any, futures are aimed only at these points
    limit_s: float = simulator.WORLD_LIMIT_S


@dataclass
class Candidate:
    result: Result
    followed: int = 0


def members(points: int) -> list[int]:
    return [at for at, bit in enumerate(reversed(f"{points:b}")) if bit == "1"]


class Search:
    def __init__(self, options: list[str], seeds: Iterable[int], strategy: Strategy, corpus: Iterable[str] = ()):
        self._options, self._seeds, self._strategy = options, iter(seeds), strategy
        self._mutations = jobs.mutations_in(options)
        self._corpus, self._futures = deque(corpus), deque[str]()
        self._candidates: list[Candidate] = []
        self._more_than = [0] * (RARE + 1)  # the points that more than 0, 1, ... simulations have reached
        self._futures_made = 0
        self._runs: Counter[str] = Counter()
        self._spent: Counter[str] = Counter()  # CPU milliseconds by origin
        self._exhausted = False
        self.marks: Counter[str] = Counter()

    @property
    def cpu_s(self) -> float:
        return self._spent.total() / 1000

    @property
    def reached(self) -> int:
        return self._more_than[0]

    def run(self, workers: Workers, is_over: Callable[[], bool], on_wait: Callable[[], None] = lambda: None) -> Iterator[Result]:
        """Yields each simulation, until `is_over` or until the seeds are used up."""
        for result in workers.results(lambda: None if is_over() else self._next_job(), on_wait):
            if isinstance(result, Futures):
                self._futures += result.scenarios
                self._spent["future"] += round(result.cpu_s * 1000)
            else:
                self._learn(result)
                yield result

    def worth_saving(self) -> list[Source]:
        """Returns the simulations that have a rare point which no other returned one has."""
        rare, sources = self._rare(), []
        for result in sorted((one.result for one in self._candidates), key=lambda one: -(one.under_faults & rare).bit_count()):
            if result.under_faults & rare:
                sources.append(result.source)
                rare &= ~result.under_faults
        return sources

    def _next_job(self) -> Callable[[], Result | Futures] | None:
        if self._futures:
            return self._simulation(Source(self._mutations, scenario=self._futures.popleft(), origin="future"))
        if self._corpus and self._spent["corpus"] <= self._spent["seed"]:
            return self._simulation(Source(self._mutations, scenario=self._corpus.popleft(), origin="corpus"))
        if self._is_future_due() and (job := self._follow()):
            return job
        seed = next(self._seeds, None)
        self._exhausted = seed is None
        return None if seed is None else self._simulation(Source(tuple(self._options), seed))

    def _simulation(self, source: Source) -> Callable[[], Result]:
        self._runs[source.origin] += 1
        twice = ["--twice"] * (self._runs.total() % TWICE_IN == 0)
        return functools.partial(jobs.simulate, source, self._strategy.futures > 0, self._strategy.limit_s, *twice)

    def _is_future_due(self) -> bool:
        is_informed = self._strategy.targets or self._runs.total() >= SEEDS_FIRST
        return bool(is_informed) and not self._exhausted and self._spent["future"] < self._strategy.futures * self._spent.total()

    def _rare(self) -> int:
        return self.reached & ~self._more_than[RARE]

    def _follow(self) -> Callable[[], Futures] | None:
        rare, targets = self._rare(), self._strategy.targets

        def points_of(one: Candidate) -> int:
            reached = one.result.under_faults
            return (reached & targets & rare or reached & targets) if targets else reached & rare

        def promise(one: Candidate) -> float:
            own = points_of(one)
            return (own.bit_count() * (8 if own & rare else 1)) ** 0.5 / (1 + one.followed) ** 2 / max(100, one.result.row["cpu_ms"])

        best = max(self._candidates, key=promise, default=None)
        if best is None or not (points := members(points_of(best))):
            return None
        best.followed += 1
        self._futures_made += FUTURES_EACH
        chosen = random.Random(self._futures_made).sample(points, min(len(points), POINTS_EACH))
        return functools.partial(jobs.futures_of, best.result, chosen, self._futures_made, FUTURES_EACH)

    def _learn(self, result: Result) -> None:
        self._spent[result.source.origin] += result.row.get("cpu_ms", 0)
        self.marks.update(result.marks)
        fresh = result.reached
        for level, known in enumerate(self._more_than):
            self._more_than[level], fresh = known | fresh, known & fresh
        wanted = self._rare() | self._strategy.targets
        if result.row["exit"] == PASS and result.under_faults & wanted:
            self._candidates.append(Candidate(result))
        if len(self._candidates) > CANDIDATES_MAX:
            self._candidates = [one for one in self._candidates if one.result.under_faults & wanted][-CANDIDATES_MAX // 2 :]
