"""`--target ssh`: any Kafka-protocol brokers on the hosts of an inventory, which a remote shell reaches."""

import os
from typing import Any

from ordeal.config.spec import Spec
from ordeal.errors import OrdealError, usage
from ordeal.injection.delegate import in_parallel
from ordeal.kafka import admin
from ordeal.targets.disturbed import DisturbedCluster, member_links
from ordeal.targets.disturbed.agent import network
from ordeal.targets.disturbed.agent_link import AgentLink
from ordeal.targets.disturbed.members import Member
from ordeal.targets.external import consent, routes
from ordeal.terminal import Terminal

WIPE = "node.amnesia"


class SshCluster(DisturbedCluster):
    name = "ssh"
    title = "a cluster on remote hosts"
    OPTIONS = (*DisturbedCluster.OPTIONS, "inventory")
    dns_verbs = ()  # they would affect every program on the host

    def __init__(self, spec: Spec):
        super().__init__(spec)
        self._starts: dict[Member, str] = {}  # if the plan needs these commands

    @classmethod
    def add_options(cls, p: Any) -> None:
        text = "the hosts to reach by SSH, and the commands that start their brokers"
        p.add_argument("--inventory", metavar="FILE", type=os.path.abspath, help=text)

    def process_verbs(self) -> tuple[str, ...]:
        return (*super().process_verbs(), WIPE)

    def discover(self, terminal: Terminal) -> dict[int, admin.Endpoint]:
        from ordeal.targets.ssh import inventory

        given = self.spec.target_options
        if "inventory" not in given:
            raise usage("--target ssh needs --inventory FILE", inventory.HELP)
        hosts = inventory.read(given["inventory"])
        self.check_data_loss()
        if WIPE in self.spec.faults and (lacking := [host.name for host in hosts if "wipe" not in host.commands]):
            raise usage(f"plan {self.spec.plan_name}: {WIPE} needs a `wipe` command for {lacking[0]}", inventory.HELP)

        def connect(host: inventory.Host) -> Member:
            member = Member(host.name, AgentLink(host.name, host.shell, host.python), f"start its broker with: {host.commands['start']}")
            self.members.append(member)
            member.agent.call("adopt", kind="service", port=host.port, commands=host.commands)
            member.refresh()
            if not member.pid:
                hint = "start the broker, set its `port` in the inventory, or run the agent as root with `python: sudo -n python3`"
                raise OrdealError(f"{host.name}: the agent sees no process that listens on port {host.port}", hint)
            if set(self.spec.faults) & {"proc.kill", "proc.restart", WIPE}:
                self._starts[member] = host.commands["start"]
            return member

        members = dict(zip(in_parallel(connect, hosts), hosts, strict=True))
        self._check_own_address()
        servers = [(name, host.port) for member, host in members.items() for name in member.unique_addresses(self.members)]
        brokers = admin.discover_brokers(admin.endpoints(given["bootstrap"]) if "bootstrap" in given else servers, self.dial)
        for node, at in brokers.items():
            addresses = {address for address, _ in routes.resolve(at)}
            declared = [member for member, host in members.items() if host.node == node]
            listening = [member for member in members if addresses & set(member.addresses) and at[1] in member.ports]
            self.match(node, at, declared or listening, "hosts", "list every broker's host in the inventory, with its `node` id if needed")
        return brokers

    def _check_own_address(self) -> None:
        """A partition of this machine would also disconnect the clients and the agents."""
        own = set(network.addresses(os.getpid()))
        for member in self.members if set(self.spec.faults) & set(member_links.VERBS) else ():
            if own & set(member.unique_addresses(self.members)):
                raise usage(
                    f"{member.name} has an address of this machine, so its links cannot be blocked", "run Ordeal on another machine"
                )

    def agree(self, terminal: Terminal) -> None:
        starts = {member: start for member, start in self._starts.items() if member in self.members}
        unproven = [m.name for m, start in starts.items() if not m.agent.call("check_start", command=start, may_run=False)]
        remark = f"The start command cannot be tried while the broker runs on {', '.join(sorted(unproven))}; a `unit` can."
        consent.ask(self.spec, "these hosts", self.listing(), terminal, [remark] if unproven else [])
        for member, start in starts.items():
            member.agent.call("check_start", command=start, may_run=True)
            member.agent.call("require_running")  # of ZooKeeper and controllers too


TARGET = SshCluster
