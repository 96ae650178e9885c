"""The containers or hosts of a user's cluster that Ordeal may disturb."""

import os
from collections.abc import Collection
from dataclasses import dataclass, field

from ordeal.injection.delegate import Fault, Missed
from ordeal.kafka.admin import Endpoint
from ordeal.targets.disturbed.agent_link import AgentLink

PORTS_PROBED, DISCARD_PORT = 3, 9


@dataclass(eq=False)
class Member:
    name: str  # of the container, Compose service or host
    agent: AgentLink
    remedy: str  # what the user must do if it is left down
    node: int = -1  # a broker's id, or an id that no broker has
    is_broker: bool = False
    pid: int = 0
    addresses: list[str] = field(default_factory=list)
    ports: list[int] = field(default_factory=list)  # on which it listens
    listeners: dict[str, list[int]] = field(default_factory=dict)  # the ports of `replication` and `control`, if a plan names those
    peers: list[Endpoint] = field(default_factory=list)  # of its TCP connections
    fault: str = ""  # the kind of process fault that is active
    replacing: bool = False  # its pod has been deleted, and the next one does not serve yet

    @property
    def is_away(self) -> bool:
        return bool(self.fault) or self.replacing

    @property
    def host(self) -> str:
        """Its name in plans and events."""
        return f"n{self.node}"

    @property
    def has_network(self) -> bool:
        """A container that is down has none."""
        return self.fault in ("", "proc.pause") and bool(self.addresses) and not self.replacing

    def refresh(self) -> None:
        found = self.agent.call("describe")
        self.pid, self.addresses, self.peers = found["pid"], found["addresses"], [(peer, port) for peer, port in found["peers"]]
        self.ports = found["ports"] or self.ports

    def unique_addresses(self, members: list[Member]) -> list[str]:
        """Leaves out addresses that several hosts have, such as that of Docker's bridge."""
        others = {address for other in members if other is not self and other.has_network for address in other.addresses}
        return [address for address in self.addresses if address not in others]

    def ports_of(self, listeners: Collection[str]) -> list[int]:
        return [port for name in listeners for port in self.listeners.get(name, ())]

    def probed_endpoints(self, members: list[Member], listeners: Collection[str]) -> list[Endpoint]:
        ports = self.ports_of(listeners) if listeners else self.ports or [DISCARD_PORT]
        return [(address, port) for address in self.unique_addresses(members) for port in ports[:PORTS_PROBED]]


def targets_of(fault: Fault, members: list[Member]) -> list[Member]:
    if unknown := set(fault.targets) - {member.host for member in members}:
        raise Missed(f"{', '.join(sorted(unknown))} is none of the cluster's hosts that Ordeal may disturb")
    return [member for member in members if member.host in fault.targets]


def data_directories(settings: dict[str, str], home: str) -> list[str]:
    """Returns the directories in a broker's settings, as its container sees them from the working directory `home`."""
    listed = f"{settings.get('log.dirs') or settings.get('log.dir', '')},{settings.get('metadata.log.dir', '')}"
    return sorted({os.path.normpath(os.path.join(home, name.strip())) for name in listed.split(",") if name.strip()})
