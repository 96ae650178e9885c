"""What the terminal shows while a comparison runs: one line per pair of trials."""

import time

from ordeal.compare.comparison import Comparison, Outcome, why_excluded
from ordeal.terminal import Terminal, count, seconds


class LiveOnly(Terminal):
    """Shows the progress of a trial on a terminal, and of its lines only each warning, once. Its report has the rest."""

    def __init__(self, terminal: Terminal):
        super().__init__(terminal.stream)
        self._terminal, self._warnings = terminal, set[str]()

    def line(self, text: str = "") -> None:
        self.clear()

    def warning(self, text: str) -> None:
        if text not in self._warnings:
            self._warnings.add(text)
            self.clear()
            self._terminal.warning(text)


class Pairs:
    def __init__(self, comparison: Comparison, trials_max: int):
        self._comparison, self._trials_max, self._began = comparison, trials_max, time.monotonic()

    def line_of_last(self) -> str:
        pairs = self._comparison.pairs
        a, b = pairs[-1]
        parts = [f"seed {a.seed}", f"A {_word(a)}", f"B {_word(b)}"]
        if why := why_excluded((a, b)):
            parts.append(f"not counted: {why}")
        if left := pairs_left(self._comparison, self._trials_max):
            parts.append(f"about {count(left, 'more pair')}, {seconds(left * (time.monotonic() - self._began) / len(pairs))}")
        return " · ".join(parts)


def _word(outcome: Outcome) -> str:
    if outcome.violated:
        return f"FAIL {', '.join(sorted(outcome.violated))}"
    return "UNKNOWN" if outcome.excluded else "PASS"


def pairs_left(comparison: Comparison, trials_max: int) -> int:
    """Estimates the remaining pairs by assuming that the outcomes so far repeat."""
    future = Comparison(comparison.resolution, list(comparison.pairs))
    while not future.finished and len(future.pairs) < trials_max:
        future.pairs.append(comparison.pairs[len(future.pairs) % len(comparison.pairs)])
    return len(future.pairs) - len(comparison.pairs)
