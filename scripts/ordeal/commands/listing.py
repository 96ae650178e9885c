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
