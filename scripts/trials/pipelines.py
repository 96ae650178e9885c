"""What a trial of the eos workload must show for each order of fetch, process and commit, whichever broker it is held with."""

from pathlib import Path

from harness import UNTIL_CHECKED, ordeal, row, told, verdict

PLAN = """
name: kills-and-pauses
min_faults: 2
workload: {{name: eos, order: {order}, crash_every_s: 8, slow_every_s: 15, session_timeout_ms: 3000, slow_s: 4, back_after_s: 1{more}}}
steps:
  - {{id: kill, when: 4s, do: proc.kill, on: leader(t/0), hold: 1s, required: true}}
  - {{id: pause, when: {{after: kill, delay: 4s}}, do: proc.pause, on: leader(t/1), hold: 4s, required: true}}
"""
SHORT_SESSIONS = ("--set", "group.min.session.timeout.ms=1000")
DUPLICATE = ", first_crash: before-commit"


def pipeline(runs: Path, order: str, *words: str, more: str = ""):
    plan = runs / "plan.yaml"
    plan.write_text(PLAN.format(order=order, more=more))
    return ordeal(runs, "run", "--plan", str(plan), *SHORT_SESSIONS, *UNTIL_CHECKED, "input-skipped,input-processed-twice", *words)


def status(runs: Path, name: str) -> tuple[str, int]:
    found = row(verdict(runs), name)
    return found["status"], found.get("count", 0)


def exactly_once_holds(runs: Path, *words: str) -> None:
    done = pipeline(runs, "exactly-once", *words)
    assert done.returncode == 0, told(done)
    assert status(runs, "input-skipped") == ("held", 0) and status(runs, "input-processed-twice") == ("held", 0), told(done)
    counts = verdict(runs)["counts"]["pipeline"]
    assert counts["inputs_done"] > 500 and counts["outputs"] >= counts["inputs_done"]


def at_least_once_loses_nothing_and_repeats(runs: Path, *words: str) -> None:
    done = pipeline(runs, "at-least-once", *words, more=DUPLICATE)
    assert done.returncode == 0, told(done)
    assert status(runs, "input-skipped") == ("held", 0), told(done)
    kind, count = status(runs, "input-processed-twice")
    assert kind == "allowed" and count > 0, told(done)


def at_most_once_repeats_nothing_and_loses(runs: Path, *words: str) -> None:
    done = pipeline(runs, "at-most-once", *words, more=", first_crash: after-commit")
    assert done.returncode == 0, told(done)
    assert status(runs, "input-processed-twice") == ("held", 0), told(done)
    kind, count = status(runs, "input-skipped")
    assert kind == "allowed" and count > 0, told(done)


def effectively_once_keeps_each_once(runs: Path, *words: str) -> None:
    done = pipeline(runs, "effectively-once", *words)
    assert done.returncode == 0, told(done)
    assert status(runs, "input-skipped") == ("held", 0) and status(runs, "input-processed-twice") == ("held", 0), told(done)


def a_broken_order_is_named(runs: Path, *words: str) -> None:
    """What says exactly once and commits after the fact, without a transaction."""
    done = pipeline(runs, "at-least-once", *words, more=f"{DUPLICATE}, declared: exactly-once")
    assert done.returncode == 1, told(done)
    kind, count = status(runs, "input-processed-twice")
    assert kind == "violated" and count > 0 and "FAIL" in done.stdout, told(done)


def consumer_protocol_holds(runs: Path, *words: str, killed: str = "group_coordinator") -> None:
    plan = runs / "plan.yaml"
    when = "{condition: 'leads(n1, __consumer_offsets/0) or follows(n1, __consumer_offsets/0) > 0', delay: 3s}" if killed == "group_coordinator" else "4s"
    # Members spend most of their time between a poll and its commit. A paused host's members lose their partitions, and then commit.
    plan.write_text("""
workload: {name: group, session_timeout_ms: 3000, leave_every_s: 20, crash_every_s: 0, slow_every_s: 0.01, slow_s: 0.5, commit_share: 1}
steps: [{when: WHEN, do: proc.kill, on: ROLE, hold: 1s, required: true}]
random: {start: 8s, every: 12s, hold: 6s, choose: [{do: proc.pause, on: c2}]}""".replace("ROLE", killed).replace("WHEN", when))
    done = ordeal(runs, "run", "--plan", str(plan), *SHORT_SESSIONS, *UNTIL_CHECKED, "double-ownership,fenced-commit", *words)
    assert done.returncode == 0, told(done)
    for name in ("double-ownership", "fenced-commit"):
        assert status(runs, name) == ("held", 0), told(done)


def a_lowered_limit_is_exceeded_once(runs: Path, *words: str) -> None:
    """One member, which releases most: what it has just released waits while it lowers the limit."""
    plan = runs / "plan.yaml"
    plan.write_text("{time: 15s, steps: [], workload: {name: share, workers: 1, rate: 50, lock_ms: 1500, session_timeout_ms: 2000, delivery_limit: 10,"
                    " lowered_limit: 2, lower_after_s: 6, release_share: 0.7, crash_every_s: 0, slow_every_s: 0, leave_every_s: 0}}")
    done = ordeal(runs, "run", "--plan", str(plan), *words)
    assert done.returncode == 0, told(done)
    assert status(runs, "delivery-limit")[0] == "allowed", told(done)


def a_queue_holds(runs: Path, *words: str) -> None:
    plan = runs / "plan.yaml"
    plan.write_text("{workload: {name: share, lock_ms: 1500, session_timeout_ms: 2000, crash_every_s: 4, back_after_s: 1, slow_s: 3},"
                    " steps: [{when: 4s, do: proc.kill, on: leader(t/0), hold: 1s, required: true}]}")
    deliveries = ("delivered-after-ack", "delivery-limit", "delivery-count-regression")
    done = ordeal(runs, "run", "--plan", str(plan), *UNTIL_CHECKED, ",".join(deliveries), *words)
    assert done.returncode == 0, told(done)
    for name in deliveries:
        assert status(runs, name)[0] in ("held", "allowed"), told(done)


def locks_are_exclusive_and_expire(runs: Path, *words: str) -> None:
    """Members stall beyond their locks. None ends, because its prefetches could explain a lock that never expires."""
    plan, locks = runs / "plan.yaml", ("lock-not-returned", "double-lock")
    plan.write_text("{workload: {name: share, lock_ms: 1000, crash_every_s: 0, leave_every_s: 0, slow_every_s: 5, slow_s: 4, delivery_limit: 10},"
                    " steps: [{when: 1s, do: proc.kill, on: leader(t/0), hold: 1s, required: true}]}")
    done = ordeal(runs, "run", "--plan", str(plan), *UNTIL_CHECKED, ",".join(locks), *words, "--rate", "30")
    assert done.returncode == 0, told(done)
    for name in locks:
        assert status(runs, name) == ("held", 0), told(done)
