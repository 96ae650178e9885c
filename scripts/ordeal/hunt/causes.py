"""Separates the causes of one finding by the kinds of step that their minimal rounds need."""

from collections.abc import Iterable

from ordeal.situations import catalog, composed

ELECTION, LATE_REPLICATION = "election", "late replication"
# Steps that can take each other's place. Any other step is a kind of its own.
KINDS = {
    composed.IDLE: (),
    **dict.fromkeys(("elect", "elect-others", "elect-back", "shuffle", "fence"), (ELECTION,)),
    **dict.fromkeys(("delay-records", "hold-records", "hold-fetches"), (LATE_REPLICATION,)),
    "kill": (ELECTION, "kill"),
}


def kinds_of(rounds: list[str]) -> set[str]:
    steps = [step.split() for text in rounds for step in text.split(",")]
    absent = {words[1] for words in steps if words[0] in composed.OF_BROKERS}
    kinds = {kind for verb in composed.verbs_of(rounds) for kind in KINDS.get(verb, (verb,))}
    return kinds | {f"absence {number}" for number in range(len(absent))}


def unexplained(failing: Iterable[str], minimal_cases: list[list[str]]) -> str:
    """Returns the first composed round that lacks a kind of step of each minimal case, or an empty string."""
    candidates = (text for text in failing if text not in catalog.ROUNDS)
    return next((text for text in candidates if not any(kinds_of(rounds) <= kinds_of([text]) for rounds in minimal_cases)), "")
