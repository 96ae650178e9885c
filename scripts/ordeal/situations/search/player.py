"""Runs a case once, either with its disturbances and choices, or plainly."""

import contextlib
import copy
import dataclasses
import functools
import itertools
import random
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from ordeal.defects.finding import Circumstance, Finding
from ordeal.kafka.client import Partition, Roles
from ordeal.kafka.routing import Coordinator
from ordeal.situations import disturbances, settings
from ordeal.situations.choices import Choices
from ordeal.situations.cluster import Cluster
from ordeal.situations.disturbances import ELECTION, RESTART, RETURN
from ordeal.situations.episode import OFFLOAD, TOPIC_PREFIX
from ordeal.situations.faults import hosts
from ordeal.situations.outcomes import NotReached, Overdue, Unserved, Violation
from ordeal.situations.search import rules
from ordeal.situations.search.cases import START, STOP, Case, Step
from ordeal.situations.search.operations.base import COMPACTION, RELOAD, Clients
from ordeal.situations.search.operations.logs import DELETION, RETENTION, LogClients
from ordeal.situations.search.restarts import Restart, Ticket
from ordeal.situations.search.run import Difference, Run, View

CLEAN_UP_S, POLL_S = 2, 0.1


class Ambiguous(NotReached):
    """A response differs, but an earlier request was retried and may have taken effect twice."""


@dataclass
class Failure:
    case: Case  # up to the step that failed
    place: tuple[str, ...]  # failures with the same place count as the same
    finding: Finding
    expected: list[View]  # the responses of the plain run up to there; empty if the failure needs no comparison
    durations: dict[int, float]  # of the disturbances, by the number of the step
    is_plain: bool  # the plain run has failed


def is_former_leaders(violated: str, node: int, roles: Roles) -> bool:
    """Whether the state of this replica can explain a violation."""
    return node not in roles.isr if violated == "stalled" else node == roles.leader


