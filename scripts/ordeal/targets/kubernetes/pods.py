"""Finds a user's Kubernetes pods through kubectl, and describes the pods of their agents."""

import json
import re
import shlex
import shutil
import subprocess
from dataclasses import dataclass
from datetime import datetime
from pathlib import PurePosixPath
from typing import Any

from ordeal.errors import HARNESS, OrdealError, usage

TIMEOUT_S = 60
AGENT_LABEL = "ordeal.agent"
DEFAULT_CONTAINER = "kubectl.kubernetes.io/default-container"
BACK_OFFS_S, BACK_OFF_RESET_S = (0, 10, 20, 40, 80, 160, 300), 600
READ_ONLY_VOLUMES = {"configMap", "secret", "projected", "downwardAPI", "image"}
TEMPORARY_VOLUMES = {"emptyDir", "ephemeral", "csi", *READ_ONLY_VOLUMES}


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

    @property
    def uid(self) -> str:
        return str(self.fields["metadata"]["uid"])

    @property
    def controller(self) -> str:
        """The kind of object that creates it again. The API cannot delete a static pod, which its Node owns."""
        owners = self.fields["metadata"].get("ownerReferences", ())
        return next((str(owner["kind"]) for owner in owners if owner["kind"] != "Node"), "")

    @property
    def _status(self) -> dict[str, Any]:
        return next((one for one in self.fields["status"].get("containerStatuses", ()) if one["name"] == self.container["name"]), {})

    @property
    def state(self) -> str:
        return str(self._status.get("state", {}).get("waiting", {}).get("reason") or self.fields["status"]["phase"])

    @property
    def is_running(self) -> bool:
        return "running" in self._status.get("state", {})

    @property
    def is_ready(self) -> bool:
        return bool(self._status.get("ready"))

    @property
    def is_ending(self) -> bool:
        return "deletionTimestamp" in self.fields["metadata"] or self.fields["status"]["phase"] in ("Succeeded", "Failed")

    def replaces(self, old: Pod) -> bool:
        """The pods of a Deployment get new names, which end in a hash of the template and a random suffix."""
        if self.controller == old.controller == "ReplicaSet":
            return self.name.rsplit("-", 2)[0] == old.name.rsplit("-", 2)[0]
        if self.controller == old.controller == "DaemonSet":
            return len({(pod.name.rpartition("-")[0], pod.fields["spec"].get("nodeName")) for pod in (self, old)}) == 1
        return self.name == old.name

    def next_back_off_s(self, now: float) -> int:
        """The kubelet does not report its delay, so this derives it from the previous restart."""
        if not (self.is_running and (ended := self._status.get("lastState", {}).get("terminated", {}).get("finishedAt"))):
            return 0
        down, up = (datetime.fromisoformat(at).timestamp() for at in (ended, self._status["state"]["running"]["startedAt"]))
        restarts = min(self._status["restartCount"], sum(delay <= up - down for delay in BACK_OFFS_S[:-1]))
        return 0 if now - up > BACK_OFF_RESET_S else BACK_OFFS_S[restarts]

    @property
    def mounts(self) -> dict[str, dict[str, Any]]:
        """The volume at each path of the container."""
        volumes = {volume["name"]: volume for volume in self.fields["spec"].get("volumes", ())}
        return {mount["mountPath"]: volumes[mount["name"]] for mount in self.container.get("volumeMounts", ())}

    def keeps(self, directory: str, after_deletion: bool) -> bool:
        """Whether its files survive a restart of the container, or the deletion of the pod."""
        mount = max((path for path in self.mounts if PurePosixPath(directory).is_relative_to(path)), key=len, default="")
        return bool(mount) and not (TEMPORARY_VOLUMES if after_deletion else READ_ONLY_VOLUMES) & self.mounts[mount].keys()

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

    def argv(self, *arguments: str) -> list[str]:
        return [*self._command, *arguments]

    def line(self, *arguments: str) -> str:
        return shlex.join(self.argv(*arguments))

    def agents(self) -> list[str]:
        return self.run("get", "pods", f"--selector={AGENT_LABEL}", "--output=name").split()

    def run(self, *arguments: str, body: str = "") -> str:
        try:
            done = subprocess.run(self.argv(*arguments), input=body, capture_output=True, text=True, timeout=TIMEOUT_S)
        except subprocess.TimeoutExpired as error:
            raise OrdealError(f"kubectl {arguments[0]} did not finish within {TIMEOUT_S} s") from error
        if done.returncode != 0:
            raise OrdealError(f"kubectl {arguments[0]} failed: {done.stderr.strip().rpartition(chr(10))[2]}", code=HARNESS)
        return done.stdout

    def pods(self, labels: str) -> list[Pod]:
        return list(map(Pod, json.loads(self.run("get", "pods", f"--selector={labels},!{AGENT_LABEL}", "--output=json"))["items"]))

    def remove(self, pod: Pod, evict: bool, dry_run: bool = False) -> str:
        """Never affects a later pod of that name. Returns why the pod stays, or an empty string."""
        path = f"--raw=/api/v1/namespaces/{pod.fields['metadata']['namespace']}/pods/{pod.name}"
        options = {"apiVersion": "v1", "kind": "DeleteOptions", "preconditions": {"uid": pod.uid}, "dryRun": ["All"] if dry_run else []}
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod.name}, "deleteOptions": options}
        verb, path, body = ("create", f"{path}/eviction", eviction) if evict else ("delete", path, options)
        try:
            self.run(verb, path + ("?dryRun=All" if dry_run else ""), "--filename=-", body=json.dumps(body))
        except OrdealError as error:
            if refusal := re.search(r"\((TooManyRequests|Conflict|NotFound)\): (.*)", error.message):
                return f"{pod.name}: {refusal[2]}"
            raise
        return ""

    def select(self, labels: str) -> list[Pod]:
        pods = [pod for pod in self.pods(labels) if pod.fields["status"]["phase"] != "Succeeded"]  # a finished job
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
