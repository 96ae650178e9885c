"""`--until-checked`: ends the workload once the plan is done and the history has evidence for the properties under test.

Evidence is what the checker says it is, so the checker runs on a sample: the logs and histories so far. A sample is no
consistent snapshot and its anomalies mean nothing. It only decides when the workload ends, never the verdict.
"""

import shutil
import time
from pathlib import Path
from typing import cast

from ordeal.config import catalog
from ordeal.config.spec import Spec
from ordeal.errors import meant, usage
from ordeal.monitoring.monitor import Monitor
from ordeal.trial import verdict
from ordeal.trial.client_hosts import ClientHosts
from ordeal.trial.harness_verdict import unchecked
from ordeal.verdict_document import Verdict

AFTER_DRAIN = "forgotten-record"  # no sample can decide this, because records are always waiting for their delivery
INTERVAL_S = 1.0
INTERVAL_SHARE = 0.2  # of the time so far, so that all samples together cost a constant multiple of the last one


def properties_of(option: str, spec: Spec) -> list[str]:
    """Validates the option, and returns the properties that it names."""
    if spec.script:
        raise usage("--until-checked does not apply to a scenario, which ends with its script", "leave it out")
    if spec.app:
        raise usage("--until-checked is not supported with --app", "set the duration with --time")
    known = [name for _, name, _ in catalog.printed_table("ordeal-check", "--properties")]
    names = [name.strip() for name in option.split(",")] if option else []
    for name in names:
        if name not in known:
            raise usage(f"--until-checked: there is no property {name!r}{meant(name, known)}", "docs/reference/guarantees.md lists them")
    return names


class UntilChecked:
    def __init__(self, spec: Spec, run: Path, monitor: Monitor, clients: ClientHosts):
        self.waiting_for = "the end of the plan"
        self._spec, self._run, self._monitor, self._clients = spec, run, monitor, clients
        self._began = time.monotonic()
        self._due = self._began + INTERVAL_S

    def reached(self) -> bool:
        if time.monotonic() < self._due or not self._plan_is_done():
            return False
        sample = self._check_sample()
        required = [row["name"] for row in sample["properties"] if row["required"]]
        missing = unchecked(sample, [*required, *(self._spec.until_checked or ())])
        missing.pop(AFTER_DRAIN, None)
        self.waiting_for = f"evidence for {', '.join(missing)}" if missing else ""
        now = time.monotonic()
        self._due = now + max(INTERVAL_S, INTERVAL_SHARE * (now - self._began))
        return not missing

    def _plan_is_done(self) -> bool:
        """Random faults continue until the time limit, so a plan with them is done after its own steps and `min_faults` faults."""
        status = self._monitor.nemesis.call("status")
        ended = {name: fault["outcome"] for name, fault in status["faults"].items() if fault["state"] == "over"}
        enough = list(ended.values()).count("verified") >= max(1, self._spec.min_faults)
        return status["plan"]["over"] or (enough and ended.keys() >= set(self._spec.steps))

    def _check_sample(self) -> Verdict:
        sample = self._run / "sample"
        (sample / "history").mkdir(parents=True)
        try:
            self._clients.sample(sample / "history")
            shutil.copytree(self._run / "history", sample / "history", dirs_exist_ok=True)
            faults = (self._run / "faults.jsonl").read_bytes()
            (sample / "faults.jsonl").write_bytes(faults[: faults.rfind(b"\n") + 1])
            for name in ("trial.json", "nodes"):
                (sample / name).symlink_to(Path("..", name))
            return cast("Verdict", verdict.of_cluster(sample, None, "--out", "-"))
        finally:
            shutil.rmtree(sample)
