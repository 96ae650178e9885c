"""Recognizes known defects of Apache Kafka in the violations of the workload's history, by what the brokers have logged."""

import dataclasses
import re
from collections.abc import Collection
from pathlib import Path
from typing import Any

from ordeal.situations.catalog import PREFIXES
from ordeal.situations.outcomes import OF_SKIPPED_MARKER, SKIPPED_MARKER, without_markers

Row = dict[str, Any]
SNAPSHOT = "producer-snapshot"
LOADED = re.compile(r"partition=(\S+)\] Loading producer state from snapshot file .*?(\d{20})\.snapshot")
REJECTED = re.compile(r"for producer (\d+) at offset \d+ in partition (\S+): (\d+) \(incoming seq\. number\), (\d+) \(current end")


@dataclasses.dataclass
class RejectedRetry:
    partition: str
    snapshot: int  # the offset of the producer snapshot that the broker had loaded
    records: int  # that the broker had, from the retry's first sequence number on


def apply(verdict: Row, run: Path, accepted: Collection[str]) -> None:
    violated = {row["name"]: row for row in verdict["properties"] if row["status"] == "violated"}
    if violated.keys() & OF_SKIPPED_MARKER and (ids := sorted(one for one in without_markers(run) if not one.startswith(PREFIXES))):
        text = f"a coordinator skipped a marker of {ids[0]}, which is the known defect {SKIPPED_MARKER}"
        verdict["reasons"].append(f"{text}; --accept does not cover its effects on the workload")
    if "duplicate" in violated:
        _explain_duplicates(verdict, violated["duplicate"], _rejected_retries(run), SNAPSHOT in accepted)


def _explain_duplicates(verdict: Row, row: Row, retries: list[RejectedRetry], is_accepted: bool) -> None:
    """The checker lists only some violations, and a FAIL hides what it could not decide. So any doubt leaves the FAIL."""
    listed = [one for one in verdict["violations"] if (one["property"], one["status"]) == ("duplicate", "violated")]
    if not listed or not all(_consume(retries, one) for one in listed):
        return
    text = f"a restarted broker rejected the retry of a batch that it had, which is the known defect {SNAPSHOT}"
    if not (len(listed) == row["count"] - row["by_client"] == row["violated"] and len(verdict["reasons"]) == 1):
        verdict["reasons"].append(f"{text}; it cannot be shown to explain the whole verdict")
    elif not is_accepted:
        verdict["reasons"].append(f"{text} (--accept {SNAPSHOT})")
    else:
        row.update(status="allowed", promised="allowed", violated=0, why=f"--accept {SNAPSHOT}")
        for one in listed:
            one.update(status="allowed", defect=SNAPSHOT)
        verdict.update(verdict="pass", sentence="no guarantee was violated, except by an accepted defect", reasons=[text])


def _consume(retries: list[RejectedRetry], violation: Row) -> bool:
    copies = [(f"{one['topic']}-{one['partition']}", one["offset"]) for one in violation["operations"] if one["offset"] is not None]
    for retry in retries:
        if retry.records and any(partition == retry.partition and offset < retry.snapshot for partition, offset in copies):
            retry.records -= 1
            return True
    return False


def _rejected_retries(run: Path) -> list[RejectedRetry]:
    found: dict[tuple[str, ...], RejectedRetry] = {}
    for path in run.glob("nodes/*/broker.log"):
        snapshots: dict[str, int] = {}
        with path.open(errors="replace") as log:
            for line in log:
                if match := LOADED.search(line):
                    snapshots[match[1]] = int(match[2])
                elif (match := REJECTED.search(line)) and match[2] in snapshots and (earlier := int(match[4]) - int(match[3])) > 0:
                    found.setdefault(match.group(1, 2, 4), RejectedRetry(match[2], snapshots[match[2]], earlier + 1))
    return list(found.values())
