"""Cuts the power under a writer many times, and checks the disk against what the writer had acknowledged."""

import itertools
import json
import re
import shutil
import subprocess
import sys

import pytest
from harness import ROOT

from ordeal import paths

sys.path.insert(0, str(ROOT / "faults" / "real"))
from nemesis_tests.driver import PYTHON, wait_until
from nemesis_tests.machines import TECHNIQUES, Machine

pytestmark = pytest.mark.long

# Appends to two files and syncs one. It acknowledges the size of that one over the network, as a broker does.
WRITER = r"""
import os, socket, sys
os.chdir(sys.argv[1])
synced, unsynced = (os.open(name, os.O_WRONLY | os.O_CREAT | os.O_APPEND) for name in ("synced", "unsynced"))
os.fsync(os.open(".", os.O_RDONLY))
found = f"found {os.fstat(synced).st_size} {os.fstat(unsynced).st_size}\n"
client = socket.create_connection(("10.77.0.101", 7000)); client.send(found.encode())
while True:
    os.write(unsynced, b"u" * 700); os.write(synced, b"s" * 700); os.fsync(synced)
    client.send(f"acknowledged {os.fstat(synced).st_size}\n".encode())
"""
RECEIVER = r"""
import socket, threading
def show(connection):
    for line in connection.makefile(): print(connection.fileno(), line, end="", flush=True)
server, connections = socket.create_server(("0.0.0.0", 7000)), []
print("listening", flush=True)
while True:
    connections.append(server.accept()[0]); threading.Thread(target=show, args=connections[-1:]).start()
"""


@pytest.mark.parametrize("technique", TECHNIQUES)
def test_synced_data_survives_100_power_cuts_and_unsynced_data_none(tmp_path, technique):
    node, log = Machine(str(paths.binary("ordeal-nemesis")), "node.power_cut", technique=technique, argv=["true"]), tmp_path / "log"
    node.call("wait", id="n1")
    node.call("spawn", id="c1", argv=[PYTHON, "-c", RECEIVER], stdout=str(log))
    wait_until(lambda: "listening" in log.read_text(), "the receiver listens", 30)
    node.call("spawn", id="n1", argv=[PYTHON, "-S", "-c", WRITER, node.data], port=0)

    def incarnations():
        rows = {}
        for connection, numbers in re.findall(r"(\d+) (?:found|acknowledged) ([\d ]+)\n", log.read_text()):
            rows.setdefault(connection, []).append([int(number) for number in numbers.split()])
        return list(rows.values())

    for cut in range(101):
        wait_until(lambda cut=cut: len(rows := incarnations()) > cut and len(rows[cut]) > 5, "the writer is at work", 30)
        if cut < 100:
            node.cut_power()
    node.close()
    rows = incarnations()
    assert len(rows) == 101
    for before, after in itertools.pairwise(rows):
        assert after[0][0] >= before[-1][0] and after[0][1] == 0


def test_a_user_namespace_falls_back_to_fuse():
    node = Machine(str(paths.binary("ordeal-nemesis")), "node.power_cut", "net.delay", "clock.jump", prefix=("unshare", "-Ur"))
    assert node.setup["env"]["disks"] == {"n1": "FUSE with an emulated page cache"}
    node.eval("[append('synced', True), append(' unsynced')]")
    for verb, params in (("node.power_cut", {}), ("net.delay", {"by": "10ms"}), ("clock.jump", {"offset": "1h"})):
        node.heal(node.inject(verb, "n1", **params))
    assert node.eval("read()") == "synced"
    node.close()


@pytest.mark.skipif(not shutil.which("go"), reason="needs Go")
def test_a_clock_fault_is_missed_for_a_go_program(tmp_path):
    (tmp_path / "main.go").write_text('package main\nimport "time"\nfunc main() { for { time.Now(); time.Sleep(time.Millisecond) } }')
    subprocess.run(["go", "build", "-o", "sleeper", "main.go"], cwd=tmp_path, check=True)
    node = Machine(str(paths.binary("ordeal-nemesis")), "clock.jump", argv=[str(tmp_path / "sleeper")])
    reply = node.call("fault.begin", do="clock.jump", on="n1", params={"offset": "1h"})
    assert reply["status"] == "missed" and "sleeper is a Go program" in reply["evidence"], json.dumps(reply)
    node.close()
