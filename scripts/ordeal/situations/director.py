"""Runs the episodes, the replication walk and the rounds of faults side by side, each on a thread."""

import contextlib
import functools
import itertools
import math
import threading
import time
import traceback
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence

from ordeal.errors import OrdealError
from ordeal.situations import catalog, composed
from ordeal.situations.cluster import Cluster
from ordeal.situations.composed import ComposedRounds
from ordeal.situations.episode import FIRST_WRITE_S, Episode
from ordeal.situations.faults import MESSAGE, Injector
from ordeal.situations.features import Features
from ordeal.situations.journal import Journal
from ordeal.situations.minimization import minimize
from ordeal.situations.outcomes import NotReached, NoValidResponse, Violation
from ordeal.situations.pursuit import Pursuit, attempt, offered_on
from ordeal.situations.replication import observations, wire
from ordeal.situations.replication.checks import COMPARED
from ordeal.situations.replication.comparison import Comparison
from ordeal.situations.replication.inspection import Inspection
from ordeal.situations.replication.walk import WRITERS, Walk
from ordeal.situations.rounds import Rounds, TimeIsUp, order, per_pass
from ordeal.situations.search import prelude
from ordeal.situations.search.schedule import GenerationSchedule
from ordeal.situations.search.search import Search
from ordeal.testbed.nemesis import Refused

SERVED_SHARE = 0.6  # of the time, at least, the workload's writes are acknowledged
CALM_START_S, CALM_START_MAX_S = 1, 4  # the walk learns how followers respond; beyond that, the first fault waits for the episodes
CALM_SHARE = 2 / 3  # of the situations, whose first episode ends before the first fault; the others are slow, or wait for a fault
REST_MAX_S = 5
WALK_PAUSE_S = 0.3  # the walk leaves the CPUs to a generation of the search
COMPARISON_S, STALLED_MAX = 1.5, 3  # a listed round waits no longer for its comparison, and not for this many partitions
FEATURE_POLL_S = 1  # a round raises a feature at most once
REST_POLL_S = 0.2  # short beside the longest rest


