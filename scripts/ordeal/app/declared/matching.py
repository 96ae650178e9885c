"""Extracts the input ids from an output with the declared method, and infers a method if none was declared."""

import json
import re
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

from ordeal.app.declared.user_code import Hooks
from ordeal.app.inputs import ids_in, is_id, wide_id
from ordeal.app.logs import Record
from ordeal.errors import usage

FORMS = "key, value, header:NAME, json:FIELD, regex:PATTERN or python:FILE"
Matcher = Callable[[Record], list[int] | None]  # None if the ids cannot be found; an empty list if the output has no input by design


def matcher(how: str, hooks: Hooks) -> Matcher:
    kind, _, argument = how.partition(":")
    if how in ("key", "value"):
        return lambda record: ids_in(getattr(record, how)) or None
    if kind == "header" and argument:
        return lambda record: ids_in(record.headers.get(argument)) or None
    if kind == "json" and argument:
        return lambda record: ids_in(json.dumps(field_of(json_of(record), argument)).encode()) or None
    if kind == "regex" and argument:
        return _by_pattern(argument)
    if kind == "python" and argument:
        return _by_function(hooks.function(argument, "match"))
    raise usage(f"match '{how}' is not valid; use {FORMS}", "see docs/reference/application.md")


def anywhere(record: Record) -> list[int] | None:
    """Matches a record of unknown format. A copied header may name only one of its inputs, so it comes last."""
    return ids_in(record.value) or ids_in(record.key) or ids_in(b" ".join(value or b"" for value in record.headers.values())) or None


def json_of(record: Record) -> object:
    try:
        return json.loads(record.value or b"")
    except ValueError, RecursionError:
        return None


def field_of(value: object, path: str) -> object:
    if isinstance(value, dict) and path in value:
        return value[path]
    first, _, rest = path.partition(".")
    return field_of(value.get(first), rest) if isinstance(value, dict) and rest else None


def _by_pattern(text: str) -> Matcher:
    try:
        pattern = re.compile(text.encode())
    except re.error as error:
        raise usage(
            f"match 'regex:{text}': {error}", "the first group of the pattern must match the id; without a group, the entire match is used"
        ) from error

    def match(record: Record) -> list[int] | None:
        parts = (found[min(1, pattern.groups)] or b"" for found in pattern.finditer(record.value or b""))
        return ids_in(b" ".join(parts)) or None

    return match


def _by_function(function: Callable[[Record], Any]) -> Matcher:
    def match(record: Record) -> list[int] | None:
        found = function(record)
        try:
            numbers = [wide_id(int(one)) for one in (found if isinstance(found, list | tuple | set) else [found])]
        except TypeError, ValueError, OverflowError:
            return None
        return list(dict.fromkeys(numbers)) if all(map(is_id, numbers)) else None

    return match


def paths_in(value: object, before: str = "") -> Iterator[str]:
    for name, inner in value.items() if isinstance(value, dict) else ():
        yield from paths_in(inner, f"{before}{name}.") if isinstance(inner, dict) else [before + name]


def propose(records: Sequence[Record]) -> str | None:
    """Returns the first method that matches all records. Headers come last, because frameworks copy them from the triggering record."""
    first = records[0]
    ways = [*(f"json:{path}" for path in paths_in(json_of(first))), "key", "value", *(f"header:{name}" for name in first.headers)]
    return next((how for how in ways if all(map(matcher(how, Hooks(Path())), records))), None)
