"""Encodes record batches from a description, which may be deliberately invalid, and decodes them.

A description is a list of batches, or one. Fields that it omits are derived from the records:

    {Records: [{Key: a, Value: b, Headers: {h: x}}], ProducerId: 7, ProducerEpoch: 0, BaseSequence: 0, Transactional: true}
"""

import struct
import time
from typing import Any

from ordeal.kafka import compression
from ordeal.kafka import primitives as raw
from ordeal.kafka.primitives import Malformed, Reader

TRANSACTIONAL, CONTROL, LOG_TIME, CODEC = 0x10, 0x20, 0x08, 0x07
HEAD = struct.Struct(">qiibI")  # base offset, length, leader epoch, magic, checksum
BODY = struct.Struct(">hiqqqhii")  # attributes, last offset delta, first and last time, producer, its epoch, first sequence, count
FIELDS = {"Records", "BaseOffset", "PartitionLeaderEpoch", "Magic", "Crc", "Attributes", "LastOffsetDelta", "BaseTimestamp", "MaxTimestamp",
          "ProducerId", "ProducerEpoch", "BaseSequence", "Count", "Transactional", "Codec", "Gzip", "Length", "Cut"}  # fmt: skip
RECORD_FIELDS = {"Key", "Value", "Headers", "Timestamp", "OffsetDelta"}


def crc32c(data: bytes) -> int:
    import google_crc32c  # --help must work before it is installed

    return int(google_crc32c.value(bytes(data)))


def write(described: Any) -> bytes:
    return b"".join(_batch(one) for one in (described if isinstance(described, list) else [described]))


def _known(described: Any, fields: set[str], what: str) -> dict[str, Any]:
    if not isinstance(described, dict) or set(described) - fields:
        raise ValueError(f"{what} is described by {', '.join(sorted(fields))}, not by {described}")
    return described


def _batch(described: Any) -> bytes:
    of = _known(described, FIELDS, "a record batch")
    records = of.get("Records") or []
    now = int(time.time() * 1000)
    times = [int(r.get("Timestamp", of.get("BaseTimestamp", now))) for r in records] or [now]
    first = int(of.get("BaseTimestamp", times[0]))
    body = b"".join(_record(_known(r, RECORD_FIELDS, "a record"), n, times[n] - first) for n, r in enumerate(records))
    codec = of.get("Codec", "gzip" if of.get("Gzip") else "none")
    if codec not in compression.CODECS:
        raise ValueError(f"Codec is one of {', '.join(compression.CODECS)}, not {codec}")
    attributes = int(of.get("Attributes", (TRANSACTIONAL if of.get("Transactional") else 0) | compression.CODECS.index(codec)))
    body = compression.compress(codec, body)
    producer = of.get("ProducerId", -1), of.get("ProducerEpoch", -1), of.get("BaseSequence", -1)
    checked = BODY.pack(attributes, of.get("LastOffsetDelta", max(0, len(records) - 1)), first, of.get("MaxTimestamp", max(times)),
                        *producer, of.get("Count", len(records))) + body  # fmt: skip
    head = HEAD.pack(of.get("BaseOffset", 0), of.get("Length", len(checked) + 9), of.get("PartitionLeaderEpoch", -1), of.get("Magic", 2),
                     of.get("Crc", crc32c(checked)))  # fmt: skip
    encoded = head + checked
    return encoded[: len(encoded) - int(of.get("Cut", 0))]


def _bytes(value: Any) -> bytes:
    if value is None:
        return raw.varint(-1)
    data = raw.to_bytes(value)
    return raw.varint(len(data)) + data


def _record(of: dict[str, Any], number: int, later: int) -> bytes:
    headers = of.get("Headers") or {}
    body = b"\0" + raw.varint(later) + raw.varint(of.get("OffsetDelta", number)) + _bytes(of.get("Key")) + _bytes(of.get("Value"))
    body += raw.varint(len(headers)) + b"".join(_bytes(name) + _bytes(value) for name, value in headers.items())
    return raw.varint(len(body)) + body


def read(data: bytes) -> list[dict[str, Any]]:
    """Decodes every complete batch. Brokers may truncate the last one, which is then reported only as incomplete."""
    found: list[dict[str, Any]] = []
    reader = Reader(data)
    while reader.left:
        if reader.left < HEAD.size + BODY.size or reader.left < 12 + struct.unpack_from(">i", data, reader.at + 8)[0]:
            found.append({"Incomplete": True})
            break
        start = reader.at
        base, length, epoch, magic, crc = HEAD.unpack(reader.take(HEAD.size))
        if magic != 2 or length < HEAD.size + BODY.size - 12:
            raise Malformed(f"no record batch at byte {start}")
        checked = reader.take(length - 9)
        attributes, last, first_ms, last_ms, producer, producer_epoch, sequence, count = BODY.unpack_from(checked)
        found.append({"BaseOffset": base, "PartitionLeaderEpoch": epoch, "Sound": crc32c(checked) == crc, "Attributes": attributes,
                      "LastOffsetDelta": last, "BaseTimestamp": first_ms, "MaxTimestamp": last_ms, "ProducerId": producer,
                      "ProducerEpoch": producer_epoch, "BaseSequence": sequence, "Count": count,
                      "Records": _records(checked[BODY.size :], attributes, count, first_ms)})  # fmt: skip
    return found


def _records(body: bytes, attributes: int, count: int, first_ms: int) -> list[dict[str, Any]]:
    reader, found = Reader(compression.decompress(attributes & CODEC, body) if body else b""), []
    for _ in range(count):
        one = Reader(reader.take(reader.varint()))
        one.take(1)
        row = {"Timestamp": first_ms + one.varint(), "OffsetDelta": one.varint(), "Key": _read_bytes(one), "Value": _read_bytes(one)}
        headers = [(_read_bytes(one), _read_bytes(one)) for _ in range(one.varint())]
        found.append(row | ({"Headers": [list(pair) for pair in headers]} if headers else {}))
    return found


def _read_bytes(reader: Reader) -> str | None:
    size = reader.varint()
    return None if size < 0 else raw.of_bytes(reader.take(size))
