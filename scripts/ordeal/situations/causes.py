"""Finds the choices that an episode's violation needs, by repeating the episode without each of them."""

import contextlib
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from ordeal.situations import choices
from ordeal.situations.choices import Choices
from ordeal.situations.episode import QUIET, Episode
from ordeal.situations.outcomes import NoRace, NotReached, Unserved, Violation

FAILOVER = "failover"  # the dimension of an episode's variation
PASSED = "passed"


class Form(NamedTuple):
    """Everything that differs between the episodes of a situation, besides their seeds."""

    variation: str
    transaction_version: int
    choices: Choices
    disturbed_request: int = 0

    def dimensions(self) -> list[str]:
        return [*choices.unusual(self.choices), *([] if self.variation == QUIET else [FAILOVER])]

    def with_only(self, dimensions: Sequence[str]) -> Form:
        left = {name: value for name, value in self.choices.items() if name in dimensions}
        return self._replace(variation=self.variation if FAILOVER in dimensions else QUIET, choices=left)

    def phrases(self) -> list[str]:
        return [*choices.phrases(self.choices), *([] if self.variation == QUIET else ["after a failover"])]


def needs_of(
    violated: str, form: Form, episode_of: Callable[[Form], Episode], work: Callable[[Episode], None], limit_s: float
) -> list[str]:
    """The repetitions run beside faults, so a choice counts only if the episode has passed without it twice, and has failed with it."""
    deadline = time.monotonic() + limit_s

    def outcome(dimensions: Sequence[str]) -> str:
        with contextlib.closing(episode_of(form.with_only(dimensions))) as episode:
            episode.is_cancelled = lambda: time.monotonic() > deadline
            try:
                with episode.expecting_fields():
                    work(episode)
            except Violation as violation:
                return violation.property
            except Unserved as reason:
                return reason.violated
            except NotReached as reason:
                return PASSED if isinstance(reason, NoRace) else ""
        return PASSED

    def without_each(dimensions: Sequence[str]) -> list[list[str]]:
        return [[other for other in dimensions if other != name] for name in dimensions]

    if not (dimensions := form.dimensions()):
        return []
    with ThreadPoolExecutor(len(dimensions) + 1) as pool:
        needed = [name for name, found in zip(dimensions, pool.map(outcome, without_each(dimensions))) if found == PASSED]
        if not needed:
            return []
        with_all, *without = pool.map(outcome, [needed, *without_each(needed)])
    return form.with_only(needed).phrases() if with_all == violated and set(without) == {PASSED} else []
