"""`ordeal lint`: runs the formatters, linters and type checker on the files that are not listed as old."""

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
        f"Run the formatters, linters and type checker on all C++ and Python files except those listed in {files.OLD_FILES}.",
        "  ./ordeal lint\n  ./ordeal lint --fix broker/log scripts/ordeal/lint/files.py",
    )
    p.add_argument("paths", nargs="*", metavar="PATH", help="check only these files and directories (default: all)")
    p.add_argument("--fix", action="store_true", help="first apply the fixes of clang-format and ruff")
    p.add_argument("--json", action="store_true", help="print the result as JSON")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    began, names = time.monotonic(), files.new_files()
    if arguments.paths:
        names = files.within(names, arguments.paths)
    list_errors = [] if arguments.paths else files.wrong_lines(names)
    written = tools.rewrite(names) if arguments.fix and not list_errors else []
    for name in written:
        terminal.line(f"  fixed         {name}")
    outcomes = []
    for outcome in _outcomes(terminal, names, list_errors):
        _show(terminal, outcome)
        outcomes.append(outcome)
    code = worst([VIOLATION if o.findings else HARNESS if o.broken else PASS for o in outcomes])
    if arguments.json:
        summary = {"exit": code, "files": len(names), "seconds": round(time.monotonic() - began, 3), "written": written}
        print(json.dumps({**summary, "tools": [_as_json(o) for o in outcomes]}))
    terminal.line(_summary(names, outcomes, arguments.fix))
    return code


def _outcomes(terminal: Terminal, names: list[str], list_errors: list[files.Finding]) -> Iterator[tools.Outcome]:
    if list_errors:  # the list selects the files to check, so it must be valid first
        yield tools.Outcome("old files", 1, findings=list_errors, output="".join(f"{finding}\n" for finding in list_errors))
        return
    yield from tools.quick(names)
    if cpp := [name for name in names if files.is_cpp(name)]:
        yield tidy.check(terminal, cpp)


def _show(terminal: Terminal, outcome: tools.Outcome) -> None:
    status = terminal.paint("ok  ", "green") if outcome.ok else terminal.paint("FAIL", "red", "bold")
    text = f"  {outcome.tool:<13} {status} {count(outcome.files, 'file'):>10}  {seconds(outcome.took_s):>9}"
    if outcome.findings:
        text += f"  {len(outcome.findings)} to fix"
    if outcome.broken:
        text += f"  could not run: {outcome.broken}"
    terminal.line(text)
    if outcome.output:
        terminal.lines(outcome.output.rstrip("\n").split("\n"))


def _as_json(outcome: tools.Outcome) -> dict[str, object]:
    return {
        "tool": outcome.tool,
        "ok": outcome.ok,
        "files": outcome.files,
        "seconds": round(outcome.took_s, 3),
        "findings": [vars(finding) for finding in outcome.findings],
        "broken": outcome.broken,
    }


def _summary(names: list[str], outcomes: list[tools.Outcome], fixed: bool) -> str:
    if not outcomes:
        return "nothing to lint: the selection has no new C++ or Python file"
    findings = sum(len(o.findings) for o in outcomes)
    if findings:
        fixable = not fixed and any(o.findings and o.tool in tools.WRITERS for o in outcomes)
        return f"{findings} to fix; next: {'./ordeal lint --fix applies the automatic fixes' if fixable else 'fix the problems above'}"
    if any(o.broken for o in outcomes):
        return "the check is incomplete; next: see which tools could not run above"
    return f"clean: {count(len(names), 'new file')}"
