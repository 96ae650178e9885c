"""Stores what the replication walk observes, and checks it again (docs/internals/formats.md)."""

import json
from collections.abc import Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.defects.finding import Finding
from ordeal.errors import OrdealError
from ordeal.kafka.client import Partition
from ordeal.situations.replication.checks import PartitionChecks

DIRECTORY = "observations"
END = b'["end"]'
_encode = json.JSONEncoder(separators=(",", ":"), check_circular=False).encode
Checked = dict[str, tuple[list[Finding], bool]]  # the results of check(), by topic
_begun: dict[Path, Future[Checked]] = {}  # by run


def file_of(run: Path, topic: str) -> Path:
    return run / DIRECTORY / f"{topic}.jsonl"


class Writer:
    """It is not thread-safe."""

    def __init__(self, run: Path, topic: str, reassigned: Sequence[bool]):
        (run / DIRECTORY).mkdir(exist_ok=True)
        self._file = file_of(run, topic).open("wb")
        self._append({"schema": 1, "topic": topic, "reassigned": reassigned})

    def record(self, time_ns: int, partition: int, kind: str, arguments: Sequence[object]) -> None:
        self._append([time_ns, partition, kind, *arguments])

    def close(self) -> None:
        self._file.write(END + b"\n")
        self._file.close()

    def _append(self, row: object) -> None:
        self._file.write(_encode(row).encode() + b"\n")


def check_in_background(run: Path) -> None:
    """Begins the work of the next check_all(), so that it overlaps with the shutdown of the brokers. The files must be complete."""
    worker = ThreadPoolExecutor(1)
    _begun[run] = worker.submit(_check_files, run)
    worker.shutdown(wait=False)


def check_all(run: Path) -> Checked:
    return begun.result() if (begun := _begun.pop(run, None)) else _check_files(run)


def _check_files(run: Path) -> Checked:
    return {path.stem: check(path) for path in sorted((run / DIRECTORY).glob("*.jsonl"))}


def check(path: Path) -> tuple[list[Finding], bool]:
    """Returns the violations, and whether the file is complete."""
    found: list[Finding] = []
    partitions: dict[int, PartitionChecks] | None = None
    is_complete = False
    with path.open("rb") as file:
        for number, line in ((number, line) for number, line in enumerate(file, 1) if line.strip()):
            try:
                if is_complete := line.strip() == END:
                    continue
                if partitions is None:
                    partitions = _partitions_of(json.loads(line), found)
                else:
                    time_ns, partition, kind, *arguments = json.loads(line)
                    partitions[partition].observe(int(time_ns), kind, *arguments)
            except (ValueError, LookupError, TypeError, AttributeError, OverflowError, RecursionError) as error:
                if line.endswith(b"\n"):  # an interrupted trial leaves an incomplete last line
                    text = f"{paths.shown(path)}:{number}: this is not an observation of version 1, so there is no verdict"
                    raise OrdealError(text) from error
    return found, is_complete and partitions is not None


def _partitions_of(header: dict[str, Any], found: list[Finding]) -> dict[int, PartitionChecks]:
    if header["schema"] != 1:
        raise ValueError("another schema")
    return {
        number: PartitionChecks(Partition(str(header["topic"]), number), reassigned, found.append, lambda _: None)
        for number, reassigned in enumerate(header["reassigned"])
    }
