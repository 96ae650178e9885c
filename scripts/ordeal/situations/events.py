"""The lines of a trial's situations.jsonl (docs/internals/formats.md)."""

from typing import Any, Literal, Required, TypedDict

Kind = Literal[
    "start", "round", "offered", "compared", "difference", "step", "failing", "minimized", "reached", "missed", "violation", "end"
]


class Details(TypedDict, total=False):
    """`REQUIRED` lists the fields that each kind of event has. A violation also has those of its Finding."""

    schema: int
    situations: dict[str, str]  # their descriptions
    has_observations: bool
    name: str  # of a round or a step
    topic: str  # of a round's random replication
    choices: dict[str, Any]  # per dimension: the value of an episode, or all that are offered
    cases: int
    situation: str
    variation: str
    why: str
    is_unsupported: bool
    is_undecided: bool
    option: str  # that has turned the situation off
    text: str
    steps: list[str]
    defect: str
    is_derived: bool


class Event(Details, total=False):
    event: Required[Kind]
    t: Required[int]  # every line has it, and `REQUIRED` validates it for the kinds whose time is read


REQUIRED: dict[Kind, dict[str, type]] = {
    "start": {"schema": int, "situations": dict},
    "round": {"name": str, "t": int},
    "offered": {"choices": dict},
    "compared": {"cases": int},
    "difference": {"situation": str, "text": str, "steps": list},
    "step": {"name": str, "t": int},
    "failing": {"name": str, "t": int},
    "minimized": {},
    "reached": {"situation": str},
    "missed": {"situation": str, "why": str},
    "violation": {"situation": str, "property": str, "text": str, "defect": str, "since": int, "t": int, "steps": list},
    "end": {},
}
