"""Decides whether an input needs an output if only the neighbours of its amount in the warm-up suggest so."""

import itertools
import math
from collections import defaultdict
from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace

from ordeal.app.inputs import Fields
from ordeal.app.logs import Partition
from ordeal.app.recorded.evidence import Evidence, Input

CHANCE_MAX = 0.001  # that the inputs which a filter drops for their amounts are consecutive


def relaxed(evidence: Evidence, amounts: Mapping[int, Collection[int]]) -> Evidence:
    """Returns evidence in which the inputs that may have been filtered need no output. `amounts` are interpolated, by destination."""
    found = {(to, one.id) for to, some in amounts.items() for one in _perhaps_filtered(evidence, to, some)}
    result = replace(evidence, inputs=list(evidence.inputs), perhaps_filtered=sorted(found))
    for (at, one), to in itertools.product(enumerate(evidence.inputs), amounts):
        if (to, one.id) in found:
            result.expect(at, to, (0, one.expected[to][1]))
    return result


def _perhaps_filtered(evidence: Evidence, to: int, amounts: Collection[int]) -> Iterator[Input]:
    """An output is required after all if an equal amount has one, if it was written in a transaction, or if its neighbours lack theirs."""
    poisoned = set(evidence.poisoned)
    required = [
        one for one in evidence.visible_inputs if one.expected[to][0] and not (evidence.before_first_commit(one) or one.id in poisoned)
    ]
    missing = {one.id for one in required if to in evidence.lacking(one)}
    unproven = set(amounts) - {_amount(one) for one in required if one.id not in missing}
    attempted = {n for one in evidence.outputs if one.destination == to and one.outcome in ("aborted", "open") for n in one.ids or ()}
    partitions: dict[Partition, list[Input]] = defaultdict(list)
    for one in sorted(required, key=lambda one: one.places[0]):
        partitions[one.places[0][:2]].append(one)
    for some in partitions.values():
        for run in (list(run) for is_missing, run in itertools.groupby(some, lambda one: one.id in missing) if is_missing):
            if _chance(len(run), len(missing), len(required)) > CHANCE_MAX:
                yield from (one for one in run if _amount(one) in unproven and one.id not in attempted)


def _chance(length: int, missing: int, total: int) -> float:
    """Bounds the chance of so many consecutive missing inputs, if they were spread at random. Consecutive amounts lie far apart."""
    return total * math.prod((missing - at) / (total - at) for at in range(length))


def _amount(one: Input) -> int:
    return Fields.of(one.id, 1).amount
