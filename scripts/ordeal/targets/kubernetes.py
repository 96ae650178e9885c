"""`--target kubernetes`: any Kafka-protocol brokers in pods that are chosen by label."""

import functools
import re
import secrets
import sys
from typing import Any

from ordeal.errors import OrdealError, usage
from ordeal.injection import routes
from ordeal.injection.agent_link import AgentLink
from ordeal.injection.delegate import in_parallel
from ordeal.injection.members import Member
from ordeal.kafka import admin
from ordeal.targets import consent
from ordeal.targets.disturbed import DisturbedCluster, unanswered
from ordeal.terminal import Terminal
from ordeal.testbed.pods import Kubectl, Pod

AGENT_START_S = 90  # longer than kubectl waits for a pod


class KubernetesCluster(DisturbedCluster):
    name = "kubernetes"
    title = "a cluster in Kubernetes"
    OPTIONS = (*DisturbedCluster.OPTIONS, "pods", "namespace", "agent_image")
    converge_s = 500  # the kubelet's back-off lasts up to five minutes

    def __init__(self, spec: Any):
        super().__init__(spec)
        self._pods: dict[Member, Pod] = {}
        self._agents: list[str] = []  # the names of their pods

    @classmethod
    def add_options(cls, p: Any) -> None:
        p.add_argument("--pods", metavar="LABELS", help="with --target kubernetes: a label selector for the pods to disturb")
        p.add_argument("--namespace", metavar="NAME", help="with --target kubernetes: the pods' namespace (default: the context's)")
        text = "with --target kubernetes: an image with python3, nftables and iproute2, for the privileged pods that inject the faults"
        p.add_argument("--agent-image", metavar="IMAGE", help=text)

    @functools.cached_property
    def _kubectl(self) -> Kubectl:
        return Kubectl(self.spec.target_options.get("namespace", ""))

    def discover(self, terminal: Terminal) -> dict[int, admin.Endpoint]:
        given = self.spec.target_options
        if not given.get("pods") or not given.get("agent_image"):
            raise usage("--target kubernetes needs --pods LABELS and --agent-image IMAGE", "see docs/reference/targets.md")
        pods = self._kubectl.select(given["pods"])
        listing = [f"{pod.fields['metadata']['namespace']}/{pod.name} (container {pod.container['name']})" for pod in pods]
        if left := self._kubectl.agents():
            terminal.line(f"  Another trial's agents exist; if it was killed, remove them with: {self._kubectl.line('delete', *left)}")
        where = f"in the namespace {pods[0].fields['metadata']['namespace']} of the context {self._kubectl.context or '(none)'}"
        consent.ask(self.spec, f"these pods {where}, through a privileged pod beside each", listing, terminal)
        terminal.live("agents", "starting their pods")
        self._pods = dict(zip(in_parallel(self._connect, pods), pods, strict=True))
        own = [(member.name, port) for member in self.members for port in member.ports]
        found, errors = self.listings(admin.endpoints(given["bootstrap"]) if "bootstrap" in given else own)
        if not found:
            hint = "if this machine cannot reach pod addresses, name an external listener with --bootstrap; add --client-config for TLS"
            raise unanswered(errors, "no pod responds to the Kafka protocol", hint)
        brokers = max(found, key=lambda listed: (all(self.owners(host) for host, _ in listed.values()), len(listed)))
        for node, at in brokers.items():
            self.match(node, at, self.owners(at[0]) or self._by_other_listener(node, at), "pods", "select every broker's pod")
        return brokers

    def _connect(self, pod: Pod) -> Member:
        name = f"ordeal-agent-{secrets.token_hex(4)}"
        self._agents.append(name)
        shell = self._kubectl.agent_shell(name, pod, self.spec.target_options["agent_image"])
        member = Member(
            pod.name,
            AgentLink(pod.name, shell, "python3", AGENT_START_S),
            f"inspect it with: {self._kubectl.line('describe', 'pod', pod.name)}",
        )
        self.members.append(member)
        member.agent.call("adopt", kind="pod", uid=pod.fields["metadata"]["uid"], container=pod.container["name"])
        member.refresh()
        return member

    def release(self, member: Member) -> None:
        super().release(member)
        del self._pods[member]

    def owners(self, host: str) -> list[Member]:
        return [member for member, pod in self._pods.items() if host in member.addresses or pod.has_name(host)]

    def _by_other_listener(self, node: int, at: admin.Endpoint) -> list[Member]:
        """An external listener names a node or a load balancer, but the listener between the brokers names the pod."""
        hosts = re.findall(r"://\[?([^,\]]*)\]?:\d+", self.settings_of(node, at).get("advertised.listeners", ""))
        return list({member for host in hosts for member in self.owners(host)})

    def locate(self, at: admin.Endpoint) -> list[admin.Endpoint]:
        """This machine may have a route to the pods without resolving their names."""
        return [(address, at[1]) for member in self.owners(at[0]) for address in member.addresses] or routes.resolve(at)

    def agree(self, terminal: Terminal) -> None:
        terminal.lines(f"    {line}" for line in self.listing())

    def versions(self) -> dict[str, str]:
        images = {pod.container["image"] for member, pod in self._pods.items() if member.is_broker}
        return super().versions() | {"broker image": ", ".join(sorted(images))}

    def close(self) -> None:
        """kubectl removes an agent's pod, unless that has failed to start."""
        super().close()
        agents, self._agents = self._agents, []
        try:
            if agents:
                self._kubectl.remove_agents(agents)
        except OrdealError as error:
            print(f"ordeal: the pods {', '.join(agents)} may remain: {error.message}", file=sys.stderr)


TARGET = KubernetesCluster
