"""`ordeal lint`: formatters, linters and types for the files that are not in the list of old ones."""

import argparse
import json
import time
from collections.abc import Iterator

from ordeal.cli import Parser
from ordeal.errors import HARNESS, PASS, VIOLATION, worst
from ordeal.lint import files, tidy, tools
from ordeal.terminal import Terminal, count, seconds


def parser() -> Parser:
    p = Parser(
        "lint",
        f"Check the files that are new: all C++ and Python but what {files.OLD_FILES} names.",
        "  ./ordeal lint\n  ./ordeal lint --fix broker/log scripts/ordeal/lint/files.py",
    )
    p.add_argument("paths", nargs="*", metavar="PATH", help="only these files, and what is in these folders (default: everything)")
    p.add_argument("--fix", action="store_true", help="first let clang-format and ruff write what they would change")
    p.add_argument("--json", action="store_true", help="print the outcome as JSON")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    began, names = time.monotonic(), files.new_files()
    if arguments.paths:
        names = files.within(names, arguments.paths)
    wrong = [] if arguments.paths else files.wrong_lines(names)
    written = tools.rewrite(names) if arguments.fix and not wrong else []
    for name in written:
        terminal.line(f"  written       {name}")
    outcomes = []
    for outcome in _outcomes(terminal, names, wrong):
        _show(terminal, outcome)
        outcomes.append(outcome)
    code = worst([VIOLATION if o.findings else HARNESS if o.broken else PASS for o in outcomes])
    if arguments.json:
        whole = {"exit": code, "files": len(names), "seconds": round(time.monotonic() - began, 3), "written": written}
        print(json.dumps({**whole, "tools": [_machine(o) for o in outcomes]}))
    terminal.line(_sum(names, outcomes, arguments.fix))
    return code


def _outcomes(terminal: Terminal, names: list[str], wrong: list[files.Finding]) -> Iterator[tools.Outcome]:
    if wrong:  # the list decides what the tools look at: it is mended first
        yield tools.Outcome("old files", 1, findings=wrong, output="".join(f"{finding}\n" for finding in wrong))
        return
    yield from tools.quick(names)
    if cpp := [name for name in names if files.is_cpp(name)]:
        yield tidy.check(terminal, cpp)


def _show(terminal: Terminal, outcome: tools.Outcome) -> None:
    word = terminal.paint("ok  ", "green") if outcome.ok else terminal.paint("FAIL", "red", "bold")
    text = f"  {outcome.tool:<13} {word} {count(outcome.files, 'file'):>10}  {seconds(outcome.took_s):>9}"
    if outcome.findings:
        text += f"  {len(outcome.findings)} to mend"
    if outcome.broken:
        text += f"  could not run: {outcome.broken}"
    terminal.line(text)
    if outcome.output:
        terminal.lines(outcome.output.rstrip("\n").split("\n"))


def _machine(outcome: tools.Outcome) -> dict:
    return {
        "tool": outcome.tool,
        "ok": outcome.ok,
        "files": outcome.files,
        "seconds": round(outcome.took_s, 3),
        "findings": [vars(finding) for finding in outcome.findings],
        "broken": outcome.broken,
    }


def _sum(names: list[str], outcomes: list[tools.Outcome], fixed: bool) -> str:
    if not outcomes:
        return "nothing to lint: no new C++ or Python file here"
    findings = sum(len(o.findings) for o in outcomes)
    if findings:
        by_itself = not fixed and any(o.findings and o.tool in tools.WRITERS for o in outcomes)
        return f"{findings} to mend; next: {'./ordeal lint --fix mends what the tools can' if by_itself else 'mend what is shown above'}"
    if any(o.broken for o in outcomes):
        return "not everything was checked; next: see above what could not run"
    return f"clean: {count(len(names), 'new file')}"
