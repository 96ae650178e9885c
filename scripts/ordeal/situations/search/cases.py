"""Generates cases: operations of one subject, with disturbances between them, and the choices of the disturbed run."""

import itertools
import random
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ordeal.situations import choices, disturbances
from ordeal.situations.choices import DISTURBANCE, Choices, Offered
from ordeal.situations.cluster import Cluster
from ordeal.situations.disturbances import ELECTION, RESTART
from ordeal.situations.search.operations.administration import AdminClients
from ordeal.situations.search.operations.base import RELOAD, Clients
from ordeal.situations.search.operations.groups import ClassicGroupClients, ConsumerGroupClients
from ordeal.situations.search.operations.logs import DELETION, LogClients
from ordeal.situations.search.operations.shares import ShareClients
from ordeal.situations.search.operations.tables import COMPACTION, TableClients
from ordeal.situations.search.operations.transactions import TransactionClients
from ordeal.situations.search.restarts import Restart

SUBJECTS: dict[str, tuple[type[Clients], str]] = {
    "generated-log": (LogClients, "Producers write, retry and change their epoch, and readers look up, read and delete records."),
    "generated-table": (TableClients, "Producers write values and tombstones to a compacted partition, also in transactions."),
    "generated-transactions": (TransactionClients, "Transactions write records and offsets, and their producers retry and are fenced."),
    "generated-classic-group": (ClassicGroupClients, "Dynamic and static members join, leave, are replaced and commit offsets."),
    "generated-consumer-group": (ConsumerGroupClients, "The same happens with the consumer protocol, while partitions are revoked."),
    "generated-share-group": (ShareClients, "A share consumer accepts, releases and rejects records."),
    "generated-admin": (AdminClients, "Settings, partitions, quotas, credentials and ACLs are changed and described."),
}
ABSENCE = "a broker's absence"  # it begins with STOP
STOP, START = "stop", "start"
SECOND_IS_RESTART = 0.5  # a restart loses all state in memory, so it finds most
OPERATIONS = (4, 10)  # before each disturbance
WHILE_ABSENT = (1, 4)
KEPT_SHARE = 0.8  # of the kinds of operations in one case, so that none always masks another


class Step(NamedTuple):
    verb: str  # an operation or a disturbance
    seed: int


class Case(NamedTuple):
    subject: str
    steps: tuple[Step, ...]
    shape: Choices  # of the disturbed run
    restart: Restart  # if it has one
    transaction_version: int
    seed: int

    @property
    def clients(self) -> type[Clients]:
        return SUBJECTS[self.subject][0]

    def is_disturbance(self, step: Step) -> bool:
        return step.verb not in self.clients.OPERATIONS

    def undisturbed(self) -> "Case":
        return self._replace(steps=tuple(step for step in self.steps if not self.is_disturbance(step)), shape={})

    def needs_restart(self) -> bool:
        return any(step.verb in (RESTART, STOP) for step in self.steps)

    def phrases(self) -> list[str]:
        """Describes how the disturbed run differs from the other."""
        names = {STOP: ABSENCE, RESTART: self.restart.phrase}
        if self._misses_nothing():
            names[STOP] = self.restart.phrase
        verbs = [names.get(step.verb, step.verb) for step in self.steps if self.is_disturbance(step) and step.verb != START]
        return [*choices.phrases(self.shape), *([f"after {', then '.join(verbs)}"] if verbs else [])]

    def _misses_nothing(self) -> bool:
        return (STOP, START) in itertools.pairwise(step.verb for step in self.steps)


class CaseGenerator:
    def __init__(self, subject: str, cluster: Cluster, seed: str):
        """Raises Unsupported if the cluster lacks what the subject needs."""
        self._subject, self._clients, self._random = subject, SUBJECTS[subject][0], random.Random(seed)
        self._clients.need(cluster)
        generic = disturbances.possible_on(cluster)
        needs = {RELOAD: ELECTION, COMPACTION: disturbances.ROLL, DELETION: RESTART}  # what a cluster must allow for these
        self._possible = [name for name in self._clients.DISTURBANCES if needs.get(name, name) in generic]
        self._restarts = [RESTART, *([ABSENCE] if ELECTION in generic and len(cluster.nodes) > 2 else [])]
        shapes = choices.shapes_for(cluster)
        if not issubclass(self._clients, LogClients):
            shapes = {choices.VERSIONS: shapes[choices.VERSIONS]}
        self.offered: Offered = {**shapes, DISTURBANCE: [*self._possible, *self._restarts]}
        self._combinations = choices.covering(self.offered, self._random)
        self._transaction_versions = (1, 2) if cluster.features["transaction.version"] >= 2 else (1,)

    def generate(self, restarts: Sequence[Restart]) -> tuple[Case, Choices]:
        """Returns a case, and the choices that it covers. It has two disturbances, of which at most one is a restart."""
        chance, chosen, restart = self._random, next(self._combinations), self._random.choice(restarts)
        if restart.is_of_all and chosen[DISTURBANCE] == ABSENCE:
            chosen[DISTURBANCE] = RESTART
        verbs = [chosen[DISTURBANCE]]
        if chosen[DISTURBANCE] not in self._restarts and chance.random() < SECOND_IS_RESTART:
            verbs.append(RESTART if restart.is_of_all else chance.choice(self._restarts))
        elif self._possible:
            verbs.append(chance.choice(self._possible))
        chance.shuffle(verbs)
        steps = tuple(Step(verb, chance.getrandbits(32)) for verb in _verbs(self._clients, verbs, self._possible, chance))
        shape = choices.unusual({name: value for name, value in chosen.items() if name != DISTURBANCE})
        return Case(self._subject, steps, shape, restart, chance.choice(self._transaction_versions), chance.getrandbits(32)), chosen


def _verbs(clients: type[Clients], chosen: Sequence[str], possible: Sequence[str], chance: random.Random) -> Iterator[str]:
    most = max(clients.OPERATIONS.values())
    weights = {verb: weight for verb, weight in clients.OPERATIONS.items() if weight == most or chance.random() < KEPT_SHARE}

    def operations(counts: tuple[int, int]) -> list[str]:
        return chance.choices(list(weights), list(weights.values()), k=chance.randint(*counts))

    def sometimes(verb: str) -> list[str]:
        return [verb] if verb in possible and chance.random() < 0.6 else []

    yield from operations(WHILE_ABSENT)
    yield from sometimes(ELECTION)  # so that the log has several leader epochs
    for disturbance in chosen:
        yield from operations(OPERATIONS)
        if disturbance == ABSENCE:
            yield from (STOP, *operations(WHILE_ABSENT), *sometimes(COMPACTION), START)
        elif disturbance == DELETION:
            yield from ("consume", DELETION)
        else:  # whatever a disturbance loses is more likely to be gone if the log no longer has it either
            yield from (*sometimes(COMPACTION), *sometimes(disturbances.ROLL), disturbance)
        yield from chance.sample(clients.CHECKS, (len(clients.CHECKS) + 1) // 2)
    yield from operations(WHILE_ABSENT)
    yield from clients.CHECKS
