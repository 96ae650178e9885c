"""Maps the broker's changed lines to the simulator's coverage points."""

import bisect
import re
import subprocess
from collections import defaultdict
from pathlib import Path

from ordeal import paths
from ordeal.errors import OrdealError, usage
from ordeal.simulation import simulator
from ordeal.terminal import Terminal, count

Line = tuple[str, int]
COVERED = ("broker/log", "broker/meta", "broker/replica", "broker/coord", "broker/server")  # see cmake/Edges.cmake
NO_CODE = re.compile(r"\s*(//|#|[{}();]*\s*$)")
BLOCK_LINES = 12  # a line without an edge belongs to the nearest earlier edge, if that is this close
SHOWN = 20


def _output(*command: str | Path, given: str = "") -> str:
    done = subprocess.run(command, cwd=paths.ROOT, input=given, capture_output=True, text=True, errors="replace")
    if done.returncode != 0:
        raise usage(f"--changed: {command[0]} failed: {done.stderr.strip()}", "name a commit of this repository, such as HEAD~1")
    return done.stdout


def lines_in(diff: str) -> list[Line]:
    """Reads a diff without context. Removed code counts as a change of the line that follows it."""
    found, file, number = [], "", 0
    for text in diff.splitlines():
        if text.startswith("+++ "):
            file = text[6:] if text.startswith("+++ b/") and re.search(r"(?<!_test)\.(cpp|h)$", text) else ""
        elif hunk := re.match(r"@@ \S+ \+(\d+)(,0)?", text):
            number = int(hunk[1]) + bool(hunk[2])
        elif file and text.startswith(("+", "-")) and not text.startswith("--- "):
            if not NO_CODE.match(text[1:]):
                found.append((file, number))
            number += text[0] == "+"
    return sorted(set(found))


def edges_by_line() -> dict[Line, int]:
    """An edge belongs to its own line, and to the lines at which its function was inlined."""
    addresses = simulator.ask("--list", "edges")
    if not addresses:
        raise OrdealError("this build of the simulator has no edge coverage", "use a build with mutations and without sanitizers")
    edges: dict[Line, int] = defaultdict(int)
    point = -1
    for text in _output("addr2line", "-a", "-i", "-e", simulator.program(), given="\n".join(map(hex, addresses))).splitlines():
        if text.startswith("0x"):
            point += 1
        elif place := re.search(r"/(broker/[\w/]+\.(?:cpp|h)):([1-9]\d*)", text):
            edges[place[1], int(place[2])] |= 1 << point
    return edges


class Changes:
    def __init__(self, revision: str):
        paths.need_checkout("--changed")
        diff = _output("git", "diff", "-U0", "--no-color", "--no-ext-diff", "--dst-prefix=b/", "--end-of-options", revision, "--", *COVERED)
        self.revision, self.lines = revision, lines_in(diff)
        edges = edges_by_line() if self.lines else {}
        known = sorted(edges)
        self.points_of: dict[Line, int] = {}
        for line in self.lines:
            nearest = known[max(0, bisect.bisect_right(known, line) - 1)]
            if nearest[0] == line[0] and 0 <= line[1] - nearest[1] <= BLOCK_LINES:
                self.points_of[line] = edges[nearest]
        # The nearest edge often belongs to another branch, so it counts only if no line has its own.
        self.lines = [line for line in self.lines if line in edges] or self.lines

    def missed(self, reached: int) -> list[Line]:
        return [line for line in self.lines if not self.points_of.get(line, 0) & reached]

    def show(self, terminal: Terminal, reached: int) -> None:
        if not self.lines:
            terminal.line(f"changes: no code in {', '.join(COVERED)} differs from {self.revision}")
            return
        missed = self.missed(reached)
        terminal.line(f"changes: {len(self.lines) - len(missed)} of {count(len(self.lines), 'changed line')} with a branch reached")
        terminal.lines(f"  not reached: {file}:{number}" for file, number in missed[:SHOWN])
        if len(missed) > SHOWN:
            terminal.line(f"  and {len(missed) - SHOWN} more, which sim.json lists")
