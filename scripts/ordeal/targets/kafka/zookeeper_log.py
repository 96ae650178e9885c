"""Follows the transaction logs of ZooKeeper servers, which have every change of every znode in order."""

import zlib
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from ordeal.kafka.primitives import Reader

FILE_HEADER_SIZE = 16
ENTRY_HEAD_SIZE = 12  # the checksum and the length
ENTRY_END = b"B"
ERROR, CLOSE_SESSION, SET_DATA, MULTI = -1, -11, 5, 14
CREATES, DELETES = (1, 15), (2, 20)


@dataclass(frozen=True)
class Change:
    path: str
    data: bytes | None  # None if the znode is deleted
    version: int = 0
    ephemeral: bool = False


@dataclass(frozen=True)
class Transaction:
    zxid: int
    wall_ms: int
    session: int
    closes_session: bool
    changes: tuple[Change, ...]


def parse(entry: bytes) -> Transaction:
    body = Reader(entry)
    session, _, zxid, wall_ms, kind = (body.number(size) for size in ("int64", "int32", "int64", "int64", "int32"))
    operations = [(kind, body)]
    if kind == MULTI:
        operations = [(body.number("int32"), Reader(_buffer(body))) for _ in range(body.number("int32"))]
    failed = any(operation == ERROR for operation, _ in operations)  # then none of them takes effect
    changes = () if failed else tuple(filter(None, (_change(*operation) for operation in operations)))
    return Transaction(zxid, wall_ms, session, kind == CLOSE_SESSION, changes)


def _buffer(body: Reader) -> bytes:
    return body.take(max(0, body.number("int32")))


def _change(kind: int, body: Reader) -> Change | None:
    if kind not in (SET_DATA, *CREATES, *DELETES):
        return None
    path = _buffer(body).decode()
    if kind in DELETES:
        return Change(path, None)
    data = _buffer(body)
    if kind == SET_DATA:
        return Change(path, data, body.number("int32"))
    for _ in range(body.number("int32")):  # the ACL: permissions, scheme and id
        body.number("int32")
        _buffer(body)
        _buffer(body)
    return Change(path, data, ephemeral=body.take(1) != b"\0")


class Logs:
    """A transaction counts once a majority of the servers has logged it, because the ensemble then commits it."""

    def __init__(self, data_directories: list[Path]):
        self._directories = data_directories
        self._last_read: dict[Path, tuple[int, bytes]] = {}  # the position and the bytes of each file's last entry
        self._servers: defaultdict[bytes, set[Path]] = defaultdict(set)  # those that have logged each entry
        self._zxid = -1

    def read(self) -> list[Transaction]:
        """Returns the transactions that were committed since the last call."""
        committed = set()
        for directory in self._directories:
            for file in directory.glob("version-2/log.*"):
                for entry in self._new_entries(file):
                    self._servers[entry].add(directory)
                    if len(self._servers[entry]) > len(self._directories) // 2:
                        committed.add(entry)
        fresh = sorted((one for one in map(parse, committed) if one.zxid > self._zxid), key=lambda one: one.zxid)
        self._zxid = fresh[-1].zxid if fresh else self._zxid
        return fresh

    def _new_entries(self, file: Path) -> Iterator[bytes]:
        """A file is preallocated with zeros, and its last entry may be incomplete. A truncated file is read again."""
        try:
            with file.open("rb") as log:
                position, last = self._last_read.get(file, (FILE_HEADER_SIZE, b""))
                log.seek(position)
                if log.read(len(last)) != last:
                    log.seek(FILE_HEADER_SIZE)
                while len(head := log.read(ENTRY_HEAD_SIZE)) == ENTRY_HEAD_SIZE:
                    entry = log.read(int.from_bytes(head[8:]))
                    if zlib.adler32(entry) != int.from_bytes(head[:8]) or log.read(1) != ENTRY_END:
                        return
                    framed = head + entry + ENTRY_END
                    self._last_read[file] = log.tell() - len(framed), framed
                    yield entry
        except FileNotFoundError:  # a server that truncates its log deletes the later files
            return
