"""The processes that faults act on: those of a Docker container, or of a service on this host."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
import tempfile
import time
from abc import ABC, abstractmethod
from collections.abc import Callable
from pathlib import Path
from typing import Any

from . import network

SIGNAL_S, COMMAND_S = 10, 300
CLEAN_CODES = (0, 128 + signal.SIGTERM)
KILLED = "ignored SIGTERM or did not shut down within {:g} s, and was killed"
POLL_S = 0.02  # it only reads local state


class Failure(Exception):
    """Its message is reported to the harness."""


def run(command: list[str] | str, timeout_s: float = COMMAND_S) -> str:
    """A string is run by the shell."""
    name = command if isinstance(command, str) else " ".join(command[:2])
    try:
        done = subprocess.run(command, shell=isinstance(command, str), input="", capture_output=True, text=True, errors="replace",
                              timeout=timeout_s)  # fmt: skip
    except subprocess.TimeoutExpired as error:
        raise Failure(f"`{name}` did not finish within {timeout_s:g} s") from error
    if done.returncode != 0:
        raise Failure(f"`{name}` exited with code {done.returncode}: {done.stderr.strip()[-500:]}")
    return done.stdout


def wait_for(condition: Callable[[], object], timeout_s: float, otherwise: str) -> None:
    deadline = time.monotonic() + timeout_s
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"{otherwise} after {timeout_s:g} s")
        time.sleep(POLL_S)


def exits(pid: int, timeout_s: float) -> bool:
    with contextlib.suppress(Failure):
        wait_for(lambda: not thread_states(pid), timeout_s, "")
    return not thread_states(pid)


class Node(ABC):
    """Each method that changes something returns only when it has observed the change."""

    @abstractmethod
    def pid(self) -> int:
        """Returns the main process, or 0 if the node is not running."""

    @abstractmethod
    def network_pid(self) -> int:
        """Returns a process in the node's network namespace, or 0 if the namespace does not exist now."""

    def sockets(self) -> list[network.Socket]:
        pid = self.network_pid()
        return network.tcp_sockets(pid) if pid else []

    @abstractmethod
    def kill(self) -> None: ...

    @abstractmethod
    def stop(self, timeout_s: float) -> str:
        """Kills the node after the timeout. Returns what was unclean about the shutdown, or an empty string."""

    @abstractmethod
    def start(self) -> None: ...

    @abstractmethod
    def set_paused(self, paused: bool) -> None: ...

    @abstractmethod
    def is_paused(self) -> bool: ...

    def wipe(self) -> None:
        raise Failure("its data cannot be wiped")

    def server_pids(self) -> list[int]:
        """Returns the processes that other hosts can connect to."""
        return _owners({one.inode for one in self.sockets() if one.serves})


class Container(Node):
    """Docker suspends the restart policy of a container that `docker kill` or `docker stop` has ended."""

    def __init__(self, container: str):
        self._id = container
        self._pid = 0
        pid = self.pid()
        if pid and container not in proc_text(pid, "cgroup") + proc_text(pid, "mountinfo") and self._keeps_running(pid):
            raise Failure(f"process {pid} of this machine is not the container's: the engine runs in another machine or PID namespace")

    def _keeps_running(self, pid: int) -> bool:
        """The engine notices an exit with a delay."""
        with contextlib.suppress(Failure):
            wait_for(lambda: self._state()["Pid"] != pid, SIGNAL_S, "")
            return False
        return True

    def _state(self) -> dict[str, Any]:
        return dict(json.loads(run(["docker", "inspect", "--format", "{{json .State}}", self._id])))

    def pid(self) -> int:
        if not thread_states(self._pid):
            self._pid = int(self._state()["Pid"])
        return self._pid

    def network_pid(self) -> int:
        return self.pid()

    def kill(self) -> None:
        try:
            run(["docker", "kill", self._id])
        except Failure:
            if self._state()["Running"]:  # a disk fault may have ended it first
                raise
        wait_for(lambda: not self._state()["Running"], SIGNAL_S, "the container is still running")

    def stop(self, timeout_s: float) -> str:
        run(["docker", "stop", "-t", str(round(timeout_s)), self._id], timeout_s + COMMAND_S)
        if (code := self._state()["ExitCode"]) == 128 + signal.SIGKILL:
            return KILLED.format(timeout_s)
        return "" if code in CLEAN_CODES else f"exited with code {code} after SIGTERM"

    def start(self) -> None:
        run(["docker", "start", self._id])

    def set_paused(self, paused: bool) -> None:
        """On a busy machine, runc gives up before every thread is frozen, and resumes the container."""
        deadline = time.monotonic() + SIGNAL_S
        while True:
            try:
                run(["docker", "pause" if paused else "unpause", self._id])
                return
            except Failure as error:
                if "unable to freeze" not in str(error) or time.monotonic() > deadline:
                    raise

    def is_paused(self) -> bool:
        return bool(self._state()["Paused"])


