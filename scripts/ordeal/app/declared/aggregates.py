"""Defines the running values that an application may keep per key, and reads them from its outputs."""

import copy
import json
import re
from collections.abc import Callable
from typing import Any

from ordeal.app.declared import matching
from ordeal.app.declared.user_code import Hooks
from ordeal.app.inputs import Fields
from ordeal.app.logs import Record
from ordeal.errors import usage

FORMS = "count, sum, latest or python:FILE"
WHOLE_VALUE = "."
Fold = Callable[[Any, Fields], Any]  # returns a key's value after an input; the value before its first input is None
ADDITIVE: dict[str, Fold] = {"count": lambda value, _: (value or 0) + 1, "sum": lambda value, one: (value or 0) + one.amount}
BUILT_IN: dict[str, Fold] = ADDITIVE | {"latest": lambda _, one: one.amount}
SEPARATORS = re.compile(rb"[\s|,;=:]+")
BINARY = re.compile(r"[\0-\x08\x0e-\x1f]")


def fold(name: str, how: str, hooks: Hooks) -> Fold:
    kind, _, file = how.partition(":")
    if name and how in BUILT_IN:
        return BUILT_IN[how]
    if not (name and kind == "python" and file):
        raise usage(f"state '{name}={how}' is not valid; use FIELD={FORMS}", "see docs/reference/application.md")
    function = hooks.function(file, "fold")
    return lambda value, one: function(copy.deepcopy(value), one)


def described(name: str) -> str:
    return "the value" if name == WHOLE_VALUE else f"the {'column' if name.isdecimal() else 'field'} {name}"


def excess(how: str, found: object, expected: object) -> int:
    """Returns by how much a count or a sum is too high, or 0 if the values cannot be compared."""
    comparable = how in ADDITIVE and type(found) is int and type(expected) is int
    return max(-(2**62), min(2**62, found - expected)) if comparable else 0  # type: ignore[operator]


def shown(value: object) -> str:
    return json.dumps(value, default=repr)[:200]


def fields_in(record: Record) -> list[str]:
    columns = _columns(record)
    numbers = [str(number) for number in range(1, len(columns) + 1)] if len(columns) > 1 else [WHOLE_VALUE]
    return list(matching.paths_in(matching.json_of(record))) or numbers


def values_in(record: Record) -> dict[str, object]:
    """Returns nothing for binary data, whose fields cannot be distinguished."""
    if not _is_long(record) and BINARY.search((record.value or b"").decode(errors="replace")):
        return {}
    parsed = matching.json_of(record)
    found = {path: matching.field_of(parsed, path) for path in matching.paths_in(parsed)}
    if found or isinstance(parsed, list):
        return found or {WHOLE_VALUE: parsed}
    return {name: value_in(record, name) for name in fields_in(record)}


def _columns(record: Record) -> list[bytes]:
    """Splits a row as database clients print it."""
    return [] if _is_long(record) else SEPARATORS.split((record.value or b"").strip())


def _is_long(record: Record) -> bool:
    """Eight bytes that are not text are a 64-bit integer, as Kafka's LongSerializer writes it."""
    return bool(record.value and len(record.value) == 8 and record.value[0] == 0)


def value_in(record: Record, name: str) -> object:
    parsed = matching.json_of(record)
    if name == WHOLE_VALUE:
        return int.from_bytes(record.value or b"") if _is_long(record) else parsed
    if isinstance(parsed, dict) or not name.isdecimal():
        return matching.field_of(parsed, name)
    column = b"".join(_columns(record)[int(name) - 1 :][:1])
    return int(column) if re.fullmatch(rb"-?\d{1,18}", column) else column.decode(errors="replace")
