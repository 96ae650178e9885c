"""Writes the reports of a comparison: JSON, HTML, JUnit and Markdown."""

import json
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

from .escaping import markdown, markdown_code, markdown_table
from .junit import counted
from .simulation import facts_of, write

WORDS = {"better": "B IS BETTER", "worse": "B IS WORSE", "same": "NO CLEAR DIFFERENCE", "unknown": "UNKNOWN"}
KINDS = {0: "pass", 1: "fail"}
Document = dict[str, Any]
Table = list[list[str]]  # the first row is the header


def headline(document: dict[str, Any]) -> str:
    if document.get("new_losses") and document["result"] != "worse":
        return "B LOSES DATA"
    return "TOO FEW TRIALS" if document.get("too_few") else WORDS[document["result"]]


def write_all(directory: Path, document: Document) -> None:
    (directory / "compare.json").write_text(json.dumps(document, indent=2) + "\n")
    (directory / "junit.xml").write_text(_junit(document), encoding="utf-8")
    (directory / "summary.md").write_text(_markdown(document), encoding="utf-8")
    reports = (Path(pair[label]["run"], "report.html") for pair in document["pairs"] for label in "AB" if pair[label]["run"])
    write(
        directory / "compare.html",
        "compare.html.j2",
        **document | {"sentence": document["conclusion"], "notes": [document["sentence"], *document["notes"]]},
        name=directory.name,
        kind=KINDS.get(document["exit"], "unknown"),
        word=headline(document),
        configuration=titles(document),
        tiles=[
            (f"{side['failed']} of {document['counted']}", f"{document['unit']}s of {label} failed", "")
            for label, side in document["sides"].items()
        ],
        tables=tables(document),
        links={str(page.parent): page.relative_to(directory) for page in reports if page.is_file()},
        sections=[(title.lower(), title) for title in (*tables(document), "Trials")],
        facts=[("Commands", [(label, side["command"]) for label, side in document["sides"].items()]), *facts_of(document)],
    )


def titles(document: Document) -> list[str]:
    return [f"{label}: {side['title']}" for label, side in document["sides"].items()]


def tables(document: Document) -> dict[str, Table]:
    violations = [["Property", *(f"{document['unit'].title()}s of {label}" for label in "AB"), "Corrected p"]]
    violations += [[row["name"], str(row["a"]), str(row["b"]), f"{row['p']:.2g}"] for row in document["findings"]]
    impacts = sorted(
        [kind, label, str(row["faults"]), _spread(row["outage_s"]), _spread(row["recovery_s"])]
        for label, side in document["sides"].items()
        for kind, row in side["availability"].items()
    )
    header = ["Fault", "Side", "Count", "No writes, median (max)", "Recovery, median (max)"]
    return {"Violations": violations} | ({"Availability": [header, *impacts]} if impacts else {})


def _spread(seconds: dict[str, float] | None) -> str:
    return f"{seconds['median']:.1f} s ({seconds['max']:.1f} s)" if seconds else "not measured"


def _markdown(document: Document) -> str:
    lines = [f"## {headline(document)}: {markdown(document['conclusion'])}", "", markdown(document["sentence"]), ""]
    lines += [f"- {markdown(line)}" for line in (*titles(document), *document["notes"])]
    for table in tables(document).values():
        lines += ["", *markdown_table(*table)]
    return "\n".join([*lines, "", markdown_code(document["command"]), ""])


def _junit(document: Document) -> str:
    suite = ElementTree.Element("testsuite", name="ordeal.compare")
    case = ElementTree.SubElement(suite, "testcase", classname="ordeal.compare", name="verdict")
    if document["exit"]:
        ElementTree.SubElement(case, "failure" if KINDS.get(document["exit"]) else "error", message=document["sentence"])
    ElementTree.SubElement(case, "system-out").text = _markdown(document)
    return counted(suite)
