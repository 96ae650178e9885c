"""Splits the seeds of a soak test among the jobs of a CI matrix."""

import json
from collections.abc import Sequence
from pathlib import Path

from ordeal.arguments import shard_of
from ordeal.errors import usage

FILE = "soak.json"


def of(shard: str | None, seeds: Sequence[int]) -> Sequence[int]:
    if shard is None:
        return seeds
    index, shards = shard_of(shard)
    if shards > len(seeds):
        raise usage(f"--shard {shard}: there are only {len(seeds)} seeds", "use fewer shards")
    return seeds[(index - 1) * len(seeds) // shards : index * len(seeds) // shards]


def describe(directory: Path, ledger: str, commit: str, options: list[str], seeds: Sequence[int], campaign: str | None = None) -> None:
    """Records what the whole soak test consists of, so that `ordeal merge` can tell whether it is complete."""
    document = {"schema": 1, "ledger": ledger, "commit": commit, "options": options, "first": seeds[0], "seeds": len(seeds)}
    (directory / FILE).write_text(json.dumps(document | {"campaign": campaign}, indent=1) + "\n")
