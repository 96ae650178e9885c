"""Injects the failure of one step."""

import contextlib
import functools
import itertools
import math
import time
from collections.abc import Callable, Iterator, Mapping

from ordeal.app.declared import services, steps
from ordeal.app.declared.steps import Step
from ordeal.app.running.app_processes import AppProcesses
from ordeal.app.running.progress import Progress
from ordeal.app.running.recovery import Recovery, session_s
from ordeal.app.running.timers import Expiry, Timers
from ordeal.app.running.topic_feed import TopicFeed
from ordeal.app.running.wire import Wire
from ordeal.jvm import hosts as jvm_hosts
from ordeal.kafka.client import Partition
from ordeal.situations.outcomes import NotReached
from ordeal.testbed.app_hosts import host_of

COMMAND_S = 300
REQUEST_S = 8  # for a request that the instance makes all the time
# A request is held for less than common request timeouts. After those, KAFKA-17754 lets it end another transaction.
HELD_S = 6
PAUSE_MAX_S, BRIEF_S, RUN_AHEAD_S = 10, 1.5, 0.3
ABANDONED_S = 10  # after the exit of an instance, in which its successor or the coordinator can end its transaction
GRACE_S = 3  # between SIGTERM and SIGKILL, for an instance whose write cannot succeed
OF_RECORDS = ("Produce", "Fetch", "ShareFetch")
REPEATED_ERRORS = 8
SIGTERM_ATTEMPTS = 5  # to find a moment between two writes
Provocation = Callable[[Callable[[], bool]], object]  # causes a request, and gets a function that reports whether one has met the fault
# With more inputs, later writes of the same keys can overtake a retry, and an error of a read finds records in progress.
WITH_BURST = (("Produce", "retriable-error"), ("Fetch", "permanent-error"))


