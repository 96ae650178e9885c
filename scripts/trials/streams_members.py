"""A member of a streams group without Kafka Streams: it counts the topic `a` in a state store."""

from ordeal.kafka import admin

TOPOLOGY = {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": ["a"], "StateChangelogTopics": [{"Name": "g-counts-changelog"}]}]}
NO_TASKS = {"ActiveTasks": [], "StandbyTasks": [], "WarmupTasks": []}


def heartbeat(broker, epoch=0, group="g"):
    joining = {"RebalanceTimeoutMs": 1000, "ProcessId": "p", "Topology": TOPOLOGY, **NO_TASKS} if epoch == 0 else {}
    return admin.call(broker, "StreamsGroupHeartbeat", 1, {"GroupId": group, "MemberId": "m", "MemberEpoch": epoch} | joining)


def with_tasks(broker):
    """Returns the epoch once the member has its tasks. The broker must be the coordinator."""
    response = heartbeat(broker)
    return response["ActiveTasks"] and response["MemberEpoch"]
