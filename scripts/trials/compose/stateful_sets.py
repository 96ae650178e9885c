"""Deploys brokers as a StatefulSet behind a headless service."""

import contextlib
import secrets

import kafka_image
from compose_files import broker_command, kafka_variables
from harness import until
from kubernetes_node import AGENT_IMAGE

TARGET = ("run", "--target", "kubernetes", "--agent-image", AGENT_IMAGE, "--pods", "app=kafka")
LABELS = {"app": "kafka"}
DOMAIN = "brokers.default.svc.cluster.local"
DATA = "/tmp/kafka-logs"
STORAGE = {"storage": "1Gi"}


def resource(version, kind, name, **spec):
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, "labels": LABELS}, "spec": spec}


def container(image, replicas):
    settings = {
        "node.id": "$(INDEX)",
        "process.roles": "broker,controller",
        "listeners": "PLAINTEXT://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093",
        "advertised.listeners": f"PLAINTEXT://kafka-$(INDEX).{DOMAIN}:9092,CONTROLLER://kafka-$(INDEX).{DOMAIN}:9093",
        "controller.listener.names": "CONTROLLER",
        "controller.quorum.voters": ",".join(f"{number}@kafka-{number}.{DOMAIN}:9093" for number in range(replicas)),
        "log.dirs": DATA,
    }
    index = {"name": "INDEX", "valueFrom": {"fieldRef": {"fieldPath": "metadata.labels['apps.kubernetes.io/pod-index']"}}}
    found = {"name": "kafka", "image": image, "imagePullPolicy": "Never", "volumeMounts": [{"name": "data", "mountPath": DATA}]}
    found["resources"] = {"requests": {"cpu": "300m"}}  # without a request, the brokers yield to every other process
    found["readinessProbe"] = {"tcpSocket": {"port": 9092}, "periodSeconds": 2}
    if image == kafka_image.TAG:
        return found | {"env": [index, *({"name": name, "value": value} for name, value in kafka_variables(settings).items())]}
    return found | {"env": [index], "command": broker_command(settings)}


@contextlib.contextmanager
def deployed(node, image, replicas=3, persistent=True):
    pod = {"containers": [container(image, replicas)], "securityContext": {"runAsUser": 0}, "volumes": [{"name": "data", "emptyDir": {}}]}
    claim = {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": STORAGE}}}
    spec = {"serviceName": "brokers", "podManagementPolicy": "Parallel", "volumeClaimTemplates": [claim] if persistent else []}
    spec |= {"replicas": replicas, "selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": pod}}
    for name in (secrets.token_hex(4) for _ in range(replicas)):
        path = {"path": str(node.directory / name), "type": "DirectoryOrCreate"}
        node.create(resource("v1", "PersistentVolume", name, accessModes=["ReadWriteOnce"], capacity=STORAGE, hostPath=path))
    service = resource("v1", "Service", "brokers", clusterIP="None", publishNotReadyAddresses=True, selector=LABELS, ports=[{"port": 9092}])
    node.create(service, resource("apps/v1", "StatefulSet", "kafka", **spec))
    try:
        until(lambda: is_healthy(node, replicas), 300, "the brokers")
        yield
        until(lambda: is_healthy(node, replicas), 90, "the end of the agents")
    finally:
        node.run("kubectl", "delete", "statefulsets,services,pods,pvc,pv,pdb", "--selector=app=kafka", "--now", check=True)


def addresses(node):
    return {name: pod["status"].get("podIP") for name, pod in node.pods().items() if name.startswith("kafka")}


def is_healthy(node, replicas):
    if node.run("kubectl", "rollout", "status", "statefulset/kafka", "--timeout=10s").returncode or len(node.pods()) != replicas:
        return False
    return all(f" {replicas} brokers:" in node.run("kcat", "-L", "-m", "1", "-b", at).stdout for at in addresses(node).values())
