"""Generates cases: operations of one subject, with disturbances between them, and the choices of the disturbed run."""

import itertools
import random
import time
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ordeal.situations import choices, disturbances
from ordeal.situations.choices import DISTURBANCE, NONE, Choices, Offered
from ordeal.situations.cluster import Cluster
from ordeal.situations.disturbances import ELECTION, RESTART
from ordeal.situations.search.operations.administration import AdminClients
from ordeal.situations.search.operations.base import COMPACTION, RELOAD, Clients
from ordeal.situations.search.operations.groups import ClassicGroupClients, ConsumerGroupClients
from ordeal.situations.search.operations.logs import DELETION, RECORD_AGE_MS, RETENTION, LogClients
from ordeal.situations.search.operations.sessions import SessionClients
from ordeal.situations.search.operations.shares import ShareClients
from ordeal.situations.search.operations.subscriptions import ConsumerSubscriptions, ShareSubscriptions, StreamsSubscriptions
from ordeal.situations.search.operations.tables import TableClients
from ordeal.situations.search.operations.topics import TopicClients
from ordeal.situations.search.operations.transactions import TransactionClients
from ordeal.situations.search.restarts import Restart

SUBJECTS: dict[str, tuple[type[Clients], str]] = {
    "generated-log": (LogClients, "Producers write, retry and change their epoch, and readers look up, read and delete records."),
    "generated-table": (TableClients, "Producers write values and tombstones to a compacted partition, also in transactions."),
    "generated-transactions": (TransactionClients, "Transactions write records and offsets, and their producers retry and are fenced."),
    "generated-fetch-session": (SessionClients, "A consumer polls, seeks and pauses several partitions in incremental fetch sessions."),
    "generated-classic-group": (ClassicGroupClients, "Dynamic and static members join, leave, are replaced and commit offsets."),
    "generated-consumer-group": (ConsumerGroupClients, "The same happens with the consumer protocol, while partitions are revoked."),
    "generated-subscriptions": (ConsumerSubscriptions, "Consumers change their subscriptions, and topics appear, grow and vanish."),
    "generated-share-subscriptions": (ShareSubscriptions, "The same happens in a share group, which must deliver each record once."),
    "generated-streams-group": (StreamsSubscriptions, "The same happens to the source topics of a streams group with standby tasks."),
    "generated-share-group": (ShareClients, "A share consumer accepts, releases and rejects records, also those of transactions."),
    "generated-topics": (TopicClients, "Topics are created, configured, grown, written, deleted and described by each broker."),
    "generated-admin": (AdminClients, "Settings, partitions, quotas, credentials and ACLs are changed and described."),
}
ABSENCE = "a broker's absence"  # it begins with STOP
STOP, START = "stop", "start"
OPERATIONS = (3, 8)  # before each disturbance
AT_ENDS, WHILE_ABSENT = (1, 3), (3, 7)
TAIL_PARTS, TAIL_OPERATIONS = 2, 16  # each part has other kinds of operations
KEPT_SHARES = (0.5, 0.85)  # of the kinds of operations in one case, so that none always masks another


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
    first_timestamp: int
    tail: tuple[Step, ...] = ()  # operations that only the plain run has; they cost little, and are checked by their predictions

    @property
    def clients(self) -> type[Clients]:
        return SUBJECTS[self.subject][0]

    def is_disturbance(self, step: Step) -> bool:
        return step.verb not in self.clients.OPERATIONS

    def undisturbed(self) -> Case:
        return self._replace(steps=tuple(step for step in self.steps if not self.is_disturbance(step)), shape={}, tail=())

    def needs_restart(self) -> bool:
        return any(step.verb in (RESTART, STOP) for step in self.steps)

    def phrases(self) -> list[str]:
        """Describes the operations, and how the disturbed run differs from the other."""
        names = {STOP: ABSENCE, RESTART: self.restart.phrase}
        if self._misses_nothing() or self.restart == Restart.ISOLATION:
            names[STOP] = self.restart.phrase
        operations = dict.fromkeys(step.verb.replace("_", " ") for step in self.undisturbed().steps)
        verbs = [names.get(step.verb, step.verb) for step in self.steps if self.is_disturbance(step) and step.verb != START]
        after = [f"after {', then '.join(verbs)}"] if verbs else []
        return [*choices.phrases(self.shape), *after, f"with these operations: {', '.join(operations)}"]

    def _misses_nothing(self) -> bool:
        return (STOP, START) in itertools.pairwise(step.verb for step in self.steps)


