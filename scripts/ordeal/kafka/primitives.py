"""Encodes and decodes the primitive types of the Kafka protocol."""

import base64
import struct
from typing import Any

NUMBERS = {"bool": ">?", "int8": ">b", "int16": ">h", "uint16": ">H", "int32": ">i", "uint32": ">I", "int64": ">q", "float64": ">d"}
ZERO_ID = base64.urlsafe_b64encode(bytes(16)).decode().rstrip("=")


class Malformed(Exception):
    """The bytes do not match the schema."""


class Reader:
    def __init__(self, data: bytes):
        self.data, self.at = data, 0

    @property
    def left(self) -> int:
        return len(self.data) - self.at

    def take(self, size: int) -> bytes:
        if size < 0 or size > self.left:
            raise Malformed(f"{size} bytes expected at {self.at} of {len(self.data)}")
        self.at += size
        return self.data[self.at - size : self.at]

    def number(self, kind: str) -> Any:
        form = NUMBERS[kind]
        return struct.unpack(form, self.take(struct.calcsize(form)))[0]

    def uvarint(self) -> int:
        value = shift = 0
        while True:
            byte = self.take(1)[0]
            value |= (byte & 0x7F) << shift
            if byte < 0x80:
                return value
            shift += 7
            if shift > 63:
                raise Malformed(f"a number of more than 64 bits at {self.at}")

    def skip_tags(self, flexible: bool) -> None:
        for _ in range(self.uvarint() if flexible else 0):
            self.uvarint()
            self.take(self.uvarint())

    def varint(self) -> int:
        value = self.uvarint()
        return (value >> 1) ^ -(value & 1)


def number(kind: str, value: Any) -> bytes:
    """Encodes a number. One that does not fit is truncated, as it would be by a client with an overflow."""
    form = NUMBERS[kind]
    if kind not in ("bool", "float64"):
        bits = 8 * struct.calcsize(form)
        value = int(value) & ((1 << bits) - 1)
        if not kind.startswith("u") and value >> (bits - 1):
            value -= 1 << bits
    return struct.pack(form, value)


def uvarint(value: int) -> bytes:
    out = bytearray()
    while value > 0x7F:
        out.append(value & 0x7F | 0x80)
        value >>= 7
    out.append(value)
    return bytes(out)


def varint(value: int) -> bytes:
    return uvarint((value << 1) ^ (value >> 63))


def sized(data: bytes) -> bytes:
    return number("int32", len(data)) + data


def to_id(text: str) -> bytes:
    """Returns the 16 bytes of a UUID in Kafka's text form."""
    try:
        found = base64.urlsafe_b64decode(text + "==")
    except ValueError:
        found = b""
    if len(found) != 16:
        raise ValueError(f"'{text}' is not a UUID of 22 URL-safe Base64 characters")
    return found


def of_id(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def to_bytes(value: str | bytes) -> bytes:
    """Decodes text of the form `hex:00ff` as hexadecimal, and encodes any other text as UTF-8."""
    if isinstance(value, bytes):
        return value
    return bytes.fromhex(value[4:]) if value.startswith("hex:") else value.encode()


def of_bytes(data: bytes) -> str:
    try:
        text = data.decode()
    except UnicodeDecodeError:
        return "hex:" + data.hex()
    return text if text.isprintable() and not text.startswith("hex:") else "hex:" + data.hex()
