"""summary.md: fits a pull request comment. It begins with the cause, and ends with what was checked."""

from collections import Counter

from . import availability
from .escaping import markdown, markdown_code
from .model import NOT_CHECKED, VERDICT_WORDS, Run, configuration, label, not_checked, number, outcome, plural, promised, reached_line, sentence_case, turned_off
from .violations import explanation

MARKS = {"held": "✅", "violated": "❌", "allowed": "➖", NOT_CHECKED: "➖", "unknown": "❔"}
VERDICT_MARKS = {"pass": "✅", "fail": "❌", "unknown": "❔", "warning": "⚠️"}
STORIES = 5
STORY_LINES = 6


def summary(run: Run) -> str:
    out = [f"### {VERDICT_MARKS.get(run.kind, '❔')} Ordeal: {VERDICT_WORDS.get(run.kind, 'UNKNOWN')}", "",
           f"{markdown(run.verdict.get('sentence', ''))}", ""]
    out += [*(f"- {markdown(reason)}" for reason in run.further_reasons), ""]
    shown = _one_per_finding(run.violations)
    for violation in shown[:STORIES]:
        out += [f"**{markdown(violation.get('title', ''))}**", ""]
        out += [f"> {markdown(line)}" for line in explanation(violation).lines()[:STORY_LINES] if line != violation.get("title")]
        out.append("")
    if len(shown) > STORIES:
        out += [f"See report.html for {len(shown) - STORIES} more.", ""]
    for step in run.verdict.get("next", []):
        out += [" ".join([markdown(step["text"]), *[markdown_code(step["command"])] * bool(step["command"])]), ""]
        if "code" in step:
            out += [*(f"    {line}" for line in step["code"].splitlines()), ""]
    out += [markdown(" · ".join(configuration(run))), "", *_coverage(run), "", *_table(run), ""]
    for why, names in not_checked(run.properties).items():
        out += [markdown(f"Not checked: {', '.join(names)} ({why})."), ""]
    out += [markdown(_faults(run)), "", markdown(availability.sentence(run)), "", f"To run it again: {markdown_code(run.trial.get('command', './ordeal run'))}"]
    return "\n".join(_squeeze(out)) + "\n"


def _one_per_finding(violations: list[dict]) -> list[dict]:
    """Situations repeat their violations, so only the first of each is shown."""
    first: dict[object, dict] = {}
    for number, one in enumerate(violations):
        first.setdefault((one.get("defect") or (one["situation"], one.get("property"))) if "situation" in one else number, one)
    return list(first.values())


def _coverage(run: Run) -> list[str]:
    missed: dict[str, list[str]] = {}
    for row in (row for row in run.verdict.get("situations", []) if not row["reached"]):
        missed.setdefault(row["why"], []).append(row["name"])
    lines = [f"The trial {reached_line(run.verdict)}."] if "situations" in run.verdict else []
    lines += [f"Not tested: {text}." for text in turned_off(run.verdict)]
    return [markdown(" ".join(lines)), "", *(f"- {markdown('Not reached: ' + ', '.join(names) + f' ({why})')}" for why, names in missed.items())]


def _table(run: Run) -> list[str]:
    rows = ["| property | guaranteed | outcome | count |", "|---|---|---|---:|"]
    for row in run.properties:
        status = outcome(row)
        rows.append(f"| {markdown(sentence_case(row.get('title') or row.get('name', '')))} | {promised(row)} "
                    f"| {MARKS.get(status, '❔')} {label(status)} | {number(row.get('count') or 0)} |")
    return rows


def _faults(run: Run) -> str:
    faults = run.faults()
    if not faults:
        return "No faults were injected."
    acted = [f for f in faults if f.get("verified")]
    kinds = Counter(fault.get("kind", "?") for fault in acted)
    listed = ", ".join(f"{many} × {kind}" for kind, many in sorted(kinds.items()))
    return f"Faults that took effect: {len(acted)} of {len(faults)}" + (f" ({listed})." if listed else ".")


def _squeeze(lines: list[str]) -> list[str]:
    return [line for i, line in enumerate(lines) if line or i == 0 or lines[i - 1]]
