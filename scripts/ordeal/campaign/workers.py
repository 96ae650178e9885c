"""Runs jobs on local threads or on the workers of a Dask cluster, which repeats the jobs of a lost worker."""

import contextlib
import functools
import io
import os
import pickle
import shutil
import signal
import sys
import tempfile
import threading
import zipfile
from collections.abc import Callable, Iterator
from concurrent import futures
from pathlib import Path
from typing import NamedTuple

from ordeal import facts, paths, runs
from ordeal.campaign import children
from ordeal.campaign.entries import Entry
from ordeal.campaign.jobs import Job, Site
from ordeal.errors import OrdealError, usage
from ordeal.terminal import Terminal

CONNECT_S, WORKERS_S = 5, 20
HELP = "docs/guides/campaigns.md explains how to start the workers"


class Workers(NamedTuple):
    submit: Callable[[Job], futures.Future[Entry]]
    slots: Callable[[], int]
    result: Callable[[futures.Future[Entry]], Entry] = futures.Future.result


@contextlib.contextmanager
def connect(address: str | None, jobs: int, trials: bool, site: Site) -> Iterator[Workers]:
    """A trial needs the main thread of a process. If only one runs at a time, that is this one, and the terminal shows it."""
    if address:
        yield from _cluster(address, trials, site)
    elif trials and jobs == 1:
        yield Workers(lambda job: _completed(job.run(site)), lambda: 1)
    else:
        stopped = threading.Event()
        with futures.ThreadPoolExecutor(jobs, initializer=children.STOPPED.set, initargs=(stopped,)) as pool:
            try:
                yield Workers(lambda job: pool.submit(_in_process if trials else Job.run, job, site), lambda: jobs)
            finally:
                stopped.set()


def _completed(row: Entry) -> futures.Future[Entry]:
    (future := futures.Future[Entry]()).set_result(row)
    return future


def _cluster(address: str, trials: bool, site: Site) -> Iterator[Workers]:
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
        submit = functools.partial(client.get_executor(pure=False).submit, _on_worker, _build(), os.getcwd(), trials)
        yield Workers(submit, lambda: max(1, sum(client.nthreads().values())), functools.partial(_receive, site))


@functools.cache
def _build() -> str:
    versions = facts.versions()
    return f"{versions['ordeal']} at {versions.get('commit', 'an unknown commit')}"


def _on_worker(build: str, directory: str, trials: bool, job: Job) -> Entry:
    """An application's command may be relative to the driver's directory."""
    if _build() != build:
        raise usage(f"a worker has Ordeal {_build()}, but this is {build}", "install the same build everywhere, and restart the workers")
    with tempfile.TemporaryDirectory(prefix="ordeal-job-") as scratch:
        site = Site(Path(scratch), Terminal())
        row = _in_process(job, site, directory if os.path.isdir(directory) else scratch) if trials else job.run(site)
        if os.path.isdir(row.get("folder") or ""):
            row["archive"] = Path(shutil.make_archive(f"{scratch}/archive", "zip", row["folder"])).read_bytes()
            row["folder"] = os.path.relpath(row["folder"], scratch)
        return row


def _receive(site: Site, future: futures.Future[Entry]) -> Entry:
    if (error := future.exception()) and not isinstance(error, OrdealError):
        raise OrdealError(f"the cluster could not run a job: {type(error).__name__}: {error}", HELP) from error
    if "archive" in (row := future.result()):
        row["folder"] = str(runs.vacate(site.out / row["folder"], site.keep))
        with zipfile.ZipFile(io.BytesIO(row.pop("archive"))) as files:
            files.extractall(row["folder"])
    return row


def _in_process(job: Job, site: Site, directory: str = ".") -> Entry:
    with tempfile.NamedTemporaryFile(prefix="ordeal-job-") as scratch:
        (file := Path(scratch.name)).write_bytes(pickle.dumps((job, site.out, site.keep)))
        done = children.run(["env", "-C", directory, *paths.python_running(__name__), file])
        if done.returncode != 0:
            raise OrdealError(f"the trial {job.key} exited with code {done.returncode}", detail=(done.stdout + done.stderr)[-4000:])
        if isinstance(value := pickle.loads(file.read_bytes()), OrdealError):
            raise value
        return value


def _main(file: Path) -> None:
    signal.signal(signal.SIGINT, lambda *_: None)  # the driver follows it with SIGTERM, which must not interrupt a clean-up
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    job, out, keep = pickle.loads(file.read_bytes())
    try:
        file.write_bytes(pickle.dumps(job.run(Site(out, Terminal(), keep, is_shared=True))))
    except OrdealError as error:
        file.write_bytes(pickle.dumps(error))


if __name__ == "__main__":
    _main(Path(sys.argv[1]))
