"""Ground truth: configurations whose fate is known beforehand, and whether a trial of each ends as it must.

A checker that never finds a loss and one that finds losses everywhere both look fine on one kind of configuration. So the table has
both kinds, under the same faults: some must lose acknowledged writes, the others must not; some orders of fetch, process and commit must
leave inputs out or repeat them, the others must not. Expected is what docs/reference/guarantees.md says of the settings. What a configuration does
not promise is *allowed* under the declared promises; where it must be found, the same history is judged again against a strict promise
set (`durable`, `exactly-once`), under which each such record is a violation.
"""

import hashlib
import json
import os
import time
from collections import Counter
from pathlib import Path
from typing import NamedTuple

from ordeal import facts, paths
from ordeal.errors import HARNESS, OUTCOME_WORDS, PASS, UNKNOWN, VERDICT_CODES, VIOLATION, worst
from ordeal.trial import verdict

NONE, FOUND, MAY = "none", "found", "may"
AGREES, DIFFERS, OPEN = "agrees", "differs", "undecided"
TARGETS = ("ordeal", "kafka")
LOAD = ("--partitions", "3", "--producers", "2", "--consumers", "2", "--rate", "1500", "--durability", "page-cache")
PIPELINE = ("--partitions", "3", "--durability", "page-cache")  # at the workload's own rate: what is late is not yet left out
PROGRAMS = {"ordeal": ("ordeal-broker",), "kafka": ()}  # besides those that every trial needs

LOST, SKIPPED, TWICE = "lost-write", "input-skipped", "input-processed-twice"
WORDS = {LOST: "lost", SKIPPED: "skipped", TWICE: "duplicated"}


class Ask(NamedTuple):
    """One property under a plan: whether it is promised there, and what must be seen of what breaks it."""

    property: str
    promised: str
    seen: str

    @property
    def expected(self) -> str:
        some = {NONE: f"none {WORDS[self.property]}", FOUND: f"some {WORDS[self.property]}", MAY: f"any number {WORDS[self.property]}"}
        return f"{some[self.seen]} ({'guaranteed' if self.promised == 'promised' else 'not guaranteed'})"


class Config(NamedTuple):
    """`strict` is the promise set under which what a weak configuration may do is a violation."""

    name: str
    plan: str
    settings: str
    words: tuple[str, ...]
    asks: tuple[Ask, ...]
    strict: str
    why: str

    @property
    def expected(self) -> str:
        return ", ".join(ask.expected for ask in self.asks)


def writes(name: str, plan: str, settings: tuple[str, bool, int, int, bool], promised: str, lost: str, why: str) -> Config:
    """What becomes of acknowledged writes, by acks, idempotence, min ISR, replicas and unclean election."""
    acks, idempotence, min_isr, rf, unclean = settings
    told = f"acks={acks}, idempotence {'on' if idempotence else 'off'}, RF {rf}, min ISR {min_isr}, unclean election {'on' if unclean else 'off'}"
    words = ("--acks", acks, "--idempotence" if idempotence else "--no-idempotence", "--min-isr", str(min_isr), "--rf", str(rf),
             "--set", f"unclean.leader.election.enable={str(unclean).lower()}", *LOAD)
    return Config(name, plan, told, words, (Ask(LOST, promised, lost),), "durable", why)


def power(replicas: str, durability: str, lost: str, why: str) -> Config:
    """What power cuts of some replicas do to the writes that all-min2 has acknowledged."""
    base = writes("", f"power-{replicas}", ("all", True, 2, 3, False), "allowed" if lost == FOUND else "promised", lost, why)
    words = (*base.words[:-1], durability)
    return base._replace(name=f"power-{replicas}-{durability}", settings=f"acks=all, RF 3, min ISR 2, {durability}", words=words)


def pipeline(order: str, settings: str, skipped: str, twice: str, why: str) -> Config:
    """What a pipeline makes of its inputs, by its order of fetch, process and commit."""
    asks = tuple(Ask(name, "allowed" if seen == FOUND else "promised", seen) for name, seen in ((SKIPPED, skipped), (TWICE, twice)))
    return Config(order, "truth", settings, ("--workload", "eos", "--order", order, *PIPELINE), asks, "exactly-once", why)


