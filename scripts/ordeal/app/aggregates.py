"""Defines the running values that an application may keep per key, and reads them from its outputs."""

import copy
import re
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ordeal.app import matching, user_code
from ordeal.app.inputs import Fields
from ordeal.app.logs import Record
from ordeal.errors import usage

FORMS = "count, sum or python:FILE"
WHOLE_VALUE = "."
Fold = Callable[[Any, Fields], Any]  # returns a key's value after an input; the value before its first input is None
BUILT_IN: dict[str, Fold] = {"count": lambda value, _: (value or 0) + 1, "sum": lambda value, one: (value or 0) + one.amount}


def fold(name: str, how: str, directory: Path) -> Fold:
    kind, _, file = how.partition(":")
    if name and how in BUILT_IN:
        return BUILT_IN[how]
    if not (name and kind == "python" and file):
        raise usage(f"state '{name}={how}' is not valid; use FIELD={FORMS}", "see docs/reference/application.md")
    function = user_code.function(directory / file, "fold")
    return lambda value, one: function(copy.deepcopy(value), one)


def described(name: str) -> str:
    return "the value" if name == WHOLE_VALUE else f"the field {name}"


def fields_in(record: Record) -> list[str]:
    return list(matching.paths_in(matching.json_of(record))) or [WHOLE_VALUE]


def value_in(record: Record, name: str) -> object:
    """Eight bytes that are not text are a 64-bit integer, as Kafka's LongSerializer writes it."""
    if name != WHOLE_VALUE:
        return matching.field_of(matching.json_of(record), name)
    return int.from_bytes(record.value) if record.value and re.fullmatch(rb"\0.{7}", record.value, re.DOTALL) else matching.json_of(record)
