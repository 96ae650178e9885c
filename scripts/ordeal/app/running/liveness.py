"""Restarts an instance whose liveness probe fails, as an orchestrator would."""

import time
from collections import Counter
from collections.abc import Callable

from ordeal.app.declared.declaration import parse_probe
from ordeal.app.running import http_requests
from ordeal.app.running.app_processes import AppProcesses
from ordeal.app.running.start_timeout import StartTimeout
from ordeal.errors import usage
from ordeal.pace import Pace
from ordeal.terminal import count
from ordeal.testbed.app_hosts import host_of, instance_on
from ordeal.testbed.events import NemesisEvent
from ordeal.testbed.nemesis import exit_words

PERIOD_S, TIMEOUT_S, FAILURES_MAX = 2, 5, 3


class Liveness:
    """Without a probe, it does nothing. It must get the events of the instances."""

    def __init__(self, processes: AppProcesses):
        self.processes, self._instances, self._app = processes, processes.instances, processes.instances.app
        self.restarts = 0
        self._grace: dict[int, float] = {}  # by running instance: until when it may be starting
        self._failures: Counter[int] = Counter()
        self._next_poll = 0.0

    def event(self, event: NemesisEvent) -> None:
        if event.get("event") == "app.start" and (instance := instance_on(event["id"])) <= self._app.instances:
            self._grace[instance], self._failures[instance] = time.monotonic() + self._app.start_s, 0
        elif event.get("event") == "app.exit":
            self._grace.pop(instance_on(event["id"]), None)

    def verify(self, pace: Pace) -> None:
        """A probe that fails without faults would only keep restarting the application."""
        if not self._app.liveness:
            return
        self._dial, timeout = self.processes.dialer().dial, StartTimeout(pace, max(PERIOD_S * FAILURES_MAX, self._app.start_s / 3))
        for instance in range(1, self._app.instances + 1):
            while failure := self._failure(instance):
                if timeout.has_expired():
                    raise usage(f"app.liveness: even without faults, the probe fails for instance {instance}: {failure}")
                self.processes.monitor.sleep(PERIOD_S)
            self._grace[instance] = 0

    def poll(self, while_down: Callable[[int], object] = lambda _: None) -> None:
        """Call it only while no fault is active. `while_down` gets an instance before it is started again."""
        if not self._app.liveness or time.monotonic() < self._next_poll:
            return
        for instance in list(self._grace):
            if not self._failure(instance):
                self._grace[instance] = self._failures[instance] = 0
            elif time.monotonic() > self._grace[instance]:
                self._failures[instance] += 1
        for instance in [one for one in self._grace if self._failures[one] >= FAILURES_MAX]:
            self.restarts += 1
            self.processes.restart(instance, while_down)
        self._next_poll = time.monotonic() + PERIOD_S

    def notes(self) -> list[str]:
        return [f"the liveness probe restarted an instance {count(self.restarts, 'time')}"] if self.restarts else []

    def _failure(self, instance: int) -> str:
        kind, argument = parse_probe(self._app.liveness)
        if kind != "http":
            return self._failure_of_command(instance, argument)
        return http_requests.failure(self._dial, *self._instances.url(instance, argument), range(200, 400), TIMEOUT_S)

    def _failure_of_command(self, instance: int, command: str) -> str:
        argv, env = self._instances.shell(command, instance)
        process = {"argv": argv, "env": env, "cwd": self._app.folder, "host": host_of(instance), "timeout_ms": TIMEOUT_S * 1000}
        ran = self.processes.monitor.nemesis.call("exec", TIMEOUT_S + 10, **process)
        if ran["timed_out"]:
            return f"the command did not finish within {TIMEOUT_S} s"
        return "" if ran.get("code") == 0 else f"the command exited with {exit_words(ran)}: {ran['stderr'].strip()[-300:]}"
