"""Runs the protocol probes of workloads/probes against the brokers, and records each as a situation."""

import json
from collections.abc import Collection, Mapping
from pathlib import Path

from ordeal import paths
from ordeal.errors import OrdealError
from ordeal.situations import settings
from ordeal.situations.cluster import Cluster
from ordeal.situations.episode import STALL_S
from ordeal.situations.outcomes import DIVERGENCE, Journal, Violation
from ordeal.tail import Tail, last_lines
from ordeal.testbed.nemesis import Nemesis

PROCESS = "probes"
PREFIX = "probe-"  # of their situations, topics, groups and transactional ids
SITUATIONS = {
    PREFIX + kind: f"Random requests {subject} get the responses that a model predicts."
    for kind, subject in {
        "log": "to write, read, look up and delete records",
        "table": "to a compacted partition",
        "transactions": "of transactional producers and their zombies",
        "classic-group": "of the members of a classic group",
        "consumer-group": "of the members of a consumer group",
        "share-group": "of the members of a share group",
        "share-partition": "to acquire and acknowledge records",
        "offset-expiry": "to commit offsets that expire",
        "admin": "for administrative changes that are invalid or only validated",
    }.items()
}
# The models describe the protocol of Kafka 4.2 and later.
VERSIONS = {"Produce": 13, "Fetch": 17, "ListOffsets": 9, "OffsetCommit": 10, "ShareFetch": 2, "WriteTxnMarkers": 2, "ListTransactions": 2}
FEATURES = {"group.version": 1, "share.version": 1, "transaction.version": 2}
ANY_NODE = {"node.id": "1", "log.dirs": "/data", "listeners": "CLIENT://localhost:1,REPLICATION://localhost:2,CONTROLLER://localhost:3",
            "cluster.id": "any", "controller.quorum.voters": "1@localhost:3"}  # fmt: skip
MODELLED_SETTINGS = ("group.consumer.*.ms", "group.share.*.ms", *settings.REQUIRED)
HARMLESS_SETTINGS = ("ordeal.trace.*", "ordeal.mutations", "num.*.threads", *settings.OF_KAFKA)


def obstacle(cluster: Cluster, broker_settings: Collection[str]) -> str:
    """Returns why the models may not hold for these brokers, or an empty string."""
    lacking = [f"{api} version {version}" for api, version in VERSIONS.items() if not cluster.offers(api, version)]
    lacking += [f"{name} {level}" for name, level in FEATURES.items() if cluster.features.get(name, 0) < level]
    if lacking:
        return f"the brokers do not support {lacking[0]}"
    if others := [key for key in broker_settings if not settings.matches(key, MODELLED_SETTINGS + HARMLESS_SETTINGS)]:
        return f"the models assume the default of {others[0]}"
    return "the cluster has fewer than three brokers" if len(cluster.nodes) < 3 else ""


def command(cluster: Cluster, situations: Collection[str], broker_settings: Mapping[str, str], is_ordeal: bool, seed: int) -> list[str]:
    config = {
        "brokers": [{"id": node, "host": host, "port": port} for node, (host, port) in cluster.brokers.items()],
        "settings": ANY_NODE | {key: value for key, value in broker_settings.items() if settings.matches(key, MODELLED_SETTINGS)},
        "is_ordeal": is_ordeal,
        "kinds": [name.removeprefix(PREFIX) for name in situations],
        "transaction_version": 1 if seed % 4 == 0 else 2,  # the workload's librdkafka has only version 1
        "stall_s": STALL_S * (1 + cluster.time_scale),
    }
    return [str(paths.binary("ordeal-workload")), "models", json.dumps(config)]


class Probes:
    def __init__(self, nemesis: Nemesis, journal: Journal, run: Path, argv: list[str]):
        self._nemesis, self._journal, self._log = nemesis, journal, run / "probes.log"
        self._output = Tail(self._log)
        self.have_ended = False
        nemesis.call("spawn", id=PROCESS, kind="client", host="harness", argv=argv, cwd=str(run), stdout=str(self._log))

    def poll(self) -> None:
        for row in self._output.read():
            self.have_ended = row["event"] == "done"
            if row["event"] == "burst":
                self._journal.record_reached(PREFIX + row["probe"])
            elif row["event"] == "violation":
                name, violated = PREFIX + row["probe"], "stalled" if row["invariant"] == "NoProgress" else "wrong-response"
                defect = DIVERGENCE if row["text"].endswith("has outlived its tombstone") else ""
                self._journal.record_violation(name, f"{name}-", Violation(violated, row["text"], defect), row["t"], row["steps"])

    def finish(self) -> None:
        """The cluster must be healthy. The probes end once they have checked their progress."""
        self._nemesis.call("signal", id=PROCESS, signal="TERM")

    def on_exit(self) -> None:
        self.poll()
        if not self.have_ended:
            raise OrdealError("the protocol probes exited early", f"their log: {paths.shown(self._log)}", detail=last_lines(self._log))