class CaseGenerator:
    def __init__(self, subject: str, cluster: Cluster, seed: str):
        """Raises Unsupported if the cluster lacks what the subject needs."""
        self._subject, self._clients, self._random = subject, SUBJECTS[subject][0], random.Random(seed)
        self._clients.need(cluster)
        generic = disturbances.possible_on(cluster)
        # What a cluster must allow for the disturbances of the search:
        needs = {RELOAD: ELECTION, COMPACTION: disturbances.ROLL, DELETION: RESTART, RETENTION: disturbances.ROLL}
        timers, deletes = cluster.has_short_timers, cluster.version("DeleteRecords") >= 0
        works = {RELOAD: not cluster.is_foreign, COMPACTION: timers, RETENTION: timers, DELETION: deletes}
        self._possible = [name for name in self._clients.DISTURBANCES if needs.get(name, name) in generic and works.get(name, True)]
        left_out = [*(() if cluster.is_reference else self._clients.ONLY_ON_REFERENCE)]
        left_out += self._clients.NOT_ON_FOREIGN if cluster.is_foreign else ()
        self._operations = {verb: weight for verb, weight in self._clients.OPERATIONS.items() if verb not in left_out}
        self._restarts = [RESTART, *([ABSENCE] if ELECTION in generic and len(cluster.nodes) > 2 else [])]
        if cluster.is_foreign and self._clients.HAS_MEMBERS:  # the protocol lets a coordinator forget them
            self._restarts = []
        shapes = choices.shapes_for(cluster)
        if not issubclass(self._clients, LogClients):
            shapes = {choices.VERSIONS: shapes[choices.VERSIONS]}
        self.offered: Offered = {**shapes, DISTURBANCE: [*self._possible, *self._restarts] or [NONE]}
        self._combinations = choices.covering(self.offered, self._random)
        self._transaction_versions = (1, 2) if cluster.features["transaction.version"] >= 2 else (1,)

    def generate(self, restarts: Sequence[Restart]) -> tuple[Case, Choices]:
        """Returns a case, and the choices that it covers. It has a restart, which finds most, and one other disturbance."""
        chance, chosen, restart = self._random, next(self._combinations), self._random.choice(restarts)
        if restart.is_of_all and chosen[DISTURBANCE] == ABSENCE:
            chosen[DISTURBANCE] = RESTART
        verbs = [] if chosen[DISTURBANCE] == NONE else [chosen[DISTURBANCE]]
        if self._restarts and chosen[DISTURBANCE] not in self._restarts:
            verbs.append(RESTART if restart.is_of_all else self._restarts[-1])
        elif self._possible:
            verbs.append(chance.choice(self._possible))
        chance.shuffle(verbs)
        parts = [(*self._some(self._weights(), TAIL_OPERATIONS), chance.choice(self._clients.CHECKS)) for _ in range(TAIL_PARTS)]
        steps, tail = (tuple(Step(verb, chance.getrandbits(32)) for verb in some) for some in (self._verbs(verbs), itertools.chain(*parts)))
        shape = choices.unusual({name: value for name, value in chosen.items() if name != DISTURBANCE})
        version, first_timestamp = chance.choice(self._transaction_versions), int(time.time() * 1000) - RECORD_AGE_MS
        return Case(self._subject, steps, shape, restart, version, chance.getrandbits(32), first_timestamp, tail), chosen

    def _weights(self) -> dict[str, float]:
        most, share = max(self._operations.values()), self._random.choice(KEPT_SHARES)
        return {verb: weight for verb, weight in self._operations.items() if weight == most or self._random.random() < share}

    def _some(self, weights: dict[str, float], count: int) -> list[str]:
        return self._random.choices(list(weights), list(weights.values()), k=count)

    def _verbs(self, chosen: Sequence[str]) -> Iterator[str]:
        chance, checks, weights = self._random, self._clients.CHECKS, self._weights()

        def operations(counts: tuple[int, int]) -> list[str]:
            return self._some(weights, chance.randint(*counts))

        def prepared(verb: str) -> list[str]:
            return ["consume", verb] if verb in (DELETION, RETENTION) else [verb]

        def sometimes(verb: str, probability: float = 0.6) -> list[str]:
            return prepared(verb) if verb in self._possible and chance.random() < probability else []

        def cleanup(probability: float) -> list[str]:
            """Whatever a disturbance loses is more likely to be gone if the log no longer has it either."""
            if self._clients.IS_COMPACTED:
                return sometimes(COMPACTION, 0.9)
            return sometimes(DELETION, probability) or sometimes(COMPACTION, probability / 2)

        yield from operations(AT_ENDS)
        yield from sometimes(ELECTION)  # so that the log has several leader epochs
        yield from sometimes(disturbances.ROLL, 0.4)
        for disturbance in chosen:
            yield from operations(OPERATIONS)
            if disturbance == ABSENCE:
                yield from (STOP, *self._some(self._operations, chance.randint(*WHILE_ABSENT)), *cleanup(0.8), START)
            else:
                yield from (*cleanup(0.4), *prepared(disturbance))
            yield from chance.sample(checks, (len(checks) + 1) // 2)
        yield from operations(AT_ENDS if chosen else OPERATIONS)
        yield from checks
