"""Brings about the state that an injected error reports, before the instance gets the error."""

import time
from collections.abc import Callable, Collection
from dataclasses import replace

from ordeal.app.logs import Logs, Partition
from ordeal.app.running.deleted_inputs import Deletion
from ordeal.app.running.groups import Groups
from ordeal.app.running.sent_timeouts import SentTimeouts
from ordeal.interception.rules import Rule
from ordeal.kafka import batches
from ordeal.kafka.codec import Values
from ordeal.kafka.error_codes import Error
from ordeal.kafka.primitives import to_bytes
from ordeal.situations.outcomes import NotReached

OF_MEMBERS = (Error.UNKNOWN_MEMBER_ID, Error.FENCED_MEMBER_EPOCH, Error.FENCED_INSTANCE_ID, Error.ILLEGAL_GENERATION)
OF_PRODUCERS = (Error.PRODUCER_FENCED, Error.INVALID_PRODUCER_EPOCH, Error.INVALID_PRODUCER_ID_MAPPING)
REJOINING = ("JoinGroup", "SyncGroup")  # their sender is already in a rebalance
FOLLOWED_S, POLL_S = 3, 0.02
HEADER_SIZE = batches.HEAD.size + batches.BODY.size  # of a record batch


class ImpliedStates:
    """The proxy's thread calls its methods, which raise NotReached."""

    def __init__(self, groups: Groups, sent: SentTimeouts, logs: Logs, inputs: Collection[str], topic_name: Callable[[str], str]):
        self._groups, self._sent, self._logs, self._inputs, self._topic_name = groups, sent, logs, inputs, topic_name
        self.deletions: list[Deletion] = []

    def added_to(self, rule: Rule) -> Rule:
        if rule.code in OF_MEMBERS or (rule.code == Error.REBALANCE_IN_PROGRESS and rule.api not in REJOINING):
            return replace(rule, on_match=_reporting(self._remove_member))
        if rule.code in OF_PRODUCERS or (rule.api, rule.code) == ("EndTxn", Error.INVALID_TXN_STATE):
            return replace(rule, on_match=_reporting(self._fence))
        if rule.code == Error.TOPIC_ALREADY_EXISTS:
            return replace(rule, applied=True)
        if rule.code == Error.OFFSET_OUT_OF_RANGE:

            def has_inputs(topic: str, row: Values) -> bool:
                return topic in self._inputs and rule.topic in ("", topic) and len(to_bytes(row["Records"] or "")) >= HEADER_SIZE

            return replace(rule, selects=has_inputs, on_match=_reporting(lambda _, response: self._delete(response or {}, has_inputs)))
        return rule

    def _remove_member(self, request: Values, _: Values | None) -> None:
        for one in request.get("Groups", [request]):
            if member := one.get("MemberId"):
                if not (group := self._groups.describe(one["GroupId"])):
                    raise NotReached("its coordinator was not available")
                self._groups.remove(one["GroupId"], group.protocol, member)

    def _fence(self, request: Values, _: Values | None) -> None:
        name = request.get("TransactionalId") or request.get("V3AndBelowTransactionalId")
        if producer := self._sent.producers.get(name or ""):
            self._groups.abort(str(name), producer.timeout_ms)
        elif name:
            raise NotReached("its producer had not been initialized")

    def _delete(self, response: Values, has_inputs: Callable[[str, Values], bool]) -> None:
        """The first batch of a partition contains the offset that was requested, so the log is made to start after it."""
        ends = {
            (name, row["PartitionIndex"]): _end_of_first_batch(to_bytes(row["Records"]))
            for topic in response["Responses"]
            for name in [self._topic_name(topic.get("Topic") or topic["TopicId"])]
            for row in topic["Partitions"]
            if has_inputs(name, row)
        }
        if not ends:
            raise NotReached("the response had no inputs")
        for of, end in ends.items():
            self._await_copy(of, end)
            self._groups.delete_records(of, end)
            self.deletions.append(Deletion(of, end, time.time_ns() // 10**6))

    def _await_copy(self, of: Partition, end: int) -> None:
        """The checks need the deleted inputs. A transaction marker is not stored, so a later record stands for it."""
        deadline = time.monotonic() + FOLLOWED_S
        while next((one.offset for one in reversed(self._logs.records[of[0]]) if one.batch.partition == of[1]), -1) < end - 1:
            if time.monotonic() > deadline:
                raise NotReached("Ordeal had not read those inputs itself")
            time.sleep(POLL_S)


def _end_of_first_batch(records: bytes) -> int:
    return int(batches.HEAD.unpack_from(records)[0] + batches.BODY.unpack_from(records, batches.HEAD.size)[1] + 1)


def _reporting(bring_about: Callable[[Values, Values | None], None]) -> Callable[[Values, Values | None], str]:
    def on_match(request: Values, response: Values | None) -> str:
        try:
            bring_about(request, response)
        except NotReached as reason:
            return f"a request whose error could not be made true: {reason}"
        return ""

    return on_match
