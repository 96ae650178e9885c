"""`ordeal plans`: lists the built-in fault plans, or prints one."""

import argparse
import json
from dataclasses import asdict

from ordeal.cli import Parser
from ordeal.commands import listing
from ordeal.config import catalog, plans
from ordeal.errors import PASS, meant, usage
from ordeal.terminal import Terminal
from ordeal.toolchain import build


def parser() -> Parser:
    p = Parser(
        "plans",
        "List the built-in fault plans. Given a name, print that plan as YAML, which you can edit and pass to --plan.",
        "  ./ordeal plans\n  ./ordeal plans mixed > my-plan.yaml",
    )
    p.add_argument("name", nargs="?", help="the plan to print")
    p.add_argument("--json", action="store_true", help="print the plans as JSON")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    name = arguments.name
    if name is not None and name not in plans.names():
        raise usage(f"there is no built-in plan '{name}'{meant(name, plans.names())}", "./ordeal plans")
    if name and not arguments.json:
        print(catalog.plan_text(name), end="")
        return PASS
    build.ensure(terminal, ("ordeal-nemesis",))
    found = [plan for plan in catalog.builtin_plans() if name in (None, plan.name)]
    if arguments.json:
        print(json.dumps({"exit": PASS, "plans": [asdict(plan) | {"yaml": catalog.plan_text(plan.name)} for plan in found]}))
        return PASS
    for purpose, some in catalog.by_purpose(found).items():
        listing.show(terminal, f"{purpose}:", [(plan.name, plan.description) for plan in some])
    terminal.line("next: ./ordeal run --plan NAME runs a plan, and ./ordeal plans NAME prints it")
    return PASS
