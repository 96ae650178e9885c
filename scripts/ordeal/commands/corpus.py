"""`ordeal corpus`: the known bugs, switched on one by one; each must be caught by name, or the harness is blind to it."""

import json
import math
import re
import time
from pathlib import Path

from ordeal import facts, paths
from ordeal.arguments import plan_duration, positive, positive_duration
from ordeal.campaign import ledger, runner, shards
from ordeal.cli import Once, Parser
from ordeal.errors import HARNESS, PASS, UNKNOWN, VIOLATION, meant, usage, worst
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
                        "report the expected property. With --against, test one build of a broker for the known bugs of leader epochs and replication instead.",
               "  ./ordeal corpus\n  ./ordeal corpus --bug A1\n  ./ordeal corpus --group F --search --cap 60s\n  ./ordeal corpus --real --bug B1\n"
               "  ./ordeal corpus --kafka --bug KAFKA-7164\n  ./ordeal corpus --against 4.4.0\n  ./ordeal corpus --against ordeal --bug KIP-279")
    p.add_argument("--against", metavar="BUILD", help="run the regression suite for leader epochs and replication on this build, which is written like a side of "
                        "`ordeal compare`: ordeal, a binary of it, or a Kafka version or directory with any patches")
    p.add_argument("--group", metavar="LETTER", action=Once, help="run only the bugs of this group: A (replication), B (idempotence), C (transactions), D (groups), E (disk), F "
                        "(metadata), G (clients), H (consumer groups), I (share groups), J (authorization), K (streams groups)")
    p.add_argument("--bug", metavar="NAME", action=Once, help="run only this bug, given by id (A1, or KAFKA-7164 with --kafka or --against) or name (repl.truncate_to_hw)")
    p.add_argument("--search", action="store_true", help=f"also search for each bug with random seeds instead of its scenario, {corpus.SEARCHES} times; an interrupted "
                        "search resumes where it stopped")
    p.add_argument("--cap", "--cpu-time", type=positive_duration, metavar="T", help="the CPU time limit of each search (default 120s)")
    p.add_argument("--budget", type=positive_duration, metavar="T", help="start no further search after this time; the next invocation runs the remaining ones (default: no limit)")
    p.add_argument("--time", type=plan_duration, metavar="T", help="the simulated duration of each run in a search (default: chosen by the simulator)")
    p.add_argument("--real", action="store_true", help="also run trials on real processes, for the bugs that real faults can trigger")
    p.add_argument("--kafka", action="store_true", help="instead, run published bugs of Apache Kafka on the last release that had each and on the first without it")
    p.add_argument("--trials", type=positive, metavar="N", help=f"with --kafka: the number of trials per release (default {KAFKA_TRIALS}); with --against: per bug (default 1)")
    p.add_argument("--record", action="store_true", help="record the results in docs/corpus.json and regenerate docs/evidence/known-bugs.md; with --kafka, in docs/evidence/kafka-bugs.md")
    p.add_argument("--out", metavar="DIR", help="the directory for corpus.json, junit.xml and corpus.html (default runs/<time>-corpus)")
    p.add_argument("--json", action="store_true", help="print one JSON object per bug")
    runner.add_options(p)
    return p


def main(arguments, terminal) -> int:
    if arguments.against is not None:
        from ordeal.validation import regression  # --help must work before Jinja is installed

        return regression.run(arguments, terminal)
    if arguments.kafka:
        return published(arguments, terminal)
    if arguments.trials is not None:
        raise usage("--trials needs --kafka or --against")
    for option in ("budget", "cap", "time"):
        if getattr(arguments, option) and not arguments.search:
            raise usage(f"--{option} needs --search")
    programs, cap_s, began = ("ordeal-sim", *build.TRIAL_TARGETS * arguments.real), arguments.cap or 120.0, time.monotonic()
    build.ensure(terminal, programs)
    chosen = shards.of(arguments.shard, every := wanted(arguments, corpus.bugs()))
    own = ledger.OwnLedger("corpus", arguments.out, ledger.fingerprint(runner.identity_of(arguments), programs))
    with runner.Runner(own, arguments, terminal) as campaign:
        found = {row["id"]: row for row in campaign.run(map(corpus.script_job, chosen), len(chosen), refine=add_report)}
        folder, rows = campaign.directory, [found[bug["id"]] for bug in chosen if bug["id"] in found]
        applicable = [row for row in rows if row["code"] in (corpus.CAUGHT, corpus.MISSED)]
        try:
            if arguments.search:
                search(applicable, cap_s, campaign, arguments)
            if arguments.real:
                campaign.jobs = 1  # these schedules depend on timing
                corpus_real.play(applicable, campaign)
        finally:
            page = write(rows, folder, began, cap_s, campaign.is_cut_short)
    if campaign.is_cut_short:
        terminal.line("the time was up before every bug had been tested")
        return VIOLATION if corpus.outcome(rows) == VIOLATION else UNKNOWN
    shards.record(own, runner.identity_of(arguments), [bug["id"] for bug in every], [{"item": row["id"], "exit": corpus.outcome([row])} for row in rows])
    if arguments.json:
        for row in rows:
            print(json.dumps(row), flush=True)
    table(rows, terminal)
    if arguments.record:
        record(folder, terminal)
    terminal.line(f"{corpus.tally(rows)} · {seconds(time.monotonic() - began)}")
    missed = [row["id"] for row in rows if row["code"] == corpus.MISSED]
    terminal.line((f"missed: {', '.join(missed)}; " if missed else "") + f"next: open {paths.shown(page)}")
    return corpus.outcome(rows)


