"""One trial on real processes, phase by phase: start, drive, heal, drain, stop, check.

The verdict depends on this order. Every fault is healed and the heal is verified before the drain begins. The drain reads
every partition to its verified end before the brokers stop, and only then does the checker read the files. A failure of the
harness gives the result HARNESS or UNKNOWN with a reason, never a pass.
"""

import contextlib
import io
import json
import os
import shlex
import time
from collections.abc import Callable
from dataclasses import replace
from typing import Any

from ordeal import layout, paths, runs, targets
from ordeal.app.recorded import stored
from ordeal.app.recorded.baseline import Baseline
from ordeal.app.recorded.evidence import Repetition
from ordeal.app.running import app_baseline, outside_state, repetition
from ordeal.app.running.app_phases import AppPhases
from ordeal.config import clients, librdkafka
from ordeal.config.addresses import LOOPBACK
from ordeal.config.spec import Spec
from ordeal.errors import PASS, VIOLATION, OrdealError, usage
from ordeal.injection.delegate import with_environment
from ordeal.jvm.injector import ThreadStalls
from ordeal.monitoring.monitor import Monitor
from ordeal.situations import composed
from ordeal.tail import last_lines
from ordeal.targets.base import STATE, WATCH_FOLDER
from ordeal.targets.external import ExternalCluster
from ordeal.targets.kafka import KafkaBroker
from ordeal.terminal import Terminal, clock, count, seconds
from ordeal.testbed.nemesis import Pending, Refused
from ordeal.trial import availability, document, effective, failfast, machines, preflight, situation_options, testbeds, verdict, warnings
from ordeal.trial.app_copies import Copies
from ordeal.trial.client_hosts import ORDERS, ClientHosts
from ordeal.trial.harness_verdict import NO_RECOVERY
from ordeal.trial.situation_phases import SituationPhases, searches_first, setup_of_rounds, supported_faults
from ordeal.trial.until_checked import UntilChecked

TICK_S = 0.2
UNMOUNT_S = 600
TOPIC_PARTITIONS = 4  # the default of workload.json
METADATA_S = 45  # with ZooKeeper, a restarted broker responds before the controller has sent it the topics
WATCHER_ROUND_S = 0.5  # the watcher queries every broker within this time
AFTER_HEAL_S = 2  # writes continue this long after the cluster has recovered, but at most for a fifth of the trial's time


