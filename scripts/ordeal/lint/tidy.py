"""Runs clang-tidy in a separate build directory, because it needs per-file compiler flags and the generated headers.

For a header that is checked on its own, clang-tidy takes the flags from the source file with the most similar name.
"""

import itertools
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ordeal import paths
from ordeal.errors import OrdealError
from ordeal.lint import batches, tools
from ordeal.lint.cleared import Cleared
from ordeal.locks import locked
from ordeal.terminal import Terminal
from ordeal.toolchain import build

CLANG_TIDY = ("clang-tidy-22", "--quiet")  # earlier versions spend nine tenths of their time on system headers
ALONE = "--header-filter=^$"  # ignore findings in included files
COMPILE_ONLY = "--checks=-*,bugprone-macro-parentheses"  # one check is required, and this one needs no syntax tree
CONFIGURE = ("cmake", "--preset", "lint")  # this preset compiles each file separately
# clang-tidy does not read the compiler's configuration files, which may select another standard library.
COMPILER = ("clang++-22", "--no-default-config")
PRECOMPILE = (*COMPILER, "-std=c++23", "-O2", "-w", "-fpch-instantiate-templates", "-x", "c++-header", "cmake/precompiled.h")
ASIO = ("-DORDEAL_WITH_ASIO", "-DBOOST_ASIO_SEPARATE_COMPILATION", "-DBOOST_ASIO_NO_DEPRECATED")
PRECOMPILE_FROM = 20  # for fewer files, precompiling takes longer than it saves


def check(terminal: Terminal, names: list[str]) -> tools.Outcome:
    began, directory = time.monotonic(), paths.ROOT / "build" / "lint"
    total = tools.Outcome("clang-tidy", len(names))
    terminal.live("lint", "clang-tidy: preparing flags and generated headers")
    try:
        _prepare(directory)
        cleared = Cleared(directory, _settings(directory))
        keys = {name: cleared.key(name) for name in names}
        names = [name for name in names if not cleared.knows(keys[name])]
        precompiled = _precompile(directory) if len(names) >= PRECOMPILE_FROM else ()
    except OrdealError as error:
        total.broken, total.output = error.message, error.detail
        return total
    command = (*CLANG_TIDY, "-p", str(directory))
    with ThreadPoolExecutor(build.jobs()) as pool:
        grouped = batches.of(names)
        outcomes = itertools.chain.from_iterable(pool.map(lambda batch: _check_batch(command, batch, precompiled), grouped))
        for number, name in enumerate(itertools.chain.from_iterable(grouped), 1):
            terminal.live("lint", f"clang-tidy {number}/{len(names)}", name)
            one = next(outcomes)
            if one.ok:
                cleared.add(keys[name])
            total.findings += one.findings
            total.output += one.output
            total.broken = total.broken or one.broken
    cleared.forget_old()
    terminal.clear()
    total.took_s = time.monotonic() - began
    return total


def _check_batch(command: tuple[str, ...], batch: list[str], precompiled: tuple[str, ...]) -> list[tools.Outcome]:
    """Each file of a clean batch must still compile alone, because its neighbors can hide a missing include."""
    if len(batch) == 1 or not batches.is_clean(command, batch):
        return [tools.run("clang-tidy", (*command, ALONE), [name]) for name in batch]
    compile_only, covered = (*command, ALONE, COMPILE_ONLY, *precompiled), batches.first_includes(batch)
    outcomes = {name: tools.run("clang-tidy", compile_only, [name]) for name in batch if name not in covered}
    for header, source in covered.items():
        outcomes[header] = tools.Outcome("clang-tidy", 1) if outcomes[source].ok else tools.run("clang-tidy", compile_only, [header])
    return [outcomes[name] for name in batch]


def _precompile(directory: Path) -> tuple[str, ...]:
    """Precompiles the third-party headers as the build does, and returns the options that use them."""
    target = set(re.findall(r" (-m\S+|-fsigned-char|-ffp-\S+)", (directory / "compile_commands.json").read_text()))
    _run(*PRECOMPILE, *ASIO, *target, "-o", str(directory / "tidy.pch"))
    return "--extra-arg=-O2", "--extra-arg=-include-pch", f"--extra-arg={directory / 'tidy.pch'}"


def _prepare(directory: Path) -> None:
    """Brings compile_commands.json and the generated headers up to date. Nothing is compiled."""
    with locked(directory):
        made, presets = directory / "build.ninja", paths.ROOT / "CMakePresets.json"
        if not made.exists() or made.stat().st_mtime < presets.stat().st_mtime:
            _run(*CONFIGURE, "-B", str(directory))
        ninja = ("ninja", "-C", str(directory))
        _run(*ninja, "build.ninja")  # reconfigures if a file was added or removed
        headers = re.findall(r"^(generated/.+\.h): CUSTOM_COMMAND$", _run(*ninja, "-t", "targets", "all"), re.MULTILINE)
        _run(*ninja, "build.ninja", *headers)


def _settings(directory: Path) -> bytes:
    """Returns the tool's version, its configuration and the compiler flags, independent of the clone's location."""
    commands = directory / "compile_commands.json"
    arguments = commands.read_text().replace(str(paths.ROOT), "").split() if commands.exists() else []
    flags = sorted({argument for argument in arguments if argument.startswith("-")})
    return "\0".join((_run(CLANG_TIDY[0], "--version"), (paths.ROOT / ".clang-tidy").read_text(), *flags)).encode()


def _run(*command: str) -> str:
    try:
        return subprocess.run(command, cwd=paths.ROOT, capture_output=True, text=True, errors="replace", check=True).stdout
    except OSError as error:
        raise OrdealError(f"{command[0]} did not start: {error.strerror}") from error
    except subprocess.CalledProcessError as error:
        raise OrdealError(f"{command[0]} ended with code {error.returncode}", detail=error.stdout + error.stderr) from error
