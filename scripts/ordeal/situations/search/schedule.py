"""When the generations of the search run: after each pass through the rounds of faults, and usually before the first."""

from ordeal.situations.search.generation import Stopper
from ordeal.situations.search.search import Search


class GenerationSchedule:
    def __init__(self) -> None:
        self.is_running = False
        self._search: Search | None = None
        self._interval = self._next = 0.0  # as numbers of rounds

    def start(self, search: Search, interval: float, searches_first: bool) -> None:
        if search.has_cases():
            self._search, self._interval, self._next = search, interval, 0 if searches_first else interval

    def is_due(self, rounds_ended: int) -> bool:
        return self._search is not None and rounds_ended >= self._next

    def run(self, rounds_ended: int, stopped: Stopper) -> None:
        assert self._search
        self.is_running = True
        self._search.run_generation(stopped)
        self.is_running, self._next = False, rounds_ended + self._interval
