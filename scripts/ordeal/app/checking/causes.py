"""Derives the cause of a finding from the logs and the faults. A method returns an empty result unless the evidence shows the cause."""

import bisect
import itertools
import re
from collections import defaultdict
from collections.abc import Iterable
from functools import cached_property

from ordeal.app.checking import atomicity, checks, wire_causes
from ordeal.app.checking.checks import Finding
from ordeal.app.checking.disruptions import Disruption, Disruptions
from ordeal.app.declared.declaration import GROUP
from ordeal.app.inputs import Fields
from ordeal.app.recorded.evidence import Committed, Evidence, Input, Output, Stall
from ordeal.app.recorded.transactions import UNIDENTIFIED
from ordeal.terminal import count

SLACK_MS = 2000  # how long before or after a record an instance may have been working on it
JOINING = ("JoinGroup", "SyncGroup")  # a member may be waiting for the response to its last such request
RESUMED_MS = 10_000  # how long a resumed instance may take to finish the transaction that it was in
PATTERN = 3  # fewer occurrences than this may be coincidence
# The kinds of disruption that stop an instance; "" is an unexpected exit.
STOPS = ("proc.kill", "proc.restart", "node.power_cut", "node.crash", "node.amnesia", "node.rollback", "")
SUSPENSIONS = {"proc.pause": "paused", "net.partition": "partitioned from the network", "held": "delayed"}  # by kind or outcome


