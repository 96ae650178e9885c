"""Runs the protocol probes of workloads/probes against the brokers, and records each as a situation."""

import json
from collections.abc import Callable, Collection, Mapping
from typing import Any

from ordeal import paths
from ordeal.defects.finding import Circumstance, Finding
from ordeal.errors import OrdealError
from ordeal.situations import settings
from ordeal.situations.cluster import Cluster
from ordeal.situations.episodes import table_rules
from ordeal.situations.journal import Journal
from ordeal.situations.session import STALL_S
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
        "streams-group": "of the members of a streams group",
        "share-partition": "to acquire and acknowledge records",
        "offset-expiry": "to commit offsets that expire",
        "admin": "for administrative changes that are invalid or only validated",
    }.items()
}
# The property that a model's invariant stands for. That of the table probe depends on the circumstance.
OF_INVARIANTS = {
    "NoProgress": "stalled",
    "Idempotence": "wrong-deduplication",
    "LogContent": "wrong-log-content",
    "LogLookups": "wrong-log-position",
    "TxnResponses": "wrong-transaction-state",
    "TxnFencing": "wrong-producer-fencing",
    "TxnVisibility": "wrong-visibility",
    "ClassicRebalance": "wrong-rebalance",
    "Membership": "wrong-membership",
    "Assignment": "wrong-assignment",
    "MemberFencing": "wrong-member-fencing",
    "CommittedOffsets": "wrong-committed-offset",
    "OffsetExpiry": "wrong-offset-expiry",
    "ShareDelivery": "wrong-share-delivery",
    "ShareAcknowledgement": "wrong-share-acknowledgement",
    "AdminValidation": "wrong-validation",
    "IncompleteResponse": "incomplete-response",
}
OF_CIRCUMSTANCES: Mapping[str, str] = {
    Circumstance.OUTLIVED_TOMBSTONE: table_rules.RESURRECTED,
    Circumstance.VALUE_REMOVED: table_rules.LOST,
}
# The oldest API versions and feature levels that have what each model sends. It leaves out the requests that it can do without.
OF_ALL = {"Metadata": 7, "ListOffsets": 5, "CreateTopics": 0}
OF_LOGS = {"Produce": 3, "Fetch": 9}
OF_GROUPS = {"FindCoordinator": 1, "OffsetCommit": 7, "OffsetFetch": 7, "ListGroups": 0}
OF_CLASSIC_GROUPS = {**OF_GROUPS, "JoinGroup": 5, "SyncGroup": 3, "Heartbeat": 3, "LeaveGroup": 3, "DescribeGroups": 0}
OF_CONSUMER_GROUPS = {**OF_CLASSIC_GROUPS, "ConsumerGroupHeartbeat": 1, "ConsumerGroupDescribe": 1, "OffsetCommit": 10, "OffsetFetch": 8,
                      "group.version": 1}  # fmt: skip
OF_SHARE_GROUPS = {**OF_LOGS, "ShareFetch": 2, "DescribeShareGroupOffsets": 1, "share.version": 1}
NEEDS = {
    "probe-log": {**OF_LOGS, "InitProducerId": 0},
    "probe-table": OF_LOGS,
    "probe-transactions": {**OF_LOGS, **OF_GROUPS, "InitProducerId": 4, "TxnOffsetCommit": 3, "EndTxn": 2},
    "probe-classic-group": OF_CLASSIC_GROUPS,
    "probe-streams-group": {**OF_GROUPS, "StreamsGroupHeartbeat": 1, "StreamsGroupDescribe": 1, "OffsetCommit": 10, "streams.version": 1},
    "probe-admin": {"CreateTopics": 4, "DeleteTopics": 1, "DescribeConfigs": 1},
    **dict.fromkeys(("probe-consumer-group", "probe-offset-expiry"), OF_CONSUMER_GROUPS),
    **dict.fromkeys(("probe-share-group", "probe-share-partition"), OF_SHARE_GROUPS),
}
FIRST_KAFKA = {"Produce": 11}  # the releases before 3.8 have defects that the models do not recognize
ABSENT_BROKER = 99  # in the requests of the admin probe
ANY_NODE = {"node.id": "1", "log.dirs": "/data", "listeners": "CLIENT://localhost:1,REPLICATION://localhost:2,CONTROLLER://localhost:3",
            "cluster.id": "any", "controller.quorum.voters": "1@localhost:3"}  # fmt: skip
# A user's cluster reports all of its settings, so only those are compared that are known to change a response.
ASSUMED_VALUES = {"unclean.leader.election.enable": "false", "transaction.partition.verification.enable": "true",
                  "group.consumer.migration.policy": "bidirectional", "group.max.size": "2147483647"}  # fmt: skip


