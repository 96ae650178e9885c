"""Selects the messages and the lines of the brokers' logs that belong to one violation."""

import itertools
import re
import time
from collections import deque
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from ordeal.campaign.documents import Row
from ordeal.kafka.client import Partition
from ordeal.situations.journal import read_events
from ordeal.situations.replication import wire
from ordeal.tail import Tail

CLIENT = "client"
MESSAGES_MAX, LINES_MAX, LINE_LENGTH = 80, 12, 400
BEFORE_NS = 2 * 10**9
EXCHANGE = re.compile(r"(.*): (?:accepted by (n\d+)|(n\d+) returned (\w+))( \(\w+ v\d+: .*\))?", re.DOTALL)
RESPONSE = re.compile(r"(n\d+) ((?:acknowledged|appended) .*)")
NOTABLE = re.compile(r" (WARN|ERROR|FATAL|warn|error) ")
CHANGE = re.compile(r"Truncating to|starts at|ISR updated|partition\.")


class Message(NamedTuple):
    text: str
    sender: str = ""  # a note has neither end
    receiver: str = ""


def messages(run: Path, symptom: Row) -> list[Message]:
    if not (times := symptom.get("step_times")):
        return [message for step in symptom["steps"] for message in _of_step(step)][-MESSAGES_MAX:]
    timed = [(at, message) for at, step in zip(times, symptom["steps"]) for message in _of_step(step)]
    timed += [(event["t"], Message(f"step: {event['name']}")) for event in read_events(run) if event["event"] == "step"]
    if at := _partition_of(symptom):
        timed += _fetches(wire.file_of(run, at.topic), at.number)
    began = _began_ns(run, symptom)
    before = _condensed([message for at, message in sorted(timed) if began <= at <= symptom["since"]])[-MESSAGES_MAX * 3 // 4 :]
    return (before + _condensed([message for at, message in sorted(timed) if symptom["since"] < at <= symptom["t"]]))[:MESSAGES_MAX]


def _partition_of(symptom: Row) -> Partition | None:
    topic, _, number = next(iter(symptom["offsets"]), "").rpartition("/")
    return Partition(topic, int(number)) if topic else None


def _began_ns(run: Path, symptom: Row) -> int:
    """Returns the start of the round that led to the violation."""
    rounds = (event["t"] for event in read_events(run) if event["event"] == "round")
    return max((at for at in rounds if at < symptom["since"] - BEFORE_NS), default=0)


def _condensed(found: list[Message]) -> list[Message]:
    """Between two notes, only the last message of each kind on each link remains."""
    latest: dict[object, Message] = {}
    for notes, message in zip(itertools.accumulate(not one.sender for one in found), found):
        latest.pop(kind := (notes, message._replace(text=message.text.partition(" ")[0])), None)
        latest[kind] = message
    return list(latest.values())


def _of_step(step: str) -> list[Message]:
    if match := EXCHANGE.fullmatch(step):
        node = match[2] or match[3]
        return [Message(match[1] + (match[5] or ""), CLIENT, node), Message(match[4] or "success", node, CLIENT)]
    return [Message(match[2], match[1], CLIENT) if (match := RESPONSE.fullmatch(step)) else Message(step)]


def _fetches(file: Path, partition: int) -> Iterator[tuple[int, Message]]:
    """Leaves out a message that repeats the previous one of its kind on its link."""
    latest: dict[tuple[str, str, str], Message] = {}
    for row in Tail(file).read():
        if row.get("partition") == partition:
            if row["event"] == "fetch":
                message = Message(f"Fetch from offset {row['offset']} in epoch {row['epoch']}", row["follower"], row["leader"])
            else:
                message = Message(f"high watermark {row['high_watermark']}", row["leader"], row["follower"])
            if latest.get(link := (row["event"], row["follower"], row["leader"])) != message:
                latest[link] = message
                yield row["t"], message


def log_lines(run: Path, symptom: Row) -> list[str]:
    """Returns each broker's last lines up to the violation that name its partition or episode, or else its last warnings."""
    named, prefix = _partition_of(symptom), re.escape(symptom["prefix"].rstrip(".-"))
    subject = rf"\b{re.escape(named.topic)}(-| partition=){named.number}\b" if named else rf"{prefix}\b" if prefix else NOTABLE.pattern
    last_s, found = (symptom["unix_s"] or time.time()) + 1, set[tuple[str, str]]()
    first_s = last_s - 1 - (symptom["t"] - _began_ns(run, symptom)) / 1e9 if symptom["unix_s"] else 0
    clocks = {False: time.localtime, True: time.gmtime}  # by whether a line's time ends with Z
    first, last = ({is_utc: time.strftime("%Y-%m-%dT%H:%M:%S", clocks[is_utc](at)) for is_utc in clocks} for at in (first_s, last_s))
    for path in run.glob("nodes/*/broker.log"):
        notable, others = deque[str](maxlen=LINES_MAX // 3), deque[str](maxlen=LINES_MAX * 2 // 3)
        with path.open(errors="replace") as log:
            for line in filter(re.compile(subject).search, log):
                is_utc = line[23:24] == "Z"
                is_relevant = NOTABLE.search(line) or not symptom.get("step_times") or CHANGE.search(line)
                if is_relevant and first[is_utc] <= line[:19].replace(" ", "T") <= last[is_utc] and re.search(subject, line[:LINE_LENGTH]):
                    (notable if NOTABLE.search(line) else others).append(line.strip()[:LINE_LENGTH])
        found |= {(line, path.parent.name) for line in (*notable, *others)}
    return [f"n{node} {line}" for line, node in sorted(found)]
