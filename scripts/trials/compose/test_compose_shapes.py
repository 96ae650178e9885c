"""Compose files in common shapes get a verdict without options that describe the cluster."""

import json
import shutil
from pathlib import Path

import kafka_image
import pytest
from compose_files import broker_command, compose_file, kafka_variables, settings_of
from harness import UNTIL_CHECKED, ordeal, told, verdict
from user_clusters import LIGHT, healed, one_after_another, write_plan

pytestmark = [pytest.mark.long, pytest.mark.usefixtures("compose")]
SHAPES = Path(__file__).with_name("shapes")


@pytest.fixture
def run_shape(client, image, kafka, tmp_path):
    def run(name, *options):
        project = shutil.copytree(SHAPES, tmp_path / "project")
        tag = kafka_image.build(tmp_path / "image", image, client, kafka_image.ZOOKEEPER_TAG) if "zookeeper" in name else kafka
        (project / ".env").write_text(f"KAFKA_IMAGE={tag}\nORDEAL_IMAGE={image}\n")
        (project / "data").mkdir()
        (project / "data").chmod(0o777)
        done = ordeal(tmp_path, "run", "--compose", str(project / f"{name}.yaml"), "--yes", "--accept", "known", *options, timeout_s=900)
        assert done.returncode == 0 and healed(tmp_path) and not any((project / "data").iterdir()), told(done)

    return run


@pytest.mark.parametrize("name", sorted(file.stem for file in SHAPES.glob("*.yaml")))
def test_a_common_shape_passes_with_default_settings(run_shape, name):
    run_shape(name)


def test_the_role_zookeeper_selects_the_servers_that_the_brokers_use(run_shape, tmp_path):
    plan = write_plan(tmp_path, one_after_another({"proc.pause": {}}, "zookeeper"))
    run_shape("zookeeper-platform", *plan, *UNTIL_CHECKED, *LIGHT)
    assert "(zk)" in healed(tmp_path)["proc.pause"] and "registry" not in healed(tmp_path)["proc.pause"]


def single_broker(directory, image, advertised, others=None):
    settings = settings_of(1, 9092, "1@kafka-1:9093") | {"advertised.listeners": advertised, "offsets.topic.replication.factor": 1}
    service = {"image": image, "environment": kafka_variables(settings), "ports": ["29092:9092"]}
    (directory / "compose.yaml").write_text(json.dumps({"services": {"kafka-1": service} | (others or {})}))
    return "run", "--target", "docker", "--compose", str(directory / "compose.yaml")


def test_one_broker_without_a_transaction_log_among_thirty_services(kafka, image, tmp_path):
    others = {f"s{number}": {"image": image, "entrypoint": ["sleep", "1d"]} for number in range(30)}
    command = single_broker(tmp_path, kafka, "INTERNAL://kafka-1:19092,EXTERNAL://host.docker.internal:29092", others)
    done = ordeal(tmp_path, *command, "--yes", "--seed", "3", "--accept", "known", timeout_s=900)
    assert done.returncode == 0 and "broker at host.docker.internal:29092" in done.stdout, told(done)
    assert any("transaction.state.log.replication.factor is 3" in note for note in verdict(tmp_path)["notes"])


def test_a_recreated_container_keeps_its_host_name(kafka, tmp_path):
    command = single_broker(tmp_path, kafka, "INTERNAL://:19092,EXTERNAL://:9092")
    plan = write_plan(tmp_path, one_after_another({"disk.slow": {"by": "20ms", "op": "write"}}, hold="3s"))
    done = ordeal(tmp_path, *command, *plan, "--broker-data", "/tmp/kafka-logs", *UNTIL_CHECKED, *LIGHT, timeout_s=900)
    assert done.returncode == 0 and healed(tmp_path), told(done)


def test_a_restart_that_ends_in_sigkill_is_a_fault(image, tmp_path):
    target = compose_file(tmp_path, image, others={"wrapped": {"image": image, "entrypoint": ["sh", "-c", "sleep 1d; exit"]}})
    plan = write_plan(tmp_path, one_after_another({"proc.restart": {"timeout": "1s"}}, "host(wrapped)"))
    done = ordeal(tmp_path, "run", *target, *plan, *UNTIL_CHECKED, *LIGHT)
    assert done.returncode == 0 and healed(tmp_path) and "note: wrapped ignored SIGTERM" in done.stdout, told(done)


def test_transactions_are_left_out_if_the_broker_cannot_resolve_its_own_listener(image, tmp_path):
    settings = settings_of(1, 0, "1@kafka-1:9093") | {"advertised.listeners": "INTERNAL://host.docker.internal:29092"}
    settings |= {"offsets.topic.replication.factor": 1, "transaction.state.log.replication.factor": 1}
    service = {"image": image, "entrypoint": broker_command(settings), "ports": ["29092:19092"]}
    (file := tmp_path / "compose.yaml").write_text(json.dumps({"services": {"kafka-1": service}}))
    done = ordeal(tmp_path, "run", "--target", "docker", "--compose", str(file), "--plan", "none", *UNTIL_CHECKED, "--yes")
    assert done.returncode == 0 and "cannot resolve host.docker.internal" in verdict(tmp_path)["notes"][-1], told(done)
