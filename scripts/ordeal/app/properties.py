"""Lists what a program is judged by: one record for each property, with its check, its story and the promises that include it."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from ordeal.app import checks
from ordeal.app.checks import Finding
from ordeal.app.declaration import PROMISES, SINK
from ordeal.app.evidence import Evidence
from ordeal.app.stories import Stories

AREA = {"title": "Your program", "says": "each input has its outputs, as often as was promised"}


@dataclass(frozen=True)
class Property:
    name: str
    title: str
    says: str
    broken: str  # follows a number of inputs
    promises: tuple[str, ...]
    check: Callable[[Evidence], Iterable[Finding]]
    tell: Callable[[Stories, Finding], list[str]]
    doubts: Callable[[Evidence], list[str]] = lambda _: []
    applies: Callable[[Evidence], bool] = lambda _: True


def _has_topics(evidence: Evidence) -> bool:
    return evidence.destinations != [SINK]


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
    checks.doubts_of_loss,
)
DOUBLED = Property(
    "app-doubled-output",
    "no input has more outputs than it should",
    "A reader of committed records gets each output once.",
    "with doubled outputs",
    ("exactly-once", "at-most-once"),
    checks.doubled,
    Stories.doubled,
    checks.doubts_of_doubles,
    _has_topics,
)
DOUBLED_IN_SINK = Property(
    "app-doubled-in-sink",
    "the sink keeps no input twice",
    "After the program's own deduplication each output is there once.",
    "kept twice in the sink",
    ("exactly-once", "effectively-once", "at-most-once"),
    checks.doubled_in_sink,
    Stories.doubled_in_sink,
    checks.doubts_of_doubles,
    lambda evidence: SINK in evidence.destinations,
)
WITHOUT_COMMIT = Property(
    "app-output-without-commit",
    "outputs and their offsets are committed together",
    "One transaction holds an output and the offset of its input.",
    "with outputs that were not committed with their offsets",
    ("exactly-once",),
    checks.without_commit,
    Stories.without_commit,
    applies=_has_topics,
)
OF_ABORTED = Property(
    "app-aborted-input",
    "no aborted input is processed",
    "What an aborted transaction wrote to the input topic has no output.",
    "processed although aborted",
    ("exactly-once",),
    checks.of_aborted,
    Stories.of_aborted,
    applies=lambda evidence: any(one.state == "aborted" for one in evidence.inputs),
)
REORDERED = Property(
    "app-key-order",
    "outputs keep the order of their key",
    "Within a partition, outputs of one input key follow the order of their inputs.",
    "out of order within their key",
    PROMISES,
    lambda evidence: checks.reordered(evidence, _commits_first(evidence)),
    Stories.reordered,
    applies=lambda evidence: checks.order_shows(evidence, _commits_first(evidence)),
)
AHEAD = Property(
    "app-offset-ahead",
    "no offset is committed before its output",
    "A crash in between loses the input, unless the program has kept it elsewhere.",
    "committed before their output was written",
    (),
    checks.ahead,
    Stories.ahead,
    applies=_has_topics,
)
STUCK = Property(
    "app-recovery",
    "the program recovers",
    "Once every fault is healed it works off all inputs.",
    "never processed: the program does not recover",
    PROMISES,
    checks.stuck,
    Stories.stuck,
    lambda evidence: ["it is not known whether the program would have recovered"] if evidence.recovery == "undecided" else [],
)
ALL = (LOST, DOUBLED, DOUBLED_IN_SINK, WITHOUT_COMMIT, OF_ABORTED, REORDERED, AHEAD, STUCK)
