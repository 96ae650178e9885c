"""Runs the episodes, the replication walk and the rounds of faults side by side, each on a thread."""

import contextlib
import functools
import itertools
import random
import threading
import time
from collections import Counter
from collections.abc import Callable, Collection, Iterator, Sequence

from ordeal.kafka.primitives import Malformed
from ordeal.situations import catalog, composed, guest
from ordeal.situations.cluster import Cluster
from ordeal.situations.episode import ELECTION, OFFLOAD, QUIET, RESTART, STALL_S, TOPIC_PREFIX, Episode
from ordeal.situations.faults import MESSAGE, Injector
from ordeal.situations.outcomes import Journal, NoRace, NotReached, Unsupported, Violation
from ordeal.situations.replication import wire
from ordeal.situations.replication.inspection import Inspection
from ordeal.situations.replication.walk import WRITERS, Walk
from ordeal.situations.rounds import Rounds, TimeIsUp

SERVED_SHARE = 0.6  # of the time, at least, the workload's writes are acknowledged
CALM_START_S = 4  # in which most episodes complete once
REST_MAX_S = 5
TOPICS_MAX = 30  # per situation


class Director:
    def __init__(self, cluster: Cluster, journal: Journal, seed: int, schedule: Sequence[str] = ()):
        """The rounds of a schedule run in its order, again and again."""
        self._schedule, self._verbs = schedule, composed.verbs_of(schedule)
        self.round = ""
        self.served_share = 1.0  # the trial updates it
        self._cluster, self._journal, self._seed = cluster, journal, seed
        self._walk: Walk | None = None
        self._faulting: list[threading.Thread] = []
        self._finishing: list[threading.Thread] = []
        self._recovered = threading.Event()
        self._error: Exception | None = None

    def start(self, situations: Collection[str], injector: Injector, servers: list[int]) -> None:
        if not self._cluster.guest_prefix:
            self._faulting.append(self._thread(self._inject, injector, servers))
        self._finishing += [self._thread(self._pursue, name) for name in situations if name in catalog.EPISODES]

    def stop_faults(self) -> bool:
        """Returns true once every fault is healed."""
        self._cluster.faults_over.set()
        return not self._walk or self._have_ended(self._faulting)

    def begin_last_checks(self, healthy: bool) -> None:
        if healthy:
            self._cluster.calm_since = time.monotonic()
            self._finishing.append(self._thread(self._compare_replicas))
        else:
            self._cluster.closed.set()
        self._recovered.set()

    def has_ended(self) -> bool:
        """Whether every episode has ended, and the replicas have been compared."""
        return self._have_ended(self._finishing)

    def close(self) -> None:
        self._cluster.faults_over.set()
        self._cluster.close()
        self._recovered.set()

    def check(self) -> None:
        """Raises an error that has ended a thread."""
        if self._error:
            raise self._error

    def _have_ended(self, threads: list[threading.Thread]) -> bool:
        ended = not any(thread.is_alive() for thread in threads)
        self.check()
        return ended

    def _thread(self, work: Callable[..., None], *arguments: object) -> threading.Thread:
        def run() -> None:
            try:
                work(*arguments)
            except Exception as error:
                self._error = self._error or error

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def _pursue(self, situation: str) -> None:
        """Repeats the situation in each variation, and once more after the last fault, when nothing can clear a stall."""
        cluster, chance = self._cluster, random.Random(f"{self._seed} {situation}")
        variations = itertools.cycle((QUIET, ELECTION) if cluster.guest_prefix else (QUIET, *chance.sample((ELECTION, RESTART), 2)))
        if cluster.has_tiered_storage:
            variations = itertools.cycle((OFFLOAD, ELECTION, OFFLOAD, RESTART))
        prefix, topics_max = (cluster.guest_prefix, guest.TOPICS_MAX) if cluster.guest_prefix else (TOPIC_PREFIX, TOPICS_MAX)
        versions = itertools.cycle(chance.sample((1, 2), 2))
        topic, topics, rest_s = "", 0, chance.uniform(0, 1)
        for number in itertools.count(1):
            is_last = topics >= topics_max or cluster.faults_over.wait(rest_s * cluster.time_scale)
            if is_last:
                self._recovered.wait()
            name, variation = f"{prefix}{situation}.{number}", QUIET if is_last else next(variations)
            episode = Episode(cluster, name, self._seed, variation, next(versions) if cluster.features["transaction.version"] >= 2 else 1)
            episode.reusable_topic = topic
            ended = self._attempt(situation, episode, functools.partial(catalog.EPISODES[situation], episode))
            if is_last or (isinstance(ended, Violation) and not ended.defect):
                return
            if isinstance(ended, Unsupported) and not self._await_new_feature():
                return
            if ended and cluster.calm_since and time.monotonic() - cluster.calm_since > STALL_S * cluster.time_scale:
                return  # it has waited for a calm cluster already
            topic, topics = "" if ended else episode.reusable_topic, topics + episode.topics_created
            rest_s = chance.uniform(0, 2) * (1 + topics / 2) if self._journal.reached[situation] else 0.5

    def _await_new_feature(self) -> bool:
        before = self._cluster.features.copy()
        while composed.RAISE_FEATURE in self._verbs and not self._cluster.faults_over.wait(1):
            if self._cluster.features != before:
                return True
        return False

    def _attempt(self, situation: str, episode: Episode, work: Callable[[], None]) -> Exception | None:
        """Records the outcome, and returns what ended the episode early."""
        began_ns, variation = time.monotonic_ns(), episode.variation
        with contextlib.closing(episode):
            try:
                work()
            except NotReached as reason:
                self._journal.record_missed(situation, str(reason))
                return None if isinstance(reason, NoRace) else reason
            except (Malformed, IndexError) as error:
                self._journal.record_missed(situation, f"a response lacks a part that was requested ({error})")
                return error
            except Violation as violation:
                self._journal.record_violation(situation, f"{episode.name}.", violation, began_ns, episode.steps.copy())
                return violation
        self._journal.record_reached(situation, variation)
        return None

    def _compare_replicas(self) -> None:
        if self._walk:
            self._attempt("replicas-compared", self._walk.episode, self._walk.compare_replicas)

    def _inject(self, injector: Injector, servers: list[int]) -> None:
        try:
            walk = self._walk = Walk(Episode(self._cluster, f"{TOPIC_PREFIX}replication", self._seed), self._journal)
            if MESSAGE in injector.verbs:
                walk.tap_fetches(injector.nemesis, self._journal.run / wire.FILE)
        except (NotReached, Violation) as reason:
            self._journal.record_missed("replicas-compared", str(reason))
            return
        loops: list[Callable[[], float]] = [walk.elect, *Inspection(walk).loops()]
        for node in self._cluster.nodes:
            loops += [functools.partial(walk.read, node), *(functools.partial(walk.write, node, acks) for acks in (1, *[-1] * WRITERS))]
        self._faulting += [self._thread(self._repeat, loop) for loop in loops]
        with contextlib.suppress(TimeIsUp):
            self._run_rounds(composed.ComposedRounds(injector, self._cluster, walk, self._seed, servers), walk)

    def _repeat(self, step: Callable[[], float]) -> None:
        delay_s = 0.0
        while not self._cluster.faults_over.wait(delay_s):
            with contextlib.suppress(NotReached):  # the walk's checks allow for requests with an unknown outcome
                delay_s = step()

    def _run_rounds(self, rounds: composed.ComposedRounds, walk: Walk) -> None:
        named = {catalog.name_of(one): one for one in rounds.available}
        rounds.wait(CALM_START_S / (2 if self._schedule else 1))
        for name in itertools.cycle(self._schedule) if self._schedule else self._choose_rounds(rounds):
            if composed.WIPE in self._verbs:
                rounds.await_all_replicas()
            self.round = name
            self._journal.record_round(name)
            with contextlib.suppress(NotReached):  # a broker did not respond, and the round has healed its faults
                with walk.moving():
                    if name in named:
                        named[name](rounds)
                    else:
                        rounds.compose(composed.parse(name, len(self._cluster.nodes)), self._journal.record_step)
                self.round = "recovery"
                rounds.recover()
            rounds.wait(0.5 if self._schedule else 0)

    def _choose_rounds(self, rounds: Rounds) -> Iterator[str]:
        """Takes the round that has run least, and counts it as behind if one of its situations has not been reached."""
        available, chance = rounds.available, random.Random(self._seed)
        runs: Counter[Callable[[Rounds], None]] = Counter()
        while True:
            behind = {one for one, situations in available.items() if not all(self._journal.reached[name] for name in situations)}
            chosen = min(available, key=lambda one: runs[one] - 0.7 * (one in behind) + chance.random())
            runs[chosen] += 1
            yield catalog.name_of(chosen)
            deadline = time.monotonic() + REST_MAX_S * self._cluster.time_scale
            while self.served_share < SERVED_SHARE and time.monotonic() < deadline:
                rounds.wait(0.2)
