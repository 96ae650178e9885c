"""The services that an application depends on, such as its database. Ordeal starts those that have a command."""

import re
import urllib.parse
from dataclasses import dataclass, replace

from ordeal.app.declared.declaration import App
from ordeal.app.schemas import formats, registry
from ordeal.config import plans
from ordeal.config.addresses import Addresses
from ordeal.errors import usage
from ordeal.testbed.app_hosts import FIRST_SERVICE

HTTP_PORT = 8080
URL_PORTS = {"http": 80, "https": 443}


@dataclass
class Started:
    command: str = ""
    port: int = 0
    path: str = ""  # the prefix of a registry's API


def address_of(number: int, addresses: Addresses) -> str:
    return addresses.client(80 + number)


def declare(app: App, name: str, service: Started) -> None:
    app.hosts[name] = address_of(len(app.services) + 1, Addresses())
    app.services[name], app.service_commands[name] = f"{app.hosts[name]}:{service.port}", service.command
    if name == registry.SERVICE:
        app.registry_url = f"http://{app.services[name]}/{urllib.parse.quote(service.path.strip('/'))}".rstrip("/")
    elif service.path:
        raise usage(f"app.services.{name}.path: only the service {registry.SERVICE} has a path", formats.HELP)


def registry_address(app: App, text: str, where: str) -> str:
    """Takes HOST:PORT or a URL, and returns HOST:PORT."""
    if "@" in text:
        hint = f"leave it out, and set the environment variable {registry.LOGIN} to USER:PASSWORD"
        raise usage(f"{where}: a login in the address would be stored in the run directory", hint)
    try:
        url = urllib.parse.urlsplit(text if "://" in text else f"http://{text}")
        port = url.port if url.port is not None or "://" not in text else URL_PORTS.get(url.scheme)
        if url.scheme not in URL_PORTS or not (url.hostname and port) or url.query or url.fragment or not re.fullmatch("[!-~]+", text):
            raise ValueError(text)
    except ValueError as error:
        raise usage(f"{where}: HOST:PORT or a URL such as https://HOST/PATH is expected, not {text!r}", formats.HELP) from error
    app.registry_url = url.geturl().rstrip("/")
    return f"{url.hostname}:{port}"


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
