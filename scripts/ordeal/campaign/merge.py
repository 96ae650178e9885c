"""Merges the shards of a campaign into one directory, with one verdict."""

import json
import shutil
from pathlib import Path

from ordeal import paths
from ordeal.campaign import documents, findings, shards
from ordeal.campaign.documents import Row
from ordeal.campaign.entries import Entry
from ordeal.errors import HARNESS, usage, worst
from ordeal.terminal import Terminal

LEDGERS = ("ledger.jsonl", "sim-ledger.jsonl", shards.RESULTS)
MISSING_SHOWN = 1000


def shards_in(directories: list[Path]) -> tuple[Row, list[Path]]:
    """Returns what the shards have in common, and their directories."""
    found: dict[Path, Row] = {}
    for directory in directories:
        if not (files := sorted(directory.rglob(shards.FILE))):
            raise usage(f"{directory} holds no campaign: it has no {shards.FILE}", "name the directories of runs with --shard")
        for file in files:
            found[file.parent.resolve()] = documents.document(file, ledger=str, commit=str, options=list, first=int, seeds=int)
    first, whole = next(iter(found.items()))
    for directory, own in found.items():
        if own["ledger"] not in LEDGERS:
            raise usage(f"{paths.shown(directory / shards.FILE)} names an unknown ledger")
        if not isinstance(items := own.get("items", []), list) or not all(isinstance(item, int | str) for item in items):
            raise usage(f"{paths.shown(directory / shards.FILE)}: items is not a list of names or seeds")
        if different := [key for key in whole if key != "campaign" and own.get(key) != whole[key]]:
            values = f"{different[0]} {own.get(different[0])} instead of {whole[different[0]]}"
            raise usage(f"{paths.shown(directory)} is not of the same campaign as {paths.shown(first)}: it has {values}")
    return whole, list(found)


def _relocated(row: Entry, shard: Path, out: Path) -> Entry:
    """A ledger has the paths of the machine that wrote it, and a stored run is always directly in its directory."""
    name = Path(row.pop("folder", "") or "").name
    was_shrunk = row.pop("shrunk", None)
    if name in ("", "..") or not (shard / name).is_dir():
        return row
    run = Path(shutil.copytree(shard / name, out / name, symlinks=True, dirs_exist_ok=True))
    shrunk: Entry = {"shrunk": str(run / "shrunk.yaml")} if was_shrunk else {}
    return row | {"folder": str(run), "again": f"{paths.COMMAND} replay {paths.shown(run)}"} | shrunk


def merge(whole: Row, directories: list[Path], out: Path, terminal: Terminal) -> Row:
    seeds = whole.get("items") or range(whole["first"], whole["first"] + whole["seeds"])
    runs: dict[object, tuple[Entry, Path]] = {}
    for shard in directories:
        file, campaign = shard / whole["ledger"], documents.document(shard / shards.FILE).get("campaign")
        for row in documents.ledger(file) if file.exists() else ():
            if (row.pop("campaign", None), row["commit"], row.get("words", whole["options"])) != (
                campaign,
                whole["commit"],
                whole["options"],
            ):
                continue  # an earlier campaign of the same name
            is_seed = row.get("origin", "seed") == "seed"
            key = row.get("item", row["seed"]) if is_seed else (row["seed"], row.get("digest"))
            # Only a harness failure is superseded by a later run of its seed.
            if (not is_seed or key in seeds) and (key not in runs or worst([runs[key][0]["exit"]]) in (0, HARNESS)):
                runs[key] = row, shard
    rows = [_relocated(row, shard, out) for row, shard in runs.values()]
    (out / whole["ledger"]).write_text("".join(json.dumps(row) + "\n" for row in rows))
    shards.describe(out / whole["ledger"], whole["commit"], whole["options"], seeds)
    missing = [seed for seed in seeds if seed not in runs]
    unmet = f"{len(missing):,} of {whole['seeds']:,} seeds or items did not run, first {missing[0]}" if missing else ""
    extent = {"runs": len(rows), "missing": len(missing), "missing_seeds": missing[:MISSING_SHOWN], "directory": str(out)}
    return findings.conclude(rows, "run", out, terminal, unmet) | extent
