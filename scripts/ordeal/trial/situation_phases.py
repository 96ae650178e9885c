"""The part of a trial that works through the situations of its plan."""

import contextlib
import json
import math
import os
import shutil
import time
from collections.abc import Mapping
from pathlib import Path

from ordeal import layout
from ordeal.config import plans
from ordeal.config.addresses import LOOPBACK, REPLICATION
from ordeal.config.spec import Spec
from ordeal.credentials import secured
from ordeal.defects.explanation import Explainer
from ordeal.errors import OrdealError
from ordeal.kafka.admin import Dial, Endpoint
from ordeal.kafka.survey import OTHER
from ordeal.monitoring.monitor import Monitor
from ordeal.pace import EXTENSION_MAX
from ordeal.situations import catalog, composed, coordinators, faults, features, guest, probes, rounds, settings
from ordeal.situations.cluster import Cluster
from ordeal.situations.director import Director
from ordeal.situations.episode import OFFLOAD
from ordeal.situations.journal import Journal
from ordeal.situations.replication import observations
from ordeal.situations.zookeeper import ZooKeeper
from ordeal.targets.base import Target
from ordeal.targets.external import ExternalCluster
from ordeal.terminal import Terminal, count
from ordeal.testbed import dialer_process, nemesis
from ordeal.testbed.events import NemesisEvent

FINISH_S = 120
SEARCH_FROM_S = 90  # in a shorter trial, a generation would leave the rounds too little time
RESTARTS_MAX = 10  # of brokers that have crashed
VOLUMES_FROM_BYTES = 10 * 2**30  # of free space; a smaller volume has too few inodes for the topics of a long trial
STATUS_S = 1.5  # the clients report their totals more often than this


def supported_faults(target: Target, run: Path, wipes: bool) -> list[str]:
    """A power failure must lose no acknowledged write, and only Ordeal's broker guarantees that for all of its files."""
    spec, on_loopback = target.spec, target.network == LOOPBACK
    able = set() if on_loopback else nemesis.capabilities()
    verbs = [*faults.BASIC, *(faults.OF_PACKETS if on_loopback or os.access("/dev/net/tun", os.R_OK | os.W_OK) else ())]
    if on_loopback or "nftables translates addresses" in able:
        verbs.append(faults.MESSAGE)
    syncs = spec.target == "ordeal" and spec.durability == "fsync" and "log.flush.interval.messages" not in spec.settings
    if "loop devices" in able and shutil.disk_usage(run).free > VOLUMES_FROM_BYTES:
        if syncs:
            verbs.append(faults.POWER_CUT)
        if wipes:
            verbs.append(faults.AMNESIA)
    return sorted(verb for verb in verbs if not settings.matches(verb, target.unsupported()))


def setup_of_rounds(verbs: list[str]) -> dict[str, object]:
    return {"plan": plans.as_text({"steps": faults.examples(verbs)}), "untracked": catalog.DELETED}


def awaited_rounds(spec: Spec, time_scale: int) -> int:
    """Returns the number of rounds that the workload waits for. A broker whose rounds take longer gets fewer of the unlisted ones."""
    unlisted = math.ceil(rounds.per_pass(rounds.available(spec.nodes, spec.faults)) / time_scale**0.5)
    return (len(spec.rounds) or unlisted) if spec.awaits_rounds else 0


def searches_first(target: Target) -> bool:
    """Whether a generation of the search runs before the first round."""
    spec = target.spec
    is_short = target.controlled and not spec.awaits_rounds and spec.time_s < SEARCH_FROM_S * target.patience**0.5
    is_selected = bool(spec.situations) and not catalog.select(spec.situations).keys().isdisjoint(catalog.AREAS["search"])
    return (target.controlled or _is_disposable(target)) and is_selected and (bool(spec.required_situations) or not is_short)


def _is_disposable(target: Target) -> bool:
    return isinstance(target, ExternalCluster) and target.is_disposable()


def _own_cluster(target: Target, brokers: Mapping[int, Endpoint], dial: Dial) -> Cluster:
    """Describes brokers that the trial may change in any way."""
    has_metadata_log = target.software.partition(" ")[0] in ("ordeal", "kafka") and target.controllers != "zookeeper"
    cluster = Cluster(brokers, dial, target.patience, target.spec.addresses.port(REPLICATION) if target.controlled else 0, has_metadata_log)
    cluster.is_reference, cluster.is_foreign = target.controllers == "ordeal", target.software == OTHER
    cluster.can_isolate = target.controlled and faults.PARTITION in target.spec.faults and not cluster.is_foreign
    cluster.given_settings, cluster.has_short_timers = target.spec.settings, target.name in ("ordeal", "kafka", "ordeal-containers")
    if survey := target.survey:
        changed = {} if cluster.is_foreign else survey.changed  # another broker has other defaults
        cluster.given_settings = probes.relevant_settings(survey.defaults) | changed | target.spec.settings
        cluster.has_short_timers = settings.has_short_timers(survey.defaults)
        coordinators.leave_out_unavailable(cluster, survey)
    return cluster


