"""Random writes, elections and reassignments on many partitions at once. They have every order of replicas, so that one fault meets a
broker in every role. The methods that return a delay are each called repeatedly, by a thread of their own.
"""

import concurrent.futures
import contextlib
import functools
import itertools
import random
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, Literal

from ordeal.defects.finding import Finding
from ordeal.kafka.client import LATEST, Partition
from ordeal.kafka.error_codes import Error, first_error, name_of
from ordeal.situations import choices
from ordeal.situations.clients.logs import FOLLOWER_FETCH, Batch, keys_of
from ordeal.situations.clients.producers import Producer
from ordeal.situations.episode import Episode
from ordeal.situations.journal import Journal
from ordeal.situations.outcomes import NotReached, Violation
from ordeal.situations.replication import checks, observations
from ordeal.situations.replication.checks import ON_WIRE, PartitionChecks
from ordeal.situations.replication.contents import Contents
from ordeal.situations.replication.eligibility import ELR_INSPECTED
from ordeal.tail import Tail
from ordeal.testbed.nemesis import Nemesis

PARTITIONS, REASSIGNED_FROM, IDLE_FROM = 21, 12, 18
TICK_S = 0.06
WRITERS = 3  # per broker, with acks=all; a connection is blocked until its write is acknowledged
CONSUMER = -1  # as a replica id
DEBUGGING_REPLICA = -2  # reads any replica of an older broker, and gets its log end from ListOffsets
WRITE_TIMEOUT_MS = 500  # of the random writes, which must not wait for a partition without its minimum ISR
OF_FETCH = ("t", "epoch", "offset", "last_epoch", "connection", "high_watermark")  # the fields that the checks use
# Probabilities per tick. Elections come in bursts, and a replica that has just joined the ISR is the most likely to lack records.
BURST_RATE, JOINED_S, ELECTED_S = 0.25, 4 * TICK_S, 5 * TICK_S
REASSIGNMENT_RATE = 0.08  # per partition; most reassignments end before the next one
EPISODE_ELECTION_RATE = 0.3  # of one partition that an episode is using
FOLLOWER_READ_SHARE = 0.3  # of the partitions in a fetch that the broker does not lead


class Subject(PartitionChecks):
    """A partition, with the state of the clients that use it."""

    def __init__(self, at: Partition, reassigned: bool, report: Callable[[Finding], object], reached: Callable[[str], None], rate: float):
        super().__init__(at, reassigned, report, reached)
        self.election_rate = rate  # per tick
        self.idle = at.number >= IDLE_FROM  # it gets no random elections, and only a rare write
        self.positions: Counter[int] = Counter()  # of the consumer on each replica
        self.unacknowledged: tuple[Batch, int] | None = None  # the idempotent producer's batch, and the broker that got it first
        self.sequence = 0
        self.sending = threading.Lock()
        self.elected_at = 0.0


