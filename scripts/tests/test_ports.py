"""The ports that are chosen for servers that start later."""

import socket
import subprocess
import sys
from collections import deque

import pytest

from ordeal import paths, ports
from ordeal.errors import OrdealError


@pytest.fixture
def only_port(monkeypatch):
    """Leaves one port to choose from. It lies outside the usual range, so that no other test takes it."""
    monkeypatch.setattr(ports, "_claims", claims := deque())
    monkeypatch.setattr(ports, "PORTS", range(31000, 32000))
    (port,) = ports.free_ports(1)
    claims.pop().close()
    monkeypatch.setattr(ports, "PORTS", range(port, port + 1))
    yield port
    for claim in claims:
        claim.close()


def test_a_port_that_is_in_use_on_another_address_is_not_free(only_port):
    with socket.create_server(("127.0.0.2", only_port)), pytest.raises(OrdealError, match=f"no port from {only_port} to {only_port}"):
        ports.free_ports(1)
    assert ports.free_ports(1) == [only_port]


def test_a_port_is_not_chosen_again_while_the_process_that_has_it_lives(only_port):
    script = f"from ordeal import ports; ports.PORTS = {ports.PORTS}; print(ports.free_ports(1), flush=True); input()"
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen([sys.executable, "-c", script], cwd=paths.ROOT / "scripts", text=True, **pipes) as other:
        assert other.stdout.readline() == f"[{only_port}]\n"
        with pytest.raises(OrdealError, match="no port"):
            ports.free_ports(1)
        other.communicate("\n")
    assert ports.free_ports(1) == [only_port]
    socket.create_server(("127.0.0.1", only_port)).close()


def test_a_long_campaign_does_not_run_out_of_ports(only_port, monkeypatch):
    monkeypatch.setattr(ports, "CLAIMS_MAX", 0)
    assert [ports.free_ports(1) for _ in range(3)] == [[only_port]] * 3
