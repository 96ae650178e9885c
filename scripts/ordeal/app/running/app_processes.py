"""Starts and stops an application's instances, and the helpers that write its inputs and read its topics."""

import contextlib
from collections.abc import Callable, Collection
from typing import Any

from ordeal import paths
from ordeal.app.declared import services, validation
from ordeal.app.running import tunnel
from ordeal.app.running.instances import Instances
from ordeal.config import librdkafka
from ordeal.errors import USAGE, OrdealError
from ordeal.injection.delegate import Injector, with_environment
from ordeal.monitoring.monitor import Monitor
from ordeal.tail import last_lines
from ordeal.testbed import dialer_process
from ordeal.testbed.app_hosts import host_of
from ordeal.testbed.dialer import Dialer
from ordeal.testbed.nemesis import Refused, exit_words

STOP_S, RESTART_GRACE_S = 30, 3
READ_S = 120


class AppProcesses:
    def __init__(self, instances: Instances, monitor: Monitor, injectors: Collection[Injector] = ()):
        self.instances, self.monitor, self._directory = instances, monitor, instances.directory
        self._injectors = injectors
        self.started: set[int] = set()
        self._dialers = contextlib.ExitStack()

    def start_services(self) -> None:
        """Starts them in the order of their names, each when the previous one accepts connections."""
        app = self.instances.app
        for host, name in services.started(app).items():
            self.instances.network = self.monitor.nemesis
            self.instances.outputs.watch(log := self.instances.service_directory(name) / "output.log")
            pending = self.monitor.nemesis.send("spawn", **self.instances.spawn_service(host))
            try:
                self.monitor.wait_while(pending, "warm-up", f"starting the service {name}", app.start_s + 10)
            except Refused as refused:
                hint = f"it must stay in the foreground and listen on all addresses; see its output in {paths.shown(log)}"
                message = f"the service {name} did not start: {str(refused).replace(host, 'it')}"
                raise OrdealError(message, hint, USAGE, self.instances.outputs.of(log).quoted()) from refused
        if app.service_commands and (app.has_hooks or app.uses_registry):
            dial = self.dialer().dial
            app.tunnels = {name: self._dialers.enter_context(tunnel.opened(dial, app.services[name])) for name in app.service_commands}
            validation.check_methods(app)

    def stop_services(self) -> None:
        for host in reversed(services.started(self.instances.app)):
            pending = self.monitor.nemesis.send("stop", id=host, timeout_ms=STOP_S * 1000)
            self.monitor.wait_while(pending, "drain", "stopping the services", STOP_S + 10)

    def start_instances(self, spare: bool = False) -> None:
        """A spare instance runs only when a fault starts it."""
        numbers, regular = self.instances.numbers, self.instances.app.instances
        for number in numbers[regular:] if spare else numbers[:regular]:
            self.instances.outputs.watch(self.instances.log(number))
            self._spawn(number)
            self.started.add(number)

    def _spawn(self, instance: int) -> None:
        self.monitor.nemesis.call("spawn", **with_environment(self.instances.spawn(instance), self._injectors))

    def restart(self, instance: int, while_down: Callable[[int], object]) -> None:
        """This is a repair, so it does not count as a fault."""
        pending = self.monitor.nemesis.send("stop", id=host_of(instance), timeout_ms=RESTART_GRACE_S * 1000)
        self.monitor.wait_while(pending, "drive", f"restarting instance {instance}", STOP_S)
        self.monitor.tick()
        while_down(instance)
        self._spawn(instance)
        self.monitor.tick()

    def stop_instances(self) -> None:
        for pending in [self.monitor.nemesis.send("stop", id=host_of(n), timeout_ms=STOP_S * 1000) for n in sorted(self.started)]:
            self.monitor.wait_while(pending, "drain", "stopping the application", STOP_S + 10)

    def start_helper(self, command: str, file: str, config: str = "workload.json") -> None:
        """It runs on the harness's host, which network faults do not affect."""
        arguments = [command, "--config", str(self._directory / config), "--out", str(self._directory / file)]
        argv, log = [str(paths.binary("ordeal-workload")), *arguments], str(self._directory / f"{command}.log")
        self.monitor.nemesis.call("spawn", id=command, kind="client", host="harness", argv=argv, stdout=log, env=librdkafka.environment(""))

    def stop_helper(self, name: str) -> None:
        pending = self.monitor.nemesis.send("stop", id=name, timeout_ms=READ_S * 1000)
        ended = self.monitor.wait_while(pending, "drain", f"stopping {name}", READ_S + 10)
        if ended.get("code") != 0:
            raise self.helper_failed(name, ended)

    def helper_failed(self, name: str, event: dict[str, Any]) -> OrdealError:
        log = self._directory / f"{name}.log"
        return OrdealError(
            f"ordeal-workload {name} exited with {exit_words(event)}", f"see its log, {paths.shown(log)}", detail=last_lines(log)
        )

    def dialer(self) -> Dialer:
        return self._dialers.enter_context(dialer_process.opened(self.monitor.nemesis, self._directory))

    def close(self) -> None:
        self.instances.outputs.close()
        self._dialers.close()
