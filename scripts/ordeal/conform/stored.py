"""Stores Apache Kafka's recorded responses, so that a comparison does not need Java."""

import json
import lzma
from pathlib import Path
from typing import Any

from ordeal.conform.cases import Case
from ordeal.errors import OrdealError

FILE = Path(__file__).with_name("kafka.jsonl.xz")
KAFKA_VERSION = "4.4.0"  # the reference; after a change, every test case must be recorded again


class Stored:
    """The first line of the file has the Kafka version. Each later line has the name, digest and outcomes of one test case."""

    def __init__(self, path: Path = FILE):
        self._path = path
        self.version = ""
        self._rows: dict[str, tuple[str, list[dict[str, Any]]]] = {}

    def load(self) -> Stored:
        try:
            with lzma.open(self._path, "rt") as file:
                self.version = json.loads(file.readline())["version"]
                for line in file:
                    name, digest, outcomes = json.loads(line)
                    self._rows[name] = digest, outcomes
        except (OSError, lzma.LZMAError, ValueError, KeyError) as error:
            raise OrdealError(
                f"the recorded Kafka responses cannot be read: {error}", "./ordeal conform --record records them again"
            ) from error
        return self

    def find(self, case: Case) -> list[dict[str, Any]] | None:
        """Returns the recorded outcomes, or None if this exact test case was never recorded."""
        digest, outcomes = self._rows.get(case.name, ("", None))
        return outcomes if digest == case.digest else None

    def take(self, version: str, responses: dict[str, tuple[str, list[dict[str, Any]]]]) -> None:
        """Replaces the outcomes of the given test cases."""
        self.version, self._rows = version, self._rows | responses

    def keep(self, known: set[str]) -> None:
        """Writes the file, omitting test cases that are no longer in `known`."""
        lines = [{"version": self.version}, *([name, *row] for name, row in sorted(self._rows.items()) if name in known)]
        fresh = self._path.with_suffix(".new")
        with lzma.open(fresh, "wt", preset=9) as file:
            file.writelines(json.dumps(line, separators=(",", ":"), ensure_ascii=False) + "\n" for line in lines)
        fresh.replace(self._path)
