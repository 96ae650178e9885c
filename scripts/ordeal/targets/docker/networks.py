"""Gives a Compose project its own networks, addresses and published ports."""

import ipaddress
import json
import os
import re
import socket
import sys
from collections.abc import Iterator
from ipaddress import IPv4Network
from pathlib import Path

from ordeal.errors import OrdealError
from ordeal.kafka.admin import Endpoint
from ordeal.ports import free_ports
from ordeal.targets.disturbed.agent import network
from ordeal.targets.docker.files import Model
from ordeal.targets.docker.host_block import BRIDGE_OPTION

SUBNETS = IPv4Network("10.128.0.0/9")


class Networks:
    """The constructor changes only the model."""

    def __init__(self, model: Model, bridge_prefix: str):
        self.shared: list[str] = []
        self.ports: dict[Endpoint, int] = {}  # for each declared TCP address, the port on 127.0.0.1 that replaces it
        networks = model["networks"] = {"default": None} | model.get("networks", {})
        self.replaced = sorted(one["name"] for one in networks.values() if one and one.get("external"))
        for number, (name, declared) in enumerate(networks.items()):
            networks[name] = {key: value for key, value in (declared or {}).items() if key in ("internal", "enable_ipv6", "ipam")}
            networks[name] |= {"driver": "bridge", "driver_opts": {BRIDGE_OPTION: f"{bridge_prefix}{number}"}}
        _move_subnets(model)
        for name, service in model["services"].items():
            if service.get("network_mode") in ("bridge", "default"):
                del service["network_mode"]
            if host := _used_name_of_this_machine(service):
                self.shared.append(
                    f"{name} connects to this machine as {host}, so no service is blocked from it and no published port is moved"
                )
        for service in model["services"].values() if not self.shared else ():
            service["ports"] = [self._moved(port) for port in service.get("ports", ())]

    def _moved(self, port: str | Model) -> str:
        if isinstance(port, dict):
            port = f"{port.get('host_ip', '')}:{port.get('published', '')}:{port['target']}/{port.get('protocol', 'tcp')}"
        host, published, target = ["", "", *port.rsplit(":", 2)][-3:]
        if not published.isdecimal() or target.endswith("/udp"):
            return f"127.0.0.1::{target}"
        self.ports[host.strip("[]"), int(published)] = own = free_ports(1)[0]
        return f"127.0.0.1:{own}:{target}"


def add_alias(service: Model, alias: str) -> None:
    if "network_mode" not in service:
        networks = {name: own or {} for name, own in (service.get("networks") or {"default": None}).items()}
        service["networks"] = {name: own | {"aliases": sorted({*own.get("aliases", ()), alias})} for name, own in networks.items()}


def _used_name_of_this_machine(service: Model) -> str:
    """Removes the unused names from `extra_hosts`. Of its advertised listeners, a broker connects only to that for replication."""
    variables = {key: str(value) for key, value in service.get("environment", {}).items()}
    inner = [variables[key] for key in sorted(variables) if key.endswith(("INTER_BROKER_LISTENER_NAME", "INTER_BROKER_PROTOCOL"))]
    for key in (key for key in variables if key.endswith("ADVERTISED_LISTENERS")):
        listeners = dict(one.strip().partition("://")[::2] for one in variables[key].split(","))
        variables[key] = listeners.get([*inner, "PLAINTEXT"][0], variables[key])
    used = [value for key, value in variables.items() if "JMX" not in key]
    words = set(re.findall(r"[\w.-]+", json.dumps([used, service.get("command"), service.get("entrypoint")])))
    own = {"host-gateway", *network.addresses(os.getpid())}
    listed = service.pop("extra_hosts", {})
    hosts = listed if isinstance(listed, dict) else dict(re.split("[=:]", entry, maxsplit=1) for entry in listed)
    service["extra_hosts"] = {name: address for name, address in hosts.items() if address not in own or name in words}
    if f"//{socket.gethostname()}:" in json.dumps(service) and socket.gethostname() != "localhost":
        own.add(socket.gethostname())
    return min(words & (own | {name for name, address in hosts.items() if address in own}), default="")


def _move_subnets(model: Model) -> None:
    """Replaces each fixed IPv4 subnet with a free one, and its addresses wherever the model has them."""
    pools = (pool for one in model["networks"].values() for pool in one.get("ipam", {}).get("config", ()))
    declared = [IPv4Network(pool["subnet"], strict=False) for pool in pools if "." in pool.get("subnet", "")]
    taken, moved = [*declared, *_routes()], {}
    for old in declared:
        candidates = SUBNETS.subnets(new_prefix=old.prefixlen) if old.prefixlen >= SUBNETS.prefixlen else ()
        if not (new := next((one for one in candidates if not any(map(one.overlaps, taken))), None)):
            raise OrdealError(f"{SUBNETS} has no free subnet to replace {old}", "use a smaller subnet, or none")
        moved[old] = new
        taken.append(new)

    def move(found: re.Match[str]) -> str:
        try:
            address = ipaddress.IPv4Address(found[0])
        except ValueError:
            return found[0]
        return next((str(new[int(address) - int(old[0])]) for old, new in moved.items() if address in old), found[0])

    model.update(json.loads(re.sub(r"\d+(\.\d+){3,}", move, json.dumps(model))))


def _routes() -> Iterator[IPv4Network]:
    for row in map(str.split, Path("/proc/net/route").read_text().splitlines()[1:]):
        if (length := int(row[7], 16).bit_count()) > 1:  # not a default route
            yield IPv4Network((int(row[1], 16).to_bytes(4, sys.byteorder), length))
