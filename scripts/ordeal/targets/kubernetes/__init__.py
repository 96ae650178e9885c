"""`--target kubernetes`: any Kafka-protocol brokers in pods that are chosen by label."""

import contextlib
import functools
import re
from typing import Any

from ordeal.config import plans
from ordeal.errors import usage
from ordeal.injection.delegate import in_parallel
from ordeal.kafka import admin
from ordeal.targets.disturbed import PROBE_S, DisturbedCluster, unanswered
from ordeal.targets.disturbed.members import Member, data_directories
from ordeal.targets.external import command, consent, routes
from ordeal.targets.kubernetes import pod_safety, processes
from ordeal.targets.kubernetes.pods import Kubectl, Pod
from ordeal.targets.kubernetes.tracker import PodTracker
from ordeal.terminal import Terminal


class KubernetesCluster(DisturbedCluster):
    name = "kubernetes"
    title = "a cluster in Kubernetes"
    OPTIONS = (*DisturbedCluster.OPTIONS, "pods", "namespace", "agent_image", "during")
    converge_s = 500  # the kubelet's back-off lasts up to five minutes

    @classmethod
    def add_options(cls, p: Any) -> None:
        p.add_argument("--pods", metavar="LABELS", help="a label selector for the Kubernetes pods to disturb")
        p.add_argument("--namespace", metavar="NAME", help="with --target kubernetes: the pods' namespace (default: the context's)")
        text = "with --target kubernetes: an image with python3, nftables and iproute2, for the privileged pods that inject the faults"
        p.add_argument("--agent-image", metavar="IMAGE", help=text)

    @functools.cached_property
    def _kubectl(self) -> Kubectl:
        return Kubectl(self.spec.target_options.get("namespace", ""))

    @functools.cached_property
    def _tracker(self) -> PodTracker:
        return PodTracker(self._kubectl, self.spec.target_options["pods"], self.spec.target_options["agent_image"])

    def process_verbs(self) -> tuple[str, ...]:
        return (*super().process_verbs(), *processes.VERBS)

    def discover(self, terminal: Terminal) -> dict[int, admin.Endpoint]:
        given = self.spec.target_options
        if not given.get("pods") or not given.get("agent_image"):
            raise usage("--target kubernetes needs --pods LABELS and --agent-image IMAGE", "see docs/reference/targets.md")
        pods = self._kubectl.select(given["pods"])
        pod_safety.check_deletion(self.spec, pods, self._kubectl)
        listing = [f"{pod.fields['metadata']['namespace']}/{pod.name} (container {pod.container['name']})" for pod in pods]
        if left := self._kubectl.agents():
            terminal.line(f"  Another trial's agents exist; if it was killed, remove them with: {self._kubectl.line('delete', *left)}")
        where = f"in the namespace {pods[0].fields['metadata']['namespace']} of the context {self._kubectl.context or '(none)'}"
        remarks = ["The plan deletes or evicts pods."] if set(processes.VERBS) & set(self.spec.faults) else []
        consent.ask(self.spec, f"these pods {where}, through a privileged pod beside each", listing, terminal, remarks)
        terminal.live("agents", "starting their pods")
        in_parallel(self._connect, pods)
        own = [(member.name, port) for member in self.members for port in member.ports]
        candidates = admin.endpoints(given["bootstrap"]) if "bootstrap" in given else own
        if (inner := [at for at in candidates if self.owners(at[0])]) and not any(in_parallel(self._accepts, inner)):
            in_parallel(self._tracker.forward, self.members)
            terminal.line("  This machine cannot reach the pods' addresses, so the clients use forwarded ports.")
        found, errors = self.listings(candidates)
        if not found:
            hint = "add --client-config for TLS or SASL, or name a listener with --bootstrap"
            raise unanswered(errors, "no pod responds to the Kafka protocol", hint)
        brokers = max(found, key=self._rank)
        for node, at in brokers.items():
            self.match(node, at, self.owners(at[0]) or self._by_other_listener(node, at), "pods", "select every broker's pod")
            if routes.ip_version(at[0]) and self.owners(at[0]) and {*processes.VERBS, command.VERB} & set(self.spec.faults):
                problem = f"broker {node} advertises its pod's address, so the trial's clients could not reach a new pod"
                raise usage(problem, "name a listener with stable addresses or DNS names in --bootstrap")
        return brokers

    def _rank(self, brokers: dict[int, admin.Endpoint]) -> tuple[bool, int, bool]:
        hosts = [host for host, _ in brokers.values()]
        return all(map(self.owners, hosts)), len(hosts), not any(map(routes.ip_version, hosts))

    def _accepts(self, at: admin.Endpoint) -> bool:
        try:
            routes.connect(self.locate(at), PROBE_S).close()
        except OSError:
            return False
        return True

    def _connect(self, pod: Pod) -> None:
        self.members.append(member := self._tracker.add(pod))
        member.refresh()

    def release(self, member: Member) -> None:
        super().release(member)
        self._tracker.remove(member)

    def owners(self, host: str) -> list[Member]:
        return [member for member, pod in self._tracker.pods.items() if host in member.addresses or pod.has_name(host)]

    def _by_other_listener(self, node: int, at: admin.Endpoint) -> list[Member]:
        """An external listener names a node or a load balancer, but the listener between the brokers names the pod."""
        hosts = re.findall(r"://\[?([^,\]]*)\]?:\d+", self.settings_of(node, at).get("advertised.listeners", ""))
        return list({member for host in hosts for member in self.owners(host)})

    def locate(self, at: admin.Endpoint) -> list[admin.Endpoint]:
        """This machine may have a route to the pods without resolving their names."""
        owners = self.owners(at[0])
        return self._tracker.locate(owners[0], at[1]) if owners else routes.resolve(at)

    def poll(self) -> None:
        self._tracker.poll()

    def process_injector(self) -> processes.PodProcesses:
        steps = [step["id"] for step in plans.parse(self.spec.plan_text.encode(), self.spec.plan_name).fields.get("steps", ())]
        has_command = command.VERB in self.spec.faults
        return processes.PodProcesses(
            self.members, self.process_verbs(), self.member_changed, self.serves, self._tracker, steps, has_command
        )

    def await_rollout(self) -> str:
        assert isinstance(self.processes, processes.PodProcesses)
        return self.processes.await_rollout()

    def agree(self, terminal: Terminal) -> None:
        for member in (member for member in self.members if member.is_broker):
            pod = self._tracker.pods[member]
            settings = self.settings_of(member.node, self.brokers[member.node]) if self.survey.defaults else {}
            if warning := pod_safety.check_data(self.spec, pod, data_directories(settings, pod.container.get("workingDir", "/"))):
                terminal.line(f"  {warning}")
        terminal.lines(f"    {line}" for line in self.listing())

    def versions(self) -> dict[str, str]:
        images = {pod.container["image"] for member, pod in self._tracker.pods.items() if member.is_broker}
        return super().versions() | {"broker image": ", ".join(sorted(images))}

    def close(self) -> None:
        with contextlib.ExitStack() as closing:
            if "_tracker" in vars(self):
                closing.callback(self._tracker.remove_agents)
                self._tracker.stop()
            super().close()


TARGET = KubernetesCluster
