"""The inventory of --target ssh, and the parts of the agent that need no host."""

import socket
import struct

import pytest

from ordeal.errors import USAGE, OrdealError
from ordeal.targets.disturbed.agent.impairer import Rule, with_checksum
from ordeal.targets.ssh import inventory


def read(tmp_path, text):
    (tmp_path / "hosts.yaml").write_text(text)
    return inventory.read(str(tmp_path / "hosts.yaml"))


def test_a_host_overrides_the_shared_settings(tmp_path):
    first, second = read(
        tmp_path, "unit: kafka\nhosts:\n- a\n- {host: b, node: 0, port: 19092, start: 'run {host}', shell: 'docker exec -i {host}'}"
    )
    assert (first.shell[0], first.shell[-2:], first.port, first.node) == ("ssh", ["a", "sh"], 9092, None)
    assert first.commands.pop("group").endswith(" kafka")
    assert first.commands == {"start": "systemctl start kafka", "stop": "systemctl stop kafka", "killed": "systemctl stop kafka"}
    assert (second.shell, second.port, second.node, second.commands["start"]) == (["docker", "exec", "-i", "b", "sh"], 19092, 0, "run b")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("", "hosts.yaml: a mapping is expected"),
        ("hosts: [", "hosts.yaml:1:9: "),
        ("unit: k", "1:1: `hosts` must be a list"),
        ("hosts: [a]", "1:9: a needs `unit` or `start`"),
        ("unit: k\nhosts: [a, a]", "2:12: a is listed twice"),
        ("unit: k\nunit: l", "2:1: `unit` is given twice"),
        ("unit: k\nhosts: [{host: a, prot: 1}]", "2:19: unknown key 'prot'; did you mean port?"),
        ("unit: k\nport: 70000\nhosts: [a]", "2:7: `port` must be a number"),
        ("unit: [k]", "1:7: `unit` must be a string"),
        ("unit: k\nhosts: [-oProxyCommand=x]", "`host` must be the name of a host"),
        ("unit: k\nshell: ssh 'a\nhosts: [a]", "2:8: `shell`: No closing quotation"),
    ],
)
def test_a_mistake_is_reported_with_its_place(tmp_path, text, message):
    with pytest.raises(OrdealError) as raised:
        read(tmp_path, text)
    assert raised.value.code == USAGE and message in raised.value.message


@pytest.mark.parametrize("payload", [b"", b"odd", b"\xff" * 1000])
def test_a_delivered_packet_has_a_valid_checksum(payload):
    addresses, segment = socket.inet_aton("10.0.0.1") + socket.inet_aton("10.0.0.2"), bytes(range(20)) + payload
    packet = with_checksum(struct.pack(">BBHHHBBH", 0x45, 0, 20 + len(segment), 1, 0x4000, 64, 6, 0) + addresses + segment)
    summed = addresses + struct.pack(">HH", 6, len(segment)) + packet[20:] + b"\0" * (len(segment) % 2)
    assert sum(word for (word,) in struct.iter_unpack(">H", summed)) % 0xFFFF == 0 and packet[40:] == payload


def test_a_rate_limit_spaces_the_packets_and_drops_those_that_would_wait_too_long():
    rule = Rule("f", "net.rate", ["a"], bytes_per_s=1000)
    assert [rule.apply("a", bytes(500), [10.0]) for _ in range(4)] == [[10.5], [11.0], [11.5], []]
