"""The trials of a hunt as jobs. Their outcomes name their findings."""

import dataclasses
import functools
from collections.abc import Callable
from pathlib import Path

from ordeal import runs, targets
from ordeal.campaign.entries import Entry
from ordeal.campaign.jobs import Job, Site, trial_job
from ordeal.config.spec import Spec
from ordeal.hunt import symptoms
from ordeal.terminal import Terminal
from ordeal.trial.trial import Trial


class _OnlyProgress(Terminal):
    def __init__(self, terminal: Terminal):
        super().__init__()
        self._terminal = terminal

    def line(self, text: str = "") -> None:
        """The hunt prints one line per trial instead."""

    def live(self, label: str, text: str, below: str = "") -> None:
        self._terminal.live(label, text)


def job_of(key: str, spec: Spec) -> Job:
    """On a user's cluster, the trial shows everything that it does. A hunt's plans sample the situations, so they may miss some."""
    job = trial_job(key, dataclasses.replace(spec, required_situations=[]), _measure)
    return dataclasses.replace(job, work=functools.partial(_quietly, job.work)) if targets.find(spec.target).controlled else job


def _quietly(work: Callable[[Site], Entry], site: Site) -> Entry:
    return work(dataclasses.replace(site, terminal=_OnlyProgress(site.terminal)))


def _measure(trial: Trial) -> Entry:
    found = {name: {key: one[key] for key in ("text", "defect", "situation", "rounds")} for name, one in symptoms.of(trial.folder).items()}
    return {"findings": found, "smallest_round": symptoms.smallest_round(trial.folder)} | symptoms.coverage(trial.folder)


def discard(row: Entry) -> None:
    if (folder := row.pop("folder", None)) and Path(folder).is_dir():
        runs.discard(Path(folder))
