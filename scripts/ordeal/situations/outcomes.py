"""How an attempt to reach a situation ends, and the file that records it (docs/formats/trial.md)."""

import itertools
import json
import re
import threading
import time
from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path

FILE = "situations.jsonl"
DIVERGENCE = "compaction-divergence"
# Defects of released versions of Apache Kafka that a check recognizes, and that --accept can name.
KNOWN_DEFECTS = {
    "KAFKA-14359": "a producer that a partition does not know may begin with any sequence number, so its first batches can be reordered",
    "KAFKA-20734": "a partition that has no leader when a transaction ends gets no marker",
    "KAFKA-14402": "a record that arrives after its transaction has ended opens a transaction that never ends (fixed in 3.6)",
    "KAFKA-13194": "compaction lets an uncommitted record replace a committed one",
    "KAFKA-9338": "the leader epoch is not checked for fetches within a session (fixed in 2.5)",
    "KAFKA-12890": "a group waits forever for a member that never sends SyncGroup",
    DIVERGENCE: "a replica that is away while a tombstone or a transaction marker is compacted away never learns of it",
    "compacted-epoch": "a replica that has copied a compacted log reports too late an end for an epoch, so followers may not truncate",
    "skipped-epoch": "a leader that never applies the epoch of another leader commits records by its followers' outdated positions",
    "repeated-marker": "with transaction version 1, a late copy of a marker ends the producer's next transaction",
    "producer-snapshot": "a restarted broker knows only the last batch of each producer, and rejects the retry of an earlier one",
    "remote-snapshot": "a replica that starts from tiered storage deletes the producer snapshot that it fetched, and forgets all producers",
}
# Any episode with a transaction can meet this defect, so the coordinator's log identifies it.
SKIPPED_MARKER = "KAFKA-20734"
OF_SKIPPED_MARKER = ("hanging-transaction", "fused-transactions", "aborted-transaction-read", "lost-commit", "stalled", "wrong-table",
                     "zombie-write", "wrong-response", "torn-transaction")  # fmt: skip
OF_PRODUCER_STATE = ("duplicate", "broken-sequence", "zombie-write", "fused-transactions", "aborted-transaction-read")
REPLACED = r"in (?P<at>\S+/\d+), .*? at offset (?P<offset>\d+)"
# Where the text of a violation names a committed offset, or the end offset after it.
OFFSET_IN = {
    "lost-write": (REPLACED, 0),
    "inconsistent-offsets": (REPLACED, 0),
    "incomplete-isr": (r"offset (?P<offset>\d+) of (?P<at>\S+) was committed", 0),
    "committed-truncation": (r"records of (?P<at>\S+) below offset (?P<offset>\d+)", 1),
    "end-offset-regression": (r"end offset of (?P<at>\S+) was (?P<offset>\d+)", 1),
}
# These are stages of one failure, and timing decides which check sees it first.
UNSAFE_COMMIT = ("incomplete-isr.fetches-inspected", "incomplete-isr.isr-inspected", "committed-truncation.fetches-inspected",
                 "lost-write.replicas-compared")  # fmt: skip


class NotReached(Exception):
    """The situation did not arise, or the outcome of a request is unknown. The argument is the reason."""


class Unsupported(NotReached):
    """The cluster lacks a feature, so further attempts are pointless."""


class NoRace(NotReached):
    """The episode has ended and its checks have passed, but its requests did not overlap."""


class NoValidResponse(NotReached):
    """The request may still take effect, at any time."""


class Violation(Exception):
    def __init__(self, violated: str, text: str, defect: str = ""):
        assert not defect or defect in KNOWN_DEFECTS
        super().__init__(text)
        self.property, self.defect = violated, defect


def require(condition: object, violated: str, text: str, defect: str = "") -> None:
    if not condition:
        raise Violation(violated, text, defect)


def reached_if(condition: object, otherwise: str) -> None:
    if not condition:
        raise NoRace(otherwise)


def finding_name(violated: str, situation: str, defect: str) -> str:
    name = f"{violated}.{situation}"
    return defect or ("unsafe-commit" if name in UNSAFE_COMMIT else name)


def without_markers(run: Path) -> set[str]:
    """Returns the transactional ids for which a coordinator has logged that it skipped a marker."""
    message, found = re.compile(r"while trying to send transaction markers for ([^,\s]+)"), set()
    for path in run.glob("nodes/*/broker.log"):
        with path.open(errors="replace") as log:
            found |= {match[1] for match in map(message.search, log) if match}
    return found


