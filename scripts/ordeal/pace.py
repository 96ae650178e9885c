"""A clock that runs slower while this machine starves the trial, so that a timeout on it means the same on any machine."""

import contextlib
import os
import tempfile
import threading
import time
from collections import deque
from collections.abc import Callable
from pathlib import Path

SAMPLE_S = 0.5
WINDOW = 10  # samples
# Up to these values, the machine counts as unloaded. A trial alone keeps two CPUs busy.
USUAL_SYNC_S = 0.025
USUAL_CPU_STRETCH = 3  # the time that a thread is runnable, per second that it runs
SCHEDULER_TIMES = Path("/proc/self/schedstat")  # the main thread's nanoseconds on a CPU and waiting for one
SLOW_FROM = 1.5
EXTENSION_MAX = 10  # of any time limit, as a factor


class Pace:
    """Until it is started, it follows the monotonic clock."""

    def __init__(self) -> None:
        self.slowdown = 1.0  # in the last few seconds
        self.lost_s = 0.0  # by which the clock is behind
        self._began = self._sampled = time.monotonic()
        self._syncs: list[float] = []
        self._cpu_times: list[tuple[int, int]] = []
        self._closed = threading.Event()

    def now(self) -> float:
        return time.monotonic() - self.lost_s

    def extend(self, seconds: float) -> float:
        return seconds * min(self.slowdown, EXTENSION_MAX)

    def watch_starvation(self) -> Callable[[], bool]:
        """Returns a function that reports whether the machine has been slow since now."""
        began, lost_s = time.monotonic(), self.lost_s
        return lambda: self.slowdown >= SLOW_FROM or self.lost_s - lost_s > (time.monotonic() - began) * (1 - 1 / SLOW_FROM)

    def start(self, directory: Path) -> None:
        threading.Thread(target=self._sample, args=(directory,), daemon=True).start()

    def close(self) -> None:
        self._closed.set()

    def measurements(self) -> dict[str, float]:
        """Returns the means over the whole time, as trial.json stores them."""
        elapsed_s, syncs = max(SAMPLE_S, self._sampled - self._began), self._syncs.copy()
        return {
            "slowdown": round(elapsed_s / (elapsed_s - self.lost_s), 2),
            "cpu_stretch": round(_stretch(self._cpu_times), 2),
            "sync_ms": round(1000 * sum(syncs) / max(1, len(syncs)), 1),
        }

    def _sample(self, directory: Path) -> None:
        recent: deque[float] = deque(maxlen=WINDOW)
        with contextlib.suppress(OSError), tempfile.TemporaryFile(dir=directory, buffering=0) as file:  # the trial reports a full disk
            while not self._closed.wait(SAMPLE_S if recent else 0):
                began = time.monotonic()
                file.write(b"\0")
                os.fdatasync(file)
                self._syncs.append(time.monotonic() - began)
                recent.append(self._syncs[-1])
                if SCHEDULER_TIMES.exists():
                    running_ns, waiting_ns, *_ = map(int, SCHEDULER_TIMES.read_text().split())
                    self._cpu_times.append((running_ns, waiting_ns))
                self.advance(time.monotonic(), sorted(recent)[len(recent) // 2], _stretch(self._cpu_times[-WINDOW:]))

    def advance(self, now: float, sync_s: float, cpu_stretch: float) -> None:
        self.slowdown = max(1, sync_s / USUAL_SYNC_S, cpu_stretch / USUAL_CPU_STRETCH)
        self.lost_s += (now - self._sampled) * (1 - 1 / self.slowdown)
        self._sampled = now


def _stretch(cpu_times: list[tuple[int, int]]) -> float:
    (ran, waited), (runs, waits) = (cpu_times[0], cpu_times[-1]) if cpu_times else ((0, 0), (0, 0))
    return 1 + (waits - waited) / (runs - ran) if runs > ran else 1


def notes_of(measured: dict[str, float]) -> list[str]:
    """Returns a note for the verdict if the machine was slow."""
    if (slowdown := measured.get("slowdown", 1)) < SLOW_FROM:
        return []
    causes = f"a second of CPU time took {measured.get('cpu_stretch', 1):.1f} s, and an fdatasync {measured.get('sync_ms', 0):.0f} ms"
    return [f"this machine was slow, so the trial waited {slowdown:.1f} times as long for progress: {causes}"]