class SituationPhases:
    def __init__(self, target: Target, run: Path, monitor: Monitor, terminal: Terminal):
        self._target, self._monitor, self._terminal = target, monitor, terminal
        names = target.spec.situations
        selected = catalog.select(names) if target.controlled else guest.select(names, searches_first(target))
        self._situations = {name: text for name, text in selected.items() if name != features.NAME}
        self._situations |= features.SITUATIONS if target.software == OTHER else {}
        explainer = Explainer.of_trial(run, json.loads((run / "trial.json").read_bytes()), target.spec.accepted_defects)
        self.journal = Journal(run, self._situations, explainer)
        self.rounds_awaited = awaited_rounds(target.spec, target.patience)
        self._began = self._ticked = self._progressed = time.monotonic()
        self._acknowledged, self._served_s = 0, 0.0
        self._injector = faults.Injector(monitor.nemesis, target.spec.faults)
        self._crashed: list[int] = []
        self._probes: probes.Probes | None = None
        self._has_workload = False
        with contextlib.ExitStack() as resources:
            self._cluster = self._connect(run, resources)
            self.pace = self._cluster.pace
            self.pace.start(run)
            resources.callback(self.pace.close)
            spec = target.spec
            minimized = spec.sought_finding if spec.minimizes_round else ""
            self._director = Director(self._cluster, self.journal, spec.seed, spec.rounds, minimized)
            resources.callback(self._director.close)
            self._director.start(self._situations, self._injector, target.servers(), self.rounds_awaited, searches_first(target))
            if isinstance(target, ExternalCluster) and searches_first(target):
                own = resources.enter_context(contextlib.closing(_own_cluster(target, target.brokers, target.dial)))
                own.pace = self.pace
                self._director.search_before_plan(own, self._situations, self._injector)
            self._resources = resources.pop_all()
        monitor.observers.append(self)

    def await_search(self) -> None:
        """A generation that precedes the episodes gets the machine to itself. Beside the workload, it takes over twice as long."""
        monitor = self._monitor
        monitor.wait_for(lambda: monitor.crashes or not self._director.is_searching_alone, math.inf, "search", "running generated cases")

    def begin_workload(self) -> None:
        self._began = self._ticked = self._progressed = time.monotonic()
        self._has_workload, self._probes = True, self._start_probes()
        self._director.begin_workload()

    def _connect(self, run: Path, resources: contextlib.ExitStack) -> Cluster:
        target = self._target
        if isinstance(target, ExternalCluster):
            cluster = Cluster(target.brokers, target.dial, target.patience, has_metadata_log=False)
            cluster.guest_prefix, cluster.is_foreign = f"{target.spec.topic}.", target.software == OTHER
            cluster.given_settings = probes.relevant_settings(target.survey.defaults)
            coordinators.leave_out_unavailable(cluster, target.survey)
            return cluster
        assert target.controlled
        dial = secured(resources.enter_context(dialer_process.opened(self._monitor.nemesis, run)).dial, target.credentials)
        cluster = _own_cluster(target, {node: target.endpoint(node) for node in target.nodes()}, dial)
        can_tier = target.spec.target == "kafka" and cluster.offers("ListOffsets", 8)
        cluster.has_tiered_storage = can_tier and settings.has_tiered_storage(target.spec.settings)
        if target.controllers == "zookeeper":
            servers = [(target.address(node), layout.CONTROLLER_PORT) for node in target.metadata_nodes()]
            cluster.zookeeper = ZooKeeper(servers, dial)
        return cluster

    def _start_probes(self) -> probes.Probes | None:
        target, cluster, possible = self._target, self._cluster, []
        for name in filter(probes.SITUATIONS.__contains__, self._situations):
            if obstacle := probes.obstacle(cluster, name):
                self.journal.record_unsupported(name, obstacle)
            elif keys := settings.changing_responses(cluster.given_settings, name):
                self.journal.record_turned_off(name, f"its model assumes the default of {keys[0]}", f"the setting {keys[0]}")
            else:
                possible.append(name)
        argv = probes.command(cluster, possible, cluster.given_settings, target.controllers == "ordeal", target.spec.seed)
        return probes.Probes(self._monitor.nemesis, self.journal, cluster, argv) if possible else None

    def event(self, event: NemesisEvent) -> None:
        if self._probes and (event.get("event"), event.get("id")) == ("client.exit", probes.PROCESS):
            self._probes.on_exit()
        has_crashed = event.get("event") == "node.exit" and not event.get("expected")
        if has_crashed and self._target.spec.rounds and len(self._monitor.crashes) <= RESTARTS_MAX:
            self._crashed.append(event["node"])

    def _restart_crashed(self) -> None:
        """The verdict reports the crash, and the remaining rounds can still show something else."""
        if self._crashed and self._injector.in_use.acquire(blocking=False):
            try:
                self._monitor.nemesis.call("spawn", **self._target.node(self.journal.run, self._crashed.pop()) | {"wait": False})
            except nemesis.Refused as refused:  # the end of a kill may have started it
                self._terminal.phase("crash", f"not restarted: {refused}")
            finally:
                self._injector.in_use.release()

    def tick(self) -> None:
        self._director.check()
        self._restart_crashed()
        if not self._has_workload:
            return
        self._director.is_workload_ready = self._is_workload_ready()
        if self._probes:
            self._probes.poll()
        if not self._cluster.faults.over.is_set():
            self._measure_service()

    def _is_workload_ready(self) -> bool:
        """With the plan's timers, a group without offsets expires as soon as a fault has removed its members."""
        is_late = time.monotonic() - self._began > self._target.connect_s  # the checker reports a pipeline that never commits
        return not self._target.spec.order or bool(self._monitor.live.total("member_commits")) or is_late

    def _measure_service(self) -> None:
        now, acknowledged = time.monotonic(), self._monitor.live.total("ok")
        if acknowledged > self._acknowledged:
            self._acknowledged, self._progressed = acknowledged, now
        if now - self._progressed < STATUS_S:
            self._served_s += now - self._ticked
        self._ticked, self._director.served_share = now, self._served_s / (now - self._began)

    def line(self) -> str:
        return f"reached {len(self.journal.reached)} of {len(self._situations)} situations"

    def extends_trial(self, elapsed_s: float) -> bool:
        """Whether the workload goes on beyond its time. More rounds would not change the verdict of a trial that has failed."""
        has_failed = self.journal.has_new_finding or bool(self._monitor.crashes)
        has_time = elapsed_s < EXTENSION_MAX * self._target.spec.time_s
        return self._lacks_rounds() and self._director.has_rounds_left and has_time and not has_failed

    def _lacks_rounds(self) -> bool:
        return self._director.rounds_ended < self.rounds_awaited

    def has_sought_finding(self) -> bool:
        spec = self._target.spec
        return self._director.is_minimized if spec.minimizes_round else spec.sought_finding in self.journal.findings

    def stop_faults(self) -> None:
        self._monitor.wait_for(self._director.stop_faults, faults.COMMAND_S, "heal", "ending the round of faults")
        if not self._director.stop_faults():
            raise OrdealError(f"the round of faults {self._director.round} did not end within {faults.COMMAND_S} s")

    def on_healed(self, healthy: bool) -> None:
        """Begins the last checks, which overlap with the end of the workload."""
        self._director.begin_last_checks(healthy)
        if not healthy:
            self._probes = None

    def _has_ended(self) -> bool:
        return self._director.has_ended() and (not self._probes or self._probes.have_ended)

    def end_probes(self) -> None:
        if self._probes:
            self._probes.finish()

    def finish(self) -> None:
        """It follows end_probes()."""
        deadline = self.pace.now() + (limit_s := FINISH_S * self._target.patience)
        self._monitor.wait_for(
            lambda: self._has_ended() or self.pace.now() > deadline, EXTENSION_MAX * limit_s, "settle", "completing the situations"
        )
        if self._has_ended():
            self.journal.record_end()
            observations.check_in_background(self.journal.run)
        for text in guest.clean_up(self._cluster) if self._cluster.guest_prefix else ():
            self._terminal.phase("settle", text)
        self._monitor.observers.remove(self)
        self.close()
        served = f"the workload's writes were served {self._director.served_share:.0%} of the time"
        self._terminal.phase("settle", f"{self.line()}, with {count(self._cluster.activity.transactions, 'transaction')} · {served}")

    def unmet(self) -> list[str]:
        """The nemesis verifies faults, but not the other steps of a round."""
        verbs, effects = composed.verbs_of(self._target.spec.rounds) - {composed.IDLE}, self._cluster.activity.effects
        if not verbs <= set(composed.WITHOUT_FAULT):  # a fault may rightly prevent an election
            verbs = effects.keys() & {composed.RAISE_FEATURE, composed.MOVE_LOGS}
        idle = [verb for verb in sorted(verbs) if not effects[verb]]
        reasons = [f"the step {verb} never took effect" for verb in idle]
        if self._lacks_rounds() and not self.journal.alarm:
            reasons.append(f"only {self._director.rounds_ended} of {self.rounds_awaited} rounds of faults ran")
        if effects.get(OFFLOAD) == 0:
            reasons.append("no record was offloaded to tiered storage")
        return reasons

    def close(self) -> None:
        self._resources.close()
