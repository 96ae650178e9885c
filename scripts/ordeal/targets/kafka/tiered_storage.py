"""Tiered storage for Apache Kafka. Its distribution has no plugin, so the one of its tests stores the segments in the run directory."""

from collections.abc import Mapping
from pathlib import Path

from ordeal import runs
from ordeal.errors import usage
from ordeal.situations.settings import has_tiered_storage
from ordeal.targets.kafka import maven
from ordeal.targets.kafka.kafka_files import Kafka

SINCE = "3.9"  # it was a preview before
CLASS_NAME = "remote.log.storage.manager.class.name"
CLASSIFIERS = ("test-fixtures", "test")  # of the jar that has the plugin, in newer and in older releases
OWN_PLUGIN = f"name a plugin of your own with --set {CLASS_NAME}=CLASS"


def needs_plugin(settings: Mapping[str, str]) -> bool:
    return has_tiered_storage(settings) and CLASS_NAME not in settings


def plugin_of(kafka: Kafka) -> Path:
    """Downloads the jar once per release."""
    if not kafka.release.since(SINCE):
        raise usage(f"Ordeal has no plugin for the tiered storage of Kafka before {SINCE}", OWN_PLUGIN)
    artifacts = [f"org.apache.kafka:kafka-storage:{kafka.version}:jar:{classifier}" for classifier in CLASSIFIERS]
    return maven.fetch(artifacts, kafka.cache / "tiered-storage.jar", f"the tiered storage plugin of Kafka {kafka.version}", OWN_PLUGIN)


def properties(plugin: Path, run: Path, brokers: int) -> dict[str, str]:
    return {
        CLASS_NAME: "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
        "remote.log.storage.manager.class.path": str(plugin),
        "rsm.config.dir": str(run.resolve() / runs.REMOTE_DATA),
        "remote.log.metadata.manager.listener.name": "REPLICATION",
        "remote.log.manager.task.interval.ms": "500",
        "rlmm.config.remote.log.metadata.topic.num.partitions": "3",
        "rlmm.config.remote.log.metadata.topic.replication.factor": str(min(3, brokers)),
        "rlmm.config.remote.log.metadata.topic.min.isr": str(min(2, brokers)),
    }
