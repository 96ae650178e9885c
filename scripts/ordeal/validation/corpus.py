"""The known bugs, one at a time: its script with the switch off and on, searches by seed, and trials on real processes.

A bug is caught when its script passes without it, and with it on the mutated branch ran and what broke is what the registry
says must break. Anything less is MISSED, whatever the reason.
"""

import functools
import statistics

from ordeal import paths
from ordeal.campaign.jobs import Job
from ordeal.errors import HARNESS, PASS, UNKNOWN, USAGE, VIOLATION, OrdealError
from ordeal.simulation import simulator
from ordeal.simulation.jobs import Source
from ordeal.validation import detection

CAUGHT, MISSED, NEEDS, NOT = "caught", "MISSED", "needs feature", "not applicable"
SEARCHES = 3
SEARCH_STRIDE = 1_000_000  # the searches of a bug draw from ranges of seeds that do not overlap
SCRIPTS = paths.ROOT / "faults" / "scenario" / "corpus"


def bugs() -> list[dict]:
    """Every known bug of the registry, those without a switch included."""
    from ordeal.reports.corpus import order

    rows = []
    for bug in simulator.ask("--list", "bugs"):
        absence = bug.get("absence")
        row = {"id": bug["id"], "group": bug["id"][0], "name": bug["name"], "source": bug.get("source", ""), "summary": bug.get("summary", ""),
               "property": bug.get("property", "")}
        if absence:
            row |= {"code": str(absence).replace("_", " "), "why": bug.get("why", "")}
        rows.append(row)
    return sorted(rows, key=lambda row: order(row["id"]))


def script_job(bug: dict) -> Job:
    return Job(bug["id"], 0, functools.partial(_with_exit, bug))


def _with_exit(bug: dict, site) -> dict:
    row = play(bug, site.out)
    return row | {"exit": outcome([row])}


def play(bug: dict, folder) -> dict:
    """The bug's row, filled in from its script; absent bugs stay as they are."""
    if bug.get("code"):
        return bug
    row = dict(bug, ran=0, caught=False, property=str(_script(bug).get("property") or bug["property"]))
    stored = folder / f"{row['id']}-{row['name']}"
    try:
        off = simulator.world(["--scenario", row["name"]])
        on = simulator.world(["--scenario", row["name"], "--mutate", row["name"], "--keep", "--out", str(stored)])
    except OrdealError as error:
        refused = error.code == USAGE
        return row | {"code": MISSED, "why": "it has no script" if refused else error.message, "scripted": not refused}
    ran = (on.get("mutations_ran") or {}).get(row["name"], 0)
    names = [v.get("property") or v.get("invariant") for v in on.get("violations", [])]
    named = on.get("named") or (row["property"] if row["property"] in names else next(iter(names), None))
    caught = off["exit"] == PASS and on["exit"] == VIOLATION and ran > 0 and row["property"] in [named, *names]
    row |= {"scripted": True, "off": _told(off), "on": _told(on), "ran": ran, "named": row["property"] if caught else named, "caught": caught,
            "code": CAUGHT if caught else MISSED, "took_s": round((off.get("real_ms", 0) + on.get("real_ms", 0)) / 1000, 2)}
    if not caught:
        row["why"] = _why(row, off, on)
    if on.get("folder"):
        row["folder"] = on["folder"]
    return row


def _script(bug: dict) -> dict:
    import yaml

    path = SCRIPTS / f"{bug['name']}.yaml"
    try:
        return (path.is_file() and yaml.safe_load(path.read_text())) or {}
    except yaml.YAMLError:
        return {}  # the simulator says what is wrong with the file


def _told(row: dict) -> dict:
    return {key: row.get(key) for key in ("outcome", "exit", "digest", "seed", "sentence", "violations", "real_ms")}


def _why(row: dict, off: dict, on: dict) -> str:
    if off["exit"] == VIOLATION:
        return f"its script fails without the mutation: {off.get('sentence')}"
    if off["exit"] != PASS:
        return f"its script is inconclusive without the mutation: {off.get('sentence') or off.get('said')}"
    if on["exit"] == UNKNOWN:
        return f"its script is inconclusive with the mutation: {on.get('sentence')}"
    if not row["ran"]:
        return "the mutated branch never ran"
    return f"reported {row['named']} instead of {row['property']}" if row["named"] else "no violation was found"


def again(row: dict) -> str:
    return f"{paths.COMMAND} sim --scenario {row['name']} --mutate {row['name']}"


def search_job(bug: dict, turn: int, cap_s: float, words: list[str]) -> Job:
    """Some bugs do harm only together with another. That much of its script a search may know."""
    mutations = [word for name in (bug["name"], *_script(bug).get("with", ())) for word in ("--mutate", name)]
    source, first = Source([*words, "--small", "--focus", bug["group"], *mutations]), 1 + turn * SEARCH_STRIDE
    return Job(f"{bug['name']} {turn + 1}", first, functools.partial(detection.search_for, source, first, cap_s))


def summary_of(results: list[dict], cap_s: float, expected: str) -> dict | None:
    """What three searches say together. The median is over those that found it, and only when most did."""
    if not results:
        return None
    hits = [r for r in results if r["found"]]
    out = {"searches": len(results), "found": len(hits), "cap_s": cap_s, "named": sorted({expected if expected in r["violated"] else r["violated"][0] for r in hits}),
           "first_seed": hits[0]["seed"] if hits else None, "seeds_tried": sum(r["simulations"] for r in results),
           "variants_tried": 0, "exercised": sum(r["exercised"] for r in results)}
    if len(hits) * 2 > len(results):
        # A search that ended at its cap counts as a large value, which the median of three can bear.
        out["median_seeds"] = round(statistics.median([r["simulations"] if r["found"] else 10**9 for r in results]))
        out["median_cpu_s"] = round(statistics.median([r["cpu_s"] if r["found"] else 10**9 for r in results]), 1)
    return out


def tally(rows: list[dict]) -> str:
    codes = [row["code"] for row in rows]
    applicable = sum(code in (CAUGHT, MISSED) for code in codes)
    words = [f"{codes.count(CAUGHT)} of {applicable} known bugs caught"]
    words += [f"{codes.count(code)} {word}" for code, word in ((NEEDS, "need a feature"), (NOT, "not applicable")) if code in codes]
    searched = [row["search"] for row in rows if row.get("search")]
    if searched:
        words.append(f"the search finds {sum(s['found'] > 0 for s in searched)} of {len(searched)} without a script")
    return " · ".join(words)


def outcome(rows: list[dict]) -> int:
    """A script that fails without its bug accuses the broker; a bug that is missed accuses the harness."""
    if any((row.get("off") or {}).get("exit") == VIOLATION for row in rows):
        return VIOLATION
    return HARNESS if any(row["code"] == MISSED or row.get("real", {}).get("caught") is False for row in rows) else PASS
