"""Makes foreign text (names of topics, errors of brokers) harmless in XML and in Markdown."""

import re
from xml.etree import ElementTree

_NOT_XML = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")
# Behind @ and # a joiner without width: as entities they would still mention people and link to tickets.
_MARKDOWN = str.maketrans({"&": "&amp;", "<": "&lt;", "@": "@&#8288;", "#": "#&#8288;"} | {c: "\\" + c for c in "\\|`*[~$"})


def printable(text: str) -> str:
    """With U+FFFD for each character that XML 1.0 forbids."""
    return _NOT_XML.sub("\ufffd", text)


def xml_document(root: ElementTree.Element) -> str:
    ElementTree.indent(root)
    return printable(ElementTree.tostring(root, encoding="unicode", xml_declaration=True)) + "\n"


def markdown(text: object) -> str:
    """One line that shows as it is written."""
    return " ".join(printable(str(text)).splitlines()).translate(_MARKDOWN)


def markdown_code(text: str) -> str:
    line = " ".join(printable(text).splitlines())
    fence = "`" * (max(map(len, re.findall("`+", line)), default=0) + 1)
    return f"{fence} {line} {fence}" if "`" in line else f"`{line}`"