class StepFaults:
    """Its methods raise NotReached unless the fault has done what the step describes."""

    def __init__(self, processes: AppProcesses, wire: Wire, recovery: Recovery, progress: Progress, feed: TopicFeed):
        self._processes, self._wire, self._recovery, self._progress, self._feed = processes, wire, recovery, progress, feed
        self._monitor, self._app, self._groups = processes.monitor, processes.instances.app, recovery.groups
        self._ids = (f"a{number}" for number in itertools.count(1))
        self.deadline, self.status, self._instance = math.inf, "", 0
        self.down: set[int] = set()  # the instances that have exited by themselves
        self.timers = Timers(self._groups, wire, has_checkpoints=self._app.resume == "checkpoints")
        self._monitor.observers.insert(0, self.timers)  # it must know of an exit before another observer reacts to it
        self._searched_at = 0.0  # for abandoned transactions
        self.has_injected, self.remarks = False, set[str]()  # of the current step

    def wait(self, timeout_s: float, ready: Callable[[], object] = lambda: False) -> None:
        """An alarm may move the deadline meanwhile."""
        self._monitor.wait_for(lambda: time.monotonic() >= self.deadline or ready(), timeout_s, "drive", self.status)

    def _last(self, duration_s: float) -> None:
        """Waits for a time that the description of the step states."""
        end = time.monotonic() + duration_s
        self.wait(duration_s)
        if end > self.deadline:
            raise NotReached("the time was up")

    def abort_abandoned(self) -> None:
        """Call it repeatedly while waiting for the application."""
        if time.monotonic() - self._searched_at > BRIEF_S:
            for one in self.timers.abort_abandoned(ABANDONED_S + self._progress.commit_interval_s):
                timeout = f"its timeout of {one.timeout_ms / 1000:g} s"
                self.remarks.add(f"Ordeal aborted an abandoned transaction, which could have blocked the group until {timeout}")
            self._searched_at = time.monotonic()

    def _await_start(self, ready: Callable[[], bool]) -> None:
        def is_ready() -> bool:
            self.abort_abandoned()
            return ready()

        self.wait(self._app.start_s, is_ready)

    def inject(self, step: Step, instance: int) -> None:
        self._instance, self.has_injected, self.remarks = instance, False, set()
        if (step.api, step.failure) in WITH_BURST:
            with self._feed.burst():
                self.wait(RUN_AHEAD_S)
                self._of_request(step)
                if step.api == "Produce" and not self._work([instance], ("InitProducerId",)):
                    self._repeat_between_writes(step)
        elif step.api:
            self._of_request(step)
        elif step.failure in steps.OF_INSTANCES:
            self._of_instance(step)
        elif step.failure == steps.THREAD_STALL:
            self._stall_threads(step.stage)
        elif step.failure in steps.OF_BROKERS:
            self._of_broker(step)
        else:
            self._of_service(step)

    def _repeat_between_writes(self, step: Step) -> None:
        """Without idempotence, a later write may overtake a retry. But it must be in flight when the error arrives, which is chance."""
        exits = self.timers.own_exits(self._instance)
        for _ in range(REPEATED_ERRORS):
            with self._wire.successes(self._instance, "Produce") as written_ns:
                self.wait(BRIEF_S, written_ns.__len__)
            if not written_ns or self.timers.own_exits(self._instance) > exits:
                return
            with contextlib.suppress(NotReached):  # the first error has reached the step
                self._of_request(step)

    @contextlib.contextmanager
    def _active(self, verb: str, on: object = "", provoke: Provocation | None = None, **params: object) -> Iterator[str]:
        """Yields the id of the fault."""
        nemesis, name = self._monitor.nemesis, next(self._ids)
        pending = nemesis.send("fault.begin", id=name, do=verb, on=on or host_of(self._instance), hold=f"{COMMAND_S}s", params=params)
        obstacle = ""
        if verb == steps.REQUEST:
            self._monitor.wait_for(lambda: name in self._wire.armed or pending.done(), COMMAND_S)
            try:
                (provoke or self._await_request)(pending.done)
            except NotReached as reason:
                obstacle = str(reason)
            self._wire.cancel(name)
        if (reply := self._monitor.wait_while(pending, "drive", self.status, COMMAND_S))["status"] != "begun":
            raise NotReached(obstacle or reply["evidence"])
        self.has_injected = True
        try:
            yield name
        except NotReached:  # any other error ends the trial, and its faults with it
            self._heal(name)
            raise
        self._heal(name)

    def _heal(self, name: str) -> None:
        self._monitor.wait_while(self._monitor.nemesis.send("fault.heal", id=name), "drive", self.status, COMMAND_S)

    def _await_request(self, has_fired: Callable[[], bool]) -> None:
        self.wait(REQUEST_S + self._progress.commit_interval_s, has_fired)

    def _provoke(self, trigger: str, has_fired: Callable[[], bool]) -> None:
        if not trigger:
            return self._await_request(has_fired)
        if trigger == "restart" or not self.timers.expel(self._instance).removed:
            self._restart("proc.kill")
        self.has_injected, worked = True, self._work([self._instance])
        self._await_start(lambda: has_fired() or (self._work([self._instance]) > worked and self._recovery.is_complete()))
        self.wait(BRIEF_S, has_fired)

    def _work(self, instances: list[int], apis: tuple[str, ...] = ("Produce", *steps.COMMITS)) -> int:
        return sum(made.total for one in instances for api, made in self._wire.requests(one).items() if api in apis)

    def _restart(self, verb: str) -> None:
        with self._active(verb):
            self.timers.expire(self._instance, with_static=False)

    def _of_request(self, step: Step) -> None:
        api = steps.APIS[step.api]
        outcome, reply = step.outcome, step.is_applied
        if reply and step.api == "Produce" and self._wire.acks == [0]:
            raise NotReached("with acks=0, there is no response")
        if step.failure == "unavailable" and self._wire.acks == [-1]:
            outcome = "NOT_ENOUGH_REPLICAS"  # librdkafka does not count its retries after a change of leader
        params = {"api": step.api, "outcome": outcome, "reply": reply, "topic": step.subject, "count": int(step.affects_one_request)}
        given = {key: value for key, value in params.items() if value} | {"timeout": f"{COMMAND_S}s"}
        provoke = functools.partial(self._provoke, api.trigger)
        if step.failure == "sigterm-before":
            return self._terminate(given)
        with contextlib.ExitStack() as outer:  # the fault of the request ends first, so that it cannot affect the next incarnation
            written_ns = outer.enter_context(self._wire.successes(self._instance, "Produce")) if step.failure == "kill-during" else []
            with self._active(steps.REQUEST, "", provoke, **given) as name:
                self._during_request(step, outer)
                others = sum(at_ns > self._wire.first_fired_ns(name) for at_ns in written_ns) - (self._wire.acks == [0])
        if step.failure == "kill-during" and others < 1:
            raise NotReached("no write to another broker succeeded meanwhile")

    def _during_request(self, step: Step, of_process: contextlib.ExitStack) -> None:
        exits = self.timers.own_exits(self._instance)
        match step.failure:
            case "kill-before" | "kill-after" | "kill-during":
                self._let_run_ahead(until_commit=step.api == "Produce")
                self._stop(of_process)
                self._check_no_exit(exits)
            case "too-large":
                self._let_run_ahead(until_commit=True)
                self._stop(of_process)
            case "restart-before":
                self._let_run_ahead(until_commit=True)
                self._kill_stage(step.stage, of_process)
                self._check_no_exit(exits)
            case "pause-before" | "pause-after":
                of_process.enter_context(self._active("proc.pause"))
                self._lose_partitions(self.timers.expire(self._instance))
            case "delay":
                self._lose_partitions(self.timers.expel(self._instance, self._held_transactions()))
            case "invalid-record":  # it outlasts a few immediate retries, and ends before an instance has restarted
                self.wait(3 * RUN_AHEAD_S)
            case "timeout":
                self._time_out()
            case "rebalance":
                self._lose_partitions(expiry := self.timers.expel(self._instance))
                self.wait(HELD_S, self._recovery.is_complete)
                if not expiry.removed:
                    raise NotReached("the instance was in no group that could rebalance")
            case "unavailable":
                self._last(steps.OUTAGE_S / 2)
                before = self._work([self._instance], steps.COMMITS)
                self._last(steps.OUTAGE_S / 2)
                if self._work([self._instance], steps.COMMITS) > before:  # it may have stopped waiting for its writes
                    self._stop(of_process)
            case "permanent-error" if step.api == "OffsetFetch":  # a broker that denies it also denies the heartbeats
                self.wait(BRIEF_S)
                self._let_run_ahead(until_commit=True)
                self.timers.expel(self._instance)

    def _check_no_exit(self, own_exits_before: int) -> None:
        if self.timers.own_exits(self._instance) > own_exits_before:
            raise NotReached("the instance exited by itself while its request was pending")

    def _terminate(self, dropping: Mapping[str, object]) -> None:
        """A program that is blocked in flush() may not run its signal handler, so it gets a second signal while no write is pending."""
        with contextlib.ExitStack() as of_process, self._active(steps.REQUEST, "", None, **dropping):
            exits, began = self.timers.own_exits(self._instance), time.monotonic()
            self._stop(of_process, "proc.restart", timeout=f"{GRACE_S}s")
            self._check_no_exit(exits)
            was_killed = time.monotonic() - began >= GRACE_S
        for _ in range(SIGTERM_ATTEMPTS if was_killed else 0):
            self._await_work()
            if time.monotonic() < self.deadline and self._terminate_between_writes(dropping):
                return
        if was_killed:
            raise NotReached("a write was always pending, so the instance may never have handled the signal")

    def _terminate_between_writes(self, dropping: Mapping[str, object]) -> bool:
        """Returns whether the signal was sent. The writes that follow it never reach the broker."""
        is_sent = False

        def signal(_: object) -> None:
            nonlocal is_sent
            if not self._wire.intercepted():
                self._stop(of_process, "proc.restart", timeout=f"{GRACE_S}s")
                is_sent = True

        # The fault of the request is missed if the instance exits without another write, which is correct.
        with contextlib.ExitStack() as of_process, contextlib.suppress(NotReached), self._active(steps.REQUEST, "", signal, **dropping):
            return is_sent
        return is_sent

    def _held_transactions(self) -> set[str]:
        names = (request.get("TransactionalId") or request.get("V3AndBelowTransactionalId") for request in self._wire.intercepted())
        return set(filter(None, names))

    def _time_out(self) -> None:
        for name in self._held_transactions():
            if (transaction := self._groups.open_transaction(name)) and transaction.has_offsets:
                self._groups.abort(name, transaction.timeout_ms)
                return self.wait(RUN_AHEAD_S)
        raise NotReached("the request belonged to no open transaction with offsets")

    def _stop(self, restarts: contextlib.ExitStack, verb: str = "proc.kill", with_static: bool = False, **params: str) -> None:
        """The instance stays down until `restarts` is closed, unless it has already exited by itself."""
        was_down, exits = self._instance in self.down, self.timers.own_exits(self._instance)

        def has_exited() -> bool:
            """It may have been restarted since the nemesis missed it."""
            return was_down or self.timers.own_exits(self._instance) > exits

        try:
            restarts.enter_context(self._active(verb, "", None, **params))
        except NotReached:
            self._monitor.wait_for(has_exited, BRIEF_S)  # the nemesis can miss a process before it has reported its exit
            if not has_exited():
                raise
        restarts.callback(self.timers.expire, self._instance, with_static)

    def _kill_stage(self, stage: str, restarts: contextlib.ExitStack) -> None:
        """The instance restarts alone, so that it gets its own partitions back with any assignor."""
        peers = [one for one in sorted(self._groups.instances() - {0, self._instance}) if self._app.stage_of(one) == stage]
        for one in peers:
            restarts.enter_context(self._active("proc.kill", host_of(one)))
        restarts.callback(self._await_work)
        self._stop(restarts, with_static=True)
        for one in peers:
            restarts.callback(self.timers.expire, one)

    def _await_work(self) -> None:
        before = self._work([self._instance])
        self._progress.mark(needs_commits=True)
        self._await_start(lambda: self._work([self._instance]) > before)
        self.wait(HELD_S, self._progress.has_passed)

    def _let_run_ahead(self, until_commit: bool) -> None:
        """An application that does not wait for the outcome gets the time to commit."""
        before = self._work([self._instance], steps.COMMITS)
        self.wait(self._until_commit_s if until_commit else 0, lambda: self._work([self._instance], steps.COMMITS) > before)
        self.wait(RUN_AHEAD_S)

    @property
    def _until_commit_s(self) -> float:
        return min(HELD_S, 1.2 * self._progress.commit_interval_s)

    def _lose_partitions(self, expiry: Expiry) -> None:
        """Waits until the other members have taken over, unless an open transaction keeps them from it."""
        if expiry.obstacle:
            raise NotReached(expiry.obstacle)
        if not expiry.removed:
            return self.wait(BRIEF_S)
        self._progress.mark(needs_commits=True)
        self.wait(HELD_S - BRIEF_S, lambda: all(group and group.is_stable for group in map(self._groups.describe, self._groups.names)))
        self.wait(BRIEF_S, self._progress.has_passed)

    def _of_instance(self, step: Step) -> None:
        match step.failure:
            case "kill" | "sigterm":
                self._restart("proc.kill" if step.failure == "kill" else "proc.restart")
            case "pause":
                with self._active("proc.pause"):
                    self.wait(min(PAUSE_MAX_S, session_s(self._progress.logs) or PAUSE_MAX_S))
                    self._lose_partitions(self.timers.expire(self._instance))
            case "outage":
                self._outage()
            case "coordinator-loading":
                for trigger in ("", "restart") if self._work([self._instance], steps.COMMITS) else ("restart",):
                    provoke = functools.partial(self._provoke, trigger)
                    with self._active(steps.REQUEST, "", provoke, outcome=steps.LOADING, timeout=f"{COMMAND_S}s"):
                        self.wait(BRIEF_S)
                    self._await_start(self._recovery.is_complete)
            case "scale-out":
                self._scale_out(step.stage)

    def _stall_threads(self, stage: str) -> None:
        hosts = [host_of(one) for one in range(1, self._app.instances + 1) if self._app.stage_of(one) == stage]
        with self._active(jvm_hosts.VERB, " | ".join(hosts)):
            self.wait(steps.STALLS_S)

    def _outage(self) -> None:
        """An application that times out in a commit must not assume that the transaction was aborted."""
        with contextlib.ExitStack() as faults:
            with self._at_commit("EndTxn", "lose_response") as obstacle:
                faults.enter_context(self._active("net.partition"))
            self._last(steps.OUTAGE_S)
        if obstacle:
            raise NotReached(obstacle)

    @contextlib.contextmanager
    def _at_commit(self, api: str, outcome: str) -> Iterator[str]:
        """Withholds the response to the next commit, if the instance commits with this API. Yields the reason if none was intercepted."""
        with contextlib.ExitStack() as fault:
            obstacle = ""
            if self._work([self._instance], (api,)):
                try:
                    fault.enter_context(self._active(steps.REQUEST, api=api, outcome=outcome, reply=True, timeout=f"{COMMAND_S}s"))
                except NotReached:
                    obstacle = f"the fault did not begin at a commit, because no {api} of the instance was intercepted"
            yield obstacle

    def _scale_out(self, stage: str) -> None:
        spares = [one for one in self._processes.started if one > self._app.instances and self._app.stage_of(one) == stage][:1]
        if not spares:
            raise NotReached("there is no spare instance")
        before, active = self._work(spares), self._work(spares, OF_RECORDS)
        with self._active("proc.start", host_of(spares[0])):
            self.wait(PAUSE_MAX_S, lambda: self._work(spares) > before)
            self.wait(RUN_AHEAD_S)
            has_joined = self._work(spares, OF_RECORDS) > active or spares[0] in self._groups.instances()
        self.timers.expire(spares[0])
        if not has_joined:
            raise NotReached(f"the added instance neither joined a group nor processed records within {PAUSE_MAX_S} s")

    def _of_broker(self, step: Step) -> None:
        """The leader stays down until another one is elected, so that it has to truncate its log."""
        cluster, at, is_of_leader = self._groups.cluster, self._output_partition(), step.failure == "leader-failover"

        def holder() -> int:
            return cluster.roles(at).leader if is_of_leader else self._groups.coordinator(self._app.group)

        if not (is_of_leader or self._app.group):
            raise NotReached("the application has no group")
        if len(cluster.nodes) < 3 or len(cluster.roles(at).isr) < 2 or (node := holder()) < 0:
            raise NotReached("no other broker can take over")
        obstacle = ""
        with cluster.avoiding(node), contextlib.ExitStack() as faults:
            if is_of_leader:
                # The isolation also stops inputs and commits, so only a backlog gives the leader writes to lose.
                with self._at_commit("OffsetCommit", "hold") if self._wire.acks == [1] else contextlib.nullcontext("") as obstacle:
                    self.wait(RUN_AHEAD_S)
                    faults.enter_context(self._active("net.partition", {"from": f"n{node}", "to": f"all - n{node}"}, shape="link"))
                self._last(2 * RUN_AHEAD_S + self._until_commit_s)
            with self._active("proc.kill", f"n{node}"):
                faults.close()
                self.wait(steps.OUTAGE_S, lambda: holder() not in (node, -1))
        self.wait(COMMAND_S, lambda: node in cluster.roles(at).isr or node not in cluster.roles(at).replicas)
        if obstacle:
            raise NotReached(obstacle)

    def _output_partition(self) -> Partition:
        """Prefers one whose leader can be isolated without stopping the commits, or the inputs of the partition with its number."""
        topic, partitions = [*self._app.output_topics, *self._app.topics, "t"][0], self._groups.cluster.partitions
        coordinator, inputs = self._groups.coordinator(self._app.group), partitions([*self._app.topics, "t"][0])
        leaders = {number: roles.leader for number, roles in partitions(topic).items()}
        shared = {number for number, roles in inputs.items() if roles.leader == leaders.get(number)}
        return Partition(topic, min(leaders, key=lambda number: (leaders[number] == coordinator, number in shared), default=0))

    def _of_service(self, step: Step) -> None:
        host = next(host for host, name in services.started(self._app).items() if name == step.subject)
        if step.failure == "service-stall":
            with self._active("net.partition", {"from": host_of(self._instance), "to": host}, shape="link"):
                self.wait(RUN_AHEAD_S)
                self._let_run_ahead(until_commit=True)
                self._restart("proc.kill")
        else:
            with self._active("proc.kill" if step.failure == "service-kill" else "proc.pause", host):
                self.wait(2 * BRIEF_S)
