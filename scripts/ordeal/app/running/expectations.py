"""Learns from the warm-up how the number of outputs follows from the content of an input, as it does for a filter."""

import itertools
import statistics
from collections import Counter
from collections.abc import Mapping
from typing import NamedTuple

from ordeal.app import inputs
from ordeal.app.declared.declaration import App
from ordeal.app.recorded.evidence import Evidence, Input
from ordeal.app.recorded.values import AGREEMENTS_MIN

SAMPLE = 2 * inputs.AMOUNTS  # so that every amount is repeated
RANGES_MAX = 5


class Rule(NamedTuple):
    basis: str
    counts: list[int | tuple[int, int]]  # by the remainder of an input's serial number; a pair has the bounds
    interpolated: frozenset[int] = frozenset()  # the amounts that the warm-up did not have

    @property
    def expression(self) -> str:
        return f"{self.counts}[serial_of(id) % {len(self.counts)}]"

    def description(self, topic: str) -> str:
        known = Counter(each for each in self.counts if isinstance(each, int))
        shares = [f"{many / len(self.counts):.1%} have {each}" for each, many in sorted(known.items())]
        if known.total() < len(self.counts):
            shares.append("and the rest was not seen")
        return f"an input's {self.basis} decides how many outputs it has in {topic} (without faults, {', '.join(shares)})"


def learn(app: App, counts: Mapping[int, int], is_last_chance: bool) -> Rule | None:
    """`counts` are the numbers of outputs, by input id. The content of the inputs repeats, and each repetition can refute a rule."""
    if len(counts) < (1 if is_last_chance else SAMPLE):
        return None
    samples = ((values.size, "record in the sample") for values in map(app.values_of, app.inputs) if values)
    common = Counter(counts.values()).most_common(1)[0][0]
    for period, basis in sorted([(len(app.inputs), "topic"), (app.keys, "key"), (inputs.AMOUNTS, "amount"), *samples]):
        table: dict[int, int] = {}
        if any(table.setdefault(inputs.serial_of(number) % period, many) != many for number, many in counts.items()):
            continue
        agreements = sum(many != common for many in counts.values()) - sum(many != common for many in table.values())
        if len(table) == period and agreements >= AGREEMENTS_MIN:
            return Rule(basis, [table[remainder] for remainder in range(period)])
    return _of_ranges(counts, common) if is_last_chance else None


def _of_ranges(counts: Mapping[int, int], common: int) -> Rule | None:
    """A slow application sees few repetitions. But in the order of the amounts, each input can refute a threshold."""
    seen = sorted({(inputs.Fields.of(number, 1).amount, many) for number, many in counts.items()})
    ranges = [(many, [amount for amount, _ in some]) for many, some in itertools.groupby(seen, lambda pair: pair[1])]
    agreements = sum(len(amounts) - 1 for many, amounts in ranges if many != common)
    if len(dict(seen)) < len(seen) or len(ranges) > RANGES_MAX or agreements < AGREEMENTS_MIN:
        return None
    known = {amount: many for many, amounts in ranges for amount in range(amounts[0], amounts[-1] + 1)}
    amounts = (inputs.Fields.of(inputs.make_id(serial), 1).amount for serial in range(inputs.AMOUNTS))
    interpolated = frozenset(known.keys() - dict(seen).keys())
    return Rule("amount", [known.get(amount, (0, max(known.values()))) for amount in amounts], interpolated)


def without_startup(evidence: Evidence, sample: list[Input], destinations: list[int], size_min: int) -> list[Input]:
    """Leaves out the inputs that a start at the end of the log has skipped, or that a rebalance has repeated, if enough remain."""
    remaining = sample
    for to in destinations:
        if any(evidence.before_first_commit(one) and not evidence.count(one, to) for one in remaining):
            remaining = [one for one in remaining if not evidence.before_first_commit(one)]
        usual = statistics.mode([evidence.count(one, to) for one in remaining if evidence.count(one, to)] or [1])
        remaining = [one for one in remaining if evidence.count(one, to) <= usual or not _has_moved(evidence, one, to)]
    return remaining if len(remaining) >= size_min else sample


def _has_moved(evidence: Evidence, one: Input, to: int) -> bool:
    outputs = evidence.visible_outputs[to, one.id]
    until_ms = max(output.time_ms for output in outputs)
    return len({output.producer for output in outputs}) > 1 or any(one.time_ms < at <= until_ms for at in evidence.rebalances_ms)
