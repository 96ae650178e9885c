"""Writes the reports of the regression suite for leader epochs: JSON, HTML, JUnit and Markdown."""

import json
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

from .escaping import markdown, markdown_code, markdown_table
from .junit import counted
from .simulation import facts_of, write

Document = dict[str, Any]
# By exit code: the word, the style of the headline and of a row, and the element of JUnit. Other codes have no result.
RESULTS = {0: ("PASS", "pass", "held", ""), 1: ("FAIL", "fail", "violated", "failure"), None: ("not tested", "", "allowed", "skipped")}
NO_RESULT = ("UNKNOWN", "unknown", "unknown", "error")


def word(code: int | None) -> str:
    return RESULTS.get(code, NO_RESULT)[0]


def write_all(directory: Path, document: Document) -> Path:
    """Returns the HTML page."""
    (directory / "regression.json").write_text(json.dumps(document, indent=2) + "\n")
    (directory / "junit.xml").write_text(_junit(document), encoding="utf-8")
    (directory / "summary.md").write_text(_markdown(document), encoding="utf-8")
    words = [word(row["exit"]) for row in document["bugs"]]
    return write(
        directory / "regression.html",
        "regression.html.j2",
        name=directory.name,
        kind=RESULTS.get(document["exit"], NO_RESULT)[1],
        word=word(document["exit"]),
        sentence=document["sentence"],
        command=document["command"],
        configuration=[document["broker"]],
        tiles=[(words.count(one), one, "") for one in dict.fromkeys(words)],
        rows=[row | _cells(row, directory) for row in document["bugs"]],
        sections=[("bugs", "Bugs"), ("facts", "Details")],
        facts=facts_of(document),
    )


def _cells(row: Document, directory: Path) -> Document:
    report = Path(row.get("run") or directory, "report.html")
    link = report.relative_to(directory) if report.is_file() and report.is_relative_to(directory) else None
    return {"word": word(row["exit"]), "chip": RESULTS.get(row["exit"], NO_RESULT)[2], "link": link}


def _markdown(document: Document) -> str:
    rows = [[", ".join(row["names"]), word(row["exit"]), row["summary"], row["reason"]] for row in document["bugs"]]
    lines = [f"## {word(document['exit'])}: {markdown(document['sentence'])}", ""]
    lines += markdown_table(["Bug", "Result", "Cause", "Details"], *rows)
    return "\n".join([*lines, "", markdown_code(document["command"]), ""])


def _junit(document: Document) -> str:
    suite = ElementTree.Element("testsuite", name="ordeal.regression", time=str(document["took_s"]))
    for row in document["bugs"]:
        took_s = round(sum(trial["took_s"] for trial in row["trials"]), 1)
        case = ElementTree.SubElement(suite, "testcase", classname="ordeal.regression", name=row["id"], time=str(took_s))
        if tag := RESULTS.get(row["exit"], NO_RESULT)[3]:
            ElementTree.SubElement(case, tag, message=row["reason"]).text = f"{row['summary']}\n{row['command']}"
    if all(row["exit"] is None for row in document["bugs"]):  # only skipped cases would look green
        case = ElementTree.SubElement(suite, "testcase", classname="ordeal.regression", name="verdict")
        ElementTree.SubElement(case, "error", message=document["sentence"])
    return counted(suite)
