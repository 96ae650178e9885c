"""Converts between Avro and JSON values."""

import io
import json
import time
from collections.abc import Mapping
from typing import Any

import fastavro

UUID = "00000000-0000-4000-8000-000000000001"
# A 32-bit integer cannot hold an id, so its example is a placeholder that makes it no candidate.
EXAMPLES = {"null": None, "boolean": True, "int": "{amount:int}", "long": 1, "float": 1.0, "double": 1.0, "string": "a", "bytes": b"\1"}


class Schema:
    def __init__(self, text: str, references: Mapping[str, str]):
        self._named: dict[str, Any] = {}
        for one in (*references.values(), text):
            self._schema = fastavro.parse_schema(json.loads(one), self._named)

    def encode(self, record: dict[str, Any]) -> bytes:
        fastavro.validate(record, self._schema)
        fastavro.schemaless_writer(data := io.BytesIO(), self._schema, record)
        return data.getvalue()

    def decode(self, data: bytes) -> object:
        return fastavro.schemaless_reader(io.BytesIO(data), self._schema, None)

    def example(self) -> dict[str, Any]:
        if not isinstance(found := self._example(self._schema, ()), dict):
            raise ValueError("it does not describe a record")
        return found

    def _example(self, of: Any, within: tuple[str, ...]) -> Any:
        match of:
            case str():
                return EXAMPLES[of] if of in EXAMPLES else self._example(self._named[of], within)
            case list():
                return self._example(next((one for one in of if one not in ("null", *within)), "null"), within)
            case {"logicalType": "uuid", "type": "string"}:
                return UUID
            case {"logicalType": "timestamp-millis" | "timestamp-micros" as unit}:
                return time.time_ns() // (10**6 if unit.endswith("millis") else 10**3)
            case {"fields": fields, "name": name}:
                return {one["name"]: self._example(one["type"], (*within, name)) for one in fields}
            case {"items": items}:
                return [] if items in within else [self._example(items, within)]
            case {"type": "map"}:
                return {}
            case {"symbols": symbols}:
                return symbols[0]
            case {"size": size}:
                return bytes(size)
        return self._example(of["type"], within)
