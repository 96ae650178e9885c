"""Generates the walk's batches. They vary in everything that must make no difference to replication."""

import itertools
import random
import string
import threading
import time
from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from ordeal.situations.clients.logs import Batch

# Each choice is equally likely. Most are small, because the harness decodes every batch that it reads, in Python.
RECORD_COUNTS = (1, 1, 1, 1, 1, 2, 2, 3, 7)
VALUE_SIZES = (None, 0, 0, 0, 1, 5, 20, 64)  # from 64 on, a length takes two bytes
HEADER_COUNTS = (0, 0, 0, 1, 3)
HEADER_SIZES = (None, 0, 4)
EARLIER_MAX_MS = 100  # timestamps need not rise; this is too little to change when a segment rolls or is offloaded
PAYLOADS = 61  # a prime, so that a payload does not keep one position in its batches


class Payload(NamedTuple):
    value: str | None
    headers: Mapping[str, str | None]


class Contents:
    """A record's key is unique and determines its payload, so a reader can check the payload. It is thread-safe."""

    def __init__(self, seed: int, codecs: Sequence[str]):
        self._random, self._codecs = random.Random(seed), codecs
        self._payloads = [self._payload() for _ in range(PAYLOADS)]
        self._numbers = itertools.count(1)
        self._lock = threading.Lock()

    def next_batch(self) -> Batch:
        now_ms = int(time.time() * 1000)
        with self._lock:
            records = [self._record(next(self._numbers), now_ms) for _ in range(self._random.choice(RECORD_COUNTS))]
            return {"Records": records, "Codec": self._random.choice(self._codecs)}

    def difference(self, record: Mapping[str, Any]) -> str:
        """Describes how a decoded record differs from the one that was written with its key, or returns an empty string."""
        key = record["Key"] or ""
        if not (key.startswith("v") and key[1:].isdecimal()):
            return f"the key {record['Key']!r}, which was never written"
        written = self._payloads[int(key[1:]) % PAYLOADS]
        if record["Value"] != written.value:
            return f"{key} with the value {record['Value']!r} instead of {written.value!r}"
        headers = [tuple(pair) for pair in record.get("Headers", ())]
        if headers != list(written.headers.items()):
            return f"{key} with the headers {headers} instead of {list(written.headers.items())}"
        return ""

    def _record(self, number: int, now_ms: int) -> dict[str, object]:
        value, headers = self._payloads[number % PAYLOADS]
        return {"Key": f"v{number}", "Value": value, "Headers": headers, "Timestamp": now_ms - self._random.randint(0, EARLIER_MAX_MS)}

    def _payload(self) -> Payload:
        headers = {f"h{number}": self._text(HEADER_SIZES) for number in range(self._random.choice(HEADER_COUNTS))}
        return Payload(self._text(VALUE_SIZES), headers)

    def _text(self, sizes: tuple[int | None, ...]) -> str | None:
        size = self._random.choice(sizes)
        return None if size is None else "".join(self._random.choices(string.ascii_lowercase, k=size))
