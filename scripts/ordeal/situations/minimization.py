"""Removes the steps of rounds that a finding does not need. The caller runs the candidates."""

import functools
import itertools
import math
from collections.abc import Callable

from ordeal.situations.composed import END, IDLE, INSTANT

REPETITIONS_MAX, ATTEMPTS_MAX = 6, 3  # of the original round, and of a candidate
EXPECTED = 3  # violations within the attempts of a candidate
REQUIRED_MIN, REQUIRED_MAX = 2, 4  # one may be luck, and a much weaker round would be unreliable


def minimal[Item](items: list[Item], holds: Callable[[list[Item]], bool], singly: bool = False) -> list[Item]:
    """Delta debugging in one pass per size: it removes everything, halves, quarters and so on, beginning at the end."""
    size = 1 if singly else len(items)
    while size and items:
        for end in range(len(items), 0, -size):
            if holds(fewer := items[: max(0, end - size)] + items[end:]):
                items = fewer
        size = size // 2 if size > 5 else int(size > 1)
    return items


def with_fewer_steps(rounds: list[str], fails: Callable[[list[str]], bool]) -> list[str]:
    """Many steps of a round are needed, so halves would be tried in vain."""

    def reduced(before: list[str], ends: bool) -> list[str]:
        steps = [(number, step.strip()) for number, text in enumerate(before) for step in text.split(",")]
        chosen = [at for at, (_, step) in enumerate(steps) if step.startswith(f"{END} ") == ends]
        build = functools.partial(_joined, steps, chosen)
        left = minimal(chosen, lambda fewer: build(fewer) != before and fails(build(fewer)), singly=True)
        return before if left == chosen else build(left)

    return reduced(reduced(rounds, ends=False), ends=True)


def _joined(steps: list[tuple[int, str]], chosen: list[int], left: list[int]) -> list[str]:
    """Also drops the end of a step that was removed, and the repetition of one that no longer ends."""
    rounds: dict[int, list[str]] = {}
    active: set[tuple[int, str]] = set()
    for number, step in (one for at, one in enumerate(steps) if at in left or at not in chosen):
        begin = step.removeprefix(f"{END} ")
        if step.split()[0] in INSTANT or (step != begin) == ((number, begin) in active):
            active ^= {(number, begin)}
            rounds.setdefault(number, []).append(step)
    return [", ".join(one) for one in rounds.values()] or [IDLE]


def minimize(text: str, violations_of: Callable[[str], int], on_failing: Callable[[str], None]) -> None:
    """Reports ever smaller rounds that fail, beginning with this one. The rarer its violations are, the more attempts a candidate gets."""
    counts: list[int] = []
    while sum(counts) < EXPECTED and len(counts) < REPETITIONS_MAX:
        counts.append(violations_of(text))
    if not sum(counts):
        return
    on_failing(text)
    attempts = min(ATTEMPTS_MAX, math.ceil(EXPECTED * len(counts) / sum(counts)))
    required = min(REQUIRED_MAX, max(REQUIRED_MIN, sum(counts) / 2))

    def fails(rounds: list[str]) -> bool:
        if is_shown := any(total >= required for total in itertools.accumulate(map(violations_of, rounds * attempts))):
            on_failing(*rounds)
        return is_shown

    with_fewer_steps([text], fails)
