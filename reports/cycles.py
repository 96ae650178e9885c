"""The page about a history's named anomalies. A cycle is a ring of transactions, with one sentence for each of its edges.

Draws what the checker found (`ordeal-check --model M --json`) and computes nothing itself.
"""

import math
from pathlib import Path

from markupsafe import Markup, escape

from .model import VERDICT_WORDS, number, plural
from .operations import skipped_facts
from .simulation import write

NODE = (92, 34)  # of a transaction in the picture
COUNTS = {"transactions": "transactions", "committed": "committed", "failed": "failed", "unanswered": "unknown outcome", "dependencies": "dependencies",
          "operations": "operations", "ok": "succeeded", "fail": "failed", "info": "unknown outcome"}
MEANING = {"ww": "wrote before the second wrote", "wr": "wrote what the second read", "rw": "read before the second wrote",
           "process": "came earlier in the same process", "realtime": "completed before the second was invoked"}


def render(page: Path, found: dict, history: str, command: str) -> Path:
    counts, broken = found["counts"], [a for a in found["anomalies"] if a["status"] == "violated"]
    for anomaly in found["anomalies"]:
        for witness in anomaly["witnesses"]:
            witness["ring"] = ring(witness.get("steps") or [])
    if "operations" in counts:
        size = plural(counts["operations"], "operation")
        tiles = [(number(counts["operations"]), "operations", f"{counts['ok']:,} succeeded, {counts['info']:,} with unknown outcome")]
    else:
        size = plural(counts["transactions"], "transaction")
        tiles = [(number(counts["transactions"]), "transactions", f"{counts['committed']:,} committed, {counts['unanswered']:,} with unknown outcome"),
                 (number(counts["dependencies"]), "dependencies", "between pairs of transactions")]
    tiles.append((number(len(broken)), "anomalies that the profile forbids", f"{len(found['anomalies']) - len(broken)} more are allowed"))
    used = sorted({s["relation"] for a in found["anomalies"] for w in a["witnesses"] for s in w.get("steps") or []}, key=list(MEANING).index)
    return write(page, "cycles.html.j2", name=history, kind=found["verdict"], word=VERDICT_WORDS.get(found["verdict"], "UNKNOWN"), sentence=found["sentence"],
                 command=command, configuration=[*([f"model {found['model']}"] if "model" in found else []), f"profile {found['profile']}", size], tiles=tiles,
                 anomalies=found["anomalies"], meaning=[(r, MEANING[r]) for r in used], facts=facts_of(found) + skipped_facts(found),
                 sections=[(f"anomaly-{i}", a["name"]) for i, a in enumerate(found["anomalies"], 1)])


def facts_of(found: dict) -> list[tuple[str, list[tuple[str, str]]]]:
    counts, checker = found["counts"], found.get("checker") or {}
    history = [(label, f"{counts[name]:,}") for name, label in COUNTS.items() if name in counts]
    search = [("windows with a backward dependency", f"{counts['windows']:,}"), ("transactions in the largest window", f"{counts['largest_window']:,}")] if counts.get("windows") else []
    return [("History", history), ("Search", search + [(words, f"{checker[key]:.3f} s") for key, words in (("load_s", "history loaded in"), ("check_s", "checked in")) if key in checker])]


def ring(steps: list[dict]) -> Markup:
    """Transactions on a circle, in the order of the cycle; each arrow has the number of its sentence."""
    if not steps:
        return Markup("")
    many, (wide, high) = len(steps), NODE
    radius = max(95, many * 34)
    middle_x, middle_y = radius + wide, radius + high + 6
    at = [(middle_x + radius * math.sin(2 * math.pi * i / many), middle_y - radius * math.cos(2 * math.pi * i / many)) for i in range(many)]
    parts = [f'<svg role="img" viewBox="0 0 {2 * middle_x:.0f} {2 * middle_y:.0f}" width="{2 * middle_x:.0f}" height="{2 * middle_y:.0f}">',
             f"<title>{escape(' precedes '.join([s['from'] for s in steps] + [steps[0]['from']]))}</title>",
             '<defs><marker id="tip" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="7" markerHeight="7" orient="auto-start-reverse"><path d="M0,0 L8,4 L0,8 z"/></marker></defs>']
    for i, step in enumerate(steps):
        angle = 2 * math.pi * (i + 0.5) / many
        bow = radius * (1.25 if many > 2 else 0.75)  # the bend leads around the middle, so that two transactions have two arrows
        bend = (middle_x + bow * math.sin(angle), middle_y - bow * math.cos(angle))
        start, end = edge_of(at[i], bend), edge_of(at[(i + 1) % many], bend)
        label = tuple(0.25 * a + 0.5 * b + 0.25 * c for a, b, c in zip(start, bend, end, strict=True))
        parts.append(f'<path class="{escape(step["relation"])}" d="M{start[0]:.1f},{start[1]:.1f} Q{bend[0]:.1f},{bend[1]:.1f} {end[0]:.1f},{end[1]:.1f}" marker-end="url(#tip)"/>'
                     f'<text class="edge" x="{label[0]:.1f}" y="{label[1]:.1f}">{i + 1} {escape(step["relation"])}</text>')
    for (x, y), step in zip(at, steps, strict=True):
        parts.append(f'<rect x="{x - wide / 2:.1f}" y="{y - high / 2:.1f}" width="{wide}" height="{high}" rx="8"/><text x="{x:.1f}" y="{y:.1f}">{escape(step["from"])}</text>')
    return Markup("".join(parts) + "</svg>")


def edge_of(node: tuple[float, float], towards: tuple[float, float]) -> tuple[float, float]:
    """Where the line from a transaction's middle leaves its box, and a little further."""
    dx, dy = towards[0] - node[0], towards[1] - node[1]
    scale = min((NODE[0] / 2 + 4) / abs(dx) if dx else math.inf, (NODE[1] / 2 + 4) / abs(dy) if dy else math.inf)
    return node[0] + dx * scale, node[1] + dy * scale
