"""Clients of a cluster that is not ours, in the network that they were started from."""

import json
import os
import shutil
import subprocess
import tempfile
import time

from nemesis_tests.driver import PYTHON, Nemesis, wait_until


def check_callers_network(binary, prefix=()):
    server = subprocess.Popen([PYTHON, "-S", "-c", "import socket; s = socket.create_server(('127.0.0.1', 0)); print(s.getsockname()[1], flush=True)\n"
                               "while True:\n  c = s.accept()[0]; c.send(c.recv(9))"], stdout=subprocess.PIPE, text=True)
    try:
        port = int(server.stdout.readline())
        n = Nemesis(binary, prefix, setup=False)
        assert "a network that the nemesis creates" in n.refused("setup", network="caller", nodes=[{"id": "n1", "ip": "10.77.0.11"}])
        n.call("setup", network="caller", quorum=False, faults=n.faults, clients=[{"id": "c1"}, {"id": "c2"}])
        assert n.reaches("c1", "127.0.0.1", port), "clients see what the caller sees"
        for do, on in (("net.partition", "c1"), ("proc.kill", "c1")):
            assert "does not support" in n.refused("fault.begin", id="no", do=do, on=on)
        n.refused("matrix")
        n.call("spawn", id="c1", kind="client", host="c1", argv=["sleep", "600"])
        assert n.call("fault.begin", id="p", do="proc.pause", on="c1", hold="50ms")["verified"]
        n.event("fault.heal", id="p", verified=True)
        trace = os.path.join(n.folder, "trace.jsonl")
        n.call("follow", traces={"watch": trace})
        assert "no partition" in n.refused("converge", timeout_ms=50)
        with open(trace, "w") as f:
            f.write(json.dumps({"t": time.monotonic_ns(), "n": 101, "k": "partition.leader", "topic": "t", "partition": 0, "leader_epoch": 3,
                                "partition_epoch": 1, "isr": "101"}) + "\n")
        n.call("converge", timeout_ms=5000)  # nobody tells who the controller is, and nobody was asked to
        n.close()
        shutil.rmtree(n.folder, ignore_errors=True)
    finally:
        server.kill()
        server.wait()


ANSWER = """
import socket, threading
def talk(c):
    try:
        for data in iter(lambda: c.recv(99), b""): c.send(data)
    except OSError: pass  # a cut's end
    c.close()
def serve(s):
    while True: threading.Thread(target=talk, args=(s.accept()[0],), daemon=True).start()
servers = [socket.create_server(("127.0.0.1", 0)) for _ in range(2)]
print(*[s.getsockname()[1] for s in servers], flush=True)
threading.Thread(target=serve, args=(servers[0],), daemon=True).start()
serve(servers[1])
"""
DIALLED = "import socket, sys, os\ns = socket.create_connection(('127.0.0.1', int(sys.argv[1]))); s.send(b'hi'); s.recv(9)\n" \
    "open(sys.argv[2], 'w').close()\ntry: print('end', s.recv(9))\nexcept OSError as e: print('reset', type(e).__name__)"


def check_foreign_brokers(binary, prefix=(), whole=True):
    brokers = subprocess.Popen([PYTHON, "-S", "-c", ANSWER], stdout=subprocess.PIPE, text=True)
    try:
        first, second = map(int, brokers.stdout.readline().split())
        n = Nemesis(binary, prefix, setup=False)
        assert "`stands_for` must be" in n.refused("setup", nodes=[{"id": "n1", "ip": "10.77.0.11", "stands_for": "broker:9092"}])
        n.call("setup", faults=n.faults, quorum=False, clients=[{"id": f"c{i}", "ip": f"10.77.0.{100 + i}"} for i in (1, 2)],
               nodes=[{"id": f"n{100 + i}", "ip": f"10.77.0.{10 + i}", "stands_for": f"127.0.0.1:{port}"} for i, port in ((1, first), (2, second))])

        def open_links():
            return {(c, port) for c in ("c1", "c2") for port in (first, second) if n.reaches(c, "127.0.0.1", port)}

        everything = {(c, port) for c in ("c1", "c2") for port in (first, second)}
        assert open_links() == everything and n.reaches("harness", "127.0.0.1", second)
        for fault, closed in (({"do": "net.partition", "on": {"from": "c1", "to": "n101"}, "params": {"shape": "link"}}, {("c1", first)}),
                              ({"do": "net.partition", "on": "c1"}, {("c1", first), ("c1", second)}),
                              ({"do": "net.partition", "on": {"from": "clients", "to": "n102"}, "params": {"shape": "client-broker", "listeners": ["client"]}},
                               {("c1", second), ("c2", second)}),
                              ({"do": "net.simplex", "on": {"from": "c2", "to": "n101"}}, {("c2", first)}),
                              ({"do": "net.simplex", "on": {"from": "n102", "to": "c2"}}, {("c2", second)}))[:None if whole else 1]:
            begun = n.call("fault.begin", id="f", **fault)
            assert begun["verified"] and open_links() == everything - closed, (fault, begun)
            assert n.call("fault.heal", id="f")["verified"] and open_links() == everything
        mark = os.path.join(n.folder, "held")
        held = n.send("exec", host="c1", argv=[PYTHON, "-S", "-c", DIALLED, str(first), mark], timeout_ms=8000)
        wait_until(lambda: os.path.exists(mark), "the connection")
        n.call("fault.begin", id="cut", do="net.partition", on={"from": "c1", "to": "n101"}, params={"shape": "link"})
        assert n.call("fault.heal", id="cut")["verified"] and "reset" in n.answer(held)["stdout"]

        foreign = n.call("fault.begin", do="net.partition", on="n101")
        assert foreign["status"] == "missed" and "two external hosts" in foreign["evidence"], foreign
        assert "an external cluster does not support" in n.refused("fault.begin", do="proc.kill", on="n101")
        n.call("spawn", id="c1", kind="client", host="c1", argv=["sleep", "600"])
        assert n.call("fault.begin", id="p", do="proc.pause", on="client", hold="50ms")["status"] in ("begun", "missed")
        brokers.kill()
        brokers.wait()
        assert open_links() == set(), "what has ended is not pretended to be there"
        n.close()
    finally:
        brokers.kill()
        brokers.wait()


def test_links_of_clients_to_brokers_that_are_not_ours_are_cut_and_healed(binary):
    check_foreign_brokers(binary)
    if os.geteuid() == 0:
        folder = tempfile.mkdtemp(prefix="nemesis-rootless-")
        os.chmod(folder, 0o755)
        copy = shutil.copy(binary, os.path.join(folder, "ordeal-nemesis"))
        os.chmod(copy, 0o755)
        check_foreign_brokers(copy, ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"], whole=False)
        shutil.rmtree(folder)


def test_clients_may_stay_in_the_network_that_they_were_started_from(binary):
    check_callers_network(binary)
    if os.geteuid() == 0:
        folder = tempfile.mkdtemp(prefix="nemesis-rootless-")
        os.chmod(folder, 0o755)
        copy = shutil.copy(binary, os.path.join(folder, "ordeal-nemesis"))
        os.chmod(copy, 0o755)
        check_callers_network(copy, ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"])
        shutil.rmtree(folder)
