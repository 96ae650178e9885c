"""A cluster for measuring: brokers of one build in namespaces of their own, one client host, nothing judged."""

import statistics
import time
from pathlib import Path

from ordeal import layout, paths
from ordeal.bench.loads import CLIENT, CONGESTION_CONTROL, Loads
from ordeal.config.spec import PAGE_CACHE
from ordeal.errors import OrdealError
from ordeal.testbed.nemesis import Nemesis, Refused

START_MS = 30_000


class Cluster(Loads):
    """`with Cluster(folder, nodes=3, fsync=True) as cluster: cluster.load("produce", ...)`."""

    def __init__(self, folder: Path, nodes: int, fsync: bool, preset: str, settings: dict | None = None, setup: dict | None = None):
        self.setup = setup or {}  # further fields of that command
        self.folder, self.nodes, self.preset = folder, nodes, preset
        self.settings = {"log.flush.interval.messages": "1" if fsync else PAGE_CACHE, **(settings or {})}
        self.pids: dict[int, int] = {}
        self.serving_ms: list[float] = []

    def __enter__(self) -> "Cluster":
        self.folder.mkdir(parents=True, exist_ok=True)
        self.nemesis = Nemesis(paths.binary("ordeal-nemesis", self.preset), self.folder / "nemesis.log")
        try:
            nodes = [{"id": f"n{n}", "ip": layout.node_address(n)} for n in range(1, self.nodes + 1)]
            self.nemesis.call("setup", 60, nodes=nodes, clients=[{"id": CLIENT, "ip": layout.client_address(1)}],
                              congestion_control=CONGESTION_CONTROL, faults=str(self.folder / "faults.jsonl"), **self.setup)
            for pending, node in [(self.nemesis.send("spawn", **self._node(n)), n) for n in range(1, self.nodes + 1)]:
                reply = pending.wait(START_MS / 1000 + 10)
                self.pids[node] = reply["pid"]
                self.serving_ms.append(reply.get("serving_ms", 0))
        except Refused as refused:
            self.nemesis.close()
            raise OrdealError(f"the benchmark's cluster did not start: {refused}", f"logs: {paths.shown(self.folder)}") from refused
        except BaseException:
            self.nemesis.close()
            raise
        return self

    def __exit__(self, *_) -> None:
        self.nemesis.close()

    def _node(self, node: int) -> dict:
        folder = self.folder / f"node-{node}"
        (folder / "data").mkdir(parents=True, exist_ok=True)
        address = layout.node_address(node)
        properties = {
            "node.id": node, "cluster.id": "bench", "broker.rack": f"r{node}",
            "listeners": f"CLIENT://{address}:{layout.CLIENT_PORT},REPLICATION://{address}:{layout.REPLICATION_PORT},"
                         f"CONTROLLER://{address}:{layout.CONTROLLER_PORT}",
            "controller.quorum.voters": ",".join(f"{n}@{layout.node_address(n)}:{layout.CONTROLLER_PORT}"
                                                 for n in range(1, min(self.nodes, layout.VOTERS_MAX) + 1)),
            "log.dirs": (folder / "data").resolve(), "ordeal.trace.file": (folder / "trace.jsonl").resolve(), **self.settings}
        path = folder / "server.properties"
        path.write_text("".join(f"{key}={value}\n" for key, value in properties.items()))
        return {"id": f"n{node}", "kind": "node", "argv": [str(paths.binary("ordeal-broker", self.preset)), "--config", str(path)],
                "cwd": str(folder), "stdout": str(folder / "broker.log"), "stderr": str(folder / "broker.log"),
                "port": layout.CLIENT_PORT, "ready_timeout_ms": START_MS, "trace": str(folder / "trace.jsonl"), "wait": True}

    def bootstrap(self) -> str:
        return ",".join(f"{layout.node_address(n)}:{layout.CLIENT_PORT}" for n in range(1, self.nodes + 1))

    def topic(self, name: str, partitions: int, replication: int, **configs) -> None:
        words = [w for key, value in configs.items() for w in ("--topic-config", f"{key.replace('_', '.')}={value}")]
        self.load("topic", "--topic", name, "--partitions", partitions, "--replication", replication, *words)


def failover(cluster: Cluster, topic: str, step: dict, settle_s: float, hold_s: float) -> float:
    """Milliseconds from the order of a fault of the leader of `topic` to the first acknowledgement of a write sent once it was proven."""
    cluster.nemesis.events()
    name, out = cluster.start_load("probe", "--topic", topic, "--partition", 0, "--size", 100, "--seconds", settle_s + hold_s,
                                   "--interval-us", 1000)
    time.sleep(settle_s)
    begun = cluster.nemesis.call("fault.begin", 30, **step)
    if not begun.get("verified"):
        raise OrdealError(f"the fault did not take effect: {begun.get('evidence') or begun}")
    invoked, proven = cluster.fault_times(begun["id"])
    figures = cluster.wait_load(name, out, settle_s + hold_s + 60)
    cluster.nemesis.call("fault.heal", 60, id=begun["id"])
    cluster.nemesis.call("converge", 70, timeout_ms=60_000)
    after = [acked for sent, acked in figures["acks"] if sent > proven]
    if not after:
        raise OrdealError(f"no write was acknowledged within {hold_s:g} s of the fault", f"logs: {paths.shown(cluster.folder)}")
    return (min(after) - invoked) / 1e6


def median(values: list[float]) -> float:
    return statistics.median(values)
