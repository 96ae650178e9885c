"""Runs the checker over a run folder, renders the reports, and prints the verdict block of the terminal."""

import functools
import json
import subprocess
import tempfile
import textwrap
from pathlib import Path

from ordeal.app.recorded import stored
from ordeal import paths
from ordeal.app.checking import assessment
from ordeal.app.declared import guarantees
from ordeal.errors import HARNESS, USAGE, VERDICT_CODES, OrdealError, usage
from ordeal.reports.files import unlinked
from ordeal.terminal import Terminal, seconds
from ordeal.trial import availability, finding_list, harness_verdict, situation_verdict

COLOURS = {"pass": "green", "fail": "red", "unknown": "yellow"}
STORY_WIDTH, STEPS_SHOWN, REASONS_SHOWN = 100, 8, 7
LISTED_MAX = 5000  # violations per property that a known defect can be shown to explain
# Properties that the one-line tally of a pass names, and the word it uses.
TALLY = (("lost-write", "lost"), ("duplicate", "duplicated"), ("nonmonotonic-send", "reordered"))
NEVER_RECOVERED_BEFORE = "every fault was healed, but "  # how earlier versions began that reason


def judge(folder: Path, promise: str | None = None) -> int:
    """Checks a trial from its run directory alone, writes verdict.json, and returns the exit code that the verdict means.

    This is the only writer of a trial's verdict: `run` and `check` both end here. An earlier verdict stays until the new one is complete.
    """
    has_app = (folder / "app" / "workload.json").is_file()
    if not has_app and (name := guarantees.needing_application(promise)):
        raise usage(f"--promise {name} applies to an application, but this trial ran without one", "./ordeal run --app COMMAND")
    _migrate(folder)
    sets = guarantees.of_cluster(promise, has_app)
    found = _with_application(folder, sets, promise) if has_app else of_cluster(folder, sets)
    list_all = functools.cache(lambda: of_cluster(folder, sets, "--out", "-", "--witnesses", str(LISTED_MAX))["violations"])
    found = harness_verdict.complete(found, folder, sets, list_all)
    _replace(folder / "verdict.json", found)
    return VERDICT_CODES[found["verdict"]]


def availability_of(folder: Path) -> dict:
    return json.loads((folder / "aggregates.json").read_bytes()).get("availability", availability.NOT_MEASURED)


def _with_application(folder: Path, promise: str | None, app_promise: str | None) -> dict:
    found, aggregates = _of_cluster_apart(folder, promise)
    if found["verdict"] == "pass" or (folder / stored.FILE).exists():  # a trial that ended early has no evidence
        first = assessment.Recorded(stored.read(folder), found, aggregates)
        names = map(stored.directory_of, first.evidence.copies)
        others = {name: assessment.Recorded(stored.read(folder / name), *_of_cluster_apart(folder / name, promise)) for name in names}
        found, aggregates = assessment.combine(folder, first, others, app_promise)
    _replace(folder / "aggregates.json", aggregates)
    return found


def _of_cluster_apart(folder: Path, promise: str | None) -> tuple[dict, dict]:
    """The checker writes its aggregates elsewhere, so that the run directory never has them without the application's series."""
    with tempfile.TemporaryDirectory() as scratch:
        return of_cluster(folder, promise, "--out", scratch), json.loads(Path(scratch, "aggregates.json").read_bytes())


def of_cluster(folder: Path, promise: str | None, *options: str) -> dict:
    command = [str(paths.binary("ordeal-check")), str(folder), "--cluster-only", *options, *(["--promise", promise] if promise else [])]
    done = subprocess.run(command, capture_output=True, text=True, errors="replace")
    if done.returncode in (HARNESS, USAGE) and done.stderr:
        cause = done.stderr.splitlines()[0].removeprefix("ordeal-check: ")
        raise OrdealError(f"the run cannot be checked, so there is no verdict: {cause}", code=done.returncode)
    try:
        found = json.loads(done.stdout)
        if VERDICT_CODES[found["verdict"]] == done.returncode:
            return found
    except (ValueError, LookupError, TypeError):
        pass  # reported below, with what the checker printed
    raise OrdealError(f"the checker exited with code {done.returncode} and no verdict", f"the history is stored: ./ordeal check {paths.shown(folder)}",
                      HARNESS, done.stdout[-2000:] + done.stderr)


