"""Runs the application in a trial: a warm-up before the faults, then the drain and the collection of evidence after them."""

import itertools
import json
import time
from collections import Counter
from collections.abc import Callable, Collection
from dataclasses import replace
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.app import inputs
from ordeal.app.declared import services, steps
from ordeal.app.declared.declaration import HTTP_SINK, App
from ordeal.app.logs import Logs
from ordeal.app.recorded import stages, stored, values
from ordeal.app.recorded.baseline import Baseline
from ordeal.app.recorded.clocks import BrokerClocks
from ordeal.app.recorded.evidence import Calm, Evidence, Stall, StepRun
from ordeal.app.recorded.state import States
from ordeal.app.running import alternatives, app_evidence, app_resumption, http_sink, shared_network, startup, step_board
from ordeal.app.running.app_processes import READ_S, AppProcesses
from ordeal.app.running.calm import CalmPeriod
from ordeal.app.running.collector import Collector
from ordeal.app.running.drain import Drain
from ordeal.app.running.feeds import Feeder
from ordeal.app.running.groups import Groups
from ordeal.app.running.hidden_offsets import HiddenOffsets
from ordeal.app.running.image import ContainerInstances
from ordeal.app.running.instances import Instances, SinkFailed
from ordeal.app.running.liveness import Liveness
from ordeal.app.running.pacing import FIRST_RATE, Pacer
from ordeal.app.running.progress import Progress
from ordeal.app.running.recovery import Recovery
from ordeal.app.running.start_timeout import StartTimeout
from ordeal.app.running.step_board import Board
from ordeal.app.running.step_runner import StepRunner
from ordeal.app.running.topic_feed import TopicFeed
from ordeal.app.running.warmup import Silent, Warmup
from ordeal.app.running.wire import Wire
from ordeal.config.addresses import LOOPBACK
from ordeal.credentials import secured
from ordeal.errors import USAGE, OrdealError, usage
from ordeal.kafka import admin
from ordeal.layout import CLIENT_PORT
from ordeal.monitoring.monitor import Monitor
from ordeal.pace import Pace, notes_of
from ordeal.tail import Tail
from ordeal.targets.base import Target
from ordeal.terminal import Terminal, count, seconds
from ordeal.testbed.app_hosts import instance_on
from ordeal.testbed.events import NemesisEvent
from ordeal.testbed.nemesis import exit_words

NOT_STARTED = (126, 127)  # the shell's codes for a command that it cannot run or find
EXITS_MAX = 3  # exits of one instance before the first output or commit
POLL_EVERY_S, PAUSE_MAX_S = 0.5, 5
MARKERS_S = 2  # how long inputs continue after the cluster has recovered, at least
JOIN_S = 10  # for an instance that starts later than the others; a standby never joins
LOG_LINES = 200  # that are searched for the cause of a failed start
UNPROXIED = "network faults of the service {}, because without namespaces only a service that Ordeal starts is behind the proxy"