class Service(Node):
    """The process that listens on `port`. `commands` has `start`, and may have `stop`, `killed`, `wipe` and `group`."""

    def __init__(self, port: int, commands: dict[str, str]):
        self._port, self._commands = port, commands
        self._pid = 0
        if "group" in commands and self.pid():
            self._check_unit(run(commands["group"]).strip())

    def _check_unit(self, group: str) -> None:
        """With another unit, a fault would stop the wrong service, and could not start the broker again."""
        own = [line.split(":", 2)[2] + "/" for line in Path(f"/proc/{self._pid}/cgroup").read_text().splitlines()]
        if not group or not any(path.startswith(group + "/") for path in own):
            raise Failure(f"the process that listens on port {self._port} does not belong to the inventory's unit")

    def pid(self) -> int:
        if not thread_states(self._pid):
            wanted = {one.inode for one in self._host_sockets() if one.state == network.LISTEN and one.port == self._port}
            self._pid = next(iter(_owners(wanted)), 0)
        return self._pid

    def network_pid(self) -> int:
        return os.getpid()

    def _host_sockets(self) -> list[network.Socket]:
        return network.tcp_sockets(os.getpid())

    def sockets(self) -> list[network.Socket]:
        own = _socket_inodes(self.pid())
        return [one for one in self._host_sockets() if one.inode in own]

    def _signal(self, number: int) -> int:
        if not (pid := self.pid()):
            raise Failure(f"no process listens on port {self._port}")
        os.kill(pid, number)
        return pid

    def kill(self) -> None:
        pid = self._signal(signal.SIGKILL)
        try:
            if "killed" in self._commands:
                run(self._commands["killed"])
        finally:  # a process that is still exiting would look as if it needed no start
            wait_for(lambda: not thread_states(pid), SIGNAL_S, f"process {pid} is still running")

    def stop(self, timeout_s: float) -> str:
        """No shutdown that has begun may remain pending, because nothing would start the broker after it."""
        pid, problem = self.pid(), ""
        if "stop" in self._commands:
            try:
                run(self._commands["stop"])
            except Failure as error:
                problem = f"; {error}"
        else:
            self._signal(signal.SIGTERM)
        if exits(pid, timeout_s):
            return problem and f"shut down{problem}"
        if problem and any(one.state == network.LISTEN and one.port == self._port for one in self.sockets()):
            raise Failure(f"the broker was left running{problem}")
        self.kill()
        return KILLED.format(timeout_s) + problem

    def start(self) -> None:
        """The command may stay in the foreground. It outlives the agent, and a file takes its errors, so that it never blocks."""
        with tempfile.TemporaryFile() as errors:
            child = subprocess.Popen(self._commands["start"], shell=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
                                     stderr=errors, start_new_session=True)  # fmt: skip
            wait_for(lambda: self.pid() or child.poll(), COMMAND_S, f"no process listens on port {self._port}")
            if child.returncode:
                said = os.pread(errors.fileno(), 500, 0).decode(errors="replace").strip()
                raise Failure(f"`{self._commands['start']}` exited with code {child.returncode}: {said}")

    def set_paused(self, paused: bool) -> None:
        self._signal(signal.SIGSTOP if paused else signal.SIGCONT)
        wait_for(lambda: self.is_paused() == paused, SIGNAL_S, "the process has not " + ("stopped" if paused else "resumed"))

    def is_paused(self) -> bool:
        return thread_states(self.pid()) == {"T"}

    def wipe(self) -> None:
        run(self._commands["wipe"])


def thread_states(pid: int) -> set[str]:
    """Returns the states of the threads that have not exited."""
    found = set()
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        for thread in os.listdir(f"/proc/{pid}/task"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                found.add(Path(f"/proc/{pid}/task/{thread}/stat").read_text(errors="replace").rpartition(")")[2].split()[0])
    return found - {"Z", "X"}


def proc_text(pid: int, name: str) -> str:
    try:
        return Path(f"/proc/{pid}/{name}").read_text(errors="replace")
    except OSError:  # the process has exited
        return ""


def all_pids() -> list[int]:
    return sorted(int(name) for name in os.listdir("/proc") if name.isdecimal())


def _owners(sockets: set[int]) -> list[int]:
    return [pid for pid in all_pids() if sockets & _socket_inodes(pid)] if sockets else []


def _socket_inodes(pid: int) -> set[int]:
    """Returns nothing for a process that has exited, or that belongs to another user."""
    found = set()
    with contextlib.suppress(OSError):
        for descriptor in os.listdir(f"/proc/{pid}/fd"):
            with contextlib.suppress(OSError):
                if (target := os.readlink(f"/proc/{pid}/fd/{descriptor}")).startswith("socket:["):
                    found.add(int(target[8:-1]))
    return found
