"""Chooses the field of a sample that gets the id of each input, and the form of the id that fits the field's type."""

import itertools
import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NamedTuple

from ordeal.app.declared import json_text
from ordeal.app.declared.json_text import Span, unquoted
from ordeal.app.declared.samples import HAS_ID, Sample
from ordeal.app.inputs import Fields, make_id, narrow_id
from ordeal.app.schemas.formats import Schema, reported_as
from ordeal.errors import OrdealError, usage

ID_NAME = re.compile(r"(^|[_.-])(?i:id|uuid|guid)$|[a-z](Id|ID|Uuid)$")
UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", re.IGNORECASE)
BRANCHES = ("string", "long", "int")  # of a union in Avro's JSON encoding, if there is no schema
TEXT, WIDE, NARROW = '"{id}"', '"{id:int}"', '"{id:int32}"'
FORMS = (TEXT, WIDE, NARROW)
MARK_HINT = 'in a sample, write "{id}" or "{id:int}" in a field that the application copies to its output'
TRIED = Fields.of(make_id(1), 1)
ATTEMPTS_MAX = 243  # every combination of forms for five fields


class Candidate(NamedTuple):
    rank: tuple[int, bool, bool]  # the lowest is the best
    name: str
    samples: list[Sample]


def with_ids(samples: Sequence[Sample], schema: Schema | None, origin: object) -> tuple[list[Sample], str]:
    """Returns samples that have the placeholder of the id, and its field unless the user has placed it."""
    marked = [sample.has_id for sample in samples]
    if any(marked) and not all(marked):
        raise usage(f"{origin}: record {marked.index(False) + 1} has no {{id}}", MARK_HINT)
    if all(marked):
        return [_fitted(sample, schema, f"{origin}: record {number}") for number, sample in enumerate(samples, 1)], ""
    for number, sample in enumerate(samples, 1) if schema else ():
        _encoded(sample, schema, f"{origin}: record {number}")
    leaves = [dict(_leaves(sample.value, 0, (), schema)) for sample in samples]
    columns = {path: [one[path] for one in leaves] for path in leaves[0] if all(path in one for one in leaves)}
    named = [path for path, spans in columns.items() if ID_NAME.search(path[-1]) or UUID.fullmatch(unquoted(spans[0].of(samples[0].value)))]
    if not named:
        raise usage(f"{origin}: no field looks like an id in every record", MARK_HINT)
    candidates = sorted(found for path in named if (found := _candidate(samples, ".".join(path), columns[path], schema)))
    if not candidates:
        raise usage(f"{origin}: an id does not fit the type of {' or '.join(map('.'.join, named))}", MARK_HINT)
    if len(tied := [one.name for one in candidates if one.rank == candidates[0].rank]) > 1:
        raise usage(f"{origin}: the id could be in {', '.join(tied[:-1])} or {tied[-1]}; write {{id}} in one of them", MARK_HINT)
    return candidates[0].samples, candidates[0].name


def _leaves(text: str, start: int, before: tuple[str, ...], schema: Schema | None) -> Iterator[tuple[tuple[str, ...], Span]]:
    """Yields the path of each string or integer. The branch of a union is no part of a path, unless it looks like an id itself."""
    members = json_text.members(text, start)
    for name, span in members:
        is_branch = len(members) == 1 and name in (schema.branches if schema else BRANCHES) and not ID_NAME.search(name)
        path = before if is_branch else (*before, name)
        if text[span.start] == "{":
            yield from _leaves(text, span.start, path, schema)
        elif path and re.fullmatch(r'-?\d+|".*', span.of(text)):
            yield path, span


def _candidate(samples: Sequence[Sample], name: str, spans: list[Span], schema: Schema | None) -> Candidate | None:
    """Returns None if the schema allows no id in the field. A key or a header that repeats the field gets the id too."""
    found, texts = [], [span.of(sample.value) for sample, span in zip(samples, spans, strict=True)]
    in_key = [_repetition(sample.key or "", name.rpartition(".")[2], text) for sample, text in zip(samples, texts, strict=True)]
    headers = [header for header in samples[0].headers if all(s.headers.get(header) == unquoted(t) for s, t in zip(samples, texts))]
    for sample, span, text, at in zip(samples, spans, texts, in_key, strict=True):
        forms = [replace(sample, value=sample.value[: span.start] + form + sample.value[span.end :]) for form in _forms(text)]
        fitting = next((pair for pair in zip(forms, _forms(text), strict=True) if _fits(pair[0], schema, 1)), None)
        if not fitting:
            return None
        copy, key = unquoted(fitting[1]), sample.key
        if key and at and all(in_key):
            key = key[: at.start] + (fitting[1] if at.start else copy) + key[at.end :]
        repeated = {header: copy for header in headers if not text.isdecimal() or ID_NAME.search(header)}
        found.append(replace(fitting[0], key=key, headers=sample.headers | repeated))
    return Candidate((-len(set(texts)), name.lower() != "id", "{id:int32}" in found[0].value), name, found)


def _repetition(key: str, name: str, text: str) -> Span | None:
    """Returns where a key repeats a field: as a whole, or as a member of the same name."""
    if key == unquoted(text):
        return Span(0, len(key))
    found = re.search(rf'[{{,]\s*"{re.escape(name)}"\s*:\s*({re.escape(text)})\s*[,}}]', key)
    return Span(*found.span(1)) if found else None


def _forms(text: str) -> list[str]:
    """An id has as many digits as the last group of a UUID. Protobuf's JSON may have an integer in a string."""
    if not text.startswith('"') or text.endswith(':int}"'):
        return [WIDE, NARROW]
    before = value[:-12] if UUID.fullmatch(value := unquoted(text)) else value.rstrip("0123456789")
    as_text = json.dumps(before + "{id:text}", ensure_ascii=text.isascii())
    return [as_text] if before else [as_text, NARROW]


def _fitted(sample: Sample, schema: Schema | None, place: str) -> Sample:
    """A placeholder that is a whole value takes the first form that the schema accepts."""
    parts = re.split(rf"(?<!\\)({'|'.join(map(re.escape, FORMS))})", sample.value)
    choices = [[part, *(form for form in FORMS if form != part)] if part in FORMS else [part] for part in parts]
    for choice in itertools.islice(itertools.product(*choices), ATTEMPTS_MAX):
        if _fits(attempt := replace(sample, value="".join(choice)), schema, len(HAS_ID.findall(sample.value))):
            return attempt
    _encoded(sample, schema, place)
    raise usage(f"{place}: the schema does not preserve its {{id}}, because the field is unknown or its type cannot hold an id", MARK_HINT)


def _encoded(sample: Sample, schema: Schema | None, place: str) -> str:
    """Returns the value as an application would read it."""
    with reported_as(place):
        text = sample.filled(TRIED).value
        return json.dumps(schema.decode(schema.encode(text)), default=str) if schema else text


def _fits(sample: Sample, schema: Schema | None, ids: int) -> bool:
    try:
        return len(re.findall(f"{TRIED.id}|{narrow_id(TRIED.id)}", _encoded(sample, schema, ""))) >= ids
    except OrdealError:
        return False
