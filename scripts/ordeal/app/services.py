"""The services that an application depends on, such as its database. Ordeal starts those that have a command."""

import shlex
import sys
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ordeal import layout
from ordeal.app import http_sink
from ordeal.app.declaration import HTTP_SINK, App
from ordeal.config import plans

if TYPE_CHECKING:
    from ordeal.app.instances import Instances

FIRST_SERVICE = 200  # the first service is on host c201
HTTP_PORT = 8080


@dataclass
class Started:
    command: str = ""
    port: int = 0


def address_of(number: int) -> str:
    return layout.client_address(80 + number)


def declare(app: App, name: str, service: Started) -> None:
    app.hosts[name] = address_of(len(app.services) + 1)
    app.services[name], app.service_commands[name] = f"{app.hosts[name]}:{service.port}", service.command


def started(app: App) -> dict[str, str]:
    """Returns the names of the services that Ordeal starts, by host."""
    return {f"c{FIRST_SERVICE + n}": name for n, name in enumerate(app.services, 1) if name in app.service_commands}


def directory_of(instances: "Instances", name: str) -> Path:
    return instances.directory / f"service-{name}"


def spawn(instances: "Instances", host: str) -> dict[str, Any]:
    """Returns the arguments of the nemesis command `spawn`. A service has the variables of an instance, but its own state directory."""
    app, name = instances.app, started(instances.app)[host]
    own, port = directory_of(instances, name), int(app.services[name].rpartition(":")[2])
    command = app.service_commands[name]
    if name == HTTP_SINK and app.has_http_sink:
        command = shlex.join([sys.executable, "-I", http_sink.__file__, str(own), str(port)])
    argv, env = instances.shell(command, 1, {"state_dir": str(own / "state")})
    process = {"argv": argv, "env": env, "cwd": app.folder, "stdout": str(own / "output.log")}
    return process | {"id": host, "kind": "service", "port": port, "wait": True, "ready_timeout_ms": app.start_s * 1000}


def with_faults(default: plans.Plan, app: App) -> plans.Plan:
    """Adds faults of the started services to the default plan."""
    if not (hosts := " | ".join(started(app))):
        return default
    link = {"on": {"from": "app", "to": hosts}, "params": {"shape": "link"}}
    # An application may exit when its service dies, so this comes after the fixed steps, which need a running instance.
    steps = [{"id": "service-dies", "when": "32s", "do": "proc.kill", "on": hosts, "hold": "500ms"}]
    choices = [
        {"do": "proc.kill", "on": f"one({hosts})", "weight": 2},
        {"do": "proc.pause", "on": f"one({hosts})", "weight": 1},
        {"do": "net.partition", **link, "weight": 1},
    ]
    random = default.fields["random"]
    fields = default.fields | {"steps": [*default.fields["steps"], *steps], "random": random | {"choose": [*random["choose"], *choices]}}
    return replace(default, text=plans.as_text(fields), fields=fields)
