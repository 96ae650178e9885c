"""Writes trial.json: what the trial was, for the checker and the last section of the report (docs/internals/formats.md)."""

import dataclasses
import json
import time

from ordeal import facts, layout
from ordeal.config import clients, workloads
from ordeal.trial import machines
from ordeal.trial.effective import settings, untold


def write(trial) -> None:
    """Before the first client starts, and again when what was read back and the phases are known."""
    s = trial.spec
    effective = settings(s, trial.read_back)
    load = {"name": s.workload, **layout.workload(s, trial.run_id, 1, trial.target.bootstrap()), "producers": s.producers, "consumers": s.consumers,
            "rate": s.rate, "acks": effective["acks"], "client_hosts": s.clients}
    logs = [trial.clients.file(host, "out.log") for host in trial.clients.workload_hosts]
    notes = [*trial.target.verdict_notes, *(note for injector in trial.target.injectors for note in injector.notes())]
    document = {
        "schema": 1, "run_id": trial.run_id, "name": s.name, "command": s.command, "world": "real", "promises": s.promises,
        "min_faults": s.min_faults, "required_faults": s.required, "effective": effective, "read_back": trial.read_back, "phases": trial.phases,
        "nodes": [{"id": n, "address": trial.target.address(n)} for n in trial.target.nodes()], "seed": s.seed,
        "time_s": trial.time_s, "target": s.target, "broker": trial.target.title, "plan": s.plan_name, "durability": s.durability, "mutations": s.mutations,
        "config": trial.target.settings() | {"log.flush.interval.messages": effective["log.flush.interval.messages"]},
        "unix_minus_monotonic_ns": time.time_ns() - time.monotonic_ns(),
        "started": trial.started, "workload": load, "machine": facts.machine(trial.folder), "versions": facts.versions() | trial.target.versions() | clients.versions(logs),
        "protocol_versions": clients.protocol_versions(logs),
        **({"disks": trial.disks} if trial.disks else {}),
        **({"unrecovered": trial.unrecovered} if trial.unrecovered else {}),
        **({"pace": trial.pace} if trial.pace else {}),
        **({"software": trial.target.software} if trial.target.survey else {}),
        **({"unmet": trial.unmet} if trial.unmet else {}),
        **({"notes": list(dict.fromkeys(notes))} if notes else {}),
        "histories": sorted(path.name for path in (trial.folder / "history").glob("*.ohist")),
        "crashes": trial.monitor.crashes, "not_covered": _not_covered(trial), "spec": dataclasses.asdict(s) | {"plan_text": "see plan.yaml", "places": {}},
    }
    (trial.folder / "trial.json").write_text(json.dumps(document, indent=2) + "\n")


def _not_covered(trial) -> list[str]:
    missing = [*(machines.not_covered(trial.spec, trial.app.instances if trial.app else None) if trial.target.has_machines else ()), *trial.target.not_covered(), workloads.find(trial.spec.workload).not_covered, *untold(trial.spec, trial.read_back)]
    missing += trial.app.not_covered() if trial.app else []
    if trial.spec.nodes < 3:
        missing.append("failover: the cluster has fewer than three brokers")
    return list(dict.fromkeys(missing))
