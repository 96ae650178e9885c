"""The one loop over runs, with its budget, parallelism, resumption, shards and progress (docs/guides/campaigns.md)."""

import argparse
import contextlib
import math
import shlex
import time
from collections.abc import Callable, Generator, Iterable
from concurrent import futures

from ordeal import paths
from ordeal.arguments import positive, positive_duration
from ordeal.campaign import findings, workers
from ordeal.campaign.children import POLL_S
from ordeal.campaign.documents import Row
from ordeal.campaign.entries import Entry
from ordeal.campaign.jobs import Job, Site
from ordeal.campaign.ledger import Ledger
from ordeal.config.spec import Spec
from ordeal.errors import PASS, usage
from ordeal.terminal import Terminal, count, seconds
from ordeal.toolchain import build

OPTIONS = ("--max-time", "--jobs", "--cluster", "--shard")


def add_options(p: argparse.ArgumentParser, *aliases_of_max_time: str, shards: bool = True) -> None:
    add = p.add_argument_group("campaign").add_argument
    add("--max-time", *aliases_of_max_time, type=positive_duration, metavar="T", help="start no further run after this time, such as 30m")
    add("--jobs", type=positive, metavar="N", help="the number of parallel runs (default: one trial, or one simulation per CPU)")
    add("--cluster", metavar="ADDRESS", help="run on the workers of the Dask scheduler at this address")
    if shards:
        add("--shard", metavar="I/N", help="run only the I-th of N equal parts; `ordeal merge` combines the results")


def identity_of(arguments: argparse.Namespace) -> Row:
    """Returns the options that may affect an outcome."""
    return {key: value for key, value in vars(arguments).items() if key not in ("max_time", "jobs", "cluster", "out", "json")}


def check_parallel(arguments: argparse.Namespace, spec: Spec) -> None:
    if (arguments.jobs or 1) > 1 and spec.target not in ("ordeal", "kafka"):
        raise usage(f"--jobs: trials with --target {spec.target} would disturb each other", "leave out --jobs")


class Runner(contextlib.AbstractContextManager["Runner"]):
    def __init__(self, ledger: Ledger, arguments: argparse.Namespace, terminal: Terminal):
        self.ledger, self.directory, self.terminal = ledger, ledger.file.parent, terminal
        self.terminal_of_trials = terminal
        self.jobs: int | None = arguments.jobs
        self.deadline = time.monotonic() + (arguments.max_time or math.inf)
        self.is_cut_short = self._is_unsafe = False
        self.cluster = arguments.cluster
        if ledger.rows:
            terminal.line(f"resuming: {paths.shown(ledger.file)} already has {count(len(ledger.rows), 'run')}")

    def __exit__(self, error: type[BaseException] | None, *_: object) -> None:
        if self.ledger.close(is_finished=not error and not self.is_cut_short):
            self.terminal.line(f"to resume, repeat the command with --out {shlex.quote(paths.shown(self.directory))}")

    def is_over(self) -> bool:
        """Call it only if there is more to do."""
        self.is_cut_short = self._is_unsafe or time.monotonic() > self.deadline
        return self.is_cut_short

    def run(
        self, jobs: Iterable[Job], total: int = 0, trials: bool = False, timed: bool = True, refine: Callable[[Entry], None] | None = None
    ) -> Generator[Entry]:
        """Yields outcomes as they arrive, or from the ledger. `refine` may change a new one before it is recorded.

        A job is taken only when it can start, so it may depend on earlier outcomes. Closing the generator ends the running jobs.
        """
        running: set[futures.Future[Entry]] = set()
        waiting, progress = iter(jobs), Progress(total)
        site = Site(self.directory, self.terminal_of_trials, self.ledger.findings)
        with workers.connect(self.cluster, self.jobs or (1 if trials else build.jobs()), trials, site) as pool:
            while True:
                while len(running) < pool.slots() and (job := next(waiting, None)):
                    if job.key in self.ledger.rows:
                        progress.total -= 1
                        yield self.ledger.rows[job.key] | {"reused": True}
                    elif (timed or self._is_unsafe) and self.is_over():
                        waiting = iter(())
                    else:
                        running.add(pool.submit(job))
                if not running:
                    return
                done, running = futures.wait(running, POLL_S, futures.FIRST_COMPLETED)
                for row in map(pool.result, done):
                    if refine:
                        refine(row)
                    self.ledger.record(row)
                    progress.add(row)
                    if row.get("unrestored"):
                        self._is_unsafe = True
                        self.terminal.line(f"no further trial is started: {row['unrestored'][0]}")
                    yield row
                self.terminal.live("campaign", progress.line())


class Progress:
    def __init__(self, total: int):
        self.total, self._done, self._began = total, 0, time.monotonic()
        self._findings: set[str] = set()

    def add(self, row: Entry) -> None:
        self._done += 1
        if row["exit"] != PASS:
            self._findings.add(findings.name_of(row))

    def line(self) -> str:
        text, left = f"{count(self._done, 'run')} · {count(len(self._findings), 'finding')}", self.total - self._done
        if left > 0 < self._done:
            text += f" · {left:,} more in about {seconds(left * (time.monotonic() - self._began) / self._done)}"
        return text
