"""Generates the inputs that `ordeal-workload feed` writes to the input topics, and sets their rate."""

import base64
import contextlib
import functools
import json
import sys
import zlib
from collections.abc import Callable, Iterator
from pathlib import Path

from ordeal.app import inputs
from ordeal.app.declared.declaration import App, maker

ABORTED_EVERY = 100
AHEAD_S = 10
BURST_RATE, BURST_FACTOR = 2000, 20  # the factor limits the backlog of a slow application
THROTTLE_FACTOR = 10
AHEAD_WITH_POISON_S = 3  # poison records are in the file only after the warm-up


class TopicFeed:
    """Appends to the file of inputs, and stays a few seconds ahead of its reader."""

    def __init__(self, app: App, file: Path):
        self.app, self.file = app, file
        self.lines = self.serial = self.taken = 0
        self.warm_rate = 0  # inputs per second at the end of the warm-up, with which the application has kept up
        self.limit = sys.maxsize  # the number of inputs
        self.with_poison = self._is_bursting = self._is_throttled = False
        self._lines_per_input = len(app.inputs) if app.joined else 1

    @functools.cached_property
    def makers(self) -> list[tuple[str, Callable[[inputs.Fields], inputs.InputRecord]]]:
        """They may need the application's services."""
        return [(source.topic, maker(source, self.app)) for source in self.app.inputs if not source.feed]

    @property
    def lines_per_second(self) -> int:
        return self.app.rate * self._lines_per_input

    @property
    def is_exhausted(self) -> bool:
        return self.serial >= self.limit and self.taken >= self.lines

    def set_rate(self, inputs_per_second: int) -> None:
        fresh = self.file.with_suffix(".new")
        fresh.write_text(f"{inputs_per_second * self._lines_per_input}\n")
        fresh.replace(f"{self.file}.rate")

    def throttle(self, is_wanted: bool) -> None:
        if is_wanted != self._is_throttled:
            self._is_throttled = is_wanted
            self.set_rate(max(1, self.app.rate // THROTTLE_FACTOR) if is_wanted else self.app.rate)

    @contextlib.contextmanager
    def burst(self) -> Iterator[None]:
        """Writes a few seconds' worth of inputs at a high rate."""
        self.keep_ahead(self.taken, self.warm_rate)
        self._is_bursting = True
        self.set_rate(max(self.app.rate, min(BURST_RATE, BURST_FACTOR * self.app.rate)))
        try:
            yield
        finally:
            self._is_bursting = False
            self.set_rate(self.app.rate)

    def keep_ahead(self, taken: int, rate: int = 0) -> None:
        """`taken` is the number of lines that have been read."""
        ahead_s = AHEAD_WITH_POISON_S if self.app.poison else AHEAD_S
        self.taken, wanted = taken, taken + ahead_s * (rate or self.app.rate) * self._lines_per_input
        rows: list[str] = []
        while self.makers and not self._is_bursting and self.serial < self.limit and self.lines + len(rows) < wanted:
            makers = self.makers if self.app.joined else [self.makers[self.serial % len(self.makers)]]
            rows += [self._line(topic, make, False) for topic, make in makers]
            if self.app.aborted and self.serial % (ABORTED_EVERY + 1) == ABORTED_EVERY:
                rows += [self._line(topic, make, True) for topic, make in makers]
            self.serial += 1
        with self.file.open("a") as file:
            file.writelines(rows)
        self.lines += len(rows)

    def _line(self, topic: str, make: Callable[[inputs.Fields], inputs.InputRecord], aborted: bool) -> str:
        def text(data: bytes) -> str:
            return base64.b64encode(data).decode()

        number = inputs.make_id(self.serial, aborted)
        key, value, headers = make(self.app.fields_of(number))
        if self.with_poison and not aborted and zlib.crc32(b"%d" % number) % self.app.poison == 0:
            value, headers = b"\xff\xff poison %d" % number, headers | {inputs.POISON_HEADER: b"true"}
        named = {name: text(data) for name, data in (headers | {inputs.HEADER: b"%d" % number}).items()}
        row = {"topic": topic, "key": None if key is None else text(key), "value": text(value), "headers": named, "aborted": aborted}
        return json.dumps(row) + "\n"
