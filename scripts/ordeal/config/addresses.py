"""The addresses of a trial's hosts, in network namespaces or on loopback."""

from dataclasses import dataclass

NAMESPACES, LOOPBACK = "namespaces", "loopback"  # the testbeds
CLIENT, REPLICATION, CONTROLLER = LISTENERS = ("CLIENT", "REPLICATION", "CONTROLLER")
FIRST_METADATA_NODE = 91  # the id of the first ZooKeeper server or dedicated controller
PROXY_OFFSET = 10_000  # from a server's port to the proxy's, as in faults/real/messages/message_faults.h
PORTS = 50  # that a trial on loopback reserves: the listeners, the HTTP sink, and one per instance
INSTANCE_PORT = 8080  # if each instance has a network of its own


@dataclass(frozen=True)
class Addresses:
    """Every trial in namespaces has the defaults. On loopback, each has its own subnet and ports."""

    subnet: str = "10.77.0"
    first_port: int = 9092

    @property
    def is_loopback(self) -> bool:
        return self.subnet.startswith("127.")

    def node(self, node: int) -> str:
        return f"{self.subnet}.{node if node >= FIRST_METADATA_NODE else 10 + node}"

    def client(self, host: int) -> str:
        return f"{self.subnet}.{100 + host}"

    def port(self, listener: str) -> int:
        return self.first_port + LISTENERS.index(listener)

    def listening(self, node: int, listener: str) -> str:
        return f"{self.node(node)}:{self.port(listener)}"

    def advertised(self, node: int, listener: str) -> str:
        """On loopback, nothing redirects a connection to the proxy, so the brokers advertise it."""
        return f"{self.node(node)}:{self.port(listener) + (PROXY_OFFSET if self.is_loopback else 0)}"

    def listeners(self, node: int, names: tuple[str, ...]) -> dict[str, str]:
        """Returns the broker settings."""
        found = {"listeners": ",".join(f"{name}://{self.listening(node, name)}" for name in names)}
        advertised = ",".join(f"{name}://{self.advertised(node, name)}" for name in names)
        return found | ({"advertised.listeners": advertised} if self.is_loopback else {})

    @property
    def sink_port(self) -> int:
        return self.first_port + len(LISTENERS)

    def instance_port(self, instance: int) -> int:
        assert len(LISTENERS) + instance < PORTS
        return self.sink_port + instance if self.is_loopback else INSTANCE_PORT
