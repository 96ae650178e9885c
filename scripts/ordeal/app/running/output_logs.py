"""Limits the size of the files to which an application's processes append their output, and quotes from them."""

import os
import threading
import time
from pathlib import Path

from ordeal.app.running import log_errors

MIB = 1 << 20
LIMIT, RETAINED = 16 * MIB, 2 * MIB  # a file beyond the limit retains this much of its start and of its end
EVERY_S = 0.2
SUSPECTS_MAX = 2000  # lines that are examined at each truncation, to leave the CPU to the application
LAST_LINES, ENDING_LINES = 15, 5
NOTICE = "[ordeal] "


class OutputLog:
    """The process writes to the file itself, so it never waits for Ordeal. The file is therefore truncated in place."""

    def __init__(self, path: Path):
        self.path = path
        self.removed = 0  # bytes
        self.marked_ms = 0
        self._head = self._mark = 0  # the end of the retained start, and the position from which errors and new lines are sought
        self._lock = threading.Lock()

    def _size(self) -> int:
        try:
            return self.path.stat().st_size
        except FileNotFoundError:  # its process has not been started
            return 0

    def _read(self, start: int, size: int) -> bytes:
        if not self._size():
            return b""
        with self.path.open("rb") as file:
            return os.pread(file.fileno(), size, start)

    def mark(self) -> None:
        with self._lock:
            self._mark, self.marked_ms = self._size(), time.time_ns() // 10**6

    def take(self) -> bytes:
        """Returns the complete lines after the mark, and moves the mark past them."""
        with self._lock:
            lines, end, rest = self._read(self._mark, max(0, self._size() - self._mark)).rpartition(b"\n")
            taken = lines + end + (rest if len(rest) > MIB else b"")
            self._mark += len(taken)
            return taken

    def first_error(self) -> list[str]:
        """Returns the first one after the mark."""
        with self._lock:
            return log_errors.first_error(self._read(self._mark, 2 * LIMIT))

    def last_lines(self, many: int) -> list[str]:
        with self._lock:
            start = max(0, self._size() - RETAINED // 4)
            lines = self._read(start, RETAINED).splitlines()
        return [log_errors.shown(line) for line in lines[-many:]]

    def quoted(self) -> str:
        """Returns the first error and the last lines, because the error that ended a process may be a later one."""
        error, last = self.first_error(), self.last_lines(LAST_LINES + 1)
        if not error or (len(last) <= LAST_LINES and error[0] in last):
            return "\n".join(last[-LAST_LINES:])
        ending = [line for line in last[-ENDING_LINES:] if line not in error]
        return "\n".join([f"{NOTICE}the first error:", *error, *([f"{NOTICE}the last lines:", *last[-ENDING_LINES:]] if ending else [])])

    def bound(self) -> None:
        """Retains the start, the first error after the mark, and the end."""
        with self._lock:
            if (size := self._size()) <= LIMIT:
                return
            self._head = self._head or self._read(0, RETAINED).rfind(b"\n") + 1 or RETAINED
            start = max(self._head, self._mark)
            error = log_errors.first_error(self._read(start, max(0, min(LIMIT, size - RETAINED - start))), SUSPECTS_MAX)
            with self.path.open("r+b", buffering=0) as file:
                start = file.seek(-RETAINED, os.SEEK_END)
                tail = file.read(RETAINED)
                partial = tail.find(b"\n", 0, RETAINED // 2) + 1
                start, tail = start + partial, tail[partial:]
                notice = _notice(self.removed + start - self._head, error)
                file.seek(self._head)
                file.write(notice + tail)
                # What the process appends from the last read until the truncation is lost, so that read comes as late as possible.
                file.write(os.pread(file.fileno(), RETAINED, start + len(tail)))
                size, end = os.fstat(file.fileno()).st_size, file.tell()
                file.write(seam := f"\n{NOTICE}the log was truncated at this moment, so a few lines may be missing here\n".encode())
                file.truncate()
            self.removed += size - end
            moved = self._mark - start + self._head + len(notice)
            self._mark = min(moved, end + len(seam)) if self._mark >= start else min(self._mark, self._head)


def _notice(removed: int, error: list[str]) -> bytes:
    lines = [f"{NOTICE}about {removed / MIB:,.0f} MiB were removed here, because the log exceeded {LIMIT // MIB} MiB"]
    lines += [f"{NOTICE}this was among them:", *error, f"{NOTICE}the log continues:"] if error else []
    return "".join(f"{line}\n" for line in lines).encode()


class OutputLogs:
    """A thread bounds the logs, because the trial's own thread may be busy for seconds."""

    def __init__(self, directory: Path):
        self._directory = directory
        self._logs: dict[Path, OutputLog] = {}
        self._watched: list[OutputLog] = []
        self._failures: dict[Path, str] = {}
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._run, daemon=True)

    def of(self, path: Path) -> OutputLog:
        return self._logs.setdefault(path, OutputLog(path))

    def watch(self, path: Path) -> None:
        if not self._watched:
            self._thread.start()
        self._watched.append(self.of(path))

    def mark(self) -> None:
        """Earlier errors will not be quoted."""
        for log in self._watched:
            log.mark()

    def _run(self) -> None:
        is_last = False
        while not is_last:
            is_last = self._stopped.wait(EVERY_S)
            for log in self._watched:
                try:
                    log.bound()
                except OSError as error:
                    self._failures[log.path] = str(error.strerror)

    def close(self) -> None:
        self._stopped.set()
        if self._watched:
            self._thread.join()

    def notes(self) -> list[str]:
        def name(path: Path) -> Path:
            return path.relative_to(self._directory.parent)

        truncated = [f"{log.removed / MIB:,.0f} MiB from {name(path)}" for path, log in self._logs.items() if log.removed]
        note = f"logs beyond {LIMIT // MIB} MiB retain only their start, an error and their end; Ordeal removed {', '.join(truncated)}"
        return ([note] if truncated else []) + [f"{name(path)} could not be truncated: {why}" for path, why in self._failures.items()]