class AppPhases:
    def __init__(self, target: Target, run_directory: Path, run_id: str, monitor: Monitor, terminal: Terminal):
        self.spec, self.run_id, self.monitor, self.terminal = target.spec, run_id, monitor, terminal
        self._target = target
        self.app, self.directory = App.of(target.spec.app), run_directory / "app"
        if self.app.service_commands and target.network == "caller":
            raise usage("Ordeal cannot start services or an HTTP sink with this cluster, because the trial has no network of its own")
        if self.app.oracle and not target.controlled:
            raise usage("--app-oracle baseline needs a second, empty cluster", "use a target whose brokers Ordeal starts, such as kafka")
        self._shares_network, self._untested = target.network == LOOPBACK, list[str]()
        self.fixed_ports: list[str] = []  # the settings with a port that no other trial on this machine can use
        if self._shares_network:
            self.fixed_ports = shared_network.fit(self.app, self.spec.addresses)
            self._untested = [UNPROXIED.format(name) for name in self.app.services if name not in self.app.service_commands]
        placement = (self.app, self.directory, target.bootstrap())
        for_image = (terminal, target.host_names(), target.app_options())
        self.instances = ContainerInstances(*placement, *for_image) if self.app.image else Instances(*placement, self.spec.addresses)
        self.collector = Collector(self.app, self.instances.by_client_host, self.instances.read_sink)
        self.warmup = Warmup(self.collector)
        self.feed = TopicFeed(self.app, self.directory / "inputs.jsonl")
        self.logs = Logs(input_topics=(source.topic for source in self.app.inputs))
        self.exits: Counter[int] = Counter()  # unexpected exits per instance
        self._followed, self._fed = Tail(self.directory / "followed.jsonl"), Tail(self.directory / "feed.log")
        self._feeder: Feeder | None = None
        self.processes = AppProcesses(self.instances, monitor, target.injectors)
        self._offsets = HiddenOffsets(self.app, target.bootstrap(), lambda: secured(self.processes.dialer().dial, target.credentials))
        self.pids: dict[str, int] = {}  # of the first process of each instance and service, by host
        self._topics_ready = False
        self._last_line = ""
        self._faults_from_ms = 0
        self._wall_to_monotonic_ns = time.monotonic_ns() - time.time_ns()
        self.clocks = BrokerClocks(self._wall_to_monotonic_ns)
        self.wire = Wire(self.instances.numbers) if steps.REQUEST in self.spec.faults else None
        target.injectors = (*target.injectors, *filter(None, [self.wire]))
        self.steps: StepRunner | None = None
        self.board, self._shown_alarm = Board(self.directory / step_board.FILE), ""
        self.evidence: Evidence | None = None  # without that of the steps
        self._recovery: Recovery | None = None
        self._calm: CalmPeriod | None = None
        self._liveness = Liveness(self.processes)
        self.pace = Pace()  # it measures only the warm-up
        monitor.observers.append(self)

    def compare_with(self, baseline: Baseline) -> None:
        """The last inputs are held back until the faults have been healed."""
        app, self.collector.baseline = self.app, baseline
        app.rate, app.resume, app.adaptive_rate = baseline.app.rate, baseline.app.resume, False
        for to, known in zip(app.outputs, baseline.app.outputs, strict=True):
            to.match, to.state = known.match, known.state
        self.warmup.proposed += baseline.inferred
        self.feed.limit = baseline.inputs - MARKERS_S * app.rate

    def setup_fields(self, of_trial: dict[str, Any]) -> dict[str, Any]:
        """Adds the application's host names to those that the trial's processes know anyway."""
        if not self.app.hosts or self._target.network != "own":
            return of_trial | {"service_ports": {host: self.app.service_ports[name] for host, name in services.started(self.app).items()}}
        own = "".join(f"{address} {name}\n" for name, address in self.app.hosts.items())
        (self.directory / "hosts").write_bytes(own.encode() + Path(of_trial.get("hosts_file", "/etc/hosts")).read_bytes())
        return of_trial | {"hosts_file": str(self.instances.directory / "hosts")}

    def topology(self, of_trial: dict[str, Any]) -> dict[str, Any]:
        relays = {node["stands_for"]: f"{node['ip']}:{CLIENT_PORT}" for node in of_trial["nodes"] if "stands_for" in node}
        first = next(iter(relays.values()), self.instances.bootstrap.split(",")[0])
        aliases = {"aliases": {self.app.bootstrap: first}} if self.app.bootstrap and self.app.bootstrap not in relays else {}
        return of_trial | {"clients": [*of_trial["clients"], *self.instances.hosts()]} | aliases

    def prepare(self) -> None:
        self.instances.credentials = self._target.workload_credentials  # the target has generated them by now
        if self.wire:
            self.wire.credentials = self._target.credentials
        s = self.spec
        self.instances.prepare()
        for text in shared_network.warnings(self.app, self.instances.template()) if self._shares_network else ():
            self.terminal.warning(text)
        self.terminal.lines([f"  not tested: {text}" for text in self._untested])
        stamped = {name: {"message.timestamp.type": "LogAppendTime"} for name in self.app.output_topics}
        configs = {name: {"min.insync.replicas": str(s.min_isr)} | stamped.get(name, {}) for name in self.app.topics}
        topics = [{"name": name, "partitions": s.partitions, "replication": s.rf, "configs": own} for name, own in configs.items()]
        config = {"run_id": self.run_id, "bootstrap": self.instances.bootstrap, "topics": topics, "rate": self.feed.lines_per_second}
        (self.directory / "workload.json").write_text(json.dumps(config | {"audit_budget_s": READ_S}, indent=2) + "\n")

    def not_covered(self) -> list[str]:
        return [*self.clocks.not_covered(), *self._untested]

    def close(self) -> None:
        self.pace.close()
        if self._feeder:
            self._feeder.close()
        if self._recovery:
            self._recovery.groups.cluster.close()
        self.processes.close()
        self.instances.close()

    def tick(self) -> None:
        if self._feeder:
            self._feeder.check()
        for line in self._followed.read():
            self.logs.add(self.clocks.dated(line))
        for row in self._fed.read():
            self._topics_ready |= row.get("event") == "topics_ready"
            if row.get("event") == "status":
                self.feed.keep_ahead(row["taken"])
        self.board.read()
        if self.board.alarm != self._shown_alarm:
            self._shown_alarm = self.board.alarm
            self.terminal.phase("alarm", self.board.alarm)

    def event(self, event: NemesisEvent) -> None:
        kind, name = event.get("event"), event.get("id", "")
        self.clocks.event(event)
        self._liveness.event(event)
        if self._calm:
            self._calm.event(event)
        if kind in ("app.start", "service.start"):
            self.pids[name] = event["pid"]
        if kind == "service.failed":
            raise OrdealError(f"the service {services.started(self.app)[name]} could not be restarted: {event['why']}")
        if kind == "app.failed":
            raise OrdealError(f"instance {instance_on(name)} could not be restarted: {event['why']}")
        if kind == "client.exit" and name in ("feed", "follow") and not event.get("expected"):
            raise self.processes.helper_failed(name, dict(event))
        if kind != "app.exit" or event.get("expected"):
            return
        instance = instance_on(name)
        self.exits[instance] += 1
        if self._shares_network and not self._faults_from_ms:
            shared_network.check_exit(self.instances.output(instance).quoted(), instance)
        if self._faults_from_ms or any(self.logs.sizes[to.topic] for to in self.app.outputs) or self.logs.commits:
            return
        if event.get("code") in NOT_STARTED:
            raise self._with_log(f"the application could not be started: {self.app.image or self.app.command_of(instance)}", instance)
        if self.exits[instance] >= EXITS_MAX:
            raise self._with_log(
                f"the application exited {EXITS_MAX} times in a row with {exit_words(dict(event))} before it wrote any output", instance
            )

    def line(self) -> str:
        if self._last_line:
            return self._last_line
        read = len(self.collector.sent) + self.logs.count(source.topic for source in self.app.inputs)
        written = f" · {self.logs.count(self.app.output_topics):,} outputs" if self.app.output_topics else ""
        ends = f" · {count(self.exits.total(), 'unexpected exit')}" if self.exits else ""
        return f"{read:,} inputs{written} · {len(self.logs.commits):,} offsets committed{ends}"

    def begin(self) -> None:
        """Returns when the application is processing records and all settings needed to check it are known."""
        self.pace.start(self.directory)
        self.processes.start_services()
        self.logs.decoder = self.app.decoder()
        self.feed.keep_ahead(0)
        is_paced = self.app.adaptive_rate and not self.app.is_fed
        self.feed.set_rate(min(self.app.rate, FIRST_RATE) if is_paced else self.app.rate)
        self.processes.start_helper("feed", "inputs.jsonl")
        self.monitor.wait_for(lambda: self._topics_ready, 2 * READ_S, "warm-up", "creating the application's topics")
        self.processes.start_helper("follow", "followed.jsonl")
        self.processes.start_instances()
        if self.app.is_fed:
            self._feeder = Feeder(self.instances, self.collector.sent, self.processes.dialer().dial)
        began, connections = time.monotonic(), startup.Connections(port for _, port in admin.endpoints(self.instances.bootstrap))
        pacer = Pacer(self.app, began) if is_paced else None
        timeout, progress = StartTimeout(self.pace, self.app.start_s), (False, False)

        def works() -> bool:
            nonlocal progress
            # Topics are read independently, so a commit can be seen before the output that preceded it.
            before, progress = progress, (self.logs.count(self.app.output_topics) > 0, bool(self.logs.commits))
            if progress != before:
                timeout.leave_at_least(self.app.start_s / 3)  # a slow start must leave time to observe it
            last = timeout.has_expired()
            connections.observe(pid for host, pid in self.pids.items() if instance_on(host))
            try:
                self._offsets.poll(self.logs)
                records = self.collector.records(self.logs)
                if not any(records):
                    startup.check_acceptance(self.logs, self.app.topics, self._end_of_log())
                if pacer:
                    self.feed.set_rate(pacer.rate(self.logs, records, time.monotonic()))
                    if pacer.is_undecided and not last:
                        return False
                return self.warmup.poll(self.logs, time.time_ns() // 10**6, last, records)
            except SinkFailed:
                if last:
                    raise
                return False
            except OrdealError as error:
                error.detail = error.detail or self.logs.decoder.first_error or self.instances.output(1).quoted()
                raise self._diagnosed(error, connections) if isinstance(error, Silent) else error from None

        self.until(works, "warm-up", "running the application without faults")
        self.feed.warm_rate, self.app.rate = self.app.rate, self._rate_after_warmup()
        self.feed.set_rate(self.app.rate)
        self.warmup.proposed += pacer.proposed if pacer else []
        self._liveness.verify(self.pace)
        self.pace.close()
        for text in notes_of(self.pace.measurements()):
            self.terminal.warning(text)
        self._prepare_recovery()
        if self.spec.faults and not self.app.oracle:  # a baseline has no inputs to spare
            self._calm = CalmPeriod(self.collector, self.logs, self._recovery, [one for one, many in self.exits.items() if many > 1])
        self.feed.with_poison = bool(self.app.poison)
        self._let_sink_fail(bool(self.spec.faults))
        # Without a group, an added instance would process every input again.
        if self.logs.joined or (self.app.resume != "checkpoints" and self.app.instances > 1):
            self.processes.start_instances(spare=True)
        self.instances.outputs.mark()
        self._faults_from_ms = time.time_ns() // 10**6
        took, group = seconds(time.monotonic() - began), f", in group {self.app.group}" if self.app.group else ""
        self.terminal.phase("warm-up", f"{count(self.app.instances, 'instance')} ready after {took}{group}")
        for text in self.warmup.proposed:
            self.terminal.phase("inferred", text)

    def _rate_after_warmup(self) -> int:
        return min(self.app.rate, steps.RATE) if self.app.steps and self.app.adaptive_rate and not self.app.is_fed else self.app.rate

    def _prepare_recovery(self) -> None:
        """A user's cluster sees all instances at the address of a relay, so it cannot show which of them are members."""
        if not self._target.controlled:
            return
        names, everyone = (self.logs.joined | {self.app.group}) - {""}, set(range(1, self.app.instances + 1))
        groups = Groups(self._target, self.processes.dialer().dial, self.instances.by_client_host, names)
        self.monitor.wait_for(lambda: not self.logs.joined or groups.instances() >= everyone, JOIN_S, "warm-up", "waiting for all members")
        self._recovery = Recovery(self.instances, groups, self.wire, has_exited=bool(self.exits))
        if self.wire:
            self.wire.end_warmup(groups, self.logs, [source.topic for source in self.app.inputs])
            if self.app.steps:
                progress = Progress(self.collector, self.logs)
                self.steps = StepRunner(self.spec, self._liveness, self.wire, self._recovery, progress, self.feed, self.board)

    def _let_sink_fail(self, failing: bool) -> None:
        switch = self.instances.service_directory(HTTP_SINK) / http_sink.FAILING
        if failing and self.app.has_http_sink:
            switch.touch()
        else:
            switch.unlink(missing_ok=True)

    def _diagnosed(self, error: OrdealError, connections: startup.Connections) -> OrdealError:
        if self._feeder and not any(one.acknowledged for one in self.collector.sent):
            cause, hint = f"it has acknowledged no input: {self._feeder.last_rejection}", "check --app-feed"
        else:
            # The pid of a container's launcher is in another network, and on loopback every connection is seen.
            connected = None if self.app.image or self._shares_network else connections.seen
            output, secured = self._end_of_log(), bool(self.instances.credentials)
            cause, hint = startup.diagnose(output, self.exits.total(), connected, secured)
        return OrdealError(f"{error.message}; {cause}", hint, error.code, error.detail) if cause else error

    def end(self, unhealthy: str) -> None:
        """Runs after the faults are healed: stops the inputs, lets the application catch up, stops it, and reads the logs."""
        self._let_sink_fail(False)
        recovery = None if unhealthy else self._recovery
        if recovery and not self.steps:
            recovery.begin()
        calm, stall = (None, None) if unhealthy else self._await_calm()
        if self.steps:
            self.steps.finish()
        self._write_markers()
        drain = Drain(self.app, time.monotonic(), stall.waited_s if stall and stall.inputs else 0)
        if self._feeder:
            self._feeder.stop()
        self.processes.stop_helper("feed")

        def drained() -> bool:
            try:
                evidence = self.collector.collect(self.logs, self.collector.records(self.logs))
            except SinkFailed:
                if time.monotonic() - drain.progress_at > self.app.patience_s:
                    raise
                return False
            self._liveness.poll()
            if recovery:
                drain.is_silent = recovery.is_stalled(self.logs, {one.places[0][:2] for one in evidence.untouched()})
            is_finished = drain.is_finished(evidence, self.logs.open_topics(), time.monotonic())
            return (not recovery or recovery.is_membership_decided(self.logs)) and is_finished

        self.until(drained, "drain", "waiting for the application")
        last_activities = recovery.last_activities([one.instance for one in calm.relapses] if calm else ()) if recovery else []
        final, doubts = self.read_to_end()
        self.warmup.proposed += alternatives.infer(self.collector, final, self.warmup.filtered, self._faults_from_ms)
        if app_resumption.is_unclear(self.app, final):
            self.warmup.proposed += app_resumption.settle(self.processes, final, self._target.credentials)
        evidence = self._final_evidence(final, drain.blocking_topics)
        evidence.cluster_doubts[:0] = doubts
        drain.conclude(evidence, unhealthy)
        evidence.calm, evidence.last_activities = calm, last_activities
        evidence.notes += [*self._liveness.notes(), *(f"not tested: {text}" for text in self._untested)]
        if recovery:
            recovery.describe(evidence)
        if self.wire:
            self.wire.describe(evidence)
        self.processes.stop_services()
        self.evidence = evidence
        self.store()
        self.terminal.phase("drain", f"the application {drain.description()} · {self.line()}")

    def store(self, of_other_copies: Collection[StepRun] = ()) -> None:
        assert self.evidence
        evidence = replace(self.evidence, doubts=list(self.evidence.doubts))
        if self.steps:
            self.steps.describe(evidence, of_other_copies)
        stored.write(evidence, self.directory.parent)

    def _await_calm(self) -> tuple[Calm | None, Stall | None]:
        if not (period := self._calm) or (self.steps and (self.steps.has_given_up() or self.steps.is_cut_short)):
            return None, None
        self.feed.with_poison = False
        period.begin(has_recovered=bool(self.steps and self.steps.has_recovered))

        def is_decided() -> bool:
            self._liveness.poll()
            return period.is_decided()

        self.until(is_decided, "calm", "running the application without faults")
        self._calm = None
        return period.result(), period.stall

    def _write_markers(self) -> None:
        """Later inputs close the windows of earlier ones, and show that an application without offsets has caught up."""
        from_ms = self.collector.markers_from_ms = time.time_ns() // 10**6

        def is_accepting() -> bool:
            markers = itertools.takewhile(lambda one: one.time_ms >= from_ms, reversed(self.collector.sent))
            return not self._feeder or any(one.acknowledged for one in markers)

        self.monitor.wait_for(is_accepting, self.app.patience_s, "drain", "waiting until the application acknowledges an input")
        if self.collector.baseline:
            self.feed.limit = self.collector.baseline.inputs
            self.until(lambda: self.feed.is_exhausted, "drain", "writing the remaining inputs of the baseline")
        elif any(to.expect == inputs.WINDOW for to in self.app.outputs):
            self.monitor.wait_for(lambda: False, self.app.settle_s, "drain", "writing inputs that close the windows")
        elif self.app.is_without_offsets or not self.logs.joined:
            self.monitor.sleep(MARKERS_S)

    def read_to_end(self) -> tuple[Logs, list[str]]:
        """Stops the application. Returns the final logs, and the reasons to distrust them."""
        self.processes.stop_instances()
        self.processes.stop_helper("follow")
        self.monitor.tick()
        deletions = self.wire.deletions if self.wire else []
        transcript, self.collector.comparisons = app_evidence.Transcript(self.processes, self.logs, self._offsets, deletions), {}
        self._last_line, self.logs = self.line(), Logs()  # a long trial has no memory for two copies
        final, doubts = transcript.read(self.clocks)
        for name in () if doubts else ("inputs.jsonl", "followed.jsonl"):  # the transcript contains the same records
            (self.directory / name).unlink()
        return final, doubts

    def _final_evidence(self, final: Logs, held_up: list[str]) -> Evidence:
        records = self.collector.records(final)
        evidence = self.collector.collect_final(final, records, held_up)
        evidence.states += States(self.app, evidence, records).check()
        stages.describe(evidence, final, self.instances.by_client_host)
        evidence.proposed, evidence.repeating = self.warmup.proposed, self.warmup.repeating
        evidence.faults_from_ms, evidence.wall_to_monotonic_ns = self._faults_from_ms, self._wall_to_monotonic_ns
        evidence.values = values.check(self.app, evidence, list(itertools.chain(*records)))
        evidence.infers_order = self.app.infers_order
        app_evidence.describe(evidence, self.instances, final)
        evidence.hidden_offsets = self._offsets.reason
        if self.collector.baseline and len(evidence.visible_inputs) != self.collector.baseline.inputs:
            evidence.cluster_doubts.append("the inputs in the log are not those of the baseline")
        return evidence

    def until(self, ready: Callable[[], bool], phase: str, text: str) -> None:
        """Polls `ready`. A poll takes longer as the logs grow, so the pause grows too, to leave CPU time for the application."""
        began = time.monotonic()
        while True:
            self.monitor.tick()
            before = time.monotonic()
            if ready():
                return
            self.terminal.live(phase, f"{text} · {self.line()} · {seconds(before - began)}")
            self.monitor.sleep(min(max(POLL_EVERY_S, 3 * (time.monotonic() - before)), PAUSE_MAX_S))

    def _end_of_log(self) -> str:
        return "\n".join(self.instances.output(1).last_lines(LOG_LINES))

    def _with_log(self, message: str, instance: int) -> OrdealError:
        log, quoted = self.instances.log(instance), self.instances.output(instance).quoted()
        of_format = f"; {startup.format_hint(quoted)}" if startup.REJECTION.search(quoted) else ""
        return OrdealError(message, f"see its output in {paths.shown(log)}{of_format}", USAGE, quoted)
