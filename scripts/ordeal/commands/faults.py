"""`ordeal faults`: lists the faults that can be injected, or describes one."""

import argparse
import json
from dataclasses import asdict

from ordeal.cli import Parser
from ordeal.commands import listing
from ordeal.config import catalog
from ordeal.errors import PASS, meant, usage
from ordeal.terminal import Terminal
from ordeal.toolchain import build


def parser() -> Parser:
    p = Parser(
        "faults",
        "List the faults that plans and scenarios can inject. Given a name, describe that fault's targets and parameters.",
        "  ./ordeal faults\n  ./ordeal faults net.partition",
    )
    p.add_argument("name", nargs="?", help="the fault to describe")
    p.add_argument("--json", action="store_true", help="print the faults as JSON")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    name = arguments.name
    if name is not None and name not in catalog.DESCRIPTIONS:
        raise usage(f"there is no fault '{name}'{meant(name, catalog.DESCRIPTIONS)}", "./ordeal faults")
    build.ensure(terminal, ("ordeal-nemesis",))
    found = [fault for fault in catalog.faults() if name in (None, fault.name)]
    if arguments.json:
        print(json.dumps({"exit": PASS, "faults": [asdict(fault) for fault in found]}))
    elif name:
        _describe(terminal, found[0])
    else:
        listing.show(terminal, "Faults:", [(fault.name, fault.summary) for fault in found])
        terminal.line("next: ./ordeal faults NAME describes a fault, and docs/formats/plan.md describes the plan format")
    return PASS


def _describe(terminal: Terminal, fault: catalog.Fault) -> None:
    rows = [("effect", fault.description), ("targets", fault.targets), ("verified by", fault.verified_by)]
    listing.show(terminal, fault.name, rows)
    if fault.parameters:
        listing.show(terminal, "Parameters:", list(fault.parameters.items()))
