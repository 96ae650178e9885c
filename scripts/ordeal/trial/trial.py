"""One trial on real processes: start, drive and break, heal, drain, stop, check, report.

The order of the phases is the argument of the verdict: faults end and are proven healed before the drain begins, the
drain reads every partition to its proven end before the brokers stop, and the checker sees the files only after that.
Whatever goes wrong around the judged cluster ends as HARNESS or UNKNOWN with a reason, never as a pass.
"""

import json
import os
import shlex
import time
from pathlib import Path

from ordeal import layout, paths, runs, targets
from ordeal.config import clients, group_protocol, librdkafka
from ordeal.config.spec import Spec
from ordeal.errors import HARNESS, PASS, OrdealError
from ordeal.tail import Tail, last_lines
from ordeal.terminal import Terminal, count, seconds
from ordeal.testbed.nemesis import Nemesis, Refused, exit_words
from ordeal.trial import document, phases, preflight, verdict
from ordeal.trial.app_phases import AppPhases
from ordeal.trial.live import Live


class Trial:
    def __init__(self, spec: Spec, terminal: Terminal):
        self.spec, self.terminal = spec, terminal
        self.client_environment = librdkafka.environment(group_protocol.librdkafka_for(spec, terminal))  # of those that drive: the audit stays with the usual one
        self.target = targets.find(spec.target)(spec)
        self.target.make_ready(terminal)
        clients.make_ready(spec.client, spec.client_version, terminal)
        self.folder = runs.create(spec.name, spec.out)
        self.run_id = f"{spec.name}-{time.strftime('%Y%m%dT%H%M%S')}-{os.getpid()}"
        self.started = time.strftime("%Y-%m-%dT%H:%M:%S%z")
        self.nemesis: Nemesis | None = None
        self.live = Live(replicas=spec.rf)
        self.watch = None  # of --fail-fast
        self.phases: dict[str, int] = {}
        self.crashes: list[str] = []
        self.not_whole = ""
        self.read_back: dict | None = None
        self.hosts = [f"c{i}" for i in range(1, spec.clients + 1)]
        self.script_hosts = [f"c{2 + i}" for i in range(len(spec.script.get("clients", ())))]  # of a script's own clients
        self.unmet: list[str] = []  # what rules out a pass and is in no other file of the run
        self._client_tails = {h: Tail(self.folder / "clients" / h / "out.log") for h in self.hosts}
        self._trace_tails = [Tail(path) for path in self.target.trace_files(self.folder)]
        self.ended_clients: dict[str, dict] = {}
        self._reported_ops = -1
        self.left_down = False  # the plan does not start again what it killed
        self.app = AppPhases(self) if spec.app else None

    def run(self) -> int:
        self._headline()
        runs.check_space(self.folder, layout.expected_bytes(self.spec))
        self._prepare()
        try:
            phases.start(self)
            phases.drive(self)
            phases.heal(self)
            if self.app:
                self.app.end()
            phases.drain(self)
            phases.stop(self)
        except Refused as refused:
            raise OrdealError(f"the nemesis rejected a command: {refused}", "./ordeal doctor") from refused
        finally:
            if self.watch:
                self.watch.close()
            if self.nemesis:
                self.nemesis.close()
            if self.app:
                self.app.close()
            self.target.close()
            runs.point_latest(self.folder)
        return self._judge()

    def _headline(self) -> None:
        s = self.spec
        words = [f"ordeal trial {s.name}", *([self.target.title] if s.target != targets.DEFAULT else []), count(s.nodes, "broker") + (f" ({s.durability})" if self.target.controlled else ""),
                 *([f"scenario {s.plan_name}"] if s.script else [f"plan {s.plan_name}", f"{s.time_s:g} s"]), f"seed {s.seed}"] + [f"mutation {m}" for m in s.mutations]
        self.terminal.line(" · ".join(words))

    # Files, and everything that can be refused as bad usage before anything starts.
    def _prepare(self) -> None:
        s = self.spec
        (self.folder / "history").mkdir()
        (self.folder / "plan.yaml").write_text(s.plan_text, encoding="utf-8")
        preflight.check_plan(s, self.folder / "plan.yaml", watched=not self.target.traces)
        preflight.check_target(s, self.target)
        preflight.prepare_brokers(s, self.target, self.folder)
        for i in range(1, s.clients + len(self.script_hosts) + 1):
            layout.write_workload(s, self.run_id, i, self.folder, self.target.bootstrap())
        preflight.check_workload(s, self.folder / "clients" / "c1" / "workload.json")
        if self.app:
            self.app.prepare()
        (self.folder / "topology.json").write_text(json.dumps(self.topology(), indent=2) + "\n")
        document.write(self)

    def topology(self) -> dict:
        s = self.spec
        hosts = {"nodes": self.target.hosts(),
                 "clients": [{"id": f"c{c}", "ip": layout.client_address(c)} for c in range(1, s.clients + len(self.script_hosts) + 1)]}
        return self.app.topology(hosts) if self.app else hosts

    def _judge(self) -> int:
        self.terminal.live("check", "reading the history")
        code = verdict.judge(self.folder)
        verdict.draw(self.folder, self.terminal)
        found = verdict.load(self.folder)
        self.terminal.phase("check", verdict.checked_line(found))
        again = self.folder.name if self.folder.parent == paths.runs_dir().resolve() else paths.shown(self.folder)
        verdict.show(self.terminal, self.folder, found, f"./ordeal replay {shlex.quote(again)}   (same plan; timing may differ)")
        if code == PASS and not self.spec.keep:
            self.target.tidy(self.folder)
        return code

    # One round of looking: events, clients, traces. Raises when what the trial stands on is gone.
    def tick(self) -> None:
        if self.nemesis and not self.nemesis.alive():
            raise self.nemesis.died()
        now = time.monotonic()
        for event in self.nemesis.events() if self.nemesis else []:
            self.live.fault(event, now)
            self._exit(event)
            if self.app:
                self.app.event(event)
        if self.app:
            self.app.tick()
        for host, tail in self._client_tails.items():
            for row in tail.read():
                self.live.client(host, row)
        for tail in self._trace_tails:
            for row in tail.read():
                self.live.trace(row)
        operations = self.live.total("ok")
        if operations != self._reported_ops and self.nemesis:
            self._reported_ops = operations
            self.nemesis.tell("ops", count=operations)

    def _exit(self, event: dict) -> None:
        kind, name = event.get("event"), event.get("id", "?")
        how = exit_words(event)
        if kind == "node.exit" and not event.get("expected"):
            self.crashes.append(f"broker {name} exited unexpectedly with {how}")
            self.terminal.line(f"  {'crash'.ljust(9)} broker {name} exited unexpectedly with {how}: {paths.shown(self.target.log(self.folder, int(name[1:])))}")
        if kind == "client.exit" and name in self.hosts + self.script_hosts:
            self.ended_clients[name] = event
            if not event.get("expected"):
                raise self.client_failed(f"client {name}", event, self.folder / "clients" / name / "err.log")

    def client_failed(self, who: str, event: dict, log: Path) -> OrdealError:
        how = exit_words(event)
        said = [r.get("text", "") for r in Tail(log.with_name(log.name.replace("err", "out", 1))).read() if r.get("event") == "error"]
        return OrdealError(f"{who} exited with {how}, so the history is incomplete", f"its log: {paths.shown(log)}", HARNESS,
                           "\n".join([last_lines(log), *said]).strip())

    def wait_for(self, ready, timeout: float, phase: str = "", words: str = "") -> None:
        began = time.monotonic()
        while time.monotonic() - began < timeout:
            self.tick()
            if ready():
                return
            if phase:
                self.terminal.live(phase, f"{words} · {seconds(time.monotonic() - began)}")
            time.sleep(0.05)

    def wait_while(self, pending, phase: str, words: str, timeout: float) -> dict:
        """Waits for a reply, looking around meanwhile; the reply's error is the caller's."""
        began = time.monotonic()
        while not pending.done() and time.monotonic() - began < timeout:
            self.tick()
            self.terminal.live(phase, f"{words} · {seconds(time.monotonic() - began)}")
            time.sleep(0.05)
        return pending.wait(1)
