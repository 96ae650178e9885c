"""The events of the nemesis, which are also the lines of faults.jsonl (docs/internals/nemesis.md)."""

from typing import Any, Required, TypedDict


class NemesisEvent(TypedDict, total=False):
    """It lists the fields that the harness reads."""

    event: Required[str]
    t: Required[int]
    id: str  # of a fault or a process
    # Of processes.
    node: int
    pid: int
    code: int | None
    expected: bool  # the nemesis has caused the exit
    # Of faults.
    kind: str
    targets: list[str]
    acted: bool
    why: str  # it, or the restart of a process, has failed
    # Of faults that the nemesis delegates.
    phase: str
    params: dict[str, Any]
    resolution: dict[str, Any]
