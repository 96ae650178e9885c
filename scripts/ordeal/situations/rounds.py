"""The faults that all situations share. A round is a short sequence of them, which follows the cluster's reactions."""

import contextlib
import itertools
import random
import time
from collections.abc import Callable, Collection, Iterator, Sequence

from ordeal.config import catalog, plans
from ordeal.situations.cluster import Cluster
from ordeal.situations.faults import MESSAGE, PARTITION, POWER_CUT, Fault, Injector, hosts, messages, of_links, of_processes, partition
from ordeal.situations.outcomes import NotReached
from ordeal.situations.replication.walk import Walk

EVICTION_S = 5
RECOVERY_S = 15
POLL_S = 0.03
PASS_MIN = 12
# The phases of rounds, in seconds, which `wait` stretches for slower brokers. They decide only what a round reaches: no check relies
# on them. A walk moves leaders every few ticks, so the longer ones contain several elections per partition.
DELAY_BEGINS_S = 0.15  # in which a delayed message is sent
LAG_S = 0.3  # in which a replica or a broker's metadata falls behind
TURN_S = 0.35  # between the returns of two groups of leaders, so that one of them meets the late response
TAIL_S = 0.4  # in which a leader writes records that another replica lacks
LATE_CHANGE_S = 0.5  # in which a released ISR change reaches the controller
PROPOSAL_S = 0.6  # in which a leader requests the return of a replica to the ISR
SHRUNK_S = 0.7  # in which writes are committed without the absent broker
DELETIONS_S = 0.8  # in which an episode deletes a topic
REACTION_S = 1  # in which the cluster acts on a change, while the other faults last
REJOIN_S = 1.2  # in which a restarted broker fetches over slow links
REORDERED_S = 1.5  # longer than the delay of any late message
CATCH_UP_S = 2  # for two late fetches
UNSETTLED_S = 2.5  # of elections during one fault of the network
SLOW_S = 3
ISR_POLL_S = 0.2  # each attempt lists all topics on every broker
DOWN_S = {"proc.kill": 2, "proc.restart": 0.3, "proc.pause": 0.5}  # after the broker has left the ISRs
BROKEN_LINK_S = (0.2, 0.6)  # too short to leave an ISR
RANDOM_FAULT_S = (0.5, 1.5)


class TimeIsUp(Exception):
    """Unwinds a round, which heals its faults."""


