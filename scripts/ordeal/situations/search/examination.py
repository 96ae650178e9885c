"""Repeats a failed case, and reduces it to the steps and choices that it needs."""

import functools
import math
from collections.abc import Sequence

from ordeal.situations.outcomes import NotReached
from ordeal.situations.search.cases import Case, Step
from ordeal.situations.search.generation import Generation
from ordeal.situations.search.player import Failure

Part = Step | str  # a step of a case, or the dimension of a choice
REPETITIONS, REQUIRED, CONTROLS = 6, 2, 2
CANDIDATES = 12  # in a pass, while that many remove something
CONFIRMATION_S, REDUCTION_S = 25, 20  # at most
FOREIGN_REDUCTION_S = 6  # another broker's trial has more findings to get to
MISMATCH_TIMEOUT_S = 0.3  # once the failure is confirmed, a read that is only late can at worst make its case less exact


class Inconclusive(Exception):
    """Too few repetitions were completed."""


class Examination:
    def __init__(self, generation: Generation, failure: Failure):
        self.failure, self._generation = failure, generation

    def confirm(self) -> bool:
        """A failure is real if it recurs, and if the mere time of its disturbances does not change the expected responses.

        The elections of other clients can make two runs differ, through a read from a deposed leader, but not several times in the same
        way. Time alone can, as when a session expires, so the plain run is repeated with pauses.
        """
        self._generation.allow(CONFIRMATION_S)
        self._generation.mismatch_timeout_s = None
        outcomes = self._generation.compare([self.failure.case] * REPETITIONS, self.failure.is_plain)
        if sum(not isinstance(outcome, NotReached) for outcome in outcomes) < REQUIRED:
            raise Inconclusive(next(str(outcome) for outcome in outcomes if isinstance(outcome, NotReached)))
        same = [one for one in outcomes if isinstance(one, Failure) and self._is_same(one) and one.expected == self.failure.expected]
        if len(same) < REQUIRED or not self._is_independent_of_time(same[0]):
            return False
        self.failure = same[0]
        return True

    def _is_independent_of_time(self, failure: Failure) -> bool:
        if not failure.expected:
            return True
        self._generation.allow(CONFIRMATION_S)
        controls = [self._generation.plain(failure.case) for _ in range(CONTROLS)]
        outcomes = self._generation.play({one: functools.partial(one.play_plainly, failure.durations) for one in controls})
        if all(isinstance(outcome, NotReached) for outcome in outcomes.values()):
            raise Inconclusive(str(outcomes[controls[0]]))
        return any(one.run.views[: len(failure.expected)] == failure.expected for one in controls)

    def reduce(self) -> None:
        """Each pass tries all removals side by side: first of each kind of step, and then of ever shorter sequences of steps."""
        self._generation.allow(FOREIGN_REDUCTION_S if self._generation.cluster.is_foreign else REDUCTION_S)
        self._generation.mismatch_timeout_s = MISMATCH_TIMEOUT_S * self._generation.cluster.time_scale
        steps = self.failure.case.steps[:-1]
        by_verb = [[step for step in steps if step.verb == verb] for verb in dict.fromkeys(step.verb for step in steps)]
        self._remove_some([*by_verb, *([name] for name in self.failure.case.shape)])
        length = len(steps)
        while True:
            steps = self.failure.case.steps[:-1]
            length = min(length, math.ceil(len(steps) / CANDIDATES)) or 1
            sequences = [steps[first : first + length] for first in range(0, len(steps), length)]
            if not self._remove_some([*sequences, *([name] for name in self.failure.case.shape)]):
                if length == 1:
                    return
                length //= 2

    def _remove_some(self, groups: Sequence[Sequence[Part]]) -> bool:
        """Returns whether a group could be removed, so that another pass may remove more."""
        case = self.failure.case
        removable = [group for group, fails in zip(groups, self._try([_without(case, group) for group in groups])) if fails]
        together = [[part for group in removable[:count] for part in group] for count in range(2, len(removable) + 1)]
        self._try([_without(case, parts) for parts in together])
        return bool(removable)

    def _try(self, cases: Sequence[Case]) -> list[bool]:
        """Returns which of the cases fail in the same way, and keeps the smallest of them."""
        if self._generation.is_over():
            return []
        outcomes = self._generation.compare(cases, self.failure.is_plain)
        same = [one if isinstance(one, Failure) and self._is_same(one) else None for one in outcomes]
        self.failure = min([self.failure, *filter(None, same)], key=lambda one: len(one.case.steps) + len(one.case.shape))
        return list(map(bool, same))

    def _is_same(self, failure: Failure) -> bool:
        return (failure.place, failure.is_plain) == (self.failure.place, self.failure.is_plain)


def _without(case: Case, parts: Sequence[Part]) -> Case:
    shape = {name: value for name, value in case.shape.items() if name not in parts}
    return case._replace(steps=tuple(step for step in case.steps if step not in parts), shape=shape)
