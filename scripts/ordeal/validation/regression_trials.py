"""Runs the trials of the regression suite: it divides them among clusters, and repeats those that have missed their state."""

import contextlib
import functools
import itertools
import math
from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from ordeal.campaign import jobs
from ordeal.campaign.entries import Entry
from ordeal.compare import series
from ordeal.config.spec import Spec
from ordeal.errors import HARNESS, PASS, UNKNOWN, VIOLATION, worst
from ordeal.trial import shared_cluster
from ordeal.trial.shared_cluster import SharedCluster
from ordeal.trial.trial import Trial

ATTEMPTS = 3
TRIALS_PER_CLUSTER = 5  # more would save few starts, and leave CPUs idle while the last cluster runs


@dataclass(frozen=True)
class Case:
    """One trial, which may decide several bugs."""

    name: str  # of its run directory, before the seed
    spec: Spec = field(compare=False)  # its command has no seed
    seed: int  # of the first attempt; the others take the following ones

    def spec_of(self, attempt: int) -> Spec:
        seed = self.seed + attempt
        return replace(self.spec, seed=seed, command=f"{self.spec.command} --seed {seed}")


def jobs_for(cases: Sequence[Case], may_share: bool) -> list[jobs.Job]:
    """Returns one job per cluster, the longest first. Its outcome has one entry of `cases` for each of its own."""
    groups: dict[object, list[Case]] = {}
    for case in cases:
        groups.setdefault((may_share and shared_cluster.sharing_key(case.spec)) or case, []).append(case)
    parts = [
        group[first::count] for group in groups.values() for count in [math.ceil(len(group) / TRIALS_PER_CLUSTER)] for first in range(count)
    ]
    parts.sort(key=len, reverse=True)
    return [jobs.Job(f"{part[0].name}-{part[0].seed}", part[0].seed, functools.partial(_run_all, part)) for part in parts]


def _run_all(cases: list[Case], site: jobs.Site) -> Entry:
    with contextlib.closing(SharedCluster(site.out / f"cluster-{cases[0].name}-{cases[0].seed}")) as cluster:
        results = [_decide(case, cluster, cluster.trial if len(cases) > 1 else Trial, site) for case in cases]
    code = worst([result["exit"] for result in results])
    first = next(result for result in results if result["exit"] == code)
    return {"exit": code, "named": first["name"], "sentence": first["sentence"], "cases": results}


def _decide(case: Case, cluster: SharedCluster, make: jobs.MakeTrial, site: jobs.Site) -> Entry:
    """Only a missed state is retried. A crash or a cluster that does not recover may be the bug itself."""
    for attempt in itertools.count():
        job = jobs.trial_job(f"{case.name}-{case.seed + attempt}", case.spec_of(attempt), functools.partial(series.measure, []), make=make)
        row = job.run(site)
        if row["exit"] != PASS:
            cluster.close()
        code, sentence = conclusion(row, case.spec.script["property"])
        if code != UNKNOWN or row["undecided"] or attempt + 1 == ATTEMPTS:
            break
    facts: Entry = {"name": case.name, "seed": job.seed, "run": row["folder"], "attempts": attempt + 1, "took_s": row["took_s"]}
    return facts | {"exit": code, "sentence": sentence, "violated": row.get("violated", [])}


def conclusion(row: Entry, needed: str) -> tuple[int, str]:
    """Returns the exit code of a trial's outcome and its reason. Any violation counts, but a pass only if `needed` was checked."""
    if "error" in row:
        return HARNESS, row["error"]
    if row["exit"] == VIOLATION:
        return VIOLATION, row["sentence"]
    if row["excluded"] or row["exit"] != PASS:
        return UNKNOWN, row["excluded"] or row["sentence"]
    if needed not in row["checked"] or needed in row["allowed"]:
        return UNKNOWN, f"{needed} is not guaranteed with these settings, or was not checked"
    return PASS, ""
