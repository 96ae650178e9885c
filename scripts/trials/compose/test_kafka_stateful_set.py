"""Trials of Apache Kafka as a StatefulSet."""

import kubernetes_node
import pytest
from harness import row, told, verdict
from stateful_sets import TARGET, deployed
from user_clusters import LIGHT, healed, one_after_another, write_plan

pytestmark = pytest.mark.long


@pytest.fixture
def node(client, image, kafka, tmp_path_factory):
    with kubernetes_node.started(client, tmp_path_factory.mktemp("node"), image, kafka) as started:
        yield started


def test_kafka_passes_pod_deletions_and_a_rolling_restart(node, kafka, tmp_path):
    with deployed(node, kafka):
        done = node.ordeal(tmp_path, *TARGET, "--plan", "pods", "--until-checked", "--time", "10m", *LIGHT)
        assert done.returncode == 0 and len(healed(tmp_path)) == 3, told(done)
        during = ("--during", "kubectl rollout restart statefulset/kafka")
        done = node.ordeal(tmp_path, *TARGET, *during, "--rate", "300", "--yes", prefix=node.outside())
        assert done.returncode == 0 and "3 pod replacements" in healed(tmp_path)["command"], told(done)


@pytest.mark.parametrize("pods", [1, 3])
def test_kafka_loses_writes_that_have_one_replica_in_an_empty_dir(node, kafka, tmp_path, pods):
    with deployed(node, kafka, pods, persistent=False):
        plan = write_plan(tmp_path, one_after_another({"pod.delete": {}}))
        done = node.ordeal(tmp_path, *TARGET, *plan, "--rf", "1", "--time", "5s", "--allow-data-loss", *LIGHT)
        assert done.returncode == 1 and row(verdict(tmp_path), "lost-write")["violated"] > 0, told(done)
