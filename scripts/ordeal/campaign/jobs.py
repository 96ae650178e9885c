"""The unit of work of a campaign. Its outcome is a row with `seed`, `exit` and `sentence`, and with `folder` if it stored a run."""

import dataclasses
import functools
import shutil
import time
from collections.abc import Callable, Collection
from copy import deepcopy
from pathlib import Path
from typing import cast

from ordeal import runs
from ordeal.campaign.entries import Entry
from ordeal.config.spec import Spec
from ordeal.errors import HARNESS, PASS
from ordeal.reports.model import kind_of
from ordeal.terminal import Terminal
from ordeal.trial import verdict
from ordeal.trial.trial import Trial

MakeTrial = Callable[[Spec, Terminal], Trial]


@dataclasses.dataclass(frozen=True)
class Site:
    """Where a job runs."""

    out: Path
    terminal: Terminal
    keep: Collection[Path] = ()  # the runs of earlier findings, which must not be replaced
    is_shared: bool = False  # other trials may run beside this one


@dataclasses.dataclass(frozen=True)
class Job:
    key: str  # unique in its campaign
    seed: int
    work: Callable[[Site], Entry]  # it can be pickled, and contains its plan

    def run(self, site: Site) -> Entry:
        began, row = time.monotonic(), Entry(job=self.key, seed=self.seed, started=time.strftime("%Y-%m-%dT%H:%M:%S"))
        found = self.work(site)
        return row | {"took_s": round(time.monotonic() - began, 2)} | found


def trial_job(
    key: str, spec: Spec, measure: Callable[[Trial], Entry] | None = None, is_listed: bool = False, make: MakeTrial = Trial
) -> Job:
    """The key names the run directory, unless the trial `is_listed` among the user's other runs. `measure` adds to the outcome."""
    return Job(key, spec.seed, functools.partial(_run_trial, "" if is_listed else key, spec, measure, make))


def drop_history(trial: Trial) -> Entry:
    if verdict.load(trial.folder)["verdict"] == "pass" and not trial.spec.keep:
        shutil.rmtree(trial.folder / "history", ignore_errors=True)
    return {}


def _run_trial(name: str, spec: Spec, measure: Callable[[Trial], Entry] | None, make: MakeTrial, site: Site) -> Entry:
    spec = dataclasses.replace(deepcopy(spec), out=str(runs.vacate(site.out / name, site.keep)) if name else None)
    if site.is_shared and spec.app and not spec.app.get("copies"):
        spec.app["copies"] = 1
    row: Entry = {"folder": cast(str, spec.out)}  # it stays null in the JSON if a listed trial cannot be set up

    def run() -> None:
        trial = make(spec, site.terminal)
        live = trial.monitor.live
        try:
            row["exit"] = trial.run()
        finally:
            row["ok"], row["info"], row["fail"] = map(live.total, ("ok", "info", "fail"))
            row["folder"], row["faults"] = str(trial.folder), dict(live.kinds)
            if problems := trial.left_unhealthy():
                row["unrestored"] = problems
        found = verdict.load(trial.folder)
        row["violated"] = [one["name"] for one in found["properties"] if one["status"] == "violated"]
        if row["exit"] != PASS:
            row["sentence"], row["named"] = found["sentence"], next(iter(row["violated"]), "")
        if kind_of(found) == "warning":
            row["warning"] = found["sentence"]
        row.update(measure(trial) if measure else {})

    if error := runs.attempt(run)[1]:
        site.terminal.phase("error", error)
        row["exit"], row["error"] = HARNESS, error
    return row
