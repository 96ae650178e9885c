"""Splits the seeds, bugs or configurations of a campaign among the jobs of a CI matrix."""

import json
from collections.abc import Sequence
from pathlib import Path

from ordeal.arguments import shard_of
from ordeal.campaign import findings
from ordeal.campaign.documents import Row
from ordeal.campaign.entries import Entry
from ordeal.campaign.ledger import Ledger
from ordeal.errors import usage
from ordeal.terminal import count

FILE, RESULTS = "soak.json", "results.jsonl"


def of[T](shard: str | None, items: Sequence[T]) -> Sequence[T]:
    index, shards = (1, 1) if shard is None else shard_of(shard)
    if shard and shards > len(items):
        raise usage(f"--shard {shard}: there are only {len(items)} seeds or other items", "use fewer shards")
    return items[(index - 1) * len(items) // shards : index * len(items) // shards]


def describe(ledger: Path, commit: str, options: list[str], every: Sequence[object], campaign: str | None = None) -> None:
    """Records what the whole campaign consists of, so that `ordeal merge` can tell whether it is complete."""
    extent = {"first": every[0]} if isinstance(every, range) else {"first": 0, "items": list(every)}
    document = {"schema": 1, "ledger": ledger.name, "commit": commit, "options": options, "seeds": len(every), "campaign": campaign}
    ledger.with_name(FILE).write_text(json.dumps(document | extent, indent=1) + "\n")


def conclude(ledger: Ledger, options: Row, every: Sequence[str], results: list[Entry]) -> None:
    """For a campaign whose runs may be meant to fail. Each result has an `item`, and the `exit` code that this one alone would give."""
    found = findings.grouped(record(ledger, options, every, results))
    absent = sorted(set(of(options["shard"], every)) - {row["item"] for row in results})
    findings.write_junit(found, count(len(results), "result"), f"not run: {', '.join(absent)}" if absent else "", ledger.file.parent)


def record(ledger: Ledger, options: Row, every: Sequence[str], results: list[Entry]) -> list[Entry]:
    """Returns such results as outcomes, and stores those of a shard for `ordeal merge`."""
    rows = [Entry(seed=0, commit=ledger.commit, named=row["item"]) | row for row in results]
    if options["shard"]:
        (file := ledger.file.with_name(RESULTS)).write_text("".join(json.dumps(row) + "\n" for row in rows))
        describe(file, ledger.commit, [f"{key}={value}" for key, value in options.items() if key != "shard"], every)
    return rows
