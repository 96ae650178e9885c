"""The files of a trial before it starts: addresses, one server.properties a broker, one workload.json a client host.

Node i is 10.77.0.(10+i), metadata node i (91 and up) is 10.77.0.i, client host j is 10.77.0.(100+j), the harness is 10.77.0.1, all inside the trial's own network
namespaces, so any number of trials share these addresses. A trial on loopback has others (Spec.addresses).
"""

import json
from collections.abc import Sequence
from pathlib import Path

from ordeal.config import addresses, clients, workloads
from ordeal.config.addresses import CLIENT, CONTROLLER, LISTENERS, Addresses
from ordeal.config.spec import PAGE_CACHE, Spec

CLIENT_PORT, REPLICATION_PORT, CONTROLLER_PORT = map(Addresses().port, LISTENERS)
SLACK_S = 600  # clients stop when they are told to; this is for a harness that died
VOTERS_MAX = 5  # of the metadata quorum; further nodes follow it as observers
FIRST_METADATA_NODE = addresses.FIRST_METADATA_NODE
PROCESSES_PER_HOST = 1000  # process numbers of client host j start at j * 1000
PROCESSES_PER_PART = 50  # ... and of the n-th workload beside others so much later


def node_address(node: int) -> str:
    return Addresses().node(node)


def client_address(host: int) -> str:
    return Addresses().client(host)


def bootstrap(spec: Spec) -> str:
    return ",".join(spec.addresses.advertised(n, CLIENT) for n in range(1, spec.nodes + 1))


def voters_of(spec: Spec, dedicated: Sequence[int] = ()) -> list[str]:
    """`dedicated` are the nodes that are only controllers."""
    voters = dedicated or range(1, min(spec.nodes, VOTERS_MAX) + 1)
    return [f"{node}@{spec.addresses.advertised(node, CONTROLLER)}" for node in voters]


def node_properties(spec: Spec, node: int, folder: Path, dedicated: Sequence[int] = ()) -> dict:
    voters = ",".join(voters_of(spec, dedicated))
    properties = {
        "node.id": node, "cluster.id": spec.name, "broker.rack": f"r{node}",
        **spec.addresses.listeners(node, LISTENERS),
        "controller.quorum.voters": voters, "log.dirs": folder / "data", "num.partitions": spec.partitions,
        "default.replication.factor": spec.rf, "min.insync.replicas": spec.min_isr,
        "log.flush.interval.messages": "1" if spec.durability == "fsync" else PAGE_CACHE,
        "ordeal.trace.file": folder / "trace.jsonl",
    }
    if dedicated:
        properties["process.roles"] = "controller" if node in dedicated else "broker"
    if spec.broker_mutations:
        properties["ordeal.mutations"] = ",".join(spec.broker_mutations)
    return {k: str(v) for k, v in properties.items()} | spec.settings


def write_node(spec: Spec, node: int, run: Path, security: dict | None = None, dedicated: Sequence[int] = ()) -> Path:
    folder = run / "nodes" / str(node)
    (folder / "data").mkdir(parents=True)
    path = folder / "server.properties"
    rows = [f"{key}={value}" for key, value in ((security or {}) | node_properties(spec, node, folder.resolve(), dedicated)).items()]
    path.write_text("\n".join(rows) + "\n")
    return path


def workload(spec: Spec, run_id: str, host: int, servers: str) -> dict:
    """The workload of client host `host` (1-based). Hosts share one value space and split the work."""
    def share(total: int) -> int:
        return total // spec.clients + (1 if host <= total % spec.clients else 0)

    def described(names: list[str]) -> list[dict]:
        return [{"name": name, "partitions": spec.partitions, "replication": spec.rf, "configs": spec.topic_settings | {"min.insync.replicas": str(spec.min_isr)}}
                for name in names]

    def beside(number: int, part) -> dict:
        """One of several workloads: they share the value space as hosts do."""
        load = {key: share(part.load_of(spec, key)) for key in ("producers", "consumers", "rate")}
        return {"workload": part.of.name, "topics": described(part.names(spec)), **load, **part.of.section(spec, share, part.names(spec)),
                "value_stride": spec.clients * len(work.parts), "value_offset": spec.clients * number + host - 1,
                "process_base": (host - 1) * PROCESSES_PER_HOST + number * PROCESSES_PER_PART}

    work = workloads.find(spec.workload)
    return {"run_id": run_id, "bootstrap": servers, **clients.workload(spec.client, spec.client_version), "topics": described(work.topics(spec)),
            "create_topics": True, "producers": share(spec.producers), "consumers": share(spec.consumers),
            "rate": share(spec.rate), "value_size": spec.value_size, "acks": spec.acks, "idempotence": spec.idempotence,
            "compression": spec.compression, "duration_s": spec.time_s + (86400 if "command.run" in spec.faults else SLACK_S * (4 if spec.situations else 1)), "seed": spec.seed * 1000 + host,
            "value_stride": spec.clients, "value_offset": host - 1, "process_base": (host - 1) * PROCESSES_PER_HOST,
            **({"delivery_timeout_ms": clients.DELIVERY_TIMEOUT_MS[spec.client]} if spec.client in clients.DELIVERY_TIMEOUT_MS and not spec.script else {}),
            **({"grow_topics": True} if "partition.add" in spec.all_faults else {}),
            **({"mutations": spec.client_mutations} if spec.client_mutations else {}), **work.section(spec, share), **work.extra(spec),
            **({"parts": [beside(number, part) for number, part in enumerate(work.parts)]} if work.parts else {})}


def client_file(run: Path, host: str, name: str) -> Path:
    return run / "clients" / host / name


def write_workload(spec: Spec, run_id: str, host: int, run: Path, servers: str) -> Path:
    path = client_file(run, f"c{host}", "workload.json")
    path.parent.mkdir(parents=True)
    path.write_text(json.dumps(workload(spec, run_id, host, servers), indent=2) + "\n")
    return path


def expected_bytes(spec: Spec) -> int:
    """A generous guess of what the trial writes: every replica's log, two history records a write and per read, traces."""
    rate = spec.rate or 50_000
    records = rate * spec.time_s
    return int(records * (spec.rf * (spec.value_size + 40) + 32 * (2 + 2 * max(1, spec.consumers))) * 1.3)
