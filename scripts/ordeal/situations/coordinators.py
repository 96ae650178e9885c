"""Leaves out the APIs whose coordinator cannot start, because its topic needs more replicas than the cluster has brokers."""

from ordeal.kafka.admin import COORDINATOR_TOPICS
from ordeal.kafka.survey import Survey, number
from ordeal.situations.cluster import Cluster

# In the order of COORDINATOR_TOPICS: the setting for the replicas, and the APIs that the situations check for before they begin.
COORDINATORS = (
    ("offsets.topic.replication.factor", ("FindCoordinator", "JoinGroup", "ConsumerGroupHeartbeat", "OffsetCommit", "ShareFetch")),
    ("transaction.state.log.replication.factor", ("EndTxn", "DescribeTransactions")),
    ("share.coordinator.state.topic.replication.factor", ("ShareFetch",)),
)


def leave_out_unavailable(cluster: Cluster, survey: Survey) -> None:
    """Only Apache Kafka insists on these settings."""
    if cluster.is_foreign or survey.software == "ordeal":
        return
    for topic, (setting, apis) in zip(COORDINATOR_TOPICS, COORDINATORS, strict=True):
        if topic not in survey.topics and (replicas := number(survey.defaults, setting)) > len(cluster.nodes):
            for api in apis:
                cluster.stop_using(api, f"cannot create {topic}, because {setting} is {replicas}")
