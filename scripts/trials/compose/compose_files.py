"""Writes Compose files as users do."""

import json

import kafka_image

from ordeal.ports import free_ports


def written(directory, services, name="compose.yaml", **fields):
    (directory / name).write_text(json.dumps({"services": services} | fields))
    return str(directory / name)


def settings_of(node, port, voters):
    """With a port, clients use a published listener. Without one, they must use Docker's names."""
    external = f",EXTERNAL://localhost:{port}" if port else ""
    return {
        "node.id": node,
        "process.roles": "broker,controller" if f"kafka-{node}:" in voters else "broker",
        "listeners": "INTERNAL://0.0.0.0:19092" + (",CONTROLLER://0.0.0.0:9093" if f"kafka-{node}:" in voters else "")
        + (",EXTERNAL://0.0.0.0:9092" if port else ""),
        "advertised.listeners": f"INTERNAL://kafka-{node}:19092{external}",
        "listener.security.protocol.map": "INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT",
        "inter.broker.listener.name": "INTERNAL",
        "controller.listener.names": "CONTROLLER",
        "controller.quorum.voters": voters,
    }  # fmt: skip


def kafka_variables(settings):
    return {"KAFKA_" + key.upper().replace(".", "_"): str(value) for key, value in settings.items()}


def broker_command(settings):
    options = [word for key, value in settings.items() for word in ("--set", f"{key}={value}")]
    return ["/usr/bin/ordeal-broker", "--config", "/etc/ordeal/broker.properties", *options]


def compose_file(directory, image, published=True, settings=None, others=None, voters="1@kafka-1:9093,2@kafka-2:9093,3@kafka-3:9093"):
    services = dict(others or {})
    for node, port in enumerate(free_ports(3) if published else [0] * 3, 1):
        own = settings_of(node, port, voters) | (settings or {})
        service = {"image": image, "restart": "always", "ports": [f"127.0.0.1:{port}:9092"] if port else []}
        if image == kafka_image.TAG:
            service["environment"] = kafka_variables(own)
        else:
            service["entrypoint"] = broker_command(own)
        services[f"kafka-{node}"] = service
    (directory / "compose.yaml").write_text(json.dumps({"services": services}))
    return "--target", "docker", "--compose", str(directory / "compose.yaml")
