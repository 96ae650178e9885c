"""Renders a run folder: report.html (one file, no network), junit.xml and summary.md.

`python -m ordeal.reports.render RUN` does it by hand; `./ordeal report RUN` and every trial call render().
"""

import json
import sys
from pathlib import Path

from markupsafe import Markup

from . import availability, facts, messages, model, simulation, violations
from .escaping import printable
from .files import unlinked
from .guarantees import areas
from .junit import junit
from .spacetime import diagram
from .summary import summary

HERE = Path(__file__).resolve().parent
SCRIPTS = ("chart.js", "lanes.js", "timeline.js", "messages.js", "page.js")


def render(folder: Path) -> Path:
    """Writes the three files into `folder` and returns the page's path. verdict.json must be there."""
    run = model.load(Path(folder))
    page = unlinked(run.folder / "report.html")
    page.write_text(printable(html(run)), encoding="utf-8")
    unlinked(run.folder / "junit.xml").write_text(junit(run), encoding="utf-8")
    unlinked(run.folder / "summary.md").write_text(summary(run), encoding="utf-8")
    return page


def html(run: model.Run) -> str:
    environment = simulation.environment()
    environment.filters.update(moment=run.moment, words=model.words_of, kind=model.kind_words, process=model.process_words,
                               outcome=model.outcome, promised=model.promised, label=model.label, plural=model.plural)
    assets, lanes = HERE / "assets", messages.diagram(run)
    return environment.get_template("page.html.j2").render(
        run=run, verdict_word=model.VERDICT_WORDS.get(run.kind, "UNKNOWN"), verdict_says=model.VERDICT_SAYS.get(run.kind, ""), areas=areas(run.properties), configuration=model.configuration(run),
        tiles=model.tiles(run), violations=violations, leading=violations.leading(run), others=violations.heading_of_others(run),
        diagrams=[Markup(diagram(run, v, i)) for i, v in enumerate(run.violations)], facts=facts.facts(run),
        messages=lanes, messages_data=Markup(_inside_script(lanes)) if lanes else "",
        availability=availability.rows(run), not_covered=run.trial.get("not_covered", []),
        style=Markup((assets / "style.css").read_text(encoding="utf-8")),
        script=Markup("\n".join((assets / name).read_text(encoding="utf-8") for name in SCRIPTS)),
        data=Markup(embedded(run)))


def embedded(run: model.Run) -> str:
    """The aggregates for the timeline, safe inside a script element."""
    marks = [{"title": v.get("title", ""), "from_ns": v.get("from_ns"), "to_ns": v.get("to_ns")} for v in run.violations]
    return _inside_script({**run.aggregates, "violations": marks})


def _inside_script(value) -> str:
    return json.dumps(value, separators=(",", ":")).replace("<", "\\u003c")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit("usage: python -m ordeal.reports.render RUN")
    print(render(Path(sys.argv[1])))
