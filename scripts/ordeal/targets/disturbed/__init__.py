"""An external cluster whose brokers get faults too, from one agent per container or host."""

import atexit
import functools
import itertools
import re
import sys
from collections.abc import Iterable
from typing import Any

from ordeal import layout
from ordeal.config import plans, scenarios
from ordeal.config.spec import Spec
from ordeal.errors import OrdealError, usage
from ordeal.injection.delegate import in_parallel
from ordeal.kafka import admin, survey
from ordeal.kafka.security import LoginFailed
from ordeal.targets.base import Target
from ordeal.targets.disturbed import member_links
from ordeal.targets.disturbed.member_dns import MemberDns
from ordeal.targets.disturbed.member_links import MemberLinks
from ordeal.targets.disturbed.member_processes import MemberProcesses
from ordeal.targets.disturbed.members import Member
from ordeal.targets.external import ExternalCluster, routes
from ordeal.terminal import Terminal

OTHERS_MAX = 9  # the trial's network has addresses for this many members that are not brokers
SERVES_S = 2
PROBE_S = 2
BETWEEN_BROKERS = re.compile("follower|minority|all - controller|brokers-not-clients")  # in the steps of the default plan
DESTROY_DATA = ("node.amnesia", "node.rollback", "disk.wipe", "disk.truncate", "disk.bitflip", "disk.fsync_lie")


def unanswered(errors: list[OrdealError], message: str, hint: str) -> OrdealError:
    """A failed login is the most telling of the reasons that no broker was found."""
    general = OrdealError(message, hint, detail="\n".join(error.detail for error in errors))
    return next((error for error in errors if isinstance(error, LoginFailed)), general)


def inter_broker_listener(settings: dict[str, str]) -> str:
    known = re.findall(r"([\w-]+)://", settings.get("listeners", "").upper())
    names = (settings.get("inter.broker.listener.name"), "REPLICATION", settings.get("security.inter.broker.protocol"))
    return next((name.upper() for name in names if name and name.upper() in known), "")


