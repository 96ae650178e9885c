"""Gives each instance of the application its host, directory, environment and command line."""

import os
import shlex
import subprocess
from pathlib import Path
from typing import Any

from ordeal import layout
from ordeal.app.declaration import GROUP, SINK, App
from ordeal.app.inputs import fill
from ordeal.credentials import JAVA, LIBRDKAFKA, Credentials
from ordeal.errors import USAGE, OrdealError

FIRST_INSTANCE, FIRST_SERVICE = 100, 200  # instance 1 is on host c101, and the first service is reached through c201
SINK_S = 60
SECRETS = ("sasl_password", "sasl_oauthbearer_client_secret")
VARIABLES = {"bootstrap": "ORDEAL_BOOTSTRAP_SERVERS"}  # every other variable is ORDEAL_ plus its name in upper case


def host_of(instance: int) -> str:
    return f"c{FIRST_INSTANCE + instance}"


def instance_on(host: str) -> int:
    """Returns the number of the instance on a host, or 0 if the host has none."""
    number = int(host[1:]) if host.startswith("c") and host[1:].isdecimal() else 0
    return number - FIRST_INSTANCE if FIRST_INSTANCE < number <= FIRST_SERVICE else 0


class Instances:
    def __init__(self, app: App, directory: Path, bootstrap: str):
        self.app, self.directory, self.bootstrap = app, directory.resolve(), bootstrap
        self.credentials: Credentials | None = None
        self.group = app.group or GROUP
        self.numbers = range(1, app.instances + app.spare + 1)
        self.by_address = {layout.client_address(30 + n): n for n in self.numbers}

    def hosts(self) -> list[dict[str, str]]:
        issuers = [self.credentials.tokens.address] if self.credentials and self.credentials.tokens else []
        services = enumerate([*self.app.services.values(), *issuers], 1)
        return [
            *({"id": host_of(n), "ip": address} for address, n in self.by_address.items()),
            *({"id": f"c{FIRST_SERVICE + n}", "ip": layout.client_address(80 + n), "stands_for": address} for n, address in services),
        ]

    def log(self, instance: int) -> Path:
        return self.directory / f"instance-{instance}" / "output.log"

    def values(self, instance: int) -> dict[str, str]:
        own = self.log(instance).parent
        private = self.credentials.directory / own.name if self.credentials else own  # the configuration may contain a password
        inputs, outputs = (
            ["" if source.feed else source.topic for source in self.app.inputs],
            [to.topic for to in self.app.outputs if to.topic != SINK],
        )
        return {
            "bootstrap": self.bootstrap,
            "input_topic": inputs[0],
            "input_topics": ",".join(inputs),
            "output_topic": next(iter(outputs), ""),
            "output_topics": ",".join(outputs),
            "group_id": self.group,
            "transactional_id": f"{self.group}-{instance}",
            "instance": str(instance),
            "state_dir": str(own / "state"),
            "shared_dir": str(self.directory / "shared"),
            **({"config": str(private / Path(self.app.config).name)} if self.app.config else {}),
            **self._security_values(),
            **{f"service_{name}": address for name, address in self.app.services.items()},
        }

    def _security_values(self) -> dict[str, str]:
        if not self.credentials:
            return {}
        found = {key.replace(".", "_"): value for key, value in self.credentials.client.librdkafka().items()}
        files = {"java_properties": JAVA, "librdkafka_properties": LIBRDKAFKA}
        return found | {name: str(self.credentials.directory / file) for name, file in files.items()}

    def prepare(self) -> None:
        for instance in self.numbers:
            values = self.values(instance)
            for name in ("state_dir", "shared_dir"):
                Path(values[name]).mkdir(parents=True, exist_ok=True)
            if self.app.config:
                template = Path(self.app.folder, self.app.config).read_bytes().decode(errors="surrogateescape")
                Path(values["config"]).parent.mkdir(exist_ok=True)
                Path(values["config"]).write_bytes(fill(template, values).encode(errors="surrogateescape"))

    def close(self) -> None:
        """Releases what outlives the nemesis. Plain processes leave nothing behind."""

    def environment(self, instance: int) -> dict[str, str]:
        values = self.values(instance)
        given = {VARIABLES.get(name, f"ORDEAL_{name.upper()}"): value for name, value in values.items()}
        return given | {name: fill(value, values) for name, value in self.app.env.items() if value is not None}

    def line(self, command: str, instance: int) -> str:
        for name in SECRETS if self.credentials else ():
            if fill(command, {name: ""}) != command:
                raise OrdealError(f"{{{name}}} would put the password on a command line", f"use the variable ORDEAL_{name.upper()}", USAGE)
        return fill(command, {name: shlex.quote(value) for name, value in self.values(instance).items()})

    def shell(self, command: str, instance: int) -> tuple[list[str], dict[str, str]]:
        return ["/bin/sh", "-c", self.line(command, instance)], self.environment(instance)

    def spawn(self, instance: int) -> dict[str, Any]:
        """Returns the arguments of the nemesis command `spawn`."""
        argv, env = self.shell(self.app.command, instance)
        kind = "app" if instance <= self.app.instances else "spare"
        return {"id": host_of(instance), "kind": kind, "argv": argv, "env": env, "cwd": self.app.folder, "stdout": str(self.log(instance))}

    def read_sink(self, command: str) -> list[bytes]:
        argv, env = self.shell(command, 1)
        try:
            done = subprocess.run(argv, cwd=self.app.folder, env=os.environ | env, input=b"", capture_output=True, timeout=SINK_S)
        except subprocess.TimeoutExpired as error:
            raise SinkFailed(f"the sink's command did not finish within {SINK_S} s", command, USAGE) from error
        if done.returncode != 0:
            raise SinkFailed(f"the sink's command exited with code {done.returncode}", command, USAGE, done.stderr.decode(errors="replace"))
        return [row for row in done.stdout.splitlines() if row.strip()]


class SinkFailed(OrdealError):
    """Callers ignore this while the application runs, because its table may be locked or may not exist yet."""
