"""Rounds that a plan composes of single steps, such as `hold-metadata n1, elect n2, end hold-metadata n1`."""

import contextlib
import functools
import inspect
import operator
import re
import threading
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from ordeal.errors import meant
from ordeal.kafka.admin import COORDINATOR_TOPICS
from ordeal.kafka.client import Partition
from ordeal.kafka.error_codes import first_error
from ordeal.situations.faults import AMNESIA, messages, of_processes
from ordeal.situations.rounds import Rounds

Lasting = contextlib.AbstractContextManager[None]
END, IDLE, MOVE_LOGS, RAISE_FEATURE, WIPE = "end", "idle", "move-logs", "raise-feature", "wipe"
STEP_S, ELECTION_S, MOVE_S = 0.3, 1, 0.05


class Step(NamedTuple):
    verb: str
    nodes: tuple[int, ...] = ()
    ends: bool = False

    def __str__(self) -> str:
        text = " ".join([self.verb, *(f"n{node}" for node in self.nodes)])
        return f"{END} {text}" if self.ends else text

    def describe(self) -> str:
        text = str(VERBS[self.verb].__doc__)
        text = re.sub(r"\b[XY]\b", lambda name: f"n{self.nodes['XY'.index(name[0])]}", text)
        return f"This ends: {text}" if self.ends else text


class ComposedRounds(Rounds):
    def compose(self, steps: Sequence[Step], on_step: Callable[[str], None]) -> None:
        """Steps that are still in effect end in reverse order."""
        active: dict[Step, contextlib.ExitStack] = {}
        self.walk.random_leaders = "none"
        self._first_leaders = {at: self._cluster.roles(at, refresh=False).leader for at in self._partitions()}
        if self._cluster.activity.effects[RAISE_FEATURE]:
            self._learn_features()
        ids, controller = self._cluster.nodes, self._cluster.active_controller()  # a step numbers the brokers from 1, whatever their ids
        with self._cluster.failing(), contextlib.ExitStack() as remaining:
            for step in sparing_controller(steps, ids.index(controller) + 1 if controller in ids else 0, len(ids)):
                on_step(str(step))
                self._cluster.activity.effects[step.verb] += 0
                if step.ends:
                    active.pop(step._replace(ends=False)).close()
                elif lasting := VERBS[step.verb](self, *(ids[number - 1] for number in step.nodes)):
                    active[step] = remaining.enter_context(contextlib.ExitStack())
                    active[step].enter_context(lasting)
                self.wait(STEP_S)

    def idle(self) -> None:
        """Nothing changes for the time of three steps."""
        self.wait(2 * STEP_S)

    def elect(self, node: int) -> None:
        """X is elected in each partition of the situations in which it is in sync."""
        self._cluster.activity.effects["elect"] += self._elect({at: [node] for at in self._partitions()})

    def elect_others(self) -> None:
        """A random in-sync follower is elected in each partition of the situations."""
        self._cluster.activity.effects["elect-others"] += self._elect(dict.fromkeys(self._partitions(), self._cluster.nodes))

    def elect_back(self) -> None:
        """Each partition of the situations gets back the leader with which it began the round, if that is in sync."""
        self._cluster.activity.effects["elect-back"] += self._elect({at: [node] for at, node in self._first_leaders.items()})

    def elect_coordinator(self, node: int) -> None:
        """X is elected in each partition of the internal topics in which it is in sync."""
        internal = [Partition(topic, number) for topic in COORDINATOR_TOPICS for number in self._cluster.partitions(topic)]
        self._cluster.activity.effects["elect-coordinator"] += self._elect({at: [node] for at in internal})

    def raise_feature(self) -> None:
        """A random feature is raised to a higher level. For this step, Apache Kafka 4 starts with the levels of 3.9."""
        cluster = self._cluster
        finalized, supported = cluster.feature_levels(cluster.any_node())
        behind = [name for name in sorted(supported) if finalized[name] < supported[name]]
        for name in self._random.sample(behind, len(behind)):  # the controller rejects a level that depends on another feature
            level = self._random.randint(finalized[name] + 1, supported[name])
            request = {"timeoutMs": 1000 * cluster.time_scale, "FeatureUpdates": [{"Feature": name, "MaxVersionLevel": level}]}
            if not first_error(cluster.call(cluster.controller(), "UpdateFeatures", request)):
                cluster.activity.effects[RAISE_FEATURE] += 1
                return

    def _learn_features(self) -> None:
        """Episodes may use a level once every broker has applied it."""
        applied = functools.reduce(operator.and_, (self._cluster.feature_levels(node)[0] for node in self._cluster.nodes))
        self._cluster.features = self._cluster.features | applied  # a new object, because episodes are reading the old one

    def _partitions(self) -> list[Partition]:
        return [*(subject.model.at for subject in self.walk.subjects), *set().union(*self._cluster.activity.in_use.copy().values())]

    def _elect(self, candidates: dict[Partition, list[int]]) -> int:
        """Returns the number of new leaders."""
        cluster, leaders = self._cluster, {}
        for at, nodes in candidates.items() if cluster.elects else ():
            roles = cluster.roles(at, refresh=not at.number)
            if followers := [node for node in nodes if node in roles.isr and node != roles.leader]:
                leaders[at] = self._random.choice(followers)
        if first := next(iter(leaders), None):
            cluster.elect(leaders)
            self.wait_until(lambda: cluster.roles(first).leader == leaders[first], ELECTION_S)
        return sum(cluster.roles(at, refresh=False).leader == node for at, node in leaders.items())

    @contextlib.contextmanager
    def shuffle(self) -> Iterator[None]:
        """Random in-sync replicas are elected, and some partitions are reassigned."""
        before = {subject: subject.model.roles.leader for subject in self.walk.subjects}
        self.walk.random_leaders = "any"
        yield
        self.walk.random_leaders = "none"
        self._cluster.activity.effects["shuffle"] += sum(subject.model.roles.leader != leader for subject, leader in before.items())

    @contextlib.contextmanager
    def move_logs(self) -> Iterator[None]:
        """Random replicas keep moving between the log directories of their brokers. Apache Kafka gets two for this step."""
        moving = self.walk.episode.in_background(functools.partial(self._move_logs, ended := threading.Event()))
        try:
            yield
        finally:
            ended.set()
            moving.result()

    def _move_logs(self, ended: threading.Event) -> None:
        cluster, chance = self._cluster, self.walk.episode.random
        while not ended.wait(MOVE_S):
            at = chance.choice(self._partitions())
            topics = [{"Topic": at.topic, "Partitions": [at.number]}]
            described = cluster.call(node := cluster.any_node(), "DescribeLogDirs", {"Topics": topics}).get("Results", ())
            if len(described) > 1:
                directory = chance.choice(described)  # the current one cancels a move
                move = {"Path": directory["LogDir"], "Topics": [{"Name": at.topic, "Partitions": [at.number]}]}
                error = first_error(cluster.call(node, "AlterReplicaLogDirs", {"Dirs": [move]}))
                cluster.activity.effects[MOVE_LOGS] += not error and not any(topic["Partitions"] for topic in directory["Topics"])

    def delay_records(self, leader: int, follower: int) -> Lasting:
        """Each fetch response of the leader X takes the time of two steps to reach the follower Y."""
        return self._faults(self._late("Fetch", [leader], [follower], round(2000 * STEP_S), reply=True))

    def hold_records(self, leader: int, follower: int) -> Lasting:
        """The fetch responses of the leader X do not reach the follower Y."""
        return self._faults(*(messages(api, [leader], [follower], "hold", reply=True) for api in self._apis_of_followers()))

    def hold_fetches(self, follower: int, leader: int) -> Lasting:
        """The fetch requests of the follower X do not reach the leader Y."""
        return self._faults(*(messages(api, [follower], [leader], "hold") for api in self._apis_of_followers()))

    def _apis_of_followers(self) -> list[str]:
        """Before Kafka 2.7, a follower looks up where to truncate with a request of its own."""
        return ["Fetch", "OffsetForLeaderEpoch"] if self._cluster.uses_zookeeper else ["Fetch"]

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

    def kill(self, node: int) -> Lasting:
        """X is killed, and stays down."""
        return self.stopped("proc.kill", [node])

    @contextlib.contextmanager
    def wipe(self, node: int) -> Iterator[None]:
        """X loses power and its disk, and stays down."""
        for subject in self.walk.subjects:
            self.walk.observe(subject, "wiped", node)
        with self._cluster.failing(node), self._faults(of_processes(AMNESIA, f"n{node}")):
            yield


