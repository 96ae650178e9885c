"""Faults of links, as a TCP client on another host sees them."""

import json
import os
from collections.abc import Callable
from typing import Any

from nemesis_tests.driver import PYTHON, Nemesis, wait_until

# Prints the round-trip times of small messages, the time for a larger echo, and whether that came back unchanged.
MEASURE = r"""
import json, os, socket, sys, time
s = socket.create_connection(("10.77.0.11", int(sys.argv[1])), timeout=12)
s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
def echo(data):
    began, back = time.monotonic(), b""
    s.sendall(data)
    while len(back) < len(data): back += s.recv(1 << 16)
    return time.monotonic() - began, back == data
print(json.dumps({"rtt": sorted(echo(b"x")[0] for _ in range(5)), "bulk": echo(os.urandom(30000))}))
"""
# Sends again once the file exists, and prints what its connection makes of that.
SEND_LATER = r"""
import os, select, socket, sys, time
s = socket.create_connection(("10.77.0.11", 9092)); s.send(b"hi"); s.recv(9)
open(sys.argv[1] + ".ready", "w").close()
while not os.path.exists(sys.argv[1]): time.sleep(0.01)
print("noticed" if select.select([s], [], [], 0.1)[0] else "silent")
try: s.send(b"hi"); print(s.recv(9))
except OSError as e: print(type(e).__name__)
"""
LINK = {"from": "c1", "to": "n1"}


def with_link_engine(binary: str) -> Nemesis:
    nemesis = Nemesis(binary, plan={"steps": [{"do": "net.clog", "on": "n1"}]})
    nemesis.node(1)
    return nemesis


def measure(nemesis: Nemesis, port: int = 9092) -> Any:
    reply = nemesis.call("exec", host="c1", argv=[PYTHON, "-S", "-c", MEASURE, str(port)], timeout_ms=14000)
    assert reply["code"] == 0, reply
    return json.loads(reply["stdout"])


def next_send_after(nemesis: Nemesis, act: Callable[[], object]) -> Any:
    """Opens a connection to n1, calls `act`, and returns what the client notices before and when it sends again."""
    signal = f"{nemesis.folder}/send"
    pending = nemesis.send("exec", host="c1", argv=[PYTHON, "-S", "-c", SEND_LATER, signal])
    wait_until(lambda: os.path.exists(signal + ".ready"), "the client is connected")
    act()
    open(signal, "w").close()
    return nemesis.answer(pending)["stdout"].split()


def test_a_delay_applies_to_one_listener_and_partitions_are_still_verified(binary: str) -> None:
    nemesis = with_link_engine(binary)
    fault = nemesis.inject("net.delay", LINK, by="50ms", listeners=["client"])
    assert measure(nemesis)["rtt"][0] >= 0.05
    affected = nemesis.inject("net.delay", LINK, by="1ms", listeners=["control"])
    assert measure(nemesis, 9093)["bulk"][1]
    assert nemesis.heal(affected).startswith("0 packets affected")
    partition = nemesis.inject("net.partition", "n1")
    assert not nemesis.reaches("c1", "10.77.0.11")
    nemesis.heal(partition)
    assert not nemesis.heal(fault).startswith("0 packets affected")
    nemesis.close()


def test_tcp_delivers_everything_over_impaired_links(binary: str) -> None:
    nemesis = with_link_engine(binary)
    for verb, params in (
        ("net.loss", {"percent": 10}),
        ("net.duplicate", {"percent": 50}),
        ("net.reorder", {"percent": 50}),
        ("net.corrupt", {"percent": 10}),
        ("net.corrupt", {"percent": 50, "checksum": "valid"}),  # only record batches are changed
        ("net.rate", {"bytes_per_s": 100_000}),
    ):
        fault = nemesis.inject(verb, LINK, **params)
        took, intact = measure(nemesis)["bulk"]
        assert intact and (verb != "net.rate" or took >= 0.29), verb
        nemesis.heal(fault)
    nemesis.close()


def test_a_clogged_link_delivers_after_the_heal(binary: str) -> None:
    nemesis = with_link_engine(binary)
    fault = nemesis.inject("net.clog", LINK)
    pending = nemesis.send("exec", host="c1", argv=[PYTHON, "-S", "-c", MEASURE, "9092"])
    assert not nemesis.reaches("c1", "10.77.0.11") and nemesis.reaches("c2", "10.77.0.11")
    nemesis.heal(fault)
    assert nemesis.answer(pending)["code"] == 0
    nemesis.close()


def test_a_half_open_connection_is_noticed_only_by_a_send(binary: str) -> None:
    nemesis = with_link_engine(binary)
    noticed = next_send_after(nemesis, lambda: nemesis.heal(nemesis.inject("net.half_open", {"from": "n1", "to": "c1"})))
    assert noticed == ["silent", "ConnectionResetError"]
    nemesis.close()


def test_a_refusal_spares_established_connections_and_other_listeners(binary: str) -> None:
    nemesis = with_link_engine(binary)
    faults: list[str] = []
    noticed = next_send_after(nemesis, lambda: faults.append(nemesis.inject("net.refuse", "n1", listeners=["client"])))
    assert noticed == ["silent", "b'hi'"]
    assert not nemesis.reaches("c1", "10.77.0.11") and nemesis.reaches("c1", "10.77.0.11", 9093, timeout=5)
    nemesis.heal(faults[0])
    assert nemesis.reaches("c1", "10.77.0.11", timeout=5)
    nemesis.close()
