"""Apache Kafka as started by `--target kafka`, but formatted so that voters can be added and removed (KIP-853)."""

from pathlib import Path

from ordeal.targets import kafka, kafka_files

STATIC = "controller.quorum.voters"
LATE_RETENTION = "log.initial.task.delay.ms=3600000\n"  # test cases write records older than the default retention


class DynamicQuorum(kafka.KafkaBroker):
    def prepare(self, run: Path) -> None:
        assert self.kafka is not None, "make_ready() comes first"
        files = [kafka.write_properties(self.spec, node, run) for node in self.nodes()]
        voters = kafka.properties(self.spec, 1, run)[STATIC]
        servers = ",".join(voter.partition("@")[2] for voter in voters.split(","))
        for file in files:
            file.write_text(
                file.read_text().replace(f"{STATIC}={voters}", f"controller.quorum.bootstrap.servers={servers}") + LATE_RETENTION
            )
        with_directories = ",".join(f"{voter}:{kafka.cluster_id(voter)}" for voter in voters.split(","))
        kafka_files.format_all(self.kafka, files, kafka.cluster_id(run.name), "--initial-controllers", with_directories)