def lost_by_skipped_epoch(run: Path, violation: Violation) -> bool:
    """Whether a broker succeeded itself across an epoch while the offset that a violation names was in its uncommitted tail.

    If a client has seen another record there, that broker must also have truncated the offset below its high watermark.
    """
    pattern, distance = OFFSET_IN.get(violation.property, ("", 0))
    if not pattern or not (named := re.search(pattern, str(violation))):
        return False
    partition, offset = re.escape(named["at"].replace("/", "-")), int(named["offset"]) - distance
    leads = re.compile(rf"id=(\d+)\] Leader {partition} .* epoch (\d+) from offset (\d+).* watermark (\d+),.* Some\(\1\) .* was (\d+)")
    truncates = re.compile(rf"Truncating {partition} to offset (\d+) below high watermark (\d+)")
    for path in run.glob("nodes/*/broker.log"):
        has_skipped, lacks_truncation = False, pattern == REPLACED
        with path.open(errors="replace") as log:
            for line in log:
                if match := leads.search(line):
                    has_skipped |= int(match[2]) > int(match[5]) + 1 and int(match[4]) <= offset < int(match[3])
                elif has_skipped and (match := truncates.search(line)) and int(match[1]) <= offset < int(match[2]):
                    lacks_truncation = False
        if has_skipped and not lacks_truncation:
            return True
    return False


def served_without_producers(run: Path, violation: Violation, steps: Sequence[str]) -> bool:
    """Whether a broker that took part has deleted the snapshot of the named partition right after it had fetched it."""
    if violation.property not in OF_PRODUCER_STATE or not (named := re.search(r"(\S+)/(\d+)\b", str(violation))):
        return False
    partition = re.compile(rf"[=/]{re.escape(named[1])}-{named[2]}\b")
    for node in set(re.findall(r"accepted by n(\d+)", " ".join(step for step in steps if step.startswith(("write", "fetch"))))):
        if (path := run / "nodes" / node / "broker.log").exists():
            with path.open(errors="replace") as log:
                for one, following in itertools.pairwise(line for line in log if "producer" in line and partition.search(line)):
                    if "Reloading the producer state snapshots" in one and "Deleted producer state snapshot" in following:
                        return True
    return False


class Journal:
    """Appends outcomes to the run directory. It is thread-safe."""

    def __init__(self, run: Path, catalog: Mapping[str, str], accepted: Collection[str]):
        self.reached: Counter[str] = Counter()
        self.alarm = ""  # the first violation that is not an accepted defect
        self.findings: Counter[str] = Counter()
        self.run, self._accepted = run, accepted
        self._lock = threading.Lock()
        self._append("start", schema=1, situations=catalog)

    def record_reached(self, situation: str, variation: str = "") -> None:
        self.reached[situation] += 1
        self._append("reached", situation=situation, variation=variation)

    def record_missed(self, situation: str, why: str) -> None:
        self._append("missed", situation=situation, why=why)

    def record_violation(
        self, situation: str, prefix: str, violation: Violation, since_ns: int, steps: Sequence[str], step_times: Sequence[int] = ()
    ) -> None:
        """`prefix` is that of the transactional ids that were in use."""
        self.reached[situation] += 1
        if violation.property in OF_SKIPPED_MARKER and any(one.startswith(prefix) for one in without_markers(self.run)):
            violation.defect = SKIPPED_MARKER
        if lost_by_skipped_epoch(self.run, violation):
            violation.defect = "skipped-epoch"
        if served_without_producers(self.run, violation, steps):
            violation.defect = "remote-snapshot"
        if violation.defect not in self._accepted:
            self.alarm = self.alarm or f"{violation.property}: {violation}"
        fields = {"property": violation.property, "text": str(violation), "defect": violation.defect}
        context = {"prefix": prefix, "step_times": list(step_times), "unix_s": time.time()}
        self._append("violation", situation=situation, **fields, since=since_ns, steps=list(steps), **context)
        self.findings[finding_name(violation.property, situation, violation.defect)] += 1

    def record_round(self, name: str, topic: str) -> None:
        self._append("round", name=name, topic=topic)

    def record_failing(self, name: str) -> None:
        self._append("failing", name=name)

    def record_minimized(self) -> None:
        self._append("minimized")

    def record_step(self, name: str) -> None:
        self._append("step", name=name)

    def record_end(self) -> None:
        self._append("end")

    def _append(self, event: str, **fields: object) -> None:
        with self._lock, (self.run / FILE).open("a") as out:
            out.write(json.dumps({"t": time.monotonic_ns(), "event": event, **fields}) + "\n")
