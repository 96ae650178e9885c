"""`ordeal soak --sim`: many simulated worlds, resumable, and on request entered into the ledger of clean seeds."""

import json
import time
from collections import Counter

from ordeal import facts, paths, runs, workers
from ordeal.errors import HARNESS, PASS, UNKNOWN, VIOLATION, usage, worst
from ordeal.errors import OUTCOME_WORDS as WORDS
from ordeal.simulation import findings, guided, ledger, pairs, resumption, search, shards, simulator, sweeps
from ordeal.tail import append
from ordeal.terminal import count, seconds
from ordeal.toolchain import build

BATCH = 200  # worlds between two looks at --hours, and between two entries of the ledger
SHRINK_S = 60  # per finding
LEDGER = "sim-ledger.jsonl"


def main(arguments, terminal) -> int:
    if arguments.target not in (None, "ordeal"):
        raise usage(f"--target {arguments.target}: only Ordeal's broker can be simulated", "leave out --sim")
    if arguments.seeds is not None and arguments.seeds < 1:
        raise usage("--seeds must be at least 1")
    words = sweeps.arguments_of(arguments)
    if arguments.ledger and arguments.mutate:
        raise usage("--ledger with --mutate: the ledger records only runs without mutations")
    is_campaign = arguments.cluster or arguments.corpus or arguments.shard
    if arguments.ledger and is_campaign:
        raise usage("--ledger cannot be combined with --cluster, --corpus or --shard")
    commit = ledger.refuse_unless_exact() if arguments.ledger else facts.versions().get("commit", "")
    build.ensure(terminal, ("ordeal-sim",))
    folder = runs.of_soak(arguments.name)
    first = arguments.first or (ledger.next_seed(ledger.read(), commit, words) if arguments.ledger else 1)
    every = range(first, first + (arguments.seeds or 1000))
    wanted = list(shards.of(arguments.shard, every))
    campaign, earlier = resumption.resume(folder / LEDGER, resumption.fingerprint([commit, words], ["ordeal-sim"]), wanted)
    shards.describe(folder, LEDGER, commit, words, every, campaign)
    stamp = {"commit": commit, "campaign": campaign}
    done = {row["seed"] if row.get("origin", "seed") == "seed" else (row["seed"], row["digest"]): row for row in earlier}
    rows = [done[s] for s in wanted if s in done] if not arguments.ledger else []
    todo = [s for s in wanted if s not in done] if not arguments.ledger else wanted
    if rows:
        terminal.line(f"{count(len(rows), 'simulation')} of {len(wanted)} are in {paths.shown(folder / LEDGER)} already")
    counts = Counter()
    began = time.monotonic()

    def is_over() -> bool:
        return bool(arguments.hours and time.monotonic() - began > arguments.hours * 3600)

    if is_campaign:
        rows += [row for key, row in done.items() if isinstance(key, tuple) and row["exit"] != PASS]
        rows += _campaign(todo, rows, words, stamp, folder, counts, is_over, arguments, terminal)
    while todo and not is_campaign and not is_over():
        batch, todo = todo[:BATCH], todo[BATCH:]
        rows += _batch(batch, words, stamp, folder, counts, arguments, terminal)
    return _finish(rows, counts, words, arguments, terminal, time.monotonic() - began)


def _record(row: dict, words: list[str], stamp: dict, folder) -> None:
    row["again"] = sweeps.replay_command(row, words)
    always = {key: row.get(key) for key in ("seed", "exit", "digest", "again", "folder", "cpu_ms", "simulated_s", "sentence")}
    optional = {key: row[key] for key in ("named", "origin", "shrunk", "features", "new_marks") if row.get(key)}
    append(folder / LEDGER, {**stamp, "words": words, "started": time.strftime("%Y-%m-%dT%H:%M:%S"), **always, **optional})


def _campaign(seeds: list[int], earlier: list[dict], words: list[str], stamp: dict, folder, counts: Counter, is_over, arguments, terminal) -> list[dict]:
    """Each seed is a job of its own, and each finding is shrunk once. Futures are run only with a corpus."""
    strategy = search.Strategy() if arguments.corpus else search.Strategy(futures=0)
    run, rows = guided.GuidedRun(words, seeds, strategy, arguments.corpus, folder, terminal), []
    run.met.update(findings.name_of(row) for row in earlier if row.get("shrunk"))
    with workers.connect(arguments.cluster, arguments.jobs or build.jobs()) as pool:
        for row in run.rows(pool, is_over, SHRINK_S):
            row["new_marks"] = sorted(name for name, many in run.search.marks.items() if many and not counts[name])
            counts.clear()
            counts.update(run.search.marks)
            _record(row, words, stamp, folder)
            rows.append(row)
    return rows


def _batch(seeds: list[int], words: list[str], stamp: dict, folder, counts: Counter, arguments, terminal) -> list[dict]:
    began = time.monotonic()
    sweep = simulator.Sweep(words, seeds, arguments.jobs or build.jobs(), out=folder)
    found = sweeps.run(sweep, terminal, on_row=lambda row: _record(row, words, stamp, folder))
    counts.update(sweep.counts)
    if arguments.ledger:
        new = ledger.entry(stamp["commit"], words, found, sweep.counts, time.monotonic() - began, time.strftime("%Y-%m-%d"))
        ledger.write(ledger.add(ledger.read(), new))
    return found


def _finish(rows: list[dict], counts: dict, words: list[str], arguments, terminal, took: float) -> int:
    codes = [row["exit"] for row in rows]
    tally = ", ".join(f"{codes.count(code):,} {word}" for code, word in WORDS.items() if codes.count(code)) or "nothing was run"
    reached = sum(1 for many in counts.values() if many)
    found = findings.grouped(rows)
    findings.show(terminal, found)
    pairs.show(terminal, pairs.coverage(rows), False)
    if arguments.json:
        print(json.dumps({"findings": found, "exit": worst(codes or [UNKNOWN]), "worlds": len(rows), **{WORDS[c]: codes.count(c) for c in WORDS}, "marks": len(counts), "reached": reached,
                          "bad": [row["seed"] for row in rows if row["exit"] != PASS]}))
    if counts:
        terminal.line(f"marks: {reached} of {len(counts)} rare branches reached")
    bad = next((row for code in (VIOLATION, HARNESS, UNKNOWN) for row in rows if row["exit"] == code), None)
    terminal.line(f"{count(len(rows), 'simulation')} in {seconds(took)}: {tally}")
    if arguments.ledger:
        terminal.line(f"recorded in {paths.shown(ledger.FILE)} and the table in {paths.shown(ledger.PAGE)}")
    if bad:
        terminal.line(f"next: {bad['again']}")
    return worst(codes or [UNKNOWN])
