"""`ordeal corpus`: the known bugs, switched on one by one; each must be caught by name, or the harness is blind to it."""

import json
import re
import time
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

from ordeal import facts, paths, runs
from ordeal.arguments import seconds_of
from ordeal.cli import Once, Parser
from ordeal.errors import HARNESS, PASS, VIOLATION, usage, worst
from ordeal.terminal import count, seconds
from ordeal.toolchain import build
from ordeal.trial import verdict
from ordeal.validation import corpus, corpus_real, kafka_corpus

COLOURS = {corpus.CAUGHT: "green", corpus.MISSED: "red"}
RECORD = paths.ROOT / "docs" / "corpus.json"
KAFKA_TRIALS = 5


def parser() -> Parser:
    p = Parser("corpus", "Test the checker against known bugs. Each bug is a mutation with a scenario in faults/scenario/corpus. The "
                        "scenario must pass without the mutation. With the mutation, the mutated code must run and the checker must "
                        "report the expected property.",
               "  ./ordeal corpus\n  ./ordeal corpus --bug A1\n  ./ordeal corpus --group F --search --cap 60s\n  ./ordeal corpus --real --bug B1\n"
               "  ./ordeal corpus --kafka --bug KAFKA-7164")
    p.add_argument("--group", metavar="LETTER", action=Once, help="run only the bugs of this group: A (replication), B (idempotence), C (transactions), D (groups), E (disk), F "
                        "(metadata), G (clients), H (consumer groups), I (share groups)")
    p.add_argument("--bug", metavar="NAME", action=Once, help="run only this bug, given by id (A1, or KAFKA-7164 with --kafka) or name (repl.truncate_to_hw)")
    p.add_argument("--search", action="store_true", help=f"also search for each bug with random seeds instead of its scenario, {corpus.SEARCHES} times; an interrupted "
                        "search resumes where it stopped")
    p.add_argument("--cap", "--cpu-time", metavar="T", help="the CPU time limit of each search (default 120s)")
    p.add_argument("--budget", metavar="T", help="the wall-clock limit for all searches; the next invocation runs the remaining ones (default: no limit)")
    p.add_argument("--time", metavar="T", help="the simulated duration of each run in a search (default: chosen by the simulator)")
    p.add_argument("--real", action="store_true", help="also run trials on real processes, for the bugs that real faults can trigger")
    p.add_argument("--kafka", action="store_true", help="instead, run published bugs of Apache Kafka on the last release that had each and on the first without it")
    p.add_argument("--trials", type=int, metavar="N", help=f"with --kafka: the number of trials per release (default {KAFKA_TRIALS})")
    p.add_argument("--jobs", type=int, metavar="N", help="the number of bugs to run in parallel (default: one per CPU)")
    p.add_argument("--record", action="store_true", help="record the results in docs/corpus.json and regenerate docs/evidence/known-bugs.md; with --kafka, in docs/evidence/kafka-bugs.md")
    p.add_argument("--out", metavar="DIR", help="the directory for corpus.json, junit.xml and corpus.html (default runs/<time>-corpus)")
    p.add_argument("--json", action="store_true", help="print one JSON object per bug")
    return p


def main(arguments, terminal) -> int:
    if arguments.kafka:
        return published(arguments, terminal)
    if arguments.trials is not None:
        raise usage("--trials needs --kafka")
    cap_s, budget_s = seconds_of("120s" if arguments.cap is None else arguments.cap, "--cap"), seconds_of(arguments.budget, "--budget") if arguments.budget else None
    for option in ("budget", "cap", "time"):
        if getattr(arguments, option) and not arguments.search:
            raise usage(f"--{option} needs --search")
    if cap_s <= 0 or budget_s == 0 or (arguments.jobs is not None and arguments.jobs < 1):
        raise usage("--cap and --budget must be positive, and --jobs must be at least 1")
    build.ensure(terminal, ("ordeal-sim",))
    chosen = wanted(arguments, corpus.bugs())
    folder, jobs, began = runs.create("corpus", arguments.out), arguments.jobs or build.jobs(), time.monotonic()
    rows = scripts(chosen, folder, jobs, arguments, terminal)
    try:
        if arguments.search:
            search(rows, cap_s, budget_s, ["--time", arguments.time] if arguments.time else [], jobs, terminal)
        if arguments.real:
            real(rows, folder, terminal)
    finally:
        page = write(rows, folder, began, cap_s)
    if arguments.json:
        for row in rows:
            print(json.dumps(row), flush=True)
    table(rows, terminal)
    if arguments.record:
        record(folder, terminal)
    terminal.line(f"{corpus.tally(rows)} · {seconds(time.monotonic() - began)}")
    missed = [row["id"] for row in rows if row["code"] == corpus.MISSED]
    terminal.line((f"missed: {', '.join(missed)}; " if missed else "") + f"next: open {paths.shown(page)}")
    return worst([corpus.outcome(rows), *[HARNESS for row in rows if (row.get("real") or {}).get("tried") and not row["real"]["caught"]]])