class Trial:
    def __init__(self, spec: Spec, terminal: Terminal, app_phases: Callable[..., AppPhases] = AppPhases):
        self.spec, self.terminal = spec, terminal
        self._reservations = contextlib.ExitStack()
        testbeds.reserve(spec, self._reservations)
        client_env = librdkafka.environment(spec.librdkafka)
        self.target = targets.find(spec.target)(spec)
        self.target.make_ready(terminal)
        clients.make_ready(spec.client, spec.client_version, terminal)
        self._stalls = ThreadStalls(self.target, terminal) if set(ThreadStalls.verbs) & set(spec.faults) else None
        self.target.injectors = (*self.target.injectors, *filter(None, [self._stalls]))
        self.folder = runs.create(spec.name, spec.out)
        self.run_id = f"{spec.name}-{time.strftime('%Y%m%dT%H%M%S')}-{os.getpid()}"
        self.started = time.strftime("%Y-%m-%dT%H:%M:%S%z")
        self.started_unix_ns = time.time_ns()
        self.phases: dict[str, int] = {}  # when each phase began
        self.time_s = spec.time_s  # the duration of the workload
        self.read_back: dict[str, Any] | None = None
        self.disks = ""  # the technique of the data directories, if the plan has disk faults
        self.pace: dict[str, float] = {}  # how much this machine has slowed the situations
        self.unmet: list[str] = []  # reasons against a pass that no other file of the run records
        self.unrecovered = ""  # the one of them that says that the cluster did not recover
        self.script_unmet = ""  # why a scenario did not reach its last step
        workload_hosts = [f"c{i}" for i in range(1, spec.clients + 1)]
        script_hosts = [f"c{2 + i}" for i in range(len(spec.script.get("clients", ())))]
        self.monitor = Monitor(self.target, self.folder, terminal, workload_hosts, script_hosts)
        self.clients = ClientHosts(self.target, self.folder, self.monitor, workload_hosts, script_hosts, client_env)
        self.app = app_phases(self.target, self.folder, self.run_id, self.monitor, terminal) if spec.app else None
        self._copies = Copies(self.app, self.folder) if self.app else None
        self._live_check: failfast.Watch | None = None
        self._situations: SituationPhases | None = None
        self._upgraded: dict[int, list[str]] = {}  # the command lines of the second build
        self._watchers: list[dict[str, Any]] = []

    def run(self) -> int:
        warnings.show(self.spec, self.terminal)
        if self.app and self.app.app.oracle:
            self.app.compare_with(self._baseline())
        self.record()
        return self._check()

    def left_unhealthy(self) -> list[str]:
        """Returns why a further trial could harm the user's cluster."""
        outlives = isinstance(self.target, ExternalCluster) and not self.target.is_disposable()
        return [*self.target.unrestored, *([self.unrecovered] if outlives and self.unrecovered else [])]

    def _baseline(self) -> Baseline:
        trial = Trial(app_baseline.spec_for(self.spec, self.folder), self.terminal, app_baseline.BaselinePhases)
        trial.record()
        trial.target.tidy(trial.folder)
        assert isinstance(trial.app, app_baseline.BaselinePhases)
        return trial.app.result

    def _repeat_alone(self, step: str) -> None:
        """Adds the result of a second trial, which has only this step, to the evidence."""
        self.terminal.phase("repeat", f"running only the step {step} on a new cluster")
        try:
            trial = Trial(repetition.spec_for(self.spec, self.folder, step), Terminal(io.StringIO()))
            trial.record()
            verdict.judge(trial.folder)
            verdict.draw(trial.folder, self.terminal)
            trial.target.tidy(trial.folder)
            result = repetition.result(step, verdict.load(trial.folder))
        except OrdealError as error:
            result = Repetition(step, [], error.message)
        stored.write(replace(stored.read(self.folder), repetition=result), self.folder)

    def record(self) -> None:
        self._headline()
        try:
            runs.check_space(self.folder, layout.expected_bytes(self.spec))
            self._prepare()
        except BaseException:
            self.target.close()
            raise
        try:
            self._start()
            self._drive()
            unhealthy = self._heal()
            self.unmet += self.monitor.unmet()
            if self.app:
                self.app.end(unhealthy)
            self._drain(unhealthy)
            self._stop()
            if self._copies:
                self._copies.finish()
        except Refused as refused:
            raise OrdealError(f"the nemesis rejected a command: {refused}", "./ordeal doctor") from refused
        finally:
            running = (self._copies, self._live_check, self._situations, self.monitor, self.app)
            parts = (*running, *self.target.injectors, self.target, self._reservations)
            with contextlib.ExitStack() as closing:  # one part's failure must not leave the cluster unrestored
                for part in filter(None, reversed(parts)):
                    closing.callback(part.close)
            runs.point_latest(self.folder)
        if self.target.unrestored:
            self.unmet[:0] = self.target.unrestored
            document.write(self)

    def _headline(self) -> None:
        s, target = self.spec, self.target
        parts = [f"ordeal trial {s.name}", *([target.title] if s.target != targets.DEFAULT else [])]
        parts.append(count(s.nodes, "broker") + (f" ({s.durability})" if target.controlled else ""))
        if s.awaits_rounds or (s.app.get("steps") and not s.repeats_app_steps):
            duration = f"until its {'rounds' if s.awaits_rounds else 'steps'} have run"
        else:
            duration = f"{s.time_s:g} s" if s.until_checked is None else f"up to {s.time_s:g} s"
        parts += [f"scenario {s.plan_name}"] if s.script else [f"plan {s.plan_name}", duration]
        self.terminal.line(" · ".join([*parts, f"seed {s.seed}", *(f"mutation {name}" for name in s.mutations)]))
        if s.testbed == LOOPBACK:
            self.terminal.phase("testbed", testbeds.NOTICE)

    def _prepare(self) -> None:
        """Writes the run's files and rejects bad usage before any process starts."""
        s = self.spec
        (self.folder / "history").mkdir()
        (self.folder / "plan.yaml").write_text(s.plan_text, encoding="utf-8")
        preflight.check_plan(s, self.folder / "plan.yaml", watched=not self.target.traces)
        if s.situations and self.target.controlled:
            wipes = composed.WIPE in composed.verbs_of(s.rounds) and bool(self.target.metadata_nodes())
            s.faults = supported_faults(self.target, self.folder, wipes)
            situation_options.check_rounds(s, s.faults)
        preflight.check_target(s, self.target)
        preflight.check_parameters(s, self.folder / "plan.yaml")
        self._prepare_brokers()
        if s.upgrade_to:
            self._upgraded = {node: self.target.upgraded_argv(self.folder, node) for node in self.target.nodes()}
        machines.check_data_directories(self.target, self.folder)
        for number in range(1, len(self.clients.all) + 1):
            layout.write_workload(s, self.run_id, number, self.folder, self.target.bootstrap())
        preflight.check_workload(s, self.clients.file("c1", "workload.json"))
        if self.app:
            self.app.prepare()
        (self.folder / "topology.json").write_text(json.dumps(self._topology(), indent=2) + "\n")
        document.write(self)

    def _prepare_brokers(self) -> None:
        preflight.prepare_brokers(self.spec, self.target, self.folder)

    def _topology(self) -> dict[str, Any]:
        client_hosts = [{"id": f"c{c}", "ip": self.spec.addresses.client(c)} for c in range(1, len(self.clients.all) + 1)]
        hosts = {"nodes": self.target.hosts(), "clients": client_hosts}
        return self.app.topology(hosts) if self.app else hosts

    def _start(self) -> None:
        s, target, monitor, began = self.spec, self.target, self.monitor, time.monotonic()
        self._set_up_network()
        began_nodes = time.monotonic()
        if target.controlled:
            self._start_servers()
        self._start_watcher()
        for injector in target.injectors:
            injector.prepare()
        up = f"up in {seconds(time.monotonic() - began_nodes)} (network {seconds(began_nodes - began)})"
        monitor.wait_for(lambda: monitor.live.controller[0] > 0, 5 if target.quorum else 0)
        controller = f" · controller n{monitor.live.controller[0]}" if monitor.live.controller[0] else ""
        state = up if target.controlled else "are responding (external cluster)"
        self.terminal.phase("start", f"{s.nodes}/{s.nodes} brokers {state}{controller}")

    def _start_servers(self) -> None:
        waiting = {n: self.monitor.nemesis.send("spawn", **self._spawn_of(n)) for n in self.target.servers()}
        for node, pending in waiting.items():
            try:
                self.monitor.wait_while(pending, "start", f"waiting for broker n{node}", self.target.start_s + 10)
            except Refused as refused:
                raise self._broker_error(node, f"did not start: {refused}") from refused

    def _spawn_of(self, node: int) -> dict[str, Any]:
        spawn = with_environment(self.target.node(self.folder, node), self.target.injectors)
        return spawn | ({"other_argv": self._upgraded[node]} if node in self._upgraded else {})

    def _set_up_network(self) -> None:
        s, target = self.spec, self.target
        self.terminal.live("start", "network")
        self.monitor.start_nemesis()
        topics = json.loads(self.clients.file("c1", "workload.json").read_text())["topics"]
        setup = {
            "faults": str(self.folder / "faults.jsonl"),
            "network": target.network,
            **testbeds.setup_fields(s),
            "quorum": target.quorum,
            **(setup_of_rounds(s.faults) if s.situations and target.controlled else {"plan": s.plan_text}),
            **({"scenario": s.script["text"]} if s.script else {}),
            "partitions": {topic["name"]: topic.get("partitions", TOPIC_PARTITIONS) for topic in topics},
            **machines.setup_fields(target, self.folder, self.clients, self.app.instances if self.app else None),
            "controllers": target.controllers,
            "permitted": target.permitted_requests,
            "delegated": [verb for injector in target.injectors for verb in injector.verbs],
            **{name: value for injector in target.injectors for name, value in injector.setup_fields(self.folder).items()},
            "mover": [str(paths.binary("ordeal-workload")), "move", target.bootstrap()],
        }
        setup = self.app.setup_fields(setup) if self.app else setup
        try:
            reply = self.monitor.nemesis.call("setup", 120, **setup, **self._topology())
        except Refused as refused:
            raise OrdealError(f"the hosts for plan {s.plan_name} could not be set up: {refused}", "./ordeal doctor") from refused
        for injector in target.injectors:
            injector.attach(self.monitor.nemesis, self.folder)
        self.disks = " and ".join(sorted(set(reply.get("env", {}).get("disks", {}).values())))
        if self.disks:
            self.terminal.phase("disks", f"{self.disks} · a test power cut kept synced data and dropped unsynced data")

    def _start_watcher(self) -> None:
        """A broker without a trace opens its port before it serves, so the watcher reports when all brokers are registered."""
        self._watchers = self.target.watchers(self.folder)
        if not self._watchers:
            return
        for watcher in self._watchers:
            self.monitor.nemesis.call("spawn", **watcher)
        nodes, live = set(self.target.nodes()), self.monitor.live
        known, waiting = set(self.target.servers()), "waiting until every broker is registered"
        self.monitor.wait_for(lambda: live.ready >= nodes or live.ready - known, self.target.start_s, "start", waiting)
        if (missing := sorted(nodes - live.ready)) and (others := sorted(live.ready - known)):
            hint = "give each broker the id of its node, or use --broker-command, which accepts any ids that do not change"
            raise OrdealError(f"the cluster has a broker with the id {others[0]}, and none with the id {missing[0]}", hint)
        if missing:
            raise self._broker_error(missing[0], f"was not registered within {self.target.start_s} s")

    def _broker_error(self, node: int, problem: str) -> OrdealError:
        log = self.target.log(self.folder, node) if self.target.controlled else self.folder / "nodes" / WATCH_FOLDER / "err.log"
        whose = "its" if self.target.controlled else "the watcher's"
        return OrdealError(f"broker n{node} {problem}", f"{whose} log: {paths.shown(log)}", detail=last_lines(log))

    def _search(self) -> float:
        """Returns the time that it took."""
        began = time.monotonic()
        if self.target.controlled:  # the plan of another cluster has faults of its own, which must wait
            self._start_plan()
        self._situations = SituationPhases(self.target, self.folder, self.monitor, self.terminal)
        self._situations.await_search()
        return time.monotonic() - began

    def _start_clients(self) -> dict[str, Any]:
        """Returns the cluster's settings."""
        try:
            self.clients.start()
            return self.clients.read_settings()
        except OrdealError as error:
            if not (self._situations and (found := [*self.monitor.crashes, *filter(None, [self._situations.journal.alarm])])):
                raise
            text = f"the trial has failed before its workload could start, so there is no report: {found[0]}"
            raise OrdealError(text, f"the logs are in {paths.shown(self.folder)}", VIOLATION, error.message) from error

    def _drive(self) -> None:
        s, live = self.spec, self.monitor.live
        searched_s = self._search() if searches_first(self.target) else 0
        searched_s = searched_s if self.target.controlled else 0  # the steps of a plan need all of its time
        self.phases["drive"] = time.monotonic_ns()
        self.read_back = self._start_clients()
        if "unread" in self.read_back:
            self.terminal.line(f"  not tested: {effective.untold(s, self.read_back)[0]}")
        script = self._start_script() if s.script else None
        if not script and not (self._situations and self.target.controlled):
            self._start_plan()
        if s.situations:
            self._situations = self._situations or SituationPhases(self.target, self.folder, self.monitor, self.terminal)
            self._situations.begin_workload()
        began = time.monotonic()
        check = self._live_check = failfast.Watch(s, self.folder) if s.fail_fast else None
        goal = None if s.until_checked is None else UntilChecked(s, self.folder, self.monitor, self.clients)
        if goal:
            document.write(self)  # samples are checked by the settings that were read back

        def deadline() -> float:
            return began + max(s.time_s - searched_s, s.time_s / 2) + (self.app.steps.extra_s if self.app and self.app.steps else 0)

        def has_time(now: float) -> bool:
            extended = any(injector.extends_trial() for injector in self.target.injectors)
            extended |= bool(self._situations and self._situations.extends_trial(now - began))
            return extended or (now < deadline() and not (goal and goal.reached()))

        def alarm() -> str:
            if self._situations and self._situations.has_sought_finding():
                return s.sought_finding
            return "" if not check else check.words() if check.alarmed() else self._situations.journal.alarm if self._situations else ""

        while has_time(now := time.monotonic()) and not alarm() and not (script and script.done()):
            self.monitor.tick()
            reached = f" · {self._situations.line()}" if self._situations else ""
            self.terminal.live(
                "drive", f"{clock(now - began)}  {self.app.line() if self.app else live.line(now)}{reached}", live.below(now)
            )
            if not (self.app and self.app.steps):
                time.sleep(TICK_S)
            elif not self.app.steps.run_next(deadline()):
                break
        self.monitor.tick()
        took, ok = time.monotonic() - began, live.total("ok")
        writes = f"{ok / max(0.1, took):,.0f} writes/s · {ok:,} ok · {live.total('info'):,} unknown · {live.total('fail'):,} failed"
        self.terminal.phase("drive", f"{clock(took)}  {self.app.line() if self.app else writes} · {live.fault_words()}")
        if goal or s.awaits_rounds or (self.app and self.app.steps):
            self.time_s = round(took, 1)
        if goal:
            state = f"ended while waiting for {goal.waiting_for}" if goal.waiting_for else "sufficient, and the plan is done"
            self.terminal.phase("evidence", state)
        if alarm():
            self.terminal.phase("alarm", f"{alarm()}; stopping the workload")
        if script:
            self._end_script(script)

    def _state_files(self) -> list[str]:
        of_brokers = [trace.with_name(STATE) for trace in self.target.trace_files(self.folder)]
        return [str(path) for path in (*(self.clients.file(host, STATE) for host in self.clients.all), *of_brokers)]

    def _start_plan(self) -> None:
        s = self.spec
        if self.app and self._copies:
            self.app.begin()
            if self._stalls:
                self._stalls.check_application()
            self._copies.start()
        states = self._state_files() if s.needs_states else []
        try:
            self.monitor.nemesis.call("plan.start", plan=s.plan_text, seed=s.seed, time=f"{round(s.time_s * 1000)}ms", states=states)
        except Refused as refused:
            raise usage(f"plan {s.plan_name}: {refused}", "docs/formats/plan.md describes the format") from refused

    def _start_script(self) -> Pending:
        """The reply arrives when the script has ended."""
        script, orders = self.spec.script, {host: str(self.clients.file(host, ORDERS)) for host in self.clients.all}
        wiring = {"states": self._state_files(), "patience": self.target.patience, "orders": orders}
        return self.monitor.nemesis.send("script.play", scenario=script["text"], origin=script["origin"], **wiring)

    def _end_script(self, script: Pending) -> None:
        ended = script.wait(1) if script.done() else {"unmet": "the script had not finished when the time limit was reached"}
        if "mistake" in ended:
            raise OrdealError(ended["mistake"], "docs/formats/scenario.md describes the arguments of each step")
        if "unmet" in ended:
            self.script_unmet = ended["unmet"]
            self.unmet.append(ended["unmet"])
            self.terminal.phase("script", ended["unmet"])

    def _heal(self) -> str:
        """Heals every fault and waits for the cluster. Returns why it is not healthy, or an empty string."""
        self.phases["heal"] = time.monotonic_ns()
        if self._situations:
            self._situations.stop_faults()
        if self.app and self.app.wire:
            self.app.wire.stop_waiting()
        pending = self.monitor.nemesis.send("script.stop" if self.spec.script else "plan.stop")
        reply = self.monitor.wait_while(pending, "heal", "healing active faults", max(self.target.converge_s, self.target.start_s) + 10)
        self.unmet += reply.get("unproven", [])
        if mistake := (reply.get("summary") or {}).get("mistake"):
            raise OrdealError(mistake, "docs/formats/scenario.md describes the arguments of each function")
        plan = reply.get("plan") or {}
        (self.folder / "resolved-plan.json").write_text(json.dumps(plan, indent=2) + "\n")
        left_down = any((step.get("params") or {}).get("restart") is False for step in plan.get("steps", []))
        unhealthy = "the plan leaves a process down" if left_down else ""
        limit = round(self._situations.pace.extend(self.target.converge_s)) if self._situations else self.target.converge_s
        try:
            self._wait_for_recovery(left_down, limit)
        except Refused as refused:  # the drain finds out what can still be read
            problem = f"{NO_RECOVERY} within {limit} s: {refused}"
            self.terminal.phase("heal", problem)
            if not left_down:
                unhealthy = problem if reply.get("unproven") or self.monitor.failed_faults else f"every fault was healed, but {problem}"
                self.unmet.append(unhealthy)
                self.unrecovered = unhealthy
        if self._situations:
            self._situations.on_healed(healthy=not unhealthy)
        if not (self.app and self.app.steps):  # each step has ended with a recovery
            self.monitor.sleep(min(AFTER_HEAL_S, self.spec.time_s / 5))
        return unhealthy

    def _wait_for_recovery(self, left_down: bool, limit: int) -> None:
        monitor, began = self.monitor, time.monotonic()
        if not left_down and not self.target.traces:  # a dead broker stays in the ISR until its session ends, so it must also respond
            self._wait_for_responses(began + limit)
            monitor.wait_for(lambda: not self.target.has_lost_topic(), METADATA_S, "heal", "waiting for the brokers to list the topic")
            if time.monotonic() - began > METADATA_S and self.target.has_lost_topic():
                self.unmet.append("the cluster has lost the trial's topic")
                self.terminal.phase("heal", self.unmet[-1])
                return
        monitor.wait_while(monitor.nemesis.send("converge", timeout_ms=limit * 1000), "heal", "waiting for full ISRs", limit + 10)
        healed = "all links open" if self.target.controlled or self.target.only_for_trials else "all clients resumed"
        self.terminal.phase("heal", f"{healed}, verified · ISR full after {seconds(time.monotonic() - began)}")

    def _wait_for_responses(self, deadline: float) -> None:
        """Waits until every broker responds twice, one round of the watcher apart, because the first observation may be stale."""
        monitor, nodes = self.monitor, set(self.target.nodes())
        while True:
            remaining = deadline - time.monotonic()
            monitor.wait_for(lambda: monitor.live.answering >= nodes, remaining, "heal", "waiting for every broker to respond")
            monitor.sleep(WATCHER_ROUND_S)
            if not (silent := sorted(nodes - monitor.live.answering)):
                return
            if time.monotonic() >= deadline:
                raise Refused("no response from " + ", ".join(f"n{n}" for n in silent))

    def _drain(self, unhealthy: str) -> None:
        s = self.spec
        self.phases["drain"] = time.monotonic_ns()
        if self._situations:
            self._situations.end_probes()
        self.unmet += self.clients.stop(self._situations.pace.extend(1) if self._situations else 1)
        if effective.settings(s, self.read_back).get("log.retention.acts"):  # retention must not delete segments during the final read
            self.monitor.sleep(1 + min(10, int(s.settings.get("log.retention.check.interval.ms", 0)) / 500))
        audited = self.clients.audit()
        partitions = f"{audited.get('partitions_drained', '?')}/{audited.get('partitions', s.partitions)}"
        self.terminal.phase("drain", f"{partitions} partitions read to their end · {audited.get('records', 0):,} records")
        if self._situations:  # they have topics and groups of their own, so their last checks run beside the final read
            self._situations.finish()
            self.unmet += self._situations.unmet()
            self.pace = self._situations.pace.measurements()

    def _stop(self) -> None:
        monitor = self.monitor
        for watcher in self._watchers:  # leader changes during the shutdown are not part of the trial
            monitor.wait_while(monitor.nemesis.send("stop", id=watcher["id"], timeout_ms=5000), "stop", "stopping the watcher", 10)
        if self.target.controlled:
            self._stop_servers()
        if self.disks:
            self.target.release_disks()
            monitor.wait_while(monitor.nemesis.send("unmount"), "stop", "saving the data directories", UNMOUNT_S)
        monitor.tick()
        self.target.finish(self.folder)
        self.unmet[:0] = self.target.unverified
        document.write(self)

    def _stop_servers(self) -> None:
        monitor, limit = self.monitor, self.target.stop_s
        for nodes in (self.target.nodes(), self.target.metadata_nodes()):
            waiting = {n: monitor.nemesis.send("stop", id=f"n{n}", timeout_ms=limit * 1000) for n in nodes}
            self._end_last_voter(waiting)
            if slow := [n for n in nodes if monitor.wait_while(waiting[n], "stop", "controlled shutdown", limit + 10).get("killed")]:
                self.terminal.phase("stop", f"{count(len(slow), 'broker')} ignored SIGTERM for {limit} s and had to be killed")

    def _end_last_voter(self, stopping: dict[int, Pending]) -> None:
        """Kills a node of Apache Kafka whose shutdown waits only for the quorum, when the other nodes have exited."""
        target = self.target
        if not isinstance(target, KafkaBroker) or target.metadata_nodes() or len(stopping) < 2:
            return

        def running() -> list[int]:
            return [node for node, pending in stopping.items() if not pending.done()]

        def has_only_idle_voter() -> bool:
            return len(left := running()) < 2 and all(target.awaits_only_quorum(self.folder, node) for node in left)

        self.monitor.wait_for(has_only_idle_voter, target.stop_s, "stop", "controlled shutdown")
        for node in running() if has_only_idle_voter() else ():
            self.monitor.nemesis.call("stop", id=f"n{node}", signal="KILL")

    def _check(self, may_repeat: bool = True) -> int:
        self.terminal.live("check", "reading the history")
        code = verdict.judge(self.folder)
        verdict.draw(self.folder, self.terminal)
        found = verdict.load(self.folder)
        if may_repeat and (step := repetition.suspected_step(self.spec, found)):
            assert self.app
            if file := outside_state.changed_file(self.app.app, self.folder, self.spec.name, self.started_unix_ns):
                why = f"{paths.shown(file)} changed during the trial and may be state of the application"
                self.terminal.phase("repeat", f"the step {step} is not repeated alone, because {why}")
            else:
                self._repeat_alone(step)
                return self._check(may_repeat=False)
        self.terminal.phase("check", verdict.checked_line(found))
        if outages := availability.longest(verdict.availability_of(self.folder)):
            self.terminal.phase("outage", " · ".join(outages))
        name = self.folder.name if self.folder.parent == paths.runs_dir().resolve() else paths.shown(self.folder)
        verdict.show(self.terminal, self.folder, found, f"./ordeal replay {shlex.quote(name)}   (same plan; timing may differ)")
        if code == PASS and not self.spec.keep:
            for folder in (self.folder, *(self._copies.directories if self._copies else ())):
                self.target.tidy(folder)
        return code
