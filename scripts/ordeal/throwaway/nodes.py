"""The processes of a test broker."""

import os
import select
import signal
import subprocess
import time
from pathlib import Path

from ordeal.errors import USAGE, OrdealError, usage

START_S = STOP_S = 60
POLL_S = 0.1
# This watchdog reads the brokers' process ids until its input closes. If this process dies, it kills the brokers and deletes their data.
WATCHDOG = 'while read -r pid; do set -- "$@" "$pid"; done; kill -KILL "$@"; [ -z "$0" ] || { sleep 1; rm -rf -- "$0"; }'
QUIET = subprocess.DEVNULL


class Nodes:
    """No process is reaped before the watchdog, so that the ids that it has cannot pass to other processes."""

    def __init__(self, directory: Path, is_temporary: bool, commands: dict[int, list[str]]):
        self._directory, self._is_temporary, self._commands = directory, is_temporary, commands
        self.latest: dict[int, subprocess.Popen[bytes]] = {}
        self._killed: set[subprocess.Popen[bytes]] = set()
        command = ["/bin/sh", "-c", WATCHDOG, str(directory) if is_temporary else ""]
        self._watchdog = subprocess.Popen(command, bufsize=0, stdin=subprocess.PIPE, stdout=QUIET, stderr=QUIET, start_new_session=True)

    def spawn(self, node: int) -> None:
        assert self._watchdog.stdin and (node not in self.latest or self.latest[node] in self._killed)
        with self._log_file(node).open("ab" if node in self.latest else "wb") as log:
            child = subprocess.Popen(self._commands[node], stdin=QUIET, stdout=subprocess.PIPE, stderr=log, start_new_session=True)
        self.latest[node] = child
        self._watchdog.stdin.write(b"%d\n" % child.pid)

    def await_ready(self, *nodes: int) -> None:
        """Waits for each broker's only line on standard output, which reports that it is ready."""
        waiting = {output.fileno(): (node, output) for node in nodes if (output := self.latest[node].stdout) and not output.closed}
        poll, until = select.poll(), time.monotonic() + START_S
        for descriptor in waiting:
            poll.register(descriptor, select.POLLIN)
        while waiting:
            if not (events := poll.poll(max(0, until - time.monotonic()) * 1000)):
                late = min(waiting.values())[0]
                raise OrdealError(f"broker {late} was not ready within {START_S} s", detail=self._log(late))
            for descriptor, _ in events:
                node, output = waiting.pop(descriptor)
                poll.unregister(descriptor)
                with output:
                    if not os.read(descriptor, 4096):
                        raise self._ended(node)

    def is_running(self, node: int) -> bool:
        """It also knows of the signals that a test has sent by itself."""
        return not _status(self.latest[node], os.WSTOPPED | os.WNOHANG)

    def is_killed(self, node: int) -> bool:
        return self.latest[node] in self._killed

    def kill(self, node: int) -> None:
        self._killed.add(child := self.latest[node])
        os.kill(child.pid, signal.SIGKILL)
        _status(child)

    def pause(self, node: int) -> None:
        os.kill(self.latest[node].pid, signal.SIGSTOP)
        if (status := _status(self.latest[node], os.WSTOPPED)) and status.si_code != os.CLD_STOPPED:
            raise usage(f"node {node} cannot be paused, because it is not running", "restart it first")

    def resume(self, node: int) -> None:
        os.kill(self.latest[node].pid, signal.SIGCONT)

    def wait(self) -> None:
        """Blocks until interrupted. Raises if a node exits, unless kill() has caused that."""
        while True:
            for node, child in self.latest.copy().items():
                if _status(child, os.WNOHANG) and child not in self._killed:
                    raise self._ended(node)
            time.sleep(POLL_S)

    def close(self) -> None:
        children = {*self.latest.values(), *self._killed}
        try:
            if not self._is_temporary:  # temporary data needs no clean shutdown
                for child in children:
                    os.kill(child.pid, signal.SIGTERM)  # the methods of Popen would reap it
                    os.kill(child.pid, signal.SIGCONT)
                until = time.monotonic() + STOP_S  # acknowledged writes are already on disk
                while not all(_status(child, os.WNOHANG) for child in children) and time.monotonic() < until:
                    time.sleep(POLL_S / 10)
        finally:
            for child in children:
                os.kill(child.pid, signal.SIGKILL)
            for child in (self._watchdog, *children):
                with child:
                    child.kill()

    def _log_file(self, node: int) -> Path:
        return self._directory / f"node-{node}.log"

    def _log(self, node: int) -> str:
        return "\n".join(self._log_file(node).read_text(errors="replace").splitlines()[-20:])

    def _ended(self, node: int) -> OrdealError:
        status, log = _status(self.latest[node]), self._log(node)
        assert status
        if (how := f"{'code' if status.si_code == os.CLD_EXITED else 'signal'} {status.si_status}") == f"code {USAGE}":
            return usage(log.removeprefix("ordeal-broker: "), "docs/broker/settings.md lists the supported settings")
        return OrdealError(f"broker {node} exited with {how}", detail=log)


def _status(child: subprocess.Popen[bytes], options: int = 0) -> os.waitid_result | None:
    return os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT | options)
