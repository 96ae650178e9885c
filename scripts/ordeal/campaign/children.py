"""Runs the processes of a job, and ends them when its campaign stops."""

import contextvars
import math
import subprocess
import threading
import time
from collections.abc import Sequence
from concurrent.futures import CancelledError
from pathlib import Path

STOPPED: contextvars.ContextVar[threading.Event] = contextvars.ContextVar("stopped")
POLL_S = 0.2


def run(argv: Sequence[str | Path], limit_s: float = math.inf) -> subprocess.CompletedProcess[str]:
    """Raises TimeoutExpired or CancelledError. The process gets one SIGTERM, and may clean up."""
    pipe, stopped = subprocess.PIPE, STOPPED.get(threading.Event())
    with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe, encoding="utf-8", errors="replace") as child:
        began = time.monotonic()
        try:
            while not stopped.is_set():
                try:
                    output = child.communicate(timeout=min(POLL_S, limit_s))
                    return subprocess.CompletedProcess(argv, child.returncode, *output)
                except subprocess.TimeoutExpired:
                    if (took := time.monotonic() - began) > limit_s and took - _starved_s(child.pid) > limit_s:
                        raise
            raise CancelledError
        except BaseException:
            child.terminate()
            child.communicate()
            raise


def _starved_s(pid: int) -> float:
    """Returns how long a process and its children have waited for a CPU, so that a busy machine does not look like a hang."""
    try:
        own = int(Path(f"/proc/{pid}/schedstat").read_text().split()[1]) / 1e9
        return own + sum(_starved_s(int(child)) for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split())
    except OSError, IndexError:  # it has exited, or the kernel does not count that
        return 0