INSTANT = (IDLE, "elect", "elect-others", "elect-back", "elect-coordinator", RAISE_FEATURE)
WITHOUT_FAULT = (*INSTANT, "shuffle", MOVE_LOGS)
OF_MESSAGES = ("delay-records", "hold-records", "hold-fetches", "hold-markers", "hold-isr-changes", "hold-metadata")
OF_BROKERS = ("fence", "kill")
VERBS: dict[str, Callable[..., Any]] = {
    verb: getattr(ComposedRounds, verb.replace("-", "_")) for verb in (*WITHOUT_FAULT, *OF_MESSAGES, *OF_BROKERS, WIPE)
}
ARITY = {verb: len(inspect.signature(method).parameters) - 1 for verb, method in VERBS.items()}


def sparing_controller(steps: Sequence[Step], controller: int, brokers: int) -> Sequence[Step]:
    """Rotates the brokers' numbers if necessary, because the controller's own metadata cannot be held."""
    rotations = ([one._replace(nodes=tuple((node + by - 1) % brokers + 1 for node in one.nodes)) for one in steps] for by in range(brokers))
    return next((rotated for rotated in rotations if Step("hold-metadata", (controller,)) not in rotated), steps)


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
    stops = [step.verb for step in steps if step.verb in (WIPE, "kill") and not step.ends]
    if WIPE in stops and len(stops) > 1:
        raise ValueError("a round with wipe can have no other wipe or kill, because two copies tolerate only one unclean shutdown")
    return steps
