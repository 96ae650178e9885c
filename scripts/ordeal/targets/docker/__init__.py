"""`--target docker`: any Kafka-protocol brokers in a user's containers, which run already or come from a Compose file."""

import argparse
import os
import re
import shlex
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Collection
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.config.spec import Spec
from ordeal.errors import OrdealError, usage
from ordeal.injection.delegate import in_parallel
from ordeal.kafka import admin
from ordeal.repeated_options import CommaList
from ordeal.targets.disturbed import DisturbedCluster, inter_broker_listener, unanswered
from ordeal.targets.disturbed.agent import network
from ordeal.targets.disturbed.agent_link import AgentLink
from ordeal.targets.disturbed.member_processes import MemberProcesses
from ordeal.targets.disturbed.members import Member, data_directories
from ordeal.targets.docker import member_machines, project_machines, projects
from ordeal.targets.docker.files import OF_A_BROKER
from ordeal.targets.docker.project import Project
from ordeal.targets.docker.projects import Container
from ordeal.targets.external import consent, routes
from ordeal.terminal import Terminal, count, seconds
from ordeal.testbed.containers import Docker

SETTLE_S, START_S = 15, 240
LOG_LINES, RESTARTS_MAX = 15, 6
OF_A_PROJECT = ("compose_profile", "allow_shared", "broker_data")
THIS_MACHINE = ("host.docker.internal", "gateway.docker.internal", "kubernetes.docker.internal", "host.containers.internal")
START_POLL_S = 1  # each attempt runs the Docker client


class _OneOrMore(argparse.Action):
    """Stores one value as a string, which is what trial.json has for a single file, and several as a list."""

    def __call__(self, parser: object, namespace: argparse.Namespace, values: Any, option_string: str | None = None) -> None:
        earlier = getattr(namespace, self.dest)
        setattr(namespace, self.dest, [*_listed(earlier), values] if earlier else values)


def _listed(value: str | list[str]) -> list[str]:
    return [value] if isinstance(value, str) else value


def _has_broker_settings(container: Container) -> bool:
    settings = str([container.fields["Config"][key] for key in ("Env", "Entrypoint", "Cmd")])
    return bool(OF_A_BROKER.search(settings)) and not re.search(r"process.roles=controller(?!,)", settings, re.IGNORECASE)


