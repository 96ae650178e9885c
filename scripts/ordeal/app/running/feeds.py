"""Gives inputs to an application that is a producer, and records which of them it has acknowledged."""

import subprocess
import threading
import time
from pathlib import Path
from typing import NamedTuple

from ordeal.app import inputs
from ordeal.app.declared.declaration import maker, parse_feed
from ordeal.app.running import http_requests, log_errors
from ordeal.app.running.instances import Instances
from ordeal.app.running.pipes import Pipes
from ordeal.errors import usage

BATCH_S, TIMEOUT_S, HTTP_TIMEOUT_S = 0.1, 30, 2


class Sent(NamedTuple):
    id: int
    key: bytes | None
    time_ms: int
    acknowledged: bool


class Rejected(Exception):
    """The input may or may not have been accepted."""


class Feeder:
    """An input is sent once. After an error, it may have an output, but does not need one."""

    def __init__(self, instances: Instances, sent: list[Sent], dial: http_requests.Dial):
        """`dial` connects within the trial's network."""
        self.app, self._instances, self._sent, self._dial = instances.app, instances, sent, dial
        self._kind, self._argument = parse_feed(self.app.inputs[0].feed)
        self._make = maker(self.app.inputs[0], self.app)
        paths = [instances.pipes(n) for n in instances.numbers]
        self._pipes = Pipes(paths, instances.outputs, self.app.has_narrow_ids) if self._kind == "stdin" else None
        self.last_rejection = "it has not printed the id of any input" if self._pipes else ""
        self._error: Exception | None = None
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def check(self) -> None:
        if self._error:
            raise self._error
        for number in self._pipes.printed() if self._pipes else ():
            if (at := inputs.serial_of(number)) < len(self._sent):
                self._sent[at] = self._sent[at]._replace(acknowledged=True)

    def close(self) -> None:
        self.stop()
        if self._pipes:
            self._pipes.close()

    def stop(self) -> None:
        self._stopped.set()
        self._thread.join()

    def _run(self) -> None:
        """If the application is slow to accept inputs, the rate drops."""
        size = 1 if self._kind in ("http", "stdin") else max(1, round(self.app.rate * BATCH_S))
        due = time.monotonic()
        try:
            while not self._stopped.wait(max(0.0, due - time.monotonic())):
                due = max(due, time.monotonic() - BATCH_S) + size / self.app.rate
                self._send_batch([inputs.make_id(len(self._sent) + n) for n in range(size)])
        except Exception as error:  # check() raises it on the trial's thread
            self._error = error

    def _send_batch(self, ids: list[int]) -> None:
        made, time_ms = [self._make(self.app.fields_of(number)) for number in ids], time.time_ns() // 10**6
        if self._pipes:
            if instance := self._pipes.idle(self.app.instances):
                self._sent.append(Sent(ids[0], made[0][0], time_ms, False))  # before the instance can acknowledge it
                self._pipes.write(instance, made[0][1])
            return
        send = {"command": self._run_command, "file": self._append, "http": self._post}[self._kind]
        try:
            send(made[0][1] if self._kind == "http" else b"".join(value + b"\n" for _, value, _ in made))
            acknowledged = True
        except Rejected as error:
            acknowledged, self.last_rejection = False, str(error)
        self._sent += [Sent(number, key, time_ms, acknowledged) for number, (key, _, _) in zip(ids, made, strict=True)]

    def _run_command(self, lines: bytes) -> None:
        try:
            done = self._instances.run(self._argument, lines, TIMEOUT_S)
        except subprocess.TimeoutExpired as error:
            raise Rejected(f"the command did not finish within {TIMEOUT_S} s") from error
        if done.returncode != 0:
            quoted = log_errors.first_error(done.stderr) or [log_errors.shown(line) for line in done.stderr.splitlines()[-3:]]
            raise Rejected(f"the command exited with code {done.returncode}: {' | '.join(filter(None, map(str.strip, quoted)))}")

    def _append(self, lines: bytes) -> None:
        path = Path(self.app.folder, inputs.fill(self._argument, self._instances.values(1)))
        try:
            with path.open("ab") as file:
                file.write(lines)
        except OSError as error:
            raise usage(f"the feed cannot append to {path}: {error.strerror}") from error

    def _post(self, body: bytes) -> None:
        address, target = self._instances.url(len(self._sent) % self.app.instances + 1, self._argument)
        if failure := http_requests.failure(self._dial, address, target, range(200, 300), HTTP_TIMEOUT_S, body):
            raise Rejected(failure)
