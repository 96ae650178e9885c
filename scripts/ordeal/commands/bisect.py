"""`ordeal bisect`: finds the first Kafka release or build that changes the verdict."""

import argparse

from ordeal.cli import Parser
from ordeal.compare import bisection, campaign
from ordeal.compare.comparison import UNTESTABLE
from ordeal.compare.series import Series
from ordeal.errors import PASS, usage
from ordeal.runs import attempt
from ordeal.targets.kafka import kafka_releases
from ordeal.terminal import Terminal


def parser() -> Parser:
    p = Parser(
        "bisect",
        "Find the first Kafka release or build that changes the verdict. The two ends are compared as by `ordeal compare`, and a binary "
        "search follows if they differ. Every option of `ordeal run` is accepted.\nThe exit code is 0 if the change was located, and "
        "otherwise 125.",
        "  ./ordeal bisect 4.0.0..4.4.0 --scenario bug.yaml\n  ./ordeal bisect builds/1 builds/2 builds/3 --plan kills",
    )
    p.add_argument("range", nargs="+", metavar="V1..V2|SIDE", help="a range of Kafka releases, or sides of `ordeal compare` in order")
    campaign.add_options(p)
    return p


@campaign.failures_as_untestable()
def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    sides = _sides(arguments.range)
    trials = campaign.Campaign("bisect", sides, arguments, terminal)
    with trials.runner:
        return _bisect(sides, trials, terminal)


def _bisect(sides: list[str], trials: campaign.Campaign, terminal: Terminal) -> int:
    def series(side: str) -> Series:
        return trials.series(side, str(sides.index(side) + 1))

    def is_new(side: str) -> bool | None:
        error = attempt(lambda: trials.make_ready(side))[1]
        decided = None if error else ends.is_new(series(side), trials.seeds(old, series(side), new))
        if decided is None:
            terminal.phase("bisect", f"{side} is skipped: {error or 'its trials did not decide'}")
        else:
            terminal.phase("bisect", f"{side} behaves like {(new if decided else old).title}")
        return decided

    old, new = series(sides[0]), series(sides[-1])
    ends = bisection.Ends(old, new, trials.compare(old, new))
    if not ends.comparison.difference():
        return trials.conclude(trials.describe(ends.comparison, old, new) | {"exit": UNTESTABLE, "first": []})
    before, after = bisection.narrow(sides, is_new)
    last = trials.compare(series(before), series(after))
    found = trials.describe(last, series(before), series(after))
    first = sides[sides.index(before) + 1 : sides.index(after) + 1] if last.difference() else []
    if first:
        found["conclusion"] = f"The verdict changes with {' or '.join(first)}. {found['conclusion']}"
        found["sentence"] = f"the verdict changes with {' or '.join(first)}: {found['sentence']}"
    return trials.conclude(found | {"exit": PASS if len(first) == 1 else UNTESTABLE, "first": first})


def _sides(given: list[str]) -> list[str]:
    if len(set(given)) < len(given):
        raise usage("a side is given twice")
    if len(given) > 1:
        return given
    oldest, separator, newest = given[0].partition("..")
    if not separator:
        raise usage(f"{given[0]} is not a range", "write two Kafka versions as in 4.0.0..4.4.0, or list several sides")
    return kafka_releases.between(oldest, newest)