def _migrate(folder: Path) -> None:
    """Earlier versions recorded a cluster that never recovered in verdict.json only. It moves to trial.json before that file is replaced."""
    try:
        reasons = [reason for reason in load(folder)["reasons"] if reason.startswith(NEVER_RECOVERED_BEFORE)]
        trial = json.loads((folder / "trial.json").read_bytes())
        missing = [reason for reason in reasons if reason not in trial.get("unmet", [])]
    except (OSError, ValueError, LookupError, TypeError, AttributeError, RecursionError):
        return  # there is no earlier verdict to take it from, or the checker will name what is wrong with trial.json
    if missing:
        _replace(folder / "trial.json", trial | {"unmet": [*trial.get("unmet", []), *missing]})


def _replace(path: Path, document: dict) -> None:
    """Replaces the file atomically."""
    fresh = unlinked(path.with_name(path.name + ".new"))
    fresh.write_text(json.dumps(document, indent=1) + "\n")
    fresh.replace(path)


def render(folder: Path) -> Path:
    from ordeal.reports.render import render as write

    return write(folder)


def draw(folder: Path, terminal: Terminal) -> None:
    """render() of what was just judged: that a page cannot be drawn must not hide what was found."""
    try:
        render(folder)
    except Exception as error:
        terminal.line(f"  the report could not be rendered: {error!r}")


def load(folder: Path) -> dict:
    return json.loads((folder / "verdict.json").read_text())


def checked_line(verdict: dict) -> str:
    checker, counts = verdict.get("checker") or {}, verdict.get("counts") or {}
    took = (checker.get("load_s") or 0) + (checker.get("check_s") or 0)
    if app := counts.get("app"):
        return f"{app['inputs']:,} application inputs and {counts.get('operations', 0):,} workload operations"
    return f"{counts.get('operations', 0):,} operations in {seconds(took)}"


def show(terminal: Terminal, folder: Path, verdict: dict, replay: str) -> None:
    from ordeal.reports.model import VERDICT_WORDS, kind_of

    word = VERDICT_WORDS.get(kind := kind_of(verdict), "UNKNOWN")
    indent = " " * (len(word) + 2)
    terminal.line()
    terminal.line(f"{terminal.paint(word, COLOURS.get(kind, 'yellow'), 'bold')}  {verdict.get('sentence', '')}")
    for line in _details(kind, verdict):
        for i, part in enumerate(textwrap.wrap(line, STORY_WIDTH, break_on_hyphens=False) or [""]):
            terminal.line(indent + ("  " if i else "") + part)
    page = _page(folder)
    for step in verdict.get("next", []):
        terminal.lines(f"{indent}{text}" for text in (step["text"], *[f"  {step['command']}"] * bool(step["command"])))
        terminal.lines(f"{indent}  {line}" for line in step.get("code", "").splitlines())
    terminal.line(f"{indent}report  {page}     again  {replay}")


def _page(folder: Path) -> str:
    latest = paths.runs_dir() / "latest"
    if latest.is_symlink() and latest.resolve() == folder.resolve():
        return paths.shown(latest / "report.html")
    return paths.shown(folder / "report.html")