def published(arguments, terminal) -> int:
    for option in ("group", "search", "budget", "cap", "time", "real", "jobs"):
        if getattr(arguments, option) not in (None, False):
            raise usage(f"--{option} cannot be combined with --kafka")
    trials = KAFKA_TRIALS if arguments.trials is None else arguments.trials
    if trials < 1:
        raise usage("--trials must be at least 1")
    bugs, first = kafka_corpus.select(arguments.bug), int(time.time()) * 1000
    build.ensure(terminal)
    directory, rows = runs.create("corpus-kafka", arguments.out), []
    for bug in bugs:
        rows.append(kafka_corpus.reproduce(bug, range(first, first + trials), directory, terminal))
        (directory / "kafka-bugs.json").write_text(json.dumps(rows, indent=1) + "\n")
        if arguments.record:
            kafka_corpus.record(rows)
    terminal.line("")
    for bug, row in zip(bugs, rows):
        if arguments.json:
            print(json.dumps(row), flush=True)
        word = terminal.paint(f"{'reproduced' if row['reproduced'] else 'NOT REPRODUCED':<14}", "green" if row["reproduced"] else "red")
        terminal.line(f"  {bug.id:<12} {word} {bug.violates} in {kafka_corpus.ratio(row['faulty'])} trials of {bug.faulty}; "
                      f"violations in {kafka_corpus.ratio(row['fixed'])} of {bug.fixed}")
    terminal.line(f"{sum(row['reproduced'] for row in rows)} of {count(len(rows), 'bug')} reproduced; the trials are in {paths.shown(directory)}")
    return worst([VIOLATION if row["fixed"]["failed"] else PASS if row["reproduced"] else HARNESS for row in rows])


def wanted(arguments, bugs: list[dict]) -> list[dict]:
    chosen = bugs
    if arguments.bug:
        by_id = re.fullmatch(r"[A-Z]\d+[a-z]?", arguments.bug)
        chosen = [b for b in bugs if (by_id and re.fullmatch(f"{arguments.bug}[a-z]?", b["id"])) or arguments.bug == b["name"]]
    if arguments.group:
        chosen = [b for b in chosen if b["group"] == arguments.group.upper()]
    if not chosen:
        raise usage(f"there is no known bug {arguments.bug or ''}{' in group ' + arguments.group if arguments.group else ''}".rstrip(),
                    "one of: " + ", ".join(b["id"] for b in bugs))
    return chosen


def scripts(bugs: list[dict], folder: Path, jobs: int, arguments, terminal) -> list[dict]:
    found: dict[str, dict] = {}
    with ThreadPoolExecutor(max_workers=jobs) as pool:
        futures = [pool.submit(corpus.play, bug, folder) for bug in bugs]
        try:
            for future in as_completed(futures):
                row = future.result()
                found[row["id"]] = row
                terminal.live("corpus", f"{len(found)}/{len(bugs)} run · {sum(r['code'] == corpus.CAUGHT for r in found.values())} caught", row["id"])
        finally:
            for future in futures:
                future.cancel()
    for row in found.values():
        where = Path(row["folder"]) if row.get("folder") else None
        if where and (where / "verdict.json").is_file():
            row["report"] = str(verdict.render(where))
    terminal.clear()
    return [found[bug["id"]] for bug in bugs]


def search(rows: list[dict], cap_s: float, budget_s: float | None, words: list[str], jobs: int, terminal) -> None:
    campaign = corpus.Search(paths.runs_dir() / "corpus-search.json", cap_s, words)
    applicable = [row for row in rows if row["code"] in (corpus.CAUGHT, corpus.MISSED)]
    todo = campaign.todo([row["name"] for row in applicable])
    known = corpus.SEARCHES * len(applicable) - len(todo)
    if known:
        terminal.line(f"  search    {known} of {corpus.SEARCHES * len(applicable)} searches are already recorded in {paths.shown(campaign.path)}")
    state = {"ended": 0, "hits": 0}

    def on_world(name, turn, before, row):
        worlds, cpu = (before[key] + row[key] for key in ("seeds", "cpu_s"))
        terminal.live("search", f"{state['ended']}/{len(todo)} searches · {state['hits']} found",
                      f"{name} search {turn + 1}: {worlds} seeds, {before['variants'] + row['variants']} variants, {cpu:.0f} s")

    with ThreadPoolExecutor(max_workers=jobs) as pool:
        futures = {pool.submit(campaign.run, name, turn, on_world): (name, turn) for name, turn in todo}
        try:
            for future in as_completed(futures, budget_s):
                name, turn = futures[future]
                result = future.result()
                state["ended"] += 1
                state["hits"] += result["found"]
                terminal.line(f"  search    {name} {turn + 1}/{corpus.SEARCHES}: {_searched(result)}")
        except TimeoutError:
            terminal.line(f"  search    the time budget is used up; {len(todo) - state['ended']} searches remain for the next invocation")
        finally:
            for future in futures:
                future.cancel()
            campaign.stop()
    for row in applicable:
        row["search"] = corpus.summary_of(campaign.results(row["name"]), cap_s)
        if row["code"] == corpus.MISSED and not row.get("scripted") and row["search"] and row["property"] in row["search"]["named"]:
            row |= {"code": corpus.CAUGHT, "caught": True, "named": row["property"], "why": "found by search; it has no scenario"}


