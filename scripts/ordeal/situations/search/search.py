"""Runs one generation of cases at a time, and examines those that fail."""

import contextlib
import copy
import dataclasses
import itertools
import math
import random
from collections import Counter, defaultdict
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor

from ordeal.situations import settings
from ordeal.situations.cluster import Cluster
from ordeal.situations.journal import Journal
from ordeal.situations.outcomes import NotReached, Unsupported
from ordeal.situations.search import restarts
from ordeal.situations.search.cases import SUBJECTS, CaseGenerator
from ordeal.situations.search.examination import Examination, Inconclusive
from ordeal.situations.search.generation import Generation, Stopper
from ordeal.situations.search.lockstep import Lockstep
from ordeal.situations.search.player import Ambiguous, Failure, Players

CASES, RESTARTS = 55, 3  # per generation; a slower broker gets fewer of both
CASES_ALONE = 84  # most of a generation's time goes to its restarts
GENERATION_MAX_S = 80
EXAMINATIONS_MAX = 3  # per generation, of failures that do not recur
ATTEMPTS = 3  # per generation, for a subject whose cases are all ambiguous


class Search:
    def __init__(self, cluster: Cluster, journal: Journal, seed: int, situations: Collection[str], is_alone: bool):
        """Unless the search `is_alone`, it leaves most of the trial to the episodes, and does not compare with Ordeal's broker."""
        self._is_alone = is_alone
        self._cluster, self._journal, self._random = cluster, journal, random.Random(f"{seed} search")
        self._players = Players(cluster)
        is_comparable = not cluster.is_reference and not settings.changing_responses(cluster.given_settings)
        self._lockstep = Lockstep(self._players, journal) if is_alone and is_comparable else None
        self._generators: dict[str, CaseGenerator] = {}
        for subject in filter(SUBJECTS.__contains__, situations):
            try:
                self._generators[subject] = CaseGenerator(subject, cluster, f"{seed} {subject}")
                journal.record_offered(self._generators[subject].offered)
            except Unsupported as reason:
                journal.record_unsupported(subject, str(reason))
        possible = restarts.possible_on(cluster)
        self._restarts = itertools.cycle(self._random.sample(possible, len(possible)))
        self._reported: set[tuple[str, ...]] = set()  # the places of confirmed failures

    def has_cases(self) -> bool:
        return bool(self._generators)

    def run_generation(self, stopped: Stopper) -> None:
        """No other fault may be active. The trial's end abandons the cases, but not the examination of one that has failed."""
        subjects = list(self._generators)
        # A slower broker gets one case per subject, so one lost response could leave that subject untested.
        for _ in range(ATTEMPTS):
            if not (subjects := self._run_cases(subjects, stopped)):
                break

    def _run_cases(self, subjects: Collection[str], stopped: Stopper) -> list[str]:
        """Returns the subjects whose cases were all ambiguous."""
        cluster = self._cluster
        kinds = list(itertools.islice(self._restarts, math.ceil(RESTARTS / cluster.time_scale)))
        count = max(1, round((CASES_ALONE if self._is_alone else CASES / cluster.time_scale) / len(self._generators)))
        cases = [self._generators[subject].generate(kinds) for subject in subjects for _ in range(count)]

        def generation_of(players: Players) -> Generation:
            generation = Generation(players, stopped, self._victim(kinds))
            generation.allow(GENERATION_MAX_S, cluster.faults.over.is_set)
            return generation

        generation, failures = generation_of(self._players), []
        plain = generation.run_plainly([case for case, _ in cases])
        if cluster.is_foreign:
            self._examine_each_rule(generation, [one for one in plain.values() if isinstance(one, Failure)])
        outcomes = generation.run_disturbed(plain)
        missed = sum(isinstance(outcome, NotReached) for outcome in outcomes)
        if generation.is_over() and not cluster.faults.over.is_set() and 2 * missed > len(cases):
            self._journal.record_undecided(cases[0][0].subject, f"only {len(cases) - missed} of {len(cases)} generated cases ended in time")
        for (case, covered), outcome in zip(cases, outcomes):
            if isinstance(outcome, NotReached):
                self._journal.record_missed(case.subject, str(outcome))
            elif outcome:
                failures.append(outcome)
            else:
                self._journal.record_reached(case.subject, choices=covered)
        self._examine(generation, [one for one in failures if not (cluster.is_foreign and one.is_plain)])
        if self._lockstep and not cluster.faults.over.is_set():
            self._lockstep.compare([case for case, _ in cases], generation_of)
        settled = {case.subject for (case, _), outcome in zip(cases, outcomes) if not isinstance(outcome, Ambiguous)}
        return [subject for subject in subjects if subject not in settled]

    def _victim(self, kinds: Collection[restarts.Restart]) -> int:
        """A request that Apache Kafka has forwarded to an isolated controller blocks all others for 30 s."""
        cluster, spared = self._cluster, None
        if restarts.Restart.ISOLATION in kinds and not cluster.is_reference:
            with contextlib.suppress(NotReached):  # any broker will do
                spared = cluster.active_controller()
        return self._random.choice([node for node in cluster.nodes if node != spared])

    def _examine_each_rule(self, generation: Generation, failures: list[Failure]) -> None:
        """A new implementation has many defects. Its plain failures are examined side by side, before a restart can add more."""
        by_name = defaultdict(list)
        for failure in failures:
            by_name[failure.finding.name()].append(failure)
        with ThreadPoolExecutor(max(1, len(by_name))) as pool:
            list(pool.map(lambda some: self._examine(copy.copy(generation), some), by_name.values()))

    def _examine(self, generation: Generation, failures: list[Failure]) -> None:
        """One bug often fails many cases, so this ends with the first new finding. It begins with the simplest, most frequent failure."""
        counts, refuted = Counter(failure.place for failure in failures), 0

        def order(one: Failure) -> tuple[int, ...]:
            return not self._is_on_record(one), not one.is_plain, -counts[one.place], one.case.needs_restart(), len(one.case.steps)

        has_new_finding = False
        for failure in sorted(failures, key=order):
            subject, text = failure.case.subject, failure.finding.text
            if has_new_finding:
                self._journal.record_missed(subject, f"this was not repeated, because another case had failed: {text}")
                continue
            if failure.place in self._reported or self._is_on_record(failure):
                self._journal.record_violation(failure.finding)
                continue
            try:
                if refuted == EXAMINATIONS_MAX:
                    raise Inconclusive(f"{refuted} other differences did not recur")
                examination = Examination(generation, failure)
                if not examination.confirm():
                    self._journal.record_missed(subject, f"this did not recur: {text}")
                    refuted += 1
                    continue
            except Inconclusive as reason:
                self._journal.record_undecided(subject, f"{text}, which could not be repeated ({reason})")
                continue
            examination.reduce()
            self._reported.add(failure.place)
            finding = dataclasses.replace(examination.failure.finding, needs=examination.failure.case.phrases())
            has_new_finding |= not self._journal.record_violation(finding).defect

    def _is_on_record(self, failure: Failure) -> bool:
        """Whether the failure is accepted, or has the evidence of a known defect whose shortest case is not worth the time."""
        explanation = self._journal.explain(failure.finding)
        is_wanted = self._is_alone and not explanation.accepted_by and explanation.defect not in self._journal.findings
        return bool(explanation.defect or explanation.accepted_by) and not is_wanted
