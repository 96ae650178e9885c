"""One run of a generated case. It records each response, or compares it with that of an earlier run.

Both runs share a bug that needs no disturbance. So the first is compared with a prediction, where the operations have one.
"""

import contextlib
import re
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

from ordeal.defects.finding import Circumstance
from ordeal.kafka import codec, differences, schema
from ordeal.kafka.admin import COORDINATOR_TOPICS
from ordeal.kafka.client import Partition
from ordeal.kafka.error_codes import RETRIABLE, Error, name_of
from ordeal.kafka.roles import Roles
from ordeal.kafka.routing import Destination
from ordeal.situations.choices import Choices
from ordeal.situations.clients.logs import FILLER
from ordeal.situations.cluster import Cluster
from ordeal.situations.episode import Episode
from ordeal.situations.outcomes import NotReached, Overdue
from ordeal.situations.replies import Exchange, Reply
from ordeal.situations.session import STALL_S

View = dict[str, Any]  # a response without anything that may differ between two runs
SETTLE_S = 3  # for an effect to become visible, or for a new leader or a late broker to return the expected response to a read
EVENTUAL_FACTOR = 3  # of that time, for what a coordinator does in the background
READS = ("Describe", "ListOffsets", "OffsetFetch", "Metadata", "ConsumerGroupDescribe")  # prefixes of the APIs that change nothing
# A second attempt of these has another effect or response than the first.
NOT_IDEMPOTENT = ("InitProducerId", "JoinGroup", "LeaveGroup", "DeleteGroups", "ConsumerGroupHeartbeat", "CreatePartitions",
                  "DeleteAcls", "AlterUserScramCredentials", "ShareFetch", "ShareAcknowledge", "ShareGroupHeartbeat",
                  "StreamsGroupHeartbeat", "DeleteTopics")  # fmt: skip
WITHOUT_EFFECT = {Error.COORDINATOR_LOAD_IN_PROGRESS, Error.CONCURRENT_TRANSACTIONS, Error.UNKNOWN_TOPIC_OR_PARTITION}
# These say where a request went, or depend on the number of elections.
IGNORED = {"ThrottleTimeMs", "ErrorMessage", "RecordErrors", "CurrentLeader", "NodeEndpoints", "LeaderEpoch", "TopicId", "ClientHost",
           "LogStartOffset", "LogAppendTimeMs", "Brokers", "ControllerId", "LeaderId", "ReplicaNodes", "IsrNodes",
           "OfflineReplicas"}  # fmt: skip
NAMES_OF_TOPIC = {"Produce": "Name", "OffsetCommit": "Name", "OffsetFetch": "Name"}  # later versions have an id in its place
DELETION_BY_ID = 6  # a version of DeleteTopics
OFFSETS = {"BaseOffset", "Offset", "LowWatermark"}
# Which of these rejects a stale producer depends on the request's version, and on whether the leader or the coordinator notices first.
STALE_PRODUCER = {Error.INVALID_PRODUCER_EPOCH, Error.PRODUCER_FENCED, Error.INVALID_TXN_STATE, Error.TRANSACTION_ABORTABLE}


@dataclass(eq=False)
class Difference(Exception):
    """The first field in which a run's responses differ from the expected ones."""

    api: str
    what: str  # describes the request
    field: str
    expected: Any
    found: Any
    circumstance: str = Circumstance.NONE
    rule: str = ""  # if the operation knows which one is broken

    def place(self) -> tuple[str, str]:
        """It stays the same when other requests are removed from the case."""
        return self.api, re.sub(r"\[.*?]|\d+", "", self.field)


