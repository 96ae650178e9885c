"""Reads a few of the user's own JSON records, with their keys and headers, and fills in their placeholders."""

import json
import re
from collections.abc import Callable, Collection
from dataclasses import dataclass, field, replace
from pathlib import Path

from ordeal.app.declared import json_text
from ordeal.app.declared.json_text import unquoted
from ordeal.app.inputs import Fields, narrow_id
from ordeal.app.schemas.files import read_text
from ordeal.app.schemas.formats import HELP, reported_as
from ordeal.errors import usage

# A number replaces its whole string. `${id}` is left for a shell, so `{id:text}` stands where a dollar sign may precede the id.
PLACEHOLDER = re.compile(r'(?<!\\)"\{((?:id|n|amount):int|id:int32)\}"|(?<!\$)\{(id|key|n|amount)\}|\{(id:text|id:int32|id:int)\}')
HAS_ID = re.compile(r"(?<!\$)\{id\}|\{id:(text|int|int32)\}")
BARE = re.compile(rf"{json_text.STRING}|\{{(id|n|amount)(:int|:int32)?\}}")
VALUES = ("value", "payload")
# kcat -J, rpk and the REST proxies print these beside the value.
AROUND_VALUE = re.compile(r"key|headers|topic|partition|offset|timestamp|timestamp_?[tT]ype|ts|tstype|broker|(key|value)_schema_id")


@dataclass(frozen=True)
class Sample:
    value: str  # compact JSON
    has_key: bool = False
    key: str | None = None
    headers: dict[str, str] = field(default_factory=dict)

    @property
    def has_id(self) -> bool:
        return any(HAS_ID.search(text) for text in (self.value, self.key or "", *self.headers.values()))

    def mapped(self, change: Callable[[str], str]) -> Sample:
        headers = {name: change(text) for name, text in self.headers.items()}
        return replace(self, value=change(self.value), key=self.key and change(self.key), headers=headers)

    def filled(self, fields: Fields) -> Sample:
        def text_of(found: re.Match[str]) -> str:
            name = found[1] or found[2] or found[3]
            return str(narrow_id(fields.id) if name == "id:int32" else getattr(fields, name.partition(":")[0]))

        return self.mapped(lambda text: PLACEHOLDER.sub(text_of, text))


def read(file: Path, may_have_keys: bool, schema_fields: Collection[str]) -> list[Sample]:
    """Records whose members are all in `schema_fields` are values, even if they look like a key and a value."""
    records = _records(file)
    members = [{name: span.of(text) for name, span in json_text.members(text)} for text in records]
    names = {name for one in members for name in one}
    are_wrapped = (
        len(value_names := [name for name in names if not AROUND_VALUE.fullmatch(name)]) == 1
        and value_names[0] in VALUES
        and not names.isdisjoint(("key", "headers"))
        and not names.issubset(schema_fields)
        and any(unquoted(one.get(value_names[0], "")).lstrip().startswith(('{"', "{ ", "{\n", "{\r")) for one in members)
    )
    if not (are_wrapped and may_have_keys):
        return [Sample(text) for text in records]
    found = []
    for number, one in enumerate(members, 1):
        with reported_as(f"{file}: record {number}"):
            key = None if one.get("key", "null") == "null" else unquoted(one["key"])
            found.append(Sample(_value(unquoted(one.get(value_names[0], ""))), "key" in one, key, _headers(one.get("headers", "null"))))
    return found


def _with_quotes(text: str) -> str:
    """Turns a placeholder that stands for a whole number, as in the template of a value, into valid JSON."""
    return BARE.sub(lambda found: f'"{{{found[1]}{found[2] or ":int"}}}"' if found[1] else found[0], text)


def _records(file: Path) -> list[str]:
    """Accepts JSON objects one after the other, or in arrays."""
    text, found = _with_quotes(read_text(file)), []
    try:
        spans = list(json_text.values(text))
    except ValueError as error:
        raise usage(f"{file}: it is not valid JSON: {error}", HELP) from error
    for span in spans:
        for record in json_text.items(text, span.start) if text[span.start] == "[" else [span]:
            if text[record.start] != "{":
                raise usage(f"{file}:{len(text[: record.start + 1].splitlines())}: a JSON object is expected", HELP)
            found.append(json_text.compact(record.of(text)))
    if not found:
        raise usage(f"{file}: it has no record", HELP)
    return found


def _value(text: str) -> str:
    text = _with_quotes(text.strip())
    if not text.startswith("{") or len(list(json_text.values(text))) != 1:
        raise ValueError("its value is not a JSON object")
    return json_text.compact(text)


def _headers(text: str) -> dict[str, str]:
    """Accepts an object, a list of objects with a key or a name and a value, and a list of names and values in turn."""
    parts = [span.of(text) for span in json_text.items(text)] if text[0] in "[{" else []
    if text[0] == "[" and all(part.startswith("{") for part in parts):
        rows = [{name: span.of(part) for name, span in json_text.members(part)} for part in parts]
        parts = [one for row in rows for one in (row.get("key", row.get("name", "null")), row.get("value", "null"))]
    names = [json.loads(name) for name in parts[::2]]
    if len(parts) % 2 or not all(isinstance(name, str) for name in names) or (text[0] not in "[{" and text != "null"):
        raise ValueError('its headers must be like {"name": "text"}')
    for name, value in zip(names, parts[1::2], strict=True):
        if value == "null" or names.count(name) > 1:
            raise ValueError(f"the header {name} is {'null' if value == 'null' else 'repeated'}, which is not supported")
    return {name: unquoted(value) for name, value in zip(names, parts[1::2], strict=True)}
