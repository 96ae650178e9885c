"""The consumers of a share group on one partition, and what their responses imply for each record."""

import time
from collections import Counter

from ordeal.kafka import codec, primitives
from ordeal.kafka.error_codes import Error, first_error
from ordeal.kafka.routing import Coordinator
from ordeal.situations.clients.logs import batch_of, logs, offset_of
from ordeal.situations.cluster import only
from ordeal.situations.episode import Episode
from ordeal.situations.outcomes import NotReached, Overdue, Unsupported, Violation, require
from ordeal.situations.replies import Reply

ACCEPT, RELEASE, REJECT = 1, 2, 3
VERBS = {ACCEPT: "accepts", RELEASE: "releases", REJECT: "rejects"}
LOCK_S = 1
PASSED_OVER_MAX = 4
DELIVERY_LIMIT = 5  # the brokers' default
UNKNOWN_SWEEP_S = 10  # a broker may look for expired locks only now and then


class ShareGroup:
    def __init__(self, episode: Episode):
        episode.cluster.need("ShareFetch")
        if not episode.cluster.features.get("share.version"):
            raise Unsupported("share groups are not enabled")
        episode.configure_group({"share.auto.offset.reset": "earliest", "share.record.lock.duration.ms": 1000 * LOCK_S}).ok()
        (self.log,) = logs(episode, settings={})  # a broker that knows the new topic also knows the settings
        self.episode, self.coordinator = episode, Coordinator(episode.name)
        self.unsettled = {self.log.start}  # no consumer has tried to accept or reject these
        self.settled: dict[int, int] = {}  # the broker that confirmed it, by offset
        self.deliveries: Counter[int] = Counter()  # the highest delivery count of each record
        self.lost_fetches = 0  # each may have been a delivery

    def write(self) -> None:
        entries = self.log.new_entries()
        first = offset_of(self.log.produce(batch_of(entries)))
        self.unsettled.update(range(first, first + len(entries)))

    def read_state(self, leader_epoch: int) -> tuple[int, codec.Values]:
        """Repeats the request with which a leader loads the partition. Returns the coordinator, and the state as a leader writes it."""
        for node in self.episode.cluster.nodes:
            if not first_error(response := self._call_as_leader(node, "ReadShareGroupState", {"LeaderEpoch": leader_epoch})):
                self.episode.note(f"n{node} returned the share state to leader epoch {leader_epoch}")
                state = only(response, "Results", "Partitions")
                fields = {"LeaderEpoch": leader_epoch, "StartOffset": max(0, state["StartOffset"])}
                return node, fields | {name: state[name] for name in ("StateEpoch", "StateBatches")}
        raise NotReached("no coordinator returned the share state")

    def write_state(self, node: int, state: codec.Values) -> Reply:
        response = self._call_as_leader(node, "WriteShareGroupState", state)
        what = "a late write of the start offset {StartOffset} in leader epoch {LeaderEpoch}".format(**state)
        self.episode.note(str(reply := Reply(what, node, first_error(response), response, False)))
        return reply

    def _call_as_leader(self, node: int, api: str, fields: codec.Values) -> codec.Values:
        cluster, at = self.episode.cluster, self.log.at
        topics = [{"TopicId": cluster.topic_ids[at.topic], "Partitions": [{"Partition": at.number, **fields}]}]
        return cluster.call(node, api, {"GroupId": self.coordinator.key, "Topics": topics}, version=0, port=cluster.replication_port)

    def drain(self) -> None:
        """Requires that a new consumer gets every record that has deliveries left.

        A failover would make a forgotten record available again, so this does not wait for a calm cluster: when all locks are long
        over, the leader must not keep delivering and settling newer records.
        """
        consumer, time_scale = ShareConsumer(self, "last"), self.episode.cluster.time_scale
        grace_s = time_scale if self.episode.cluster.has_short_timers else UNKNOWN_SWEEP_S
        owed, passed_over, since, lost_fetches = set(self.unsettled), 0, time.monotonic(), self.lost_fetches

        def is_drained() -> bool:
            nonlocal passed_over, since, lost_fetches
            if locks_are_over := time.monotonic() - since > LOCK_S + grace_s:
                self.write()
            acquired = consumer.fetch(100)
            if acquired and consumer.acknowledge(acquired, ACCEPT) and locks_are_over:
                passed_over += min(acquired) > max(owed, default=-1)  # a retried write may have left older records that are not owed
            if lost_fetches != self.lost_fetches or not owed.isdisjoint(acquired):
                passed_over, since, lost_fetches = 0, time.monotonic(), self.lost_fetches
            waiting = sorted(one for one in owed & self.unsettled if self.deliveries[one] + self.lost_fetches < DELIVERY_LIMIT)
            text = f"{self.log.at} delivers newer records, but not the unsettled offsets {waiting}"
            require(not waiting or passed_over < PASSED_OVER_MAX, "forgotten-record", text)
            return not waiting

        self.episode.until(is_drained, Violation("stalled", f"{self.log.at} delivers no records to its share group"))


