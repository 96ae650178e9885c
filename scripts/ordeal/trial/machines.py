"""Tells the nemesis which directory, clock and limits each host has, for the faults of disks, clocks and resources."""

from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.app.declared import services
from ordeal.app.running.instances import Instances
from ordeal.config.spec import Spec
from ordeal.errors import usage
from ordeal.targets.base import DISK_FAULTS, STATE, Target
from ordeal.testbed.app_hosts import host_of
from ordeal.trial.client_hosts import ORDERS, ClientHosts

OF_DISKS, OF_CLOCKS = ("node.power_cut", "node.crash", "node.amnesia", "node.rollback", "disk.*"), ("clock.*",)


def uses(spec: Spec, patterns: tuple[str, ...]) -> bool:
    return any(fnmatchcase(verb, pattern) for verb in spec.all_faults for pattern in patterns)


def check_data_directories(target: Target, run: Path) -> None:
    """Faults empty and replace a data directory, and its mount hides it from this process."""
    if not uses(target.spec, OF_DISKS):
        return
    for node in target.nodes():
        data = target.data(run, node).resolve()
        needed = (target.log(run, node), *target.trace_files(run))
        if not data.is_relative_to(run.resolve()) or any(file.resolve().is_relative_to(data) for file in needed):
            raise usage(
                f"plan {target.spec.plan_name}: disk faults cannot use {data} as the data directory of n{node}",
                "let the target's data() return a directory inside the run that holds neither the log nor the trace",
            )


def setup_fields(target: Target, run: Path, clients: ClientHosts, instances: Instances | None) -> dict[str, Any]:
    """Returns fields of the command `setup`. The nemesis prepares only what the faults need."""
    machines: dict[str, dict[str, Any]] = {}
    for node in target.nodes() if target.has_machines else ():
        clock = target.folder(run, node).resolve() / "clock"
        machines[f"n{node}"] = {"data": str(target.data(run, node).resolve()), "clock": str(clock), "limits": True}
    for number in instances.numbers if instances and not instances.app.image else ():
        assert instances
        state = _state(instances, number)
        machines[host_of(number)] = {"data": str(state), "clock": str(state.with_name("clock")), "limits": True}
    for host, name in services.started(instances.app).items() if instances else ():
        assert instances
        own = instances.service_directory(name)
        machines[host] = {"data": str(own / "state"), "clock": str(own / "clock"), "limits": True}
    for host in clients.workload_hosts:
        machines[host] = {"channel": {"orders": str(clients.file(host, ORDERS)), "state": str(clients.file(host, STATE))}}
    library = {"clock_library": str(paths.binary(paths.CLOCK_LIBRARY))} if uses(target.spec, OF_CLOCKS) else {}
    return {"machines": machines, **library}


def not_covered(spec: Spec, instances: Instances | None) -> list[str]:
    if not uses(spec, OF_DISKS):
        return [DISK_FAULTS]
    if instances and not instances.app.image and not any(any(_state(instances, n).glob("*")) for n in instances.numbers):
        return ["power failures and disk faults of the application's state: it stored nothing in ORDEAL_STATE_DIR"]
    return []


def _state(instances: Instances, number: int) -> Path:
    return Path(instances.values(number)["state_dir"])
