"""The known bugs as a page (corpus.html), as JUnit, and as docs/evidence/known-bugs.md: all from corpus.json, so that none can claim more."""

import json
import os
from pathlib import Path
from xml.etree import ElementTree

import yaml

from . import model, steps
from .escaping import xml_document
from .files import unlinked
from .simulation import facts_of, write

GROUPS = {"A": "Replication and leader epochs", "B": "Idempotent producer", "C": "Transactions", "D": "Consumer groups and offsets",
          "E": "Storage and durability", "F": "Metadata, Raft and controller", "G": "Clients",
          "H": "Consumer groups (KIP-848)", "I": "Share groups (KIP-932)", "J": "Authorization",
          "K": "Streams groups (KIP-1071)"}
CAUGHT, MISSED = "caught", "MISSED"
CHIPS = {CAUGHT: "held", MISSED: "violated", "needs feature": "unknown", "not applicable": "allowed"}
# Rows of docs/corpus.json keep what the page there shows; folders and reports are of one machine.
KEPT = ("id", "group", "name", "source", "summary", "property", "code", "why", "ran", "named", "caught", "scripted", "took_s", "search", "real", "again",
        "title")


def _caps(searches: list[dict]) -> str:
    caps = [search["cap_s"] for search in searches]
    return f"{min(caps):g}" + (f" to {max(caps):g}" if max(caps) > min(caps) else "")


def render(folder: Path, document: dict, scripts: Path) -> Path:
    rows = document["bugs"]
    for row in rows:
        row |= script_of(row["name"], scripts)
        row["story"] = story(row)
        row["link"] = os.path.relpath(row["report"], folder) if row.get("report") else None
    unlinked(folder / "corpus.json").write_text(json.dumps(document, indent=1) + "\n")
    missed = [row["id"] for row in rows if row["code"] == MISSED]
    kind = "fail" if missed else "pass"
    return write(
        unlinked(folder / "corpus.html"), "corpus.html.j2", name=folder.name, kind=kind, word="BUGS MISSED" if missed else "ALL CAUGHT",
        sentence=headline(rows), command=document["command"], configuration=[], tiles=tiles(rows), groups=grouped(rows), chip=CHIPS, missed=missed,
        sections=[*[(f"group-{g}", f"{g} {title.split(' ')[0].rstrip(',')}") for g, title, _ in grouped(rows)], ("facts", "Facts")], facts=facts_of(document))


def script_of(name: str, scripts: Path) -> dict:
    """Title and steps of the bug's scenario; a file that cannot be read is the simulator's to complain about."""
    path = Path(scripts) / f"{name}.yaml"
    if "/" in name or not path.is_file():
        return {}
    try:
        scenario = yaml.safe_load(path.read_text())
    except yaml.YAMLError:
        return {}
    cluster, drawn = scenario.get("cluster") or {}, scenario.get("plan")
    out = {"title": scenario.get("title", ""), "steps": [list(line) for line in steps.words(scenario.get("script"))]}
    if drawn:
        many = len(drawn.get("steps") or []) if isinstance(drawn, dict) else 0
        out["steps"] = [[0, f"seed {scenario.get('seed')}, found by search: {model.plural(many, 'fault')} in {scenario.get('time', '60s')}"]]
    out["setting"] = f"{cluster.get('nodes', 3)} nodes" + "".join(f", {k}={v}" for k, v in (cluster.get("set") or {}).items())
    return out


def story(row: dict) -> list[str]:
    """What the checker told of the violation with the bug on."""
    verdict = Path(row["folder"]) / "verdict.json" if row.get("folder") else None
    if verdict and verdict.is_file():
        for violation in json.loads(verdict.read_text()).get("violations", []):
            if violation.get("property") == row.get("named"):
                return [model.sentence_case(violation.get("title", "")), *violation.get("story", [])]
    told = [v for v in (row.get("on") or {}).get("violations") or [] if (v.get("property") or v.get("invariant")) == row.get("named")]
    return [v.get("text", "") for v in told[:1]]


def grouped(rows: list) -> list[tuple[str, str, list]]:
    letters = sorted({row["group"] for row in rows})
    return [(letter, GROUPS.get(letter, "Other"), [row for row in rows if row["group"] == letter]) for letter in letters]


def headline(rows: list) -> str:
    applicable = [row for row in rows if row["code"] in (CAUGHT, MISSED)]
    caught = [row for row in applicable if row["code"] == CAUGHT]
    rest = len(rows) - len(applicable)
    return f"{len(caught)} of {len(applicable)} known bugs are caught" + (f"; {rest} more cannot be reproduced in this broker" if rest else "")


def tiles(rows: list) -> list[tuple[str, str, str]]:
    codes = [row["code"] for row in rows]
    out = [(f"{codes.count(CAUGHT)} / {codes.count(CAUGHT) + codes.count(MISSED)}", "caught by their scenarios", "each must pass without its mutation and fail with it")]
    searched = [row["search"] for row in rows if row.get("search")]
    if searched:
        out.append((f"{sum(s['found'] > 0 for s in searched)} / {len(searched)}", "found by random search", f"limited to {_caps(searched)} s of CPU time each"))
    tried = [row["real"] for row in rows if (row.get("real") or {}).get("tried")]
    if tried:
        out.append((f"{sum(bool(r['caught']) for r in tried)} / {len(tried)}", "caught on real processes", "of those that real faults can trigger"))
    for code, what in (("needs feature", "need a missing feature"), ("not applicable", "do not apply")):
        if code in codes:
            out.append((str(codes.count(code)), what, "see their rows"))
    return out


