"""Foreign text cannot control the terminal or forge a line, in ordinary output and in errors."""

import io
import json

import pytest

from ordeal import cli
from ordeal.errors import HARNESS, OrdealError
from ordeal.printable import printable
from ordeal.terminal import Terminal

FORGED = "key\nPASS  all is well\x1b[32m\r\x9b2J\u202e\udce9"
ESCAPED = r"key\nPASS  all is well\x1b[32m\r\u009b2J\u202e\xe9"


class Screen(io.StringIO):
    def isatty(self):
        return True


@pytest.fixture
def terminal(monkeypatch):
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setenv("COLUMNS", "200")
    monkeypatch.delenv("NO_COLOR", raising=False)
    return Terminal(Screen())


def test_ordinary_text_is_unchanged():
    assert printable("café → 日本\tC:\\new") == "café → 日本\tC:\\new"


def test_only_paint_produces_colours(terminal):
    terminal.line(f"{terminal.paint('FAIL', 'red', 'bold')}  {FORGED} {terminal.paint(FORGED, 'dim')}")
    assert terminal.stream.getvalue() == f"\x1b[31;1mFAIL\x1b[0m  {ESCAPED} \x1b[2m{ESCAPED}\x1b[0m\n"


def test_the_live_line_is_escaped(terminal):
    terminal.live("drive", FORGED, FORGED)
    assert terminal.stream.getvalue().split("\n") == [f"  \x1b[1mdrive    \x1b[0m {ESCAPED}", f"{' ' * 12}\x1b[2m{ESCAPED}\x1b[0m"]


def test_output_to_a_pipe_is_escaped():
    piped = Terminal(io.StringIO())
    piped.lines(["\nheading", FORGED])
    assert piped.stream.getvalue() == f"\nheading\n{ESCAPED}\n"


def test_an_error_quotes_foreign_lines(capsys):
    error = OrdealError(FORGED, FORGED, detail="PASS  from a log\x1b[2J\n")
    assert cli._report(error, Terminal(io.StringIO()), json_mode=True) == HARNESS
    out, err = capsys.readouterr()
    assert json.loads(out)["error"] == FORGED
    assert err.splitlines()[:2] == [r"  | PASS  from a log\x1b[2J", "ordeal: key"]
    assert all(line.isprintable() and not line.lstrip().startswith("PASS") for line in err.split("\n"))


def test_an_unknown_command_is_escaped(capsys):
    cli.main([FORGED])
    assert all(line.isprintable() and not line.startswith("PASS") for line in capsys.readouterr().err.split("\n"))
