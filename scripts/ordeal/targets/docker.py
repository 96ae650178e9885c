"""`--target docker`: any Kafka-protocol brokers in a user's containers, which run already or come from a Compose file."""

import os
import shlex
import subprocess
import sys
import time
from collections import Counter
from pathlib import Path
from typing import Any

from ordeal.agent import network
from ordeal.errors import OrdealError, usage
from ordeal.injection import routes
from ordeal.injection.agent_link import AgentLink
from ordeal.injection.delegate import in_parallel
from ordeal.injection.members import Member
from ordeal.kafka import admin
from ordeal.kafka.security import LoginFailed
from ordeal.targets import consent
from ordeal.targets.disturbed import DisturbedCluster
from ordeal.terminal import Terminal, count, seconds
from ordeal.testbed import projects
from ordeal.testbed.containers import Docker
from ordeal.testbed.projects import Container

PROBE_S, SETTLE_S, START_S = 2, 15, 240
LOG_LINES, RESTARTS_MAX = 15, 6


class DockerCluster(DisturbedCluster):
    name = "docker"
    title = "a cluster in Docker"
    OPTIONS = (*DisturbedCluster.OPTIONS, "compose", "containers")

    def __init__(self, spec: Any):
        super().__init__(spec)
        self._docker = Docker()
        self._project: projects.Project | None = None  # once it has been started
        self._containers: dict[Member, Container] = {}
        self._run: Path | None = None
        self._since = str(int(time.time()))

    @classmethod
    def add_options(cls, p: Any) -> None:
        p.add_argument("--compose", metavar="FILE", type=os.path.abspath, help="with --target docker: a Compose file to start and remove")
        text = "with --target docker: running containers, separated by commas; each is a name, project=NAME or label=KEY=VALUE"
        p.add_argument("--containers", metavar="LIST", help=text)

    def discover(self, terminal: Terminal) -> dict[int, admin.Endpoint]:
        given = self.spec.target_options
        if ("compose" in given) == ("containers" in given):
            raise usage("--target docker needs either --compose FILE or --containers LIST")
        self._docker = projects.local_engine()
        if "compose" in given:
            brokers = self._start_project(projects.Project(self._docker, given["compose"]), terminal)
        else:
            self._adopt(projects.select(self._docker, given["containers"]))
            brokers = self._list_brokers(strict=True)
        for node, at in brokers.items():
            hint = "select every broker's container, or name another listener with --bootstrap"
            self.match(node, at, self._owners(at), "containers by name, address or published port", hint)
        self._check_containers()
        return brokers

    def _start_project(self, project: projects.Project, terminal: Terminal) -> dict[int, admin.Endpoint]:
        consent.ask(self.spec, "new containers of these services", project.services(), terminal)
        began, self._project = time.monotonic(), project
        terminal.live("compose", "starting the project")
        project.start()
        brokers = self._await_brokers(project, terminal)
        terminal.phase(
            "compose", f"{count(len(self.members), 'container')} of project {project.name} in {seconds(time.monotonic() - began)}"
        )
        return brokers

    def _await_brokers(self, project: projects.Project, terminal: Terminal) -> dict[int, admin.Endpoint]:
        """Other containers of the brokers' image may be slow brokers, controllers or tools, so the list must be stable for a while."""
        began = changed = time.monotonic()
        brokers: dict[int, admin.Endpoint] = {}
        while True:
            containers = project.containers()
            self._adopt([container for container in containers if container.running])
            if (found := self._list_brokers(strict=False)) != brokers:
                brokers, changed = found, time.monotonic()
            images = {self._containers[member].fields["Image"] for at in brokers.values() for member in self._owners(at)}
            alike = sum(container.fields["Image"] in images for container in self._containers.values())
            settled = time.monotonic() - changed > SETTLE_S and len(brokers) >= min(self.spec.rf, alike)
            if brokers and (len(brokers) >= alike or settled):
                return brokers
            crashing = not brokers and any(container.fields["RestartCount"] >= RESTARTS_MAX for container in containers)
            if time.monotonic() - began > START_S or crashing or not self.members:
                return brokers or self._report_no_broker(containers)
            terminal.live("compose", f"waiting for the brokers · {len(brokers)} registered · {seconds(time.monotonic() - began)}")
            time.sleep(1)

    def _report_no_broker(self, containers: list[Container]) -> dict[int, admin.Endpoint]:
        try:
            return self._list_brokers(strict=True)
        except OrdealError as error:
            suspect = min(containers, key=lambda container: (container.running, not container.fields["RestartCount"]))
            logs = self._docker.run("logs", "--tail", str(LOG_LINES), suspect.id, check=False)
            error.detail = f"{error.detail}\nthe log of {suspect.service} ends with:\n{logs.stdout}{logs.stderr}".strip()
            raise

    def _adopt(self, containers: list[Container]) -> None:
        """Starts an agent for each new container, and ends those of containers that have exited."""
        containers = [container for container in containers if container.has_own_network]
        known = {container.id: member for member, container in self._containers.items()}
        services = Counter(container.service for container in containers)
        self._containers = {}
        for container in containers:
            if not (member := known.pop(container.id, None)):
                name = container.service if services[container.service] == 1 else container.name
                member = Member(name, AgentLink(name, ["sh"], shlex.quote(sys.executable) + " -I"))
                self.members.append(member)
                member.agent.call("adopt", container=container.id)
            self._containers[member] = container
        for member in known.values():
            self.members.remove(member)
            member.agent.close()
        in_parallel(Member.refresh, self.members)

    def _list_brokers(self, strict: bool) -> dict[int, admin.Endpoint]:
        """Tries the published ports first, because those listeners are meant for clients."""
        if "bootstrap" in self.spec.target_options:
            candidates = admin.endpoints(self.spec.target_options["bootstrap"])
        else:
            candidates = [("localhost", port) for container in self._containers.values() for _, port in container.published]
            candidates += [(member.name, port) for member in self.members for port in member.ports]

        def list_at(at: admin.Endpoint) -> dict[int, admin.Endpoint] | OrdealError:
            try:
                return admin.discover_brokers([at], self.dial, PROBE_S)
            except OrdealError as error:
                return error

        results = in_parallel(list_at, dict.fromkeys(candidates))
        if found := [result for result in results if isinstance(result, dict)]:
            return max(found, key=lambda brokers: (all(map(self._owners, brokers.values())), len(brokers)))
        if not strict:
            return {}
        errors = [result for result in results if isinstance(result, OrdealError)]
        hint = "with TLS or SASL, add --client-config; containers that use another network stack, such as the host's, are not supported"
        unanswered = OrdealError("no container responds to the Kafka protocol", hint, detail="\n".join(error.detail for error in errors))
        raise next((error for error in errors if isinstance(error, LoginFailed)), unanswered)

    def _by_name(self, host: str) -> list[Member]:
        return [m for m, container in self._containers.items() if host.lower() in container.dns_names or host in m.addresses]

    def _by_published_port(self, at: admin.Endpoint) -> list[Member]:
        own = network.addresses(os.getpid())
        if not any(address in own or network.is_loopback(address) for address, _ in routes.resolve(at)):
            return []
        return [member for member, container in self._containers.items() if any(port == at[1] for _, port in container.published)]

    def _owners(self, at: admin.Endpoint) -> list[Member]:
        return self._by_name(at[0]) or self._by_published_port(at)

    def locate(self, at: admin.Endpoint) -> list[admin.Endpoint]:
        """This machine cannot resolve Docker's names. A container that is down has no address."""
        if named := self._by_name(at[0]):
            return [(address, at[1]) for address in named[0].addresses]
        published = [found for member in self._by_published_port(at) for found in self._containers[member].published]
        return [found for found in published if found[1] == at[1]] or routes.resolve(at)

    def published_ports(self) -> set[int]:
        return {port for member, container in self._containers.items() if member.is_broker for _, port in container.published}

    def _check_containers(self) -> None:
        if not {"proc.kill", "proc.restart"} & set(self.spec.faults):
            return
        for member, container in self._containers.items():
            if container.fields["HostConfig"]["AutoRemove"]:
                raise usage(f"{member.name} was started with --rm, so a kill or a restart would remove it", "start it without --rm")
            if container.has_tmpfs and not self._project and not self.spec.target_options.get("allow_data_loss"):
                raise usage(f"{member.name} has a tmpfs mount, whose data a kill or a restart destroys", "add --allow-data-loss")

    def agree(self, terminal: Terminal) -> None:
        if self._project:
            terminal.lines(f"    {line}" for line in self.listing())
        else:
            consent.ask(self.spec, "these containers", self.listing(), terminal)

    def is_disposable(self) -> bool:
        return self._project is not None

    def versions(self) -> dict[str, str]:
        images = {container.fields["Config"]["Image"] for member, container in self._containers.items() if member.is_broker}
        return ({} if self._project else super().versions()) | {"broker image": ", ".join(sorted(images))}

    def prepare(self, run: Path) -> None:
        self._run = run

    def close(self) -> None:
        super().close()
        run, project, self._run, self._project = self._run, self._project, None, None
        for member, container in self._containers.items() if run else ():
            assert run
            self.folder(run, member.node).mkdir(parents=True, exist_ok=True)
            with self.log(run, member.node).open("wb") as log:
                subprocess.run([self._docker.program, "logs", "--since", self._since, container.id], stdout=log, stderr=log)
        if project:
            projects.remove_project(self._docker, project.name)


TARGET = DockerCluster
