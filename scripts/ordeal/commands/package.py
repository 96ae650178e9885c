"""`ordeal package`: builds the wheel, and the packages of the test broker."""

import argparse
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from ordeal import paths
from ordeal.cli import Parser
from ordeal.errors import OrdealError
from ordeal.package import debian, home, languages, sysroot
from ordeal.terminal import Terminal
from ordeal.toolchain import build


def parser() -> Parser:
    p = Parser(
        "package",
        "Build a self-contained wheel, and packages of the test broker for Maven, Go and npm. Built on Debian 12, they need only "
        "glibc 2.28 or later. The Maven repository is left out unless mvn and javac are installed.",
        "  ./ordeal package && pipx install dist/ordeal-*.whl",
    )
    p.add_argument("--out", metavar="DIR", type=Path, default=paths.ROOT / "dist", help="the output directory (default dist)")
    p.add_argument("--arch", choices=("arm64",), help="build for this architecture (default: this machine's)")
    p.add_argument("--json", action="store_true", help="print the result as JSON")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    arguments.out.mkdir(parents=True, exist_ok=True)
    if arguments.arch and arguments.arch != debian.ARCHITECTURES.get(debian.HOST.machine):
        terminal.live("package", "unpacking Debian's libraries for arm64")
        os.environ[debian.SYSROOT] = os.environ[debian.WHEEL_SYSROOT] = str(sysroot.arm64())
    build.ensure(terminal, home.PROGRAMS, home.preset(debian.target()))
    terminal.live("package", "collecting programs, libraries and data")
    command = [sys.executable, "-m", "hatchling", "build", "-t", "wheel", "-d", str(arguments.out.resolve())]
    done = subprocess.run(command, cwd=paths.ROOT, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        raise OrdealError("the wheel could not be built", "fix the error above", detail=done.stdout)
    wheel = paths.ROOT / done.stdout.splitlines()[-1]
    terminal.live("package", "packaging the test broker")
    packages = languages.Packages(wheel)
    others = {"go": packages.for_go(), "npm": packages.for_npm()}
    if missing := [tool for tool in languages.JAVA_TOOLS if not shutil.which(tool)]:
        terminal.line(f"the Maven repository was not built, because {missing[0]} is not installed")
    else:
        others["maven"] = packages.for_maven()
    if arguments.json:
        print(json.dumps({"exit": 0, "wheel": str(wheel), "bytes": wheel.stat().st_size} | others, default=str))
    terminal.lines(f"{paths.shown(path)}: the test broker for {name}" for name, path in others.items())
    terminal.line(f"{paths.shown(wheel)}, {wheel.stat().st_size / 1e6:.0f} MB; next: install it with pipx, on this or another machine")
    return 0