class Walk:
    def __init__(self, episode: Episode, journal: Journal):
        self.steady = True  # no leader or replica is moved
        self.has_moved = False  # a round of faults has begun
        self.random_leaders: Literal["none", "present", "any"] = "present"  # an absent broker may still be in sync
        self.suspicions: Counter[bool] = Counter()  # of an incomplete ISR, by whether an ISR of a known age could be read
        self.has_seen_elr = False  # that has a member
        self._chosen_leaders: tuple[int, ...] = ()
        self._fetches: Tail | None = None
        self._sees_fetches = False
        self.episode, self._cluster, self._journal = episode, episode.cluster, journal
        self._topic, self._random = episode.name, episode.random
        self._lock = threading.RLock()
        self._seen: set[tuple[str, int]] = set()
        orders = list(itertools.permutations(self._cluster.nodes, min(3, len(self._cluster.nodes))))
        orders = list(itertools.islice(itertools.cycle(self._random.sample(orders, len(orders))), PARTITIONS))
        episode.create_topic(orders, {"segment.ms": 5000})
        self._producer = Producer(episode)
        self.subjects = [self._subject(number) for number in range(PARTITIONS)]
        self._contents = Contents(self._random.getrandbits(64), choices.shapes_for(episode.cluster)[choices.CODEC])
        self._observations = observations.Writer(journal.run, self._topic, [subject.reassigned for subject in self.subjects])

    def _subject(self, number: int) -> Subject:
        report, reached = functools.partial(self._journal.record_violation, is_derived=True), functools.partial(self.reach, number)
        reassigned = number >= REASSIGNED_FROM and self._cluster.reassigns
        return Subject(Partition(self._topic, number), reassigned, report, reached, self._random.choice((0.04, 0.1)))

    @property
    def lists_elr(self) -> bool:
        return self._cluster.has_metadata_log and self._cluster.version("DescribeTopicPartitions") >= 0

    def close(self) -> None:
        """Nothing may be observed afterwards."""
        self._observations.close()

    def tap_fetches(self, nemesis: Nemesis, file: Path) -> None:
        """It must precede the first write."""
        file.parent.mkdir(exist_ok=True)
        nemesis.call("fetches.tap", topic=self._topic, topic_id=self._cluster.topic_ids[self._topic], file=str(file))
        self.episode.until(file.exists, NotReached("the proxy does not record fetches"))
        self._fetches = Tail(file)

    def end_tap(self) -> None:
        """It must precede the tap of another topic, because further acknowledgements would lack their fetches."""
        with self._lock:
            self._fetches, self._sees_fetches = None, False

    def read_fetches(self) -> bool:
        """Checks the messages that were recorded up to now. Returns whether they show how the brokers replicate."""
        with self._lock:
            for row in self._fetches.read() if self._fetches else ():
                if row["event"] == "undecoded" or not 0 <= row["partition"] < PARTITIONS:
                    self._journal.record_missed(ON_WIRE, f"a fetch could not be decoded: {row.get('error', 'its partition is unknown')}")
                    self.end_tap()
                    break
                self._sees_fetches, follower, leader = True, int(row["follower"][1:]), int(row["leader"][1:])
                nodes = (follower,) if row["event"] == "fetch" else (follower, leader)
                self.observe(self.subjects[row["partition"]], row["event"], *nodes, {name: row[name] for name in OF_FETCH if name in row})
            return self._sees_fetches

    def reach(self, partition: int, situation: str) -> None:
        if (situation, partition) not in self._seen and len(self._cluster.nodes) > 1:  # a single broker that loses data resembles some
            self._seen.add((situation, partition))
            self._journal.record_reached(situation)

    def observe(self, subject: Subject, kind: str, *arguments: object) -> Any:
        """Stores an observation and checks it. Nothing else may change a partition's model."""
        with self._lock:
            self._observations.record(now_ns := time.monotonic_ns(), subject.model.at.number, kind, arguments)
            return subject.observe(now_ns, kind, *arguments)

    def suspects(self, followers: Mapping[int, set[int]]) -> list[Subject]:
        """Returns the partitions in which one of these followers has not fetched a committed record."""
        with self._lock:
            subjects = [self.subjects[number] for number in followers if not self.subjects[number].violated]
            return [one for one in subjects if one.wire.incomplete(followers[one.model.at.number], time.monotonic_ns())]

    def refresh(self) -> None:
        found = self._cluster.partitions(self._topic)
        with self._lock:
            for subject in self.subjects:
                if (roles := found.get(subject.model.at.number, subject.model.roles)) != subject.model.roles and roles.leader >= 0:
                    self.observe(subject, "roles", *roles)

    def has_evicted(self, node: int) -> bool:
        """Whether the broker has left every ISR that has another member."""
        return all(node not in roles.isr or len(roles.isr) == 1 for roles in self._cluster.partitions(self._topic).values())

    def under_replicated(self) -> int:
        found = self._cluster.partitions(self._topic)
        awaited = (roles for number, roles in found.items() if not (self.subjects[number].reassigned or self.subjects[number].violated))
        return sum(set(roles.isr) != set(roles.replicas) for roles in awaited)

    def note_missed_epochs(self, node: int) -> None:
        for number, stale in self._cluster.metadata(node, self._topic).items():
            if node in stale.replicas and 0 <= stale.epoch <= self.subjects[number].model.roles.epoch - 2:
                self.reach(number, "missed-epochs")

    @contextlib.contextmanager
    def moving(self) -> Iterator[None]:
        self.steady, self.has_moved = False, True
        try:
            yield
        finally:
            self.steady, self._chosen_leaders, self.random_leaders = True, (), "present"

    def choose_leaders(self, *nodes: int) -> None:
        """Until the round ends, these nodes share the partitions that are never reassigned. Without nodes, elections are random."""
        self._chosen_leaders = nodes

    def elect(self) -> float:
        self.refresh()
        if self.steady or self.random_leaders == "none" or not self._cluster.elects:
            return 2 * TICK_S
        leaders, replicas, now = {}, {}, time.monotonic()
        excluded = () if self.random_leaders == "any" else self._cluster.absent
        for subject in self.subjects:
            model, roles = subject.model, subject.model.roles
            followers = [node for node in roles.isr if node != roles.leader and node not in excluded]
            joiners = [node for node in followers if now - model.joined.get(node, 0) < JOINED_S]
            rate = BURST_RATE if joiners or now - subject.elected_at < ELECTED_S else subject.election_rate
            if (chosen := self._chosen_leaders) and not subject.reassigned:
                if (node := chosen[model.at.number % len(chosen)]) in followers:
                    leaders[model.at] = node
            elif followers and not subject.idle and self._random.random() < rate:
                leaders[model.at], subject.elected_at = self._random.choice(joiners or followers), now
            elif subject.reassigned and len(self._cluster.nodes) > 2 and self._random.random() < REASSIGNMENT_RATE:
                others = [node for node in self._cluster.nodes if node not in roles.replicas]
                grown = [*roles.replicas, *self._random.sample(others, min(1, len(others)))]
                replicas[model.at] = self._random.sample(roles.replicas, 2) if len(roles.replicas) > 2 else grown
                self.observe(subject, "note", f"a reassignment to {replicas[model.at]} is requested")
        in_use = sorted(set().union(*self._cluster.activity.in_use.copy().values()))
        if in_use and self._random.random() < EPISODE_ELECTION_RATE:
            at = self._random.choice(in_use)
            leaders[at] = self._random.choice(self._cluster.roles(at, refresh=False).isr or self._cluster.nodes)
        if replicas:
            self._cluster.reassign(replicas)
        if leaders:
            self._cluster.elect(leaders)
            self.episode.sleep(TICK_S / 3)
            self.refresh()
        return TICK_S / 2 * self._cluster.time_scale

    def write(self, node: int, acks: int) -> float:
        """An absent broker gets writes for every partition, because it may not know that it was deposed."""
        led = [one for one in self.subjects if one.model.roles.leader == node or node in self._cluster.absent]
        with contextlib.ExitStack() as locks:
            sent = {}
            for subject in (one for one in led if random.random() < (0.02 if one.idle else 0.4) and not one.violated):
                sent[subject] = self._contents.next_batch()
                if acks == -1 and subject.model.roles.leader == node and subject.sending.acquire(blocking=False):
                    locks.callback(subject.sending.release)
                    header = {"ProducerId": self._producer.id, "ProducerEpoch": self._producer.epoch, "BaseSequence": subject.sequence}
                    subject.unacknowledged = subject.unacknowledged or (sent[subject] | header, node)
                    sent[subject] = subject.unacknowledged[0]
            if sent:
                self._produce(node, acks, sent, self._timeout_ms())
        return (
            TICK_S * self._cluster.time_scale * (1.5 if acks == 1 else 1.5 * WRITERS) * (4 if self.steady else 1) * random.uniform(0.5, 1.5)
        )

    def write_to_each(self) -> set[Subject]:
        """Returns the partitions that have acknowledged a new record, as soon as all without a violation have.

        Each attempt has a longer timeout, so only a cluster that makes no progress at all is stalled.
        """
        written: set[Subject] = set()
        attempts = itertools.count()

        def is_written() -> bool:
            self.refresh()
            led: dict[int, dict[Subject, Batch]] = {}
            for subject in set(self.subjects) - written:
                led.setdefault(subject.model.roles.leader, {})[subject] = self._contents.next_batch()
            produce = functools.partial(self._produce, acks=-1, timeout_ms=self._timeout_ms(next(attempts)))
            requests = [self.episode.in_background(functools.partial(produce, node, sent=sent)) for node, sent in led.items()]
            concurrent.futures.wait(requests)  # so that none outlives the walk
            written.update(*(request.result() for request in requests))
            return all(subject in written or subject.violated for subject in self.subjects)

        stalled = Violation("stalled", f"{self._topic} acknowledges no write although the cluster is healthy")
        self.episode.until(is_written, stalled, progress=written.__len__)
        return written

    def _timeout_ms(self, timeouts: int = 0) -> int:
        return self._cluster.timeout_ms(WRITE_TIMEOUT_MS * self._cluster.time_scale, timeouts)

    def _produce(self, node: int, acks: int, sent: Mapping[Subject, Batch], timeout_ms: int) -> set[Subject]:
        """Returns the partitions that have acknowledged their batch."""
        epochs, ends = {one: one.model.roles.epoch for one in sent}, {one: one.model.end for one in sent}
        partitions = [{"Index": subject.model.at.number, "Records": batch} for subject, batch in sent.items()]
        request = {"Acks": acks, "TimeoutMs": timeout_ms, "TopicData": [{"Name": self._topic, "PartitionData": partitions}]}
        acknowledged = set()
        response = self._cluster.call(node, "Produce", request)
        if error := first_error(response):
            self.episode.note(f"n{node} returned {name_of(error)} to a write")
        on_wire = acks == -1 and self.read_fetches()
        for topic in response.get("Responses", ()):
            for row in topic["PartitionResponses"]:
                subject, offset = self.subjects[row["Index"]], row["BaseOffset"]
                if row["ErrorCode"] == Error.NOT_ENOUGH_REPLICAS:
                    self.reach(row["Index"], "below-minimum-isr")
                if row["ErrorCode"]:
                    continue
                acknowledged.add(subject)
                keys = keys_of(sent[subject])
                if subject.unacknowledged and subject.unacknowledged[0] is sent[subject]:
                    if subject.unacknowledged[1] != node and offset < ends[subject]:
                        self.reach(row["Index"], "retry-of-uncommitted-batch")
                    subject.unacknowledged, subject.sequence = None, subject.sequence + len(keys)
                for at, key in enumerate(keys, offset):
                    if acks == 1:
                        self.observe(subject, "appended", node, -1 if node in self._cluster.absent else epochs[subject], at, key)
                    else:
                        self.observe(subject, "acknowledged", node, at, key, 0 if "ProducerId" in sent[subject] else ends[subject])
                if on_wire:
                    self.observe(subject, "acknowledged_on_wire", node, offset + len(keys) - 1)
        return acknowledged

    def read(self, node: int) -> float:
        any_replica = self._cluster.version("Fetch") >= FOLLOWER_FETCH
        led = [subject for subject in self.subjects if subject.model.roles.leader == node]
        again = random.choice(self.subjects)  # a replica may have changed what it has delivered
        again.positions[node] = max(0, again.positions[node] - random.randint(1, 10))
        chosen = [one for one in self.subjects if one in led or (any_replica and random.random() < FOLLOWER_READ_SHARE)]
        positions = {one: one.positions[node] for one in chosen}
        for subject, batches in self.fetch(node, positions).items():
            if batches:
                subject.positions[node] = self.observe(subject, "delivered", node, positions[subject], batches) or positions[subject]
        if led and self._cluster.version("ListOffsets") >= 4:  # the request then carries the leader epoch
            self._list_end_offsets(node, {one.model.at.number: one.model.roles.epoch for one in led})
        return 1.5 * TICK_S * self._cluster.time_scale

    def fetch(self, node: int, offsets: Mapping[Subject, int], replica_id: int = CONSUMER) -> dict[Subject, list[checks.Batch]]:
        partitions = [{"Partition": one.model.at.number, "FetchOffset": at, "PartitionMaxBytes": 1 << 16} for one, at in offsets.items()]
        request = {"ReplicaId": replica_id, "Topics": [{"Topic": self._topic, "Partitions": partitions}]}
        topics = self._cluster.call(node, "Fetch", request).get("Responses", ()) if offsets else ()
        rows = {row["PartitionIndex"]: row for topic in topics for row in topic["Partitions"] if not row["ErrorCode"]}
        found = {}
        for subject in (one for one in offsets if one.model.at.number in rows):
            complete = [batch for batch in rows[subject.model.at.number]["Records"] or () if "Incomplete" not in batch]
            if corrupt := [batch["BaseOffset"] for batch in complete if not batch["Sound"]]:
                self.observe(subject, "corrupt", corrupt[0])
                continue
            self._check_payloads(subject, node, complete)
            found[subject] = list(map(_summary, complete))
            if complete and self.steady and subject.model.roles.leader != node and replica_id == CONSUMER:
                self.reach(subject.model.at.number, "follower-read")
        return found

    def _check_payloads(self, subject: Subject, node: int, batches: Sequence[Batch]) -> None:
        """The observations store only the keys, and the first payload of a response that differs."""
        for batch in batches:
            for record in batch["Records"]:
                if difference := self._contents.difference(record):
                    self.observe(subject, "changed", node, batch["BaseOffset"] + record["OffsetDelta"], difference)
                    return

    def _list_end_offsets(self, node: int, epochs: Mapping[int, int]) -> None:
        partitions = [{"PartitionIndex": number, "CurrentLeaderEpoch": epoch, "Timestamp": LATEST} for number, epoch in epochs.items()]
        request, sent_ns = {"ReplicaId": CONSUMER, "Topics": [{"Name": self._topic, "Partitions": partitions}]}, time.monotonic_ns()
        for topic in self._cluster.call(node, "ListOffsets", request).get("Topics", ()):
            for row in topic["Partitions"]:
                number = row["PartitionIndex"]
                if row["ErrorCode"] == Error.OFFSET_NOT_AVAILABLE:
                    self.reach(number, "end-offset-of-new-leader")
                elif not row["ErrorCode"] and epochs[number] >= 0:
                    self.observe(self.subjects[number], "end_offset", node, epochs[number], row["Offset"], sent_ns)

    def delete_topic(self) -> None:
        """A topic that remains only takes space, so an error is no reason to stop."""
        request = {"TopicNames": [self._topic], "TimeoutMs": self._timeout_ms()}
        with contextlib.suppress(NotReached):
            self._cluster.call(self._cluster.controller(), "DeleteTopics", request)
        self._cluster.forget_topic(self._topic)

    def record_coverage(self) -> None:
        if not self._journal.reached["isr-inspected"]:
            self._journal.record_missed("isr-inspected", "no follower reported its log end after an election")
        if (not self._cluster.dates_metadata or self.suspicions[False] > self.suspicions[True]) and self.read_fetches():
            self._journal.record_missed(ON_WIRE, "checked only in part, because the age of the brokers' metadata cannot be proved")
        elif self.read_fetches():
            self._journal.record_reached(ON_WIRE)
        else:
            self._journal.record_missed(ON_WIRE, "not checked, because the message proxy is not available or saw no fetch of a follower")

    def record_elr_coverage(self) -> None:
        if self._journal.reached[ELR_INSPECTED]:
            return
        if not self.lists_elr:
            why = "the brokers do not support DescribeTopicPartitions, which lists the eligible leader replicas"
        elif self.has_seen_elr:
            why = "neither the fetches nor the log end of an eligible leader replica could be read"
        else:
            why = "the brokers listed no eligible leader replica: they have that feature turned off, or no ISR fell below its minimum"
        self._journal.record_missed(ELR_INSPECTED, why)


def _summary(batch: Batch) -> checks.Batch:
    base = batch["BaseOffset"]
    records = [(base + record["OffsetDelta"], record["Key"]) for record in batch["Records"]]
    return base, base + batch["LastOffsetDelta"] + 1, batch["PartitionLeaderEpoch"], records
