"""Escapes untrusted text, such as topic names and broker errors, for XML and Markdown."""

import re
from collections.abc import Sequence
from xml.etree import ElementTree

_NOT_XML = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")
# A zero-width joiner follows @ and #, because as entities they would still mention users and link to tickets.
_MARKDOWN = str.maketrans({"&": "&amp;", "<": "&lt;", "@": "@&#8288;", "#": "#&#8288;"} | {c: "\\" + c for c in "\\|`*[~$"})


def printable(text: str) -> str:
    """Replaces each character that XML 1.0 forbids with U+FFFD."""
    return _NOT_XML.sub("\ufffd", text)


def xml_document(root: ElementTree.Element) -> str:
    ElementTree.indent(root)
    return printable(ElementTree.tostring(root, encoding="unicode", xml_declaration=True)) + "\n"


def markdown(text: object) -> str:
    """Returns the text as one line that Markdown renders literally."""
    return " ".join(printable(str(text)).splitlines()).translate(_MARKDOWN)


def markdown_table(header: Sequence[str], *rows: Sequence[str]) -> list[str]:
    return [f"| {' | '.join(map(markdown, cells))} |" for cells in (header, ["---"] * len(header), *rows)]


def markdown_code(text: str) -> str:
    line = " ".join(printable(text).splitlines())
    fence = "`" * (max(map(len, re.findall("`+", line)), default=0) + 1)
    return f"{fence} {line} {fence}" if "`" in line else f"`{line}`"
