"""Lists what a program is judged by: one record for each property, with its check, its story and the promises that include it."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from ordeal.app import atomicity, checks, coverage
from ordeal.app.checks import Finding
from ordeal.app.declaration import PROMISES
from ordeal.app.evidence import Evidence
from ordeal.app.stories import Stories, Story

AREA = {"title": "Your program", "says": "each input has its outputs, as often as was promised"}


@dataclass(frozen=True)
class Property:
    name: str
    title: str
    says: str
    broken: str  # follows a number of inputs
    promises: tuple[str, ...]
    check: Callable[[Evidence], Iterable[Finding]]
    tell: Callable[[Stories, Finding], Story]
    doubts: Callable[[Evidence], list[str]] = lambda _: []  # why a violation could have gone unnoticed
    absent: Callable[[Evidence], str] = lambda _: ""  # why there is nothing to check


def _commits_first(evidence: Evidence) -> bool:
    return evidence.promise == "at-most-once"


LOST = Property(
    "app-lost-input",
    "every input has its output",
    "No input that the group counts as done lacks an output.",
    "lost",
    ("exactly-once", "effectively-once", "at-least-once"),
    checks.lost,
    Stories.lost,
    coverage.doubts_of_loss,
)
DOUBLED = Property(
    "app-doubled-output",
    "no input has more outputs than it should",
    "A reader of committed records gets each output once.",
    "with doubled outputs",
    ("exactly-once", "at-most-once"),
    checks.doubled,
    Stories.doubled,
    lambda evidence: coverage.doubts_of_duplicates(evidence, in_sink=False),
    coverage.no_topic,
)
DOUBLED_IN_SINK = Property(
    "app-doubled-in-sink",
    "the sink keeps no input twice",
    "After the program's own deduplication each output is there once.",
    "kept twice in the sink",
    ("exactly-once", "effectively-once", "at-most-once"),
    checks.doubled_in_sink,
    Stories.doubled_in_sink,
    lambda evidence: coverage.doubts_of_duplicates(evidence, in_sink=True),
    coverage.no_sink,
)
WITHOUT_COMMIT = Property(
    "app-output-without-commit",
    "outputs and their offsets are committed together",
    "One transaction holds an output and the offset of its input.",
    "with outputs that were not committed with their offsets",
    ("exactly-once",),
    atomicity.without_commit,
    Stories.without_commit,
    lambda evidence: atomicity.doubts(evidence) + coverage.doubts_of_naming(evidence),
)
OF_ABORTED = Property(
    "app-aborted-input",
    "no aborted input is processed",
    "What an aborted transaction wrote to the input topic has no output.",
    "processed although aborted",
    ("exactly-once",),
    checks.of_aborted,
    Stories.of_aborted,
    coverage.doubts_of_aborted,
    coverage.no_aborted_inputs,
)
REORDERED = Property(
    "app-key-order",
    "outputs keep the order of their key",
    "Within a partition, outputs of one input key follow the order of their inputs.",
    "out of order within their key",
    PROMISES,
    lambda evidence: checks.reordered(evidence, _commits_first(evidence)),
    Stories.reordered,
    lambda evidence: coverage.doubts_of_order(evidence, _commits_first(evidence)),
    coverage.no_order,
)
AHEAD = Property(
    "app-offset-ahead",
    "no offset is committed before its output",
    "A crash in between loses the input, unless the program has kept it elsewhere.",
    "committed before their output was written",
    (),
    checks.ahead,
    Stories.ahead,
    absent=coverage.no_plain_commits,
)
STUCK = Property(
    "app-recovery",
    "the program recovers",
    "Once every fault is healed it works off all inputs.",
    "never processed: the program does not recover",
    PROMISES,
    checks.stuck,
    Stories.stuck,
    coverage.doubts_of_recovery,
)
ALL = (LOST, DOUBLED, DOUBLED_IN_SINK, WITHOUT_COMMIT, OF_ABORTED, REORDERED, AHEAD, STUCK)
