"""Rounds that a plan composes of single steps, such as `hold-metadata n1, elect n2, end hold-metadata n1`."""

import contextlib
import functools
import inspect
import re
import threading
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from ordeal.errors import meant
from ordeal.situations.cluster import Partition
from ordeal.situations.faults import messages, of_processes
from ordeal.situations.rounds import Rounds

Lasting = contextlib.AbstractContextManager[None]
END, MOVE_LOGS = "end", "move-logs"
STEP_S, ELECTION_S, MOVE_S = 0.3, 1, 0.05
INTERNAL_TOPICS = ("__consumer_offsets", "__transaction_state", "__share_group_state")


class Step(NamedTuple):
    verb: str
    nodes: tuple[int, ...] = ()
    ends: bool = False

    def __str__(self) -> str:
        return " ".join([*[END] * self.ends, self.verb, *(f"n{node}" for node in self.nodes)])

    def describe(self) -> str:
        text = str(VERBS[self.verb].__doc__)
        text = re.sub(r"\b[XY]\b", lambda name: f"n{self.nodes['XY'.index(name[0])]}", text)
        return f"This ends: {text}" if self.ends else text


class ComposedRounds(Rounds):
    def compose(self, steps: Sequence[Step], on_step: Callable[[str], None]) -> None:
        """Steps that are still in effect end in reverse order."""
        active: dict[Step, contextlib.ExitStack] = {}
        self._walk.random_leaders = "none"
        with self._cluster.failing(), contextlib.ExitStack() as remaining:
            for step in steps:
                on_step(str(step))
                if step.ends:
                    active.pop(step._replace(ends=False)).close()
                elif lasting := VERBS[step.verb](self, *step.nodes):
                    active[step] = remaining.enter_context(contextlib.ExitStack())
                    active[step].enter_context(lasting)
                self.wait(STEP_S)

    def idle(self) -> None:
        """Nothing changes for the time of three steps."""
        self.wait(2 * STEP_S)

    def elect(self, node: int) -> None:
        """X is elected in each partition of the situations in which it is in sync."""
        self._elect([node], self._partitions())

    def elect_others(self) -> None:
        """A random in-sync follower is elected in each partition of the situations."""
        self._elect(self._cluster.nodes, self._partitions())

    def elect_coordinator(self, node: int) -> None:
        """X is elected in each partition of the internal topics in which it is in sync."""
        self._elect([node], [Partition(topic, number) for topic in INTERNAL_TOPICS for number in self._cluster.partitions(topic)])

    def _partitions(self) -> list[Partition]:
        return [*(subject.model.at for subject in self._walk.subjects), *set().union(*self._cluster.in_use.copy().values())]

    def _elect(self, nodes: list[int], partitions: list[Partition]) -> None:
        cluster, leaders = self._cluster, {}
        for at in partitions if cluster.elects else ():
            roles = cluster.roles(at, refresh=not at.number)
            if followers := [node for node in nodes if node in roles.isr and node != roles.leader]:
                leaders[at] = self._random.choice(followers)
        if first := next(iter(leaders), None):
            cluster.elect(leaders)
            self._wait_until(lambda: cluster.roles(first).leader == leaders[first], ELECTION_S)
            cluster.planned_changes += sum(cluster.roles(at, refresh=False).leader == node for at, node in leaders.items())

    @contextlib.contextmanager
    def shuffle(self) -> Iterator[None]:
        """Random in-sync replicas are elected, and some partitions are reassigned."""
        before = {subject: subject.model.roles.leader for subject in self._walk.subjects}
        self._walk.random_leaders = "any"
        yield
        self._walk.random_leaders = "none"
        self._cluster.planned_changes += sum(subject.model.roles.leader != leader for subject, leader in before.items())

    @contextlib.contextmanager
    def move_logs(self) -> Iterator[None]:
        """Random replicas keep moving between the log directories of their brokers. Apache Kafka gets two for this step."""
        moving = self._walk.episode.in_background(functools.partial(self._move_logs, ended := threading.Event()))
        try:
            yield
        finally:
            ended.set()
            moving.result()

    def _move_logs(self, ended: threading.Event) -> None:
        cluster, chance = self._cluster, self._walk.episode.random
        while not ended.wait(MOVE_S):
            described = cluster.call(node := cluster.any_node(), "DescribeLogDirs", {"Topics": []})
            if len(directories := [row["LogDir"] for row in described.get("Results", ())]) > 1:
                at = chance.choice(self._partitions())
                move = {"Path": chance.choice(directories), "Topics": [{"Name": at.topic, "Partitions": [at.number]}]}
                results = cluster.call(node, "AlterReplicaLogDirs", {"Dirs": [move]}).get("Results", ())
                cluster.planned_changes += sum(not row["ErrorCode"] for topic in results for row in topic["Partitions"])

    def hold_records(self, leader: int, follower: int) -> Lasting:
        """The fetch responses of the leader X do not reach the follower Y."""
        return self._faults(messages("Fetch", [leader], [follower], "hold", reply=True))

    def hold_fetches(self, follower: int, leader: int) -> Lasting:
        """The fetch requests of the follower X do not reach the leader Y."""
        return self._faults(messages("Fetch", [follower], [leader], "hold"))

    def hold_markers(self, node: int) -> Lasting:
        """The transaction markers of other brokers do not reach X."""
        return self._faults(messages("WriteTxnMarkers", self._peers(node), [node], "hold"))

    def hold_isr_changes(self, node: int) -> Lasting:
        """The requests of X to change an ISR do not reach the controller."""
        return self._faults(*self._held_isr_changes(node))

    @contextlib.contextmanager
    def hold_metadata(self, node: int) -> Iterator[None]:
        """The controller's updates do not reach X, although its heartbeats continue."""
        senders = {self._cluster.active_controller()} - {node}
        held = [messages(api, senders, [node], "hold") for api in ("raft_append", "LeaderAndIsr")]
        if self._cluster.has_metadata_log:
            held.append(messages("Fetch", senders, [node], "hold", reply=True) | {"only_replication": False})
        with self._cluster.failing(node), self._faults(*held * len(senders)):
            yield

    def fence(self, node: int) -> Lasting:
        """X loses the controller or ZooKeeper, and leaves the ISRs."""
        return self._absent(node, self._isolation(node, "control"))

    @contextlib.contextmanager
    def kill(self, node: int) -> Iterator[None]:
        """X is killed, and stays down."""
        with self._absent(node, of_processes("proc.kill", f"n{node}")):
            yield
        self._cluster.restarts[node] += 1


