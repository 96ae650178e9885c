"""Runs cases without disturbances on Ordeal's broker and on the tested one. Either may be wrong, so a difference is no violation."""

import contextlib
import itertools
import socket
from collections.abc import Callable, Iterator, Sequence

from ordeal.kafka import admin
from ordeal.situations import settings
from ordeal.situations.cluster import Cluster
from ordeal.situations.disturbances import REPLICAS
from ordeal.situations.journal import Journal
from ordeal.situations.search.cases import Case
from ordeal.situations.search.examination import Examination, Inconclusive
from ordeal.situations.search.generation import Generation
from ordeal.situations.search.player import Failure, Players
from ordeal.throwaway.broker import Broker

EXAMINATIONS_MAX = 2  # per generation


@contextlib.contextmanager
def reference_for(cluster: Cluster) -> Iterator[Cluster]:
    with Broker(min(REPLICAS, len(cluster.nodes)), settings=settings.REQUIRED) as broker:
        brokers = admin.discover_brokers(admin.endpoints(broker.bootstrap))
        with contextlib.closing(Cluster(brokers, socket.create_connection, cluster.time_scale)) as reference:
            yield reference


class Lockstep:
    def __init__(self, players: Players, journal: Journal):
        self._players, self._journal = players, journal
        self._reported: set[tuple[str, ...]] = set()  # the places of confirmed differences

    def compare(self, cases: Sequence[Case], generation_of: Callable[[Players], Generation]) -> None:
        with reference_for(self._players.cluster) as reference:
            generation = generation_of(self._players.compared_with(reference))
            outcomes = generation.compare([case.undisturbed() for case in cases if case.clients.IS_SPECIFIED])
            differences = sorted(
                (one for one in outcomes if isinstance(one, Failure) and one.expected), key=lambda one: len(one.case.steps)
            )
            self._journal.record_compared(outcomes.count(None) + len(differences))
            for difference in itertools.islice(filter(self._is_new, differences), EXAMINATIONS_MAX):
                self._examine(Examination(generation, difference))

    def _is_new(self, difference: Failure) -> bool:
        return difference.place not in self._reported and not self._journal.is_known_defect(difference.finding)

    def _examine(self, examination: Examination) -> None:
        with contextlib.suppress(Inconclusive):  # a later generation can find it again
            if examination.confirm():
                examination.reduce()
                self._reported.add(examination.failure.place)
                self._journal.record_difference(examination.failure.finding)