class Player:
    def __init__(self, run: Run, case: Case, is_over: Callable[[], bool]):
        self.run, self.case = run, case
        self.ticket: Ticket | None = None  # while it waits for a restart, or a broker is down
        run.is_cancelled = is_over
        self._durations: dict[int, float] = {}
        self._diverged: dict[Partition, int] = {}  # the former leader, if it returned when a deletion hid its divergence

    def play_plainly(self, pauses: Mapping[int, float] | None = None) -> Failure | None:
        """Raises NotReached if the run cannot be completed. `pauses` replace the disturbances."""
        return self._play((*self.case.steps, *self.case.tail), lambda _, number: self.run.pause((pauses or {}).get(number, 0)))

    def play_disturbed(self, victim: int) -> Failure | None:
        """Raises NotReached if the run cannot be completed, or if a retry may explain its difference."""
        self.run.variation = OFFLOAD  # if the topic is tiered, a replica is rebuilt from tiered storage
        return self._play(self.case.steps, functools.partial(self._disturb, victim))

    def _play(self, steps: tuple[Step, ...], disturb: Callable[[Clients, int], None]) -> Failure | None:
        run = self.run
        with contextlib.closing(run), run.expecting_fields(), contextlib.ExitStack() as cleanup:
            cleanup.callback(self._delete_topics)
            done = 0
            try:
                with run.uncompared():
                    clients = self.case.clients(run, self.case.first_timestamp)
                    cleanup.callback(self._close, clients)
                    clients.await_leaders()
                for done, step in enumerate(steps, 1):
                    if self.case.is_disturbance(step):
                        began = time.monotonic()
                        with run.uncompared():
                            disturb(clients, done - 1)
                        self._durations[done - 1] = time.monotonic() - began
                    else:
                        getattr(clients, step.verb)(random.Random(step.seed))
            except (Difference, Violation, Unserved) as error:
                return self._failure(error, self.case._replace(steps=steps[:done], tail=()))
        return None

    def _failure(self, error: Difference | Violation | Unserved, case: Case) -> Failure:
        run, step = self.run, case.steps[-1] if case.steps else None
        place: tuple[str, ...] = ()
        expected: list[View] = []
        if isinstance(error, Overdue):
            violation = Violation(error.violated, str(error))
        elif isinstance(error, Violation):
            violation = error
        elif not step or case.is_disturbance(step):
            raise error
        elif run.is_ambiguous:
            raise Ambiguous("a retried request may have taken effect twice")
        elif not run.is_compared and (keys := settings.changing_responses(run.cluster.given_settings)):
            raise NotReached(f"a response is not the predicted one, which {keys[0]} may explain")
        elif isinstance(error, Difference):
            violation, place, expected = rules.violation_of(step.verb, error), error.place(), run.expected_so_far()
        else:
            violation, expected = Violation(error.violated, str(error)), run.expected_so_far()
        finding = dataclasses.replace(run.finding(case.subject, violation), steps=list(map(str, run.lines)))
        for at, node in self._diverged.items():
            is_affected = str(at) in finding.offsets and is_former_leaders(finding.property, node, run.cluster.roles(at, refresh=False))
            if is_affected and not finding.circumstance:
                finding = dataclasses.replace(finding, circumstance=Circumstance.DIVERGED_BELOW_START)
        place, is_plain = (finding.property, finding.circumstance, *place), not run.is_compared
        return Failure(case.undisturbed() if is_plain else case, place, finding, expected, self._durations, is_plain)

    def _disturb(self, victim: int, clients: Clients, number: int) -> None:
        run, step = self.run, self.case.steps[number]
        run.random = random.Random(step.seed)
        leaders: list[Partition | Coordinator] = [*clients.partitions, *(() if run.cluster.is_foreign else clients.coordinators)]
        if step.verb not in (STOP, START, RESTART):
            run.lines.append(f"disturbance: {step.verb}")
        if step.verb in (STOP, RESTART) and self.case.restart == Restart.ISOLATION:
            self._isolate(victim, clients)
        elif step.verb == STOP:
            self._await_fencing(self._await_stop())
        elif step.verb == RESTART:
            self._await_stop()
        if step.verb == START and self.ticket and isinstance(clients, LogClients):
            self._diverged = {log.at: victim for log in clients.logs if log.hides_divergence()}
        if step.verb in (START, RESTART):
            self._await_start(leaders)
        elif step.verb in (ELECTION, RELOAD, RETURN):
            moved: dict[str, Sequence[Partition | Coordinator]] = {ELECTION: clients.partitions, RELOAD: clients.coordinators}
            for of in moved.get(step.verb, leaders):
                disturbances.OF_ANY_LEADER[RETURN if step.verb == RETURN else ELECTION](run, of)
        elif step.verb in disturbances.OF_OWN_PARTITION:
            for at in clients.partitions:
                disturbances.OF_OWN_PARTITION[step.verb](run, at)
        elif step.verb in (DELETION, RETENTION) and isinstance(clients, LogClients):
            (clients.delete_consumed if step.verb == DELETION else clients.expire_consumed)()
        elif step.verb == COMPACTION:
            clients.compact()
        else:
            assert step.verb == STOP
        clients.await_leaders()

    def _isolate(self, victim: int, clients: Clients) -> None:
        """The victim leads when it is isolated, and accepts writes that it must truncate when it returns."""
        run, cluster = self.run, self.run.cluster
        led = [at for at in clients.partitions if victim in cluster.roles(at).replicas]
        for at in led:
            run.make_leader(at, [victim])
        clients.await_leaders()
        ticket = self._await_stop()
        with run.uncompared(is_shown=True):
            clients.write_uncommitted(victim, led)
        self._await_fencing(ticket)

    def _await_fencing(self, ticket: Ticket) -> None:
        """Afterwards, no request goes to the absent broker."""
        run, cluster, (victim,) = self.run, self.run.cluster, ticket.nodes

        def is_replaced() -> bool:
            if ticket.has_ended:
                raise NotReached("an absent broker was not replaced in time")
            leaders = {roles.leader for topic in run.created_topics for roles in cluster.partitions(topic).values()}
            is_fenced = all((live := cluster.live_brokers(node)) and victim not in live for node in cluster.nodes if node != victim)
            return is_fenced and leaders.isdisjoint((victim, -1))

        while not is_replaced():
            run.sleep(2 * POLL_S)
        run.router.forget()

    def _await_stop(self) -> Ticket:
        ticket = self.ticket = Ticket(self.case.restart)
        while not ticket.nodes:
            self.run.sleep(POLL_S)
        self.run.lines.append(f"disturbance: {ticket.restart.fault} of {hosts(ticket.nodes)}")
        self.run.router.forget()
        return ticket

    def _await_start(self, leaders: list[Partition | Coordinator]) -> None:
        """A broker that has restarted then leads everything, so that each response comes from what it has recovered."""
        if not (ticket := self.ticket):
            return
        run, cluster = self.run, self.run.cluster
        ticket.released.set()
        while not ticket.has_ended:
            run.sleep(POLL_S)
        self.ticket = None
        run.lines.append(f"disturbance: return of {hosts(ticket.nodes)}")
        for node in ticket.nodes:
            run.call(node, "ApiVersions", {"ClientSoftwareName": "ordeal", "ClientSoftwareVersion": "1"}, "replace the lost connections")
        for of in leaders if cluster.elects and len(ticket.nodes) < len(cluster.nodes) else ():
            if restarted := [node for node in ticket.nodes if node in cluster.roles(run.partition_of(of)).replicas]:
                run.make_leader(of, restarted)

    def _close(self, clients: Clients) -> None:
        if self.ticket:
            self.ticket.released.set()
            self.ticket = None
        deadline = time.monotonic() + CLEAN_UP_S * self.run.cluster.time_scale
        self.run.is_cancelled = lambda: time.monotonic() > deadline
        with self.run.uncompared(), contextlib.suppress(NotReached):  # what remains only takes space, or times out
            clients.close()

    def _delete_topics(self) -> None:
        """The deletion of a tiered topic can block Apache Kafka for minutes (docs/evidence/findings.md)."""
        cluster: Cluster = self.run.cluster
        if names := [name for name in self.run.created_topics if name not in cluster.activity.tiered_topics]:
            with contextlib.suppress(NotReached):  # a topic that remains only takes space
                cluster.call(cluster.controller(), "DeleteTopics", {"TopicNames": names, "TimeoutMs": 0})
            for name in names:
                cluster.forget_topic(name)


class Players:
    """Gives each run its own names."""

    def __init__(self, cluster: Cluster):
        self.cluster = self._reference = cluster
        self._numbers = itertools.count(1)

    def compared_with(self, reference: Cluster) -> Players:
        """Returns players whose plain runs are on another cluster."""
        players = copy.copy(self)
        players._reference = reference
        return players

    def plain(self, case: Case, is_over: Callable[[], bool]) -> Player:
        return self._player(case, {}, None, is_over)

    def disturbed(self, plain: Player, is_over: Callable[[], bool]) -> Player:
        player = self._player(plain.case, plain.case.shape, plain.run.views, is_over)
        player.run.is_ambiguous = plain.run.is_ambiguous
        return player

    def _player(self, case: Case, shape: Choices, expected: Sequence[View] | None, is_over: Callable[[], bool]) -> Player:
        name = f"{TOPIC_PREFIX}{case.subject}.{next(self._numbers):06}"  # no name is the beginning of another
        run = Run(self._reference if expected is None else self.cluster, name, case.transaction_version, shape, expected)
        run.reseed(str(case.seed))
        return Player(run, case, is_over)
