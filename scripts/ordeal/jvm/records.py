"""Reads what the agents have recorded in a run directory (docs/internals/nemesis.md)."""

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ordeal.tail import Tail

DIRECTORY = "stalls"  # it has one directory per host
LOGS = "jvm-*.jsonl"  # one per JVM


@dataclass(frozen=True)
class Stall:
    host: str
    thread: str
    point: str  # the code location, and the operation that follows it
    from_ns: int
    to_ns: int


def stall_in(row: dict[str, Any], host: str) -> Stall | None:
    """Returns None for any other event, and for a corrupt one."""
    match row:
        case {"event": "stall", "thread": str(thread), "point": str(point), "from_ns": int(from_ns), "to_ns": int(to_ns)}:
            return Stall(host, thread, point, from_ns, to_ns)
    return None


def stalls_of(run: Path) -> Iterator[Stall]:
    for file in sorted((run / DIRECTORY).glob(f"*/{LOGS}")):
        for row in Tail(file).rows():
            if stall := stall_in(row, file.parent.name):
                yield stall
