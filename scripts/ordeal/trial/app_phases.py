"""Runs the application in a trial: a warm-up before the faults, then the drain and the collection of evidence after them."""

import json
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.app import inputs
from ordeal.app.clocks import BrokerClocks
from ordeal.app.collector import Collector
from ordeal.app.declaration import App
from ordeal.app.drain import Drain
from ordeal.app.evidence import Evidence
from ordeal.app.image import ContainerInstances
from ordeal.app.instances import Instances, SinkFailed, host_of, instance_on
from ordeal.app.logs import OFFSETS, Logs
from ordeal.app.warmup import Warmup
from ordeal.errors import UNKNOWN, USAGE, OrdealError
from ordeal.layout import CLIENT_PORT
from ordeal.tail import Tail, last_lines
from ordeal.targets.base import Target
from ordeal.terminal import Terminal, count, seconds
from ordeal.testbed.nemesis import exit_words
from ordeal.trial.monitor import Monitor

NOT_STARTED = (126, 127)  # the shell's codes for a command that it cannot run or find
EXITS_MAX = 3  # exits of one instance before the first output or commit
POLL_EVERY_S = 0.5
STOP_S = 30
READ_S = 120


class AppPhases:
    def __init__(self, target: Target, run_directory: Path, run_id: str, monitor: Monitor, terminal: Terminal):
        self.spec, self.run_id, self.monitor, self.terminal = target.spec, run_id, monitor, terminal
        self._target = target
        self.app, self.directory = App.of(target.spec.app), run_directory / "app"
        placement = (self.app, self.directory, target.bootstrap())
        self.instances = ContainerInstances(*placement, terminal, target) if self.app.image else Instances(*placement)
        self.collector = Collector(self.app, self.instances.by_address, self.instances.read_sink)
        self.warmup = Warmup(self.collector)
        self.feed = inputs.Feed(self.app, self.directory / "inputs.jsonl")
        self.logs = Logs()
        self.exits: Counter[int] = Counter()  # unexpected exits per instance
        self._followed, self._fed = Tail(self.directory / "followed.jsonl"), Tail(self.directory / "feed.log")
        self._topics_ready = False
        self._faults_from_ms = 0
        self._wall_to_monotonic_ns = time.monotonic_ns() - time.time_ns()
        self.clocks = BrokerClocks(self._wall_to_monotonic_ns)
        monitor.observers.append(self)

    def topology(self, of_trial: dict[str, Any]) -> dict[str, Any]:
        relays = {node["stands_for"]: f"{node['ip']}:{CLIENT_PORT}" for node in of_trial["nodes"] if "stands_for" in node}
        first = next(iter(relays.values()), self.instances.bootstrap.split(",")[0])
        aliases = {"aliases": {self.app.bootstrap: first}} if self.app.bootstrap and self.app.bootstrap not in relays else {}
        return of_trial | {"clients": [*of_trial["clients"], *self.instances.hosts()]} | aliases

    def prepare(self) -> None:
        self.instances.credentials = self._target.workload_credentials  # the target has generated them by now
        s = self.spec
        self.instances.prepare()
        self.feed.keep_ahead(0)
        stamped = {to.topic: {"message.timestamp.type": "LogAppendTime"} for to in self.app.outputs}
        configs = {name: {"min.insync.replicas": str(s.min_isr)} | stamped.get(name, {}) for name in self.app.topics}
        topics = [{"name": name, "partitions": s.partitions, "replication": s.rf, "configs": own} for name, own in configs.items()]
        config = {"run_id": self.run_id, "bootstrap": self.instances.bootstrap, "topics": topics, "rate": self.feed.lines_per_second}
        (self.directory / "workload.json").write_text(json.dumps(config | {"audit_budget_s": READ_S}, indent=2) + "\n")

    def close(self) -> None:
        self.instances.close()

    def tick(self) -> None:
        for line in self._followed.read():
            self.logs.add(self.clocks.dated(line))
        for row in self._fed.read():
            self._topics_ready |= row.get("event") == "topics_ready"
            if row.get("event") == "status":
                self.feed.keep_ahead(row["taken"])

    def event(self, event: dict[str, Any]) -> None:
        kind, name = event.get("event"), event.get("id", "")
        self.clocks.event(event)
        if kind == "app.failed":
            raise OrdealError(f"instance {instance_on(name)} could not be restarted: {event['why']}")
        if kind == "client.exit" and name in ("feed", "follow") and not event.get("expected"):
            raise self._helper_failed(name, event)
        if kind != "app.exit" or event.get("expected"):
            return
        instance = instance_on(name)
        self.exits[instance] += 1
        if any(self.logs.sizes[to.topic] for to in self.app.outputs) or self.logs.commits:
            return
        if event.get("code") in NOT_STARTED:
            raise self._with_log(f"the application could not be started: {self.app.image or self.app.command}", instance)
        if self.exits[instance] >= EXITS_MAX:
            raise self._with_log(
                f"the application exited {EXITS_MAX} times in a row with {exit_words(event)} before it wrote any output", instance
            )

    def line(self) -> str:
        read, written = (sum(self.logs.sizes[one.topic] for one in some) for some in (self.app.inputs, self.app.outputs))
        ends = f" · {count(self.exits.total(), 'unexpected exit')}" if self.exits else ""
        return f"{read:,} inputs · {written:,} outputs · {len(self.logs.commits):,} offsets committed{ends}"

    def begin(self) -> None:
        """Returns when the application is processing records and all settings needed to check it are known."""
        self._spawn("feed", "inputs.jsonl")
        self.monitor.wait_for(lambda: self._topics_ready, 2 * READ_S, "warm-up", "creating the application's topics")
        self._spawn("follow", "followed.jsonl")
        for instance in self.instances.numbers:
            self.monitor.nemesis.call("spawn", **self.instances.spawn(instance))
        began = time.monotonic()

        def works() -> bool:
            last = time.monotonic() - began > self.app.start_s
            try:
                return self.warmup.poll(self.logs, time.time_ns() // 10**6, last)
            except SinkFailed:
                if last:
                    raise
                return False
            except OrdealError as error:
                error.detail = error.detail or last_lines(self.instances.log(1))
                raise

        self._until(works, "warm-up", "running the application without faults")
        self._faults_from_ms = time.time_ns() // 10**6
        took = seconds(time.monotonic() - began)
        self.terminal.phase("warm-up", f"{count(self.app.instances, 'instance')} ready after {took}, in group {self.app.group}")
        for text in self.warmup.proposed:
            self.terminal.phase("inferred", text)

    def end(self, unhealthy: str) -> None:
        """Runs after the faults are healed: stops the inputs, lets the application catch up, stops it, and reads the logs."""
        drain = Drain(self.app, time.monotonic())
        self._stop("feed")

        def drained() -> bool:
            try:
                evidence = self.collector.collect(self.logs, self.collector.records(self.logs))
            except SinkFailed:
                if time.monotonic() - drain.progress_at > self.app.patience_s:
                    raise
                return False
            return drain.is_finished(evidence, self.logs.open_topics(), time.monotonic())

        self._until(drained, "drain", "waiting for the application")
        for pending in [self.monitor.nemesis.send("stop", id=host_of(n), timeout_ms=STOP_S * 1000) for n in self.instances.numbers]:
            self.monitor.wait_while(pending, "drain", "stopping the application", STOP_S + 10)
        self._stop("follow")
        evidence = self._final_evidence()
        drain.conclude(evidence, unhealthy)
        evidence.write(self.directory.parent)
        self.terminal.phase("drain", f"the application {drain.description()} · {self.line()}")

    def _final_evidence(self) -> Evidence:
        self._spawn("transcript", "transcript.jsonl")
        waiting = self.monitor.nemesis.send("wait", id="transcript", timeout_ms=2 * READ_S * 1000)
        ended = self.monitor.wait_while(waiting, "drain", "reading the application's topics", 2 * READ_S + 10)
        if ended.get("code") not in (0, UNKNOWN):
            raise self._helper_failed("transcript", ended)
        final = Logs(self.clocks.skewed_from_ms)
        for line in Tail(self.directory / "transcript.jsonl").read():
            final.add(self.clocks.dated(line))
        evidence = self.collector.collect(final, self.collector.records(final))
        log = Tail(self.directory / "transcript.log").read()
        evidence.cluster_doubts = [f"the logs were not read to their ends: {row['text']}" for row in log if row.get("event") == "error"]
        evidence.cluster_doubts += _losses(self.logs, final, [*self.app.topics, OFFSETS])
        evidence.promise, evidence.ordered, evidence.settle_s = self.app.promise, self.app.ordered, self.app.settle_s
        evidence.proposed, evidence.wall_to_monotonic_ns = self.warmup.proposed, self._wall_to_monotonic_ns
        evidence.aborted, evidence.faults_from_ms = self.app.aborted, self._faults_from_ms
        evidence.repeating = self.warmup.repeating
        if not evidence.cluster_doubts:
            for name in ("inputs.jsonl", "followed.jsonl"):  # the transcript contains the same records
                (self.directory / name).unlink()
        return evidence

    def _until(self, ready: Callable[[], bool], phase: str, text: str) -> None:
        """Polls `ready`. A poll takes longer as the logs grow, so the pause grows too, to leave CPU time for the application."""
        began = time.monotonic()
        while True:
            self.monitor.tick()
            before = time.monotonic()
            if ready():
                return
            self.terminal.live(phase, f"{text} · {self.line()} · {seconds(before - began)}")
            self.monitor.sleep(max(POLL_EVERY_S, 3 * (time.monotonic() - before)))

    def _spawn(self, command: str, file: str) -> None:
        """Starts a helper on the harness's host, which network faults do not affect."""
        arguments = [command, "--config", str(self.directory / "workload.json"), "--out", str(self.directory / file)]
        argv, log = [str(paths.binary("ordeal-workload")), *arguments], str(self.directory / f"{command}.log")
        self.monitor.nemesis.call("spawn", id=command, kind="client", host="harness", argv=argv, stdout=log)

    def _stop(self, name: str) -> None:
        ended = self.monitor.wait_while(
            self.monitor.nemesis.send("stop", id=name, timeout_ms=READ_S * 1000), "drain", f"stopping {name}", READ_S + 10
        )
        if ended.get("code") != 0:
            raise self._helper_failed(name, ended)

    def _helper_failed(self, name: str, event: dict[str, Any]) -> OrdealError:
        log = self.directory / f"{name}.log"
        return OrdealError(
            f"ordeal-workload {name} exited with {exit_words(event)}", f"see its log, {paths.shown(log)}", detail=last_lines(log)
        )

    def _with_log(self, message: str, instance: int) -> OrdealError:
        log = self.instances.log(instance)
        return OrdealError(message, f"see its output in {paths.shown(log)}", USAGE, last_lines(log))


def _losses(followed: Logs, final: Logs, topics: list[str]) -> list[str]:
    """Reports gaps in the final logs, and records that were read during the trial but are missing from them."""

    def contents(logs: Logs, topic: str) -> set[tuple[object, ...]]:
        if topic == OFFSETS:
            return {(commit.log_offset, commit.group, commit.of, commit.offset) for commit in logs.commits}
        return {(record.batch.partition, record.offset, record.key, record.value) for record in logs.records[topic]}

    gaps = [f"{topic}/{partition} is incomplete: {why}" for (topic, partition), why in sorted(final.gaps.items()) if topic in topics]
    gone = {topic: len(contents(followed, topic) - contents(final, topic)) for topic in topics}
    return gaps[:3] + [f"the cluster lost {count(many, 'record')} of {topic} that had been read" for topic, many in gone.items() if many]
