"""Decides which rows of a campaign's ledger can be reused."""

import hashlib
import json
import os
import re
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.errors import HARNESS
from ordeal.tail import Tail

Row = dict[str, Any]


def fingerprint(options: object, programs: Iterable[str]) -> str:
    """Hashes the resolved options, the files that they name, and these programs of Ordeal."""
    digest = hashlib.sha256(json.dumps(options, sort_keys=True, default=str).encode())
    for name in [*sorted(set(filter(os.path.isfile, _words(options)))), *(str(paths.binary(name)) for name in programs)]:
        if os.access(name, os.R_OK):
            with open(name, "rb") as file:
                digest.update(hashlib.file_digest(file, "sha256").digest())
    return digest.hexdigest()[:16]


def resume(ledger: Path, fingerprint: str, jobs: Iterable[object], key: str = "seed") -> tuple[str, list[Row]]:
    """Returns the id of the campaign, and its earlier rows. Only the ledger's last campaign continues, if it lacks a job."""
    rows = Tail(ledger).read()
    latest = str(rows[-1].get("campaign")) if rows else ""
    own = [row for row in rows if row.get("campaign") == latest and row["exit"] != HARNESS]
    if latest.startswith(fingerprint) and set(jobs) - {row[key] for row in own if row.get("origin", "seed") == "seed"}:
        return latest, own
    return f"{fingerprint}-{len(rows)}", []


def _words(value: object) -> list[str]:
    """Returns the strings in a value, and the words of those that are commands."""
    if isinstance(value, str):
        return [value, *value.split("'"), *value.split('"'), *re.split(r"[\s=]+", value)]
    parts = value.values() if isinstance(value, dict) else value if isinstance(value, list | tuple) else ()
    return [word for part in parts for word in _words(part)]
