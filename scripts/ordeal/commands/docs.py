"""`ordeal docs`: regenerates the reference pages of the manual."""

import argparse
import importlib
import json

from ordeal import paths
from ordeal.cli import COMMANDS, OF_A_CHECKOUT, Parser
from ordeal.dev import reference
from ordeal.errors import PASS, VIOLATION
from ordeal.terminal import Terminal
from ordeal.toolchain import build


def parser() -> Parser:
    p = Parser(
        "docs",
        "Regenerate the reference pages for commands, faults, plans and guarantees from the code.",
        "  ./ordeal docs\n  ./ordeal docs --check",
    )
    p.add_argument("--check", action="store_true", help="write nothing, and exit 1 if a page is out of date")
    p.add_argument("--json", action="store_true", help="print the result as JSON")
    return p


def commands() -> list[reference.Command]:
    return [
        reference.describe(name, summary, importlib.import_module(f"ordeal.commands.{name}").parser(), name in OF_A_CHECKOUT)
        for name, summary in COMMANDS.items()
    ]


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    build.ensure(terminal, ("ordeal-nemesis", "ordeal-check"))
    stale = reference.stale_pages(commands())
    for path, text in stale.items():
        if not arguments.check:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
        terminal.line(f"  {'out of date' if arguments.check else 'updated'}  {paths.shown(path)}")
    code = VIOLATION if arguments.check and stale else PASS
    if arguments.json:
        print(json.dumps({"exit": code, "stale": [str(path) for path in stale]}))
    terminal.line("next: ./ordeal docs" if code else "the reference pages are up to date")
    return code
