"""Converts a JSON value to what fastavro writes. It accepts Avro's JSON encoding as well as plain JSON."""

import datetime
import re
import uuid
from collections.abc import Mapping
from decimal import Decimal
from typing import Any

import fastavro

KINDS: dict[str, tuple[type, ...]] = {
    **dict.fromkeys(("int", "long"), (int,)),
    **dict.fromkeys(("float", "double"), (int, float, Decimal)),
    **dict.fromkeys(("string", "bytes", "fixed", "enum"), (str,)),
    **dict.fromkeys(("record", "error", "map"), (dict,)),
    "array": (list,),
    "boolean": (bool,),
    "null": (type(None),),
}
FRACTION = re.compile(r"-?\d+\.\d+", re.ASCII)


class Mismatch(ValueError):
    def __init__(self, path: str, problem: str):
        super().__init__(f"{f'the field {path[1:]}' if path else 'the record'} {problem}")
        self.depth = path.count(".")


class Converter:
    def __init__(self, named: Mapping[str, Any]):
        self._named = named

    def convert(self, value: Any, of: Any, path: str = "") -> Any:
        if isinstance(of, list):
            return self._branch(value, of, path)
        of = self._named.get(of, {"type": of}) if isinstance(of, str) else of
        if (logical := _logical(value, of, path)) is not None:
            return logical
        if type(value) not in KINDS[kind := of["type"]]:
            raise Mismatch(path, f"has {_shown(value)} where the schema has {of.get('name', kind)}")
        match kind:
            case "record" | "error":
                return {one["name"]: self._field(value, one, f"{path}.{one['name']}") for one in of["fields"]}
            case "array":
                return [self.convert(one, of["items"], f"{path}.{at}") for at, one in enumerate(value)]
            case "map":
                return {name: self.convert(one, of["values"], f"{path}.{name}") for name, one in value.items()}
            case "float" | "double":
                return float(value)
            case "bytes" | "fixed":
                if max(value, default="") > "\xff" or len(value) != of.get("size", len(value)):
                    raise Mismatch(path, f"needs {of.get('size', 'its')} bytes as characters up to \\u00ff, but has {_shown(value)}")
                return value.encode("latin-1")
        if not (value in of["symbols"] if kind == "enum" else fastavro.validate(value, kind, raise_errors=False)):
            raise Mismatch(path, f"has {_shown(value)}, which does not fit {of.get('name', kind)}")
        return value

    def _field(self, record: dict[str, Any], field: dict[str, Any], path: str) -> Any:
        is_optional = "default" in field or (isinstance(field["type"], list) and "null" in field["type"])
        if field["name"] not in record and not is_optional:
            raise Mismatch(path, "is missing, and has no default")
        return self.convert(record.get(field["name"], field.get("default")), field["type"], path)

    def _branch(self, value: Any, union: list[Any], path: str) -> tuple[str, Any]:
        """Avro's JSON encoding wraps a value in the name of its branch. Otherwise the branch that knows most of its fields is taken."""
        branches = {one if isinstance(one, str) else one.get("name", one["type"]): one for one in union}
        only = next(iter(value)) if isinstance(value, dict) and len(value) == 1 else ""
        attempts = [(name, value[only]) for name in branches if only and only in (name, name.rpartition(".")[2])]
        attempts += [(name, value) for name in sorted(branches, key=lambda name: self._unknown_fields(value, name))]
        errors = []
        for name, inner in attempts:
            try:
                return name, self.convert(inner, branches[name], path)
            except Mismatch as error:
                errors += [] if name == "null" else [error]
        raise max(errors, key=lambda error: error.depth, default=Mismatch(path, "must be null"))

    def _unknown_fields(self, value: Any, name: str) -> int:
        fields = self._named.get(name, {}).get("fields")
        return len(value.keys() - {one["name"] for one in fields}) if isinstance(value, dict) and fields is not None else 0


def _logical(value: Any, of: dict[str, Any], path: str) -> Any:
    """Returns the value of a logical type as people write it, or a float that JSON lacks, and None for any other value."""
    kind, is_text = of.get("logicalType", ""), isinstance(value, str)
    try:
        if kind == "decimal" and (type(value) in (int, Decimal) or (is_text and FRACTION.fullmatch(value))):
            return Decimal(value)
        if is_text and of["type"] in ("float", "double") and value in ("NaN", "Infinity", "-Infinity"):
            return float(value)
        if is_text and kind == "uuid" and of["type"] == "fixed" and len(value) != of["size"]:
            return uuid.UUID(value).bytes
        if is_text and kind == "date":
            return datetime.date.fromisoformat(value)
        if is_text and kind in ("time-millis", "time-micros"):
            return datetime.time.fromisoformat(value)
        if is_text and kind.endswith(("timestamp-millis", "timestamp-micros")):
            moment = datetime.datetime.fromisoformat(value)
            return moment if moment.tzinfo or kind.startswith("local") else moment.replace(tzinfo=datetime.UTC)
    except ValueError as error:
        raise Mismatch(path, f"has {_shown(value)}, which is not a {kind}") from error
    return None


def _shown(value: object) -> str:
    kinds = {dict: "an object", list: "an array", type(None): "null"}
    return kinds.get(type(value)) or (f"{value!r:.60}" if isinstance(value, str) else f"{str(value).lower():.60}")
