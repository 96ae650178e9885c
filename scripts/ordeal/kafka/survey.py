"""Reads the defaults and the topics of a user's cluster. It changes nothing."""

from collections.abc import Callable
from dataclasses import dataclass, field

from ordeal.errors import OrdealError
from ordeal.kafka.codec import Values

Call = Callable[[str, int, Values], Values]  # sends a request, by its name and version, to one broker
TOPIC, BROKER = 2, 4  # the resource types of DescribeConfigs
OF_THE_TOPIC = 1  # a ConfigSource
MIN_ISR, UNCLEAN, FLUSH = DURABILITY = ("min.insync.replicas", "unclean.leader.election.enable", "flush.messages")


@dataclass
class Topic:
    replicas: int
    settings: dict[str, str] = field(default_factory=dict)


def describe(call: Call, kind: int, names: list[str], keys: list[str] | None = None) -> dict[str, list[Values]]:
    request = {"Resources": [{"ResourceType": kind, "ResourceName": name, "ConfigurationKeys": keys} for name in names]}
    return {one["ResourceName"]: one["Configs"] for one in call("DescribeConfigs", 1, request)["Results"] if not one["ErrorCode"]}


def values_of(rows: list[Values]) -> dict[str, str]:
    return {row["Name"]: row["Value"] or "" for row in rows}


def broker_settings(call: Call, node: int) -> dict[str, str]:
    return values_of(describe(call, BROKER, [str(node)]).get(str(node), []))


def number(settings: dict[str, str], key: str) -> int:
    """Returns 0 if the setting is not known."""
    return int(settings[key]) if settings.get(key, "").isdecimal() else 0


class Survey:
    def __init__(self, call: Call, node: int, describes: bool):
        """`describes` is whether the broker serves DescribeConfigs."""
        self.topics: dict[str, Topic] = {}
        self.defaults: dict[str, str] = {}
        self.incomplete = "DescribeConfigs is not supported"  # why some settings are not known, or empty
        try:
            for topic in call("Metadata", 1, {"Topics": None})["Topics"]:
                if topic["Partitions"]:
                    self.topics[topic["Name"]] = Topic(min(len(one["ReplicaNodes"]) for one in topic["Partitions"]))
            if describes:
                self._read_settings(call, node)
        except OrdealError as error:
            self.incomplete = error.message

    def _read_settings(self, call: Call, node: int) -> None:
        described = describe(call, TOPIC, list(self.topics), list(DURABILITY)) if self.topics else {}
        for name, topic in self.topics.items():
            topic.settings = values_of(described.get(name, []))
        self.defaults = broker_settings(call, node)
        missing = sorted(self.topics.keys() - described.keys()) if self.defaults else ["the brokers"]
        self.incomplete = f"DescribeConfigs returned no settings for {missing[0]}" if missing else ""
