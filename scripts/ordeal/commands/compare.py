"""`ordeal compare`: alternates trials of two sides until it is clear whether they differ."""

import argparse

from ordeal.cli import Parser
from ordeal.compare import campaign
from ordeal.terminal import Terminal


def parser() -> Parser:
    p = Parser(
        "compare",
        "Find out whether B fixes a bug of A or introduces one. Trials of both alternate with the same seeds until the difference is "
        "statistically clear, a difference is ruled out, or the budget is spent. Every option of `ordeal run` is accepted and applies "
        "to both sides.\nThe exit code suits `git bisect run`: 0 if B violated no guarantee, 1 if it did, and 125 if it could not be "
        "tested.",
        "  ./ordeal compare 4.3.1 4.4.0 --plan kills\n"
        "  ./ordeal compare 4.4.0 ./patched-kafka --case runs/latest\n"
        "  ./ordeal compare 4.4.0 '4.4.0 core/build/classes/scala/main' --case runs/latest\n"
        "  ./ordeal compare default unclean.leader.election.enable=true --promise durable\n"
        "  ./ordeal compare 'app:python old.py' 'app:python new.py' --promise exactly-once",
    )
    p.add_argument(
        "a",
        metavar="A",
        help="the baseline: a Kafka version or directory, a patch for it, a binary of Ordeal's broker, a target, a client, KEY=VALUE, "
        "app:COMMAND, options of `ordeal run` in quotes, or default",
    )
    p.add_argument("b", metavar="B", help="the candidate, in the same forms")
    campaign.add_options(p)
    return p


@campaign.failures_as_untestable()
def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    trials = campaign.Campaign("compare", [arguments.a, arguments.b], arguments, terminal)
    a, b = trials.series(arguments.a, "a"), trials.series(arguments.b, "b")
    with trials.runner:
        found = trials.simulate(a, b) or trials.describe(trials.compare(a, b), a, b)
    return trials.conclude(found)
