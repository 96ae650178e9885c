"""`ordeal merge`: one verdict for the shards of a campaign."""

import argparse
import json
from pathlib import Path

from ordeal import runs
from ordeal.campaign import merge
from ordeal.cli import Parser
from ordeal.terminal import Terminal


def parser() -> Parser:
    p = Parser(
        "merge",
        "Merge the results of runs with --shard I/N. Each finding is listed once. The verdict is UNKNOWN if a seed is missing, "
        "for example because a job was cancelled.",
        "  ./ordeal merge artifacts --out runs/soak-night",
    )
    p.add_argument("directories", nargs="+", type=Path, metavar="DIR", help="the directory of a shard, or one that contains several")
    p.add_argument("--out", metavar="DIR", help="the output directory (default runs/<time>-merged)")
    p.add_argument("--json", action="store_true", help="print the result as JSON")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    whole, directories = merge.shards_in(arguments.directories)
    found = merge.merge(whole, directories, runs.create("merged", arguments.out), terminal)
    if arguments.json:
        print(json.dumps(found))
    return int(found["exit"])