class DisturbedCluster(ExternalCluster):
    """A subclass fills `members` in discover(), and sets the `node` of each one that is a broker."""

    OPTIONS: tuple[str, ...] = ("bootstrap", "client_config", "like", "cluster_defaults", "dry_run", "allow_data_loss")
    defaults = {"plan": "mixed"}
    only_for_trials = True
    permitted_requests = ("partition.move", "partition.elect", "partition.add", "topic.set", "clients.pause")
    dns_verbs: tuple[str, ...] = MemberDns.verbs
    start_s = converge_s = 180

    def __init__(self, spec: Spec):
        super().__init__(spec)
        self.members: list[Member] = []
        self.processes: MemberProcesses | None = None
        self._lacks_zookeeper = False
        self._links: MemberLinks | None = None

    @classmethod
    def add_options(cls, p: Any) -> None:
        """ExternalCluster adds the shared options."""

    def published_ports(self) -> set[int]:
        return set()

    def process_verbs(self) -> tuple[str, ...]:
        return ("proc.kill", "proc.pause", "proc.restart")

    def broker_verbs(self) -> tuple[str, ...]:
        return (*super().broker_verbs(), *self.process_verbs(), *member_links.VERBS, *self.dns_verbs, *self.permitted_requests)

    def affects_brokers(self, step: dict[str, Any]) -> bool:
        if self._lacks_zookeeper and scenarios.names_zookeeper(step):
            return False
        if len(self.brokers) == 1 and self.spec.plan_name == self.defaults["plan"] and BETWEEN_BROKERS.search(str(step)):
            return False
        return step.get("do") in self.broker_verbs() and member_links.supports(step.get("params") or {})

    def check_data_loss(self) -> None:
        for verb in DESTROY_DATA if not self.spec.target_options.get("allow_data_loss") else ():
            if verb in self.spec.faults:
                raise usage(f"plan {self.spec.plan_name}: {verb} destroys a broker's data", "add --allow-data-loss")

    def _check_existing_topics(self) -> None:
        """A plan may choose the workload's topics. Added partitions and expired records cannot be restored."""
        listed = {topic["name"] for topic in self.spec.workload_extra.get("topics", ())}
        existing, verbs = listed & self.survey.topics.keys(), {"partition.add", "topic.set"} & set(self.spec.faults)
        if existing and verbs and not (self.is_disposable() or self.spec.target_options.get("allow_data_loss")):
            raise usage(f"plan {self.spec.plan_name}: {min(verbs)} may change the existing topic {min(existing)}", "add --allow-data-loss")

    def listings(self, candidates: Iterable[admin.Endpoint]) -> tuple[list[dict[int, admin.Endpoint]], list[OrdealError]]:
        """Returns the brokers that each candidate lists, and the errors of the other candidates."""

        def list_at(at: admin.Endpoint) -> dict[int, admin.Endpoint] | OrdealError:
            try:
                return admin.discover_brokers([at], self.dial, PROBE_S)
            except OrdealError as error:
                return error

        results = in_parallel(list_at, dict.fromkeys(candidates))
        return [one for one in results if isinstance(one, dict)], [one for one in results if isinstance(one, OrdealError)]

    def make_ready(self, terminal: Terminal) -> None:
        atexit.register(self.close)  # the trial may fail before it takes charge of the target
        try:
            super().make_ready(terminal)
        except BaseException:
            self.close()
            raise

    def _add_injectors(self, terminal: Terminal) -> None:
        if self.network != "own":
            raise OrdealError(f"--target {self.name} cannot be used: {self.why_no_links}", "use --target external with --during")
        if self.spec.needs_zookeeper:
            self._resolve_zookeeper()
        self._trim_plan(terminal)  # now that the members are known
        plan = plans.parse(self.spec.plan_text.encode(), self.spec.plan_name).fields
        self._check_names(plan)
        self._check_existing_topics()
        others, voters = [member for member in self.members if not member.is_broker], self._voter_ids()
        for member in list(others) if len(others) > OTHERS_MAX else ():
            if member not in voters and member.name not in scenarios.named_hosts(plan) and not self.is_needed(member):
                others.remove(member)
                self.release(member)
        if len(others) > OTHERS_MAX:
            raise usage(f"the plan and the brokers use {len(others)} other containers or hosts, and at most {OTHERS_MAX} are supported")
        free = (node for node in itertools.count(layout.FIRST_METADATA_NODE) if node not in (*self.nodes(), *voters.values()))
        for member in others:
            member.node = voters[member] if member in voters else next(free)
        super()._add_injectors(terminal)
        ports = {port for _, port in self.brokers.values()} | self.published_ports()
        links = MemberLinks(self.members, ports, self.spec.seed, self.poll)
        if set(self.spec.faults) & {*links.verbs, *self.dns_verbs}:
            if scenarios.names_listeners(plan):
                in_parallel(self._read_listeners, self.members)
            links.survey()
            self._links = links
        self.processes = self.process_injector()
        for member in self.members:
            if member.is_broker and not self.is_disposable():
                member.agent.call("require_running")
        self.injectors = (*self.injectors, links, self.processes, *([MemberDns(self.members, links)] if self.dns_verbs else []))

    def _resolve_zookeeper(self) -> None:
        """Replaces that role with the members in `zookeeper.connect`. Without any, its steps are left out."""
        servers = self.survey.defaults.get("zookeeper.connect", "").partition("/")[0].replace(",", " ").split()
        names = {m.name for server in servers for m in self.owners(re.sub(r":\d+$|[\[\]]", "", server)) if not m.is_broker}
        self.spec.needs_zookeeper, self._lacks_zookeeper = False, not names
        if names:
            plan = plans.parse(self.spec.plan_text.encode(), self.spec.plan_name).fields
            scenarios.replace_zookeeper(plan, " | ".join(f"host({name})" for name in sorted(names)))
            self.spec.plan_text = plans.as_text(plan)
        else:
            self.verdict_notes.append("no ZooKeeper server was found among the cluster's hosts, so its faults were left out")

    def poll(self) -> None:
        """Marks the members that are being replaced."""

    def is_needed(self, member: Member) -> bool:
        """Whether a broker is a client of it, as of ZooKeeper."""
        peers = (peer for broker in self.members if broker.is_broker for peer in broker.peers)
        return any(address in member.addresses and port in member.ports for address, port in peers)

    def release(self, member: Member) -> None:
        """Leaves out a member that no fault has affected."""
        self.members.remove(member)
        member.agent.close()

    def _voter_ids(self) -> dict[Member, int]:
        """Dedicated controllers keep their node ids, so that the role `controller` selects one of them."""
        listed = self.survey.defaults.get("controller.quorum.voters", "")
        voters = ((int(number), self.owners(host)) for number, host in re.findall(r"(\d{1,5})@\[?([^,\]]+)\]?:\d+", listed))
        return {found[0]: number for number, found in voters if len(found) == 1 and number not in self.brokers}

    def owners(self, host: str) -> list[Member]:
        """Returns the members with that name or address."""
        addresses = {address for address, _ in routes.resolve((host, 0))}
        return [member for member in self.members if member.name == host or addresses & set(member.unique_addresses(self.members))]

    def process_injector(self) -> MemberProcesses:
        return MemberProcesses(self.members, self.process_verbs(), self.member_changed, self.serves)

    def settings_of(self, node: int, at: admin.Endpoint) -> dict[str, str]:
        return survey.broker_settings(functools.partial(admin.call, at, dial=self.dial), node)

    def _read_listeners(self, member: Member) -> None:
        """A member that is not a broker may be ZooKeeper or a controller, so all its ports count as `control`."""
        if not member.is_broker:
            member.listeners = {"control": member.ports}
            return
        settings = self.settings_of(member.node, self.brokers[member.node])
        ports = {name.upper(): int(port) for name, port in re.findall(r"([\w-]+)://[^,]*:(\d+)", settings.get("listeners", ""))}
        replication = [ports[name]] if (name := inter_broker_listener(settings)) in ports else []
        if not replication:
            raise usage(f"plan {self.spec.plan_name} has `listeners`, but {member.name} does not report its inter-broker listener")
        control = [ports[name] for name in settings.get("controller.listener.names", "").upper().split(",") if name in ports]
        member.listeners = {"replication": replication, "control": control}

    def _check_names(self, plan: dict[str, Any]) -> None:
        known = [member.name for member in self.members]
        for name in scenarios.named_hosts(plan):
            if name not in known:
                raise usage(f"plan {self.spec.plan_name}: there is no host({name})", f"use one of: {', '.join(known)}")

    def listing(self) -> list[str]:
        ordered = sorted(self.members, key=lambda member: member.node)
        return [f"{m.host:<6} {m.name}" + (f" (broker at {self.address(m.node)})" if m.is_broker else "") for m in ordered]

    def match(self, node: int, at: admin.Endpoint, found: list[Member], what: str, hint: str) -> None:
        if len(found) != 1 or found[0].is_broker:
            names = " and ".join(member.name for member in found) if len(found) > 1 else f"none of the {what}"
            raise usage(f"broker {node} is advertised as {admin.address_text(at)}, which matches {names}", hint)
        found[0].node, found[0].is_broker = node, True

    def member_changed(self, member: Member) -> None:
        assert self.routes
        self.routes.refresh()
        if self._links:
            self._links.apply()

    def serves(self, member: Member) -> bool:
        if not member.is_broker:
            return bool(member.pid)
        try:
            return bool(admin.call(self.brokers[member.node], "Metadata", 1, {"Topics": []}, SERVES_S, self.dial)["Brokers"])
        except OrdealError:
            return False

    def has_lost_topic(self) -> bool:
        try:
            views = [admin.call(at, "Metadata", 1, {"Topics": None}, SERVES_S, self.dial) for at in self.brokers.values()]
        except OrdealError:
            return False
        sizes = [len(topic["Partitions"]) for view in views for topic in view["Topics"] if topic["Name"].startswith(self.spec.topic)]
        expected = 1 if "partition.add" in self.spec.faults else self.spec.partitions
        is_known = "topics" not in self.spec.workload_extra and all(len(view["Brokers"]) == len(views) for view in views)
        return is_known and max(sizes, default=0) < expected

    def hosts(self) -> list[dict[str, Any]]:
        names = {member.host: member.name for member in self.members}
        hosts = super().hosts()
        for number, member in enumerate((member for member in self.members if not member.is_broker), layout.FIRST_METADATA_NODE):
            assert self.routes
            dialled = self.routes.dialled(member.node) or f"127.77.1.{number}:9"  # every external host needs an address
            hosts.append({"id": member.host, "ip": layout.node_address(number), "stands_for": dialled, "broker": False})
        return [host | {"name": names[host["id"]]} for host in hosts]

    def not_covered(self) -> list[str]:
        return [*Target.not_covered(self), *self.left_out]

    def close(self) -> None:
        atexit.unregister(self.close)
        members, self.members = self.members, []
        for member in members:  # without threads, which cannot start while the interpreter exits
            member.agent.end()
        problems = [f"{problem}; {member.remedy}" for member in members if (problem := member.agent.close())]
        if problems and not self.is_disposable():
            self.unrestored = [f"the cluster was not restored: {problem}" for problem in problems]
            print("\nACTION NEEDED: the cluster may not be running as it was found.", *problems, sep="\n  ", end="\n\n", file=sys.stderr)
