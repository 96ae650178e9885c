"""Starts an agent (agent/) through a shell, sends it commands, and renews its lease."""

import contextlib
import itertools
import json
import shlex
import subprocess
import tempfile
import threading
from collections.abc import Sequence
from concurrent.futures import Future
from pathlib import Path
from typing import Any

from ordeal.errors import OrdealError

MODULES = ("network", "mounts", "nodes", "startup", "pods", "dns", "relay", "impairer", "firewall", "server")  # in the order of imports
START_S, COMMAND_S, RENEW_S, END_S = 30, 60, 1, 330
# A shell may read ahead, so the sources are sent only after Python has reported that it runs. Nothing is written to the host's disk.
LOADER = """
import json, sys, types
if sys.version_info < (3, 9):
    sys.exit("the agent needs Python 3.9 or later")
print('{"re": -1}', flush=True)
sys.modules["agent"] = types.ModuleType("agent")
for name, source in json.loads(sys.stdin.buffer.readline()):
    module = sys.modules["agent." + name] = types.ModuleType("agent." + name)
    module.__package__ = "agent"
    exec(compile(source, name, "exec"), vars(module))
module.serve()
"""


class AgentLink:
    def __init__(self, name: str, shell: Sequence[str], python: str, start_s: float = START_S):
        """`shell` is a command line that runs `sh` where the agent is needed, and `python` is a shell command."""
        self.name = name
        self._numbers = itertools.count(1)
        loaded, ready = Future[Any](), Future[Any]()
        self._waiting = {-1: loaded, 0: ready}
        self._ended = threading.Event()
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115 (close() closes it)
        try:
            # In a session of its own, the agent survives whatever ends the harness.
            self._child = subprocess.Popen(
                shell, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self._errors, start_new_session=True
            )
        except OSError as error:
            raise OrdealError(f"{name}: {shell[0]} cannot be run: {error.strerror}") from error
        threading.Thread(target=self._read, daemon=True).start()
        try:
            self._write(f"exec {python} -c {shlex.quote(LOADER)}")
            self._result(loaded, start_s)
            self._write(json.dumps([(module, (Path(__file__).with_name("agent") / f"{module}.py").read_text()) for module in MODULES]))
            self._result(ready, START_S)
        except BaseException:
            self._child.kill()
            raise
        threading.Thread(target=self._renew, daemon=True).start()

    def call(self, command: str, limit_s: float = COMMAND_S, /, **arguments: object) -> Any:
        number, response = next(self._numbers), Future[Any]()
        self._waiting[number] = response
        self._write(json.dumps({"re": number, "cmd": command, "arguments": arguments}))
        return self._result(response, limit_s)

    def end(self) -> None:
        """Makes the agent heal its faults and exit."""
        assert self._child.stdin
        with contextlib.suppress(OSError):
            self._child.stdin.close()

    def close(self) -> str:
        """Ends the agent and waits for it. Returns why its node may not be restored, or an empty string."""
        self.end()
        try:
            code = self._child.wait(END_S)
        except subprocess.TimeoutExpired:
            self._child.kill()
            code = self._child.wait()
        with self._errors:
            return self._last_error() if code else ""

    def _write(self, line: str) -> None:
        assert self._child.stdin
        with contextlib.suppress(OSError, ValueError):  # _result() reports that the agent has exited
            self._child.stdin.write(line.encode() + b"\n")
            self._child.stdin.flush()

    def _result(self, response: Future[Any], limit_s: float) -> Any:
        try:
            found = response.result(0 if self._ended.is_set() else limit_s)
        except TimeoutError as error:
            if not self._ended.is_set():
                raise OrdealError(f"{self.name}: the agent did not respond within {limit_s:g} s") from error
            found = None
        if found is None:
            raise OrdealError(self._last_error())
        if "error" in found:
            raise OrdealError(f"{self.name}: {found['error']}")
        return found.get("result")

    def _last_error(self) -> str:
        lines = []
        if not self._errors.closed:
            self._errors.seek(0)
            lines = self._errors.read().decode(errors="replace").strip().splitlines()
        return f"{self.name}: {lines[-1].strip() if lines else 'the connection to the agent has ended'}"

    def _read(self) -> None:
        assert self._child.stdout
        for line in self._child.stdout:
            with contextlib.suppress(ValueError, LookupError, TypeError):  # a login script may print anything
                response = json.loads(line)
                self._waiting.pop(response["re"]).set_result(response)
        self._child.wait()
        self._ended.set()
        for waiting in list(self._waiting.values()):
            waiting.set_result(None)

    def _renew(self) -> None:
        while not self._ended.wait(RENEW_S):
            self._write(json.dumps({"re": None, "cmd": "ping", "arguments": {}}))
