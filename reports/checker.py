"""The page of `bench check` (report.html beside figures.json): what a check costs against length, concurrency and unknown outcomes.

Places along the bottom are those that were measured, at equal distances; processor time goes up by powers of ten. A ring is a point that
the engine gave up on: the time it was given, not the time it needs.
"""

import math
from pathlib import Path

from markupsafe import Markup, escape

from .simulation import facts_of, write

WIDTH, HEIGHT, LEFT, RIGHT, TOP, BOTTOM = 920, 340, 70, 250, 14, 44
LABEL = 17  # between the names of two lines
UNITS = ((1, "s"), (1e-3, "ms"), (1e-6, "µs"), (1e-9, "ns"))


def render(folder: Path, document: dict) -> Path:
    figures = document["figures"]
    operations, curves = figures["operations"], figures["curves"]
    decided = sum(many for row in operations for word, many in row["verdicts"].items() if word != "unknown")
    compared = [row for row in operations if row.get("theirs")]
    tiles = [(f"{row['operations'] / row['seconds'] / 1e6:,.1f} million/s", row["title"].split(",")[0], f"{row['operations']:,} operations in {duration(row['seconds'])}")
             for row in operations if row["operations"] >= 1_000_000]
    return write(
        Path(folder) / "report.html", "checker.html.j2", name=Path(folder).name, kind="pass", word="BENCHMARK", sentence=f"CPU time of the checker on {decided:,} decided histories",
        command=document["command"], configuration=[f"{document['preset']} build", *(["quick mode, so the measurements are approximate"] if document.get("quick") else []),
                                                    *(["compared with Porcupine"] if compared else [])],
        tiles=tiles, charts=[(c, Markup(chart(c))) for c in curves], operations=operations, compared=compared, duration=duration, times=times,
        sections=[*((c["name"], c["title"]) for c in curves), ("rows", "Measurements"), ("facts", "Details")], facts=facts_of(document))


def duration(seconds: float) -> str:
    size, unit = next(((s, u) for s, u in UNITS if seconds >= s), UNITS[-1])
    return f"{seconds / size:.3g} {unit}"


def times(row: dict) -> str:
    """How many times as long the other judge took; cut off, never rounded up."""
    factor = row["theirs"]["seconds"] / max(row["seconds"], 1e-9)
    return ("over " if row["theirs"]["verdicts"].get("unknown") else "") + f"{math.floor(factor):,}x"


def chart(curve: dict) -> str:
    lines = [line for line in curve["lines"] if line["points"]]
    places = sorted({p["x"] for line in lines for p in line["points"]})
    if not places:
        return "<p>Nothing was measured.</p>"
    all_seconds = [max(p["seconds"], 1e-9) for line in lines for p in line["points"]]
    low, high = math.floor(math.log10(min(all_seconds))), math.ceil(math.log10(max(all_seconds)))
    high = max(high, low + 1)

    def x(value: int) -> float:
        return LEFT + places.index(value) / max(len(places) - 1, 1) * (WIDTH - LEFT - RIGHT)

    def y(seconds: float) -> float:
        return TOP + (high - math.log10(max(seconds, 1e-9))) / (high - low) * (HEIGHT - TOP - BOTTOM)

    grid = "".join(f'<line x1="{LEFT}" x2="{WIDTH - RIGHT}" y1="{y(10.0**e):.1f}" y2="{y(10.0**e):.1f}" class="grid"/>'
                   f'<text x="{LEFT - 8}" y="{y(10.0**e) + 4:.1f}" class="up">{duration(10.0**e * 1.0000001)}</text>' for e in range(low, high + 1))
    grid += "".join(f'<text x="{x(p):.1f}" y="{HEIGHT - BOTTOM + 18}" class="along">{p:,}</text>' for p in places)
    grid += f'<text x="{(LEFT + WIDTH - RIGHT) / 2}" y="{HEIGHT - 6}" class="along">{escape(curve["x"])}</text>'
    names = spread([y(line["points"][-1]["seconds"]) for line in lines])
    drawn = "".join(_line(number, line, name, x, y) for number, (line, name) in enumerate(zip(lines, names, strict=True), 1))
    return f'<svg viewBox="0 0 {WIDTH} {HEIGHT}" width="{WIDTH}" role="img" aria-label="CPU time against {escape(curve["title"].lower())}, with one line per engine">{grid}{drawn}</svg>'


def spread(wanted: list[float]) -> list[float]:
    """Places for the lines' names: as near as can be to their ends, none on another."""
    out, order = [0.0] * len(wanted), sorted(range(len(wanted)), key=wanted.__getitem__)
    above = -math.inf
    for i in order:
        out[i] = above = max(wanted[i], above + LABEL)
    below = HEIGHT - BOTTOM + LABEL
    for i in reversed(order):  # back up, where the last ones were pushed out of the chart
        out[i] = below = min(out[i], below - LABEL)
    return out


def _line(number: int, line: dict, name_y: float, x, y) -> str:
    points = [(x(p["x"]), y(p["seconds"]), p) for p in line["points"]]
    path = "M" + "L".join(f"{px:.1f} {py:.1f}" for px, py, _ in points)
    marks = "".join(f'<circle cx="{px:.1f}" cy="{py:.1f}" r="4" class="{"open" if p["verdict"] == "unknown" else "done"}"><title>{escape(line["title"])}, {p["x"]:,}: '
                    f'{duration(p["seconds"])}{", undecided" if p["verdict"] == "unknown" else ""}</title></circle>' for px, py, p in points)
    end_x, end_y, _ = points[-1]
    return (f'<g class="line" style="--line: var(--n{number})"><path d="{path}" class="cost"/><path d="M{end_x + 6:.1f} {end_y:.1f}L{WIDTH - RIGHT + 14} {name_y:.1f}" class="lead-line"/>{marks}'
            f'<text x="{WIDTH - RIGHT + 18}" y="{name_y + 4:.1f}">{escape(line["title"])}</text></g>')
