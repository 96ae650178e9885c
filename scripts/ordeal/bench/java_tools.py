"""Loads a cluster with Apache Kafka's ProducerPerformance and ConsumerPerformance.

All runs against a cluster share one JVM. A new one would spend much of a short run on compiling, on the same cores as the brokers.
"""

import os
import random
import re
import string
import subprocess
import time
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.bench.field import Field
from ordeal.bench.loads import CLIENT, cpu_seconds
from ordeal.bench.warm_up import MB_MAX, PARTITIONS, SIZE, until_warm
from ordeal.config.clients import JAVA_PACKAGES
from ordeal.errors import OrdealError
from ordeal.targets import kafka
from ordeal.targets.kafka import kafka_files, maven
from ordeal.terminal import Terminal

VERSION = kafka_files.DEFAULT_VERSION
DEFAULT_BATCH, LARGE_BATCH = 16_384, 1_000_000  # the producer's default batch.size, and about that of the other clients
HEAP = "-Xmx512m"  # that of the tools' own scripts
FETCH_WAIT_MS = 50  # as for librdkafka; with the default of 500, a partition that was read to its end delays the others
POLL_S = 0.01  # between checks for the end of a run
PAYLOADS = 4096
Measurements = dict[str, Any]


def command(terminal: Terminal) -> list[str]:
    """Returns the command line of the JVM. It compiles ToolRunner.java, so it needs a JDK."""
    release = kafka_files.load(None, VERSION, None, terminal)
    if "jdk.compiler" not in subprocess.run([release.java, "--list-modules"], capture_output=True, text=True).stdout:
        raise OrdealError(f"{release.java} has no compiler", JAVA_PACKAGES)
    jar = release.cache / "tools" / f"kafka-tools-{VERSION}.jar"
    maven.fetch([f"org.apache.kafka:kafka-tools:{VERSION}"], jar, f"the tools of Kafka {VERSION}", "check the network")
    runner = Path(__file__).with_name("ToolRunner.java")
    return [release.java, HEAP, *kafka.JVM, "-Duser.language=en", "-cp", f"{release.classpath}:{jar}", str(runner)]


def produced(output: str, requested: int) -> Measurements:
    """Parses the summary of ProducerPerformance, which counts only acknowledged records."""
    summary = re.search(r"^(\d+) records sent, ([\d.]+) records/sec .* 99\.9th", output, re.MULTILINE)
    if not summary or not float(summary[2]):
        raise OrdealError("ProducerPerformance reported no acknowledged records", detail=output)
    records = int(summary[1])
    return _rates(records, records / float(summary[2])) | {"acked": records, "errors": requested - records}


def consumed(output: str) -> Measurements:
    """Parses the table of ConsumerPerformance. Its fetch time excludes joining the group."""
    table = [line.split(", ") for line in output.splitlines() if ", " in line and not line.startswith("WARNING")]
    row = dict(zip(*table, strict=True)) if len(table) == 2 else {}
    if float(row.get("fetch.time.ms", 0)) <= 0:
        raise OrdealError("ConsumerPerformance reported no fetch time", detail=output)
    return _rates(int(row["data.consumed.in.nMsg"]), float(row["fetch.time.ms"]) / 1000) | {"errors": 0}


def _rates(records: int, seconds: float) -> Measurements:
    return {"records": records, "seconds": seconds, "records_per_s": records / seconds, "mb_per_s": records * SIZE / seconds / 1e6}


class JavaTools:
    """The JVM on the client's host. It ends with the cluster. Its results have the same keys as those of ordeal-load."""

    def __init__(self, field: Field, argv: list[str]):
        self._field, self._runs = field, 0
        self._payloads, self._log = field.folder / "payloads.txt", field.folder / "java-tools.log"
        # With --record-size, the producer would spend most of its time on generating random bytes.
        self._payloads.write_text("".join("".join(random.choices(string.ascii_letters, k=SIZE)) + "\n" for _ in range(PAYLOADS)))
        pipe = field.folder / "java-tools.in"
        os.mkfifo(pipe)
        self._input = field.resources.enter_context(pipe.open("r+b", buffering=0))  # unlike "wb", this does not wait for a reader
        log = str(self._log)
        self._pid: int = field.nemesis.call(
            "spawn", id="java-tools", kind="client", host=CLIENT, argv=argv, stdin=str(pipe), stdout=log, stderr=log
        )["pid"]

    def produce(self, topic: str, records: int, acks: str, batch_bytes: int) -> Measurements:
        output, cpu_s = self._run("ProducerPerformance", topic, records, "--throughput", -1, "--payload-file", self._payloads,
                                  "--command-property", f"acks={acks}", f"batch.size={batch_bytes}")  # fmt: skip
        return produced(output, records) | {"cpu_s": cpu_s}

    def fetch(self, topic: str, records: int) -> Measurements:
        group = f"java-tools-{self._runs}"
        output, cpu_s = self._run(
            "ConsumerPerformance", topic, records, "--group", group, "--command-property", f"fetch.max.wait.ms={FETCH_WAIT_MS}"
        )
        return consumed(output) | {"cpu_s": cpu_s}

    def warm_up(self, rounds_max: int) -> list[float]:
        """Writes and reads with both batch sizes. Returns the JVM's CPU seconds per GB in each round."""

        def cost_of_round(number: int) -> float:
            used, records = 0.0, MB_MAX // 2 * 10**6 // SIZE
            for batch_bytes in (DEFAULT_BATCH, LARGE_BATCH):
                with self._field.temporary_topic(PARTITIONS) as topic:
                    used += self.produce(topic, records, "all", batch_bytes)["cpu_s"] + self.fetch(topic, records)["cpu_s"]
            return used / (2 * records * SIZE / 1e9)

        return until_warm(cost_of_round, rounds_max)

    def _run(self, tool: str, topic: str, records: int, *options: object) -> tuple[str, float]:
        """Returns the tool's output and the JVM's CPU seconds."""
        self._runs += 1
        output = self._field.folder / f"java-tools-{self._runs}.txt"
        fields = (
            output,
            f"org.apache.kafka.tools.{tool}",
            "--bootstrap-server",
            self._field.bootstrap(),
            "--topic",
            topic,
            "--num-records",
            records,
            *options,
        )
        until = time.monotonic() + self._field.load_s
        try:
            before = used = cpu_seconds(self._pid)
            self._input.write("\t".join(map(str, fields)).encode() + b"\n")
            while not output.exists():
                if time.monotonic() > until:
                    raise OrdealError(f"{tool} did not end within {self._field.load_s} s", f"its log: {paths.shown(self._log)}")
                time.sleep(POLL_S)
                used = cpu_seconds(self._pid)
        except (FileNotFoundError, ProcessLookupError) as gone:
            raise OrdealError(f"the JVM of {tool} exited", detail=self._log.read_text(errors="replace")[-2000:]) from gone
        return output.read_text(), used - before
