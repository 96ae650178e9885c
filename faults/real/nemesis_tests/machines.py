"""Faults of disks, clocks and resources, as a program on the node sees them."""

import glob
import json
import os
import signal
import subprocess
import tempfile
import time
from collections.abc import Sequence
from typing import Any
from unittest import SkipTest

from nemesis_tests.driver import PYTHON, Nemesis, wait_until
from nemesis_tests.links import next_send_after

# Evaluates each line that it receives on port 9093, and echoes on port 9092. It keeps reading its clocks.
NODE = r"""
import json, mmap, os, socket, sys, threading, time
os.chdir(sys.argv[1]); open("started", "w").close()
def append(text, sync=False):
    with open("log", "ab", buffering=0) as file:
        file.write(text.encode())
        if sync: os.fsync(file.fileno()); os.fsync(os.open(".", os.O_RDONLY))
def change_mapped():
    global mapped
    mapped = mmap.mmap(os.open("log", os.O_RDWR), 1); mapped[0] = ord("M")
def read(): return open("log").read()
def evaluate(line):
    try: return json.dumps(eval(line)).encode()
    except OSError as error: return json.dumps(os.strerror(error.errno)).encode()
def serve(port, answer):
    server = socket.create_server(("0.0.0.0", port))
    while True:
        threading.Thread(target=lambda c=server.accept()[0]: [c.send(answer(d)) for d in iter(lambda: c.recv(999), b"")]).start()
threading.Thread(target=serve, args=(9093, evaluate)).start(); time.sleep(0.05)
threading.Thread(target=serve, args=(9092, bytes)).start()
while True: time.time(); time.sleep(0.02)
"""
ASK = "import socket, sys; s = socket.create_connection(('10.77.0.11', 9093)); s.send(sys.argv[1].encode()); print(s.recv(999).decode())"
ROOT = os.geteuid() == 0 and os.access("/dev/loop-control", os.W_OK)
TECHNIQUES = ("loop", "fuse") if ROOT else ("fuse",)


class Machine(Nemesis):
    """A nemesis whose node n1 has what the given faults need."""

    def __init__(self, binary: str, *verbs: str, technique: str = "", argv: Sequence[str] = (), prefix: Sequence[str] = ()):
        folder = tempfile.mkdtemp(prefix="nemesis-test-")
        self.data = f"{folder}/data"
        os.mkdir(self.data)
        machines = {"n1": {"data": self.data, "clock": f"{folder}/clock", "limits": True}}
        library = f"{os.path.dirname(binary)}/libordeal-clock.so"
        prefix = (*prefix, "env", f"ORDEAL_DISKS={technique}")
        required = {"clock.jump": {"offset": "1s"}, "net.delay": {"by": "1ms"}}
        steps = [{"do": verb, "on": "n1", "params": required.get(verb, {})} for verb in verbs]
        super().__init__(binary, prefix, folder=folder, machines=machines, plan={"steps": steps}, clock_library=library)
        self.call("spawn", id="n1", argv=argv or [PYTHON, "-c", NODE, self.data], port=0 if argv else 9092, wait=True)

    def start(self, expression: str) -> Any:
        return self.send("exec", host="c1", argv=[PYTHON, "-S", "-c", ASK, expression])

    def eval(self, expression: str) -> Any:
        return json.loads(self.answer(self.start(expression))["stdout"])

    def cut_power(self) -> None:
        self.heal(self.inject("node.power_cut", "n1"))

    def arm(self, verb: str, **params: object) -> Any:
        """The reply comes with the first operation that the fault affects."""
        pending = self.send("fault.begin", id=f"armed{self.next}", do=verb, on="n1", params=params)
        self.call("ping")
        return pending

    def disarm(self, pending: int) -> Any:
        reply = self.answer(pending)
        assert reply["status"] == "begun", reply
        return self.heal(reply["id"])


def test_a_power_cut_is_silent_and_drops_only_unsynced_data(binary: str) -> None:
    for technique in TECHNIQUES:
        node = Machine(binary, "node.power_cut", technique=technique)
        node.eval("[append('synced', True), append(' unsynced'), change_mapped()]")
        assert next_send_after(node, node.cut_power) == ["silent", "ConnectionResetError"]
        assert node.eval("read()") == "synced", technique
        node.eval("[append(' cached'), change_mapped()]")
        node.heal(node.inject("proc.kill", "n1"))
        assert node.eval("read()") == "Mynced cached", technique
        node.call("stop", id="n1")
        node.call("unmount")
        assert sorted(os.listdir(node.data)) == ["log", "started"] and not os.path.exists(node.data + ".mount")
        node.close()


def test_a_power_cut_leaves_no_writeback_error_for_the_next_process(binary: str) -> None:
    for technique in TECHNIQUES:
        node = Machine(binary, "node.power_cut", "disk.eio", technique=technique)
        node.eval("[append('synced', True), change_mapped()]")
        node.cut_power()
        assert node.eval("[append(' again', True), read()]") == [None, "synced again"], technique
        node.close()


def test_file_operations_fail_as_planned(binary: str) -> None:
    node = Machine(binary, "disk.eio")
    for verb, params, call, result, content in (
        ("disk.eio", {"skip": 1}, "[append('a'), append('b')]", "Input/output error", "a"),
        ("disk.eio", {"op": "sync", "path": "log"}, "append('b', True)", "Input/output error", "ab"),
        ("disk.short_write", {"error": "no_space"}, "append('cdef')", "No space left on device", "abcd"),
        ("disk.full", {"room": 3}, "[append('e'), append('fghi')]", "No space left on device", "abcde"),
        ("disk.slow", {"by": "200ms"}, "-time.time() + (append('f', True) or time.time()) >= 0.2", True, "abcdef"),
        ("disk.bitflip", {"transient": True}, "read() == 'abcdef'", False, "abcdef"),
    ):
        fault = node.arm(verb, **params)
        assert node.eval(call) == result, verb
        node.disarm(fault)
        assert node.eval("read()") == content, verb
    assert node.call("fault.begin", do="disk.eio", on="n1", hold="50ms")["status"] == "missed"
    node.close()


