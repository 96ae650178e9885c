"""Talks to ordeal-nemesis over its stdin and stdout (docs/internals/nemesis.md).

The nemesis is the parent of every broker and client and owns the network; this side only asks. It runs in a session of
its own, so that Ctrl-C in the terminal reaches us first; when we die, however we die, the end of its input makes it
heal, reap and leave.
"""

import collections
import functools
import itertools
import json
import os
import subprocess
import threading
import time
from pathlib import Path

from ordeal import paths
from ordeal.errors import OrdealError

STDERR_SHOWN = 30  # lines
SHUTDOWN_S = 20


class Refused(Exception):
    """The nemesis answered a command with an error."""


def exit_words(event: dict) -> str:
    """How a process ended, of its exit event or of the reply to `stop` or `wait`."""
    return f"signal {event['signal']}" if event.get("signal") else f"code {event.get('code')}"


def machine_report() -> dict:
    """Returns what `ordeal-nemesis --doctor` finds by building a network and injecting faults into it."""
    argv = [paths.binary("ordeal-nemesis"), "--doctor", "--json"]
    try:
        done = subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, text=True, errors="replace", timeout=60)
        return json.loads(done.stdout)
    except (OSError, subprocess.TimeoutExpired) as error:
        raise OrdealError(f"ordeal-nemesis --doctor failed: {error}") from error
    except ValueError as error:
        raise OrdealError(f"ordeal-nemesis --doctor printed no report (code {done.returncode}): {' '.join(done.stderr.split())}") from error


def capabilities() -> set[str]:
    """Returns the names of what works on this machine."""
    return {row["name"] for row in machine_report().get("capabilities", ()) if row["ok"]}


@functools.cache
def has_namespaces() -> bool:
    """A nemesis without input exits at once, and fails if it cannot enter its namespaces."""
    return subprocess.run([paths.binary("ordeal-nemesis")], stdin=subprocess.DEVNULL, capture_output=True).returncode == 0


class Pending:
    """A command that was sent; its reply may come later than others."""

    def __init__(self, owner: "Nemesis", number: int, cmd: str):
        self._owner, self._number, self.cmd = owner, number, cmd

    def done(self) -> bool:
        return self._number in self._owner.replies or not self._owner.alive()

    def wait(self, timeout: float) -> dict:
        with self._owner.changed:
            self._owner.changed.wait_for(self.done, timeout)
            reply = self._owner.replies.pop(self._number, None)
        if reply is None:
            if not self._owner.alive():
                raise self._owner.died()
            raise OrdealError(f"the nemesis did not respond to '{self.cmd}' within {timeout:.0f} s")
        if not reply.get("ok"):
            raise Refused(str(reply.get("error", "no reason given")))
        return reply


class Nemesis:
    def __init__(self, program: Path, log: Path, environment: dict | None = None, on_loopback: bool = False):
        """Every process that the nemesis starts inherits `environment`."""
        self._log = log
        self._stderr = open(log, "ab")
        self._child = subprocess.Popen([str(program), *["--loopback"] * on_loopback], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._stderr,
                                       start_new_session=True, env=os.environ | (environment or {}))
        self.replies: dict[int, dict] = {}
        self.changed = threading.Condition()
        self._events = collections.deque()
        self.on_event = lambda event: None  # is called on the reading thread, so it must not block
        self._numbers = itertools.count(1)
        self._ended = False
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    @property
    def pid(self) -> int:
        return self._child.pid

    def alive(self) -> bool:
        return not self._ended

    def send(self, cmd: str, **fields) -> Pending:
        number = next(self._numbers)  # several threads send commands
        self._write({"cmd": cmd, "re": number, **fields})
        return Pending(self, number, cmd)

    def call(self, cmd: str, timeout: float = 30, **fields) -> dict:
        return self.send(cmd, **fields).wait(timeout)

    def tell(self, cmd: str, **fields) -> None:
        """A command whose reply nobody needs."""
        self._write({"cmd": cmd, **fields})

    def events(self) -> list[dict]:
        rows = []
        while self._events:
            rows.append(self._events.popleft())
        return rows

    def close(self) -> None:
        """Ends it whatever state it is in: asks, then closes its input, then kills; its children die with it."""
        try:
            self.tell("shutdown")
        except OrdealError:
            pass  # already gone, which is what we want
        try:
            self._child.stdin.close()
        except OSError:
            pass
        try:
            self._child.wait(SHUTDOWN_S)
        except subprocess.TimeoutExpired:
            self._child.kill()
            self._child.wait()
        self._reader.join(5)
        self._stderr.close()

    def died(self) -> OrdealError:
        try:
            code = self._child.wait(2)
        except subprocess.TimeoutExpired:
            code = None
        self._reader.join(2)
        if refusal := next((row.get("error") for row in tuple(self._events) if row.get("event") == "error" and "t" not in row), None):
            return OrdealError(f"a trial needs network namespaces, and {refusal}")
        lines = self._log.read_text(errors="replace").splitlines()[-STDERR_SHOWN:] if self._log.exists() else []
        return OrdealError(f"the nemesis exited unexpectedly (code {code})", "./ordeal doctor", detail="\n".join(lines))

    def _write(self, message: dict) -> None:
        try:
            self._child.stdin.write((json.dumps(message) + "\n").encode())
            self._child.stdin.flush()
        except (BrokenPipeError, ValueError) as error:
            time.sleep(0.2)  # so that its last words are in the log
            raise self.died() from error

    def _read(self) -> None:
        for line in self._child.stdout:
            try:
                row = json.loads(line)
            except ValueError:
                continue
            with self.changed:
                if "re" in row:
                    self.replies[row["re"]] = row
                else:
                    self._events.append(row)
                self.changed.notify_all()
            self.on_event(row)
        with self.changed:
            self._ended = True
            self.changed.notify_all()
