"""Finds a user's Kubernetes pods through kubectl, and describes the pods of their agents."""

import json
import shlex
import shutil
import subprocess
from dataclasses import dataclass
from typing import Any

from ordeal.errors import HARNESS, OrdealError, usage

TIMEOUT_S = 60
AGENT_LABEL = "ordeal.agent"
DEFAULT_CONTAINER = "kubectl.kubernetes.io/default-container"


@dataclass(frozen=True)
class Pod:
    """A view of the output of `kubectl get pod`."""

    fields: dict[str, Any]

    @property
    def name(self) -> str:
        return str(self.fields["metadata"]["name"])

    @property
    def container(self) -> dict[str, Any]:
        """The one that kubectl would choose."""
        containers, default = self.fields["spec"]["containers"], self.fields["metadata"].get("annotations", {}).get(DEFAULT_CONTAINER)
        return dict(next((one for one in containers if one["name"] == default), containers[0]))

    def has_name(self, host: str) -> bool:
        """A headless service gives it names that begin with its host name and its subdomain."""
        spec, labels = self.fields["spec"], host.lower().split(".")[:2]
        return labels in ([self.name], [spec.get("hostname")], [spec.get("hostname"), spec.get("subdomain")])


class Kubectl:
    def __init__(self, namespace: str):
        if not shutil.which("kubectl"):
            raise OrdealError("--target kubernetes needs kubectl, which is not installed", "install it, and select the cluster's context")
        self._command = ["kubectl", *(["--namespace", namespace] if namespace else [])]
        self.context = self.run("config", "view", "--output=jsonpath={.current-context}").strip()  # empty inside a pod
        self._command += ["--context", self.context] if self.context else []  # the user may switch to another during the trial

    def line(self, *arguments: str) -> str:
        return shlex.join([*self._command, *arguments])

    def agents(self) -> list[str]:
        return self.run("get", "pods", f"--selector={AGENT_LABEL}", "--output=name").split()

    def run(self, *arguments: str) -> str:
        try:
            done = subprocess.run([*self._command, *arguments], input="", capture_output=True, text=True, timeout=TIMEOUT_S)
        except subprocess.TimeoutExpired as error:
            raise OrdealError(f"kubectl {arguments[0]} did not finish within {TIMEOUT_S} s") from error
        if done.returncode != 0:
            raise OrdealError(f"kubectl {arguments[0]} failed: {done.stderr.strip().rpartition(chr(10))[2]}", code=HARNESS)
        return done.stdout

    def select(self, labels: str) -> list[Pod]:
        pods = [Pod(fields) for fields in json.loads(self.run("get", "pods", f"--selector={labels}", "--output=json"))["items"]]
        pods = [pod for pod in pods if pod.fields["status"]["phase"] != "Succeeded"]  # a finished job
        if not pods:
            raise usage(f"--pods: no running pod matches '{labels}'", "kubectl get pods --show-labels lists them; see also --namespace")
        for pod in pods:
            if pod.fields["status"]["phase"] != "Running":
                raise OrdealError(f"the pod {pod.name} is {pod.fields['status']['phase']}", "wait until it is running")
            if pod.fields["spec"].get("hostNetwork"):
                raise usage(f"the pod {pod.name} uses its node's network, which faults must not affect", "use --target ssh")
            if pod.fields["spec"]["restartPolicy"] != "Always":
                raise usage(f"the pod {pod.name} would not restart after a fault, because its restartPolicy is not Always")
        return pods

    def agent_shell(self, name: str, beside: Pod, image: str) -> list[str]:
        """Returns a command that runs `sh` in a privileged pod on the same node, and removes that pod afterwards."""
        container = {"name": name, "image": image, "imagePullPolicy": "IfNotPresent", "command": ["sh"], "stdin": True, "stdinOnce": True}
        spec = {
            "nodeName": beside.fields["spec"]["nodeName"],
            "hostPID": True,
            "hostNetwork": True,  # so it needs no address, and a service mesh adds no proxy
            "automountServiceAccountToken": False,
            "tolerations": [{"operator": "Exists"}],
            "containers": [container | {"securityContext": {"privileged": True, "runAsUser": 0}}],
        }
        options = ["--stdin", "--rm", "--quiet", "--restart=Never", f"--labels={AGENT_LABEL}=true", f"--image={image}"]
        return [*self._command, "run", name, *options, f"--overrides={json.dumps({'spec': spec})}"]

    def remove_agents(self, names: list[str]) -> None:
        self.run("delete", "pods", "--ignore-not-found", "--wait=false", *names)
