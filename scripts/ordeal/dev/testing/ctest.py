"""Runs jobs in one CTest queue. CTest packs them by their CPU weights, and kills the process tree of a job that times out."""

import heapq
import math
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable, Sequence
from pathlib import Path

from ordeal import capacity, paths
from ordeal.dev.testing.jobs import OUTPUT, Job
from ordeal.dev.testing.suites import FAILED, Result
from ordeal.errors import OrdealError
from ordeal.terminal import Terminal, seconds

SLOTS_PER_CPU = 10  # CTest's weights are integers
OVERCOMMIT = 1.25  # weights are averages, so some excess keeps the CPUs busy
TOO_LATE = 99
# The output goes to a file, because CTest would wait for an orphan that holds its pipe.
WRAPPER = f'[ "$1" = 0 ] || [ "$(date +%s)" -le "$1" ] || exit {TOO_LATE}; shift; exec "$@" >"$0" 2>&1 </dev/null'
# With autogroups, the kernel divides CPU time between sessions, so jobs in one session would starve beside their brokers.
# When CTest ends, pytest gets SIGINT and tears its fixtures down.
SESSION = ("setsid", "setpriv", "--pdeathsig", "INT", "env", "--default-signal")

_ENDED = re.compile(r"Test +#\d+: job(\d+) [. *]*(.*?) *[\d.]+ sec")


def run(jobs: Sequence[Job], terminal: Terminal, on_results: Callable[[list[Result]], None], deadline: float = 0) -> None:
    """Starts the jobs in their order, as far as they fit. No job starts after `deadline`, a Unix time. Nothing is retried."""
    directory, slots = Path(tempfile.mkdtemp(prefix="pytest-")), _all_slots()
    entries = [_entry(job, number, len(jobs) - number, slots, directory, deadline) for number, job in enumerate(jobs)]
    (directory / "CTestTestfile.cmake").write_text("".join(entries))
    waiting, failed, output = dict(enumerate(jobs)), False, ""
    command = ["ctest", "--test-dir", str(directory), "--parallel", str(slots)]
    child = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
    try:
        for line in child.stdout or ():
            output += line
            if not (ended := _ENDED.search(line)):
                continue
            job, status = waiting.pop(int(ended[1])), ended[2]
            if status == "Skipped" and not (directory / ended[1] / OUTPUT).exists():
                continue
            problems = {"Passed": "", "Timeout": f"timed out after {seconds(job.timeout_s)}", "Failed": "exited with an error"}
            results = job.results(directory / ended[1], problems.get(status, f"ended abnormally ({status})"))
            on_results(results)
            if any(result.outcome == FAILED for result in results):
                failed = True
                terminal.line(f"            its files are in {directory / ended[1]}")
            else:
                shutil.rmtree(directory / ended[1], ignore_errors=True)
            terminal.live("test", f"{len(jobs) - len(waiting)}/{len(jobs)} jobs", job.name)
    finally:
        child.terminate()
        child.wait()
        terminal.clear()
        if not failed:
            shutil.rmtree(directory, ignore_errors=True)
    if waiting:
        raise OrdealError(f"CTest reported no result for {next(iter(waiting.values())).name}", detail=output[-4000:])


def heavy_first(jobs: Sequence[Job]) -> list[Job]:
    """A job that needs several CPUs fits only while few others run. If light jobs came first, none would be left to run beside it."""
    return sorted(jobs, key=lambda job: job.alone or job.cpus <= 1)


def expected_s(jobs: Sequence[Job], duration_s: Callable[[Job], float]) -> float:
    """Returns how long `run` takes if each job takes its duration, whatever runs beside it."""
    free = slots = _all_slots()
    now_s, waiting = 0.0, list(jobs)
    running: list[tuple[float, int]] = []  # when each job ends, and its slots
    while waiting or running:
        if job := next((job for job in waiting if _slots_of(job, slots) <= free), None):
            waiting.remove(job)
            free -= _slots_of(job, slots)
            heapq.heappush(running, (now_s + duration_s(job), _slots_of(job, slots)))
        else:
            now_s, released = heapq.heappop(running)
            free += released
    return now_s


def _all_slots() -> int:
    return int(capacity.cpus() * SLOTS_PER_CPU * OVERCOMMIT)


def _slots_of(job: Job, slots: int) -> int:
    return slots if job.alone else min(slots, math.ceil(job.cpus * SLOTS_PER_CPU))


def _entry(job: Job, number: int, priority: int, slots: int, directory: Path, deadline: float) -> str:
    own = directory / str(number)
    # Jobs that compute yield to trials, whose timeouts run in real time.
    niceness = ["nice"] if job.cpus >= 1 and not job.alone else []
    command = ["sh", "-c", WRAPPER, own / OUTPUT, math.ceil(deadline), *SESSION, *niceness, *job.prepare(own)]
    properties = {
        "PROCESSORS": _slots_of(job, slots),
        "COST": priority,
        "TIMEOUT": job.timeout_s,
        "SKIP_RETURN_CODE": TOO_LATE,
        "WORKING_DIRECTORY": paths.ROOT,
    }
    arguments = " ".join(f"[====[{argument}]====]" for argument in command)
    settings = " ".join(f"{name} [====[{value}]====]" for name, value in properties.items())
    return f"add_test(job{number} {arguments})\nset_tests_properties(job{number} PROPERTIES {settings})\n"
