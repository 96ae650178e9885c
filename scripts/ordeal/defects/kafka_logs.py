"""Reads the evidence of known defects from the logs of Apache Kafka's brokers."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from ordeal.defects.finding import Finding

RELEVANT = re.compile(
    rb"transaction markers for|\] Leader |Truncating |producer|Kafka version|Created log for|Recovering unflushed|delete records request"
    rb"|Kafka Server started"
)
VERSION = re.compile(r"Kafka version ?: (\d+(?:\.\d+){2,3})(?:\s|$)")
SKIPS_MARKER = re.compile(r"leader endpoint for partitions (.*) while trying to send transaction markers for ([^,\s]+)")
INITIALIZES = re.compile(r"Initialized transactionalId (\S+) with producerId (\d+)")
SUCCEEDS_ITSELF = re.compile(r"id=(\d+)\] Leader (\S+) .* epoch (\d+) from offset (\d+).* watermark (\d+),.* Some\(\1\) .* was (\d+)")
TRUNCATES = re.compile(r"Truncating (\S+) to offset (\d+) below high watermark (\d+)")
LOADS_SNAPSHOT = re.compile(r"partition=(\S+)\] Loading producer state from snapshot file .*?(\d{20})\.snapshot")
REJECTS = re.compile(r"for producer (\d+) at offset (\d+) in partition (\S+): (\d+) \(incoming seq\. number\), (\d+) \(current end")
CREATES_LOG = re.compile(r"Created log for partition (\S+)")
RECOVERS_LOG = re.compile(r"partition=([\w.-]+),.* Recovering unflushed segment")
DELETES_RECORDS = re.compile(r"partition=([\w.-]+),.* Incremented log start offset to (\d+) due to client delete records request")
OF_PARTITION = re.compile(r"partition=([\w.-]+-\d+)\b|/([\w.-]+-\d+)/\d+\.snapshot")
TIME = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d[.,]\d+(Z|[+-]\d\d:?\d\d)?")
PARTITION = re.compile(r"[\w.-]+-\d+")


@dataclass
class Event:
    node: str
    position: int  # of the line in that broker's log
    partition: str


@dataclass
class SkippedMarker(Event):
    transactional_id: str
    time: datetime | None


@dataclass
class SkippedEpoch(Event):
    tail: range  # the offsets that were not committed when the broker succeeded itself


@dataclass
class CommittedTruncation(Event):
    offsets: range


@dataclass
class DeletedSnapshot(Event):
    """The broker has deleted a producer snapshot right after it had fetched it from tiered storage."""


@dataclass
class CreatedLog(Event):
    pass


@dataclass
class RecoveredLog(Event):
    """The broker has loaded it after an unclean shutdown."""

    time: datetime | None


@dataclass
class DeletedRecords(Event):
    start: int  # the new log start offset
    time: datetime | None


@dataclass
class StartedBroker(Event):
    """Its partition is empty."""


@dataclass
class RejectedRetry(Event):
    snapshot: int  # the offset of the producer snapshot that the broker had loaded
    records: int  # that the broker had from the retry's first sequence number on, less those that have explained a duplicate


@dataclass
class RejectedFirstBatch(Event):
    log_end: int  # at that time
    records: int  # that the broker had from the producer, less those that have explained a reordering


class KafkaLogs:
    """The logs may still be growing. It is not thread-safe."""

    def __init__(self, run: Path):
        self.versions: set[str] = set()
        self.transactional_ids: dict[int, str] = {}  # by producer id
        self._run = run
        self._events: list[Event] = []
        self._sizes: dict[str, int] = {}
        self._snapshots: dict[tuple[str, str], int] = {}  # by node and partition
        self._reloading: set[tuple[str, str]] = set()
        self._rejections: set[tuple[str, ...]] = set()

    def read(self) -> dict[str, int]:
        """Parses the new lines, and returns how many bytes of each log have been read."""
        for path in sorted(self._run.glob("nodes/*/broker.log")):
            node = path.parent.name
            with path.open("rb") as log:
                position = log.seek(self._sizes.get(node, 0))
                for line in (line for line in log if line.endswith(b"\n")):
                    if RELEVANT.search(line):
                        self._events += self._parse(node, position, line.decode(errors="replace"))
                    position += len(line)
            self._sizes[node] = position
        return dict(self._sizes)

    def ids_with_skipped_markers(self) -> set[str]:
        return {one.transactional_id for one in self._events if isinstance(one, SkippedMarker)}

    def before[Kind: Event](self, finding: Finding, kind: type[Kind]) -> list[Kind]:
        return [one for one in self._events if isinstance(one, kind) and _precedes(one, finding)]

    def _parse(self, node: str, position: int, line: str) -> Iterator[Event]:
        if match := VERSION.search(line):
            self.versions.add(match[1])
        elif match := INITIALIZES.search(line):
            self.transactional_ids[int(match[2])] = match[1]
        elif match := SKIPS_MARKER.search(line):
            yield from (SkippedMarker(node, position, _partition(name), match[2], _time(line)) for name in PARTITION.findall(match[1]))
        elif (match := SUCCEEDS_ITSELF.search(line)) and int(match[3]) > int(match[6]) + 1:
            yield SkippedEpoch(node, position, _partition(match[2]), range(int(match[5]), int(match[4])))
        elif match := TRUNCATES.search(line):
            yield CommittedTruncation(node, position, _partition(match[1]), range(int(match[2]), int(match[3])))
        elif match := CREATES_LOG.search(line):
            yield CreatedLog(node, position, _partition(match[1]))
        elif match := RECOVERS_LOG.search(line):
            yield RecoveredLog(node, position, _partition(match[1]), _time(line))
        elif match := DELETES_RECORDS.search(line):
            yield DeletedRecords(node, position, _partition(match[1]), int(match[2]), _time(line))
        elif "Kafka Server started" in line:
            yield StartedBroker(node, position, "")
        elif "producer" in line:
            yield from self._parse_producer_state(node, position, line)

    def _parse_rejection(self, node: str, position: int, match: re.Match[str]) -> Iterable[Event]:
        producer, log_end, partition, incoming, current = match.groups()
        records, snapshot = int(current) - int(incoming) + 1, self._snapshots.get((node, partition))
        if records > 1 and snapshot is not None and self._is_new("retry", producer, partition, current):  # the snapshot has the last batch
            yield RejectedRetry(node, position, _partition(partition), snapshot, records)
        if int(incoming) == 0 and self._is_new("first batch", producer, partition, current):
            yield RejectedFirstBatch(node, position, _partition(partition), int(log_end), int(current))

    def _is_new(self, *rejection: str) -> bool:
        is_new = rejection not in self._rejections
        self._rejections.add(rejection)
        return is_new

    def _parse_producer_state(self, node: str, position: int, line: str) -> Iterable[Event]:
        if match := LOADS_SNAPSHOT.search(line):
            self._snapshots[node, match[1]] = int(match[2])
        elif match := REJECTS.search(line):
            yield from self._parse_rejection(node, position, match)
        if match := OF_PARTITION.search(line):
            replica = (node, match[1] or match[2])
            if replica in self._reloading and "Deleted producer state snapshot" in line:
                yield DeletedSnapshot(node, position, _partition(replica[1]))
            self._reloading.discard(replica)
            if "Reloading the producer state snapshots" in line:
                self._reloading.add(replica)


def _precedes(event: Event, finding: Finding) -> bool:
    if finding.log_sizes:
        return event.position < finding.log_sizes.get(event.node, 0)
    if finding.unix_s and isinstance(event, DeletedRecords | RecoveredLog) and event.time:  # a container's log is read at the end
        return event.time.replace(tzinfo=event.time.tzinfo or UTC).timestamp() <= finding.unix_s
    return True


def _time(line: str) -> datetime | None:
    try:
        return datetime.fromisoformat(match[0]) if (match := TIME.search(line)) else None
    except ValueError:
        return None


def _partition(logged: str) -> str:
    return "/".join(logged.rsplit("-", 1))
