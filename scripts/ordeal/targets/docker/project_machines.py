"""Moves the brokers of a Compose project onto the nemesis's volumes and clocks.

Only a running broker can report its data directories. So the project first starts unchanged, and then the brokers' containers are
stopped, their data is copied, and they are replaced by containers that mount the copies.
"""

import os
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.errors import OrdealError
from ordeal.injection.delegate import Injector, in_parallel
from ordeal.targets.disturbed.members import Member
from ordeal.targets.docker.project import Project
from ordeal.targets.docker.projects import Container
from ordeal.testbed.containers import Docker
from ordeal.testbed.nemesis import Nemesis

STOP_S = 20
LIBRARY = "/ordeal/libordeal-clock.so"


def preloaded(container: Container, pids: list[int]) -> str:
    """The library needs dlsym, which glibc had in libdl before 2.34. `pids` are the broker's processes."""
    has_libdl = any("/libdl" in Path(f"/proc/{pid}/maps").read_text(errors="replace") for pid in pids)
    return ":".join(filter(None, [container.environment.get("LD_PRELOAD"), LIBRARY, "libdl.so.2" if has_libdl else ""]))


@dataclass
class Machine:
    member: Member
    container: Container  # the first one
    directories: list[str]  # of its data; empty if the plan has no disk faults
    data: Path  # where the nemesis mounts its volume
    clock: Path | None
    preload: str

    @property
    def shared(self) -> Path:
        """The same volume, in the mount namespace of the engine."""
        return self.data.with_name("mount")

    def sources(self, volume: Path) -> dict[str, Path]:
        return {name: volume / str(number) if len(self.directories) > 1 else volume for number, name in enumerate(self.directories)}

    def changes(self) -> dict[str, Any]:
        """Returns the changes to its service. Without a restart policy, the plan decides when it runs again."""
        mounts, variables = self.sources(self.shared), {}
        if self.clock:
            mounts |= {LIBRARY: paths.binary(paths.CLOCK_LIBRARY).resolve(), f"/ordeal{self.clock}": self.clock}
            variables = {"LD_PRELOAD": self.preload, "ORDEAL_CLOCK": f"/ordeal{self.clock}"}
        volumes = [{"type": "bind", "source": str(source), "target": name, "read_only": name == LIBRARY} for name, source in mounts.items()]
        return {"restart": "no", "environment": variables, "volumes": volumes}


class ProjectMachines(Injector):
    def __init__(self, docker: Docker, project: Project, machines: list[Machine], follow: Callable[[Member, Container], None]):
        """`follow` gets the new container of a member, and returns when it serves."""
        self._docker, self._project, self._machines, self._follow = docker, project, machines, follow
        self._containers: dict[str, Container] = {}  # the new ones, by service

    def save_data(self) -> None:
        """Call it before the nemesis creates its volumes."""
        self._docker.run("stop", "--time", str(STOP_S), *(machine.container.id for machine in self._machines))
        for machine in self._machines:
            machine.data.mkdir(parents=True)
            for name, copy in machine.sources(machine.data).items():
                self._docker.run("cp", f"{machine.container.id}:{name}/.", str(copy))

    def attach(self, nemesis: Nemesis, directory: Path) -> None:
        for machine in self._machines:
            if machine.directories:
                machine.shared.mkdir()
                machine.member.agent.call("share_mount", pid=nemesis.pid, source=str(machine.data), target=str(machine.shared))
            if machine.clock:
                machine.clock.chmod(0o666)  # the broker may run as any user
        changes = {machine.container.service: machine.changes() for machine in self._machines}
        self._project.recreate(changes, directory / "compose-changes.json")
        containers = {container.service: container for container in self._project.containers()}
        self._containers = {service: containers[service] for service in changes}
        in_parallel(self._await, self._machines)

    def _await(self, machine: Machine) -> None:
        """An engine that cannot see a mount uses the empty directory below it, which no fault would reach."""
        member = machine.member
        self._follow(member, self._containers[machine.container.service])
        for name, source in machine.sources(machine.shared).items():
            if not os.path.samefile(f"/proc/{member.pid}/root{name}", source):
                raise OrdealError(f"{member.name} does not use Ordeal's volume at {name}", "run Ordeal in the engine's mount namespace")

    def release(self) -> None:
        self._docker.run("stop", "--time", "0", *(container.id for container in self._containers.values()))
