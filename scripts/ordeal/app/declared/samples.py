"""Makes inputs from a few of the user's own JSON records."""

import json
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from ordeal.app.inputs import Fields, fill, serial_of
from ordeal.config.plans import READ_BYTES, read_bounded
from ordeal.errors import usage

HELP = "see docs/reference/application.md"
ID_NAME = re.compile(r"(^|[_.-])(?i:id|uuid|guid)$|[a-z](Id|ID|Uuid)$")
UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", re.IGNORECASE)
NUMBERS = {f"{{{name}:int}}": name for name in ("id", "n", "amount")}
DEPTH_MAX = 100
Record = dict[str, Any]


def read_text(file: Path) -> str:
    if len(data := read_bounded(file)) >= READ_BYTES:
        raise usage(f"{file}: it is larger than {READ_BYTES >> 20} MiB", HELP)
    try:
        return data.decode(json.detect_encoding(data))
    except UnicodeDecodeError as error:
        raise usage(f"{file}: byte {error.start} is not valid {error.encoding}", "save the file as UTF-8") from error


def read(file: Path) -> list[Record]:
    """Accepts JSON objects one after the other, or in arrays."""
    text, at, found = read_text(file), 0, []
    while start := re.compile(r"\S").search(text, at):
        try:
            value, at = json.JSONDecoder().raw_decode(text, start.start())
            _check_depth(value, DEPTH_MAX)
        except (ValueError, RecursionError) as error:
            raise usage(f"{file}: it is not valid JSON: {error}", HELP) from error
        found += (records := value if isinstance(value, list) else [value])
        if not all(isinstance(record, dict) for record in records):
            raise usage(f"{file}:{len(text[: start.end()].splitlines())}: a JSON object is expected", HELP)
    if not found:
        raise usage(f"{file}: it has no record", HELP)
    return found


def _check_depth(value: object, left: int) -> None:
    if not left:
        raise ValueError(f"it has more than {DEPTH_MAX} levels")
    for inner in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
        _check_depth(inner, left - 1)


class Samples:
    def __init__(self, records: Sequence[Record], origin: Path):
        """Puts the placeholder of the id into the records, unless they have it."""
        self._records, self.id_field = records, ""
        marked = [bool(re.search(r'\{id\}|"\{id:int\}"', json.dumps(record, default=str))) for record in records]
        if all(marked):
            return
        leaves = [dict(_leaves(record, ())) for record in records]
        columns = {path: [one[path][path[-1]] for one in leaves] for path in leaves[0] if all(path in one for one in leaves)}
        ids = [path for path, values in columns.items() if ID_NAME.search(path[-1]) or UUID.fullmatch(str(values[0]))]
        if any(marked) or not ids:
            cause = f"record {marked.index(False) + 1} has no {{id}}" if any(marked) else "no field looks like an id in every record"
            raise usage(
                f"{origin}: {cause}", 'in a sample, write "{id}" or "{id:int}" in a field that the application copies to its output'
            )
        path = min(ids, key=lambda path: (-len(set(columns[path])), len(path), path[-1].lower() != "id"))
        for one, value in zip(leaves, columns[path], strict=True):
            one[path][path[-1]] = _with_placeholder(value)
        self.id_field = ".".join(path)

    def record(self, fields: Fields) -> Record:
        return dict(_filled(self._records[serial_of(fields.id) % len(self._records)], fields))


def _leaves(record: Record, before: tuple[str, ...]) -> Iterator[tuple[tuple[str, ...], Record]]:
    """Yields the path of each string or integer, with the object that contains it."""
    for name, value in record.items():
        if isinstance(value, dict):
            yield from _leaves(value, (*before, name))
        elif type(value) in (str, int) and value not in NUMBERS:
            yield (*before, name), record


def _with_placeholder(value: str | int) -> str:
    """An id has as many digits as the last group of a UUID."""
    if isinstance(value, int):
        return "{id:int}"
    return (value[:-12] if UUID.fullmatch(value) else value.rstrip("0123456789")) + "{id}"


def _filled(value: Any, fields: Fields) -> Any:
    if isinstance(value, dict):
        return {name: _filled(inner, fields) for name, inner in value.items()}
    if isinstance(value, list):
        return [_filled(inner, fields) for inner in value]
    if not isinstance(value, str) or "{" not in value:
        return value
    return getattr(fields, NUMBERS[value]) if value in NUMBERS else fill(value, {name: str(one) for name, one in vars(fields).items()})
