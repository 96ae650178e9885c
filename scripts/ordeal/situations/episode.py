"""One attempt to reach a situation. It runs beside other episodes and any fault that loses no committed data, so its checks must hold
under all of them: an episode that cannot know an outcome raises NotReached.
"""

import contextlib
import functools
import random
import time
from collections import defaultdict, deque
from collections.abc import Callable, Iterator, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from typing import NamedTuple, TypeVar

from ordeal.defects.finding import Finding
from ordeal.kafka import admin, codec, versions
from ordeal.kafka.error_codes import NOT_PERMITTED, RETRIABLE, Error, first_error, name_of
from ordeal.situations import choices
from ordeal.situations.choices import Choices
from ordeal.situations.cluster import Cluster, Partition, only
from ordeal.situations.outcomes import NotReached, NoValidResponse, Overdue, Refused, Unsupported, Violation, require

Result = TypeVar("Result")
TOPIC_PREFIX = "situation."
QUIET, ELECTION, RESTART, OFFLOAD = "quiet", "election", "restart", "offload"  # what vary() does
STALL_S = 15  # without progress, after the cluster has recovered from the last fault
STALL_ATTEMPTS = 30  # in that time, so that a stall of the whole machine does not count
LONG_STALL_S, LONG_STALL_ATTEMPTS = 45, 5  # if each attempt waits for a timeout
EXPLAINED_STALL_S = 1  # if the brokers have logged a defect that explains the stall
TIMEOUT_FIELDS = ("TimeoutMs", "timeoutMs")
RESTART_WAIT_S = 10
FORGOTTEN_S = 3
UNCONFIGURED_S = 3  # at least, for an effect that unknown timers may put off for hours
WAIT_FOR_MEMBERS = ("JoinGroup", "SyncGroup")
WITHOUT_REPLICA = (Error.NOT_LEADER_OR_FOLLOWER, Error.UNKNOWN_TOPIC_OR_PARTITION, Error.REPLICA_NOT_AVAILABLE)
STEPS_KEPT = 40
TOPIC_SETTINGS = {
    "cleanup.policy": "delete",
    "retention.ms": -1,
    "retention.bytes": -1,
    "unclean.leader.election.enable": "false",
    "message.timestamp.type": "CreateTime",
}
TIERED = {"remote.storage.enable": "true", "local.retention.ms": 300, "local.retention.bytes": 1}
EARLIEST_LOCAL, EARLIEST, LATEST = -4, -2, -1  # as timestamps of ListOffsets
OFFLOAD_WAIT_S = 4
TOPIC, GROUP = 2, 32  # as the types of configured resources
SET, DELETE, APPEND, SUBTRACT = range(4)  # the operations of IncrementalAlterConfigs


class Coordinator(NamedTuple):
    key: str
    key_type: int  # as in FindCoordinator


Destination = Partition | Coordinator | int | None  # a number is that broker, and None is the controller


@dataclass(frozen=True)
class Reply:
    request: str
    node: int
    error: int
    body: codec.Values
    retried: bool  # an earlier attempt may have taken effect
    earlier_errors: frozenset[int] = frozenset()

    def ok(self) -> codec.Values:
        """The request must have been valid."""
        if self.error:
            raise (NotReached if self.error in RETRIABLE | NOT_PERMITTED else Refused)(str(self))
        return self.body

    def rejected(self) -> bool:
        """Whether the broker has refused the request for good."""
        if self.error in RETRIABLE:
            raise NotReached(str(self))
        return bool(self.error)

    def __str__(self) -> str:
        if self.node < 0:
            return f"{self.request}: no leader or coordinator is known"
        return f"{self.request}: " + (f"n{self.node} returned {name_of(self.error)}" if self.error else f"accepted by n{self.node}")


class Exchange(NamedTuple):
    """A step of an episode. Few are ever shown, so its text is built only then."""

    outcome: str
    api: str
    version: int
    request: codec.Values

    def __str__(self) -> str:
        return f"{self.outcome} ({self.api} v{self.version}: {versions.shown(self.request)})"


