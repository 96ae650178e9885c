"""Repeats the episodes of one situation, and decides what their outcomes mean."""

import contextlib
import functools
import itertools
import random
import threading
from collections.abc import Callable
from dataclasses import replace

from ordeal.situations import catalog, causes, choices, disturbances, guest, settings
from ordeal.situations.causes import Form
from ordeal.situations.choices import DISTURBANCE, NONE, Offered
from ordeal.situations.cluster import Cluster
from ordeal.situations.episode import ELECTION, OFFLOAD, QUIET, RESTART, TOPIC_PREFIX, Episode
from ordeal.situations.journal import Journal
from ordeal.situations.outcomes import NoRace, NotReached, Unserved, Unsupported, Violation
from ordeal.situations.session import STALL_S

TOPICS_MAX = 30  # per situation
STAGGER_S = 0.3  # the first episodes begin within this time
DIAGNOSIS_S = 8  # for the repetitions that find what a violation needs
DISTURBED_REQUEST_MAX = 40  # an episode with more requests is polling


def offered_on(cluster: Cluster) -> Offered:
    return {**choices.shapes_for(cluster), DISTURBANCE: (NONE, *disturbances.possible_on(cluster))}


def attempt(
    journal: Journal, situation: str, episode: Episode, work: Callable[[], None], diagnose: Callable[[Violation], list[str]] | None = None
) -> tuple[Exception | None, bool]:
    """Records the outcome. Returns what ended the episode early, and whether that is a violation which no known defect explains."""
    variation = episode.variation
    with contextlib.closing(episode):
        try:
            with episode.expecting_fields():
                work()
        except NotReached as reason:
            (journal.record_unsupported if isinstance(reason, Unsupported) else journal.record_missed)(situation, str(reason))
            return None if isinstance(reason, NoRace) else reason, False
        except Violation as violation:
            finding = journal.dated(episode.finding(situation, violation))
            needs = diagnose(violation) if diagnose and not journal.is_known_defect(finding) else []
            return violation, not journal.record_violation(replace(finding, needs=needs)).defect
    journal.record_reached(situation, variation, episode.shape)
    return None, False