class Causes:
    def __init__(self, evidence: Evidence, disruptions: Disruptions, lost: list[Finding], ahead: list[Finding], separate: list[Finding]):
        """The lists are the findings of three checks. `separate` has the outputs that were not committed with their offsets."""
        self.evidence, self.disruptions, self._lost, self._ahead, self._separate = evidence, disruptions, lost, ahead, separate

    def signs_of_routing(self, finding: Finding) -> list[str]:
        """Returns observations which suggest that the application drops or reroutes this input on purpose, and not because of a fault."""
        evidence, one, signs = self.evidence, finding.input, []
        optional = [name for to, name in enumerate(evidence.destinations) if one.expected[to][0] == 0 and evidence.count(one, to)]
        if optional:
            signs.append(f"It has an output in {optional[0]}. If that replaces the missing one, declare it with app.outputs[].expect.")
        missing, lost = self._missing[finding.destination], sum(other.destination == finding.destination for other in self._lost)
        signs += [
            f"The application also wrote {count(many, 'record')} to {topic}, which is not a declared output, and {missing:,} inputs lack "
            "an output. If that is a dead-letter topic, declare which inputs go there (app.outputs, --app-expect)."
            for topic, many in evidence.other_topics.items()
            if lost <= many <= 2 * missing
        ]
        alike = self._by_amount[_amount(one)]
        if len(alike) >= PATTERN and all(finding.destination in evidence.lacking(other) for other in alike):
            signs.append(f"All {len(alike)} inputs with amount {_amount(one)} lack this output, regardless of when they were written.")
        needs_no_fault = evidence.acks == [0] or self._of_early_commits  # with acks=0, any closed connection loses writes
        if self._lost_without_faults >= PATTERN and not needs_no_fault:
            signs.append(f"{self._lost_without_faults:,} of the lost inputs were written and committed while no fault was active.")
        return signs

    def of_loss(self, finding: Finding) -> str:
        commit = finding.commit
        skipped = commit and wire_causes.of_skip(
            self.evidence, self._during(finding.input.time_ms, commit.time_ms), commit, finding.outputs
        )
        of_commit = skipped or self._of_early_commits or self._of_loss_at_rebalance(finding)
        return of_commit or self._of_loss_in_logs(finding) or self.of_loss_on_wire(finding)

    @cached_property
    def commits_follow_writes(self) -> bool:
        """Whether every output was replicated before its offset was committed, so that no fault after a commit explains a loss."""
        return self.evidence.acks == [-1] and not self._ahead and any(checks.commits_and_first_outputs(self.evidence))

    @cached_property
    def _of_early_commits(self) -> str:
        """Recognizes a way of committing that shows in the inputs that were not lost, and can lose others without a fault."""

        def before(times: Iterable[tuple[Committed | None, int]]) -> list[Committed]:
            return [one for one, at_ms in times if one and one.time_ms < at_ms and self.evidence.comparable(one.time_ms, at_ms)]

        if len(early := before((one.commit, one.input.time_ms) for one in self._ahead)) >= PATTERN:
            return f"the application commits offsets beyond the end of a partition (seen for {len(early):,} other inputs)"
        early = before((one.commit, one.outputs[0].time_ms) for one in self._separate if one.outputs[0].outcome != "plain")
        if len(early) < PATTERN:
            return ""
        how = "outside of any transaction (enable.auto.commit)" if any(one.producer < 0 for one in early) else "by an earlier transaction"
        return f"offsets are committed {how}, before the output is written (seen for {len(early):,} other inputs)"

    def _of_loss_at_rebalance(self, finding: Finding) -> str:
        """Recognizes the last commit of an undisturbed owner before a rebalance. One that always commits early may lose the input later."""
        commit = finding.commit
        if not (commit and commit.instance and self.commits_follow_writes) or finding.outputs:
            return ""
        ended_ms = next((at for at in self.evidence.rebalances_ms if 0 <= at - commit.time_ms < RESUMED_MS), 0)
        times = self._commit_times.get(commit.place[:2], [])
        if not ended_ms or bisect.bisect_left(times, ended_ms) > bisect.bisect_right(times, commit.time_ms):
            return ""
        if any(commit.instance in one.instances or not one.instances for one in self._during(finding.input.time_ms, ended_ms)):
            return ""
        return (
            f"instance {commit.instance} committed the offset at a rebalance and never wrote the output, although no fault hit it "
            "(when partitions are revoked, commit only the records that have been processed)"
        )

    def of_loss_on_wire(self, finding: Finding) -> str:
        """With acks=1, the leader may die shortly after the commit. Otherwise, a later fault belongs to the next step."""
        until_ms = (finding.commit or finding.input).time_ms + SLACK_MS // 10
        faults = self._during(finding.input.time_ms, until_ms)
        faults += [one for one in self._during(until_ms, until_ms + RESUMED_MS) if self.evidence.acks == [1] and not one.instances]
        return wire_causes.of_loss(self.evidence, faults, finding.input, finding.commit)

    def _of_loss_in_logs(self, finding: Finding) -> str:
        commit = finding.commit
        if not commit:  # the application has its own checkpoints
            return (
                "its output was in a transaction that was aborted, and the application did not process it again" if finding.outputs else ""
            )
        if finding.outputs and commit.producer < 0 and not atomicity.with_unmarked_offsets(self.evidence):
            return "its output was in a transaction that was aborted, and its offset was committed outside of that transaction"
        if any(output.producer == commit.producer for output in finding.outputs):
            return "its output was in a transaction that was aborted, and the same producer continued without writing it again"
        stop = self._stop_of(commit.instance, self._while_in_flight(finding))
        writers = (self._instance_of(output.producer, self.evidence.monotonic_ns(commit.time_ms)) for output in finding.outputs)
        if commit.instance and commit.instance in writers and not stop:
            return (
                f"its output was in a transaction that was aborted, and instance {commit.instance} continued with a new producer "
                "without writing it again (after a producer is fenced, exit or seek to the committed offsets)"
            )
        if finding.outputs or commit.producer >= 0 or not stop or not self._ahead or 0 in self.evidence.acks:
            return ""
        others = count(len(self._ahead), "other input")
        return f"offsets are committed before the output is written (seen for {others}), and the instance stopped between the two"

    def of_duplicate(self, one: Input, first: Output, second: Output) -> str:
        if not self.evidence.comparable(first.time_ms, second.time_ms):
            return ""
        if cause := wire_causes.of_duplicate(self.evidence, self._during(first.time_ms, second.time_ms), one, first):
            return cause
        if self.evidence.checkpoints:
            stop = self._stop_of(0, self._during(first.time_ms, second.time_ms))
            return "the application was stopped, and resumed from a point before an output that was already visible" if stop else ""
        if first.outcome != "plain":
            of_zombies = (self._pending_offset, self._not_fenced, self._outlived_assignment)
            causes = (of(one, *pair) for of in of_zombies for pair in ((first, second), (second, first)))
            of_one = (self._repeated, self._read_again, self._delivered_again)
            return next(filter(None, itertools.chain(causes, (of(one, first, second) for of in of_one))), "")
        commit = self.evidence.passing(one)
        if commit and commit.time_ms <= second.time_ms:
            return ""
        between = self._during(first.time_ms - SLACK_MS, second.time_ms)
        # The same producer, or one without an id, may have retried the write instead.
        other_producer = first.producer != second.producer and between
        before = [c for c in self.evidence.commits_of.get(one.places[0][:2], ()) if c.time_ms <= first.time_ms]
        stopped = first.producer < 0 and self._stop_of(before[-1].instance if before else 0, self._during(first.time_ms, second.time_ms))
        if other_producer or stopped:
            return "there is no transaction around the output and the offset commit, and the application was interrupted between the two"
        return ""

    def of_wrong_state(self, finding: Finding) -> str:
        assert finding.state
        evidence, excess, earlier = self.evidence, finding.state[1].excess, self._earlier_of_key(finding)
        if finding.destination in evidence.totals:
            lost = excess < 0 and finding.state[1].decreased
            return "the total decreased and never caught up, so the application has lost state that it had already used" if lost else ""
        counts = [evidence.count(one, finding.destination) for one in earlier]
        if excess < 0 and all(counts):
            return "every earlier input of the key has its output, so the application has lost state that it had already used"
        ids = {one.id for one in (*earlier, finding.input)}
        if excess > 0 and max(counts, default=0) < 2 and any(o.outcome == "aborted" and ids & set(o.ids or ()) for o in evidence.outputs):
            return "inputs were processed again after their transaction was aborted, and the state was not rolled back"
        return ""

    def inputs_in_difference(self, finding: Finding) -> list[Input]:
        """Returns the latest consecutive inputs of the key whose amounts add up to the error of a sum."""
        assert finding.state
        state, wrong = finding.state
        earlier = [*self._earlier_of_key(finding), finding.input] if state.how == "sum" and wrong.excess else []
        totals = list(itertools.accumulate(map(_amount, earlier), initial=0))
        starts = {total: at for at, total in enumerate(totals)}
        runs = ((starts.get(total - abs(wrong.excess)), end) for end, total in reversed(list(enumerate(totals))))
        return next((earlier[start:end] for start, end in runs if start is not None), [])

    def _earlier_of_key(self, finding: Finding) -> list[Input]:
        evidence, one, poisoned = self.evidence, finding.input, set(self.evidence.poisoned)
        before = (other for other in evidence.visible_inputs if other.key == one.key and other.places[0] < one.places[0])
        counted = (other for other in before if not evidence.before_first_commit(other) or evidence.count(other, finding.destination))
        return [other for other in counted if other.id not in poisoned]

    def of_stall(self, finding: Finding) -> str:
        assert finding.stall
        return self._poison_before(finding) or self._abandoned(finding.input, finding.stall)

    def of_absence(self, finding: Finding) -> str:
        """Recognizes an instance that has not tried to rejoin. That takes a JoinGroup, or a heartbeat with KIP-848."""
        assert finding.absence and finding.stall
        absence = finding.absence
        for one in (one for one in finding.stall.activities if one.instance == absence.instance and one.request):
            last_ms = max(one.request_ms, one.fetch_ms, one.heartbeat_ms)
            if last_ms < absence.to_ms - RESUMED_MS and not (absence.relapses or one.request in JOINING):
                since = self.disruptions.moment(self.evidence.monotonic_ns(last_ms))
                return f"instance {one.instance} has stopped consuming: it has sent no Fetch, heartbeat or JoinGroup since {since}"
        return ""

    def _abandoned(self, waiting: Input, stall: Stall) -> str:
        """Recognizes an owner that goes on with its other partitions, or of which only the client's own threads are active."""
        evidence, place = self.evidence, waiting.places[0]
        if not (owner := next((one for one in stall.activities if place[:2] in one.stalled), None)):
            return ""
        calm_ns = max([evidence.monotonic_ns(waiting.time_ms), *(one.to_ns for one in self._during(0, stall.at_ms))])
        overdue_ns = calm_ns + RESUMED_MS * 10**6
        stopped = f"instance {owner.instance} owns {place.topic}/{place.partition}, but has stopped consuming it"
        others = (one for one in evidence.commits if one.instance == owner.instance and one.place[:2] not in owner.stalled)
        if any(evidence.monotonic_ns(one.time_ms) > overdue_ns and one.time_ms < stall.at_ms for one in others):
            return f"{stopped}, although it went on committing other partitions"
        for what, last_ms in (("Fetch", owner.fetch_ms), ("write or commit", owner.request_ms if owner.request else 0)):
            if 0 < last_ms < owner.heartbeat_ms - RESUMED_MS and evidence.monotonic_ns(owner.heartbeat_ms) > overdue_ns:
                since = self.disruptions.moment(evidence.monotonic_ns(last_ms))
                return f"{stopped}: it still sends heartbeats, but no {what} since {since}"
        return ""

    def _poison_before(self, finding: Finding) -> str:
        """Recognizes a poison record after which nothing in its partition has an output."""
        evidence, poisoned = self.evidence, set(self.evidence.poisoned)
        own = [one for one in evidence.visible_inputs if one.places[0][:2] == finding.input.places[0][:2]]
        unanswered = itertools.takewhile(lambda one: not evidence.count(one, finding.destination), reversed(own))
        waiting = [one for one in unanswered if one.id in poisoned and not evidence.passed(one)]
        return f"the application did not get past the poison record at {waiting[-1].places[0]}" if waiting else ""

    def of_separation(self, one: Input, output: Output) -> str:
        """Describes why the output's transaction does not include the offset of its input."""
        evidence, passing = self.evidence, self.evidence.passing(one)
        if output.outcome == "plain":
            return "there is no transaction around the output and the offset commit"
        own = atomicity.offset_in(evidence, output, one)
        if passing and passing.producer < 0:
            if atomicity.covers(own, one):
                return "its offset was committed outside of any transaction first, and only then in the transaction of its output"
            return "the output is in a transaction, but its offset was committed outside of it (sendOffsetsToTransaction)"
        if output.transaction == UNIDENTIFIED:
            return ""
        transaction = evidence.transactions[output.transaction]
        if own and own.place in one.places:
            return f"its transaction commits the input's offset, {own.place.offset:,}, but a committed offset names the next record to read"
        if own and not atomicity.covers(own, one):
            return f"its transaction commits only offset {own.place.offset:,} of its partition"
        if transaction.groups and output.transaction not in evidence.commits_in:
            committed = f"{', '.join(transaction.reads)} for group {', '.join(transaction.groups)}"
            return f"its transaction commits offsets of {committed}, but no input offsets for the application's group"
        if passing and passing.transaction not in (UNIDENTIFIED, output.transaction):
            times_ms = evidence.transactions[passing.transaction].time_ms, transaction.time_ms
            when = "another" if not evidence.comparable(*times_ms) else "an earlier" if times_ms[0] < times_ms[1] else "a later"
            return f"its output was committed in one transaction, and its offset in {when} one"
        return "its transaction commits no offset of its partition" if not own else ""

    def of_aborted_output(self) -> str:
        offered = [one for one in checks.aborted_and_passed(self.evidence) if any(least for least, _ in one.expected)]
        processed = sum(any(self.evidence.count(one, to) for to in range(len(one.expected))) for one in offered)
        if len(offered) < PATTERN or processed < 0.9 * len(offered):
            return ""
        cause = wire_causes.of_aborted_output(self.evidence) or "the application receives uncommitted records"
        return f"{cause}: {processed:,} of {len(offered):,} aborted inputs have an output"

    @cached_property
    def reordered_before_faults(self) -> int:
        return self._before_faults(checks.reordered(self.evidence, by_writer=True))

    @cached_property
    def duplicates_need_faults(self) -> bool:
        return bool(self.disruptions.faults) and not self._before_faults(checks.duplicated(self.evidence))

    def _before_faults(self, findings: Iterable[Finding]) -> int:
        first_ns = min((one.from_ns for one in (*self.disruptions.faults, *self.disruptions.exits)), default=None)
        return 0 if first_ns is None else sum(self.evidence.monotonic_ns(one.to_ms) < first_ns for one in findings)

    def of_reordering(self, finding: Finding) -> str:
        assert finding.other
        early, late = finding.outputs
        if early.producer >= 0 and (early.producer, early.epoch) == (late.producer, late.epoch):
            return "one idempotent producer wrote both, so the application sent them in this order"
        faults = [] if self.reordered_before_faults else self._during(finding.other.time_ms, late.time_ms)
        return wire_causes.of_reordering(self.evidence, faults, finding.other, early)

    def _pending_offset(self, one: Input, stale: Output, fresh: Output) -> str:
        """Recognizes `fresh` as the output of a new owner that began while the earlier owner's transaction had offsets, but no outcome."""
        evidence, commit = self.evidence, atomicity.offset_in(self.evidence, stale, one)
        if not commit or not atomicity.covers(commit, one) or stale.producer == fresh.producer:
            return ""
        decided_ms = evidence.transactions[stale.transaction].time_ms
        faults = [fault for fault in self._during(commit.time_ms, decided_ms) if commit.instance in fault.instances]
        return wire_causes.of_pending_offset(evidence, faults) if commit.time_ms < fresh.time_ms < decided_ms + RESUMED_MS else ""

    def _not_fenced(self, one: Input, stale: Output, fresh: Output) -> str:
        """Recognizes `stale` as the output of an instance that lost the partition during a fault, and could still commit afterwards."""
        evidence, commit = self.evidence, atomicity.offset_in(self.evidence, stale, one)
        if not commit or not atomicity.covers(commit, one) or stale.producer == fresh.producer:
            return ""
        decided_ms, fresh_ns = evidence.transactions[stale.transaction].time_ms, evidence.monotonic_ns(fresh.time_ms)
        for fault in reversed(self._during(decided_ms - RESUMED_MS, decided_ms)):
            instance = self._instance_of(stale.producer, fault.from_ns)
            if not (was := SUSPENSIONS.get(fault.outcome or fault.kind)) or instance not in fault.instances:
                continue
            if self._instance_of(fresh.producer, fault.from_ns) == instance or fresh_ns < fault.from_ns:
                continue
            overtaken = fresh_ns < min(fault.to_ns, evidence.monotonic_ns(decided_ms))
            if overtaken or commit.instance not in (0, instance):
                return (
                    f"instance {instance} was {was} at {self.disruptions.moment(fault.from_ns)} and was not fenced: another instance took "
                    f"over the partition, and instance {instance} still committed this input at "
                    f"{self.disruptions.moment(evidence.monotonic_ns(decided_ms))} (fencing needs the consumer's group metadata in "
                    "sendOffsetsToTransaction)"
                )
        return ""

    def _outlived_assignment(self, one: Input, stale: Output, fresh: Output) -> str:
        """Recognizes `stale` as the output of a transaction that stayed open while another instance owned the partition."""
        own, other = (atomicity.offset_in(self.evidence, output, one) for output in (stale, fresh))
        if not (own and other and stale.time_ms < other.time_ms < own.time_ms and other.instance not in (0, own.instance)):
            return ""
        if not own.instance or own.instance != self._instance_of(stale.producer, self.evidence.monotonic_ns(stale.time_ms)):
            return ""
        return (
            f"instance {own.instance} left a transaction open while instance {other.instance} owned the partition, and committed it "
            "when it got the partition back (abort the transaction when partitions are lost or revoked)"
        )

    def _repeated(self, one: Input, first: Output, second: Output) -> str:
        earlier, later = (atomicity.offset_in(self.evidence, output, one) for output in (first, second))
        if not (earlier and later and atomicity.covers(earlier, one)):
            return ""
        faults = self._during(earlier.time_ms, self.evidence.transactions[first.transaction].time_ms + SLACK_MS)
        return wire_causes.of_repeated_transaction(faults, earlier, later)

    def _read_again(self, one: Input, first: Output, second: Output) -> str:
        """Recognizes a first output whose transaction left the input uncommitted, so that the input was read again."""
        passing = self.evidence.passing(one)
        if first.transaction == UNIDENTIFIED or (passing and passing.time_ms <= second.time_ms):
            return ""
        if first.transaction == second.transaction or atomicity.covers(atomicity.offset_in(self.evidence, first, one), one):
            return ""
        return "the transaction with its first output was committed without an offset past this input, so the input was read again"

    def _delivered_again(self, one: Input, first: Output, second: Output) -> str:
        """Recognizes an owner that has processed a committed input again, although it was neither stopped nor reassigned."""
        passing = self.evidence.passing(one)
        if not (passing and passing.instance and passing.producer == first.producer == second.producer):
            return ""
        has_rebalanced = any(first.time_ms <= at_ms <= second.time_ms for at_ms in self.evidence.rebalances_ms)
        if (
            passing.time_ms > second.time_ms
            or has_rebalanced
            or self._stop_of(passing.instance, self._during(first.time_ms, second.time_ms))
        ):
            return ""
        return (
            f"instance {passing.instance} had committed the input, and was neither restarted nor reassigned, so its consumer "
            "delivered it again, or the application sought back or repeated its write"
        )

    def _instance_of(self, producer: int, before_ns: int) -> int:
        """Returns the instance that used a transactional producer before that moment, or 0."""
        evidence = self.evidence
        if given := re.fullmatch(rf"{GROUP}-(\d+)", evidence.transactional_ids.get(str(producer), "")):
            return int(given[1])
        owners = [c.instance for c in self._commits_by[producer] if evidence.monotonic_ns(c.time_ms) < before_ns]
        return owners[-1] if owners else 0

    def _during(self, from_ms: int, to_ms: int) -> list[Disruption]:
        return self.disruptions.overlapping(self.evidence.monotonic_ns(from_ms), self.evidence.monotonic_ns(to_ms))

    def _while_in_flight(self, finding: Finding) -> list[Disruption]:
        """Returns the disruptions between the write of a lost input and the time by which its output was due."""
        if not finding.commit:
            return self._during(finding.input.time_ms, finding.input.time_ms + self.evidence.settle_s * 1000)
        times = self._commit_times.get(finding.commit.place[:2], [])  # those of later stages are not stored
        following = times[bisect.bisect_right(times, finding.commit.time_ms) :][:1]
        found = self._during(finding.input.time_ms, max([finding.commit.time_ms + SLACK_MS, *following]))
        # A producer buffers its outputs for as long as a network fault lasts.
        return found + [
            later for fault in found if fault.kind.startswith("net.") for later in self.disruptions.overlapping(fault.to_ns, fault.to_ns)
        ]

    @staticmethod
    def _stop_of(instance: int, disruptions: list[Disruption]) -> Disruption | None:
        """Returns the first disruption that stopped this instance. If the instance is not known (0), any instance counts."""
        return next((one for one in disruptions if one.kind in STOPS and one.instances and instance in (0, *one.instances)), None)

    @cached_property
    def _lost_without_faults(self) -> int:
        return len(
            {finding.input.id for finding in self._lost if not (self._while_in_flight(finding) or self._of_loss_at_rebalance(finding))}
        )

    @cached_property
    def _missing(self) -> list[int]:
        """Counts the inputs that lack an output, per destination."""
        lacking = [to for one in self.evidence.visible_inputs for to in self.evidence.lacking(one)]
        return [lacking.count(to) for to in range(len(self.evidence.destinations))]

    @cached_property
    def _by_amount(self) -> dict[int, list[Input]]:
        found = defaultdict(list)
        for one in filter(self.evidence.passed, self.evidence.visible_inputs):
            found[_amount(one)].append(one)
        return found

    @cached_property
    def _commit_times(self) -> dict[tuple[str, int], list[int]]:
        return {of: sorted(commit.time_ms for commit in commits) for of, commits in self.evidence.commits_of.items()}

    @cached_property
    def _commits_by(self) -> dict[int, list[Committed]]:
        found = defaultdict(list)
        for commit in self.evidence.commits:
            found[commit.producer].append(commit)
        return found


def _amount(one: Input) -> int:
    return Fields.of(one.id, 1).amount
