"""Separates the causes of one finding by the kinds of step that their minimal rounds need."""

from collections.abc import Iterable

from ordeal.situations import catalog, composed

ELECTION, LATE_REPLICATION, ABSENCE = "election", "late replication", "absence"
# Steps that can take each other's place. Any other step is a kind of its own.
KINDS = {
    composed.IDLE: (),
    **dict.fromkeys(("elect", "elect-others", "elect-back", "shuffle"), (ELECTION,)),
    **dict.fromkeys(("delay-records", "hold-records", "hold-fetches"), (LATE_REPLICATION,)),
    "fence": (ELECTION, ABSENCE),
    "kill": (ELECTION, ABSENCE, "kill"),
}


def kinds_of(rounds: list[str]) -> set[str]:
    return {kind for verb in composed.verbs_of(rounds) for kind in KINDS.get(verb, (verb,))}


def unexplained(failing: Iterable[str], minimal_cases: list[list[str]]) -> str:
    """Returns the first composed round that lacks a kind of step of each minimal case, or an empty string."""
    candidates = (text for text in failing if text not in catalog.ROUNDS)
    return next((text for text in candidates if not any(kinds_of(rounds) <= kinds_of([text]) for rounds in minimal_cases)), "")
