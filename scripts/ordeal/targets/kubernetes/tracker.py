"""Keeps an agent beside the current pod of each member."""

import contextlib
import secrets
import sys
import threading
from collections.abc import Callable

from ordeal.errors import OrdealError
from ordeal.injection.delegate import in_parallel
from ordeal.kafka.admin import Endpoint
from ordeal.targets.disturbed.agent_link import AgentLink
from ordeal.targets.disturbed.members import Member
from ordeal.targets.kubernetes.forwarding import Forwarding
from ordeal.targets.kubernetes.pods import Kubectl, Pod

AGENT_START_S = 90  # longer than kubectl waits for a pod
POLL_S = 1


class PodTracker:
    """A member is `replacing` from the deletion of its pod until the next pod serves."""

    def __init__(self, kubectl: Kubectl, labels: str, image: str):
        self.kubectl, self._labels, self._image = kubectl, labels, image
        self.pods: dict[Member, Pod] = {}  # the ones that the agents look after
        self.problems: dict[Member, str] = {}  # why a member is still being replaced
        self.on_deleted: Callable[[Member], None] = lambda _: None
        self._listed: list[Pod] = []
        self._agents: dict[Member, str] = {}  # the names of their pods
        self._created: list[str] = []
        self._forwarded: dict[Member, Forwarding] = {}
        self._lock, self._closed = threading.Lock(), threading.Event()
        self._thread: threading.Thread | None = None

    def add(self, pod: Pod) -> Member:
        name, agent = self._start_agent(pod)
        member = Member(pod.name, agent, f"inspect it with: {self.kubectl.line('describe', 'pod', pod.name)}")
        self.pods[member], self._agents[member] = pod, name
        return member

    def remove(self, member: Member) -> None:
        del self.pods[member]
        if member in self._forwarded:
            self._forwarded.pop(member).close()

    def _start_agent(self, pod: Pod) -> tuple[str, AgentLink]:
        self._created.append(name := f"ordeal-agent-{secrets.token_hex(4)}")
        agent = AgentLink(pod.name, self.kubectl.agent_shell(name, pod, self._image), "python3", AGENT_START_S)
        try:
            agent.call("adopt", kind="pod", uid=pod.uid, container=pod.container["name"])
        except OrdealError:
            agent.close()
            raise
        return name, agent

    def forward(self, member: Member) -> None:
        old = self._forwarded.get(member)
        relays = {member.agent.call("relay", port=port): port for port in (old.relays.values() if old else member.ports)}
        if old:
            old.close()
        if relays:
            self._forwarded[member] = Forwarding(self.kubectl, self._agents[member], relays)

    def locate(self, member: Member, port: int) -> list[Endpoint]:
        if member not in self._forwarded:
            return [(address, port) for address in member.addresses]
        return [("127.0.0.1", local)] if (local := self._forwarded[member].local.get(port)) else []

    def poll(self) -> None:
        """Marks the members whose pods have been deleted."""
        with self._lock:
            self._listed = [pod for pod in self.kubectl.pods(self._labels) if not pod.is_ending]
            listed = {pod.uid: pod for pod in self._listed}
            for member, pod in self.pods.items():
                if pod.uid in listed:
                    self.pods[member] = listed[pod.uid]
                elif not member.replacing:
                    member.replacing = True
                    self.on_deleted(member)

    def follow(self, changed: Callable[[Member], None], resumes: Callable[[Member], bool]) -> None:
        """`changed` is called when a member has other addresses. `resumes` returns whether a new pod serves."""

        def reconcile(member: Member) -> None:
            try:
                if member.replacing:
                    self._replace(member, changed, resumes)
                if member in self._forwarded and not self._forwarded[member].local:
                    self.forward(member)
            except OrdealError as error:  # it is retried, and reported by the fault that waits for the member
                self.problems[member] = error.message

        def run() -> None:
            while not self._closed.wait(POLL_S):
                try:
                    self.poll()
                except OrdealError as error:
                    self.problems = dict.fromkeys(self.pods, error.message)
                in_parallel(reconcile, self.pods)

        self._thread = threading.Thread(target=run, daemon=True)
        self._thread.start()

    def _replace(self, member: Member, changed: Callable[[Member], None], resumes: Callable[[Member], bool]) -> None:
        old, taken = self.pods[member], {pod.uid for other, pod in self.pods.items() if other is not member}
        pod = next((pod for pod in self._listed if pod.uid not in taken and pod.replaces(old)), None)
        if pod and pod.uid != old.uid and pod.is_running:
            self._move_agent(member, pod)
        member.refresh()
        changed(member)
        self.problems[member] = f"its new pod is {pod.state}" if pod else "no new pod has been created"
        if pod and pod.uid == self.pods[member].uid and resumes(member):
            member.replacing = False

    def _move_agent(self, member: Member, pod: Pod) -> None:
        """The new pod may be on another node. A drain may have removed the old agent, which has nothing left to restore."""
        old, (name, agent) = member.agent, self._start_agent(pod)
        with self._lock:
            member.agent, self.pods[member], self._agents[member] = agent, pod, name
        with contextlib.suppress(OrdealError):
            old.call("forget")
        old.close()
        if member.is_broker:
            agent.call("require_running")
        if member in self._forwarded:
            self.forward(member)

    def stop(self) -> None:
        self._closed.set()
        if self._thread:
            self._thread.join()
        while self._forwarded:
            self._forwarded.popitem()[1].close()

    def remove_agents(self) -> None:
        """kubectl removes an agent's pod, unless that has failed to start."""
        names, self._created = self._created, []
        try:
            if names:
                self.kubectl.remove_agents(names)
        except OrdealError as error:
            print(f"ordeal: the pods {', '.join(names)} may remain: {error.message}", file=sys.stderr)
