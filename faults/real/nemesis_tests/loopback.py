"""The faults of links without namespaces, as processes of the trial see them on real connections."""

import contextlib
import itertools
import os
import signal
import socket
import subprocess
import time
from pathlib import Path

import pytest

from ordeal import paths
from ordeal.config.addresses import CLIENT, REPLICATION
from ordeal.trial import testbeds

from .driver import PYTHON, Nemesis, alive

# Each turn of its loop serves everything that has arrived, so a later echo shows that an earlier arrival was printed.
SERVER = r"""
import select, socket, sys
listeners, peers = [socket.create_server((sys.argv[1], int(sys.argv[2]) + n)) for n in (1, 0)], {}
while True:
    for ready in select.select([*listeners, *peers], [], [])[0]:
        if ready in listeners:
            connection, (peers[connection], _) = ready.accept()
            continue
        try:
            data = ready.recv(99)
            print(peers[ready], data.decode() or "end", flush=True)
            if data and ready.send(data): continue
        except OSError: print(peers[ready], "reset", flush=True)
        del peers[ready]
        ready.close()
"""
# For each line of a file, it prints what it has received, sends the line on its one connection, and reports that on
# stderr. Its socket is of IPv6, as Java's are.
CLIENT_PROGRAM = r"""
import select, socket, sys
host, port = sys.argv[1].split(":")
try: link = socket.socket(socket.AF_INET6); link.connect(("::ffff:" + host, int(port)))
except OSError: link = socket.create_connection((host, int(port)))
watched, lines = [link], open(sys.argv[2])
while True:
    word = lines.readline()
    while select.select(watched, [], [], 0 if word else 0.005)[0]:
        try: text = link.recv(99).decode() or "end"
        except OSError: text = "reset"
        print(text, flush=True)
        if text in ("end", "reset"): watched = []
    if word == "shutdown\n": link.shutdown(socket.SHUT_WR)
    elif word == "close\n": watched = []; link.close()
    elif word.strip(): link.send(word.strip().encode())
    if word: print(file=sys.stderr, flush=True)
"""
# It connects once its parent has exited, so it is no descendant of the test's process.
STRANGER = r"""
import os, socket, sys, time
parent = os.getpid()
if os.fork(): sys.exit()
while os.getppid() == parent: time.sleep(0.005)
link = socket.create_connection(tuple(sys.argv[1].split(":")))
link.send(b"stranger")
link.recv(9)
"""


def eventually(condition):
    """Only the test's own timeout ends the wait."""
    while not condition():
        time.sleep(0.01)


class Trial(Nemesis):
    def __init__(self, addresses):
        super().__init__(str(paths.binary("ordeal-nemesis")), setup=False, options=["--loopback"])
        self.addresses, self.ticks = addresses, itertools.count()
        nodes, clients = [{"id": "n1", "ip": addresses.node(1)}], [{"id": f"c{n}", "ip": addresses.client(n)} for n in (1, 2)]
        self.call("setup", network="loopback", first_port=addresses.first_port, secured=True, nodes=nodes, clients=clients)
        argv = [PYTHON, "-c", SERVER, addresses.node(1), str(addresses.first_port)]
        self.call("spawn", id="n1", argv=argv, port=addresses.first_port, stdout=f"{self.folder}/n1", wait=True)

    def connect(self, name, host, listener=CLIENT):
        Path(self.folder, f"{name}.in").touch()
        argv = [PYTHON, "-c", CLIENT_PROGRAM, self.addresses.advertised(1, listener), f"{self.folder}/{name}.in"]
        output = {"stdout": f"{self.folder}/{name}", "stderr": f"{self.folder}/{name}.done"}
        self.call("spawn", id=name, host=host, argv=["sh", "-c", '"$@"; true', "sh", *argv], **output)

    def say(self, name, word):
        """Returns when the client has sent it."""
        lines, done = Path(self.folder, f"{name}.in"), Path(self.folder, f"{name}.done")
        with lines.open("a") as file:
            file.write(f"{word}\n")
        eventually(lambda: len(done.read_text()) >= lines.read_text().count("\n"))
        assert not done.read_text().strip(), done.read_text()

    def has(self, name, text):
        return text in Path(self.folder, name).read_text()

    def echoes(self, name, word):
        self.say(name, word)
        eventually(lambda: self.has(name, word))

    def settle(self):
        """Returns when whatever no fault holds back has been printed.

        A word takes four turns to be accepted, forwarded, echoed and forwarded back. Each round trip of the other client
        takes at least one turn of the proxy and of the server.
        """
        for _ in range(4):
            self.echoes("other", f"tick{next(self.ticks)}.")
        self.say("own", "")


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


@pytest.mark.parametrize("ending", ["shutdown", "close"])
def test_a_connection_that_has_waited_for_its_link_is_admitted_unless_it_was_closed(trial, ending):
    fault = trial.inject("net.partition", {"from": "c1", "to": "n1"}, shape="link")
    trial.connect("new", "c1")
    trial.say("new", "fresh")
    trial.say("new", ending)
    trial.heal(fault)
    trial.settle()
    assert trial.has("n1", "fresh") == (ending == "shutdown")
    eventually(lambda: ending == "close" or trial.has("new", "fresh\nend"))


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
    trial.call("matrix")  # the proxy responds after it has read what the broker's death has sent
    trial.say("own", "")
    assert not trial.has("own", "reset")
    trial.heal(fault)
    eventually(lambda: trial.has("own", "reset"))


def test_a_delay_applies_to_the_segments_of_its_link_only(trial):
    """messages/session_test.cpp shows for how long a segment is held."""
    fault = trial.inject("net.delay", {"from": "c1", "to": "n1"}, by="300ms")
    trial.echoes("own", "late")
    trial.echoes("other", "punctual")
    assert trial.heal(fault).startswith("1 segments were delayed")


def test_a_delay_does_not_count_if_a_partition_stops_all_of_its_probes(trial):
    link = {"from": "c1", "to": "n1"}
    delay = trial.send("fault.begin", do="net.delay", on=link, params={"by": "10m"})
    trial.event("fault.invoke", timeout=None, kind="net.delay")
    fault = trial.inject("net.partition", link, shape="link", purge=False)
    assert trial.answer(delay)["status"] == "superseded"
    trial.heal(fault)
    trial.echoes("own", "undelayed")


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


@pytest.mark.long
def test_a_proxy_that_has_not_responded_in_time_takes_no_further_order(trial):
    children = Path(f"/proc/{trial.process.pid}/task/{trial.process.pid}/children").read_text().split()
    [proxy] = [int(pid) for pid in children if Path("/proc", pid, "comm").read_text() == "ordeal-messages\n"]
    os.kill(proxy, signal.SIGSTOP)
    assert "does not respond" in trial.answer(trial.send("matrix"), timeout=None)["evidence"]
    os.kill(proxy, signal.SIGCONT)
    eventually(lambda: not alive(proxy))
    trial.process.wait()


def test_a_connection_from_outside_the_trial_is_reset(trial):
    argv = [PYTHON, "-c", STRANGER, trial.addresses.advertised(1, CLIENT)]
    assert "ConnectionResetError" in subprocess.run(argv, capture_output=True, text=True).stderr
    trial.settle()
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
