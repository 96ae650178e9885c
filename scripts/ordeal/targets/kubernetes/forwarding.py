"""Forwards local ports to a pod, through kubectl and the pod's agent."""

import re
import subprocess
import threading

from ordeal.errors import OrdealError
from ordeal.targets.kubernetes.pods import TIMEOUT_S, Kubectl

UNTIL_INPUT_ENDS = '"$@" & exec >&- 2>&-; read line; kill 0'  # so kubectl also ends when the harness is killed


class Forwarding:
    def __init__(self, kubectl: Kubectl, agent_pod: str, relays: dict[int, int]):
        """`relays` has the port of the pod for each port of the agent."""
        self.relays = relays
        self.local: dict[int, int] = {}  # for each port of the pod; empty once kubectl has exited
        self._last_line, self._started = "", threading.Event()
        command = kubectl.argv("port-forward", "--address=127.0.0.1", agent_pod, *(f":{port}" for port in relays))
        self._child = subprocess.Popen(
            ["sh", "-c", UNTIL_INPUT_ENDS, "sh", *command],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            errors="replace",
            start_new_session=True,
        )
        threading.Thread(target=self._read, daemon=True).start()
        if not (self._started.wait(TIMEOUT_S) and self.local):
            self.close()
            raise OrdealError(f"kubectl port-forward failed: {self._last_line}", "permit pods/portforward, or use --bootstrap")

    def _read(self) -> None:
        assert self._child.stdout
        with self._child.stdout as lines:
            for line in lines:
                self._last_line = line.strip()
                if found := re.match(r"Forwarding from 127\.0\.0\.1:(\d+) -> (\d+)", line):
                    self.local[self.relays[int(found[2])]] = int(found[1])
                    if len(self.local) == len(self.relays):
                        self._started.set()
        self.local = {}
        self._started.set()

    def close(self) -> None:
        assert self._child.stdin
        self._child.stdin.close()
        self._child.wait()
