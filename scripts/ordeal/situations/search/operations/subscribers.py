"""The members of groups whose coordinator computes the assignment. As clients do, they send a field only when it has changed."""

import copy
import time
from typing import ClassVar

from ordeal.kafka import codec
from ordeal.situations.clients.groups import SESSION_MS, ClassicMember, Group
from ordeal.situations.outcomes import NotReached
from ordeal.situations.search.operations.groups import member_id

Task = tuple[str, int]  # the id of a topic or of a subtopology, and a partition
SILENCE_MAX_S = 55  # below the session timeout of PROMPT_GROUP
LEAVING = -1  # as a member epoch


class Subscriber:
    API: ClassVar[str]

    def __init__(self, group: Group, name: str, **fields: object):
        self.name, self.id, self.epoch = name, member_id(name), 0
        self.topics: set[str] = set()  # that it subscribes to, whether they exist or not
        self.owned: frozenset[Task] = frozenset()  # it gives up a partition at once
        self.reported: frozenset[Task] = frozenset()  # to the coordinator, as owned
        self.unsent: codec.Values = fields
        self._group, self._last_heartbeat = group, time.monotonic()

    def heartbeat(self) -> None:
        if time.monotonic() - self._last_heartbeat > SILENCE_MAX_S:
            raise NotReached("a member's session may have expired")
        self._last_heartbeat = time.monotonic()
        fields = {"MemberId": self.id, "MemberEpoch": self.epoch, **self.unsent}
        response = self._group.call(self.API, f"member {self.name} sends a heartbeat", fields).ok()
        self.epoch, self.reported, self.unsent = response["MemberEpoch"], self.owned, {}
        self._take(response)

    def _take(self, response: codec.Values) -> None:
        if response["Assignment"] is not None:
            self.owned = _tasks(response["Assignment"]["TopicPartitions"], "TopicId")

    def leave(self) -> None:
        self._group.call(self.API, f"member {self.name} leaves", {"MemberId": self.id, "MemberEpoch": LEAVING}).ok()


class ShareSubscriber(Subscriber):
    API = "ShareGroupHeartbeat"


class ConsumerSubscriber(Subscriber):
    API = "ConsumerGroupHeartbeat"

    def _take(self, response: codec.Values) -> None:
        super()._take(response)
        if response["Assignment"] is not None:
            self.unsent["TopicPartitions"] = response["Assignment"]["TopicPartitions"]


class StreamsSubscriber(Subscriber):
    API = "StreamsGroupHeartbeat"
    TASK_LISTS = ("ActiveTasks", "StandbyTasks", "WarmupTasks")
    standby: frozenset[Task] = frozenset()

    def _take(self, response: codec.Values) -> None:
        if response["ActiveTasks"] is not None:
            self.owned, self.standby = (_tasks(response[name], "SubtopologyId") for name in self.TASK_LISTS[:2])
            self.unsent |= {name: copy.deepcopy(response[name]) for name in self.TASK_LISTS}


class ClassicSubscriber(Subscriber):
    """It subscribes to the group's topic. While it is the only member, the group has the classic protocol."""

    def __init__(self, group: Group, name: str):
        super().__init__(group, name)
        self.topics, self._member = {group.topic}, ClassicMember(group, name)
        self._member.rebalance_ms = SESSION_MS  # it learns of a rebalance only with its next heartbeat

    def heartbeat(self) -> None:
        topic_id = self._group.episode.cluster.topic_ids[self._group.topic]
        self.owned = frozenset((topic_id, number) for number in self._member.poll())
        self.id, self.epoch = self._member.id, self._member.epoch

    def leave(self) -> None:
        self._member.leave()


def _tasks(rows: list[codec.Values] | None, key: str) -> frozenset[Task]:
    return frozenset((row[key], number) for row in rows or () for number in row["Partitions"])