def published(arguments, terminal) -> int:
    for option in ("group", "search", "budget", "cap", "time", "real"):
        if getattr(arguments, option) not in (None, False):
            raise usage(f"--{option} cannot be combined with --kafka")
    bugs, rows = shards.of(arguments.shard, every := kafka_corpus.select(arguments.bug)), []
    build.ensure(terminal)
    own = ledger.OwnLedger("corpus-kafka", arguments.out, ledger.fingerprint(runner.identity_of(arguments), build.TRIAL_TARGETS))
    directory, seeds = own.file.parent, range(own.new_seed, own.new_seed + (arguments.trials or KAFKA_TRIALS))
    with runner.Runner(own, arguments, terminal) as campaign:
        for row in filter(None, (kafka_corpus.reproduce(bug, seeds, campaign) for bug in bugs)):
            rows.append(row)
            (directory / "kafka-bugs.json").write_text(json.dumps(rows, indent=1) + "\n")
            if arguments.record:
                kafka_corpus.record(rows)
    results = [{"item": row["id"], "exit": VIOLATION if row["fixed"]["failed"] else PASS if row["reproduced"] else HARNESS} for row in rows]
    shards.conclude(own, runner.identity_of(arguments), [bug.id for bug in every], results)
    terminal.line("")
    for bug, row in zip(bugs, rows):
        if arguments.json:
            print(json.dumps(row), flush=True)
        word = terminal.paint(f"{'reproduced' if row['reproduced'] else 'NOT REPRODUCED':<14}", "green" if row["reproduced"] else "red")
        terminal.line(f"  {bug.id:<12} {word} {bug.violates} in {kafka_corpus.ratio(row['faulty'])} trials of {bug.faulty}; "
                      f"violations in {kafka_corpus.ratio(row['fixed'])} of {bug.fixed}")
    terminal.line(f"{sum(row['reproduced'] for row in rows)} of {count(len(bugs), 'bug')} reproduced; the trials are in {paths.shown(directory)}")
    return worst([row["exit"] for row in results] + [UNKNOWN] * campaign.is_cut_short)


def wanted(arguments, bugs: list[dict]) -> list[dict]:
    chosen = bugs
    if arguments.bug:
        by_id = re.fullmatch(r"[A-Z]\d+[a-z]?", arguments.bug)
        chosen = [b for b in bugs if (by_id and re.fullmatch(f"{arguments.bug}[a-z]?", b["id"])) or arguments.bug == b["name"]]
    if arguments.group:
        chosen = [b for b in chosen if b["group"] == arguments.group.upper()]
    if not chosen:
        near = "" if arguments.group else meant(arguments.bug or "", [b["name"] for b in bugs])
        raise usage(f"there is no known bug {arguments.bug or ''}{' in group ' + arguments.group if arguments.group else ''}".rstrip() + near,
                    "one of: " + ", ".join(b["id"] for b in bugs))
    return chosen


def add_report(row: dict) -> None:
    if row.get("folder") and Path(row["folder"], "verdict.json").is_file():
        row["report"] = str(verdict.render(Path(row["folder"])))


def search(rows: list[dict], cap_s: float, whole: runner.Runner, arguments) -> None:
    """The first searches of all bugs come before the second ones. They have a ledger that any invocation continues."""
    words, terminal = ["--time", arguments.time] if arguments.time else [], whole.terminal
    jobs = {job.key: job for job in (corpus.search_job(row, turn, cap_s, words) for turn in range(corpus.SEARCHES) for row in rows)}
    own = ledger.Ledger(paths.runs_dir() / "corpus-search" / ledger.FILE, ledger.fingerprint([cap_s, words], ["ordeal-sim"]), jobs)
    campaign = runner.Runner(own, arguments, terminal)
    campaign.deadline = min(whole.deadline, time.monotonic() + (arguments.budget or math.inf))
    for result in campaign.run(jobs.values(), len(jobs)):
        what = f"{result['violated'][0]} after {result['cpu_s']:.0f} s" if result["found"] else f"not found; the mutation took effect in {result['exercised']}"
        alarm = f" · {result['crashed']} crashed; seed {result['alarm']['seed']} fails for another reason" if "alarm" in result else ""
        terminal.line(f"  search    {result['job']}: {what} · {count(result['simulations'], 'seed')}{alarm}")
    if campaign.is_cut_short:
        terminal.line(f"  search    the time budget is used up; {len(jobs) - len(own.rows)} searches remain for the next invocation")
    for row in rows:
        row["search"] = corpus.summary_of([one for key, one in sorted(own.rows.items()) if key.split()[0] == row["name"]], cap_s, row["property"])
        if row["code"] == corpus.MISSED and not row.get("scripted") and row["search"] and row["property"] in row["search"]["named"]:
            row |= {"code": corpus.CAUGHT, "caught": True, "named": row["property"], "why": "found by search; it has no scenario"}


def write(rows: list[dict], folder: Path, began: float, cap_s: float, is_cut_short: bool) -> Path:
    from ordeal.reports import corpus as pages

    document = {"schema": 1, "command": f"{paths.COMMAND} corpus", "versions": facts.versions(), "machine": facts.machine(folder),
                "took_s": round(time.monotonic() - began, 1), "cap_s": cap_s, "cut_short": is_cut_short, "bugs": [row | {"again": corpus.again(row)} for row in rows]}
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