def relevant_settings(reported: Mapping[str, str]) -> dict[str, str]:
    """Selects from all settings of a user's broker."""
    return {
        key: value
        for key, value in reported.items()
        if ASSUMED_VALUES.get(key, value).lower() != value.lower() or (settings.matches(key, settings.MODELLED) and ".streams." not in key)
    }


def obstacle(cluster: Cluster, situation: str) -> str:
    """Returns why the probe's model may not hold for these brokers, or an empty string."""
    for name, oldest in (OF_ALL | NEEDS[situation] | ({} if cluster.is_foreign else FIRST_KAFKA)).items():
        if {**cluster.features, **cluster.newest_versions}.get(name, -1) < oldest:
            return cluster.describe_lack(name, oldest)
    if cluster.uses_zookeeper:
        return "the models do not cover clusters with ZooKeeper"
    if cluster.guest_prefix and not cluster.given_settings and not cluster.is_foreign:
        return "the brokers did not report their settings"
    if situation == "probe-admin" and (ABSENT_BROKER in cluster.nodes or len(cluster.nodes) >= ABSENT_BROKER):
        return f"the model assumes that there is no broker {ABSENT_BROKER}"
    return "offsets may expire only after hours" if situation == "probe-offset-expiry" and not cluster.has_short_timers else ""


def property_of(row: Mapping[str, Any]) -> str:
    """Names the rule that a violation in the probes' output has broken."""
    return OF_CIRCUMSTANCES.get(row["circumstance"]) or OF_INVARIANTS.get(row["invariant"], "wrong-response")


def command(cluster: Cluster, situations: Collection[str], broker_settings: Mapping[str, str], is_ordeal: bool, seed: int) -> list[str]:
    has_version_2 = cluster.features.get("transaction.version", 0) >= 2
    config = {
        "brokers": [{"id": node, "host": host, "port": port} for node, (host, port) in cluster.brokers.items()],
        "settings": ANY_NODE | {key: value for key, value in broker_settings.items() if settings.matches(key, settings.MODELLED)},
        "is_ordeal": is_ordeal and not cluster.guest_prefix,
        "is_foreign": cluster.is_foreign,
        "has_short_timers": cluster.has_short_timers,
        "guest_prefix": cluster.guest_prefix,
        "versions": cluster.newest_versions,
        "kinds": [name.removeprefix(PREFIX) for name in situations],
        "transaction_version": 2 if has_version_2 and seed % 4 else 1,  # the workload's librdkafka has only version 1
        "stall_s": STALL_S * (cluster.time_scale if cluster.is_foreign else 1 + cluster.time_scale),
    }
    return [str(paths.binary("ordeal-workload")), "models", json.dumps(config)]


class Probes:
    def __init__(self, nemesis: Nemesis, journal: Journal, cluster: Cluster, argv: list[str]):
        self._nemesis, self._journal, self._cluster, self._log = nemesis, journal, cluster, journal.run / "probes.log"
        self._output = Tail(self._log)
        self._was_starved: Callable[[], bool] = bool
        self.have_ended = False
        nemesis.call("spawn", id=PROCESS, kind="client", host="harness", argv=argv, cwd=str(journal.run), stdout=str(self._log))

    def poll(self) -> None:
        for row in self._output.read():
            self.have_ended = row["event"] == "done"
            if row["event"] == "burst":
                self._journal.record_reached(PREFIX + row["probe"])
            elif row["event"] == "missed":
                self._journal.record_missed(PREFIX + row["probe"], row["why"])
            elif row["event"] == "violation":
                self._record_violation(PREFIX + row["probe"], row)

    def _record_violation(self, name: str, row: Mapping[str, Any]) -> None:
        violated = property_of(row)
        if violated == "stalled" and self._was_starved():  # the probes' own timeouts are fixed
            return self._journal.record_undecided(name, f"{row['text']}, but this machine was slow")
        context = {"circumstance": row["circumstance"], "prefix": f"{self._cluster.guest_prefix}{name}-", "steps": row["steps"]}
        self._journal.record_violation(Finding(violated, row["text"], row["t"], situation=name, **context))

    def finish(self) -> None:
        """The cluster must be healthy. The probes end once they have checked their progress."""
        self._was_starved = self._cluster.pace.watch_starvation()
        self._nemesis.call("signal", id=PROCESS, signal="TERM")

    def on_exit(self) -> None:
        self.poll()
        if not self.have_ended:
            raise OrdealError("the protocol probes exited early", f"their log: {paths.shown(self._log)}", detail=last_lines(self._log))
