"""The services that an application depends on, such as its database. Ordeal starts those that have a command."""

from dataclasses import dataclass, replace

from ordeal import layout
from ordeal.app.declared.declaration import App
from ordeal.config import plans
from ordeal.testbed.app_hosts import FIRST_SERVICE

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