class Run(Episode):
    def __init__(self, cluster: Cluster, name: str, transaction_version: int, shape: Choices, expected: Sequence[View] | None):
        super().__init__(cluster, name, 0, transaction_version=transaction_version, shape=shape)
        self.views: list[View] = []
        self.lines: list[str | Exchange] = []  # the requests and disturbances that a report shows
        self.is_ambiguous = False  # a request may have taken effect twice
        self.mismatch_timeout_s: float = SETTLE_S * cluster.time_scale
        self.positions: dict[Partition, Callable[[int], int]] = {}  # they translate offsets, which markers and fillers shift
        self._expected = expected
        self._compares = self._is_shown = True
        self._roles = Roles({name: "$me"}, dict(cluster.brokers))

    @property
    def is_compared(self) -> bool:
        return self._expected is not None

    def expected_so_far(self) -> list[View]:
        return list((self._expected or [])[: len(self.views) + 1])

    @contextlib.contextmanager
    def uncompared(self, is_shown: bool = False) -> Iterator[None]:
        before = self._compares, self._is_shown
        self._compares, self._is_shown = False, is_shown
        try:
            yield
        finally:
            self._compares, self._is_shown = before

    def note(self, step: str | Exchange) -> None:
        super().note(step)
        if isinstance(step, str):
            self.lines.append(step)

    def call(self, to: Destination, api: str, request: codec.Values, what: str, version: int | None = None, attempts: int = 0) -> Reply:
        replies = []

        def send() -> Reply:
            replies.append(reply := super(Run, self).call(to, api, request, what, version, attempts))
            if reply.earlier_errors - WITHOUT_EFFECT and not _is_idempotent(api, request):
                self.is_ambiguous = True
            if self._is_shown:
                self.lines.append(self.steps[-1])
            return reply

        def view() -> View:
            if (reply := send()).error in RETRIABLE - {Error.UNSTABLE_OFFSET_COMMIT}:
                raise NotReached(str(reply))
            return self._view_of(api, reply.body, self.positions.get(to, int) if isinstance(to, Partition) else int)

        if not self._compares:
            return send()
        self._compare(api, what, view, api.startswith(READS), None, has_optional_fields=True)
        return replies[-1]

    def compare(self, api: str, what: str, observe: Callable[[], View], waits: int = 1, predicted: View | None = None) -> View:
        """Compares what several requests return together. A mismatch may last for this number of `waits` for a late broker."""
        with self.uncompared(is_shown=True):
            return self._compare(api, what, observe, waits, predicted, has_optional_fields=False)

    def expect(self, api: str, what: str, predicted: View, found: View, rule: str = "") -> None:
        for field in differences.compared("", predicted, found):
            raise Difference(api, what, *field, rule=rule)

    def _compare(
        self, api: str, what: str, observe: Callable[[], View], waits: int, predicted: View | None, has_optional_fields: bool
    ) -> View:
        if self._expected is not None and len(self.views) == len(self._expected):
            raise NotReached("the runs have sent different requests")
        expected = predicted if self._expected is None else self._expected[len(self.views)]
        view: View = {}
        found: list[Difference] = []
        shown = len(self.lines)

        def agrees() -> bool:
            nonlocal view, found
            del self.lines[shown:]
            view = observe()
            if expected is not None:
                fields = differences.compared("", expected, view)
                found = [Difference(api, what, *one) for one in fields if not (has_optional_fields and _is_of_other_version(*one))]
            return not found

        if not (self.soon(agrees, waits * self.mismatch_timeout_s) if waits else agrees()):
            raise min(found, key=lambda one: "ErrorCode" not in one.field)
        self.views.append(view)
        return view

    def soon(self, holds: Callable[[], object], timeout_s: float = 0, progress: Callable[[], int] = int) -> bool:
        """Whether the condition comes to hold in time. Progress restarts the timeout, as does a broker's failure or return."""
        cluster, pause_s, timeout_s = self.cluster, 0.01, timeout_s or SETTLE_S * self.cluster.time_scale

        def state() -> tuple[int, int, int]:
            return progress(), cluster.faults.begun, cluster.faults.ended

        deadline, before = cluster.pace.now() + timeout_s, state()
        while not holds():
            if state() != before:
                deadline, before, pause_s = cluster.pace.now() + timeout_s, state(), 0.001
            elif cluster.pace.now() > deadline:
                return False
            self.sleep(pause_s)
            pause_s = min(2 * pause_s, 0.25)
        return True

    def until[Result](
        self,
        done: Callable[[], Result | None],
        stalled: Exception,
        progress: Callable[[], int] = int,
        is_explained: Callable[[], bool] = bool,
    ) -> Result:
        """No fault is active but the restarts of the runs, so a stall need not outlast the trial to count."""
        results: list[Result] = []

        def is_done() -> bool:
            results.extend(filter(None, [done()]))
            return bool(results)

        if not self.soon(is_done, STALL_S * self.cluster.time_scale, progress):
            raise stalled
        return results[0]

    def delete_topic(self, name: str, by_id: bool = False) -> None:
        """Returns when no broker that is present lists the topic."""
        cluster = self.cluster
        with self.uncompared(is_shown=True):
            request = {"Topics": [{"Name": None, "TopicId": cluster.topic_ids[name]}]} if by_id else {"TopicNames": [name]}
            timeout = {"TimeoutMs": 5000 * cluster.time_scale}
            self.call(None, "DeleteTopics", request | timeout, f"delete {name}", DELETION_BY_ID if by_id else None, attempts=1).ok()
        self.until(lambda: {cluster.lists(node, name) for node in cluster.present()} == {False}, Overdue(f"{name} is still listed"))
        cluster.forget_topic(name)
        self.created_topics.remove(name)

    def pause(self, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while (left_s := deadline - time.monotonic()) > 0:
            self.sleep(min(left_s, 0.1))

    def _view_of(self, api: str, response: codec.Values, position: Callable[[int], int]) -> View:
        def cleaned(value: Any, name: str = "") -> Any:
            if isinstance(value, list):
                has_labels = any(isinstance(one, dict) and not one.keys().isdisjoint(differences.LABELS) for one in value)
                return list(map(cleaned, value)) if has_labels else sorted(map(cleaned, value), key=repr)
            if isinstance(value, dict):
                if value.get("Topic") in COORDINATOR_TOPICS:  # the partition depends on the group's name
                    value = {"Topic": value["Topic"]}
                if error := value.get("ErrorCode"):  # the other fields are then undefined
                    labels = {key: value[key] for key in differences.LABELS if key in value and key not in ("ProducerId", "BaseOffset")}
                    value = labels | {"ErrorCode": error}
                return {key: cleaned(one, key) for key, one in value.items() if key not in IGNORED and key != NAMES_OF_TOPIC.get(api)}
            if name.endswith("ErrorCode") and value:
                return name_of(Error.PRODUCER_FENCED if value in STALE_PRODUCER else value)
            if name == "ProducerId" and value >= 0:
                return value + 1  # Roles takes 0 for no id
            return position(value) if name in OFFSETS and value >= 0 else value

        return self._roles.response(schema.find(api).response, cleaned(response))


def _is_idempotent(api: str, request: codec.Values) -> bool:
    if api == "Produce":
        batch = request["TopicData"][0]["PartitionData"][0]["Records"]
        return "ProducerId" in batch or batch["Records"][0]["Key"] == FILLER
    if api == "InitProducerId":
        return not request["TransactionalId"]
    return api not in NOT_IDEMPOTENT


def _is_of_other_version(field: str, expected: Any, found: Any) -> bool:
    """Whether only one version of the response has the field. An element of a list is never optional."""
    return differences.ABSENT in (expected, found) and not field.endswith("]")
