"""Follows a running trial: the events of the nemesis, the output of the clients and the traces of the brokers."""

import time
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, Protocol, cast

from ordeal import layout, paths
from ordeal.config.addresses import LOOPBACK
from ordeal.errors import HARNESS, OrdealError
from ordeal.injection.delegate import Delegate
from ordeal.monitoring.live import Live
from ordeal.tail import Tail, last_lines
from ordeal.targets.base import Target
from ordeal.terminal import Terminal, seconds
from ordeal.testbed.events import NemesisEvent
from ordeal.testbed.nemesis import Nemesis, Pending, exit_words

POLL_S = 0.05


class Observer(Protocol):
    def event(self, event: NemesisEvent) -> None: ...

    def tick(self) -> None: ...


class Monitor:
    """Every wait of a trial goes through this class, so that a failure of the harness is noticed during any phase."""

    def __init__(self, target: Target, directory: Path, terminal: Terminal, workload_hosts: list[str], script_hosts: list[str]):
        self.live = Live(replicas=target.spec.rf)
        self.crashes: list[str] = []
        self.exited_clients: set[str] = set()
        self.observers: list[Observer] = []
        self._target, self._directory, self._terminal = target, directory, terminal
        self._nemesis: Nemesis | None = None
        self._own_nemesis: Nemesis | None = None  # that of a shared cluster outlives the trial
        self._delegate: Delegate | None = None
        self._client_hosts = {*workload_hosts, *script_hosts}
        self._client_tails = {host: Tail(layout.client_file(directory, host, "out.log")) for host in workload_hosts}
        self._trace_tails = [Tail(path) for path in target.trace_files(directory)]
        self._reported_operations = -1

    @property
    def nemesis(self) -> Nemesis:
        assert self._nemesis, "the nemesis has not been started"
        return self._nemesis

    def start_nemesis(self) -> None:
        log, on_loopback = self._directory / "nemesis.log", self._target.network == LOOPBACK
        self._own_nemesis = Nemesis(paths.binary("ordeal-nemesis"), log, self._target.client_environment(), on_loopback)
        self.attach(self._own_nemesis)

    def attach(self, nemesis: Nemesis) -> None:
        self._nemesis, self._delegate = nemesis, Delegate(nemesis, self._target.injectors)
        nemesis.on_event = self._delegate.on_event

    @property
    def failed_faults(self) -> list[str]:
        assert self._delegate
        return self._delegate.failures

    def unmet(self) -> list[str]:
        """Returns the reasons against a pass that the delegated faults have given."""
        return [*self.failed_faults, *(reason for injector in self._target.injectors for reason in injector.unmet())]

    def close(self) -> None:
        if self._own_nemesis:
            self._own_nemesis.close()

    def tick(self) -> None:
        """Reads everything that is new. Raises an error if the nemesis or a client has exited unexpectedly."""
        if not self.nemesis.alive():
            raise self.nemesis.died()
        assert self._delegate
        self._delegate.check()
        now = time.monotonic()
        for row in self.nemesis.events():
            self.live.fault(row, now)
            event = cast(NemesisEvent, row)
            self._note_exit(event)
            for observer in self.observers:
                observer.event(event)
        for observer in self.observers:
            observer.tick()
        for host, tail in self._client_tails.items():
            for row in tail.read():
                self.live.client(host, row)
        for tail in self._trace_tails:
            for row in tail.read():
                self.live.trace(row)
                for injector in self._target.injectors:
                    injector.observe(row)
        operations = self.live.total("ok")
        if operations != self._reported_operations:
            self._reported_operations = operations
            self.nemesis.tell("ops", count=operations)

    def wait_for(self, ready: Callable[[], object], timeout: float, phase: str = "", text: str = "") -> None:
        """Returns when `ready` is true or the timeout has passed."""
        began = time.monotonic()
        while time.monotonic() - began < timeout:
            self.tick()
            if ready():
                return
            if phase:
                self._terminal.live(phase, f"{text} · {seconds(time.monotonic() - began)}")
            time.sleep(POLL_S)

    def sleep(self, duration: float) -> None:
        self.wait_for(lambda: False, duration)

    def wait_while(self, pending: Pending, phase: str, text: str, timeout: float) -> dict[str, Any]:
        """Returns the reply to a command, or raises `Refused` with its error."""
        if not pending.done():
            self.wait_for(pending.done, timeout, phase, text)
        return pending.wait(1)

    def _note_exit(self, event: NemesisEvent) -> None:
        kind, name = event.get("event"), event.get("id", "?")
        if kind == "node.exit" and not event.get("expected"):
            self.crashes.append(f"broker {name} exited unexpectedly with {exit_words(dict(event))}")
            log = self._target.log(self._directory, int(name[1:]))
            self._terminal.line(f"  {'crash'.ljust(9)} {self.crashes[-1]}: {paths.shown(log)}")
        if kind == "client.exit" and name in self._client_hosts:
            self.exited_clients.add(name)
            if not event.get("expected"):
                raise client_failed(f"client {name}", event, layout.client_file(self._directory, name, "err.log"))


def client_failed(who: str, event: Mapping[str, Any], log: Path) -> OrdealError:
    output = Tail(log.with_name(log.name.replace("err", "out", 1))).read()
    errors = [row.get("text", "") for row in output if row.get("event") == "error"]
    message = f"{who} exited with {exit_words(dict(event))}, so the history is incomplete"
    return OrdealError(message, f"its log: {paths.shown(log)}", HARNESS, "\n".join([last_lines(log), *errors]).strip())
