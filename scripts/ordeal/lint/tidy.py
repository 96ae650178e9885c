"""clang-tidy, with a build folder of its own: it needs the flags of each single file and the generated headers.

A header is looked at by itself, with the flags of the source file whose name is most like its own; clang-tidy picks it.
"""

import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ordeal import capacity, paths
from ordeal.errors import OrdealError
from ordeal.lint import tools
from ordeal.lint.cleared import Cleared
from ordeal.locks import locked
from ordeal.terminal import Terminal

CLANG_TIDY = ("clang-tidy-19", "--quiet", "--header-filter=^$")  # what a file includes is not blamed on it
CONFIGURE = ("cmake", "--preset", "lint")  # which compiles each file alone
ABREAST = 2  # each takes up to a gigabyte


def check(terminal: Terminal, names: list[str]) -> tools.Outcome:
    began, folder = time.monotonic(), paths.ROOT / "build" / "lint"
    whole = tools.Outcome("clang-tidy", len(names))
    terminal.live("lint", "clang-tidy: flags and generated headers")
    try:
        _prepare(folder)
        cleared = Cleared(folder, _settings(folder))
    except OrdealError as error:
        whole.broken, whole.output = error.message, error.detail
        return whole
    command = (*CLANG_TIDY, "-p", str(folder))
    keys = {name: cleared.key(name) for name in names}
    names = [name for name in names if not cleared.knows(keys[name])]
    with ThreadPoolExecutor(min(ABREAST, capacity.cpus())) as pool:
        outcomes = pool.map(lambda name: tools.run("clang-tidy", command, [name]), names)
        for number, name in enumerate(names, 1):
            terminal.live("lint", f"clang-tidy {number}/{len(names)}", name)
            one = next(outcomes)
            if one.ok:
                cleared.add(keys[name])
            whole.findings += one.findings
            whole.output += one.output
            whole.broken = whole.broken or one.broken
    cleared.forget_old()
    terminal.clear()
    whole.took_s = time.monotonic() - began
    return whole


def _prepare(folder: Path) -> None:
    """Brings compile_commands.json and the generated headers up to date. Nothing is compiled."""
    with locked(folder):
        made, presets = folder / "build.ninja", paths.ROOT / "CMakePresets.json"
        if not made.exists() or made.stat().st_mtime < presets.stat().st_mtime:
            _run(*CONFIGURE, "-B", str(folder))
        ninja = ("ninja", "-C", str(folder))
        _run(*ninja, "build.ninja")  # which configures again when a file came or went
        headers = re.findall(r"^(generated/.+\.h): CUSTOM_COMMAND$", _run(*ninja, "-t", "targets", "all"), re.MULTILINE)
        _run(*ninja, "build.ninja", *headers)


def _settings(folder: Path) -> bytes:
    """The tool, its settings, and the flags that files are compiled with, whatever folder they stand in."""
    commands = folder / "compile_commands.json"
    words = commands.read_text().replace(str(paths.ROOT), "").split() if commands.exists() else []
    flags = sorted({word for word in words if word.startswith("-")})
    return "\0".join((_run(CLANG_TIDY[0], "--version"), (paths.ROOT / ".clang-tidy").read_text(), *flags)).encode()


def _run(*command: str) -> str:
    try:
        return subprocess.run(command, cwd=paths.ROOT, capture_output=True, text=True, errors="replace", check=True).stdout
    except OSError as error:
        raise OrdealError(f"{command[0]} did not start: {error.strerror}") from error
    except subprocess.CalledProcessError as error:
        raise OrdealError(f"{command[0]} ended with code {error.returncode}", detail=error.stdout + error.stderr) from error