def _details(kind: str, verdict: dict) -> list[str]:
    from ordeal.reports.model import app_tally, not_checked, reached_line, turned_off

    if kind == "fail" and "situations" in verdict and (listed := finding_list.lines(verdict)):
        return [*listed, *(f"note: {note}" for note in verdict.get("notes", [])), "; ".join([reached_line(verdict), *turned_off(verdict)])]
    lines = [f"- {reason}" for reason in verdict.get("reasons", []) if reason not in verdict.get("sentence", "")]
    if "situations" in verdict and len(lines) > REASONS_SHOWN + 1:
        lines[REASONS_SHOWN:] = [f"- and {len(lines) - REASONS_SHOWN} more reasons, which the report lists"]
    lines += [f"note: {note}" for note in verdict.get("notes", [])]
    broken = [v for v in verdict.get("violations", []) if v.get("status") == "violated" and "situation" not in v]  # the reasons name the others
    for violation in broken[:1]:
        lines += [f"first: {violation['story'][0]}"] if violation.get("story") else []
        lines += violation.get("story", [])[1:None if "inputs" in violation else 6]
        if violation.get("faults") and "inputs" not in violation:  # the story of a program's has them
            lines.append(f"plan steps active then: {', '.join(violation['faults'])}")
    lines += situation_verdict.shortest_case(verdict)
    if len(broken) > 1:
        lines.append("also violated: " + "; ".join(v.get("title", v.get("property", "?")) for v in broken[1:4]))
    lines += [f"step {step['name']}: {step['outcome']}" for step in verdict.get("app_steps", []) if step["violated"]][:STEPS_SHOWN]
    of_defects = {v["property"] for v in verdict.get("violations", []) if v.get("defect")}
    allowed = [p for p in verdict.get("properties", []) if p.get("status") == "allowed" and p.get("count") and p["name"] not in of_defects]
    if allowed:
        lines.append("observed, but allowed by the configuration: " + ", ".join(f"{p['count']} {p['name']}" for p in allowed))
    unchecked, writes = not_checked(verdict.get("properties", [])), verdict.get("protection", {}).get("writes") or {}
    reached = ([reached_line(verdict)] if "situations" in verdict else []) + turned_off(verdict)
    if kind == "fail" and "situations" in verdict and not broken:  # the workload's tallies are not about this failure
        return [*lines, "; ".join(reached)]
    if kind == "pass":  # the report has the tallies and the reasons
        if writes.get("protected") != writes.get("total") and "app" not in verdict["counts"]:
            lines.append(verdict["protection"]["sentence"])
        names = [name for some in unchecked.values() for name in some]
        return [*lines, *filter(None, ["; ".join(reached + [f"not checked: {', '.join(names)}"] * bool(names))])]
    lines += [*(f"not checked: {', '.join(names)} ({why})" for why, names in unchecked.items()), *reached]
    if app := (verdict.get("counts") or {}).get("app"):
        lost, doubled, reordered = app_tally(verdict)
        return [*lines, f"{app['inputs']:,} inputs · {app['outputs']:,} outputs · lost {lost} · duplicated {doubled} · reordered {reordered}"]
    more = _more(verdict.get("counts") or {})
    return lines + ([_tally(verdict), more] if more else [f"{_tally(verdict)} · {_drained(verdict)}"])


def _drained(verdict: dict) -> str:
    counts = verdict.get("counts") or {}
    return f"{counts.get('partitions_drained', 0)}/{counts.get('partitions', 0)} partitions read to their end"


def _more(counts: dict) -> str:
    """What transactions, pipelines and groups add to the tally, where there were any."""
    words = []
    if txns := counts.get("transactions"):
        words.append(f"{txns['committed']:,} of {txns['total']:,} transactions committed")
    if pipeline := counts.get("pipeline"):
        words.append(f"{pipeline['inputs_done']:,}/{pipeline['inputs']:,} inputs have an output")
    if groups := counts.get("groups"):
        words.append(f"{groups['offset_commits']:,} offset commits")
    return " · ".join(words)


def _counted(word: str, row: dict) -> str:
    if row.get("checked") is False and not row.get("count"):
        return f"{word}: not checked"
    return f"{word} {row.get('count', 0):,}" + (f" ({row['by_client']:,} by the client library)" if row.get("by_client") else "")


def _tally(verdict: dict) -> str:
    rows = {p.get("name"): p for p in verdict.get("properties", [])}
    counts = verdict.get("counts") or {}
    if pipelined := rows.get("int-nonmonotonic-send", {}).get("count"):
        rows["nonmonotonic-send"] = {"count": pipelined + rows.get("nonmonotonic-send", {}).get("count", 0)}
    words = [_counted(word, rows[name]) for name, word in TALLY if name in rows]
    unknown = counts.get("sends_info") or 0
    words.append(f"{unknown:,} unknown writes: {counts.get('info_landed') or 0:,} landed, {counts.get('info_absent') or 0:,} did not"
                 if unknown else "no write with unknown outcome")
    return " · ".join(words)
