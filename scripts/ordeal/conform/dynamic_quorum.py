"""Apache Kafka as started by `--target kafka`, but formatted so that voters can be added and removed (KIP-853)."""

from pathlib import Path

from ordeal.targets import kafka

LATE_RETENTION = "log.initial.task.delay.ms=3600000\n"  # test cases write records older than the default retention


class DynamicQuorum(kafka.KafkaBroker):
    def prepare(self, run: Path) -> None:
        self.dynamic_quorum = True
        super().prepare(run)
        for node in self.nodes():
            with (self.folder(run, node) / "server.properties").open("a") as file:
                file.write(LATE_RETENTION)
