"""Diagnoses an application that shows no sign of work after its start."""

import contextlib
import re
from collections.abc import Iterable

from ordeal.targets.disturbed.agent import network
from ordeal.terminal import count

SECURITY = re.compile(r"\bSASL\b|\b(SSL|TLS) handshake|Authentication failed|SaslAuthentication|SslAuthentication", re.IGNORECASE)
SETTING = re.compile(r"^\s*[a-z.]+ = ")  # Java clients log their configuration


class Connections:
    """Remembers whether any instance has had a TCP connection to a broker."""

    def __init__(self, broker_ports: Iterable[int]):
        self._ports = set(broker_ports)
        self.seen = False

    def observe(self, pids: Iterable[int]) -> None:
        for pid in () if self.seen else pids:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the instance has exited
                self.seen |= any(one.peer_port in self._ports for one in network.tcp_sockets(pid))


def diagnose(output: str, exits: int, connected: bool | None, secured: bool) -> tuple[str, str]:
    """Returns the likely cause and a hint. `connected` is None if it is not known."""
    if any(SECURITY.search(line) for line in output.splitlines() if not SETTING.match(line)):
        hint = (
            "use the settings in ORDEAL_JAVA_PROPERTIES or ORDEAL_LIBRDKAFKA_PROPERTIES" if secured else "add --security, or turn them off"
        )
        return "its log mentions TLS or SASL" + ("" if secured else ", which the cluster does not use"), hint
    if exits:
        return f"it exited {count(exits, 'time')}", "fix the error in its output"
    if connected is None:
        return "", ""
    if not connected:
        return (
            "it was running, but never connected to a broker",
            "if it starts slowly, raise app.start_timeout_s; otherwise see --app-bootstrap",
        )
    return "it has connected to a broker", "check the topic names (--app-input, --app-output), or raise app.start_timeout_s"
