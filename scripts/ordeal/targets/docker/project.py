"""Starts the isolated copy of a Compose project, under a project name of this process."""

import json
import os
import time
from collections.abc import Sequence
from pathlib import Path

from ordeal.errors import HARNESS, usage
from ordeal.targets.docker import projects, services
from ordeal.targets.docker.files import ComposeFiles, Model
from ordeal.targets.docker.mounts import Mounts
from ordeal.targets.docker.networks import Networks, add_alias
from ordeal.targets.docker.projects import Container
from ordeal.testbed.containers import Docker, owner


class Project:
    """Nothing is created before start()."""

    def __init__(self, docker: Docker, files: Sequence[str], profiles: Sequence[str] = ()):
        self.name = f"ordeal-{owner(os.getpid())}"
        self._docker, self._directory = docker, projects.directory_of(self.name)
        self._files = ComposeFiles(docker, self.name, files)
        self.model = self._files.resolve(profiles)
        if not self.model["services"]:
            raise usage(f"--compose {files[0]}: it has no services")
        try:
            self._networks = Networks(self.model)
        except ValueError as error:
            raise usage(f"--compose {files[0]}: an address is not valid: {error}") from error
        self._mounts = Mounts(self.model, docker, self._directory / f"mounts-{time.monotonic_ns()}")
        self.shared = [*self._networks.shared, *self._mounts.shared, *services.isolate(self.model["services"], docker, self.name)]

    def description(self) -> list[str]:
        own = "networks, volumes and names" if self._networks.shared else "networks, volumes, names and ports"
        return [
            f"They get their own {own}, but can connect to any outside address in their settings.",
            *(f"The external network {name} is replaced, so its other containers cannot be reached." for name in self._networks.replaced),
            *(f"They write to a copy of {path}." for path in self._mounts.copied),
            *(f"Warning: {file} is not used; add it with another --compose." for file in self._files.unused_overrides()),
        ]

    def published_as(self, host: str, port: int) -> int:
        """Returns the port that the trial publishes in place of one that the files declare."""
        moved = self._networks.ports
        return moved.get((host, port)) or next((own for declared, own in moved.items() if declared[1] == port), port)

    def _run(self, problem: str, *arguments: str) -> None:
        file = self._directory / "compose.json"
        file.write_text(json.dumps(self.model, ensure_ascii=False), encoding="utf-8")
        self._files.run(HARNESS, problem, f"--file={file}", *arguments)

    def start(self, without: str = "") -> None:
        self._directory.mkdir(mode=0o700, parents=True, exist_ok=True)  # it has secrets; an earlier trial may have left root's files
        self._mounts.copy()
        self._run("the project did not start", "up", "--detach", *(["--scale", f"{without}=0"] if without else []))

    def create(self, service: str) -> Container:
        """Returns a container of the service that has never run."""
        self._run(f"the service {service} could not be created", "up", "--no-start", "--no-deps", service)
        return next(container for container in self.containers() if container.service == service)

    def recreate(self, changes: Model, file: Path) -> None:
        """Starts new containers of the services in `changes`, which is written to `file`. They keep their host names."""
        for container in self.containers():
            if container.service in changes:
                service = self.model["services"][container.service]
                add_alias(service, service.setdefault("hostname", container.fields["Config"]["Hostname"]))
        file.write_text(json.dumps({"services": changes}, indent=2).replace("$", "$$") + "\n")
        self._run("the brokers did not restart", "--file", str(file), "up", "--detach", "--no-deps", *changes)

    def containers(self) -> list[Container]:
        return projects.inspect(self._docker, projects.labelled(self._docker, f"{projects.PROJECT}={self.name}", "--all"))
