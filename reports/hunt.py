"""Writes the page of a hunt, and the page and the Markdown draft of each finding."""

import json
import re
from pathlib import Path
from typing import Any

from .escaping import markdown, markdown_code, printable
from .simulation import facts_of, write

Document = dict[str, Any]
KINDS = {0: "pass", 1: "fail"}
SECTIONS = ("Result", "Steps", "Messages", "Logs")


def state_of(finding: Document) -> str:
    return f"occurs in the minimal case of {finding['with']}" if finding["with"] and not finding["defect"] else finding["summary"]


def write_index(directory: Path, hunt: Document) -> Path:
    (directory / "hunt.json").write_text(json.dumps(hunt, indent=1) + "\n")
    kind, rate = KINDS.get(hunt["exit"], "unknown"), f"{hunt['episodes'] * 3600 // max(1, hunt['search_s']):,} per hour of search"
    tiles = [(hunt["trials"], "trials", ""), (f"{hunt['episodes']:,}", "checked episodes", rate), (hunt["states"], "states", "")]
    head = {"name": directory.name, "kind": kind, "word": kind.upper(), "configuration": [], "sections": [("findings", "Findings")]}
    return write(directory / "hunt.html", "hunt.html.j2", **hunt, **head, tiles=tiles, state_of=state_of, facts=facts_of(hunt))


def write_finding(directory: Path, finding: Document) -> Path:
    lanes = sorted({end for message in finding["messages"] for end in message[1:] if end})
    results = {
        "Expected": finding["expected"],
        "Actual": finding["actual"],
        "Known defect": finding["known"],
        "Reproduction": "" if finding["known"] and finding["next"] else finding["summary"],
        "The same case also shows": ", ".join(finding["also"]),
        "The same case on Ordeal's broker": finding["control"],
        "To minimize it": finding["next"],
    }
    finding = finding | {"lanes": lanes, "results": {label: text for label, text in results.items() if text}}
    (directory / "draft.md").write_text(_draft(finding), encoding="utf-8")
    head = {"kind": "fail", "word": "FINDING", "sentence": finding["actual"], "configuration": [finding["broker"]], "tiles": []}
    facts, sections = [("Settings", finding["settings"].items()), *facts_of(finding)], [(title.lower(), title) for title in SECTIONS]
    return write(directory / "finding.html", "finding.html.j2", **finding, **head, facts=facts, sections=sections)


def _draft(finding: Document) -> str:
    versions = ", ".join(f"{name} {finding['versions'][name]}" for name in ("java", "ordeal") if name in finding["versions"])
    lines = [f"# {markdown(finding['name'])}", "", f"- **Version:** {markdown(finding['broker'])} ({markdown(versions)})"]
    lines += [f"- **{label}:** {markdown(text)}" for label, text in finding["results"].items()]
    steps = [f"{number}. {markdown(step)}" for number, step in enumerate(finding["procedure"], 1)]
    sections = {
        "Steps": [*steps, "", markdown_code(finding["command"]), "", *_block("yaml", finding["plan"].splitlines())],
        "Broker settings": _block("properties", [f"{key}={value}" for key, value in finding["settings"].items()]),
        "Messages": _diagram(finding) if finding["lanes"] else [f"- {markdown(message.text)}" for message in finding["messages"]],
        "Broker logs": _block("", finding["log"]),
    }
    return "\n".join([*lines, *(line for title, body in sections.items() if body for line in ("", f"## {title}", "", *body)), ""])


def _diagram(finding: Document) -> list[str]:
    lanes = finding["lanes"]
    lines = ["sequenceDiagram", *(f"  participant {lane}" for lane in lanes)]
    for text, sender, receiver in finding["messages"]:
        escaped = re.sub(r"[#;<>&%\n\r]", lambda char: f"#{ord(char[0])};", text)
        lines.append(f"  {sender}->>{receiver}: {escaped}" if sender else f"  Note over {lanes[0]},{lanes[-1]}: {escaped}")
    return _block("mermaid", lines)


def _block(language: str, lines: list[str]) -> list[str]:
    fence = "`" * max([3, *(len(run) + 1 for line in lines for run in re.findall("`+", line))])
    return [fence + language, *map(printable, lines), fence] if lines else []