class Director:
    def __init__(self, cluster: Cluster, journal: Journal, seed: int, schedule: Sequence[str] = (), minimized_finding: str = ""):
        """The rounds of a schedule run in its order, again and again. For a `minimized_finding`, its only round is reduced instead."""
        assert not minimized_finding or len(schedule) == 1
        self._schedule, self._verbs, self._minimized_finding = schedule, composed.verbs_of(schedule), minimized_finding
        self.round = ""
        self.rounds_ended = 0
        self._generations = GenerationSchedule()
        self.is_minimized = self.has_rounds_left = False
        self.served_share, self.is_workload_ready = 1.0, False  # the trial updates them
        self._pursuits: list[Pursuit] = []
        self._cluster, self._journal, self._seed = cluster, journal, seed
        self._topics = (f"{wire.TOPIC}.{number}" for number in itertools.count(1))
        self._is_faulting = self._is_healed = self._keeps_topics = False
        self._threads: list[threading.Thread] = []
        self._recovered, self._workload_began = threading.Event(), threading.Event()
        self.is_searching_alone = False  # the workload has not begun, and is to wait
        self._error: Exception | None = None

    def start(
        self, situations: Collection[str], injector: Injector, servers: list[int], rounds: int = 0, searches_first: bool = True
    ) -> None:
        """Without a schedule, the faults end after this number of `rounds`, unless it is 0."""
        if self._cluster.is_foreign:
            (features := Features(self._cluster, self._journal)).try_all()
            self._threads.append(self._thread(self._confirm, features))
        # The deletion of a tiered topic can block Apache Kafka for minutes (docs/evidence/findings.md), which would stall every episode.
        self._keeps_topics = self._cluster.has_tiered_storage and not catalog.EPISODES.keys().isdisjoint(situations)
        self._pursuits = [Pursuit(self._cluster, self._journal, self._seed, name) for name in situations if name in catalog.EPISODES]
        if self._pursuits:
            self._journal.record_offered(offered_on(self._cluster))
        for name in situations if len(self._cluster.nodes) < 2 else ():
            if name in catalog.AREAS["replication"] and name != COMPARED:
                self._journal.record_unsupported(name, "it needs 2 brokers")
        if not self._cluster.guest_prefix:
            search = Search(self._cluster, self._journal, self._seed, situations, is_alone=not self._pursuits)
            self.has_rounds_left, composed_rounds = True, ComposedRounds(injector, self._cluster, self._seed, servers)
            self._generations.start(search, min(len(self._schedule) or math.inf, per_pass(composed_rounds.available)), searches_first)
            self.is_searching_alone = bool(self._pursuits) and self._generations.is_due(0)
            self._threads.append(self._thread(self._inject, composed_rounds, rounds))
        self._threads += [self._thread(self._pursue, pursuit) for pursuit in self._pursuits]

    def search_before_plan(self, cluster: Cluster, situations: Collection[str], injector: Injector) -> None:
        """`cluster` is the same one, without the limits of a guest."""

        def run() -> None:
            prelude.run(cluster, self._journal, self._seed, situations, injector)
            self.is_searching_alone = False

        self.is_searching_alone = True
        self._threads.append(self._thread(run))

    def begin_workload(self) -> None:
        """The episodes and the rounds wait for this."""
        self._workload_began.set()

    def stop_faults(self) -> bool:
        """Returns true once every fault is healed."""
        self._cluster.faults.over.set()
        self._is_healed |= not self._is_faulting  # a round that begins now injects nothing
        self.check()
        return self._is_healed

    def begin_last_checks(self, healthy: bool) -> None:
        if healthy:
            self._cluster.faults.calm_since = self._cluster.pace.now()
        else:
            self._cluster.closed.set()
        self._recovered.set()

    def has_ended(self) -> bool:
        """Whether every episode has ended, and the replicas have been compared."""
        ended = not any(thread.is_alive() for thread in self._threads)
        self.check()
        return ended

    def close(self) -> None:
        self._cluster.faults.over.set()
        self._cluster.close()
        self._recovered.set()
        self._workload_began.set()

    def check(self) -> None:
        """Raises an error that has ended a thread."""
        if self._error:
            raise self._error

    def _thread(self, work: Callable[..., None], *arguments: object) -> threading.Thread:
        def run() -> None:
            try:
                work(*arguments)
            except (OrdealError, OSError, Refused) as error:
                self._error = self._error or error
            except Exception as error:
                text = f"the situations have failed with {error!r}, so there is no verdict"
                self._error = self._error or OrdealError(text, "please report this as a bug in Ordeal", detail=traceback.format_exc())

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def _confirm(self, features: Features) -> None:
        self._recovered.wait()
        if self._cluster.faults.calm_since is not None:
            features.confirm()

    def _pursue(self, pursuit: Pursuit) -> None:
        self._workload_began.wait()
        during_faults = self._thread(pursuit.run_during_faults, self._await_new_feature)
        self._recovered.wait()
        pursuit.run_after_faults(during_faults.join)

    def _await_new_feature(self) -> bool:
        before = self._cluster.features.copy()
        while composed.RAISE_FEATURE in self._verbs and not self._cluster.faults.over.wait(FEATURE_POLL_S):
            if self._cluster.features != before:
                return True
        return False

    def _inject(self, rounds: ComposedRounds, count: int) -> None:
        with contextlib.suppress(TimeIsUp):
            if not self._schedule:
                self._compare(self._walk(rounds, wire.TOPIC, CALM_START_S, self._choose_rounds(rounds, count)))
            elif self._minimized_finding:
                [text], sought = self._schedule, self._minimized_finding
                minimize(text, lambda candidate: self._run_listed(rounds, candidate)[sought], self._journal.record_failing)
                self._journal.record_minimized()
                self.is_minimized = True
            else:
                for text in itertools.cycle(self._schedule):
                    self._run_listed(rounds, text)
        self.has_rounds_left = self.is_searching_alone = False

    def _run_listed(self, rounds: ComposedRounds, text: str) -> Counter[str]:
        """Returns the findings of one round. It has a new topic, so it does the same in any schedule, and hides nothing from the next."""
        before = self._journal.findings.copy()
        walk = self._walk(rounds, next(self._topics), composed.STEP_S, [text])
        self._threads.append(comparison := self._thread(self._retire, walk, before.keys()))
        comparison.join(COMPARISON_S * self._cluster.time_scale)  # a stalled partition must not stop the other rounds
        rounds.wait(0)
        walk.end_tap()
        with contextlib.suppress(NotReached):  # the next round reports a cluster that does not respond
            self._cluster.elect_preferred()
        return self._journal.findings.copy() - before

    def _compare(self, walk: Walk) -> Exception | None:
        with contextlib.closing(walk):
            return attempt(self._journal, COMPARED, walk.episode, Comparison(walk).run)[0]

    def _retire(self, walk: Walk, earlier_findings: Collection[str]) -> None:
        """The messages of a violation remain, and so does the first topic that shows a finding."""
        if self._compare(walk) or self._cluster.faults.over.is_set():
            return
        if not any(subject.violations for subject in walk.subjects):
            wire.file_of(self._journal.run, walk.episode.name).unlink(missing_ok=True)
            observations.file_of(self._journal.run, walk.episode.name).unlink()
        elif len(self._journal.findings) > len(earlier_findings):
            return
        if not self._keeps_topics:
            walk.delete_topic()

    def _walk(self, rounds: ComposedRounds, topic: str, calm_s: float, names: Iterable[str]) -> Walk:
        """Runs rounds beside a new walk. If that cannot begin, no further round runs."""
        episode, pace = Episode(self._cluster, topic, self._seed), self._cluster.pace
        deadline = pace.now() + FIRST_WRITE_S * self._cluster.time_scale
        episode.is_cancelled = lambda: self.is_searching_alone and pace.now() > deadline  # the trial's time has not begun
        try:
            walk = rounds.walk = self._patiently(functools.partial(Walk, episode, self._journal))
            if MESSAGE in rounds.injector.verbs:
                walk.tap_fetches(rounds.injector.nemesis, wire.file_of(self._journal.run, topic))
            self._patiently(walk.write_to_each)  # so that all replicas are fetching
        except Violation as violation:
            self._journal.record_violation(episode.finding(COMPARED, violation))
            raise TimeIsUp from violation
        except NotReached as reason:
            self._journal.record_missed(COMPARED, f"{reason}, after: {episode.steps[-1]}" if episode.steps else str(reason))
            raise TimeIsUp from reason
        episode.is_cancelled = bool
        try:
            with self._walking(walk), contextlib.ExitStack() as healing:
                healing.callback(rounds.injector.await_heals)
                if self.is_searching_alone:
                    self._run_search(rounds)
                    self.is_searching_alone = False
                self._workload_began.wait()
                rounds.wait(calm_s)
                for name in names:
                    self._run_search(rounds)
                    self._run_round(rounds, name)
        except TimeIsUp:
            self._recovered.wait()
        return walk

    def _run_search(self, rounds: Rounds) -> None:
        if not self._generations.is_due(self.rounds_ended):
            return

        def stopped(verb: str, nodes: Sequence[int]) -> contextlib.AbstractContextManager[None]:
            rounds.wait_until(lambda: self.is_searching_alone or self.is_workload_ready or self._cluster.faults.over.is_set(), math.inf)
            return rounds.stopped(verb, nodes)

        self.round = "of the search"
        rounds.injector.await_heals()
        with rounds.overtime():
            self._generations.run(self.rounds_ended, stopped)
        with contextlib.suppress(NotReached):  # the next round reports a cluster that does not respond
            rounds.recover(STALLED_MAX if self._schedule else 0)

    def _patiently[Result](self, step: Callable[[], Result]) -> Result:
        """Repeats a step for as long as the brokers are too busy to respond."""
        while not self._cluster.faults.over.is_set():
            with contextlib.suppress(NoValidResponse):
                return step()
        return step()

    @contextlib.contextmanager
    def _walking(self, walk: Walk) -> Iterator[None]:
        def repeat(step: Callable[[], float]) -> None:
            delay_s = 0.0
            while not (ended.wait(self._cluster.pace.extend(delay_s)) or self._cluster.faults.over.is_set()):
                with contextlib.suppress(NotReached):  # the walk's checks allow for requests with an unknown outcome
                    delay_s = WALK_PAUSE_S if self._generations.is_running else step()

        loops: list[Callable[[], float]] = [walk.elect, *Inspection(walk).loops()]
        for node in self._cluster.nodes:
            loops += [functools.partial(walk.read, node), *(functools.partial(walk.write, node, acks) for acks in (1, *[-1] * WRITERS))]
        self._is_faulting, ended = True, threading.Event()
        threads = [self._thread(repeat, loop) for loop in loops]
        try:
            yield
        finally:
            ended.set()
            for thread in threads:
                thread.join()
            self._is_faulting = False

    def _run_round(self, rounds: ComposedRounds, name: str) -> None:
        named = {catalog.name_of(one): one for one in rounds.available}
        if composed.WIPE in self._verbs:
            rounds.await_all_replicas()
        self.round = name
        rounds.reseed(self.rounds_ended)
        self._journal.record_round(name, rounds.walk.episode.name)
        with contextlib.suppress(NotReached):  # a broker did not respond, and the round has healed its faults
            with rounds.walk.moving():
                if name in named:
                    named[name](rounds)
                else:
                    rounds.compose(composed.parse(name, len(self._cluster.nodes)), self._journal.record_step)
            self.round = "recovery"
            rounds.recover(STALLED_MAX if self._schedule else 0)
            if not self._schedule:
                self._cluster.elect_preferred()
        rounds.wait(0)
        self.rounds_ended += 1

    def _await_warm_up(self, rounds: Rounds) -> None:
        def have_episodes_run() -> bool:
            return sum(one.has_run for one in self._pursuits) >= CALM_SHARE * len(self._pursuits)

        rounds.wait_until(have_episodes_run, CALM_START_MAX_S - CALM_START_S)
        rounds.wait_until(lambda: self.is_workload_ready, math.inf)

    def _choose_rounds(self, rounds: Rounds, count: int) -> Iterator[str]:
        """It ends with TimeIsUp, so that the replicas are compared only when the cluster has recovered."""
        self._await_warm_up(rounds)
        for chosen in itertools.islice(order(rounds.available, self._seed), count or None):
            deadline = time.monotonic() + REST_MAX_S * self._cluster.time_scale
            while self.rounds_ended and self.served_share < SERVED_SHARE and time.monotonic() < deadline:
                rounds.wait(REST_POLL_S)
            yield catalog.name_of(chosen)
        self.has_rounds_left = False
        self._cluster.faults.over.wait()
        raise TimeIsUp