class Rounds:
    walk: Walk  # the director sets it before a round

    def __init__(self, injector: Injector, cluster: Cluster, seed: int, servers: list[int]):
        self.injector, self._cluster, self._servers = injector, cluster, servers
        self._seed, self._random = seed, random.Random(seed)
        self._outages = itertools.cycle([verb for verb in (POWER_CUT, POWER_CUT, "proc.kill") if verb in injector.verbs])
        self._time_is_up = cluster.faults.over
        self.available = available(len(cluster.nodes), injector.verbs)
        self._victims = itertools.cycle(self._random.sample(cluster.nodes, len(cluster.nodes)))
        self._mixed = plans.parse(catalog.plan_text("mixed").encode(), "mixed").fields["random"]["choose"]

    def reseed(self, number: int) -> None:
        """The choices of a round do not depend on how far the earlier ones got."""
        self._random = random.Random(f"{self._seed} {number}")

    def slow_links(self) -> None:
        """Replication is slower than elections, and differs from link to link."""
        with self._slow_replication() as began:
            self.wait(SLOW_S, since=began)

    def lossy_links(self) -> None:
        """Packets between the brokers are lost and verifications of transactions are late, so that messages overtake each other."""
        nodes = self._cluster.nodes
        loss = {"do": "net.loss", "on": hosts(nodes), "params": {"percent": 8, "listeners": ["replication"]}}
        self.injector.await_heals()  # a late fetch of the previous round would delay the aborts that must overtake the verifications
        with self._faults(self._late("AddPartitionsToTxn", nodes, nodes, 700, reply=True), lingering=True):
            self._cluster.faults.are_verifications_late = True
            self.wait(REORDERED_S)
            self._cluster.faults.are_verifications_late = False
            with self._faults(loss):
                self.wait(UNSETTLED_S)

    def broken_links(self) -> None:
        """One link after another stops replicating, but all brokers stay in the ISR."""
        for _ in range(2):
            for one, other in itertools.combinations(self._random.sample(self._cluster.nodes, 3), 2):
                with self._faults(partition([one], [other], "replication")):
                    self.wait(self._random.uniform(*BROKEN_LINK_S))

    def stale_metadata(self) -> None:
        """A broker loses the controller and keeps fetching, while leadership moves between the others."""
        node = next(self._victims)
        with self._slow_replication(fast=node) as began:
            self.wait(LAG_S, since=began)
            with self._absent(node, self._isolation(node, "control")):
                self.wait(UNSETTLED_S)
                self.walk.note_missed_epochs(node)
            self.wait(REACTION_S)

    def slow_metadata(self) -> None:
        """A broker learns of elections and ISR changes later than the others."""
        node = next(self._victims)
        others = [server for server in self._servers if server != node]
        with self._slow_replication(also=[self._delay(others, [node], self._random.choice((200, 400)), "control")]) as began:
            self.wait(UNSETTLED_S, since=began)

    def crash(self) -> None:
        """A broker is killed, and rejoins over slow links."""
        self._fail_process("proc.kill")

    def clean_restart(self) -> None:
        """A broker is stopped and started."""
        self._fail_process("proc.restart")

    def pause(self) -> None:
        """A broker is paused until it has been replaced."""
        self._fail_process("proc.pause")

    def crash_of_all(self) -> None:
        """All brokers lose power or are killed while one of them is behind, so that every state must come from disk. They rejoin slowly."""
        node, nodes = next(self._victims), self._cluster.nodes
        with contextlib.ExitStack() as slowed, contextlib.ExitStack() as behind:
            if len(nodes) > 2:
                behind.enter_context(self._absent(node, self._isolation(node, "control", "replication")))
                self.wait(TAIL_S)
            with self._outage(next(self._outages)):
                behind.close()
                if len(peers := self._peers(node)) > 1:
                    late = self._late("Fetch", peers, [node], 600, reply=True), self._late("Fetch", peers, peers, 600)
                    slowed.enter_context(self._faults(*late, lingering=True))
            self.wait(CATCH_UP_S)

    def late_responses(self) -> None:
        """A deposed leader is elected again while its successor's response is on the way."""
        first, second = self._random.sample(self._cluster.nodes, 2)
        with self._replaced_with_tail(first, second, self._late("Fetch", [second], [first], 800, reply=True)):
            for returned in range(1, 5):
                self.walk.choose_leaders(*[first] * returned, *[second] * (4 - returned))
                self.wait(TURN_S)
            self.walk.choose_leaders()
            self.wait(REACTION_S)

    def late_fetches(self) -> None:
        """A follower copies an uncommitted tail. Its fetches then arrive late, while the leader is replaced and may return."""
        first, second, late = self._random.sample(self._cluster.nodes, 3)
        with self._replaced_with_tail(first, second, self._late("Fetch", [late], self._peers(late), 1200)):
            self.walk.choose_leaders(first, second)
            self.wait(REORDERED_S)

    def late_isr_change(self) -> None:
        """A leader's request to add a replica to the ISR reaches the controller when one of the two is behind, and others may lead."""
        controller = self._cluster.active_controller()
        leader, joiner = self._random.sample(self._peers(controller), 2)
        late = self._late("Fetch", self._cluster.nodes, [self._random.choice((leader, joiner))], 900, reply=True)
        with self._cluster.failing(leader), contextlib.ExitStack() as behind, contextlib.ExitStack() as holding:
            with self._absent(joiner, self._isolation(joiner, "control")):
                holding.enter_context(self._faults(*self._held_isr_changes(leader)))
            self.wait(PROPOSAL_S)
            behind.enter_context(self._faults(late, lingering=True))
            self.wait(CATCH_UP_S)
            holding.close()
            self.wait(LATE_CHANGE_S)

    def controller_failure(self) -> None:
        """The controller's responses to deletions are lost, and then it is isolated."""
        controller = self._cluster.active_controller()
        with self._faults(messages("delete_topics", [controller], self._peers(controller), "drop", reply=True)):
            self._cluster.faults.failing_controllers = (controller,)
            self.wait(DELETIONS_S)
            self._cluster.faults.failing_controllers = ()
        with self._absent(controller, self._isolation(controller, "control")):
            self.wait(LAG_S)

    def successive_failures(self) -> None:
        """A broker returns but cannot catch up, and then another one fails."""
        first, second = next(self._victims), next(self._victims)
        with self._faults(self._isolation(first, "replication")):
            with self._absent(first, self._isolation(first, "control")):
                self.wait(SHRUNK_S)
            self.wait(LAG_S)
            with self._absent(second, self._isolation(second, "control")):
                self.wait(REACTION_S)

    def random_faults(self) -> None:
        """Two faults of the plan `mixed` overlap. The network is healed first, because an isolated broker cannot finish its start."""
        choices = self._random.choices(self._mixed, [choice.get("weight", 1) for choice in self._mixed], k=2)
        with self._cluster.failing(), contextlib.ExitStack() as of_brokers, contextlib.ExitStack() as of_network:
            for choice in choices:
                fault = {key: choice[key] for key in ("do", "on", "params") if key in choice}
                fault = of_processes(fault["do"], fault["on"]) if fault["do"].startswith("proc.") else fault
                active = of_network if fault["do"].startswith("net.") else of_brokers
                active.enter_context(self._faults(fault | {"seed": self._random.randrange(2**31)}))
                self.wait(self._random.uniform(*RANDOM_FAULT_S))

    @contextlib.contextmanager
    def stopped(self, verb: str, nodes: Sequence[int]) -> Iterator[None]:
        """Keeps one broker or all of them down or paused. An isolated broker still leads when the block begins."""
        if verb == PARTITION:
            with self._cluster.failing(*nodes), self._faults(*(self._isolation(node, "control", "replication") for node in nodes)):
                yield
        elif len(nodes) > 1:
            with self._outage(verb):
                yield
        else:
            with self._absent(nodes[0], of_processes(verb, hosts(nodes))):
                yield
            self._cluster.faults.restarts.update(nodes if verb != "proc.pause" else ())

    @contextlib.contextmanager
    def _outage(self, verb: str) -> Iterator[None]:
        with self._cluster.failing(), self._faults(of_processes(verb, hosts(self._cluster.nodes))):
            self._cluster.faults.outages += 1
            yield
        self._cluster.faults.restarts.update(self._cluster.nodes)

    @contextlib.contextmanager
    def overtime(self) -> Iterator[None]:
        """Faults can go on beyond the trial's time, and the trial waits for their end."""
        self._time_is_up = self._cluster.closed
        try:
            yield
        finally:
            self._time_is_up = self._cluster.faults.over

    def recover(self, stalled_max: int) -> None:
        """Waits for full ISRs. The end of the trial reports a cluster that does not recover."""
        self.wait_until(lambda: self.walk.under_replicated() <= stalled_max, RECOVERY_S * self._cluster.time_scale**0.5)

    def await_all_replicas(self) -> None:
        """Returns when every broker reports full ISRs for all topics, so that one disk can be lost."""
        while True:
            with contextlib.suppress(NotReached):
                listed = [self._cluster.call(node, "Metadata", {"Topics": None}).get("Topics", ()) for node in self._cluster.nodes]
                rows = (row for topics in listed for topic in topics for row in topic["Partitions"])
                if all(listed) and all(set(row["IsrNodes"]) == set(row["ReplicaNodes"]) for row in rows):
                    return
            self.wait(ISR_POLL_S)

    def wait(self, seconds: float, since: float | None = None) -> None:
        elapsed_s = 0 if since is None else time.monotonic() - since
        if self._time_is_up.wait(seconds * self._cluster.time_scale**0.5 - elapsed_s):
            raise TimeIsUp

    def wait_until(self, holds: Callable[[], bool], limit_s: float) -> None:
        deadline = time.monotonic() + limit_s * self._cluster.time_scale**0.5
        while time.monotonic() < deadline and not holds():
            self.wait(POLL_S)

    def _held_isr_changes(self, leader: int) -> list[Fault]:
        return [messages(api, [leader], self._servers, "hold") for api in ("AlterPartition", "alter_partition")]

    def _fail_process(self, verb: str) -> None:
        node = next(self._victims)
        with self._slow_replication(slow=node) as began:
            self.wait(LAG_S, since=began)
            with self.stopped(verb, [node]):
                self.wait(DOWN_S[verb])
            self.wait(REJOIN_S)

    @contextlib.contextmanager
    def _absent(self, node: int, fault: Fault) -> Iterator[None]:
        """Injects a fault that takes a broker out of the cluster, and waits until it has left the ISRs."""
        with self._cluster.failing(node), self._faults(fault):
            self.wait_until(lambda: len(self._cluster.nodes) < 3 or self.walk.has_evicted(node), self._cluster.pace.extend(EVICTION_S))
            yield

    @contextlib.contextmanager
    def _replaced_with_tail(self, leader: int, successor: int, delay: Fault) -> Iterator[None]:
        """Lets a leader write records that only its successor lacks. The delay begins just before the election."""
        self.walk.choose_leaders(leader)
        self.wait(TAIL_S)
        self.injector.await_heals()  # a late fetch of the previous round would keep a follower from copying the records
        with contextlib.ExitStack() as delayed:
            with self._faults(messages("Fetch", [leader], [successor], "hold", reply=True)):
                self.wait(TAIL_S)
                delayed.enter_context(self._faults(delay, lingering=True))
                self.wait(DELAY_BEGINS_S)
                self.walk.choose_leaders(successor)
                self.wait(LAG_S)
            yield

    @contextlib.contextmanager
    def _slow_replication(self, fast: int | None = None, slow: int | None = None, also: Sequence[Fault] = ()) -> Iterator[float]:
        """Delays the links that do not end at `fast`, or only those that end at `slow`, or else two of every three.

        It yields when the delays began. They are in effect while the nemesis verifies them, which takes as long as the longest.
        """
        links = [self._random.sample(pair, 2) for pair in itertools.combinations(self._cluster.nodes, 2)]
        self._random.shuffle(links)
        links = [link for link in links if fast not in link and (slow is None or slow in link)]
        delays_ms = itertools.cycle((250, 100, 0) if fast is slow is None else (250, 100))
        began = time.monotonic()
        with self._faults(*(self._delay([a], [b], by, "replication") for (a, b), by in zip(links, delays_ms) if by), *also):
            yield began

    def _delay(self, senders: list[int], receivers: list[int], by_ms: int, listener: str) -> Fault:
        return of_links("net.delay", senders, receivers, by=self._scaled(by_ms), listeners=self._listeners(listener))

    def _late(self, api: str, senders: list[int], receivers: list[int], by_ms: int, reply: bool = False) -> Fault:
        return messages(api, senders, receivers, "delay", by=self._scaled(by_ms), reply=reply)

    def _scaled(self, ms: int) -> str:
        return f"{round(ms * self._cluster.time_scale**0.5)}ms"

    def _peers(self, node: int) -> list[int]:
        return [other for other in self._cluster.nodes if other != node]

    def _isolation(self, node: int, *listeners: str) -> Fault:
        return partition([node], [server for server in self._servers if server != node], *self._listeners(*listeners))

    def _listeners(self, *names: str) -> list[str]:
        """Another broker may use any of its ports for anything, so all of them are affected."""
        return [] if self._cluster.is_foreign else list(names)

    def _faults(self, *faults: Fault, lingering: bool = False) -> contextlib.AbstractContextManager[None]:
        self.wait(0)
        return self.injector.active(*faults, lingering=lingering)