class Pursuit:
    def __init__(self, cluster: Cluster, journal: Journal, seed: int, situation: str):
        self._cluster, self._journal, self._seed, self._situation = cluster, journal, seed, situation
        self._random = random.Random(f"{seed} {situation}")
        self._variations = itertools.cycle(self._order_of_variations())
        self._versions = itertools.cycle(self._random.sample((1, 2), 2))
        # The first episode is plain, so that a broker that lacks a codec or a setting still reaches the situation.
        self._choices = itertools.chain([{}], choices.covering(offered_on(cluster), random.Random(f"{seed} {situation} choices")))
        self._numbers = itertools.count(1)
        self._topic, self._topics = "", 0  # one that no episode is using, and how many were created
        self._requests = 1  # of the first episode
        self._lock = threading.Lock()
        self._needs_last_episodes = True
        self.has_run = False  # an episode has ended
        self._unserved: dict[tuple[str, int], Form | None] = {}  # by variation and transaction version: its latest episode, if that was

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
        while self._topics < topics_max and not cluster.faults.over.wait(cluster.pace.extend(rest_s * cluster.time_scale)):
            disturbed_request = 1 + int(self._random.random() * min(self._requests, DISTURBED_REQUEST_MAX))
            form = Form(next(self._variations), self._next_version(), next(self._choices), disturbed_request)
            ended, is_new_finding = self._attempt(self._episode(form), form)
            if is_new_finding or (isinstance(ended, Unsupported) and not await_new_feature()):
                return False
            is_late = cluster.faults.calm_since and cluster.pace.now() - cluster.faults.calm_since > STALL_S * cluster.time_scale
            if ended and is_late and not isinstance(ended, Unserved):
                return False  # it has waited for a calm cluster already
            if isinstance(ended, Unserved) or not ended:
                variation = QUIET if form.variation == QUIET else ELECTION
                self._unserved[variation, form.transaction_version] = form._replace(variation=variation) if ended else None
            rest_s = self._random.uniform(0, 2) * (1 + self._topics / 2) if self._journal.reached[self._situation] else 0.5
        return True

    def run_after_faults(self, await_earlier: Callable[[], None] = lambda: None) -> None:
        """Runs once without a failover, which could clear a stall, and once in each form that the cluster has not served.

        The first of these runs beside an episode that began during the faults, for whose end `await_earlier` waits.
        """
        first = Form(QUIET, self._next_version(), {})
        is_served = self._needs_last_episodes and self._is_served(first)
        await_earlier()
        for form in filter(None, self._unserved.values()):
            is_new = form.dimensions() or form.transaction_version != first.transaction_version
            if is_new and is_served and self._needs_last_episodes:
                is_served = self._is_served(form)

    def _is_served(self, form: Form) -> bool:
        """On a healthy cluster, a valid request must succeed and a guaranteed effect must come."""
        was_starved = self._cluster.pace.watch_starvation()
        for number in itertools.count(1):
            ended, _ = self._attempt(episode := self._episode(form), form)
            if not isinstance(ended, Unserved) or self._cluster.faults.calm_since is None:
                return not isinstance(ended, Violation)
            if keys := settings.changing_responses(self._cluster.given_settings):
                self._journal.record_turned_off(self._situation, f"{ended}, which {keys[0]} may explain", f"the setting {keys[0]}")
                break
            if number >= ended.attempts:
                text = f"in {number} successive attempts on a healthy cluster: {ended}"
                if was_starved() and ended.violated != "stalled":  # a session or a lock may have expired each time
                    self._journal.record_undecided(self._situation, f"{text}, but this machine was slow")
                else:
                    finding = self._journal.dated(episode.finding(self._situation, violation := Violation(ended.violated, text)))
                    self._journal.record_violation(replace(finding, needs=self._diagnose(episode, form, violation)))
                break
        return False

    def _next_version(self) -> int:
        return next(self._versions) if self._cluster.features["transaction.version"] >= 2 else 1

    def _new_episode(self, form: Form, seed: str = "") -> Episode:
        name = f"{self._cluster.guest_prefix or TOPIC_PREFIX}{self._situation}.{next(self._numbers)}"
        episode = Episode(self._cluster, name, self._seed, form.variation, form.transaction_version, form.choices)
        if seed:
            episode.reseed(seed)
        if (disturbance := form.choices.get(DISTURBANCE, NONE)) != NONE:
            episode.before_request = disturbances.Interruption(episode, disturbance, form.disturbed_request).before_request
        return episode

    def _episode(self, form: Form) -> Episode:
        episode = self._new_episode(form)
        self._cluster.admit(episode.name)
        episode.is_known_defect = lambda violation: self._journal.is_known_defect(episode.finding(self._situation, violation))
        with self._lock:
            episode.reusable_topic, self._topic = self._topic, ""
        return episode

    def _attempt(self, episode: Episode, form: Form) -> tuple[Exception | None, bool]:
        work = functools.partial(catalog.EPISODES[self._situation], episode)
        ended, is_new_finding = attempt(self._journal, self._situation, episode, work, functools.partial(self._diagnose, episode, form))
        with self._lock:
            self._topic, self._topics = "" if ended else episode.reusable_topic, self._topics + len(episode.created_topics)
        if not self.has_run:
            self._requests, self.has_run = episode.requests, True
        return ended, is_new_finding

    def _diagnose(self, episode: Episode, form: Form, violation: Violation) -> list[str]:
        """One bug often violates many situations at once, and their repetitions together would overload the cluster."""
        if violation.property == "stalled" or not self._journal.diagnosing.acquire(blocking=False):
            return []
        try:
            repetition, work = functools.partial(self._new_episode, seed=episode.seed), catalog.EPISODES[self._situation]
            limit_s = self._cluster.pace.extend(DIAGNOSIS_S * self._cluster.time_scale**0.5)
            return causes.needs_of(violation.property, form, repetition, work, limit_s)
        finally:
            self._journal.diagnosing.release()
