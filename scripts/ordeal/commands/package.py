"""`ordeal package`: makes the wheel."""

import argparse
import json
import subprocess
import sys
from pathlib import Path

from ordeal import paths
from ordeal.cli import Parser
from ordeal.errors import OrdealError
from ordeal.package import home
from ordeal.terminal import Terminal
from ordeal.toolchain import build


def parser() -> Parser:
    p = Parser(
        "package",
        "Make a wheel that needs nothing of a machine but Python and a C library as new as this one's.",
        "  ./ordeal package && pipx install dist/ordeal-*.whl",
    )
    p.add_argument("--out", metavar="DIR", type=Path, default=paths.ROOT / "dist", help="where it goes (default dist)")
    p.add_argument("--json", action="store_true", help="print the outcome as JSON")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    arguments.out.mkdir(parents=True, exist_ok=True)
    build.ensure(terminal, home.PROGRAMS)
    terminal.live("package", "programs, libraries, data")
    command = [sys.executable, "-m", "hatchling", "build", "-t", "wheel", "-d", str(arguments.out.resolve())]
    done = subprocess.run(command, cwd=paths.ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        raise OrdealError("the wheel could not be made", "mend what is said above", detail=done.stdout)
    wheel = paths.ROOT / done.stdout.splitlines()[-1]
    if arguments.json:
        print(json.dumps({"exit": 0, "wheel": str(wheel), "bytes": wheel.stat().st_size}))
    terminal.line(f"{paths.shown(wheel)}, {wheel.stat().st_size / 1e6:.0f} MB; next: pipx install it, here or elsewhere")
    return 0
