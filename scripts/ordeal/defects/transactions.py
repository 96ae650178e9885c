"""Finds the transactions of the workload's history that a violation concerns, and when their markers were due."""

import contextlib
import json
import math
import subprocess
import tempfile
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime, tzinfo
from pathlib import Path
from typing import Any, NamedTuple

from ordeal import paths
from ordeal.errors import OrdealError
from ordeal.tail import Tail

Row = Mapping[str, Any]
OF_INPUTS, OF_OFFSETS = ("made_of", "read", "audit"), ("offset_commit", "offset_fetch")  # functions of the history
SLACK_S = 0.25  # between a broker's clock and the harness's
PREPARATION_MAX_S = 10  # from the start of a trial to that of its nemesis


class Span(NamedTuple):
    """The times, as a broker may have logged them, between which a transaction's markers were sent or skipped."""

    transactional_id: str
    from_unix_s: float
    to_unix_s: float
    zone: tzinfo  # of the trial

    def contains(self, logged: datetime) -> bool:
        """A time without a zone is that of the trial or, as in a container, UTC."""
        zones = [logged.tzinfo] if logged.tzinfo else [self.zone, UTC]
        return any(self.from_unix_s <= logged.replace(tzinfo=zone).timestamp() <= self.to_unix_s for zone in zones)


@dataclass
class _Transaction:
    transactional_id: str
    began_ns: int


class Transactions:
    """It reads the history at the first request, and stores only the transactions of `transactional_ids`."""

    def __init__(self, run: Path, trial: Row, transactional_ids: Collection[str]):
        self._run, self._ids = run, transactional_ids
        self._clock = _clock(run, trial) if transactional_ids else None
        self._is_read = False
        self._by_place: dict[tuple[bool, str, int, int], list[_Transaction]] = defaultdict(list)
        self._by_value: dict[int, _Transaction] = {}
        # A coordinator serves the next transaction or owner of an id only after it has dealt with the earlier markers.
        self._served: dict[str, dict[int, int]] = defaultdict(dict)  # by id and by the start of such a successor: when it was first served

    def concerned(self, operations: Iterable[Row]) -> list[Span]:
        """Returns the transactions that have processed an input of a witness, or have staged one of its offsets."""
        self._read_once()
        places = (_place(one["function"], one) for one in operations if one.get("function") in (*OF_INPUTS, *OF_OFFSETS))
        return [self._span(one) for place in places for one in self._by_place.get(place, ())]

    def first_sender(self, operations: Iterable[Row]) -> list[Span]:
        """Returns the earliest transaction that has sent a record of a witness, if any. A later one's marker cannot fuse the two."""
        self._read_once()
        senders = (self._by_value.get(one["value"]) for one in operations if one.get("function") == "send")
        return [self._span(one) for one in sorted(filter(None, senders), key=lambda one: one.began_ns)[:1]]

    def _span(self, one: _Transaction) -> Span:
        assert self._clock
        offset_s, slack_s, zone = self._clock
        ended_ns = min((served for began, served in self._served[one.transactional_id].items() if began > one.began_ns), default=math.inf)
        return Span(one.transactional_id, offset_s + one.began_ns / 1e9 - slack_s, offset_s + ended_ns / 1e9 + slack_s, zone)

    def _read_once(self) -> None:
        if self._is_read or not self._clock:
            return
        self._is_read = True
        ids: dict[int, str] = {}  # by process
        ongoing: dict[int, _Transaction] = {}
        for row in exported(self._run):
            function, process, is_ok = row.get("f"), row.get("p", -1), row.get("type") == "ok"
            if function == "txn_init" and row.get("transactional_id") in self._ids:
                ids[process] = row["transactional_id"]
            if process not in ids:
                continue
            if function == "txn_init" and is_ok:
                self._served[ids[process]][row["t"]] = row["t"]
            elif function == "txn_begin":
                ongoing[process] = _Transaction(ids[process], row["t"])
            elif function in ("txn_commit", "txn_abort"):
                ongoing.pop(process, None)
            elif is_ok and function in ("send", "offset_commit"):  # a send may complete after the commit has been requested
                if one := self._by_value.get(row["value"]) if function == "send" else ongoing.get(process):
                    self._served[one.transactional_id].setdefault(one.began_ns, row["t"])
            elif (one := ongoing.get(process)) and function == "send":
                self._by_value.setdefault(row["value"], one)
            elif one and function in ("made_of", "read", "offset_commit"):
                self._by_place[_place(function, row)].append(one)


def _place(function: str, row: Row) -> tuple[bool, str, int, int]:
    return function in OF_OFFSETS, row.get("topic", ""), row.get("partition", -1), row.get("offset", -1)


def exported(run: Path) -> Iterator[Row]:
    """Yields the operations of the history. Those of one process are in order."""
    with tempfile.TemporaryDirectory() as scratch:
        file = Path(scratch, "history.jsonl")
        command = [str(paths.binary("ordeal-check")), str(run), "--cluster-only", "--out", "-", "--export", str(file)]
        done = subprocess.run(command, capture_output=True, text=True, errors="replace")
        if done.returncode not in (0, 1, 2) or not file.is_file():
            raise OrdealError("the history cannot be exported, so there is no verdict", detail=done.stderr)
        with file.open("rb") as lines:
            yield from map(json.loads, lines)


def _clock(run: Path, trial: Row) -> tuple[float, float, tzinfo] | None:
    """Returns Unix time minus monotonic time, its uncertainty, and the time zone. Before version 0.4.0, only the start was recorded."""
    with contextlib.suppress(LookupError, TypeError, ValueError):
        started = datetime.fromisoformat(trial["started"])
        if "unix_minus_monotonic_ns" in trial:
            return trial["unix_minus_monotonic_ns"] / 1e9, SLACK_S, started.tzinfo or UTC
        began_ns = min(row["t"] for row in Tail(run / "faults.jsonl").read() if row.get("event") == "nemesis.start")
        return started.timestamp() - began_ns / 1e9 + PREPARATION_MAX_S / 2, PREPARATION_MAX_S / 2, started.tzinfo or UTC
    return None
