"""What a trial of the eos workload must show for each order of fetch, process and commit, whichever broker it is held with."""

from pathlib import Path

from harness import ordeal, row, told, verdict

PLAN = """
name: kills-and-pauses
min_faults: 2
workload: {{name: eos, order: {order}, crash_every_s: 4, slow_every_s: 15{more}}}
steps:
  - {{id: kill, when: 4s, do: proc.kill, on: leader(t/0), hold: 1s, required: true}}
  - {{id: pause, when: 12s, do: proc.pause, on: leader(t/1), hold: 4s, required: true}}
"""


def pipeline(runs: Path, order: str, *words: str, more: str = ""):
    plan = runs / "plan.yaml"
    plan.write_text(PLAN.format(order=order, more=more))
    return ordeal(runs, "run", "--plan", str(plan), "--time", "22s", *words)


def status(runs: Path, name: str) -> tuple[str, int]:
    found = row(verdict(runs), name)
    return found["status"], found.get("count", 0)


def upheld_if_checked(runs: Path, name: str) -> bool:
    return status(runs, name) == ("held" if row(verdict(runs), name)["checked"] else "unknown", 0)


def exactly_once_holds(runs: Path, *words: str) -> None:
    done = pipeline(runs, "exactly-once", *words)
    assert done.returncode == 0, told(done)
    assert status(runs, "input-skipped") == ("held", 0) and status(runs, "input-processed-twice") == ("held", 0), told(done)
    counts = verdict(runs)["counts"]["pipeline"]
    assert counts["inputs_done"] > 500 and counts["outputs"] >= counts["inputs_done"]


def at_least_once_loses_nothing_and_repeats(runs: Path, *words: str) -> None:
    done = pipeline(runs, "at-least-once", *words)
    assert done.returncode == 0, told(done)
    assert status(runs, "input-skipped") == ("held", 0), told(done)
    kind, count = status(runs, "input-processed-twice")
    assert kind == "allowed" and count > 0, told(done)


def at_most_once_repeats_nothing_and_loses(runs: Path, *words: str) -> None:
    # Only some crashes lose input, and each stalls the group for a session timeout. A short one allows about 20 crashes instead of 5.
    done = pipeline(runs, "at-most-once", *words, "--set", "group.min.session.timeout.ms=1000",
                    more=", session_timeout_ms: 2000, slow_s: 2, back_after_s: 0.5")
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
    done = pipeline(runs, "at-least-once", *words, more=", declared: exactly-once")
    assert done.returncode == 1, told(done)
    kind, count = status(runs, "input-processed-twice")
    assert kind == "violated" and count > 0 and "FAIL" in done.stdout, told(done)


def consumer_protocol_holds(runs: Path, *words: str, killed: str = "group_coordinator") -> None:
    plan = runs / "plan.yaml"
    plan.write_text("{time: 10s, workload: {name: group, leave_every_s: 6}, steps: [{when: 4s, do: proc.kill, on: ROLE, hold: 1s, required: true}]}".replace("ROLE", killed))
    done = ordeal(runs, "run", "--plan", str(plan), *words)
    assert done.returncode == 0, told(done)
    # A short trial may lack two members in one epoch, or a commit of an old one. It passes only if members committed.
    for name in ("double-ownership", "fenced-commit"):
        assert upheld_if_checked(runs, name), told(done)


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
    plan.write_text("{time: 8s, workload: {name: share, lock_ms: 1500, session_timeout_ms: 2000, crash_every_s: 4, back_after_s: 1, slow_s: 3},"
                    " steps: [{when: 4s, do: proc.kill, on: leader(t/0), hold: 1s, required: true}]}")
    done = ordeal(runs, "run", "--plan", str(plan), *words)
    assert done.returncode == 0, told(done)
    for name in ("delivered-after-ack", "delivery-limit", "delivery-count-regression"):
        assert status(runs, name)[0] in ("held", "allowed"), told(done)
    # In a short trial, every lock that expires or is contended may overlap the kill.
    assert upheld_if_checked(runs, "lock-not-returned") and upheld_if_checked(runs, "double-lock"), told(done)
