"""Growing files of JSON lines: reads what was added, and adds. A half-written last line waits for its rest."""

import json
from collections.abc import Iterator
from pathlib import Path

LOG_LINES = 15
PART = 1 << 20  # bytes


class Tail:
    def __init__(self, path: Path):
        self.path = Path(path)
        self._file = None
        self._rest = b""

    def read(self, size: int = -1) -> list[dict]:
        if self._file is None:
            try:
                self._file = open(self.path, "rb")
            except FileNotFoundError:
                return []
        *lines, self._rest = (self._rest + self._file.read(size)).split(b"\n")
        rows = []
        for line in lines:
            try:
                row = json.loads(line)
            except ValueError:
                continue  # a program's plain words among its status lines
            if isinstance(row, dict):
                rows.append(row)
        return rows

    def rows(self) -> Iterator[dict]:
        """Yields the new rows, and reads only a part of the file at a time."""
        yield from self.read(PART)
        while self._file and self._file.peek(1):
            yield from self.read(PART)


def append(path: Path, row: dict) -> None:
    """On a line of its own, also where an earlier writer ended in the middle of one."""
    with open(path, "a+b") as file:
        file.seek(max(0, file.tell() - 1))
        torn = file.read() not in (b"", b"\n")
        file.write(b"\n" * torn + json.dumps(row).encode() + b"\n")


def last_lines(path: Path, lines: int = LOG_LINES) -> str:
    """The end of a log, for whoever has to say why its program gave up."""
    return "\n".join(path.read_text(errors="replace").splitlines()[-lines:]) if path.exists() else ""
