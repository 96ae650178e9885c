"""Generates test cases from the message schemas: every API at every version, and each field with its edge values.

seeds.yaml has one valid request per API. Each case changes one thing in that request and is named after the change, as in
`generated/OffsetCommit/Topics.Partitions.PartitionIndex=-1@10`. Nothing is random, so the same schemas give the same cases.
"""

import copy
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from ordeal.conform.cases import Case, newest, to_step
from ordeal.errors import usage
from ordeal.kafka import schema
from ordeal.kafka.schema import Field

FILE = Path(__file__).with_name("seeds.yaml")
PARTS = {"with", "before", "after", "values", "leave", "own"}
UNKNOWN_ID = "AAAAAAAAAAAAAAAAAAAAZw"
NUMBERS = {"int8": (-2, -1, 0, 1, 127), "int16": (-2, -1, 0, 1, 32767), "uint16": (0, 65535), "int32": (-2, -1, 0, 1, 2**31 - 1),
           "int64": (-2, -1, 0, 1, 2**63 - 1), "float64": (-1.0, 0.0)}  # fmt: skip
LONG = 300  # characters, more than any name may have

Edge = tuple[str, Any]  # the label and the value


def edges(field: Field, now: Any) -> Iterator[Edge]:
    """Yields values that a faulty client might put into the field."""
    if field.type.startswith("[]"):
        yield "null", None
        yield "empty", []
        if now:
            yield "twice", [*now, *copy.deepcopy(now)]
        if field.element != "struct":
            yield from ((f"[{name}]", [value]) for name, value in edges(Field(field.name, field.element, field.versions), None))
    elif field.type == "struct":
        yield "null", None
    elif field.type in ("string", "bytes"):
        yield from (("null", None), ("empty", ""), ("unknown", "nobody-$me"), ("long", "x" * LONG + "$me"), ("odd", "a b/ü-$me"))
    elif field.type == "records":
        yield from (("null", None), ("empty", ""), ("nonsense", "these are no records"))
    elif field.type == "uuid":
        yield from (("zero", "AAAAAAAAAAAAAAAAAAAAAA"), ("unknown", UNKNOWN_ID))
    elif field.type == "bool":
        yield str(not now).lower(), not now
    else:
        yield from ((f"{value:g}" if isinstance(value, float) else str(value), value) for value in NUMBERS[field.type])


def places(
    fields: list[Field], values: dict[str, Any], versions: list[int], path: tuple[str, ...] = ()
) -> Iterator[tuple[tuple[str, ...], Field, list[int]]]:
    """Yields the path of each field whose enclosing structures are present in `values`, with the versions that have the field."""
    for field in fields:
        there = [version for version in versions if version in field.versions]
        if not there:
            continue
        yield (*path, field.name), field, there
        inner = values.get(field.name)
        first = inner[0] if isinstance(inner, list) and inner else inner
        if field.element == "struct" and isinstance(first, dict):
            yield from places(field.fields, first, there, (*path, field.name))


def at(values: Any, path: tuple[str, ...]) -> Any:
    for name in path:
        values = (values[0] if isinstance(values, list) else values).get(name)
    return values


def changed(values: dict[str, Any], path: tuple[str, ...], value: Any) -> dict[str, Any]:
    """Returns a copy with a new value at `path`. In a list, the path follows the first element."""
    fresh = copy.deepcopy(values)
    inner: Any = fresh
    for name in path[:-1]:
        inner = inner[name][0] if isinstance(inner[name], list) else inner[name]
    inner[path[-1]] = value
    return fresh


def _label(value: Any) -> str:
    return re.sub(r"[^\w.,;:*()$-]+", "_", str(value)).strip("_") or "empty"


def of(api: schema.Api, seed: dict[str, Any]) -> Iterator[Case]:
    values, versions = seed.get("with") or {}, [v for v in api.versions if v <= newest(api)]

    def one(name: str, version: int, request: dict[str, Any], **options: Any) -> Case:
        rows = [*seed.get("before", []), {api.name: request, "version": version, **options}, *seed.get("after", [])]
        steps = [to_step(row, "", 0, f"{FILE.name}, {api.name}") for row in rows]
        return Case(f"generated/{api.name}/{name}@{version}", api.name, version, steps, own=bool(seed.get("own")))

    for version in versions:
        yield one("plain", version, values)
        yield one("cut", version, values, cut=1)
        yield one("more", version, values, more="hex:00")
        if version in api.request.flexible:
            yield one("tagged", version, values, tags={4711: "x"})
    for path, field, there in places(api.request.fields, values, versions):
        dotted = ".".join(path)
        if dotted in seed.get("leave", ()):
            continue
        now = at(values, path)
        own = [(_label(value), value) for value in (seed.get("values") or {}).get(dotted, ())]
        for name, value in dict([*edges(field, now), *own]).items():
            if (value == now and type(value) is type(now)) or f"{dotted}={name}" in seed.get("leave", ()):
                continue
            for version in sorted({there[0], there[-1]}):
                yield one(f"{dotted}={name}", version, changed(values, path, value))


def seeds() -> dict[str, dict[str, Any]]:
    import yaml

    return dict(yaml.safe_load(FILE.read_text()))


def everything() -> list[Case]:
    found: list[Case] = []
    for name, seed in seeds().items():
        if set(seed) - PARTS:
            raise usage(f"{FILE.name}, {name}: unknown key {', '.join(set(seed) - PARTS)}")
        found += of(schema.find(name), seed)
    return found
