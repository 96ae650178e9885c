"""Drives one ordeal-nemesis over its pipes, with small echo servers as nodes; what all of these tests share."""

import glob
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import time

PYTHON = "/usr/bin/python3" if os.path.exists("/usr/bin/python3") else sys.executable
ECHO = r"""
import os, signal, socket, sys, threading, time
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
if "die" in sys.argv: sys.exit(7)
def serve(s):
    while True:
        c, _ = s.accept()
        threading.Thread(target=lambda c=c: [c.send(d) for d in iter(lambda: c.recv(99), b"")], daemon=True).start()
def start():
    if "slow" in sys.argv: time.sleep(1)
    while "--unless" in sys.argv and os.path.exists(sys.argv[-1]): time.sleep(0.01)
    for p in (9093, 9094, 9092): threading.Thread(target=serve, args=(socket.create_server(("0.0.0.0", p), backlog=50),), daemon=True).start()
threading.Thread(target=start, daemon=True).start()
# No handler: Python would not run one for a signal that comes just before a call that blocks.
while signal.sigwait({signal.SIGTERM}) and "stubborn" in sys.argv: pass
os._exit(143 if "jvm" in sys.argv else 0)
"""
CONNECT = r"""
import socket, sys
try:
    s = socket.create_connection((sys.argv[1], int(sys.argv[2])), timeout=float(sys.argv[3]))
    s.send(b"hi"); print("ok" if s.recv(9) == b"hi" else "bad")
except OSError as e: print("no", e)
"""
HOLD = r"""
import socket, sys
s = socket.create_connection((sys.argv[1], 9092)); s.send(b"hi"); s.recv(9); print("held", flush=True)
open(sys.argv[2], "w").close()
try: print("end", s.recv(9))
except OSError as e: print("reset", type(e).__name__)
"""


class Nemesis:
    def __init__(self, binary, prefix=(), nodes=3, clients=2, setup=True, folder=None, options=(), **more):
        self.folder = folder or tempfile.mkdtemp(prefix="nemesis-test-")
        os.chmod(self.folder, 0o777)
        self.process = subprocess.Popen([*prefix, binary, *options], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.events, self.replies, self.next = [], {}, 0
        self.changed = threading.Condition()
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()
        self.faults = os.path.join(self.folder, "faults.jsonl")
        if setup:
            self.setup = self.call("setup", faults=self.faults, **more,
                                   nodes=[{"id": f"n{i}", "ip": f"10.77.0.{10 + i}"} for i in range(1, nodes + 1)],
                                   clients=[{"id": f"c{j}", "ip": f"10.77.0.{100 + j}"} for j in range(1, clients + 1)])

    def _read(self):
        for line in self.process.stdout:
            value = json.loads(line)
            with self.changed:
                if "re" in value:
                    self.replies[value["re"]] = value
                else:
                    self.events.append(value)
                self.changed.notify_all()
        with self.changed:
            self.replies[None] = {"ok": False, "error": "the nemesis has ended"}
            self.changed.notify_all()

    def send(self, cmd, **fields):
        self.next += 1
        self.process.stdin.write(json.dumps({"cmd": cmd, "re": self.next, **fields}) + "\n")
        self.process.stdin.flush()
        return self.next

    def answer(self, re, timeout=15):
        with self.changed:
            assert self.changed.wait_for(lambda: re in self.replies or None in self.replies, timeout), f"no reply {re}"
            return self.replies.get(re) or self.replies[None]

    def call(self, cmd, **fields):
        reply = self.answer(self.send(cmd, **fields))
        assert reply["ok"], f"{cmd} {fields}: {reply}"
        return reply

    def refused(self, cmd, **fields):
        reply = self.answer(self.send(cmd, **fields))
        assert not reply["ok"], f"{cmd} {fields} was not refused: {reply}"
        return reply["error"]

    def event(self, name, timeout=10, **fields):
        found = []

        def match():
            found[:] = [e for e in self.events if e.get("event") == name and all(e.get(k) == v for k, v in fields.items())]
            return bool(found)
        with self.changed:
            assert self.changed.wait_for(match, timeout), f"no event {name} {fields} in {self.events[-8:]}"
        return found[0]

    def node(self, number, *arguments, wait=True, **more):
        log = os.path.join(self.folder, f"n{number}.log")
        call = self.call if wait else self.send
        return call("spawn", id=f"n{number}", argv=[PYTHON, "-c", ECHO, *arguments], stdout=log, wait=wait, **more)

    def inject(self, verb, on, **params):
        reply = self.call("fault.begin", do=verb, on=on, params=params)
        assert reply["status"] == "begun", reply
        return reply["id"]

    def heal(self, fault):
        reply = self.call("fault.heal", id=fault)
        assert reply["verified"], reply
        return reply["evidence"]

    def reaches(self, host, ip, port=9092, timeout=0.4):
        reply = self.call("exec", host=host, argv=[PYTHON, "-S", "-c", CONNECT, ip, str(port), str(timeout)])
        assert reply["code"] == 0, reply
        return reply["stdout"].startswith("ok")

    def cut(self, listener="any"):
        reply = self.call("matrix")
        assert reply["as_expected"], reply["evidence"]
        rows, hosts = reply["listeners"][listener], reply["hosts"]
        return {(a, b) for a, row in zip(hosts, rows) for b, open_ in zip(hosts, row) if not open_}

    def close(self):
        if self.process.poll() is None:
            self.call("shutdown")
        self.process.stdin.close()
        assert self.process.wait(10) == 0
        self.reader.join(5)
        shutil.rmtree(self.folder, ignore_errors=True)


def both(*pairs):
    return {(a, b) for a, b in pairs} | {(b, a) for a, b in pairs}


def alive(pid):
    """A zombie is dead: it only waits for the machine's init to notice, which can take seconds."""
    try:
        with open(f"/proc/{pid}/stat") as stat:
            return stat.read().rpartition(")")[2].split()[0] not in "ZX"
    except OSError:
        return False


def network_namespaces():
    found = set()
    for path in glob.glob("/proc/[0-9]*/ns/net"):
        try:
            found.add(os.readlink(path))
        except OSError:
            pass
    return found


def wait_until(predicate, what, timeout=5):
    end = time.monotonic() + timeout
    while not predicate():
        assert time.monotonic() < end, f"not in time: {what}"
        time.sleep(0.01)
