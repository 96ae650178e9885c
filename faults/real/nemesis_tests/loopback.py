"""The faults of links without namespaces, as processes of the trial see them on real connections."""

import contextlib
import os
import signal
import socket
import time
from pathlib import Path

import pytest

from ordeal import paths
from ordeal.config.addresses import CLIENT, REPLICATION
from ordeal.trial import testbeds

from .driver import PYTHON, Nemesis

SERVER = r"""
import socket, sys, threading
def echo(connection, peer):
    try:
        for data in iter(lambda: connection.recv(99), b""):
            print(peer[0], data.decode(), flush=True)
            connection.send(data)
    except OSError: print(peer[0], "reset", flush=True)
def serve(listener):
    while True: threading.Thread(target=echo, args=listener.accept()).start()
for port in (int(sys.argv[2]) + 1, int(sys.argv[2])):
    threading.Thread(target=serve, args=(socket.create_server((sys.argv[1], port)),)).start()
"""
# It sends each line of a file on one connection, and prints what it receives. Its socket is of IPv6, as Java's are.
CLIENT_PROGRAM = r"""
import socket, sys, threading, time
host, port = sys.argv[1].split(":")
try: link = socket.socket(socket.AF_INET6); link.connect(("::ffff:" + host, int(port)))
except OSError: link = socket.create_connection((host, int(port)))
def receive():
    try:
        for data in iter(lambda: link.recv(99), b""): print(data.decode(), flush=True)
    except OSError: print("reset", flush=True)
threading.Thread(target=receive).start()
with open(sys.argv[2]) as lines:
    while True: link.send(line.strip().encode()) if (line := lines.readline()) else time.sleep(0.005)
"""


def eventually(condition):
    deadline = time.monotonic() + 20
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.01)


class Trial(Nemesis):
    def __init__(self, addresses):
        super().__init__(str(paths.binary("ordeal-nemesis")), setup=False, options=["--loopback"])
        self.addresses = addresses
        nodes, clients = [{"id": "n1", "ip": addresses.node(1)}], [{"id": f"c{n}", "ip": addresses.client(n)} for n in (1, 2)]
        self.call("setup", network="loopback", first_port=addresses.first_port, secured=True, nodes=nodes, clients=clients)
        argv = [PYTHON, "-c", SERVER, addresses.node(1), str(addresses.first_port)]
        self.call("spawn", id="n1", argv=argv, port=addresses.first_port, stdout=f"{self.folder}/n1", wait=True)

    def connect(self, name, host, listener=CLIENT):
        Path(self.folder, f"{name}.in").touch()
        argv = [PYTHON, "-c", CLIENT_PROGRAM, self.addresses.advertised(1, listener), f"{self.folder}/{name}.in"]
        self.call("spawn", id=name, host=host, argv=["sh", "-c", '"$@"; true', "sh", *argv], stdout=f"{self.folder}/{name}")

    def say(self, name, word):
        with open(f"{self.folder}/{name}.in", "a") as file:
            print(word, file=file)

    def has(self, name, text):
        return text in Path(self.folder, name).read_text()

    def echoes(self, name, word):
        self.say(name, word)
        eventually(lambda: self.has(name, word))

    def settle(self):
        """Three round trips of the other client follow whatever was sent before."""
        for _ in range(3):
            self.echoes("other", f"tick{time.monotonic_ns()}")
            time.sleep(0.05)


@pytest.fixture
def trial():
    with contextlib.ExitStack() as reservations:
        made = Trial(testbeds.free_addresses(reservations))
        for name, host in (("own", "c1"), ("other", "c2")):
            made.connect(name, host)
            made.echoes(name, f"hello-{name}")
        yield made
        if made.process.poll() is None:
            made.close()


def test_a_broker_sees_the_address_of_the_host_whose_process_has_connected(trial):
    assert trial.has("n1", f"{trial.addresses.client(1)} hello-own") and trial.has("n1", f"{trial.addresses.client(2)} hello-other")


