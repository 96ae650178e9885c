"""The releases of Apache Kafka, in order, and how they differ."""

import re
from dataclasses import dataclass

from ordeal.errors import usage
from ordeal.toolchain import java_runtimes

VERSION = re.compile(r"\d+(\.\d+){2,3}")
LINES = ("0.11.0", "1.0", "1.1", *(f"{major}.{minor}" for major, count in ((2, 9), (3, 10), (4, 5)) for minor in range(count)))
PATCHES_MAX = 20
ZOOKEEPER, KRAFT = MODES = ("zookeeper", "kraft")
# The first release that has the request which a fault sends.
FAULTS_SINCE = {
    "partition.add": ("1.0", "CreatePartitions"),
    "topic.set": ("2.3", "IncrementalAlterConfigs"),
    "partition.move": ("2.4", "AlterPartitionReassignments"),
    "partition.elect": ("2.4", "ElectLeaders"),
    "quorum.voters": ("3.9", "AddRaftVoter"),
}
APIS_SINCE = {"ConsumerGroupHeartbeat": "3.7", "ShareGroupHeartbeat": "4.1"}
# Kafka's list of its settings omits the internal ones.
INTERNAL_SETTINGS_SINCE = {
    "producer.id.expiration.check.interval.ms": "3.4",
    "log.initial.task.delay.ms": "3.8",
    "group.share.initialize.retry.interval.ms": "4.2",
}


def number(version: str) -> tuple[int, ...]:
    if not VERSION.fullmatch(version):
        raise usage(f"'{version}' is not a Kafka version", "write it in full, as in 4.3.1")
    return tuple(map(int, version.split(".")))


def between(oldest: str, newest: str) -> list[str]:
    """Returns both releases and those on the way from one to the other.

    Only the patch releases of the newest line are on that way. Those of older lines may have backports of later fixes.
    """
    if number(oldest) >= number(newest):
        raise usage(f"{oldest}..{newest}: the first release must be older than the second")
    line, _, patch = newest.rpartition(".")
    releases = {*(f"{one}.0" for one in LINES), *(f"{line}.{earlier}" for earlier in range(min(int(patch), PATCHES_MAX)))}
    return [oldest, *sorted((one for one in releases if number(oldest) < number(one) < number(newest)), key=number), newest]


@dataclass(frozen=True, order=True)
class Release:
    number: tuple[int, ...]

    @classmethod
    def of(cls, version: str) -> Release:
        """A suffix such as -SNAPSHOT is ignored."""
        release = cls(number(version.partition("-")[0]))
        if not release.since("0.11"):
            raise usage(f"Apache Kafka {version} is not supported, because it has no record batches", "use 0.11.0.0 or later")
        return release

    def since(self, line: str) -> bool:
        return self.number >= tuple(map(int, line.split(".")))

    @property
    def line(self) -> str:
        """The value of inter.broker.protocol.version that stands for this release."""
        return ".".join(map(str, self.number[: 2 if self.since("1.0") else 3]))

    @property
    def scala(self) -> str:
        return "2.13" if self.since("2.4") else "2.12"

    @property
    def java(self) -> range:
        """The major versions of Java that it runs on. The ZooKeeper client of Kafka before 2.6 cannot connect on Java 14 or later."""
        newest = {"3.9.1": java_runtimes.NEWEST, "3.7": 21, "2.6": 17, "2.1": 11, "0.11": 8}
        return range(17 if self.since("4.0") else 8, 1 + next(java for line, java in newest.items() if self.since(line)))

    @property
    def modes(self) -> tuple[str, ...]:
        """The default comes first. KRaft is a preview before 3.3, and has no idempotent producers before 3.0."""
        modes = {"4.0": (KRAFT,), "3.3": (KRAFT, ZOOKEEPER), "3.0": (ZOOKEEPER, KRAFT), "0.11": (ZOOKEEPER,)}
        return next(found for line, found in modes.items() if self.since(line))

    def unsupported_faults(self) -> dict[str, str]:
        return {fault: f"Kafka before {line} has no {api} request" for fault, (line, api) in FAULTS_SINCE.items() if not self.since(line)}

    def missing_apis(self) -> set[str]:
        return {api for api, line in APIS_SINCE.items() if not self.since(line)}

    def internal_settings(self) -> set[str]:
        return {name for name, line in INTERNAL_SETTINGS_SINCE.items() if self.since(line)}

    def why_no_exactly_once(self) -> str:
        return "" if self.since("2.5") else "Kafka before 2.5 does not fence transactional offset commits by group generation (KIP-447)"