def _searched(result: dict) -> str:
    world = f"seed {result['seed']}" + (f", variant {result['variant']}," if result.get("variant") else "")
    what = f"{world} violates {', '.join(result['named'])}" if result["found"] else f"not found; the mutation took effect in {result['exercised']}"
    crashed = f" · {result['crashed']} crashed" if result["crashed"] else ""
    return f"{what} · {count(result['seeds'], 'seed')}, {count(result['variants'], 'variant')}, {result['cpu_s']:.0f} s{crashed}"


def real(rows: list[dict], folder: Path, terminal) -> None:
    for row in rows:
        if row["code"] in (corpus.CAUGHT, corpus.MISSED):
            row["real"] = corpus_real.play(row, folder, terminal)


def write(rows: list[dict], folder: Path, began: float, cap_s: float) -> Path:
    from ordeal.reports import corpus as pages

    document = {"schema": 1, "command": f"{paths.COMMAND} corpus", "versions": facts.versions(), "machine": facts.machine(folder),
                "took_s": round(time.monotonic() - began, 1), "cap_s": cap_s, "bugs": [row | {"again": corpus.again(row)} for row in rows]}
    (folder / "corpus.json").write_text(json.dumps(document, indent=1) + "\n")
    (folder / "junit.xml").write_text(pages.junit(document), encoding="utf-8")
    return pages.render(folder, document, corpus.SCRIPTS)


def record(folder: Path, terminal) -> None:
    """Rows of this run replace those of the same bugs; what was not run this time stays as it was, with its own commit."""
    from ordeal.reports import corpus as pages

    fresh = json.loads((folder / "corpus.json").read_text())
    merged = pages.merge(json.loads(RECORD.read_text()) if RECORD.is_file() else {}, fresh)
    RECORD.write_text(json.dumps(merged, indent=1) + "\n")
    page = RECORD.parent / "evidence" / "known-bugs.md"
    page.write_text(pages.markdown(merged), encoding="utf-8")
    terminal.line(f"recorded: {paths.shown(RECORD)}, {paths.shown(page)}")


def table(rows: list[dict], terminal) -> None:
    for row in rows:
        code = terminal.paint(f"{row['code']:<14}", COLOURS.get(row["code"], "dim"))
        terminal.line(f"  {row['id']:<5}{row['name']:<42} {code} {_told(row)}".rstrip())
        for line in _more(row):
            terminal.line(f"       {line}")


def _told(row: dict) -> str:
    if row["code"] in (corpus.NEEDS, corpus.NOT):
        return row.get("why", "")
    words = [row["named"] or "", row.get("why", "")] if row.get("caught") else [row.get("why", "")]
    words += [f"ran {row['ran']:,}×"] if row.get("ran") else []
    words += [f"{row['took_s']:.1f} s"] if row.get("took_s") else []
    return " · ".join(w for w in words if w)


def _more(row: dict) -> list[str]:
    lines = []
    if found := row.get("search"):
        median = f"; median {found['median_seeds']:,} seeds, {found['median_cpu_s']:g} s" if "median_seeds" in found else ""
        why = "" if found["found"] else f": the mutation took effect in {found['exercised']:,} of {found['seeds_tried']:,} runs"
        lines.append(f"search: found in {found['found']} of {found['searches']}" + (f" as {', '.join(found['named'])}" if found["named"] else "") + median + why)
    if (found := row.get("real")) and found["tried"]:
        lines.append(f"real processes, {found['option'].lstrip('-')} {found['plan']}: " + (f"caught at seed {found['seed']}" if found["caught"] else f"MISSED in {found['seeds']} seeds"))
    elif found:
        lines.append(f"real processes: {found['why']}")
    return lines
