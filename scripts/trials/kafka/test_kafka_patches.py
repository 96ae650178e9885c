"""Trials of Apache Kafka with --kafka-patch. The patches change a message of the release, so that its log shows their effect."""

import json
import zipfile

import pytest
from harness import ordeal, told, verdict
from java_patches import agent, checkout, jar, rule, write

from ordeal.targets.kafka import kafka_files
from ordeal.terminal import Terminal

pytestmark = pytest.mark.long

SMALL = ("--nodes", "1", "--plan", "none", "--workload", "log", "--time", "3s", "--rate", "100")
OLD, NEW = "Kafka Server started", "Kafka Server patched"


def jars(version=kafka_files.DEFAULT_VERSION):
    return kafka_files.from_maven(version, Terminal()).jars


def changed(name, old, new, version=kafka_files.DEFAULT_VERSION):
    with zipfile.ZipFile(next(one for one in jars(version) if one.name.startswith("kafka_"))) as core:
        return {name: core.read(name).replace(old.encode(), new.encode())}


def note_of_pass(runs, *arguments):
    done = ordeal(runs, *arguments)
    assert done.returncode == 0, told(done)
    (note,) = (note for note in verdict(runs)["notes"] if note.startswith("the patch"))
    assert "note: the patch" in done.stdout
    return note


def log_of(runs):
    return (runs / "latest/nodes/1/broker.log").read_text()


def test_classes_take_precedence_over_a_compiled_checkout(tmp_path):
    fix, home = write(tmp_path / "fix", changed("kafka/server/KafkaBroker$.class", OLD, NEW)), checkout(tmp_path / "kafka", jars())
    note = note_of_pass(tmp_path, "run", "--kafka-home", str(home), "--kafka-patch", str(fix), *SMALL)
    assert note.endswith("kafka.server.KafkaBroker$ on n1") and NEW in log_of(tmp_path)
    assert json.loads((tmp_path / "latest/trial.json").read_text())["versions"]["kafka patch"].startswith("fix (")


def test_an_agent_changes_brokers_and_controllers(tmp_path):
    note = note_of_pass(tmp_path, "run", "--kafka-patch", f"{agent(tmp_path / 'agent')}={OLD},{NEW}", "--metadata-nodes", "1", *SMALL)
    assert note == "the patch agent.jar ran, and it changed kafka.server.KafkaBroker$ on n1, n91" and NEW in log_of(tmp_path)


def test_a_rule_is_applied_also_in_a_replay(tmp_path):
    write(tmp_path, {"fix.btm": rule("fix", "kafka.cluster.Partition", "makeLeader", f'traceln("{NEW}")').encode()})
    for command in (("run", "--kafka-patch", str(tmp_path / "fix.btm"), *SMALL), ("replay", "latest")):
        assert note_of_pass(tmp_path, *command) == "the patch fix.btm injected its rule 'fix' into kafka.cluster.Partition on n1"
        assert NEW in log_of(tmp_path)


def test_a_jar_and_a_rule_are_verified_on_java_8(tmp_path, java_8):
    fix = jar(tmp_path / "fix.jar", changed("kafka/server/KafkaServer.class", "started", "patched", "2.0.1"))
    write(tmp_path, {"fix.btm": rule("fix", "kafka.cluster.Partition", "makeLeader", f'traceln("{NEW}")').encode()})
    done = ordeal(
        tmp_path, "run", "--kafka-version", "2.0.1", "--kafka-patch", str(fix), "--kafka-patch", str(tmp_path / "fix.btm"), *SMALL
    )
    assert done.returncode == 0, told(done)
    assert "the patch fix.jar was loaded, with 1 of 1 changed classes: kafka.server.KafkaServer on n1" in verdict(tmp_path)["notes"]
    assert "] patched (kafka.server.KafkaServer)" in log_of(tmp_path) and NEW in log_of(tmp_path)


def test_a_patch_that_is_never_loaded_neither_passes_nor_counts(tmp_path):
    fix = jar(tmp_path / "fix.jar", changed("kafka/docker/KafkaDockerWrapper$.class", "setup", "sedup"))
    done = ordeal(tmp_path, "compare", "kafka", str(fix), "--trials", "1", "--seed", "1", "--out", str(tmp_path / "out"), *SMALL)
    reason = "the patch fix.jar was never loaded"
    assert done.returncode == 125 and f"not counted: B: {reason}" in done.stdout, told(done)
    checked = ordeal(tmp_path, "check", str(tmp_path / "out" / "b-1"))
    assert checked.returncode == 2 and f"note: {reason}" in checked.stdout, told(checked)
