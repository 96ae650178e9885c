"""The trials of one side, one per seed, and their outcomes."""

import dataclasses
import functools
import json

from ordeal.campaign import availability, jobs
from ordeal.campaign.documents import Row
from ordeal.campaign.entries import Entry
from ordeal.campaign.ledger import Ledger
from ordeal.compare.comparison import Outcome
from ordeal.errors import meant, usage
from ordeal.trial import options, verdict
from ordeal.trial.trial import Trial


@dataclasses.dataclass(frozen=True)
class Series:
    title: str
    label: str  # of its run directories
    command: str
    properties: list[str]
    ledger: Ledger

    def job(self, seed: int) -> jobs.Job:
        spec = options.of_command(f"{self.command} --seed {seed}")
        return jobs.trial_job(f"{self.label}-{seed}", spec, functools.partial(measure, self.properties))

    def has_run(self, seed: int) -> bool:
        return f"{self.label}-{seed}" in self.ledger.rows

    def __call__(self, seed: int) -> Outcome:
        row = self.ledger.rows[f"{self.label}-{seed}"]
        if "error" in row:
            return Outcome(seed, excluded=row["error"], undecided=True, directory=row["folder"])
        violated, checked, allowed = frozenset(row["violated"]), frozenset(row["checked"]), frozenset(row["allowed"])
        impacts = tuple(availability.Impact(**one) for one in row["impacts"])
        reached, failed = frozenset(row.get("reached_situations", ())), frozenset(row.get("failed_situations", ()))
        return Outcome(seed, violated, checked, row["excluded"], row["undecided"], impacts, allowed, row["folder"], reached, failed)


def measure(properties: list[str], trial: Trial) -> Entry:
    run, spec = trial.folder, trial.spec
    jobs.drop_history(trial)
    found, aggregates = verdict.load(run), json.loads((run / "aggregates.json").read_text())
    rows = _selected(found["properties"], properties)
    violated = frozenset(row["name"] for row in rows if row["status"] == "violated")
    checked = violated | {row["name"] for row in rows if row["status"] in ("held", "allowed") and row["promised"] == "promised"}
    allowed = frozenset(row["name"] for row in rows if row["status"] == "allowed")
    acted = {fault["id"] for fault in aggregates["faults"] if fault["status"] == "acted"}
    unreached = [
        *trial.target.unverified,
        trial.script_unmet,
        *(f"the required fault {step} did not take effect" for step in spec.required if step not in acted),
        "too few faults took effect" if len(acted) < spec.min_faults else "",
    ]
    # A crash or a cluster that does not recover can be the very reason that the situation was not reached.
    broken = [*trial.monitor.crashes, *(reason for reason in trial.unmet if reason != trial.script_unmet)]
    unknown = broken or ([found["sentence"]] if found["verdict"] == "unknown" and not any(unreached) else [])
    unchecked = (f"{name} is not guaranteed or was not checked" for name in properties if name not in checked)
    excluded = next(filter(None, (*(() if violated else unknown), *unreached, *unchecked)), "")
    impacts = availability.impacts(aggregates, None if spec.script else trial.phases["drain"])
    names: Entry = {"violated": sorted(violated), "checked": sorted(checked), "allowed": sorted(allowed)}
    shown = (one for one in found["violations"] if one["status"] == "violated" and one["property"] in violated)
    names["failed_situations"] = sorted({one["situation"] for one in shown if "situation" in one})
    names["reached_situations"] = [row["name"] for row in found.get("situations", ()) if row["reached"] and not row["violations"]]
    return names | {"excluded": excluded, "undecided": bool(unknown) and not violated, "impacts": list(map(dataclasses.asdict, impacts))}


def _selected(rows: list[Row], properties: list[str]) -> list[Row]:
    known = [row["name"] for row in rows]
    for name in properties:
        if name not in known:
            raise usage(f"--property {name}: this workload has no such property{meant(name, known)}", f"one of: {', '.join(known)}")
    return [row for row in rows if not properties or row["name"] in properties]
