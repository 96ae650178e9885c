"""Checks that the help, the report and the manual use the field's terms. docs/start/glossary.md defines the product's own."""

import importlib
import re
from html import unescape

import pytest
from ordeal.reports.samples import make
from tree import ROOT

from ordeal import cli
from ordeal.reports import render

# Only expressions without an ordinary use in this manual are listed. "cut", "kept", "answer" and "promise" have one.
AVOIDED = {
    r"judg(?:e|es|ed|ing)": "check",
    r"worlds?": "simulation",
    r"(?:take|takes|took|taken|taking) hold": "take effect",
    r"(?:stand|stands|stood|standing) still": "stall, pause",
    r"mend(?:s|ed|ing)?": "fix",
    r"patience": "timeout",
    r"conversations?": "test case",
    r"excus(?:e|es|ed)": "known difference",
    r"stor(?:y|ies)": "explanation",
    r"reigns?": "leader epoch",
    r"fates?|deeds?|tempers?": "outcome, micro-operation, profile",
    r"processor time": "CPU time",
    r"folders?": "directory",
    r"somebody|nobody|whoever": "the client, broker or member that is meant",
    r"can(?:not)? be had": "is supported, is not supported",
    r"bug switch(?:es)?": "mutation",
}
PAGES = sorted([*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")])


def avoided_words(text: str) -> list[str]:
    """Ignores words that are part of an option, a path or an identifier, because released names cannot change."""
    text = " ".join(text.split())
    return [
        f"'{match[0]}' (write: {instead}) in: {text[max(0, match.start() - 40) : match.end() + 40]}"
        for pattern, instead in AVOIDED.items()
        for match in re.finditer(rf"(?<![\w/.-])(?:{pattern})(?![\w/-]|\.\w)", text, re.IGNORECASE)
    ]


def markdown_prose(text: str) -> str:
    return re.sub(r"```.*?```|`[^`]*`|\]\([^)]*\)", " ", text, flags=re.DOTALL)


def html_prose(text: str) -> str:
    return unescape(re.sub(r"<(script|style|code)\b.*?</\1>|<[^>]*>", " ", text, flags=re.DOTALL))


def test_prose_is_checked_and_names_are_not():
    assert len(avoided_words(markdown_prose("The fault took\nhold. Nobody noticed."))) == 2
    assert not avoided_words(markdown_prose("Run `judge`, ordeal-judge, --show-world or [this](world) with patience_s.\n```\nmend\n```"))
    assert len(avoided_words(html_prose('<p class="story">Nobody <code>world</code></p><script>folder</script>'))) == 1


def test_the_list_of_commands():
    assert not avoided_words(cli.top_help())


@pytest.mark.parametrize("command", cli.COMMANDS)
def test_help(command):
    assert not avoided_words(importlib.import_module(f"ordeal.commands.{command}").parser().format_help())


@pytest.mark.parametrize("kind", ["pass", "fail", "unknown"])
def test_report(kind, tmp_path):
    run = make.write(kind, tmp_path / kind)
    render.render(run)
    assert not avoided_words(html_prose((run / "report.html").read_text()))
    assert not avoided_words(markdown_prose((run / "summary.md").read_text()))


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))
def test_manual(page):
    assert not avoided_words(markdown_prose(page.read_text()))
