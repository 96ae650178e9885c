"""Runs jobs on local threads or on the workers of a Dask cluster, which repeats the jobs of a lost worker."""

import contextlib
import functools
import io
import os
import pickle
import shutil
import subprocess
import sys
import tempfile
import zipfile
from collections.abc import Callable, Iterator
from concurrent import futures
from pathlib import Path
from typing import Any, TypeVar

from ordeal import facts, paths
from ordeal.errors import OrdealError, usage

T = TypeVar("T")
CONNECT_S, WORKERS_S = 5, 20
POLL_S = 0.2
HELP = "docs/guides/campaigns.md explains how to start the workers"


class Workers:
    def __init__(self, executor: futures.Executor, slots: Callable[[], int], remote: bool):
        self._executor, self.slots, self.remote = executor, slots, remote

    def submit(self, job: Callable[[], T]) -> futures.Future[T]:
        return self._executor.submit(_on_worker, _build(), job) if self.remote else self._executor.submit(job)

    def results(self, next_job: Callable[[], Callable[[], T] | None], on_wait: Callable[[], None] = lambda: None) -> Iterator[T]:
        """Yields results as they arrive. It ends when nothing is running and `next_job` returns None."""
        running: set[futures.Future[T]] = set()
        try:
            while True:
                while len(running) < self.slots() and (job := next_job()):
                    running.add(self.submit(job))
                if not running:
                    return
                done, running = futures.wait(running, POLL_S, futures.FIRST_COMPLETED)
                yield from map(self.result, done)
                on_wait()
        finally:
            for future in running:
                future.cancel()

    def result(self, future: futures.Future[T]) -> T:
        try:
            return future.result()
        except OrdealError:
            raise
        except Exception as error:
            if not self.remote:
                raise
            raise OrdealError(f"the cluster could not run a job: {type(error).__name__}: {error}", HELP) from error


@contextlib.contextmanager
def connect(address: str | None, jobs: int) -> Iterator[Workers]:
    """Without an address, the jobs run on `jobs` threads."""
    if not address:
        with futures.ThreadPoolExecutor(jobs) as pool:
            yield Workers(pool, lambda: jobs, remote=False)
        return
    try:
        from distributed import Client
        from distributed.comm.addressing import resolve_address
    except ImportError as error:
        raise usage("--cluster needs Dask, which is not installed", paths.install_hint("distributed")) from error
    try:
        resolve_address(address)  # the client would retry a malformed one
        client = Client(address, timeout=CONNECT_S, set_as_default=False)
    except (OSError, ValueError) as error:
        raise usage(f"--cluster {address}: no Dask scheduler can be reached: {error}", HELP) from error
    with client:
        try:
            client.wait_for_workers(1, WORKERS_S)
        except TimeoutError as error:
            raise usage(f"--cluster {address}: the scheduler has no workers", HELP) from error
        yield Workers(client.get_executor(pure=False), lambda: max(1, sum(client.nthreads().values())), remote=True)


@functools.cache
def _build() -> str:
    versions = facts.versions()
    return f"{versions['ordeal']} at {versions.get('commit', 'an unknown commit')}"


def _on_worker(build: str, job: Callable[[], T]) -> T:
    if _build() != build:
        raise usage(f"a worker has Ordeal {_build()}, but this is {build}", "install the same build everywhere, and restart the workers")
    return job()


def trial_job(trial: Callable[[Path], T]) -> Callable[[], tuple[T, bytes]]:
    """`trial` is called with the path of a run directory to create. The job also returns that directory, for unpack()."""
    return functools.partial(_isolated, trial, os.getcwd())


def _isolated(trial: Callable[[Path], T], directory: str) -> tuple[T, bytes]:
    """A trial needs the main thread of a process, and its failure must not end the worker."""
    with tempfile.TemporaryDirectory(prefix="ordeal-job-") as scratch:
        run, result = Path(scratch, "run"), Path(scratch, "result")
        done = subprocess.run(
            [sys.executable, "-m", __name__, run, result],
            input=pickle.dumps(trial),
            cwd=directory if os.path.isdir(directory) else scratch,
            env=os.environ | {"PYTHONPATH": os.pathsep.join([str(paths.PACKAGE.parent), *sys.path])},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
        )
        if not result.is_file():
            raise OrdealError(f"a worker's trial exited with code {done.returncode}", detail=done.stdout.decode(errors="replace")[-4000:])
        if isinstance(value := pickle.loads(result.read_bytes()), OrdealError):
            raise value
        run.mkdir(exist_ok=True)
        return value, Path(shutil.make_archive(f"{scratch}/archive", "zip", run)).read_bytes()


def unpack(archive: bytes, run: Path) -> None:
    with zipfile.ZipFile(io.BytesIO(archive)) as files:
        files.extractall(run)


def _main(run: Path, result: Path) -> None:
    value: Any
    try:
        value = pickle.load(sys.stdin.buffer)(run)
    except OrdealError as error:
        value = error
    result.write_bytes(pickle.dumps(value))


if __name__ == "__main__":
    _main(*map(Path, sys.argv[1:]))