class Episode:
    def __init__(
        self, cluster: Cluster, name: str, seed: int, variation: str = QUIET, transaction_version: int = 1, shape: Choices | None = None
    ):
        self.cluster, self.name, self.variation, self.transaction_version = cluster, name, variation, transaction_version
        self.shape: Choices = shape or {}
        self.reseed(f"{seed} {name}")
        self.steps: deque[str | Exchange] = deque(maxlen=STEPS_KEPT)
        self.requests = self.rebuilt_replicas = 0
        self.before_request: Callable[[Destination], None] = lambda _: None
        self.is_cancelled: Callable[[], bool] = bool
        self.reusable_topic = ""  # one that an earlier episode of the situation has left without open transactions
        self.created_topics: list[str] = []
        self.is_known_defect: Callable[[Violation], bool] = lambda _: False
        self._coordinators: dict[Coordinator, int] = {}
        self._informants: dict[Coordinator, int] = {}  # the latest coordinators, which cannot name an earlier one
        self._unlisted: dict[str, tuple[float, int]] = {}  # by topic: since when, and the number of failures until then
        self._former_leaders: dict[Partition, int] = {}
        self._threads = ThreadPoolExecutor(4)
        self._began_ns = time.monotonic_ns()
        self._destination: Destination = None  # of the latest request
        self._responders: dict[Partition, set[int]] = defaultdict(set)

    def reseed(self, seed: str) -> None:
        self.seed, self.random = seed, random.Random(seed)

    def close(self) -> None:
        self.cluster.in_use.pop(self.name, None)
        self.cluster.at_work.discard(self.name)
        self._threads.shutdown()

    def finding(self, situation: str, violation: Violation) -> Finding:
        """A violation is about the partition of the latest request, if that had one."""
        partitions = [self._destination] if isinstance(self._destination, Partition) else []
        facts = (violation.property, str(violation), self._began_ns, time.monotonic_ns(), situation, violation.circumstance)
        responders = sorted(node for at in partitions for node in self._responders[at])
        steps = list(map(str, self.steps.copy()))
        return Finding(*facts, {str(at): violation.offsets for at in partitions}, responders, prefix=f"{self.name}.", steps=steps)

    def focus_on(self, at: Partition) -> None:
        """A violation is about this partition, until the next request."""
        self._destination = at

    def note(self, step: str | Exchange) -> None:
        if not self.steps or self.steps[-1] != step:
            self.steps.append(step)

    def sleep(self, seconds: float) -> None:
        if self.cluster.closed.wait(seconds):
            raise NotReached("the trial ended")
        if self.is_cancelled():
            raise NotReached("its time was up")

    def in_background(self, work: Callable[[], Result]) -> Future[Result]:
        return self._threads.submit(work)

    def until(
        self,
        done: Callable[[], Result | None],
        stalled: Exception,
        progress: Callable[[], int] = int,
        is_explained: Callable[[], bool] = bool,
    ) -> Result:
        """Repeats until the result is true. Raises `stalled` only if a healthy cluster has had enough time since `progress` changed.

        That time is short if there is other evidence that the stall will not end.
        """
        cluster, pause = self.cluster, 0.02
        since, achieved, calm_attempts = cluster.pace.now(), progress(), 0
        while not (result := done()):
            if progress() != achieved:
                since, achieved, calm_attempts = cluster.pace.now(), progress(), 0
            if (calm_since := cluster.calm_since) is not None:
                calm_attempts += 1
                waited_s = (cluster.pace.now() - max(since, calm_since)) / cluster.time_scale
                if calm_attempts > (LONG_STALL_ATTEMPTS if waited_s > LONG_STALL_S else STALL_ATTEMPTS) and waited_s > STALL_S:
                    raise stalled
                if waited_s > EXPLAINED_STALL_S and is_explained():
                    raise stalled
            self.sleep(pause)
            pause = min(2 * pause, 0.25 * cluster.time_scale)
        return result

    def until_configured(self, done: Callable[[], Result | None], missing: str) -> Result:
        """Waits for an effect that needs the trial's broker settings or permissions, which other clusters may lack."""
        cluster = self.cluster
        if cluster.has_short_timers:
            return self.until(done, Overdue(missing))
        deadline = cluster.pace.now() + UNCONFIGURED_S * cluster.time_scale

        def done_in_time() -> Result | None:
            if cluster.faults_over.is_set() and cluster.pace.now() > deadline:
                raise Unsupported(f"{missing} during the trial, which the brokers' own settings may explain")
            return done()

        return self.until(done_in_time, NotReached(missing))

    def during_faults(self, found: Callable[[], Result | None], what: str) -> Result:
        """Waits for something that only a round of faults brings about."""
        self.cluster.at_work.discard(self.name)
        while not self.cluster.faults_over.is_set():
            if result := found():
                self.cluster.at_work.add(self.name)
                return result
            self.sleep(0.1)
        raise NotReached(f"the faults ended before {what}")

    def call(self, to: Destination, api: str, request: codec.Values, what: str, version: int | None = None, attempts: int = 0) -> Reply:
        """Sends a request, and repeats it after retriable errors: without a limit, or up to a number of attempts."""
        self.sleep(0)
        self.requests += 1
        self.before_request(to)
        count = timeouts = 0
        errors: set[int] = set()
        chosen = self.version_for(api, request) if version is None else version

        def attempt() -> Reply | None:
            nonlocal count, timeouts
            count += 1
            self._destination = to
            extended = {name: self.cluster.timeout_ms(request[name], timeouts) for name in TIMEOUT_FIELDS if name in request}
            node = self._route(to, refresh=False)
            was_calm = self.cluster.calm_since is not None
            written = versions.written_for(api, chosen, request | extended, self.cluster.topic_ids)
            try:
                body = versions.unbatched(api, self.cluster.call(node, api, written, chosen))
            except NoValidResponse as error:
                require(not was_calm or api in WAIT_FOR_MEMBERS, "stalled", f"although the cluster was healthy, {error}")
                raise
            reply = Reply(what, node, first_error(body), body, count > 1, frozenset(errors))
            if node >= 0:
                errors.add(reply.error)
                self.note(Exchange(str(reply), api, chosen, request))
            if isinstance(to, Coordinator) and not reply.error:
                self._informants[to] = node
            if isinstance(to, Partition) and api in ("Produce", "Fetch") and not reply.error:
                self._responders[to].add(node)
            timeouts += reply.error == Error.REQUEST_TIMED_OUT
            if reply.error not in RETRIABLE:
                return reply
            self._route(to, refresh=True)
            if isinstance(to, Partition) and self.cluster.is_foreign:
                self._require_listed(to.topic)
            return reply if count == attempts else None

        return self.until(attempt, Violation("stalled", f"a request kept failing although the cluster was healthy: {what}"))

    def _require_listed(self, topic: str) -> None:
        """Names the cause of a stall early, if a broker has lost a whole topic. One that has just started gets time to load it."""
        cluster, now = self.cluster, self.cluster.pace.now()
        is_calm = cluster.failures_begun == cluster.failures_ended and not cluster.guest_prefix
        if not (is_calm and topic in cluster.topic_ids and all(cluster.lists(node, topic) is False for node in cluster.nodes)):
            self._unlisted.pop(topic, None)
            return
        since, failures = self._unlisted.setdefault(topic, (now, cluster.failures_begun))
        if failures != cluster.failures_begun:
            del self._unlisted[topic]
        elif now - since > FORGOTTEN_S * cluster.time_scale:
            raise Violation("forgotten-topic", f"{topic} was created and listed, and now no broker knows it")

    @contextlib.contextmanager
    def expecting_fields(self) -> Iterator[None]:
        """Another broker may return null or nothing where Apache Kafka has a value. The reason shows what was being read."""
        try:
            yield
        except (TypeError, LookupError) as error:
            if not self.cluster.is_foreign:
                raise
            raise NotReached(f"a response could not be interpreted ({error!r}), after: {self.steps[-1] if self.steps else ''}") from error

    def version_for(self, api: str, request: codec.Values) -> int:
        """An episode keeps to one version of each API, as a client does, unless a request needs a later one."""
        self.cluster.need(api)
        wanted = choices.value_of(self.shape, choices.VERSIONS)
        if wanted == "usual":
            return self.cluster.version(api)
        equivalent = versions.equivalent(api, request, self.cluster.topic_ids, "zstd" in self.shape.values())
        offered = [version for version in equivalent if self.cluster.offers(api, version)] or [self.cluster.version(api)]
        share = {"oldest": 0, "newest": 1, "mixed": random.Random(f"{self.seed} {api}").random()}[wanted]
        return offered[round(share * (len(offered) - 1))]

    def has_been_served(self, by: Partition | Coordinator) -> bool:
        return by in self._informants or by in self._responders

    def _route(self, to: Destination, refresh: bool) -> int:
        if to is None:
            if refresh:
                self.cluster.metadata(self.cluster.any_node(), self.name)
            return self.cluster.controller()
        if isinstance(to, int):
            return to
        if isinstance(to, Partition):
            return self.cluster.roles(to, refresh).leader
        if refresh or to not in self._coordinators:
            informant = self._informants.get(to)
            if informant is None or informant in self.cluster.absent:
                informant = self.cluster.any_node()
            found = self.cluster.call(informant, "FindCoordinator", {"Key": to.key, "KeyType": to.key_type})
            if found["ErrorCode"] == Error.NETWORK_EXCEPTION:
                self._informants.pop(to, None)
            self._coordinators[to] = -1 if found["ErrorCode"] else found["NodeId"]
        return self._coordinators[to]

    def topic(self, partitions: int, settings: Mapping[str, object] | None = None, replicas: int = 3) -> list[Partition]:
        """Returns the partitions of a topic that no other episode is using. With `settings`, the topic is new."""
        if settings is not None or not self.reusable_topic:
            nodes = self.random.sample(self.cluster.nodes, len(self.cluster.nodes))
            assignments = [[nodes[(p + r) % len(nodes)] for r in range(min(replicas, len(nodes)))] for p in range(partitions)]
            self.create_topic(assignments, settings or {})
            self.reusable_topic = self.name if settings is None else ""
        return [Partition(self.reusable_topic or self.name, number) for number in range(partitions)]

    def create_topic(self, assignments: Sequence[Sequence[int]], settings: Mapping[str, object], name: str = "") -> None:
        name = name or self.name
        if self.cluster.has_tiered_storage and "cleanup.policy" not in settings:
            settings = TIERED | dict(settings)
            self.cluster.tiered_topics.add(name)
        configs = (
            TOPIC_SETTINGS | choices.topic_settings(self.shape) | {"min.insync.replicas": min(2, len(assignments[0]))} | dict(settings)
        )
        topic = {
            "Name": name,
            "NumPartitions": -1,
            "ReplicationFactor": -1,
            "Assignments": [{"PartitionIndex": number, "BrokerIds": list(nodes)} for number, nodes in enumerate(assignments)],
            "Configs": [{"Name": key, "Value": str(value)} for key, value in configs.items()],
        }
        if self.cluster.is_foreign:  # it may have no replicas to assign
            topic |= {"NumPartitions": len(assignments), "ReplicationFactor": len(assignments[0]), "Assignments": []}
        what = " ".join(["create", name, *(f"{key}={value}" for key, value in settings.items())])
        reply = self.call(None, "CreateTopics", {"Topics": [topic], "timeoutMs": 2000 * self.cluster.time_scale}, what)
        if reply.error != Error.TOPIC_ALREADY_EXISTS:
            reply.ok()
        self.created_topics.append(name)
        self.until(lambda: self.cluster.partitions(name), Violation("stalled", f"{name} was created, but no broker lists it"))

    def configure_group(self, settings: Mapping[str, object]) -> Reply:
        return self._configure(GROUP, self.name, settings)

    def configure_topic(self, at: Partition, settings: Mapping[str, object]) -> None:
        self._configure(TOPIC, at.topic, settings).ok()

    def _configure(self, resource_type: int, name: str, settings: Mapping[str, object]) -> Reply:
        """None restores the default."""
        configs = [{"Name": key, **({"ConfigOperation": DELETE} if to is None else {"Value": str(to)})} for key, to in settings.items()]
        resource = {"ResourceType": resource_type, "ResourceName": name, "Configs": configs}
        return self.call(None, "IncrementalAlterConfigs", {"Resources": [resource]}, f"set {', '.join(settings)}")

    def partition_of(self, of: Partition | Coordinator) -> Partition:
        if isinstance(of, Partition):
            return of
        topic = admin.COORDINATOR_TOPICS[of.key_type]
        if not (count := len(self.cluster.partitions(topic, refresh=False))):
            raise NotReached(f"the brokers do not list {topic}")
        return Partition(topic, admin.coordinator_partition(of.key, count))

    def vary(self, *candidates: Partition | Coordinator) -> None:
        """Marks a point where a failover must make no difference."""
        candidates = tuple(one for one in candidates if isinstance(one, Partition) or not self.cluster.guest_prefix)
        candidates = tuple(one for one in candidates if self._can_elect(one) or not self.cluster.faults_over.is_set())
        if self.variation != QUIET and candidates and (len(self.cluster.nodes) > 1 or not self.cluster.guest_prefix):
            self.cluster.in_use[self.name] = set(map(self.partition_of, filter(self._has_replicas, candidates)))
            self.failover(self.random.choice(candidates))

    def _has_replicas(self, of: Partition | Coordinator) -> bool:
        """Another broker may keep its coordinators' state in any way, and its records in shared storage."""
        if self.cluster.is_foreign:
            return isinstance(of, Partition) and len(self.cluster.roles(of, refresh=False).replicas) > 1
        return len(self.cluster.nodes) > 1

    def _can_elect(self, of: Partition | Coordinator) -> bool:
        return self.cluster.elects and self._has_replicas(of)

    def _await_replacement(self, of: Partition | Coordinator) -> None:
        """Returns when a round of faults has restarted the broker, or has made another one take over."""
        cluster = self.cluster
        if cluster.guest_prefix:
            raise Unsupported("there is no other replica, and the trial does not restart the brokers")
        self.during_faults(lambda: cluster.failures_begun == cluster.failures_ended and self._route(of, True) >= 0, "the broker returned")
        node, restarts = self._route(of, refresh=False), cluster.restarts.copy()
        self.during_faults(lambda: cluster.restarts[node] > restarts[node] or self._route(of, True) not in (node, -1), "a restart")
        self.note(f"n{node} has restarted or was replaced")

    def list_offset(self, at: Partition, timestamp: int, isolation: int = 0, version: int | None = None) -> int:
        topics = [{"Name": at.topic, "Partitions": [{"PartitionIndex": at.number, "Timestamp": timestamp}]}]
        request = {"ReplicaId": -1, "IsolationLevel": isolation, "Topics": topics}
        reply = self.call(at, "ListOffsets", request, f"list the offset of time {timestamp}", version)
        return int(only(reply.ok(), "Topics", "Partitions")["Offset"])

    def await_offload(self, at: Partition) -> bool:
        """Gives the leader time to offload the stable records. Returns whether it has deleted its local copy of any."""
        if self.variation != OFFLOAD or at.topic not in self.cluster.tiered_topics:
            return False
        offset = functools.partial(self.list_offset, at, isolation=1, version=8)
        stable, deadline = offset(LATEST), time.monotonic() + OFFLOAD_WAIT_S * self.cluster.time_scale
        while (local := offset(EARLIEST_LOCAL)) < stable and time.monotonic() < deadline:
            self.sleep(0.5)
        self.note(f"the leader's local log of {at} starts at offset {local}")
        is_offloaded = local > offset(EARLIEST)
        self.cluster.effects[OFFLOAD] += is_offloaded
        return is_offloaded

    def failover(self, of: Partition | Coordinator, at_once: bool = False) -> None:
        """Returns when another replica leads, or one that has restarted since."""
        if not self._has_replicas(of):
            return self._await_replacement(of)
        at, cluster = self.partition_of(of), self.cluster
        if not at_once and self.await_offload(at) and len(cluster.roles(at).replicas) > 2 and self.random.random() < 0.6:
            return self.replace_leader(at)
        before = cluster.roles(at)
        if len(before.replicas) < 2:
            raise NotReached(f"{at} has a single replica")
        restarted = []
        if self.variation == RESTART and not at_once:
            self.variation = ELECTION  # for the episode's later failovers
            restarted = self.await_restart(before.replicas)
        others = [node for node in self.random.sample(before.replicas, len(before.replicas)) if node != before.leader]
        if self.random.random() < 0.7:  # a re-elected leader may still have its earlier state
            others.sort(key=lambda node: node != self._former_leaders.get(at))
        self._former_leaders[at] = before.leader
        self.make_leader(of, restarted or others)

    def await_restart(self, nodes: Sequence[int]) -> list[int]:
        """Returns those of the brokers that have restarted, or none if no round of faults does that soon."""
        cluster = self.cluster
        before, deadline = cluster.restarts.copy(), time.monotonic() + RESTART_WAIT_S * cluster.time_scale
        while time.monotonic() < deadline and not cluster.faults_over.is_set():
            self.sleep(0.1)
            if restarted := [node for node in nodes if cluster.restarts[node] > before[node]]:
                self.note(f"{', '.join(f'n{node}' for node in restarted)} restarted")
                return restarted
        return []

    def make_leader(self, of: Partition | Coordinator, candidates: Sequence[int]) -> None:
        at, cluster = self.partition_of(of), self.cluster
        self.focus_on(at)

        def leads() -> bool:
            roles = cluster.roles(at)
            if roles.leader in candidates:
                self.note(f"n{roles.leader} leads {at}" + (f" in epoch {roles.epoch}" if roles.epoch >= 0 else ""))
                return True
            if cluster.elects and (eligible := [node for node in candidates if node in roles.isr and node not in cluster.absent]):
                cluster.elect({at: eligible[0]})
            return False

        if cluster.elects:
            self.until_configured(leads, f"no other in-sync replica of {at} was elected")
        else:
            self.during_faults(leads, "the leader changed")
        if isinstance(of, Coordinator):
            self._coordinators[of] = cluster.roles(at, refresh=False).leader

    def replace_leader(self, at: Partition, by_spare: bool = False) -> None:
        """Removes a follower's replica, adds an empty one, and elects that. It then knows only what the leader's log still has."""
        self.cluster.need_brokers(3)
        self.cluster.need("AlterPartitionReassignments")
        self.cluster.in_use.pop(self.name, None)
        before = self.cluster.roles(at)
        if len(before.replicas) < 3:
            raise NotReached(f"{at} has fewer than three replicas")
        node = self.random.choice([node for node in before.replicas if node != before.leader])

        def has(replicas: list[int]) -> bool:
            self.cluster.reassign({at: replicas})
            fetch = {"Topics": [{"Topic": at.topic, "Partitions": [{"Partition": at.number, "PartitionMaxBytes": 1}]}]}
            if node not in replicas and first_error(self.cluster.call(node, "Fetch", fetch)) not in WITHOUT_REPLICA:
                return False  # a broker that applies both reassignments together keeps its log
            return set(self.cluster.roles(at).isr) == set(replicas) == set(self.cluster.roles(at, refresh=False).replicas)

        others = [other for other in before.replicas if other != node]
        successor = self.random.choice([spare for spare in self.cluster.nodes if spare not in before.replicas]) if by_spare else node
        self.rebuilt_replicas += 1
        for replicas in ([*others, successor],) if by_spare else (others, [*others, node]):
            self.until(functools.partial(has, replicas), Violation("stalled", f"the reassignment of {at} to {replicas} did not end"))
        self.note(f"n{successor} has copied {at} into an empty replica")
        self.make_leader(at, [successor])