@pytest.mark.parametrize("purge", [True, False])
def test_a_partition_holds_old_and_new_connections_of_one_host(trial, purge):
    fault = trial.inject("net.partition", {"from": "c1", "to": "n1"}, shape="link", purge=purge)
    assert trial.cut() == {("c1", "n1"), ("n1", "c1")}
    trial.say("own", "blocked")
    trial.connect("new", "c1")
    trial.say("new", "fresh")
    trial.settle()
    assert not trial.has("n1", "blocked") and not trial.has("n1", "fresh")
    assert "1 frames dropped" in trial.heal(fault)
    eventually(lambda: trial.has("new", "fresh") and trial.has("own", "reset" if purge else "blocked"))
    assert trial.has("n1", "blocked") != purge


def test_a_one_way_link_delivers_the_request_but_not_the_response(trial):
    fault = trial.inject("net.simplex", {"from": "n1", "to": "c1"}, purge=False)
    trial.say("own", "request")
    eventually(lambda: trial.has("n1", "request"))
    trial.settle()
    assert not trial.has("own", "request")
    trial.heal(fault)
    eventually(lambda: trial.has("own", "request"))


def test_a_partition_of_one_listener_spares_the_others(trial):
    trial.connect("replica", "c1", REPLICATION)
    trial.echoes("replica", "before")
    trial.inject("net.partition", {"from": "c1", "to": "n1"}, shape="link", listeners=["replication"])
    trial.say("replica", "blocked")
    trial.echoes("own", "spared")
    trial.settle()
    assert not trial.has("n1", "blocked")


def test_a_partition_hides_the_death_of_the_broker(trial):
    fault = trial.inject("net.partition", {"from": "c1", "to": "n1"}, shape="link")
    trial.inject("proc.kill", "n1")
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(tuple(trial.addresses.advertised(1, CLIENT).split(":")))
    assert not trial.has("own", "reset")
    trial.heal(fault)
    eventually(lambda: trial.has("own", "reset"))


def test_a_delay_holds_bytes_for_at_least_its_time(trial):
    fault = trial.inject("net.delay", {"from": "c1", "to": "n1"}, by="300ms")
    began = time.monotonic()
    trial.echoes("own", "late")
    assert time.monotonic() - began >= 0.3
    assert "1 segments were delayed" in trial.heal(fault)


@pytest.mark.parametrize("verb", ["net.reset", "net.half_open"])
def test_a_reset_reaches_both_ends_at_once_or_the_second_when_it_sends(trial, verb):
    trial.inject(verb, {"from": "n1", "to": "c1"})
    eventually(lambda: trial.has("n1", f"{trial.addresses.client(1)} reset"))
    if verb == "net.half_open":
        trial.settle()
        assert not trial.has("own", "reset")
        trial.say("own", "anybody")
    eventually(lambda: trial.has("own", "reset"))
    trial.echoes("other", "unaffected")


@pytest.mark.parametrize("verb", ["net.loss", "net.refuse", "node.power_cut", "cpu.limit"])
def test_a_fault_that_needs_the_kernel_is_refused(trial, verb):
    params = {"percent": 10} if verb == "net.loss" else {}
    assert f"{verb} is not supported" in trial.refused("fault.begin", do=verb, on="n1", params=params)


def test_a_connection_from_outside_the_trial_is_reset(trial, tmp_path):
    result, (host, port) = tmp_path / "result", trial.addresses.advertised(1, CLIENT).split(":")
    program = f"import socket, time; time.sleep(0.2); s = socket.create_connection(('{host}', {port})); s.send(b'stranger'); s.recv(9)"
    os.system(f'{PYTHON} -c "{program}" 2> {result} &')  # its parent exits, so it is no descendant of this process
    eventually(lambda: result.exists() and "ConnectionResetError" in result.read_text())
    assert not trial.has("n1", "stranger")


def test_no_process_survives_a_kill_of_the_nemesis(trial, tmp_path):
    daemon = f"setsid sh -c 'echo $$ > {tmp_path}/pid; exec sleep 600' &"
    trial.call("spawn", id="app", host="c1", kind="app", argv=["sh", "-c", daemon])
    eventually(lambda: (tmp_path / "pid").exists() and (tmp_path / "pid").read_text())
    pids = [int((tmp_path / "pid").read_text()), trial.call("status")["processes"]["n1"]["pid"]]
    trial.inject("proc.pause", "n1")
    trial.process.send_signal(signal.SIGKILL)
    trial.process.wait()
    eventually(lambda: not any(Path("/proc", str(pid)).exists() for pid in pids))