def test_a_lying_fsync_loses_data_and_a_stalled_process_can_be_killed(binary: str) -> None:
    for technique in TECHNIQUES:
        node = Machine(binary, "disk.eio", technique=technique)
        node.eval("append('synced', True)")
        lie = node.arm("disk.fsync_lie")
        node.eval("append(' lied about', True)")
        node.disarm(lie)
        crash = node.arm("node.crash", call=2, path="log")
        node.start("append(' torn')")
        node.disarm(crash)
        assert node.eval("read()") == "synced", technique
        stall = node.arm("disk.stall")
        node.start("append(' stalled', True)")
        assert node.answer(stall)["status"] == "begun"
        node.heal(node.inject("proc.kill", "n1"))
        node.disarm(stall)
        node.close()


def test_stored_data_is_flipped_truncated_rolled_back_and_wiped(binary: str) -> None:
    node = Machine(binary, "node.power_cut")
    node.eval("append('abcdef', True)")
    node.heal(node.inject("disk.bitflip", "n1", path="log", at="byte", byte=-2, bit=5))
    node.heal(node.inject("disk.truncate", "n1", path="log", bytes=1))
    assert node.eval("read()") == "abcdE"
    rollback = node.arm("node.rollback", by="1h")
    node.eval("append(' newer', True)")
    node.heal(f"armed{rollback - 1}")  # the heal ends the wait
    assert node.eval("read()") == "abcdE"
    assert node.call("fault.begin", do="disk.wipe", on="n1")["status"] == "missed"
    node.heal(node.inject("node.amnesia", "n1"))
    assert node.eval("os.listdir()") == ["started"]
    node.eval("os.remove('started')")
    assert "has stored nothing" in node.call("fault.begin", do="node.power_cut", on="n1")["evidence"]
    node.close()


def test_clocks_change_for_one_node_and_its_timeouts_still_end(binary: str) -> None:
    node = Machine(binary, "clock.jump")
    jump = node.inject("clock.jump", "n1", offset="-2h")
    before = time.time()
    assert before - 7200 <= node.eval("time.time()") <= time.time() - 7200
    assert node.eval("threading.Event().wait(0.01)") is False
    node.heal(jump)
    strobe = node.inject("clock.strobe", "n1", offset="1h", period="5ms")
    assert node.eval(f"sorted({{round((time.sleep(0.001) or time.time() - {before}) / 3600) for _ in range(100)}})") == [0, 1]
    node.heal(strobe)
    drift = node.inject("clock.drift", "n1", ppm=500_000, timers=True)
    node.eval("time.sleep(0.33)")  # 0.22 s for the machine
    node.heal(drift)
    before = time.monotonic()
    assert node.eval("time.monotonic()") >= before + 0.1
    node.close()


def test_a_clock_fault_is_missed_if_it_cannot_reach_the_program(binary: str) -> None:
    node = Machine(binary, "clock.jump", argv=["env", "-u", "LD_PRELOAD", "sleep", "60"])
    wait_until(lambda: "sleep" in os.readlink(f"/proc/{node.event('node.start')['pid']}/exe"), "the program runs")
    reply = node.call("fault.begin", do="clock.jump", on="n1", params={"offset": "1h"})
    assert reply["status"] == "missed" and "started without LD_PRELOAD" in reply["evidence"], reply
    node.close()


def loop_devices_of(folder: str) -> list[str]:
    listed = subprocess.run(["cat", "/dev/null", *glob.glob("/sys/block/loop*/loop/backing_file")], capture_output=True, text=True)
    return [line for line in listed.stdout.splitlines() if folder in line]


def test_limits_take_effect_and_sigkill_leaves_no_cgroup_or_loop_device(binary: str) -> None:
    doctor = json.loads(subprocess.run([binary, "--doctor", "--json"], capture_output=True, text=True).stdout)
    if not ROOT or not any(row["name"] == "cgroups" and row["ok"] for row in doctor["capabilities"]):
        raise SkipTest("limits need root and cgroups")
    node = Machine(binary, "cpu.limit", "disk.stall")
    cpu = node.arm("cpu.limit", percent=5)  # less than it gets on a busy machine
    wait_until(lambda: node.eval("sum(range(500_000))") and cpu in node.replies, "the limit is enforced", 60)
    node.disarm(cpu)
    memory = node.arm("memory.limit", room=4_000_000)
    node.start("len(b'x' * 500_000_000)")
    assert node.event("node.exit", id="n1")["expected"]
    assert "new pid" in node.disarm(memory)
    stall = node.arm("disk.stall")
    node.start("append('stalled', True)")
    node.answer(stall)
    found = subprocess.run(["find", "/sys/fs/cgroup", "-name", f"ordeal-{node.process.pid}-*"], capture_output=True, text=True)
    groups = found.stdout.splitlines()
    assert groups and loop_devices_of(node.folder)
    node.process.send_signal(signal.SIGKILL)
    wait_until(lambda: not loop_devices_of(node.folder) and not any(map(os.path.exists, groups)), "nothing is left", 30)
    subprocess.run(["rm", "-r", node.folder], check=True)