Round = Callable[[Rounds], None]
# The rounds of links and messages need three brokers.
OF_PROCESSES: list[Round] = [Rounds.crash, Rounds.clean_restart, Rounds.pause, Rounds.crash_of_all]
OF_LINKS: list[Round] = [Rounds.slow_links, Rounds.lossy_links, Rounds.broken_links, Rounds.stale_metadata, Rounds.slow_metadata,
                         Rounds.successive_failures, Rounds.controller_failure, Rounds.random_faults]  # fmt: skip
OF_MESSAGES: list[Round] = [Rounds.late_responses, Rounds.late_fetches, Rounds.late_isr_change]
ALL = OF_LINKS + OF_MESSAGES + OF_PROCESSES


def available(brokers: int, verbs: Collection[str]) -> list[Round]:
    return OF_PROCESSES if brokers < 3 or PARTITION not in verbs else ALL if MESSAGE in verbs else OF_LINKS + OF_PROCESSES


def per_pass(rounds: Sequence[Round]) -> int:
    """Without elections, an episode needs a restart for each of its failovers, so the few rounds of a small cluster are repeated."""
    return max(len(rounds), PASS_MIN)


def order(rounds: Sequence[Round], seed: int) -> Iterator[Round]:
    """Yields one random permutation after another. Only the seed decides them."""
    chance = random.Random(seed)
    while True:
        yield from chance.sample(rounds, len(rounds))
