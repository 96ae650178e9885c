"""`ordeal build`: brings a preset's binaries up to date and says where they are."""

import json

from ordeal import paths
from ordeal.cli import Parser
from ordeal.toolchain import build

PRESETS = ("dev", "release", "wheel", "asan", "tsan", "fuzz", "arm64")


def parser() -> Parser:
    p = Parser("build", "Build the programs that are out of date. If the build fails, the full compiler output is printed.",
               "  ./ordeal build\n  ./ordeal build --preset asan ordeal-broker")
    p.add_argument("targets", nargs="*", help="CMake targets (default: everything)")
    p.add_argument("--preset", choices=PRESETS, default="dev", help="the CMake preset (default dev)")
    p.add_argument("--json", action="store_true", help="print the result as JSON")
    return p


def main(arguments, terminal) -> int:
    targets = [t for target in arguments.targets for t in (target, *build.COMPANIONS.get(target, ()))]
    took = build.ensure(terminal, tuple(targets), arguments.preset, quiet_when_fresh=False)
    folder = paths.prebuilt() or paths.build_dir(arguments.preset) / "bin"
    if arguments.json:
        print(json.dumps({"exit": 0, "preset": arguments.preset, "seconds": round(took, 3), "binaries": str(folder)}))
    terminal.line(f"built: the binaries are in {paths.shown(folder)}; next: ./ordeal run")
    return 0
