"""Tiered storage for Apache Kafka. Its distribution has no plugin, so the one of its tests stores the segments in the run directory."""

import shutil
import subprocess
import tempfile
from collections.abc import Mapping
from pathlib import Path

from ordeal import runs
from ordeal.errors import OrdealError, usage
from ordeal.locks import locked
from ordeal.situations.settings import has_tiered_storage
from ordeal.targets.kafka.kafka_files import DOWNLOAD_S, PLUGIN, Kafka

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
    with locked(kafka.cache):
        if not (jar := kafka.cache / "tiered-storage.jar").is_file():
            _download(kafka.version, jar)
    return jar


def _download(version: str, jar: Path) -> None:
    output = "mvn is not installed"
    with tempfile.TemporaryDirectory(dir=jar.parent) as scratch:
        for classifier in CLASSIFIERS if shutil.which("mvn") else ():
            artifact = f"org.apache.kafka:kafka-storage:{version}:jar:{classifier}"
            command = ["mvn", "-B", "-q", f"{PLUGIN}:copy", f"-Dartifact={artifact}", f"-DoutputDirectory={scratch}"]
            try:
                subprocess.run(command, cwd=scratch, capture_output=True, timeout=DOWNLOAD_S, check=True)
            except (subprocess.CalledProcessError, subprocess.TimeoutExpired) as error:
                output = (error.stdout or b"").decode(errors="replace")
            else:
                next(Path(scratch).glob("*.jar")).rename(jar)
                return
    raise OrdealError(f"Maven could not fetch the tiered storage plugin of Kafka {version}", OWN_PLUGIN, detail=output[:2000])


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
