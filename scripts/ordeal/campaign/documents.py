"""Reads result files, which may come from other machines and from interrupted runs."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any, cast

from ordeal import paths
from ordeal.campaign.entries import Entry
from ordeal.errors import OUTCOME_WORDS, OrdealError, usage

Row = dict[str, Any]


def _rejected(place: str, cause: object) -> OrdealError:
    return usage(f"{place} cannot be read: {cause}", "restore the file, or move its directory away")


def _text(file: Path) -> str:
    try:
        return file.read_text(encoding="utf-8-sig")
    except (OSError, UnicodeError) as error:
        raise _rejected(paths.shown(file), error) from error


def _object(text: str, place: str, fields: dict[str, type]) -> Row:
    try:
        found = json.loads(text)
    except ValueError as error:
        raise _rejected(place, error) from error
    for name, kind in fields.items():
        if not isinstance(found, dict) or not isinstance(found.get(name), kind):
            raise _rejected(place, f"{name} is missing or invalid")
    return found


def document(file: Path, **fields: type) -> Row:
    return _object(_text(file), paths.shown(file), fields)


def ledger(file: Path) -> Iterator[Entry]:
    """A line that an interrupted writer did not finish is no result, and its seed counts as not run."""
    for number, line in enumerate(_text(file).splitlines(), 1):
        if not line.strip() or (line.startswith("{") and line.count("{") > line.count("}")):
            continue
        row = _object(line, f"{paths.shown(file)}:{number}", {"seed": int, "exit": int, "commit": str})
        if row["exit"] not in OUTCOME_WORDS:
            raise _rejected(f"{paths.shown(file)}:{number}", f"{row['exit']} is not an exit code")
        yield cast("Entry", row)
