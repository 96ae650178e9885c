"""Adds faults of requests to the message proxy of a trial, and responds to its questions (docs/internals/nemesis.md)."""

import concurrent.futures
import itertools
import json
import socket
import threading
from collections.abc import Mapping
from typing import Any, NamedTuple

from ordeal.errors import OrdealError
from ordeal.interception.rules import Rule
from ordeal.kafka.codec import Values

PACKET_MAX, RESPONSE_S = 1 << 17, 60


class Requests(NamedTuple):
    total: int
    last_ns: int


class ActiveRule:
    """Its attributes are those of the last refresh() or end(). It is thread-safe."""

    def __init__(self, proxy: Proxy, number: int):
        self._proxy, self._number, self._lock, self._has_ended = proxy, number, threading.Lock(), False
        self.fired = self.first_fired_ns = 0
        self.requests: list[Values] = []
        self.unmatched: list[str] = []  # describes the other requests of its API

    def refresh(self) -> ActiveRule:
        self._report(ends=False)
        return self

    def end(self) -> None:
        """Releases the messages that it holds."""
        self._report(ends=True)

    def _report(self, ends: bool) -> None:
        with self._lock:
            if not self._has_ended and (state := self._proxy.call(report=self._number, end=ends)):
                self.fired, self.first_fired_ns, self.unmatched = state["fired"], state["first_fired_ns"], state["unmatched"]
                self.requests += state["requests"]
            self._has_ended |= ends


class Proxy:
    """It is thread-safe. The callbacks of rules run on its own thread, and must not call it."""

    def __init__(self, control: socket.socket):
        self.topic_names: Mapping[str, str] = {}  # by id
        self._control, self._numbers = control, itertools.count(1)
        self._calls: dict[int, concurrent.futures.Future[dict[str, Any]]] = {}
        self._rules: dict[int, Rule] = {}
        self._failure: concurrent.futures.Future[Any] = concurrent.futures.Future()
        self._is_closed = False
        control.setblocking(True)  # despite socket.setdefaulttimeout()
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def add(self, rule: Rule) -> ActiveRule:
        """Questions name the rule by a number of the caller's, because one can arrive before this method has returned."""
        self._rules[number := next(self._numbers)] = rule
        return ActiveRule(self, self.call(**rule.command, asks=number if rule.on_match else 0).get("id", 0))

    def requests(self, host: str) -> dict[str, Requests]:
        """Returns those of a client since the start of the trial, by API."""
        return {api: Requests(*row) for api, row in self.call(requests=True).get(host, {}).items()}

    def call(self, **command: object) -> dict[str, Any]:
        """Returns when the command is in effect. After close(), the result is empty."""
        reply = self._calls[number := next(self._numbers)] = concurrent.futures.Future()
        self._send(command | {"call": number})
        concurrent.futures.wait([reply, self._failure], RESPONSE_S, concurrent.futures.FIRST_COMPLETED)
        if reply.done() and "error" not in reply.result():
            return reply.result()
        if reply.done():
            raise OrdealError(f"the message proxy has rejected a command: {reply.result()['error']}")
        if self._is_closed:
            return {}
        error = self._failure.exception() if self._failure.done() else None
        raise OrdealError(f"the message proxy has failed: {error or 'it does not respond'}") from error

    def close(self) -> None:
        self._is_closed = True
        with self._control:
            self._control.shutdown(socket.SHUT_RDWR)
            self._reader.join()

    def _send(self, command: Mapping[str, object]) -> None:
        try:
            self._control.send(json.dumps(command).encode(), socket.MSG_NOSIGNAL)
        except OSError as error:
            if not (self._is_closed or isinstance(error, ConnectionError)):  # _read() reports an exit
                raise

    def _read(self) -> None:
        try:
            while True:
                if (event := self._receive())["event"] == "reply":
                    self._calls.pop(event["call"]).set_result(event["result"])
                else:
                    self._send({"answer": self._answer(event)})
        except Exception as error:  # call() raises it in the caller's thread
            self._failure.set_exception(error)

    def _receive(self) -> dict[str, Any]:
        packet, descriptors, _, _ = socket.recv_fds(self._control, PACKET_MAX, 1)
        if not packet:
            raise EOFError("its process has exited")
        for descriptor in descriptors:  # the body was too long for a packet
            with open(descriptor, "rb") as file:
                file.seek(0)
                packet = file.read()
        return dict(json.loads(packet))

    def _answer(self, question: Mapping[str, Any]) -> dict[str, Any]:
        if "topic_id" in question:
            known = {question["topic_id"]} & self.topic_names.keys()
            return {"names": {topic_id: self.topic_names[topic_id] for topic_id in known}}
        rule, response = self._rules[question["fault"]], question["response"]
        assert rule.on_match
        answer: dict[str, Any] = {"mismatch": rule.on_match(question["request"], response) or ""}
        if rule.selects:
            topics = {topic.get("Topic") or topic["TopicId"]: topic["Partitions"] for topic in response["Responses"]}
            answer["partitions"] = [
                (topic, row["PartitionIndex"])
                for topic, rows in topics.items()
                for row in rows
                if rule.selects(self.topic_names.get(topic, topic), row)
            ]
        return answer
