"""The checks of one replicated partition. Their result depends only on the observations, so `ordeal check` can derive it again."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ordeal.defects.finding import Circumstance, Finding
from ordeal.kafka.client import Partition, Roles
from ordeal.situations.outcomes import Violation, require
from ordeal.situations.replication.eligibility import ELR_INSPECTED, Eligibility, Listing
from ordeal.situations.replication.model import PartitionModel
from ordeal.situations.replication.wire import WireModel

COMPARED, ON_WIRE = "replicas-compared", "fetches-inspected"
STEPS_SHOWN = 80
LEAVE_LOG_INTACT = {"unfenced-fetch", "end-offset-regression", "forgotten-topic"}
Batch = tuple[int, int, int, Sequence[tuple[int, str]]]  # base offset, end offset, leader epoch, and each record's offset and key
# The kinds of observation. Each has a method `_on_KIND`, and the situation to which its violations belong.
KINDS = {
    **dict.fromkeys(("roles", "note", "wiped", "appended", "acknowledged", "delivered", "corrupt", "end_offset", "replicas"), COMPARED),
    **dict.fromkeys(("fetch", "response", "acknowledged_on_wire", "isr"), ON_WIRE),
    **dict.fromkeys(("elr", "elr_on_wire", "elr_log_end"), ELR_INSPECTED),
    "changed": COMPARED,
    "log_end": "isr-inspected",
    "listed": "metadata-of-absent-broker",
}


class PartitionChecks:
    def __init__(self, at: Partition, reassigned: bool, report: Callable[[Finding], object], reached: Callable[[str], None]):
        self.reassigned = reassigned
        self.model = PartitionModel(at, reached, lambda: self._now_ns)
        self.wire = WireModel(self.model, reassigned)
        self.eligibility = Eligibility(self.model, self.wire, reached)
        self.violations: set[str] = set()
        self.listing: set[int] = set()  # the brokers that have listed the topic
        self._report, self._now_ns = report, 0

    @property
    def violated(self) -> bool:
        """Whether the model may be wrong, so that further checks would prove nothing."""
        return not self.violations <= LEAVE_LOG_INTACT

    def observe(self, time_ns: int, kind: str, *arguments: Any) -> Any:
        """Reports the first violation of each property, as long as the model that it needs is intact. It then returns None."""
        self._now_ns, situation, model = time_ns, KINDS[kind], self.model
        try:
            return getattr(self, f"_on_{kind}")(*arguments)
        except Violation as violation:
            since, model.since_ns = model.since_ns or time_ns, 0
            if (kind == "replicas" or not self.violated) and violation.property not in self.violations:
                self.violations.add(violation.property)
                before = [(at, step) for at, step in model.steps if at <= since][-STEPS_SHOWN // 2 :]
                steps = dict(before + [(at, step) for at, step in model.steps if at > since][: STEPS_SHOWN // 2])
                facts = (violation.property, str(violation), since, time_ns, situation, violation.circumstance)
                offsets = {str(model.at): violation.offsets}
                self._report(Finding(*facts, offsets, prefix=model.at.topic, steps=[*steps.values()], step_times=[*steps]))
            return None

    def _on_roles(self, leader: int, epoch: int, replicas: Sequence[int], isr: Sequence[int]) -> None:
        self.model.on_roles(Roles(leader, epoch, replicas, isr))

    def _on_note(self, step: str) -> None:
        self.model.note(step)

    def _on_wiped(self, node: int) -> None:
        self.wire.wiped.add(node)

    def _on_appended(self, node: int, epoch: int, offset: int, value: str) -> None:
        self.model.on_appended(node, epoch, offset, value)

    def _on_acknowledged(self, node: int, offset: int, value: str, lowest: int) -> None:
        """`lowest` is the committed end offset before the request, or 0 if the batch may have been written earlier."""
        self.model.on_acknowledged(node, offset, value)
        text = f"n{node} acknowledged a new record at offset {offset} of {self.model.at}, below committed ones"
        require(offset >= lowest, "lost-write", text, Circumstance.RECORD_REPLACED, offset)

    def _on_delivered(self, node: int, position: int, batches: Sequence[Batch]) -> int:
        """Returns the consumer's next position. The topic has no retention, compaction or transactions, so its offsets have no gaps."""
        for base, end, epoch, records in batches:
            require(base <= position, "poll-skip", f"n{node} delivered offset {base} of {self.model.at} in place of {position}")
            for offset, key in records:
                self.model.on_read(node, offset, key, epoch)
            position = max(position, end)
        return position

    def _on_corrupt(self, offset: int) -> None:
        raise Violation("corrupt-value", f"the batch at offset {offset} of {self.model.at} does not match its checksum")

    def _on_changed(self, node: int, offset: int, difference: str) -> None:
        raise Violation("corrupt-value", f"at offset {offset} of {self.model.at}, n{node} delivered {difference}", offset=offset)

    def _on_end_offset(self, node: int, epoch: int, offset: int, sent_ns: int) -> None:
        self.eligibility.on_end_offset(node, offset)
        self.model.on_end_offset(node, epoch, offset, sent_ns)

    def _on_log_end(self, node: int, isr_epoch: int, end: int, epoch: int, sent_ns: int) -> bool:
        return self.model.on_log_end(node, isr_epoch, end, epoch, sent_ns)

    def _on_elr(self, listing: Sequence[Any]) -> None:
        """`listing` has the fields of a Listing, here and below."""
        self.eligibility.on_listed(Listing(*listing))

    def _on_elr_on_wire(self, listing: Sequence[Any]) -> bool:
        return self.eligibility.check_fetches(Listing(*listing))

    def _on_elr_log_end(self, node: int, listing: Sequence[Any], end: int, epoch: int, sent_ns: int) -> bool:
        return self.eligibility.check_log_end(node, Listing(*listing), end, epoch, sent_ns)

    def _on_replicas(self, logs: Sequence[tuple[int, Sequence[Batch]]]) -> None:
        """The replicas are in sync, and the last write was committed before they were read, so none has an uncommitted tail."""
        first: dict[int, tuple[int, str]] = {}
        for node, batches in logs:
            for offset, key in (record for *_, records in batches for record in records):
                other, expected = first.setdefault(offset, (node, key))
                text = f"the in-sync replicas of {self.model.at} differ at offset {offset}: n{other} has {expected}, and n{node} has {key}"
                require(key == expected, "diverged-replicas", text, offset=offset)

    def _on_listed(self, node: int, is_listed: bool) -> None:
        """The topic is not deleted while it is observed. A response without brokers, which clients ignore, is no observation."""
        text = f"n{node} had listed {self.model.at.topic}, and then reported that it does not exist"
        require(is_listed or node not in self.listing, "forgotten-topic", text)
        self.listing |= {node} if is_listed else set()

    def _on_fetch(self, follower: int, row: Mapping[str, int]) -> None:
        self.wire.on_fetch(follower, row)

    def _on_response(self, follower: int, leader: int, row: Mapping[str, int]) -> None:
        self.wire.on_response(follower, leader, row)

    def _on_acknowledged_on_wire(self, leader: int, offset: int) -> None:
        self.wire.on_acknowledged(leader, offset, self._now_ns)

    def _on_isr(self, followers: Sequence[int], since_ns: int) -> None:
        """These followers were in the ISR at some time since then."""
        if violation := self.wire.incomplete(followers, since_ns):
            raise violation