CONFIGS = (
    writes("acks1", "truth", ("1", False, 1, 3, False), "allowed", FOUND, "an isolated leader keeps acknowledging until it learns of its successor"),
    writes("all-min2", "truth", ("all", True, 2, 3, False), "promised", NONE, "every in-sync replica has each acknowledged record, and one of them becomes leader"),
    writes("unclean", "outsider", ("all", True, 1, 3, True), "allowed", FOUND, "the new leader lacks what the only in-sync replica acknowledged"),
    writes("all-min1", "outsider", ("all", True, 1, 3, False), "promised", NONE, "writes stop until the only in-sync replica returns"),
    writes("acks0", "truth", ("0", False, 1, 3, False), "allowed", FOUND, "the broker never confirms that a record arrived"),
    writes("all-min2-plain", "truth", ("all", False, 2, 3, False), "promised", NONE, "without idempotence, a record may be duplicated but not lost"),
    writes("all-one-copy", "truth", ("all", True, 1, 1, False), "promised", NONE, "a killed process retains its page cache"),
    writes("unclean-acks1", "outsider", ("1", False, 1, 3, True), "allowed", FOUND, "both acks=1 and the unclean election lose writes"),
    writes("acks1-one-copy", "truth", ("1", False, 1, 1, False), "allowed", MAY, "acks=1 does not cover a leader restart, but no other replica can take over"),
    power("one", "page-cache", NONE, "the other in-sync replicas have each acknowledged record"),
    power("majority", "page-cache", NONE, "the replica that kept its power is in sync, and becomes leader"),
    power("all", "page-cache", FOUND, "no replica had flushed the latest records"),
    *(power(replicas, "fsync", NONE, "each in-sync replica flushes a record before it is acknowledged") for replicas in ("one", "majority", "all")),
    pipeline("at-most-once", "commits, then processes", FOUND, NONE, "a worker can crash after committing inputs that it has not processed"),
    pipeline("at-least-once", "processes, then commits", NONE, FOUND, "a worker can crash after processing inputs that it has not committed"),
    pipeline("exactly-once", "outputs and offsets in one transaction", NONE, NONE, "outputs and offsets commit atomically"),
    pipeline("effectively-once", "processes, then commits; the sink deduplicates", NONE, NONE, "the sink discards the duplicates"),
)


def programs_key(target: str) -> str:
    """What a row is true of: the programs that took part. Documents and unrelated changes leave it as it is."""
    found = hashlib.sha256()
    for name in ("ordeal-nemesis", "ordeal-workload", "ordeal-check", *PROGRAMS[target]):
        found.update(paths.binary(name).read_bytes())
    return found.hexdigest()[:12]


def commit() -> str:
    """Of programs that were built elsewhere nobody knows it; their key still tells them apart."""
    return "prebuilt" if paths.prebuilt() else facts.versions().get("commit", "unknown")


def config_key(config: Config, seed: int, time_s: float) -> str:
    plan = (paths.PLANS / f"{config.plan}.yaml").read_text()
    return hashlib.sha256(json.dumps([config.words, plan, seed, time_s]).encode()).hexdigest()[:12]


def told(config: Config) -> dict:
    """What a row says of its configuration."""
    return {"name": config.name, "plan": config.plan, "settings": config.settings, "expected": config.expected, "why": config.why, "strict": config.strict,
            "asks": [ask._asdict() for ask in config.asks]}


def new_row(config: Config, target: str, seed: int, time_s: float) -> dict:
    return told(config) | {"target": target, "seed": seed, "time_s": time_s} | {"programs": programs_key(target), "config": config_key(config, seed, time_s), "commit": commit(),
                   "started": time.strftime("%Y-%m-%dT%H:%M:%S"), "busy": round(os.getloadavg()[0], 1), "again": again(config, target, seed, time_s)}


def again(config: Config, target: str, seed: int, time_s: float) -> str:
    return f"{paths.COMMAND} run --target {target} --plan {config.plan} --time {time_s:g}s --seed {seed} {' '.join(config.words)}"


def failed(row: dict, why: str) -> dict:
    """The trial could not be held: that says nothing about the configuration."""
    return row | {"exit": HARNESS, "code": OPEN, "why_not": why}


