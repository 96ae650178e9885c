"""Trials of our broker in pods that a controller replaces."""

import kubernetes_node
import pytest
from harness import events, row, told, verdict
from stateful_sets import LABELS, TARGET, addresses, deployed, resource
from user_clusters import DNS_FAULTS, LIGHT, PROCESS_FAULTS, healed, one_after_another, write_plan

from ordeal.terminal import Terminal
from ordeal.testbed import containers

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def node(client, tmp_path_factory):
    with kubernetes_node.started(client, tmp_path_factory.mktemp("node"), containers.broker_image(client, Terminal())) as started:
        yield started


@pytest.mark.parametrize("forwarded", [False, True], ids=["routed", "forwarded"])
def test_faults_reach_the_replacement_of_a_pod(node, image, tmp_path, forwarded):
    faults = {"pod.delete": {}, "net.partition": {}, "pod.evict": {}, "net.delay": {"by": "50ms"}} | DNS_FAULTS | PROCESS_FAULTS
    with deployed(node, image):
        before, plan = addresses(node), write_plan(tmp_path, one_after_another(faults, "n1"))
        done = node.ordeal(tmp_path, *TARGET, *plan, "--until-checked", "--time", "10m", *LIGHT, prefix=node.outside() if forwarded else ())
        assert done.returncode == 0 and healed(tmp_path).keys() == faults.keys(), told(done)
        assert ("use forwarded ports" in done.stdout) == forwarded
        assert [name for name, address in addresses(node).items() if address != before[name]] == ["kafka-1"]


def test_a_rolling_update_runs_together_with_the_default_faults(node, image, tmp_path):
    with deployed(node, image):
        during = ("--during", "kubectl rollout restart statefulset/kafka")
        done = node.ordeal(tmp_path, *TARGET, *during, "--plan", "mixed", "--time", "40s", "--rate", "300", "--yes")
        assert done.returncode == 0 and "3 pod replacements" in healed(tmp_path)["command.run"], told(done)
        assert len(healed(tmp_path)) > 1


@pytest.mark.parametrize("verb", ["proc.kill", "proc.pause", "net.partition"])
def test_a_command_may_delete_a_pod_that_has_a_fault(node, image, tmp_path, verb):
    steps = one_after_another({verb: {}}, "n1", hold="15s")
    steps.append({"id": "c", "when": {"after": verb, "phase": "begin"}, "do": "command.run"})
    with deployed(node, image):
        options = ("--during", "kubectl delete pod kafka-1 --now", *write_plan(tmp_path, steps), "--time", "20s")
        done = node.ordeal(tmp_path, *TARGET, *options, *LIGHT)
        assert done.returncode == 0 and healed(tmp_path).keys() == {verb, "c"}, told(done)


def test_an_eviction_respects_the_disruption_budget(node, image, tmp_path):
    with deployed(node, image):
        node.create(resource("policy/v1", "PodDisruptionBudget", "all", minAvailable=3, selector={"matchLabels": LABELS}))
        node.run("kubectl", "wait", "pdb/all", "--for=jsonpath={.status.currentHealthy}=3", check=True)
        before, plan = addresses(node), write_plan(tmp_path, one_after_another({"pod.evict": {}}))
        done = node.ordeal(tmp_path, *TARGET, *plan, "--time", "3s", *LIGHT)
        assert done.returncode == 2 and any("disruption budget" in event.get("why", "") for event in events(tmp_path)), told(done)
        assert addresses(node) == before


def test_a_pod_without_a_persistent_volume_is_deleted_only_with_consent_and_loses_writes(node, image, tmp_path):
    with deployed(node, image, replicas=1, persistent=False):
        before, command = addresses(node), (*TARGET, *write_plan(tmp_path, one_after_another({"pod.delete": {}})), "--time", "5s", *LIGHT)
        done = node.ordeal(tmp_path, *command)
        assert done.returncode == 64 and "--allow-data-loss" in done.stderr and addresses(node) == before, told(done)
        done = node.ordeal(tmp_path, *command, "--allow-data-loss")
        assert done.returncode == 1 and row(verdict(tmp_path), "lost-write")["violated"] > 0, told(done)


def test_random_restarts_respect_the_back_off(node, image, tmp_path):
    restart = {"do": "proc.restart", "on": "n1", "params": {"timeout": "9s"}}
    random = {"start": "1s", "every": "3s", "hold": "0s", "choose": [restart]}
    with deployed(node, image):
        done = node.ordeal(tmp_path, *TARGET, *write_plan(tmp_path, [], random=random), "--time", "45s", *LIGHT)
        assert done.returncode == 0 and len(healed(tmp_path)) == 1, told(done)
        assert any("the kubelet would keep kafka-1 down for 10 s" in event.get("why", "") for event in events(tmp_path)), told(done)


def test_a_topic_that_exists_is_changed_only_with_consent(node, image, tmp_path):
    steps = [{"when": "1s", "do": "partition.add", "hold": "0s", "required": True}]
    plan = write_plan(tmp_path, steps, workload={"topics": [{"name": "orders", "partitions": 2, "replication": 3}]})
    with deployed(node, image):
        first, second = (node.ordeal(tmp_path, *TARGET, *plan, "--time", "4s", *LIGHT) for _ in range(2))
        assert first.returncode == 0, told(first)
        assert second.returncode == 64 and "the existing topic orders" in second.stderr, told(second)
