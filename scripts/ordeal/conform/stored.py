"""Apache Kafka's answers as they were recorded, so that a comparison needs no Java."""

import json
import lzma
from pathlib import Path
from typing import Any

from ordeal.conform.conversation import Conversation
from ordeal.errors import OrdealError

FILE = Path(__file__).with_name("kafka.jsonl.xz")


class Stored:
    """The first line says which Kafka answered, each further one is a conversation: its name, its digest, and the outcomes."""

    def __init__(self, path: Path = FILE):
        self._path = path
        self.version = ""
        self._rows: dict[str, tuple[str, list[dict[str, Any]]]] = {}

    def load(self) -> "Stored":
        try:
            with lzma.open(self._path, "rt") as file:
                self.version = json.loads(file.readline())["version"]
                for line in file:
                    name, digest, outcomes = json.loads(line)
                    self._rows[name] = digest, outcomes
        except (OSError, lzma.LZMAError, ValueError, KeyError) as error:
            raise OrdealError(f"Kafka's recorded answers cannot be read: {error}", "./ordeal conform --record asks Kafka anew") from error
        return self

    def find(self, conversation: Conversation) -> list[dict[str, Any]] | None:
        """None if Kafka was never asked this."""
        digest, outcomes = self._rows.get(conversation.name, ("", None))
        return outcomes if digest == conversation.digest else None

    def take(self, version: str, answers: dict[str, tuple[str, list[dict[str, Any]]]]) -> None:
        """In the place of what it has of these conversations."""
        self.version, self._rows = version, self._rows | answers

    def keep(self, known: set[str]) -> None:
        """Writes the file, without conversations that are not `known` any more."""
        lines = [{"version": self.version}, *([name, *row] for name, row in sorted(self._rows.items()) if name in known)]
        fresh = self._path.with_suffix(".new")
        with lzma.open(fresh, "wt", preset=9) as file:
            file.writelines(json.dumps(line, separators=(",", ":"), ensure_ascii=False) + "\n" for line in lines)
        fresh.replace(self._path)
