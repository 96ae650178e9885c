"""Derives causes from what the message proxy has seen and done. A function returns an empty string unless that shows the cause."""

from collections.abc import Sequence

from ordeal.app.checking.disruptions import Disruption
from ordeal.app.recorded.evidence import Committed, Evidence, Input, Output

FAILED = "failed with "
IN_FLIGHT_MS = 2000


class Suspected(str):
    """A cause that only the times tie to the records. It is reported if its fault leads to the anomaly alone."""


def _of_writes(faults: list[Disruption], instance: int) -> list[Disruption]:
    return [one for one in faults if one.outcome and one.message.startswith("Produce ") and instance in (0, *one.instances)]


def _if_hit(evidence: Evidence, fault: Disruption, one: Input, cause: str) -> str:
    """If the requests could not be decoded, the input must have been written about when the fault began, or during it."""
    if fault.fault in evidence.hit_inputs:
        return cause if one.id in evidence.hit_inputs[fault.fault] else ""
    return Suspected(cause if evidence.monotonic_ns(one.time_ms + IN_FLIGHT_MS) >= fault.from_ns else "")


def of_loss(evidence: Evidence, faults: list[Disruption], lost: Input, commit: Committed | None) -> str:
    """`faults` were active between the write of the input and its commit, or shortly after it."""
    instance = commit.instance if commit else 0
    if evidence.acks == [0] and faults:
        return Suspected("the producer writes with acks=0, so it does not learn that a write has failed")
    for fault in reversed(faults):
        if evidence.acks == [1] and fault.kind == "proc.kill" and not (fault.instances or fault.of_service):
            return Suspected(
                "the producer writes with acks=1, so a leader acknowledged the output and died before it was replicated (use acks=all)"
            )
        if _of_writes([fault], instance) and (cause := _if_hit(evidence, fault, lost, _of_failed_write(evidence, fault, commit))):
            return cause
    earlier = [one for one in faults if commit and one.from_ns < evidence.monotonic_ns(commit.time_ms)]
    return Suspected(_of_only_fault(earlier[0])) if len(earlier) == 1 and earlier[0].instances == (instance,) else ""


def _of_failed_write(evidence: Evidence, fault: Disruption, commit: Committed | None) -> str:
    done = "treated the input as done" if evidence.checkpoints else "committed the offset"
    if fault.outcome.startswith(FAILED):
        error = fault.outcome.removeprefix(FAILED)
        if commit and evidence.monotonic_ns(commit.time_ms + 1) < evidence.fired_ns.get(fault.fault, 0):
            return f"the application {done} before the output was acknowledged, and a write was then rejected with {error}"
        return f"the broker rejected a write with {error}, and the application {done} anyway (check the result of each write)"
    if fault.outcome == "dropped" and fault.message.endswith("request"):
        return f"the application {done} before the output was acknowledged, and the write never reached the broker"
    return ""


def _of_only_fault(fault: Disruption) -> str:
    """No other fault lies between a lost input and its commit by the same instance."""
    if fault.kind == "net.partition":
        return "the application committed the offset of an output that a network partition had blocked (check for timeouts and full queues)"
    api = fault.message.partition(" ")[0] if fault.outcome.startswith(FAILED) else ""
    if api == "OffsetFetch":
        return f"{api} {fault.outcome}, and the consumer then started after this input instead of at the committed offset"
    if fault.outcome == f"{FAILED}OFFSET_OUT_OF_RANGE":
        return "earlier inputs were deleted, and the consumer then went on after this one, which was still in the log (auto.offset.reset)"
    if api == "Fetch":
        return f"{api} {fault.outcome}, and the application then skipped this input (an error of a poll must not discard other records)"
    if "Txn" in api:
        return f"{api} {fault.outcome}, and the application went on with later inputs (seek to the committed offsets after an abort)"
    return ""


def of_skip(evidence: Evidence, faults: list[Disruption], commit: Committed, aborted: Sequence[Output]) -> str:
    """Recognizes an input whose output died with an instance, and which the next incarnation committed. `faults` are as in of_loss()."""
    dropped = [one for one in _of_writes(faults, commit.instance) if one.outcome == "dropped" and one.message.endswith("request")]
    written_ns = max((evidence.monotonic_ns(one.time_ms) for one in aborted), default=0)
    kills = (one for one in faults if one.kind == "proc.kill" and commit.instance in one.instances)
    fatal = (one for one in kills if 0 < written_ns < one.from_ns or any(map(one.begins_during, dropped)))
    if not any(one.to_ns < evidence.monotonic_ns(commit.time_ms) for one in fatal):
        return ""
    return (
        f"instance {commit.instance} was killed before its output was {'committed' if aborted else 'written'}, and after its restart it "
        "committed the input without an output, so something that outlives a crash has marked the input as done"
        + (f" (it has state: {evidence.sign_of_state})" if evidence.sign_of_state else "")
    )


def of_pending_offset(evidence: Evidence, faults: list[Disruption]) -> str:
    """`faults` hit the owner of a partition between its offset commit in a transaction and the end of that transaction."""
    if evidence.stable_offsets != [False] or not faults:
        return ""
    return (
        "the offset was pending in an open transaction when the partition was assigned again, and the consumer does not wait for "
        "such offsets (its OffsetFetch lacks RequireStable, KIP-447)"
    )


def of_reordering(evidence: Evidence, faults: list[Disruption], overtaken: Input, early: Output) -> str:
    """`faults` were active between the write of an input and its output, which `early` has overtaken."""
    failed = [one for one in _of_writes(faults, 0) if one.outcome.startswith(FAILED) and early.producer < 0]
    why = "and a later one overtook its retry, because the producer is not idempotent (enable.idempotence)"
    return next(filter(None, (_if_hit(evidence, one, overtaken, f"a write {one.outcome}, {why}") for one in reversed(failed))), "")


def of_duplicate(evidence: Evidence, faults: list[Disruption], one: Input, first: Output) -> str:
    """`faults` were active between the two outputs."""
    writes = _of_writes(faults, 0) if first.producer < 0 and all(fault.outcome == "lost" for fault in faults) else []
    cause = "the response to a write was lost, and the producer repeated it without idempotence (enable.idempotence)"
    return next(filter(None, (_if_hit(evidence, fault, one, cause) for fault in writes)), "")


def of_repeated_transaction(faults: list[Disruption], first: Committed, second: Committed) -> str:
    """Both commits cover the same input. `faults` were active when the transaction of the first one ended."""
    is_lost = any(one.message == "EndTxn response" and first.instance in one.instances for one in faults)
    if not is_lost or second.instance != first.instance or second.time_ms <= first.time_ms:
        return ""
    return (
        f"the transaction was committed, but instance {first.instance} did not get the response and processed the input again "
        "(a commit that times out may have succeeded)"
    )


def of_aborted_output(evidence: Evidence) -> str:
    if evidence.isolation_levels == [0]:
        return "the consumer fetches with isolation.level=read_uncommitted"
    return "the client fetches with read_committed, but does not skip aborted records" if evidence.isolation_levels == [1] else ""
