"""Gives each instance of the application its host, directory, environment and command line."""

import json
import os
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from ordeal.app.declared import services
from ordeal.app.declared.declaration import GROUP, HTTP_SINK, SINK, App, Destination
from ordeal.app.inputs import fill, widened
from ordeal.app.running import http_sink
from ordeal.app.running.output_logs import OutputLog, OutputLogs
from ordeal.app.running.shell import fill_command
from ordeal.config.addresses import Addresses
from ordeal.credentials import JAVA, LIBRDKAFKA, Credentials
from ordeal.errors import USAGE, OrdealError
from ordeal.testbed.app_hosts import FIRST_SERVICE, host_of
from ordeal.testbed.nemesis import Nemesis

SINK_S = 60
SECRETS = ("sasl_password", "sasl_oauthbearer_client_secret")
VARIABLES = {"bootstrap": "ORDEAL_BOOTSTRAP_SERVERS"}  # every other variable is ORDEAL_ plus its name in upper case


class Instances:
    def __init__(self, app: App, directory: Path, bootstrap: str, addresses: Addresses | None = None):
        self.addresses = addresses or Addresses()
        self.app, self.directory, self.bootstrap = app, directory.resolve(), bootstrap
        self.credentials: Credentials | None = None
        self.network: Nemesis | None = None  # set if commands have to run inside the trial's network
        self.outputs = OutputLogs(self.directory)
        self.group = app.group or GROUP
        self.numbers = range(1, app.instances + app.spare + 1)
        self.by_address = {self.addresses.client(30 + n): n for n in self.numbers}
        # The message proxy connects to a broker from the loopback address that corresponds to the client's.
        self.by_client_host = self.by_address | {f"127.{address.partition('.')[2]}": n for address, n in self.by_address.items()}

    def _name(self, instance: int) -> dict[str, str]:
        stage = self.app.stage_of(instance)
        return {"name": f"{stage}{sum(self.app.stage_of(n) == stage for n in self.numbers[:instance])}"} if stage else {}

    def hosts(self) -> list[dict[str, Any]]:
        issuers = [self.credentials.tokens.address] if self.credentials and self.credentials.tokens else []
        others = [
            *(
                {"name": name} | ({"service": True} if name in self.app.service_commands else {"stands_for": at})
                for name, at in self.app.services.items()
            ),
            *({"stands_for": at} for at in issuers),
        ]
        return [
            *({"id": host_of(n), "ip": address} | self._name(n) for address, n in self.by_address.items()),
            *(
                {"id": f"c{FIRST_SERVICE + n}", "ip": services.address_of(n, self.addresses), **fields}
                for n, fields in enumerate(others, 1)
            ),
        ]

    def url(self, instance: int, target: str) -> tuple[str, str]:
        """Returns the instance's address, and PORT/PATH with its own port."""
        return list(self.by_address)[instance - 1], target.replace("{instance_port}", str(self.addresses.instance_port(instance)), 1)

    def log(self, instance: int) -> Path:
        return self.directory / f"instance-{instance}" / "output.log"

    def output(self, instance: int) -> OutputLog:
        return self.outputs.of(self.log(instance))

    def template(self) -> str:
        return Path(self.app.folder, self.app.config).read_bytes().decode(errors="surrogateescape") if self.app.config else ""

    def values(self, instance: int) -> dict[str, str]:
        own = self.log(instance).parent
        private = self.credentials.directory / own.name if self.credentials else own  # the configuration may contain a password
        inputs, outputs = (
            ["" if source.feed else source.topic for source in self.app.inputs],
            [to.topic for to in self.app.outputs if to.topic != SINK],
        )
        return {
            "bootstrap": self.bootstrap,
            "bootstrap_list": json.dumps(self.bootstrap.split(",")),
            "input_topic": inputs[0],
            "input_topics": ",".join(inputs),
            "output_topic": next(iter(outputs), ""),
            "output_topics": ",".join(outputs),
            "group_id": self.app.stage_of(instance) or self.group,
            "transactional_id": f"{self.group}-{instance}",
            "instance": str(instance),
            "instance_port": str(self.addresses.instance_port(instance)),
            "state_dir": str(own / "state"),
            "shared_dir": str(self.directory / "shared"),
            **({"config": str(private / Path(self.app.config).name)} if self.app.config else {}),
            **self._security_values(),
            **{f"service_{name}": address for name, address in self.app.services.items()},
            **({"registry_url": self.app.registry_url} if self.app.registry_url else {}),
            **({"sink_url": f"http://{self.app.services[HTTP_SINK]}/"} if self.app.has_http_sink else {}),
        }

    def _security_values(self) -> dict[str, str]:
        if not self.credentials:
            return {}
        found = {key.replace(".", "_"): value for key, value in self.credentials.client.librdkafka().items()}
        files = {"java_properties": JAVA, "librdkafka_properties": LIBRDKAFKA}
        return found | {name: str(self.credentials.directory / file) for name, file in files.items()}

    def service_directory(self, name: str) -> Path:
        return self.directory / f"service-{name}"

    def spawn_service(self, host: str) -> dict[str, Any]:
        """Returns the arguments of the nemesis command `spawn`. A service has the variables of an instance, but its own state directory."""
        app, name = self.app, services.started(self.app)[host]
        own, port = self.service_directory(name), app.service_ports.get(name) or int(app.services[name].rpartition(":")[2])
        command = app.service_commands[name]
        if name == HTTP_SINK and app.has_http_sink:
            command = shlex.join([sys.executable, "-I", http_sink.__file__, str(own), str(port), app.services[name].partition(":")[0]])
        argv, env = self.shell(command, 1, {"state_dir": str(own / "state")})
        process = {"argv": argv, "env": env, "cwd": app.folder, "stdout": str(own / "output.log")}
        return process | {"id": host, "kind": "service", "port": port, "wait": True, "ready_timeout_ms": app.start_s * 1000}

    def pipes(self, instance: int) -> tuple[Path, Path]:
        """Returns the standard input and the standard output of an instance that is fed through them."""
        return self.log(instance).with_name("stdin"), self.log(instance).with_name("stdout.log")

    def prepare(self) -> None:
        for name in self.app.service_commands:
            (self.service_directory(name) / "state").mkdir(parents=True)
        for instance in self.numbers:
            values = self.values(instance)
            for name in ("state_dir", "shared_dir"):
                Path(values[name]).mkdir(parents=True, exist_ok=True)
            if self.app.config:
                Path(values["config"]).parent.mkdir(exist_ok=True)
                Path(values["config"]).write_bytes(fill(self.template(), values).encode(errors="surrogateescape"))

    def close(self) -> None:
        """Releases what outlives the nemesis. Plain processes leave nothing behind."""

    def environment(self, values: dict[str, str]) -> dict[str, str]:
        given = {VARIABLES.get(name, f"ORDEAL_{name.upper()}"): value for name, value in values.items()}
        return given | {name: fill(value, values) for name, value in self.app.env.items() if value is not None}

    def line(self, command: str, values: dict[str, str]) -> str:
        for name in SECRETS if self.credentials else ():
            if fill(command, {name: ""}) != command:
                raise OrdealError(f"{{{name}}} would put the password on a command line", f"use the variable ORDEAL_{name.upper()}", USAGE)
        return fill_command(command, values)

    def shell(self, command: str, instance: int, other_values: dict[str, str] | None = None) -> tuple[list[str], dict[str, str]]:
        values = self.values(instance) | (other_values or {})
        return ["/bin/sh", "-c", self.line(command, values)], self.environment(values)

    def spawn(self, instance: int) -> dict[str, Any]:
        """Returns the arguments of the nemesis command `spawn`."""
        argv, env = self.shell(self.app.command_of(instance), instance)
        if self.app.inputs[0].feed == "stdin":
            argv[-1] = _redirected(argv[-1], *self.pipes(instance))
        kind = "app" if instance <= self.app.instances else "spare"
        return {"id": host_of(instance), "kind": kind, "argv": argv, "env": env, "cwd": self.app.folder, "stdout": str(self.log(instance))}

    def run(self, command: str, given: bytes, timeout_s: int) -> subprocess.CompletedProcess[bytes]:
        """Runs the command of a sink or a feed, on a host that no fault affects. Raises subprocess.TimeoutExpired."""
        argv, env = self.shell(command, 1)
        if not self.network:
            return subprocess.run(argv, cwd=self.app.folder, env=os.environ | env, input=given, capture_output=True, timeout=timeout_s)
        with tempfile.NamedTemporaryFile() as source, tempfile.NamedTemporaryFile() as result:  # the nemesis passes on only short texts
            Path(source.name).write_bytes(given)
            process = {
                "argv": [*argv[:-1], _redirected(argv[-1], Path(source.name), Path(result.name))],
                "env": env,
                "cwd": self.app.folder,
            }
            ran = self.network.call("exec", timeout_s + 10, host="harness", timeout_ms=timeout_s * 1000, **process)
            if ran["timed_out"]:
                raise subprocess.TimeoutExpired(argv, timeout_s)
            return subprocess.CompletedProcess(argv, ran.get("code", -ran.get("signal", 0)), result.read(), ran["stderr"].encode())

    def read_sink(self, sink: Destination) -> list[bytes]:
        return list(map(widened, self._rows(sink))) if self.app.has_narrow_ids else self._rows(sink)

    def _rows(self, sink: Destination) -> list[bytes]:
        if sink.http:
            return http_sink.rows(self.service_directory(HTTP_SINK))
        try:
            done = self.run(sink.command, b"", SINK_S)
        except subprocess.TimeoutExpired as error:
            raise SinkFailed(f"the sink's command did not finish within {SINK_S} s", sink.command, USAGE) from error
        if done.returncode != 0:
            message = f"the sink's command exited with code {done.returncode}"
            raise SinkFailed(message, sink.command, USAGE, done.stderr.decode(errors="replace"))
        return [row for row in done.stdout.splitlines() if row.strip()]


def _redirected(line: str, source: Path, result: Path) -> str:
    return f"exec <{shlex.quote(str(source))} >>{shlex.quote(str(result))}; {line}"


class SinkFailed(OrdealError):
    """Callers ignore this while the application runs, because its table may be locked or may not exist yet."""