class ShareConsumer:
    def __init__(self, group: ShareGroup, name: str):
        self._group, self._name, self._episode = group, name, group.episode
        self._identity = {"GroupId": group.coordinator.key, "MemberId": primitives.of_id(group.episode.random.randbytes(16))}
        self._member_epoch = self._session_epoch = 0
        self._episode.until(self._has_assignment, Overdue("a share consumer got no assignment"))

    def _has_assignment(self) -> bool:
        request = {**self._identity, "MemberEpoch": self._member_epoch, "SubscribedTopicNames": [self._group.log.at.topic]}
        response = self._episode.call(self._group.coordinator, "ShareGroupHeartbeat", request, f"consumer {self._name} joins").ok()
        self._member_epoch = response["MemberEpoch"]
        return bool(response["Assignment"] and response["Assignment"]["TopicPartitions"])

    def _call(self, api: str, what: str, acknowledgements: list[dict[str, object]], **fields: object) -> Reply:
        at, cluster = self._group.log.at, self._episode.cluster
        partitions = [{"PartitionIndex": at.number, "AcknowledgementBatches": acknowledgements}]
        topics = [{"TopicId": cluster.topic_ids[at.topic], "Partitions": partitions}]
        request = {**self._identity, "ShareSessionEpoch": self._session_epoch, "Topics": topics, **fields}
        reply = self._episode.call(at, api, request, f"consumer {self._name} {what}", attempts=1)
        self._session_epoch = 0 if reply.body["ErrorCode"] else self._session_epoch + 1
        return reply

    def fetch(self, limit: int, wait_ms: int = 100) -> list[int]:
        """Returns the offsets that were acquired."""
        group = self._group
        settled = dict(group.settled)
        reply = self._call("ShareFetch", "fetches", [], MaxWaitMs=wait_ms, MinBytes=1, MaxRecords=limit, BatchSize=limit)
        ranges = [one for topic in reply.body.get("Responses", ()) for row in topic["Partitions"] for one in row["AcquiredRecords"]]
        counts = {offset: one["DeliveryCount"] for one in ranges for offset in range(one["FirstOffset"], one["LastOffset"] + 1)}
        group.lost_fetches += reply.error == Error.NETWORK_EXCEPTION
        group.deliveries |= Counter(counts)
        if counts:
            self._episode.note(f"consumer {self._name} has acquired these offsets, with their delivery counts: {counts}")
        for offset, count in counts.items():
            require(count <= DELIVERY_LIMIT, "delivery-limit", f"offset {offset} of {group.log.at} has the delivery count {count}")
            # A deposed leader may deliver a record that its successor has settled, but it cannot settle it again.
            repeated = offset in settled and (settled[offset] == reply.node or self._settles_at(reply.node, offset))
            require(not repeated, "delivered-after-ack", f"offset {offset} of {group.log.at} was delivered after it had been settled")
        return [offset for offset in counts if offset not in settled]

    def _settles_at(self, node: int, offset: int) -> bool:
        return self.acknowledge([offset], ACCEPT) and self._group.settled[offset] == node

    def acknowledge(self, offsets: list[int], kind: int) -> bool:
        if not self._session_epoch:
            return False
        if kind != RELEASE:
            self._group.unsettled.difference_update(offsets)
        rows: list[dict[str, object]] = [{"FirstOffset": one, "LastOffset": one, "AcknowledgeTypes": [kind]} for one in sorted(offsets)]
        reply = self._call("ShareAcknowledge", f"{VERBS[kind]} {sorted(offsets)}", rows)
        if kind != RELEASE and not reply.error:
            self._group.settled.update(dict.fromkeys(offsets, reply.node))
        return not reply.error
