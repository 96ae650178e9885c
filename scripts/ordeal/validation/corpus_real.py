"""Known bugs on real processes: each by its own script, or by a plan that repeats its schedule until real time plays along.

Which schedule the machine plays is its own affair, so a bug gets a few seeds. Only what the history shows can be named: with a plan, a bug
that the simulator names by an invariant is named by what clients see of it.
"""

import json
from pathlib import Path
from typing import NamedTuple

from ordeal import paths
from ordeal.campaign.jobs import trial_job
from ordeal.config import scenarios
from ordeal.errors import VIOLATION
from ordeal.tail import Tail
from ordeal.trial import options

SEEDS = (1, 2, 3)
SCRIPT_SEEDS = range(1, 9)  # a script may expect leaders and coordinators on different nodes, and ends at once where they are not


class Real(NamedTuple):
    """How real processes show a bug. `named`: what the history shows of it, where that is not what the registry names."""

    plan: str
    time: str
    named: str | None = None

    @property
    def words(self) -> list[str]:
        # The schedules are made for leaders that keep their place until their session is over, as those of Kafka do.
        return ["--time", self.time, "--set", "ordeal.broker.suspicion.timeout.ms=0"]


PLANS = {
    "repl.truncate_to_hw": Real("double-failover", "24s"),
    "repl.epoch_reply_offset_only": Real("turncoats", "22s"),
    "repl.ignore_fetch_leader_epoch": Real("deaf-follower", "28s"),
    "repl.skip_truncate_if_same_leader": Real("deaf-follower", "28s"),
    "repl.session_skips_epoch_check": Real("deaf-follower", "28s"),
    "isr.expand_at_hw_only": Real("forgetful-leader", "22s"),
    # Consumers were shown what the next leader does not have; whether an acknowledgement got out before the kill is a matter of luck.
    "repl.count_diverging_fetch": Real("longer-follower", "22s", "inconsistent-offsets"),
    "repl.hw_counts_old_epoch_fetch": Real("hard-of-hearing", "26s", "inconsistent-offsets"),
    "isr.hw_below_min_isr": Real("lonely-leader", "22s", "inconsistent-offsets"),
    "repl.list_offsets_before_leso": Real("double-failover", "24s"),
    "repl.oor_resets_to_start": Real("longer-follower", "22s"),
    "repl.hw_over_empty_replica_map": Real("short-heir", "22s"),
    "idem.dup_is_out_of_order": Real("lost-replies", "24s"),
    "disk.epoch0_skipped": Real("lone-tail", "22s"),
    "raft.apply_uncommitted": Real("zombie-controller", "22s", "lost-write"),
    "ctl.accept_stale_epoch": Real("late-proposal", "22s"),
}
JUDGED_AS = {"MoveKeepsCommitted": "unsafe-move"}  # invariants that the checker has as properties
ALONE = "needs a single lost request, but a real connection also drops those behind it"
ITSELF = "needs a fault on a message that a node sends to itself, which bypasses the proxy"
JOURNAL = "needs a lost directory change, but any later fsync commits the journal of ext4, and the change with it"
# Scripts that real processes play, without coming to the point.
UNSHOWN = {
    "idem.accept_gap": ALONE, "idem.any_first_seq": ALONE, "idem.evict_state_with_log_start": ALONE,
    "txn.drop_marker_on_error": ITSELF, "txn.marker_epoch_ge": ITSELF,
    "isr.hw_uses_committed_isr_only": "needs a network partition between a leader's proposal and the follower's next fetch, within one round trip",
    "disk.no_dir_fsync": JOURNAL, "disk.keep_clean_marker": JOURNAL,
    "disk.epoch_ckpt_unsynced": "needs a renamed file whose data is lost, but ext4 writes the data back when a rename replaces a file",
    "cli.resend_in_doubt": "needs an appended batch with an unknown outcome at the moment when an older one expires",
    "repl.epoch_start_on_first_append": "needs a kill between a follower's truncation and its next fetch, within one round trip",
}


def why_not(bug: dict) -> str:
    """The missing fault or condition; empty if its script is played."""
    if not bug.get("scripted"):
        return "it has no script: only the search in simulation finds it"
    if refusals := scenarios.find(bug["name"]).refusals(watched=False):
        return "needs " + "; ".join(f"`{what}`: {why}" for what, why, _ in refusals)
    if bug["property"][:1].isupper() and bug["property"] not in JUDGED_AS:
        return f"{bug['property']} is checked only in simulation"
    return UNSHOWN.get(bug["name"], "")


def play(bugs: list[dict], runner) -> None:
    """Adds `real` to each row: caught or not, by which plan or script, or why it is not tried."""
    for bug in bugs:
        plan, why = PLANS.get(bug["name"]), bug["name"] not in PLANS and why_not(bug)
        how = ("--plan", plan.plan, plan.named or bug["property"]) if plan else ("--scenario", bug["name"], JUDGED_AS.get(bug["property"], bug["property"]))
        bug["real"] = {"tried": False, "why": why} if why else dict(zip(("option", "plan", "expected"), how), tried=True, caught=False, seeds=0, took_s=0)
    for seed in SCRIPT_SEEDS:
        due = {f"real-{bug['id']}-{seed}": bug for bug in bugs if bug["real"].get("caught") is False and (seed in SEEDS or bug["name"] not in PLANS)}
        for row in runner.run((trial_job(key, options.of_command(_command(bug, seed))) for key, bug in due.items()), len(due), trials=True):
            bug = due[row["job"]]
            real, named, times = bug["real"], row.get("violated", []), ran(Path(row["folder"]), bug["name"])
            real |= {"seeds": seed, "seed": seed, "again": _command(bug, seed), "folder": row["folder"], "ran": times, "named": named, "exit": row["exit"],
                     "caught": row["exit"] == VIOLATION and real["expected"] in named and times > 0, "took_s": round(real["took_s"] + row["took_s"], 1)}


def _command(bug: dict, seed: int) -> str:
    words = PLANS[bug["name"]].words if bug["name"] in PLANS else []
    return " ".join([paths.COMMAND, "run", bug["real"]["option"], bug["real"]["plan"], "--seed", str(seed), *words, "--mutate", bug["name"]])


def ran(folder: Path, bug: str) -> int:
    """How often the switched-on branch decided, over all brokers and clients. One that was stopped told the sum at the end; one that was
    killed had told at least its first time."""
    total = sum(row["count"] for log in folder.glob("clients/*/out.log") for row in Tail(log).read() if row.get("event") == "mutation.ran" and row["name"] == bug)
    for trace in folder.glob("nodes/*/trace.jsonl"):
        told = 0
        for line in trace.read_text().splitlines():
            if '"broker.start"' in line:
                total, told = total + told, 0
            elif '"mutation.ran"' in line and line.endswith("}") and (event := json.loads(line)).get("name") == bug:
                told = event.get("count", 0)
        total += told
    return total
