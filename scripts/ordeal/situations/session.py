"""The requests and waits of one episode. It retries under any fault, and reports a stall only on a cluster that has been healthy."""

import contextlib
import random
import time
from collections import defaultdict, deque
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor

from ordeal.defects.finding import Finding
from ordeal.kafka import codec, versions
from ordeal.kafka.client import Partition
from ordeal.kafka.error_codes import RETRIABLE, Error, first_error
from ordeal.kafka.routing import Coordinator, Destination, Router
from ordeal.situations import choices
from ordeal.situations.choices import Choices
from ordeal.situations.cluster import Cluster
from ordeal.situations.outcomes import NotReached, NoValidResponse, Overdue, Unsupported, Violation, require
from ordeal.situations.replies import Exchange, Reply

STALL_S = 15  # without progress, after the cluster has recovered from the last fault
STALL_ATTEMPTS = 30  # in that time, so that a stall of the whole machine does not count
LONG_STALL_S, LONG_STALL_ATTEMPTS = 45, 5  # if each attempt waits for a timeout
EXPLAINED_STALL_S = 1  # if the brokers have logged a defect that explains the stall
TIMEOUT_FIELDS = ("TimeoutMs", "timeoutMs")
FORGOTTEN_S = 3  # in which a broker that has just started loads its topics
FIRST_PAUSE_S, LONGEST_PAUSE_S = 0.02, 0.25  # between attempts; most succeed at once, and the others wait for an election
FAULT_POLL_S = 0.1  # shorter than any fault
UNCONFIGURED_S = 3  # at least, for an effect that unknown timers may put off for hours
WAIT_FOR_MEMBERS = ("JoinGroup", "SyncGroup")
STEPS_KEPT = 40


class Session:
    def __init__(self, cluster: Cluster, name: str, seed: int, shape: Choices | None = None):
        self.cluster, self.name, self.router = cluster, name, Router(cluster)
        self.shape: Choices = shape or {}
        self.reseed(f"{seed} {name}")
        self.steps: deque[str | Exchange] = deque(maxlen=STEPS_KEPT)
        self.requests = 0
        self.before_request: Callable[[Destination], None] = lambda _: None
        self.is_cancelled: Callable[[], bool] = bool
        self.is_known_defect: Callable[[Violation], bool] = lambda _: False
        self._unlisted: dict[str, tuple[float, int]] = {}  # by topic: since when, and the number of failures until then
        self._threads = ThreadPoolExecutor(4)
        self._began_ns = time.monotonic_ns()
        self._destination: Destination = None  # of the latest request
        self._responders: dict[Partition, set[int]] = defaultdict(set)

    def reseed(self, seed: str) -> None:
        self.seed, self.random = seed, random.Random(seed)

    def close(self) -> None:
        self.cluster.activity.in_use.pop(self.name, None)
        self.cluster.activity.at_work.discard(self.name)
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

    def in_background[Result](self, work: Callable[[], Result]) -> Future[Result]:
        return self._threads.submit(work)

    def until[Result](
        self,
        done: Callable[[], Result | None],
        stalled: Exception,
        progress: Callable[[], int] = int,
        is_explained: Callable[[], bool] = bool,
    ) -> Result:
        """Repeats until the result is true. Raises `stalled` only if a healthy cluster has had enough time since `progress` changed.

        That time is short if there is other evidence that the stall will not end.
        """
        cluster, pause = self.cluster, FIRST_PAUSE_S
        since, achieved, calm_attempts = cluster.pace.now(), progress(), 0
        while not (result := done()):
            if progress() != achieved:
                since, achieved, calm_attempts = cluster.pace.now(), progress(), 0
            if (calm_since := cluster.faults.calm_since) is not None:
                calm_attempts += 1
                waited_s = (cluster.pace.now() - max(since, calm_since)) / cluster.time_scale
                if calm_attempts > (LONG_STALL_ATTEMPTS if waited_s > LONG_STALL_S else STALL_ATTEMPTS) and waited_s > STALL_S:
                    raise stalled
                if waited_s > EXPLAINED_STALL_S and is_explained():
                    raise stalled
            self.sleep(pause)
            pause = min(2 * pause, LONGEST_PAUSE_S * cluster.time_scale)
        return result

    def until_configured[Result](self, done: Callable[[], Result | None], missing: str) -> Result:
        """Waits for an effect that needs the trial's broker settings or permissions, which other clusters may lack."""
        cluster = self.cluster
        if cluster.has_short_timers:
            return self.until(done, Overdue(missing))
        deadline = cluster.pace.now() + UNCONFIGURED_S * cluster.time_scale

        def done_in_time() -> Result | None:
            if cluster.faults.over.is_set() and cluster.pace.now() > deadline:
                raise Unsupported(f"{missing} during the trial, which the brokers' own settings may explain")
            return done()

        return self.until(done_in_time, NotReached(missing))

    def during_faults[Result](self, found: Callable[[], Result | None], what: str) -> Result:
        """Waits for something that only a round of faults brings about."""
        self.cluster.activity.at_work.discard(self.name)
        while not self.cluster.faults.over.is_set():
            if result := found():
                self.cluster.activity.at_work.add(self.name)
                return result
            self.sleep(FAULT_POLL_S)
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
            node = self.router.node_of(to, refresh=False)
            was_calm = self.cluster.faults.calm_since is not None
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
                self.router.informants[to] = node
            if isinstance(to, Partition) and api in ("Produce", "Fetch") and not reply.error:
                self._responders[to].add(node)
            if reply.error == Error.REQUEST_TIMED_OUT:
                timeouts += 1
            if reply.error not in RETRIABLE:
                return reply
            self.router.node_of(to, refresh=True)
            if isinstance(to, Partition) and self.cluster.is_foreign:
                self._require_listed(to.topic)
            return reply if count == attempts else None

        return self.until(attempt, Violation("stalled", f"a request kept failing although the cluster was healthy: {what}"))

    def _require_listed(self, topic: str) -> None:
        """Names the cause of a stall early, if a broker has lost a whole topic. One that has just started gets time to load it."""
        cluster, now = self.cluster, self.cluster.pace.now()
        is_calm = not cluster.faults.is_any_active and not cluster.guest_prefix
        if not (is_calm and topic in cluster.topic_ids and all(cluster.lists(node, topic) is False for node in cluster.nodes)):
            self._unlisted.pop(topic, None)
            return
        since, failures = self._unlisted.setdefault(topic, (now, cluster.faults.begun))
        if failures != cluster.faults.begun:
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
        return by in self.router.informants or by in self._responders
