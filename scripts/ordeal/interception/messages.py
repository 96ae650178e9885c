"""Decodes and encodes the frames that the proxy holds. Records stay as bytes, so that they are forwarded unchanged."""

import dataclasses
import functools
import struct
from collections.abc import Iterator
from typing import Any, TypeVar

from ordeal.kafka import codec, schema
from ordeal.kafka.connection import API_VERSIONS
from ordeal.kafka.primitives import ZERO_ID, Malformed, Reader, of_bytes, sized

Node = TypeVar("Node", schema.Message, schema.Field)


def _with_raw_records(node: Node) -> Node:
    fields = [dataclasses.replace(one, type="bytes") if one.type == "records" else _with_raw_records(one) for one in node.fields]
    return dataclasses.replace(node, fields=fields)


@functools.cache
def _api_of(key: int) -> schema.Api:
    api = next(one for one in schema.apis().values() if one.key == key)
    return schema.Api(_with_raw_records(api.request), _with_raw_records(api.response))


def _normalize(fields: list[schema.Field], version: int, body: codec.Values) -> None:
    """Ignores unknown tags and rejects a misplaced null, as a broker does."""
    for name in body.keys() - {field.name for field in fields}:
        del body[name]
    for field in (one for one in fields if one.name in body):
        if (value := body[field.name]) is None and version not in field.nullable:
            raise Malformed(f"{field.name} is null")
        for inner in _elements(value) if field.fields else ():
            _normalize(field.fields, version, inner)


def _elements(value: Any) -> Iterator[Any]:
    return filter(None, value if isinstance(value, list) else [value])


def correlation_of(response: bytes) -> int:
    return int(struct.unpack_from(">i", response, 4)[0])


class Request:
    """The constructor raises Malformed."""

    def __init__(self, frame: bytes):
        reader = Reader(frame)
        _, key, self.version, self.correlation = (int(reader.number(kind)) for kind in ("int32", "int16", "int16", "int32"))
        self.api = _api_of(key)
        if self.version not in self.api.versions:
            raise Malformed(f"{self.api.name} has no version {self.version}")
        self.client = of_bytes(reader.take(max(0, reader.number("int16"))))
        reader.skip_tags(self.version in self.api.request.flexible)
        self._header = frame[4 : len(frame) - reader.left]
        self._response_header = frame[8:12] + b"\0" * (self.version in self.api.response.flexible and key != API_VERSIONS)
        self.body = codec.decode(self.api.request, self.version, reader.take(reader.left))
        _normalize(self.api.request.fields, self.version, self.body)
        try:
            self.encode(self.body)  # a refusal repeats parts of it
        except ValueError as error:
            raise Malformed(str(error)) from error

    @property
    def has_response(self) -> bool:
        return self.body.get("Acks") != 0

    def encode(self, body: codec.Values) -> bytes:
        return sized(self._header + codec.encode(self.api.request, self.version, body))

    def placeholder(self) -> bytes:
        """A request without effect. Its response marks the place of a refusal among the connection's other responses."""
        return sized(struct.pack(">hhih", API_VERSIONS, 0, self.correlation, 0))

    def decode_response(self, frame: bytes) -> codec.Values:
        return codec.decode(self.api.response, self.version, frame[4 + len(self._response_header) :])

    def encode_response(self, body: codec.Values) -> bytes:
        return sized(self._response_header + codec.encode(self.api.response, self.version, body))


def _is_topic(field: schema.Field) -> bool:
    return field.entity == "topicName" or field.name == "TopicId"


def can_name_topics(fields: list[schema.Field]) -> bool:
    return any(_is_topic(field) or can_name_topics(field.fields) for field in fields)


def topics_in(fields: list[schema.Field], body: codec.Values) -> Iterator[str]:
    """Yields names or ids, as the version has them."""
    for field in fields:
        for value in _elements(body.get(field.name)):
            if field.fields:
                yield from topics_in(field.fields, value)
            elif _is_topic(field) and value != ZERO_ID:
                yield value
