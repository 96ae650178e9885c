"""Prints the two-column lists of `ordeal plans` and `ordeal faults`."""

import shutil
import textwrap

from ordeal.terminal import Terminal

NAME_WIDTH = 18
TEXT_WIDTH_MIN = 30


def show(terminal: Terminal, heading: str, rows: list[tuple[str, str]]) -> None:
    """Wraps the text on a terminal. In a pipe every row is one line, so that it can be filtered."""
    width = max(TEXT_WIDTH_MIN, shutil.get_terminal_size().columns - NAME_WIDTH - 4)
    terminal.line(terminal.paint(heading, "bold"))
    for name, text in rows:
        lines = textwrap.wrap(text, width, break_on_hyphens=False) if terminal.tty else [text]
        terminal.lines(f"  {'' if index else name:<{NAME_WIDTH}} {line}" for index, line in enumerate(lines))
    terminal.line()


def show_by_support(terminal: Terminal, rows: list[tuple[str, str, bool]]) -> None:
    """Each row has a name, a description, and whether real processes support it."""
    show(terminal, "Supported on real processes (ordeal run):", [(name, text) for name, text, real in rows if real])
    if simulated := [(name, text) for name, text, real in rows if not real]:
        show(terminal, "Only in simulation (ordeal sim):", simulated)
