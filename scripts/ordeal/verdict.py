"""Runs the checker over a run folder, renders the reports, and prints the verdict block of the terminal."""

import json
import subprocess
import textwrap
from pathlib import Path

from ordeal import paths
from ordeal.app import declaration, judge as app_judge
from ordeal.app.evidence import Evidence
from ordeal.errors import HARNESS, UNKNOWN, USAGE, VERDICT_CODES, OrdealError, usage
from ordeal.terminal import Terminal, seconds

COLOURS = {"pass": "green", "fail": "red", "unknown": "yellow"}
STORY_WIDTH = 100
# Properties that the one-line tally of a pass names, and the word it uses.
TALLY = (("lost-write", "lost"), ("duplicate", "duplicated"), ("nonmonotonic-send", "reordered"))


def judge(folder: Path, promise: str | None = None) -> int:
    """ordeal-check RUNDIR: writes verdict.json and aggregates.json; returns the exit code that the verdict means."""
    command = [str(paths.binary("ordeal-check")), str(folder)]
    has_app = (folder / "app" / "workload.json").is_file()
    app_promise = promise if has_app and promise in declaration.PROMISES else None
    if promise in declaration.PROMISES[1:] and not has_app:
        raise usage(f"--promise {promise} is about a program of yours, and this trial had none", "./ordeal run --app COMMAND")
    evidence = Evidence.read(folder) if has_app else None
    if promise and not app_promise:
        command += ["--promise", promise]
    verdict = folder / "verdict.json"
    before = verdict.read_bytes() if verdict.is_file() else None
    verdict.unlink(missing_ok=True)  # so that an earlier judgement cannot pass for this one
    done = subprocess.run(command, capture_output=True, text=True)
    if before is not None and not verdict.is_file():
        verdict.write_bytes(before)
        raise _no_verdict(folder, done)
    if done.returncode not in VERDICT_CODES.values() or not verdict.is_file():
        raise _no_verdict(folder, done)
    said = VERDICT_CODES.get(json.loads(verdict.read_text()).get("verdict"))
    if said != done.returncode:
        raise OrdealError(f"the checker exited {done.returncode} but wrote a verdict that means {said}", detail=done.stderr)
    try:
        if evidence:
            verdict.write_text(json.dumps(app_judge.combine(folder, evidence, app_promise, load(folder)), indent=1) + "\n")
        return VERDICT_CODES[load(folder)["verdict"]]
    except BaseException:
        verdict.unlink()  # the cluster's alone must not pass for the program's
        raise


def _no_verdict(folder: Path, done) -> OrdealError:
    return OrdealError(f"the checker ended with code {done.returncode} and no verdict", f"the history is kept: ./ordeal check {paths.shown(folder)}",
                       USAGE if done.returncode == USAGE else HARNESS, done.stdout + done.stderr)


def doubt(folder: Path, reasons: list[str]) -> int:
    """Turns a pass that the harness's own records contradict into an unknown, in the file that everything else reads."""
    found = load(folder)
    found["verdict"] = "unknown"
    found["sentence"] = "no violation was found, but " + "; ".join(reasons)
    found["reasons"] = [*found.get("reasons", []), *reasons]
    (folder / "verdict.json").write_text(json.dumps(found, indent=1) + "\n")
    return UNKNOWN


def render(folder: Path) -> Path:
    from ordeal.reports.render import render as write

    return write(folder)


def draw(folder: Path, terminal: Terminal) -> None:
    """render() of what was just judged: that a page cannot be drawn must not hide what was found."""
    try:
        render(folder)
    except Exception as error:
        terminal.line(f"  the report could not be drawn: {error!r}")


def load(folder: Path) -> dict:
    return json.loads((folder / "verdict.json").read_text())


def checked_line(verdict: dict) -> str:
    checker, counts = verdict.get("checker") or {}, verdict.get("counts") or {}
    took = (checker.get("load_s") or 0) + (checker.get("check_s") or 0)
    if app := counts.get("app"):
        return f"{app['inputs']:,} inputs of the program, {counts.get('operations', 0):,} operations beside it"
    return f"{counts.get('operations', 0):,} operations in {seconds(took)}"


def show(terminal: Terminal, folder: Path, verdict: dict, replay: str) -> None:
    kind = verdict.get("verdict", "unknown")
    word = {"pass": "PASS", "fail": "FAIL"}.get(kind, "UNKNOWN")
    indent = " " * (len(word) + 2)
    terminal.line()
    terminal.line(f"{terminal.paint(word, COLOURS.get(kind, 'yellow'), 'bold')}  {verdict.get('sentence', '')}")
    for line in _details(kind, verdict):
        for i, part in enumerate(textwrap.wrap(line, STORY_WIDTH) or [""]):
            terminal.line(indent + ("  " if i else "") + part)
    page = _page(folder)
    terminal.line(f"{indent}report  {page}     again  {replay}")


def _page(folder: Path) -> str:
    latest = paths.runs_dir() / "latest"
    if latest.is_symlink() and latest.resolve() == folder.resolve():
        return paths.shown(latest / "report.html")
    return paths.shown(folder / "report.html")


def _details(kind: str, verdict: dict) -> list[str]:
    lines = [f"- {reason}" for reason in verdict.get("reasons", []) if reason not in verdict.get("sentence", "")]
    broken = [v for v in verdict.get("violations", []) if v.get("status") == "violated"]
    for violation in broken[:1]:
        lines += [f"first: {violation['story'][0]}"] if violation.get("story") else []
        lines += violation.get("story", [])[1:None if "inputs" in violation else 3]
        if violation.get("faults") and "inputs" not in violation:  # the story of a program's has them
            lines.append(f"active then: {', '.join(violation['faults'])}")
    if len(broken) > 1:
        lines.append("also: " + "; ".join(v.get("title", v.get("property", "?")) for v in broken[1:4]))
    allowed = [p for p in verdict.get("properties", []) if p.get("status") == "allowed" and p.get("count")]
    if allowed:
        lines.append("seen, and allowed: " + ", ".join(f"{p['count']} {p['name']}" for p in allowed))
    if app := (verdict.get("counts") or {}).get("app"):
        return [*lines, f"{app['inputs']:,} inputs · {app['outputs']:,} outputs · lost {app['lost']:,} · doubled {app['doubled']:,} · reordered {app['reordered']:,}"]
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
        words.append(f"{pipeline['inputs_done']:,}/{pipeline['inputs']:,} inputs have their output")
    if groups := counts.get("groups"):
        words.append(f"{groups['offset_commits']:,} offset commits")
    return " · ".join(words)


def _tally(verdict: dict) -> str:
    rows = {p.get("name"): p for p in verdict.get("properties", [])}
    counts = verdict.get("counts") or {}
    words = [f"{word} {rows[name].get('count', 0):,}" for name, word in TALLY if name in rows]
    unknown = counts.get("sends_info") or 0
    words.append(f"{unknown:,} unknown writes: {counts.get('info_landed') or 0:,} landed, {counts.get('info_absent') or 0:,} did not"
                 if unknown else "no write with unknown outcome")
    return " · ".join(words)