class DockerCluster(DisturbedCluster):
    name = "docker"
    title = "a cluster in Docker"
    OPTIONS = (*DisturbedCluster.OPTIONS, "compose", "containers", *OF_A_PROJECT)

    def __init__(self, spec: Spec):
        super().__init__(spec)
        self._docker = Docker()
        self._project: Project | None = None  # once it has been started
        self._containers: dict[Member, Container] = {}
        self._service: str = (spec.app or {}).get("service", "")
        self._application: Container | None = None  # of that service; it never runs
        self._machines: project_machines.ProjectMachines | None = None
        self._run: Path | None = None
        self._finished = False
        self._since = str(int(time.time()))

    @classmethod
    def add_options(cls, p: Any) -> None:
        text = "a Compose file, of which an isolated copy is started and removed; can be repeated"
        p.add_argument("--compose", metavar="FILE", type=os.path.abspath, action=_OneOrMore, help=text)
        p.add_argument("--compose-profile", metavar="NAME", action="append", help="with --compose: a profile to enable; can be repeated")
        text = "with --compose: start the project even if parts of it cannot be isolated from this machine"
        p.add_argument("--allow-shared", action="store_true", default=None, help=text)
        text = "with --compose: the brokers' data directory in their containers, for disk faults (default: log.dirs, or their only volume)"
        p.add_argument("--broker-data", metavar="DIR", help=text)
        text = "running containers, separated by commas; each is a name, project=NAME or label=KEY=VALUE"
        p.add_argument("--containers", action=CommaList, metavar="LIST", help=text)

    @property
    def has_machines(self) -> bool:
        return "compose" in self.spec.target_options and os.geteuid() == 0

    def process_verbs(self) -> tuple[str, ...]:
        return (*super().process_verbs(), *(member_machines.VERBS if self.has_machines else ()))

    def discover(self, terminal: Terminal) -> dict[int, admin.Endpoint]:
        given = self.spec.target_options
        if ("compose" in given) == ("containers" in given):
            raise usage("--target docker needs either --compose FILE or --containers LIST")
        for option in OF_A_PROJECT:
            if option in given and "compose" not in given:
                raise usage(f"--{option.replace('_', '-')} needs --compose")
        self.check_data_loss()
        self._docker = projects.local_engine()
        if "Docker Desktop" in self._docker.run("info", "--format", "{{.OperatingSystem}}").stdout:
            hint = "use Docker Engine, or --target external with --during"
            raise OrdealError("Docker Desktop runs containers in a virtual machine, where Ordeal cannot reach their processes", hint)
        if left := projects.abandoned_projects(self._docker):
            terminal.line(f"  A killed trial has left {', '.join(left)}; remove that with: {paths.COMMAND} clean")
        if "compose" in given:
            brokers = self._start_project(Project(self._docker, _listed(given["compose"]), given.get("compose_profile", ())), terminal)
        else:
            self._adopt(projects.select(self._docker, given["containers"]))
            brokers = self._list_brokers(strict=True)
        for node, at in brokers.items():
            hint = "select every broker's container, or name another listener with --bootstrap"
            self.match(node, at, self._advertisers(at), "containers by name, address or published port", hint)
        self._check_containers()
        return brokers

    def _start_project(self, project: Project, terminal: Terminal) -> dict[int, admin.Endpoint]:
        services = sorted(project.model["services"])
        if self._service and self._service not in services:
            raise usage(f"the Compose file has no service {self._service}", f"use one of: {', '.join(services)}")
        what = f"new containers of these services on {projects.endpoint(self._docker)}"
        consent.ask(self.spec, what, services, terminal, project.description(), project.shared)
        began, self._project = time.monotonic(), project
        terminal.live("compose", "starting the project")
        project.start(lambda shared: consent.permit_shared(self.spec, terminal, shared), without=self._service)
        if self._service:
            self._application = project.create(self._service)
            self.spec.app["image"] = self._docker.run("commit", self._application.id).stdout.strip()  # it has the service's settings
        brokers = self._await_brokers(project, terminal)
        terminal.phase(
            "compose", f"{count(len(self.members), 'container')} of project {project.name} in {seconds(time.monotonic() - began)}"
        )
        return brokers

    def _await_brokers(self, project: Project, terminal: Terminal) -> dict[int, admin.Endpoint]:
        """Other containers of the brokers' image may be slow brokers, controllers or tools, so the list must be stable for a while."""
        began = changed = time.monotonic()
        brokers: dict[int, admin.Endpoint] = {}
        while True:
            containers = [container for container in project.containers() if container.service != self._service]
            self._adopt([container for container in containers if container.running])
            if (found := self._list_brokers(strict=False)) != brokers:
                brokers, changed = found, time.monotonic()
            registered = [self._containers[member] for at in brokers.values() for member in self._advertisers(at)]
            alike = [one for one in self._containers.values() if any(one.fields["Image"] == other.fields["Image"] for other in registered)]
            expected = sum(map(_has_broker_settings, alike)) if all(map(_has_broker_settings, registered)) else len(alike)
            settled = time.monotonic() - changed > SETTLE_S and len(brokers) >= min(self.spec.rf, expected)
            if brokers and (len(brokers) >= len(alike) or settled):
                return brokers
            crashing = not brokers and any(container.fields["RestartCount"] >= RESTARTS_MAX for container in containers)
            if time.monotonic() - began > START_S or crashing or not self.members:
                return brokers or self._report_no_broker(containers)
            terminal.live("compose", f"waiting for the brokers · {len(brokers)} registered · {seconds(time.monotonic() - began)}")
            time.sleep(START_POLL_S)

    def _report_no_broker(self, containers: list[Container]) -> dict[int, admin.Endpoint]:
        try:
            return self._list_brokers(strict=True)
        except OrdealError as error:
            suspect = min(containers, key=lambda container: (container.running, not container.fields["RestartCount"]))
            error.detail = f"{error.detail}\n{self._end_of_log(suspect)}".strip()
            raise

    def _end_of_log(self, container: Container) -> str:
        logs = self._docker.run("logs", "--tail", str(LOG_LINES), container.id, check=False)
        return f"the log of {container.service} ends with:\n{logs.stdout}{logs.stderr}"

    def _adopt(self, containers: list[Container]) -> None:
        """Starts an agent for each new container, and ends those of containers that have exited."""
        containers = [container for container in containers if container.has_own_network]
        known = {container.id: member for member, container in self._containers.items()}
        services = Counter(container.service for container in containers)
        self._containers = {}
        for container in containers:
            if not (member := known.pop(container.id, None)):
                name = container.service if services[container.service] == 1 else container.name
                member = Member(name, AgentLink(name, ["sh"], shlex.quote(sys.executable) + " -I"), f"run: docker restart {container.name}")
                self.members.append(member)
                member.agent.call("adopt", kind="container", container=container.id)
            self._containers[member] = container
        for member in known.values():
            self.release(member)
        in_parallel(Member.refresh, self.members)

    def _list_brokers(self, strict: bool) -> dict[int, admin.Endpoint]:
        """Prefers the listener that the application's service names, and otherwise a published one, which is meant for clients."""
        candidates = [(member.name, port) for member in self.members for port in member.ports]
        if "bootstrap" in self.spec.target_options:
            candidates = admin.endpoints(self.spec.target_options["bootstrap"])
        elif self._application:
            candidates = [at for at in candidates if self._is_used(at)] or candidates
        else:
            candidates[:0] = [("localhost", port) for container in self._containers.values() for _, port in container.published]
        found, errors = self.listings(candidates)
        if found:
            return max(found, key=self._rank)
        if not strict:
            return {}
        hint = "with TLS or SASL, add --client-config; containers that use another network stack, such as the host's, are not supported"
        raise unanswered(errors, "no container responds to the Kafka protocol", hint)

    def _rank(self, brokers: dict[int, admin.Endpoint]) -> tuple[bool, bool, int]:
        internal = all(self.owners(host) for host, _ in brokers.values())
        return all(map(self._advertisers, brokers.values())), bool(self._service) and internal, len(brokers)

    def _is_used(self, at: admin.Endpoint) -> bool:
        """Whether the application's service names that port of a container."""
        return bool(self._application and any(self._application.mentions(name, at[1]) for name in self.aliases(at[0])))

    def aliases(self, host: str) -> set[str]:
        return {name for member in self.owners(host) for name in self._containers[member].dns_names}

    def relayed(self) -> dict[int, admin.Endpoint]:
        """An application also reaches one port of each other container."""
        others = {}
        for member, container in self._containers.items() if self.spec.app else ():
            endpoints = [(container.name, port) for port in (*member.ports, *container.exposed_ports)]
            if endpoints and not member.is_broker:
                others[member.node] = max(endpoints, key=self._is_used)
        return self.brokers | others

    def app_options(self) -> list[str]:
        return self._application.mount_options() if self._application else []

    def owners(self, host: str) -> list[Member]:
        return [m for m, container in self._containers.items() if host.lower() in container.dns_names or host in m.addresses]

    def _published(self, at: admin.Endpoint) -> list[tuple[Member, admin.Endpoint]]:
        """Returns the containers that publish this address of this machine, and where they really publish it."""
        own = network.addresses(os.getpid())
        if at[0] not in THIS_MACHINE and not any(address in own or network.is_loopback(address) for address, _ in routes.resolve(at)):
            return []
        port = self._project.published_as(*at) if self._project else at[1]
        return [(member, found) for member, container in self._containers.items() for found in container.published if found[1] == port]

    def _advertisers(self, at: admin.Endpoint) -> list[Member]:
        return self.owners(at[0]) or list(dict(self._published(at)))

    def locate(self, at: admin.Endpoint) -> list[admin.Endpoint]:
        """A container that is down has no address. Any address outside a project may belong to the user's own stack."""
        if named := self.owners(at[0]):
            return [(address, at[1]) for address in named[0].addresses]
        return [found for _, found in self._published(at)] or ([] if self._project else routes.resolve(at))

    def is_needed(self, member: Member) -> bool:
        return super().is_needed(member) or any(self._is_used((member.name, port)) for port in member.ports)

    def release(self, member: Member) -> None:
        super().release(member)
        self._containers.pop(member, None)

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
            consent.ask(self.spec, f"these containers on {projects.endpoint(self._docker)}", self.listing(), terminal)

    def why_no_markers(self) -> str:
        """Only Docker Desktop defines the names of this machine by itself."""
        settings, first = self.survey.defaults, next(member for member in self.members if member.node == min(self.brokers))
        hosts = dict(re.findall(r"([\w-]+)://([^,]*):", settings.get("advertised.listeners", "").lower()))
        host = hosts.get(inter_broker_listener(settings).lower(), "")
        if host not in THIS_MACHINE or self.owners(host) or host in str(self._containers[first].fields["HostConfig"]["ExtraHosts"]):
            return ""
        return f"{first.name} cannot resolve {host}, the host of its inter-broker listener; add it to extra_hosts"

    def is_disposable(self) -> bool:
        return self._project is not None

    def versions(self) -> dict[str, str]:
        images = {container.fields["Config"]["Image"] for member, container in self._containers.items() if member.is_broker}
        return ({} if self._project else super().versions()) | {"broker image": ", ".join(sorted(images))}

    def process_injector(self) -> MemberProcesses:
        kind = member_machines.MemberMachines if self._needs(member_machines.VERBS) else MemberProcesses
        return kind(self.members, self.process_verbs(), self.member_changed, self.serves)

    def _needs(self, verbs: Collection[str]) -> bool:
        return self.has_machines and any(verb in verbs for verb in self.spec.faults)

    def prepare(self, run: Path) -> None:
        self._run = run
        if self._project and self._needs(member_machines.VERBS):
            machines = [self._machine(member, run.resolve()) for member in self.members if member.is_broker]
            self._machines = project_machines.ProjectMachines(self._docker, self._project, machines, self._follow)
            self.injectors = (*self.injectors, self._machines)
            self._machines.save_data()

    def _machine(self, member: Member, run: Path) -> project_machines.Machine:
        container, directories = self._containers[member], []
        if member.name != container.service:
            raise usage(f"the service {container.service} has several containers, but disk and clock faults need one service per broker")
        if self._needs(member_machines.OF_DISKS):
            directories = self._data_directories(member)
        clock = self.folder(run, member.node) / "clock" if self._needs(member_machines.OF_CLOCKS) else None
        preload = project_machines.preloaded(container, member.agent.call("server_pids"))
        return project_machines.Machine(member, container, directories, self.data(run, member.node), clock, preload)

    def _data_directories(self, member: Member) -> list[str]:
        given = self.spec.target_options.get("broker_data")
        settings = (
            {"log.dirs": given} if given else self.settings_of(member.node, self.brokers[member.node]) if self.survey.defaults else {}
        )
        if directories := data_directories(settings, str(Path(f"/proc/{member.pid}/cwd").readlink())):
            return [one for one in directories if not any(str(parent) in directories for parent in Path(one).parents)]
        volumes = [mount["Destination"] for mount in self._containers[member].fields["Mounts"] if mount["RW"]]
        opened = [Path(os.path.realpath(link)) for pid in member.agent.call("server_pids") for link in Path(f"/proc/{pid}/fd").iterdir()]
        if len(volumes) != 1 or not any(file.is_relative_to(volumes[0]) for file in opened):
            raise usage(f"{member.name} does not report log.dirs, which disk faults need", "name the directory with --broker-data")
        self.verdict_notes.append(f"the brokers do not report log.dirs, so disk faults act on their volume {volumes[0]}")
        return volumes

    def _follow(self, member: Member, container: Container) -> None:
        assert self.processes
        self._containers[member] = container
        member.agent.call("adopt", kind="container", container=container.id)
        try:
            self.processes.await_serving(member)
        except OrdealError as error:
            error.detail = self._end_of_log(container)
            raise

    def release_disks(self) -> None:
        if self._machines and self.processes:
            self.processes.close()
            self._machines.release()

    def finish(self, run: Path) -> None:
        super().finish(run)
        if self._project and (blocked := self._project.blocked_connections()):
            self.verdict_notes.append(blocked)
        self._finished = True

    def close(self) -> None:
        super().close()
        run, project, self._run, self._project = self._run, self._project, None, None
        for member, container in self._containers.items() if run else ():
            assert run
            self.folder(run, member.node).mkdir(parents=True, exist_ok=True)
            with self.log(run, member.node).open("wb") as log:
                subprocess.run([self._docker.program, "logs", "--since", self._since, container.id], stdout=log, stderr=log)
        try:
            if project:
                if not self._finished and (blocked := project.blocked_connections()):  # no verdict will report them
                    print(f"ordeal: {blocked}", file=sys.stderr)
                projects.remove_project(self._docker, project.name)
        except OrdealError as error:  # the trial still gets its verdict
            print(f"{error.detail}\nordeal: the project was not removed: {error.message}; run {paths.COMMAND} clean", file=sys.stderr)


TARGET = DockerCluster
