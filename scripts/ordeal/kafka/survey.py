"""Reads the defaults and the topics of a user's cluster. It changes nothing."""

from collections.abc import Callable
from dataclasses import dataclass, field

from ordeal.errors import OrdealError
from ordeal.kafka.codec import Values

Call = Callable[[str, int, Values], Values]  # sends a request, by its name and version, to one broker
TOPIC, BROKER = 2, 4  # the resource types of DescribeConfigs
OTHER = "other"  # a broker that is neither Ordeal's nor Apache Kafka
OF_THE_TOPIC, BUILT_IN = 1, 5  # values of ConfigSource
MIN_ISR, UNCLEAN, FLUSH = DURABILITY = ("min.insync.replicas", "unclean.leader.election.enable", "flush.messages")
# The highest level of metadata.version that each minor release of Apache Kafka supports.
RELEASES = {
    7: "3.3",
    8: "3.4",
    11: "3.5",
    14: "3.6",
    19: "3.7",
    20: "3.8",
    21: "3.9",
    25: "4.0",
    27: "4.1",
    29: "4.2",
    30: "4.3",
    33: "4.4",
}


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


def software(call: Call, settings: dict[str, str]) -> str:
    """Returns `ordeal`, or `kafka` and its minor release, or OTHER, or an empty string if the broker's responses do not identify it."""
    if any(key.startswith("ordeal.") for key in settings):
        return "ordeal"
    if "log.cleaner.dedupe.buffer.size" not in settings:
        return OTHER if settings else ""
    if not settings.get("process.roles"):
        return ""
    features = call("ApiVersions", 3, {"ClientSoftwareName": "ordeal", "ClientSoftwareVersion": "1"}).get("SupportedFeatures", ())
    release = RELEASES.get({row["Name"]: row["MaxVersion"] for row in features}.get("metadata.version", 0))
    return f"kafka {release}" if release else ""


class Survey:
    def __init__(self, call: Call, node: int, describes: bool):
        """`describes` is whether the broker serves DescribeConfigs."""
        self.topics: dict[str, Topic] = {}
        self.defaults: dict[str, str] = {}
        self.changed: dict[str, str] = {}  # those of them that are not the software's own
        self.software = ""
        self.incomplete = "DescribeConfigs is not supported"  # why some settings are not known, or empty
        try:
            for topic in call("Metadata", 1, {"Topics": None})["Topics"]:
                if topic["Partitions"]:
                    self.topics[topic["Name"]] = Topic(min(len(one["ReplicaNodes"]) for one in topic["Partitions"]))
            if describes:
                self._read_settings(call, node)
                self.software = software(call, self.defaults)
        except OrdealError as error:
            self.incomplete = error.message

    def _read_settings(self, call: Call, node: int) -> None:
        described = describe(call, TOPIC, list(self.topics), list(DURABILITY)) if self.topics else {}
        for name, topic in self.topics.items():
            topic.settings = values_of(described.get(name, []))
        rows = describe(call, BROKER, [str(node)]).get(str(node), [])
        self.defaults, self.changed = values_of(rows), values_of([row for row in rows if row["ConfigSource"] != BUILT_IN])
        missing = sorted(self.topics.keys() - described.keys()) if self.defaults else ["the brokers"]
        self.incomplete = f"DescribeConfigs returned no settings for {missing[0]}" if missing else ""