def junit(document: dict) -> str:
    rows = document["bugs"]
    suite = ElementTree.Element("testsuite", name="ordeal.corpus", tests=str(len(rows)), time=str(document.get("took_s", 0)),
                                failures=str(sum(r["code"] == MISSED for r in rows)), skipped=str(sum(r["code"] not in (CAUGHT, MISSED) for r in rows)))
    for row in rows:
        case = ElementTree.SubElement(suite, "testcase", classname=f"ordeal.corpus.{row['group']}", name=f"{row['id']} {row['name']}",
                                      time=str(row.get("took_s", 0)))
        if row["code"] == MISSED:
            ElementTree.SubElement(case, "failure", message=row.get("why", "")).text = f"expected {row['property']}\n{row.get('again', '')}"
        elif row["code"] != CAUGHT:
            ElementTree.SubElement(case, "skipped", message=f"{row['code']}: {row.get('why', '')}")
    if document.get("cut_short"):
        suite.attrib.update(tests=str(len(rows) + 1), errors="1")
        ElementTree.SubElement(ElementTree.SubElement(suite, "testcase", name="the campaign is complete"), "error", message="the time was up")
    root = ElementTree.Element("testsuites")
    root.append(suite)
    return xml_document(root)


def merge(old: dict, fresh: dict) -> dict:
    """The record: fresh rows over old ones, each with the commit that it was run at. What was not searched or tried this time keeps its result."""
    rows = {row["id"]: row for row in old.get("bugs", [])}
    commit = fresh.get("versions", {}).get("commit", "unknown")
    for row in fresh["bugs"]:
        before = rows.get(row["id"], {})
        rows[row["id"]] = {key: row[key] for key in KEPT if row.get(key) not in (None, [], "")} | {"commit": commit}
        for part in ("search", "real"):
            if row.get(part):
                rows[row["id"]][part] = {k: v for k, v in row[part].items() if k not in ("folder",)} | {"commit": commit}
            elif before.get(part):
                rows[row["id"]][part] = before[part]
    return {"schema": 1, "bugs": sorted(rows.values(), key=lambda row: order(row["id"]))}


def order(bug_id: str) -> tuple:
    """A2 before A10, A15a before A15b."""
    digits = "".join(c for c in bug_id if c.isdigit())
    return bug_id[0], int(digits or 0), bug_id


def markdown(record: dict) -> str:
    """docs/evidence/known-bugs.md."""
    rows = record["bugs"]
    out = ["# Known bugs", "", "<!-- Written by `./ordeal corpus --record` from docs/corpus.json. -->", "",
           "Ordeal is tested against bugs that were reported in Apache Kafka, its clients and related systems, or that break a rule of a KIP. Each bug is reimplemented as a "
           "*mutation* of one decision in Ordeal's broker or native client, and has a [scenario](../formats/scenario.md) that triggers it.", "",
           f"With these scripted scenarios, {headline(rows)}. "
           "Without a script, [default trials](default-trials.md) and [searches](simulation.md#searching-for-known-bugs) find fewer.", "",
           "```", "ordeal corpus                      # run every scenario without and with its mutation",
           "ordeal corpus --bug A1 --search    # also search for the bug without its scenario",
           "ordeal corpus --bug B1 --real      # also run it on real processes", "```", "",
           "A bug is *caught* if its scenario passes without the mutation, and with it reaches the mutated code and violates the expected "
           "property or simulator invariant. [corpus.json](../corpus.json) records the commit, the command and the violations of each result.", "",
           "The *trial* column shows whether a scenario or plan also caught the bug on real processes. A dash means that none was run, "
           "usually because only a simulation can trigger or observe the bug; corpus.json has the reason, if there is one.", ""]
    for letter, title, members in grouped(rows):
        out += [f"## {letter}: {title}", "", "| ID | Mutation and source | Bug | Violation | Trial |", "|---|---|---|---|---|"]
        out += [_line(row) for row in members]
        out.append("")
    return "\n".join(out)


def _line(row: dict) -> str:
    what = row.get("summary") or ""
    if row["code"] != CAUGHT:
        code = "**MISSED**" if row["code"] == MISSED else row["code"]
        what += ("<br>" if what else "") + code + (f": {row['why']}" if row.get("why") else "")
    mutation = f"`{row['name']}`<br>{row.get('source', '')}"
    cells = [row["id"], mutation, what or "–", row.get("named") or row.get("property") or "–", _real(row)]
    return "| " + " | ".join(str(c).replace("|", "\\|").replace("\n", " ") for c in cells) + " |"


def _real(row: dict) -> str:
    real = row.get("real")
    if not real or not real["tried"]:
        return "–"
    return "caught" if real["caught"] else f"**not caught** in {model.plural(real['seeds'], 'trial')}"
