"""The page of a judged history (`./ordeal check FILE --model M --report PAGE`): the few operations that prove a violation, drawn.

Nothing is computed here but places: which operations, in which order they can stand, and which one cannot, are in the checker's JSON.
"""

from html import escape
from pathlib import Path

from markupsafe import Markup

from .model import VERDICT_WORDS, number, plural
from .simulation import write

HEAD, ROW, WHEN, PAD, BAR = 46, 26, 112, 14, 14
CHARACTER = 6.7  # of a label, in pixels
LABEL_MAX = 44
SHOWN_MAX = 40  # operations of one proof


def render(page: Path, document: dict, history: str, command: str) -> Path:
    counts, violations = document["counts"], document["violations"]
    tiles = [(number(counts["ok"]), "operations succeeded", f"{counts['fail']:,} failed"), (number(counts["info"]), "with unknown outcome", "each may or may not have taken effect"),
             (number(counts["objects"]), "objects", "each is checked independently"), (number(counts["violated"]), "not linearizable", "")]
    return write(
        page, "operations.html.j2", name=Path(history).name, kind=document["verdict"], word=VERDICT_WORDS.get(document["verdict"], "UNKNOWN"), sentence=document["sentence"], command=command,
        configuration=[f"model {document['model']}", *(f"{plural(n, 'object')} checked by {engine}" for engine, n in document["engines"].items())], tiles=tiles,
        violations=[(v, Markup(diagram(v)), told(v)) for v in violations], reasons=document["reasons"], more=counts["violated"] - len(violations),
        sections=[*([("violations", "Non-linearizable operations")] if violations else []), ("facts", "Details")], facts=[("Checker", [("history loaded in", f"{document['checker']['load_s'] * 1000:,.1f} ms"), ("checked in", f"{document['checker']['check_s'] * 1000:,.1f} ms"),
                            ("configurations searched", number(document["configurations"]))]), *skipped_facts(document)])


def skipped_facts(document: dict) -> list[tuple[str, list[tuple[str, str]]]]:
    """Returns the section of facts about input that was not checked, or no section."""
    rows = [(what, where) for what, _, where in (text.rpartition(": ") for text in document.get("skipped", []))]
    if objects := document["counts"].get("not_checked"):
        rows.append(("objects without an observed result", number(objects)))
    return [("Not checked", rows)] if rows else []


def told(violation: dict) -> str:
    """The order as a sentence: as far as it goes, and what cannot follow."""
    by_line = {o["line"]: o["text"] for o in violation["operations"]}
    if violation.get("blocked") is None:
        return ""
    order = ", ".join(by_line[line] for line in violation.get("order") or [])
    return f"Linearizable prefix: {order or 'empty'}. It cannot be followed by {by_line[violation['blocked']]} (line {violation['blocked']})."


def diagram(violation: dict) -> str:
    """A column for each process, time downwards by order, not to scale: a bar from call to return, and the number that it has in the order."""
    operations = violation["operations"][-SHOWN_MAX:]
    times = sorted({o["invoke"] for o in operations} | {o["return"] for o in operations if "return" in o})
    y = {t: HEAD + 20 + ROW * i for i, t in enumerate(times)}
    bottom = HEAD + 20 + ROW * len(times)
    numbers = {line: i + 1 for i, line in enumerate(violation.get("order") or [])}
    left, lanes, bars = WHEN, [], []
    for process in sorted({o["process"] for o in operations}, key=lambda p: (len(p), p)):
        mine = [o for o in operations if o["process"] == process]
        wide = max(110, *(int(CHARACTER * (len(label(o)) + 3)) + BAR for o in mine)) + PAD
        lanes.append(f'<rect class="head" x="{left}" y="6" width="{min(wide - PAD, 130)}" height="26" rx="13"/><text class="headtext" x="{left + 12}" y="23">process {escape(process)}</text>')
        bars += [bar(o, left, y, bottom, numbers.get(o["line"]), violation.get("blocked") == o["line"]) for o in mine]
        left += wide
    clock = {t: ns for o in operations for t, ns in ((o["invoke"], o.get("invoke_ns")), (o.get("return"), o.get("return_ns"))) if t is not None}
    when = "".join(f'<text class="when" x="4" y="{y[t] + 4}">{moment(clock.get(t), t)}</text><line class="lane" x1="{WHEN - 8}" x2="{left}" y1="{y[t]}" y2="{y[t]}"/>' for t in times)
    title = escape(f"Non-linearizable operations: {violation['why']}")
    return (f'<svg class="spacetime intervals" viewBox="0 0 {left} {bottom + 12}" width="{left}" height="{bottom + 12}" role="img" aria-label="{title}">'
            f'{when}{"".join(lanes)}{"".join(bars)}</svg>')


def moment(ns: int | None, position: int) -> str:
    return f"event {position:,}" if ns is None else f"{ns / 1e6:,.3f} ms"


def label(operation: dict) -> str:
    text = operation["text"]
    return text if len(text) <= LABEL_MAX else text[:LABEL_MAX - 1] + "…"


def bar(operation: dict, x: int, y: dict, bottom: int, place: int | None, blocked: bool) -> str:
    ended = "return" in operation
    begin, end = y[operation["invoke"]], y[operation["return"]] if ended else bottom
    tone = "blocked" if blocked else "open" if not ended or operation.get("end_dropped") else "done"
    mark = f'<text class="place" x="{x + BAR / 2}" y="{begin + 14}" text-anchor="middle">{place or ("✕" if blocked else "")}</text>'
    said = f"{operation['text']}, line {operation['line']}{'' if ended else ', no response'}"
    return (f'<rect class="{tone}" x="{x}" y="{begin}" width="{BAR}" height="{max(4, end - begin)}" rx="4"><title>{escape(said)}</title></rect>{mark}'
            f'<text class="label{" broken" if blocked else ""}" x="{x + BAR + 6}" y="{begin + 14}">{escape(label(operation))}</text>')