INSTANT = ("idle", "elect", "elect-others", "elect-coordinator")
WITHOUT_FAULT = (*INSTANT, "shuffle", MOVE_LOGS)
OF_MESSAGES = ("hold-records", "hold-fetches", "hold-markers", "hold-isr-changes", "hold-metadata")
OF_BROKERS = ("fence", "kill")
VERBS: dict[str, Callable[..., Any]] = {
    verb: getattr(ComposedRounds, verb.replace("-", "_")) for verb in (*WITHOUT_FAULT, *OF_MESSAGES, *OF_BROKERS)
}
ARITY = {verb: len(inspect.signature(method).parameters) - 1 for verb, method in VERBS.items()}


def verbs_of(rounds: Sequence[str]) -> set[str]:
    """The rounds must be valid. A named one counts as a verb."""
    return {step.split()[0] for text in rounds for step in text.split(",")} - {END}


def parse(text: str, brokers: int, other_names: Sequence[str] = ()) -> list[Step]:
    """Raises ValueError with the step and the cause."""
    steps, active = [], set[Step]()
    for part in map(str.strip, text.split(",")):
        ends = part.split()[:1] == [END]
        verb, *names = part.split()[ends:] or [""]
        if verb not in VERBS:
            raise ValueError(f"{verb!r} is not a step{meant(verb, [*VERBS, *(name for name in other_names if name != verb)])}")
        if not len(names) == len(set(names) & {f"n{node + 1}" for node in range(brokers)}) == ARITY[verb]:
            raise ValueError(f"{part!r}: {verb} takes {('no broker', 'one broker', 'two brokers')[ARITY[verb]]} of n1 to n{brokers}")
        step = Step(verb, tuple(int(name[1:]) for name in names))
        if ends != (step in active):
            raise ValueError(f"{part!r}: that step is {'not' if ends else 'already'} in effect")
        active ^= set() if verb in INSTANT else {step}
        steps.append(step._replace(ends=ends))
    return steps
