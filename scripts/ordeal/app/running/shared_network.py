"""Fits an application to a trial on loopback, where it shares this machine's network with everything else."""

import contextlib
import errno
import os
import re
import socket
from collections.abc import Iterator

from ordeal.app.declared import services
from ordeal.app.declared.declaration import HTTP_SINK, App
from ordeal.config.addresses import PROXY_OFFSET, Addresses
from ordeal.errors import USAGE, OrdealError, usage

OWN_PORT = "{instance_port}"
HINT = "run as root, or with user namespaces, for --testbed namespaces"
PORT_HINT = f"let each instance listen on {OWN_PORT}, which is also in ORDEAL_INSTANCE_PORT"
CLASH = re.compile(r"address already in use|EADDRINUSE|BindException|port \d+ (was|is) already in use", re.IGNORECASE)
KAFKA_ADDRESS = re.compile(r"(?<![\w.-])[A-Za-z0-9][\w.-]*:\d?909\d\b")
KAFKA_SETTING = re.compile(r"kafka|bootstrap|broker", re.IGNORECASE)
ANY_ADDRESS = re.compile(r"(?<![\w.-])[A-Za-z0-9][\w.-]*:\d{4,5}\b")
KAFKA_PORT = 9092


def is_in_use(port: int) -> bool:
    """Whether a program listens there on any address. No connection is made."""
    for family, everywhere in ((socket.AF_INET, "0.0.0.0"), (socket.AF_INET6, "::")):
        try:
            with socket.socket(family) as trying:
                trying.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                trying.bind((everywhere, port))
        except OSError as error:  # any other error means that there is no IPv6, or that the port is privileged
            if error.errno == errno.EADDRINUSE:
                return True
    return False


def fit(app: App, addresses: Addresses) -> list[str]:
    """Rejects what cannot work without namespaces, and puts the services that Ordeal starts behind the proxy.

    Returns the settings that have a port outside of the trial's own range.
    """
    if app.image:
        raise usage("--app-image is not supported without network namespaces", HINT)
    for name, address in app.hosts.items():
        if name not in app.service_commands and _resolved(name) != address:
            raise usage(f"without network namespaces, the host name {name} cannot be given the address {address}", HINT)
    if app.bootstrap and not app.bootstrap.startswith("127."):
        raise usage(f"app.bootstrap: without network namespaces, {app.bootstrap} cannot lead to the trial's brokers", HINT)
    fixed = {"app.bootstrap": int(app.bootstrap.rpartition(":")[2])} if app.bootstrap else {}
    for what, how in (("the feed", app.inputs[0].feed), ("app.liveness", app.liveness)):
        if how.startswith("http:") and OWN_PORT not in how:
            fixed[what] = int(how.removeprefix("http:").partition("/")[0])
            if app.instances > 1:
                raise usage(f"{what}: without network namespaces, the instances cannot all listen on port {fixed[what]}", PORT_HINT)
    for number, name in enumerate(app.services, 1):
        if name in app.service_commands:
            _relocate(app, name, services.address_of(number, addresses), addresses)
            fixed[f"app.services.{name}"] = app.service_ports[name]
    for what, port in fixed.items():
        if is_in_use(port):
            raise usage(f"{what}: port {port} is in use, and without network namespaces the trial would reach that program", HINT)
    return [what for what, port in fixed.items() if port != addresses.sink_port]


def _relocate(app: App, name: str, host: str, addresses: Addresses) -> None:
    declared, app.services[name] = app.services[name], f"{host}:{addresses.first_port + PROXY_OFFSET}"
    app.service_ports[name] = addresses.sink_port if name == HTTP_SINK and app.has_http_sink else int(declared.rpartition(":")[2])
    app.registry_url = app.registry_url.replace(declared, app.services[name])


def _resolved(name: str) -> str:
    with contextlib.suppress(socket.gaierror):
        return socket.gethostbyname(name)
    return ""


def warnings(app: App, config: str) -> Iterator[str]:
    """Names the settings of the application that seem to point to another cluster, which nothing keeps it from."""
    variables = {**os.environ, **{name: value for name, value in app.env.items() if value is not None}}
    texts = {f"the variable {name}": value for name, value in variables.items() if name in app.env or KAFKA_SETTING.search(name)}
    texts |= {"its command": " ".join(map(app.command_of, range(1, app.instances + 1))), "its configuration file": config}
    own = {app.bootstrap, app.bootstrap.replace("127.0.0.1", "localhost"), *app.services.values()}
    for where, text in texts.items():
        pattern = ANY_ADDRESS if KAFKA_SETTING.search(where) else KAFKA_ADDRESS
        for address in [one for one in pattern.findall(text) if one not in own][:1]:
            yield f"{where} has the address {address}; without network namespaces, nothing keeps the application from reaching it"
    if not app.bootstrap and is_in_use(KAFKA_PORT):
        yield f"a program listens on port {KAFKA_PORT}; an application that has that address built in would reach it instead of the trial"


def check_exit(output: str, instance: int) -> None:
    """Explains an exit before the first fault, if the instance has logged a clash of ports."""
    if CLASH.search(output):
        message = f"instance {instance} cannot listen on its port: without network namespaces, all programs share the ports"
        raise OrdealError(message, PORT_HINT, USAGE, output)
