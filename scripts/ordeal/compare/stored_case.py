"""Turns a failed trial or a hunt's finding into the options that both sides of a comparison share."""

import argparse
import shlex
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from ordeal import paths, runs
from ordeal.arguments import without
from ordeal.campaign import documents
from ordeal.compare import run_options
from ordeal.errors import usage
from ordeal.hunt import case, drafts, reductions, symptoms
from ordeal.situations.composed import IDLE
from ordeal.situations.journal import read_events

# The options of one group choose one thing together, so naming one of them replaces all.
GROUPS = ({"target", "kafka_version", "kafka_home", "broker_binary", "mutate"}, {"client", "client_version", "librdkafka"})


@dataclass(frozen=True)
class StoredCase:
    finding: str
    properties: list[str]  # violated together with the finding; a crash has none
    options: list[str]

    def options_beside(self, sides: Iterable[argparse.Namespace]) -> list[str]:
        """Returns the case's options without those that the comparison's own replace. Those of either side count for both."""
        given = {one.subject for side in sides for one in run_options.given_in(side)}
        replaced = given.union(*(group for group in GROUPS if group & given))
        if given & GROUPS[0]:  # a patch belongs to its build, but naming only a patch keeps the case's build
            replaced.add("kafka_patch")
        return [str(one) for one in run_options.given_in(run_options.parse(self.options)) if one.subject not in replaced]


def read(name: str, testbed: str | None) -> StoredCase:
    run, finding = _locate(name)
    if not (run / "trial.json").is_file():
        raise usage(
            f"--case {name}: this is neither a trial nor a finding", "name the directory of a failed trial, or findings/NAME of a hunt"
        )
    if not (found := symptoms.of(run)):
        raise usage(f"--case {name}: this trial has no violation", "name a trial that failed")
    finding = finding if finding in found else symptoms.foremost(found)
    whole = case.of_untrusted_trial(run, bool(found[finding]["situation"]), testbed)
    with_faults = (one for one in reductions.guesses(whole, found[finding], read_events(run)) if one.get("rounds") != [IDLE])
    (directory := paths.runs_dir() / "compare-cases").mkdir(parents=True, exist_ok=True)
    spec = next(with_faults, whole).spec(directory, 1)
    return StoredCase(finding, violated_together(run, found[finding]), without(shlex.split(spec.command)[2:], "--seed"))


def violated_together(run: Path, symptom: documents.Row) -> list[str]:
    """Timing decides which checks see a bug, so one of them alone could pass a side that still has it.

    The other violations of the symptom's situation or history therefore count too, unless another known defect has caused them.
    """
    verdict = documents.document(run / "verdict.json", properties=list, violations=list)
    checked = {row["name"] for row in verdict["properties"]}
    if symptom["property"] not in checked:
        return []
    nearby = (one for one in verdict["violations"] if one["status"] == "violated" and one.get("situation", "") == symptom["situation"])
    together = {one["property"] for one in nearby if one.get("defect") in (None, "", symptom["defect"])}
    return sorted({symptom["property"], *together} & checked)


def _locate(name: str) -> tuple[Path, str]:
    """Returns the trial, and the name of the finding if the directory is that of one."""
    if (file := Path(name, drafts.INDEX)).is_file():
        finding = documents.document(file, name=str, report=str)
        return runs.find(str((file.parent / finding["report"]).parent)), finding["name"]
    directory = Path(name).resolve()
    if directory.parent.name == "findings" and (file := directory.parents[1] / "hunt.json").is_file():  # a hunt of version 0.3
        for row in documents.document(file, findings=list)["findings"]:
            if isinstance(row, dict) and row.get("name") == directory.name:
                return runs.find(str(file.with_name(Path(str(row.get("run"))).name))), directory.name
    return runs.find(name), ""
