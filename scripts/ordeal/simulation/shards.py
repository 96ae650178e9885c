"""Splits the seeds of a soak test among the jobs of a CI matrix."""

import json
import re
from collections.abc import Sequence
from pathlib import Path

from ordeal.errors import usage

FILE = "soak.json"


def of(shard: str | None, seeds: Sequence[int]) -> Sequence[int]:
    if shard is None:
        return seeds
    found = re.fullmatch(r"(\d+)/(\d+)", shard)
    if not found or not 1 <= int(found[1]) <= int(found[2]):
        raise usage(f"--shard {shard}: write I/N, where I is from 1 to N", "for example, --shard 2/4")
    index, shards = int(found[1]), int(found[2])
    if shards > len(seeds):
        raise usage(f"--shard {shard}: there are only {len(seeds)} seeds", "use fewer shards")
    return seeds[(index - 1) * len(seeds) // shards : index * len(seeds) // shards]


def describe(directory: Path, ledger: str, commit: str, options: list[str], seeds: Sequence[int]) -> None:
    """Records what the whole soak test consists of, so that `ordeal merge` can tell whether it is complete."""
    document = {"schema": 1, "ledger": ledger, "commit": commit, "options": options, "first": seeds[0], "seeds": len(seeds)}
    (directory / FILE).write_text(json.dumps(document, indent=1) + "\n")
