"""Repeats the episodes of one situation, and decides what their outcomes mean."""

import contextlib
import functools
import itertools
import random
import threading
from collections.abc import Callable

from ordeal.situations import catalog, guest, settings
from ordeal.situations.cluster import Cluster
from ordeal.situations.episode import ELECTION, OFFLOAD, QUIET, RESTART, STALL_S, TOPIC_PREFIX, Episode
from ordeal.situations.journal import Journal
from ordeal.situations.outcomes import NoRace, NotReached, Unserved, Unsupported, Violation

TOPICS_MAX = 30  # per situation
STAGGER_S = 0.3  # the first episodes begin within this time


def attempt(journal: Journal, situation: str, episode: Episode, work: Callable[[], None]) -> tuple[Exception | None, bool]:
    """Records the outcome. Returns what ended the episode early, and whether that is a violation which no known defect explains."""
    variation = episode.variation
    with contextlib.closing(episode):
        try:
            work()
        except NotReached as reason:
            journal.record_missed(situation, str(reason))
            return None if isinstance(reason, NoRace) else reason, False
        except Violation as violation:
            return violation, not journal.record_violation(episode.finding(situation, violation)).defect
    journal.record_reached(situation, variation)
    return None, False


class Pursuit:
    def __init__(self, cluster: Cluster, journal: Journal, seed: int, situation: str):
        self._cluster, self._journal, self._seed, self._situation = cluster, journal, seed, situation
        self._random = random.Random(f"{seed} {situation}")
        self._variations = itertools.cycle(self._order_of_variations())
        self._versions = itertools.cycle(self._random.sample((1, 2), 2))
        self._numbers = itertools.count(1)
        self._topic, self._topics = "", 0  # one that no episode is using, and how many were created
        self._lock = threading.Lock()
        self._needs_last_episodes = True
        self.has_run = False  # an episode has ended
        self._unserved: dict[tuple[str, int], bool] = {}  # by variation and transaction version: whether its latest episode was

    def _order_of_variations(self) -> tuple[str, ...]:
        if self._cluster.has_tiered_storage:
            return OFFLOAD, ELECTION, OFFLOAD, RESTART
        return (QUIET, ELECTION) if self._cluster.guest_prefix else (QUIET, *self._random.sample((ELECTION, RESTART), 2))

    def run_during_faults(self, await_new_feature: Callable[[], bool]) -> None:
        self._needs_last_episodes = self._repeat(await_new_feature)

    def _repeat(self, await_new_feature: Callable[[], bool]) -> bool:
        """Repeats the situation in each variation. Returns whether the last episodes are still to run."""
        cluster, rest_s = self._cluster, self._random.uniform(0, STAGGER_S) / self._cluster.time_scale
        topics_max = guest.TOPICS_MAX if cluster.guest_prefix else TOPICS_MAX
        while self._topics < topics_max and not cluster.faults_over.wait(cluster.pace.extend(rest_s * cluster.time_scale)):
            variation, version = next(self._variations), self._next_version()
            ended, is_new_finding = self._attempt(self._episode(variation, version))
            if is_new_finding or (isinstance(ended, Unsupported) and not await_new_feature()):
                return False
            is_late = cluster.calm_since and cluster.pace.now() - cluster.calm_since > STALL_S * cluster.time_scale
            if ended and is_late and not isinstance(ended, Unserved):
                return False  # it has waited for a calm cluster already
            if isinstance(ended, Unserved) or not ended:
                self._unserved[QUIET if variation == QUIET else ELECTION, version] = bool(ended)
            rest_s = self._random.uniform(0, 2) * (1 + self._topics / 2) if self._journal.reached[self._situation] else 0.5
        return True

    def run_after_faults(self, await_earlier: Callable[[], None] = lambda: None) -> None:
        """Runs once without a failover, which could clear a stall, and once in each form that the cluster has not served.

        The first of these runs beside an episode that began during the faults, for whose end `await_earlier` waits.
        """
        first = (QUIET, self._next_version())
        is_served = self._needs_last_episodes and self._is_served(*first)
        await_earlier()
        for form in filter(self._unserved.get, self._unserved):
            if form != first and is_served and self._needs_last_episodes:
                is_served = self._is_served(*form)

    def _is_served(self, variation: str, version: int) -> bool:
        """On a healthy cluster, a valid request must succeed and a guaranteed effect must come."""
        was_starved = self._cluster.pace.watch_starvation()
        for number in itertools.count(1):
            ended, _ = self._attempt(episode := self._episode(variation, version))
            if not isinstance(ended, Unserved) or self._cluster.calm_since is None:
                return not isinstance(ended, Violation)
            if keys := settings.changing_responses(self._cluster.given_settings):
                self._journal.record_turned_off(self._situation, f"{ended}, which {keys[0]} may explain", f"the setting {keys[0]}")
                break
            if number >= ended.attempts:
                text = f"in {number} successive attempts on a healthy cluster: {ended}"
                if was_starved() and ended.violated != "stalled":  # a session or a lock may have expired each time
                    self._journal.record_undecided(self._situation, f"{text}, but this machine was slow")
                else:
                    self._journal.record_violation(episode.finding(self._situation, Violation(ended.violated, text)))
                break
        return False

    def _next_version(self) -> int:
        return next(self._versions) if self._cluster.features["transaction.version"] >= 2 else 1

    def _episode(self, variation: str, version: int) -> Episode:
        name = f"{self._cluster.guest_prefix or TOPIC_PREFIX}{self._situation}.{next(self._numbers)}"
        self._cluster.admit(name)
        episode = Episode(self._cluster, name, self._seed, variation, version)
        episode.is_known_defect = lambda violation: self._journal.is_known_defect(episode.finding(self._situation, violation))
        with self._lock:
            episode.reusable_topic, self._topic = self._topic, ""
        return episode

    def _attempt(self, episode: Episode) -> tuple[Exception | None, bool]:
        ended, is_new_finding = attempt(
            self._journal, self._situation, episode, functools.partial(catalog.EPISODES[self._situation], episode)
        )
        with self._lock:
            self._topic, self._topics = "" if ended else episode.reusable_topic, self._topics + episode.topics_created
        self.has_run = True
        return ended, is_new_finding