def measured(row: dict, folder: Path) -> dict:
    """What a finished trial's folder says, and whether that is what had to come. Leaves the folder's verdict as it was."""
    declared, trial = verdict.load(folder), json.loads((folder / "trial.json").read_text())
    exit_code, counts = VERDICT_CODES[declared["verdict"]], declared.get("counts") or {}
    rows = {ask["property"]: _property(declared, ask["property"]) for ask in row["asks"]}
    row = row | {"exit": exit_code, "verdict": declared["verdict"], "sentence": declared["sentence"], "reasons": declared.get("reasons", []),
                 "broker": trial.get("broker"), "versions": trial.get("versions"), "folder": str(folder), "faults": faults(folder),
                 "found": {name: {"promised": p.get("promised"), "because": p.get("why"), "count": p.get("count", 0)} for name, p in rows.items()},
                 "violated": [p["name"] for p in declared["properties"] if p.get("status") == "violated"],
                 "allowed": {p["name"]: p["count"] for p in declared["properties"] if p.get("status") == "allowed" and p.get("count")},
                 "writes": declared.get("protection", {}).get("writes"),
                 "sends": {k: counts.get(f"sends_{k}", 0) for k in ("ok", "info", "fail")}, "drained": counts.get("partitions_drained", 0)}
    broken = [name for name, found in row["found"].items() if found["count"]]
    if exit_code == PASS and broken:
        row["strictly"] = _strictly(folder, row["strict"], broken)
    row["counted"] = ", ".join(_counted(row))
    row["code"], row["why_not"] = _compared(row)
    return row


def _strictly(folder: Path, promises: str, broken: list[str]) -> dict:
    """The same history under a strict promise set; then the declared verdict again, which is what the folder's report shows."""
    try:
        verdict.judge(folder, promises)
        found = verdict.load(folder)
    finally:
        verdict.judge(folder)
    witness = next((v for v in found.get("violations", []) if v.get("property") in broken), None)
    return {"verdict": found["verdict"], "violated": {name: _property(found, name).get("violated", 0) for name in broken},
            "witness": witness and {k: witness[k] for k in ("title", "story", "faults")}}


def _compared(row: dict) -> tuple[str, str]:
    if row["exit"] == UNKNOWN:
        return OPEN, "; ".join(row["reasons"]) or row["sentence"]
    if row["exit"] == VIOLATION:
        return DIFFERS, "violated: " + ", ".join(row["violated"])
    for ask in row["asks"]:
        found, words = row["found"][ask["property"]], WORDS[ask["property"]]
        if ask["promised"] == "promised" and found["promised"] != "promised":
            return DIFFERS, f"the configuration should guarantee that no record is {words}, but the checker reports '{found['promised']}' ({found['because']})"
        if ask["promised"] == "promised" and (writes := row.get("writes")) and writes["protected"] < writes["total"]:
            return DIFFERS, f"the checker would have allowed the loss of {writes['total'] - writes['protected']} writes"
        if ask["seen"] == NONE and found["count"]:
            return DIFFERS, f"{found['count']} are {words}"
        if ask["seen"] == FOUND and not found["count"]:
            return DIFFERS, f"none was found to be {words}, although there must be some"
        if found["count"] and not row["strictly"]["violated"][ask["property"]]:
            return DIFFERS, f"the guarantee set {row['strict']} does not count {words} records as violations"
    return AGREES, ""


def _property(found: dict, name: str) -> dict:
    return next((p for p in found["properties"] if p["name"] == name), {})


def faults(folder: Path) -> dict[str, int]:
    """How many of each kind took hold, verified."""
    events = map(json.loads, (folder / "faults.jsonl").read_text().splitlines())
    kinds = Counter(e["kind"] for e in events if e.get("event") == "fault.begin" and e.get("verified") and e.get("kind"))
    return dict(sorted(kinds.items()))


def outcome(rows: list[dict]) -> int:
    """A row that differs is a failure, whoever is at fault; one that is undecided leaves the whole open."""
    return worst([VIOLATION if row["code"] == DIFFERS else row["exit"] if row["code"] == OPEN else PASS for row in rows])


def found_words(row: dict) -> str:
    """The measured verdict in a few words."""
    if row["exit"] == HARNESS:
        return "could not run"
    return f"{OUTCOME_WORDS[row['exit']]} · {row['counted']}"


def _counted(row: dict) -> list[str]:
    """How many of each were found, and what a strict promise set says of them."""
    words = [f"{found['count']:,} {WORDS[name]}" + (", allowed" if name in row["allowed"] else "") for name, found in row["found"].items()]
    if row.get("strictly"):
        words.append(f"under {row['strict']}: {sum(row['strictly']['violated'].values()):,} violations")
    return words
