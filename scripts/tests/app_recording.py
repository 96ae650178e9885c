"""Builds the logs of an application's trial batch by batch, in the format of the transcript, and checks them."""

import base64
import struct
from dataclasses import replace

from ordeal.app import inputs
from ordeal.app.checking.assessment import Assessment
from ordeal.app.checking.copy_checks import CheckedCopy
from ordeal.app.checking.disruptions import Disruptions
from ordeal.app.declared.declaration import App, Destination
from ordeal.app.logs import OFFSETS, TRANSACTIONS, Logs
from ordeal.app.running.collector import Collector

ID = inputs.make_id
DECLARED = Destination(match="value", expect="1")


def text(value):
    return struct.pack(">h", len(value)) + value.encode()


class Recording:
    """Each topic has one partition, and consecutive batches are 100 ms apart."""

    def __init__(self, count=0, **declared):
        self.app = App(**{"group": "g", "outputs": [replace(DECLARED)], "settle_s": 1} | declared)
        self.logs, self.ends, self.now, self.rows = Logs(input_topics=[source.topic for source in self.app.inputs]), {}, 1000, []
        self.lines, self.touched, self.faults = [], {}, []
        self.collector = Collector(self.app, {"10.0.0.1": 1, "10.0.0.2": 2}, lambda _: self.rows)
        self.commit(0)
        for serial in range(count):
            self.input(serial)

    def batch(self, topic, key, value, headers=(), producer=-1, transactional=False, partition=0):
        def coded(data):
            return data and base64.b64encode(data).decode()

        offset = self.ends[topic, partition] = self.ends.get((topic, partition), -1) + 1
        self.now += 100
        record = {"offset": offset, "key": coded(key), "value": coded(value), "headers": [(k, coded(v)) for k, v in headers]}
        batch = {"time_ms": self.now, "append_time": True, "producer": producer, "epoch": 0, "transactional": transactional, "count": 1}
        self.add({"topic": topic, "partition": partition, "offset": offset, "records": [record]} | batch)
        if transactional:
            self.touched.setdefault(producer, set()).add((topic, partition))

    def add(self, line):
        self.lines.append(line)
        self.logs.add(line)

    def input(self, serial, topic="app-in", aborted=False, key=b"k"):
        self.batch(topic, key, b"v", [(inputs.HEADER, b"%d" % ID(serial, aborted))], 99, aborted)
        if aborted:
            self.end(99, "abort")

    def output(self, *serials, topic="app-out", aborted_input=False, **how):
        for serial in serials:
            self.batch(topic, None, b'{"order": %d}' % ID(serial, aborted_input), **how)

    def commit(self, offset, topic="app-in", of=0, group="g", **how):
        self.batch(OFFSETS, b"\0\1" + text(group) + text(topic) + struct.pack(">i", of), struct.pack(">hq", 3, offset), **how)

    def state(self, producer, state, partitions=()):
        """Appends a TransactionLogValue of version 0."""
        named = b"".join(text(topic) + struct.pack(">ii", 1, partition) for topic, partition in partitions)
        value = struct.pack(">hqhibi", 0, producer, 0, 10_000, state, len(partitions)) + named + bytes(16)
        self.batch(TRANSACTIONS, b"\0\0" + text(f"id-{producer}"), value)

    def end(self, producer, marker="commit", unmarked=()):
        """Ends a transaction as its coordinator does. The topics in `unmarked` get no marker."""
        partitions = sorted(self.touched.pop(producer))
        self.state(producer, 2 if marker == "commit" else 3, partitions)
        for topic, partition in partitions:
            if topic not in unmarked:
                self.mark(producer, topic, partition, marker)
        self.state(producer, 4 if marker == "commit" else 5)

    def mark(self, producer, topic, partition=0, marker="commit"):
        """The marker does not use up its offset, so that tests can count records."""
        place = {"topic": topic, "partition": partition, "offset": self.ends.get((topic, partition), -1) + 1, "count": 1}
        self.add(place | {"producer": producer, "marker": marker, "time_ms": self.now})

    def assign(self, instance, session_ms=6000):
        """Appends a GroupMetadataValue of version 0 that assigns app-in/0 to this instance."""
        assignment = struct.pack(">hi", 0, 1) + text("app-in") + struct.pack(">ii", 1, 0)
        member = text("m") + text("c") + text(f"/10.0.0.{instance}") + struct.pack(">iii", session_ms, 0, len(assignment)) + assignment
        self.batch(OFFSETS, b"\0\2" + text("g"), b"\0\0" + text("consumer") + bytes(4) + text("range") + text("m") + b"\0\0\0\1" + member)

    def fault(self, kind, host, lasting_ms, evidence=""):
        """Records a verified fault that begins now."""
        begin_ns, heal_ns = self.now * 10**6 + 1, (self.now + lasting_ms) * 10**6
        self.faults.append(
            {"id": kind, "kind": kind, "targets": host, "verified": True, "begin_ns": begin_ns, "heal_ns": heal_ns, "evidence": evidence}
        )

    def transaction(self, serials, offset, marker="commit", producer=1):
        self.output(*serials, producer=producer, transactional=True)
        self.commit(offset, producer=producer, transactional=True)
        self.end(producer, marker)

    def evidence(self):
        return self.collector.collect(self.logs, self.collector.records(self.logs))

    def checked(self, promise="", faults=(), name="", **more):
        final = self.collector.collect_final(self.logs, self.collector.records(self.logs), [])
        evidence = replace(final, promise=promise, settle_s=1, **{"aborted": False} | more)
        return CheckedCopy(evidence, Disruptions({"t0_ns": 0, "t1_ns": 10**12, "faults": [*self.faults, *faults]}, []), name)

    def assess(self, promise="", faults=(), wants_faults=False, **more):
        return Assessment([self.checked(promise, faults, **more)], wants_faults)


def violated(assessment):
    return {result.of.name: result.inputs for result in assessment.violated}


def explanation(assessment):
    return " ".join(assessment.episodes(assessment.violated[0])[0]["story"])
