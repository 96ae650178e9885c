"""Runs the linters and parses their output.

A tool that fails without reporting a position in a file could not do its work. That never counts as a clean result.
"""

import re
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass, field

from ordeal import paths
from ordeal.lint.files import Finding, is_cpp, is_python_test

CLANG_FORMAT = ("clang-format-22",)
RUFF = (sys.executable, "-P", "-m", "ruff")  # -P prevents a file in the tree from shadowing the module
MYPY = (sys.executable, "-P", "-m", "mypy")
WRITERS = ("clang-format", "ruff check", "ruff format")  # these can fix their findings

_PLACE = re.compile(r"^([^\s:][^:\n]*):(\d+):(?:\d+:)? (?!note: )(.+)$", re.MULTILINE)
_SUMS = re.compile(r"^(\d+ (warnings?|errors?|files?) .*|Found \d+ .*|\[\*\] .*|Success: .*|All checks passed!)\n", re.MULTILINE)


@dataclass
class Outcome:
    tool: str
    files: int
    took_s: float = 0.0
    findings: list[Finding] = field(default_factory=list)
    output: str = ""  # the tool's output, without its summary lines
    broken: str = ""  # why it could not do its work

    @property
    def ok(self) -> bool:
        return not self.findings and not self.broken


def run(tool: str, command: tuple[str, ...], names: list[str]) -> Outcome:
    began = time.monotonic()
    try:
        done = subprocess.run([*command, *names], cwd=paths.ROOT, capture_output=True, text=True, errors="replace")
    except OSError as error:
        return Outcome(tool, len(names), broken=f"{command[0]} did not start: {error.strerror}")
    output = _SUMS.sub("", (done.stdout + done.stderr).replace(f"{paths.ROOT}/", ""))
    findings = [Finding(file, int(line), text) for file, line, text in _PLACE.findall(output)]
    broken = f"{tool} ended with code {done.returncode}" if done.returncode and not findings else ""
    return Outcome(tool, len(names), time.monotonic() - began, findings, output if findings or broken else "", broken)


def quick(names: list[str]) -> Iterator[Outcome]:
    """Runs every tool except clang-tidy."""
    cpp = [name for name in names if is_cpp(name)]
    python = [name for name in names if not is_cpp(name)]
    typed = [name for name in python if not is_python_test(name)]
    calls = (
        ("clang-format", (*CLANG_FORMAT, "--dry-run", "--Werror"), cpp),
        ("ruff check", (*RUFF, "check", "--output-format=concise"), python),
        ("ruff format", (*RUFF, "format", "--check", "--output-format=concise"), python),
        ("mypy", (*MYPY, "--no-error-summary"), typed),
    )
    yield from (run(tool, command, files) for tool, command, files in calls if files)


def rewrite(names: list[str]) -> list[str]:
    """Applies the formatters and ruff's safe fixes, and returns the files that changed."""
    before = {name: (paths.ROOT / name).read_bytes() for name in names}
    cpp = [name for name in names if is_cpp(name)]
    python = [name for name in names if not is_cpp(name)]
    for command, files in (((*CLANG_FORMAT, "-i"), cpp), ((*RUFF, "check", "--fix"), python), ((*RUFF, "format"), python)):
        if files:
            run(command[0], command, files)
    return [name for name, was in before.items() if (paths.ROOT / name).read_bytes() != was]
