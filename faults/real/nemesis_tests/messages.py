"""Faults on single messages: a small server that answers Kafka frames stands behind the process that carries them."""

import json
import os
import shutil

from nemesis_tests.driver import PYTHON, Nemesis, alive, wait_until

# Answers each request with its correlation id, and writes down what it was asked and from when to when.
SERVER = r"""
import json, socket, struct, sys, threading, time
log = open(sys.argv[1], "a")
def exactly(c, n):
    b = b""
    while len(b) < n:
        d = c.recv(n - len(b))
        if not d: raise EOFError
        b += d
    return b
def talk(c):
    try:
        while True:
            b = exactly(c, struct.unpack(">i", exactly(c, 4))[0])
            key, version, correlation = struct.unpack(">hhi", b[:8])
            print(json.dumps({"key": key, "correlation": correlation, "t": time.monotonic()}), file=log, flush=True)
            c.sendall(struct.pack(">ii", 4, correlation))
    except (EOFError, OSError): pass
def serve(port):
    s = socket.socket(); s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    s.bind((sys.argv[2], port)); s.listen(50)
    while True: threading.Thread(target=talk, args=(s.accept()[0],), daemon=True).start()
for p in (9093, 9094): threading.Thread(target=serve, args=(p,), daemon=True).start()
serve(9092)
"""
# Sends requests (api key, correlation) on one connection, and prints the correlation ids that come back in time.
CLIENT = r"""
import json, socket, struct, sys
s = socket.create_connection((sys.argv[1], 9092)); s.settimeout(float(sys.argv[2])); got = []
for key, correlation in json.loads(sys.argv[3]): s.sendall(struct.pack(">ihhi", 8, key, 4, correlation))
try:
    while len(got) < len(json.loads(sys.argv[3])) and (d := s.recv(8)): got.append(struct.unpack(">ii", d)[1])
except OSError as e: got.append(type(e).__name__)
print(json.dumps(got))
"""
END_TXN, PRODUCE = 26, 0


def plan(**params):
    return {"steps": [{"id": "m", "when": "0s", "do": "net.message", "params": params, "hold": "10s"}]}


class Room:
    def __init__(self, binary, given=None):
        self.n = Nemesis(binary, setup=False)
        hosts = {"nodes": [{"id": "n1", "ip": "10.77.0.11"}], "clients": [{"id": "c1", "ip": "10.77.0.101"}]}
        self.n.call("setup", faults=self.n.faults, plan=given or plan(api="EndTxn", action="drop"), controllers="kafka", **hosts)
        self.log = os.path.join(self.n.folder, "asked")
        self.n.call("spawn", id="n1", argv=[PYTHON, "-c", SERVER, self.log, "10.77.0.11"], wait=True)

    def ask(self, *requests, patience=1.0):
        reply = self.n.call("exec", host="c1", argv=[PYTHON, "-S", "-c", CLIENT, "10.77.0.11", str(patience), json.dumps(requests)])
        assert reply["code"] == 0, reply
        return json.loads(reply["stdout"])

    def asked(self):
        with open(self.log) as lines:
            return [json.loads(line) for line in lines]

    def arm(self, **params):
        """The fault begins with its first message, so nobody waits for the reply here."""
        re = self.n.send("fault.begin", id="m", do="net.message", on={"from": "c1", "to": "n1"} if not params.get("reply") else {"from": "n1", "to": "c1"}, params=params)
        self.n.event("fault.invoke", id="m")
        return re


def test_a_delayed_request_arrives_after_its_client_has_gone(binary):
    room = Room(binary)
    assert room.ask([PRODUCE, 1], [END_TXN, 2]) == [1, 2]
    begun = room.arm(api="EndTxn", action="delay", by="1500ms")
    assert room.ask([PRODUCE, 3], [END_TXN, 4], patience=0.3) == [3, "TimeoutError"]
    told = room.n.answer(begun)
    assert told["verified"] and told["evidence"] == "EndTxn v4 c1 -> n1 delayed by 1500ms", told
    assert room.ask([END_TXN, 5]) == [5]
    healed = room.n.call("fault.heal", id="m")
    assert healed["verified"] and "1 arrived after the client had closed" in healed["evidence"], healed
    wait_until(lambda: len(room.asked()) == 5, "the late request")
    assert [r["correlation"] for r in room.asked()] == [1, 2, 3, 5, 4]
    touched = room.n.event("fault.message.touched", id="m")
    assert (touched["api"], touched["from"], touched["to"]) == ("EndTxn", "c1", "n1"), touched
    room.n.close()


def test_answers_and_requests_are_lost_or_doubled(binary):
    room = Room(binary)
    room.arm(api="EndTxn", action="drop", reply=True)
    assert room.ask([PRODUCE, 1], [END_TXN, 2], [PRODUCE, 3], patience=0.3) == [1, "TimeoutError"]
    assert [r["correlation"] for r in room.asked()] == [1, 2, 3]
    assert room.n.call("fault.heal", id="m")["verified"]
    room.arm(action="duplicate", api="Produce")
    assert room.ask([PRODUCE, 4], [END_TXN, 5]) == [4, 5]
    assert [r["correlation"] for r in room.asked()][3:] == [4, 4, 5]
    assert room.n.call("fault.heal", id="m")["verified"]
    missed = room.arm(api="Fetch", action="drop")
    room.n.call("fault.heal", id="m")
    told = room.n.answer(missed)
    assert told["status"] == "missed" and "no matching message" in told["evidence"], told
    room.n.close()


def test_a_plan_that_touches_messages_needs_their_carrier(binary):
    n = Nemesis(binary, nodes=1, clients=1)
    assert "setup" in n.refused("plan.start", plan=plan(api="EndTxn", action="drop"))
    n.close()
    room = Room(binary)
    [carrier] = [pid for pid in os.listdir("/proc") if pid.isdigit() and told_of(pid) == ("ordeal-messages", room.n.process.pid)]
    room.n.process.kill()
    wait_until(lambda: not alive(int(carrier)), "the carrier's end")
    room.n.process.wait()
    shutil.rmtree(room.n.folder)


def told_of(pid):
    """Name and parent."""
    try:
        with open(f"/proc/{pid}/stat") as stat:
            name, _, rest = stat.read().partition("(")[2].rpartition(")")
            return name, int(rest.split()[1])
    except OSError:
        return "", 0
