"""When the generations of the search run: after each pass through the rounds of faults, and usually before the first."""

import threading

from ordeal.situations.search.generation import Stopper
from ordeal.situations.search.search import Search


class GenerationSchedule:
    def __init__(self) -> None:
        self.is_running = False
        self._search: Search | None = None
        self._interval = self._next = 0.0  # as numbers of rounds
        self._first_ended = threading.Event()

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
        self._first_ended.set()

    def await_first(self) -> None:
        """Waits for a generation that precedes the rounds. Beside the first episodes, it would take three times as long."""
        if self.is_due(0):
            self._first_ended.wait()

    def close(self) -> None:
        self._first_ended.set()
