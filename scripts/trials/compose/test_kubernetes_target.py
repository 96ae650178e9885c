"""Trials of brokers in the pods of a real Kubernetes node."""

import kubernetes_node
import pytest
from compose_files import broker_command
from harness import row, told, until, verdict
from kubernetes_node import ADDRESS, AGENT_IMAGE, PODS
from user_clusters import LIGHT, LINK_FAULTS, PROCESS_FAULTS, healed, kill_during_fault, one_after_another, write_plan

from ordeal.terminal import Terminal
from ordeal.testbed import containers

pytestmark = pytest.mark.long
TARGET = ("run", "--target", "kubernetes", "--agent-image", AGENT_IMAGE, "--pods")
NAMES = [f"kafka-{node}.brokers.default.svc" for node in range(3)]


def broker(node, image):
    settings = {
        "node.id": node,
        "listeners": "INTERNAL://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093,EXTERNAL://0.0.0.0:9094",
        "advertised.listeners": f"INTERNAL://{NAMES[node]}:9092,EXTERNAL://{ADDRESS}:{30000 + node}",
        "listener.security.protocol.map": "INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT",
        "inter.broker.listener.name": "INTERNAL",
        "controller.listener.names": "CONTROLLER",
        "controller.quorum.voters": ",".join(f"{number}@{name}:9093" for number, name in enumerate(NAMES)),
        "log.dirs": "/data",
    }
    return {"name": "kafka", "image": image, "command": broker_command(settings), "volumeMounts": [{"name": "data", "mountPath": "/data"}]}


@pytest.fixture(scope="module")
def node(client, tmp_path_factory):
    image = containers.broker_image(client, Terminal())
    with kubernetes_node.started(client, tmp_path_factory.mktemp("node"), image) as started:
        aliases = [{"ip": f"{PODS}.{number}", "hostnames": [name]} for number, name in enumerate(NAMES, 2)]
        for number in range(3):
            started.add_pod(f"kafka-{number}", {"app": "kafka", "id": str(number)}, broker(number, image), aliases)
        ports = "".join(f"tcp dport {30000 + number} dnat to {PODS}.{number + 2}:9094; " for number in range(3))
        started.run("nft", f"table ip ports {{ chain out {{ type nat hook output priority -100; {ports}}}; }}", check=True)
        until(lambda: is_healthy(started), 60, "the brokers")
        yield started


def is_healthy(node):
    listings = [node.run("kcat", "-L", "-m", "1", "-b", f"{ADDRESS}:{30000 + number}").stdout for number in range(3)]
    return all(" 3 brokers:" in text for text in listings) and len(node.pods()) == 3


def test_every_fault_reaches_the_pods(node, tmp_path):
    faults = LINK_FAULTS | PROCESS_FAULTS
    plan = write_plan(tmp_path, one_after_another(faults, hold="3s"))
    done = node.ordeal(tmp_path, *TARGET, "app=kafka", *plan, "--time", "90s", *LIGHT)
    assert done.returncode == 0 and healed(tmp_path).keys() == faults.keys(), told(done)
    assert sum(pod["status"]["containerStatuses"][0]["restartCount"] for name, pod in node.pods().items() if "kafka" in name) == 2
    until(lambda: is_healthy(node), 60, "the end of the agents")


def test_the_default_plan_passes_through_an_external_listener(node, tmp_path):
    done = node.ordeal(tmp_path, *TARGET, "app=kafka", "--bootstrap", f"{ADDRESS}:30000", "--time", "40s", "--seed", "3", "--yes")
    assert done.returncode == 0 and f"kafka-1 (broker at {ADDRESS}:30001)" in done.stdout, told(done)
    assert verdict(tmp_path)["counts"]["faults_acted"] >= 3 and row(verdict(tmp_path), "lost-write")["status"] == "held"


def test_writes_that_only_an_isolated_leader_has_are_lost(node, tmp_path):
    done = node.ordeal(tmp_path, *TARGET, "app=kafka", "--plan", "acks1-loss", "--promise", "durable", "--time", "25s", *LIGHT)
    assert done.returncode == 1 and row(verdict(tmp_path), "lost-write")["violated"] > 0, told(done)


@pytest.mark.parametrize("verb", ["proc.kill", "proc.pause", "net.partition"])
def test_the_agents_heal_and_leave_when_the_harness_is_killed(node, tmp_path, verb):
    plan = write_plan(tmp_path, one_after_another({verb: {}}, hold="5m"))
    kill_during_fault(node.start(tmp_path, *TARGET, "app=kafka", *plan, "--time", "5m", *LIGHT), tmp_path)
    until(lambda: is_healthy(node), 90, "a healthy cluster")


@pytest.mark.parametrize(
    ("arguments", "code", "message"),
    [
        (["app=kafka", "--dry-run"], 0, "default/kafka-2 (container kafka)"),
        (["app=kafka"], 64, "add --yes"),
        (["app=kafka", "--during", "true", "--dry-run"], 0, "do: command.run"),
        (["app=kafka", "--plan", "pods", "--yes"], 64, "no controller would create the pod kafka-0 again"),
        (["app=absent", "--yes"], 64, "no running pod matches"),
        (["id=0", "--yes", "--bootstrap", f"{ADDRESS}:30000"], 64, "matches none of the pods"),
    ],
)
def test_nothing_is_changed_without_consent_or_every_pod(node, tmp_path, arguments, code, message):
    done = node.ordeal(tmp_path / "runs", *TARGET, *arguments)
    assert done.returncode == code and message in done.stdout + done.stderr, told(done)
    assert not (tmp_path / "runs").exists()
    until(lambda: is_healthy(node), 60, "the end of the agents")


def test_a_leftover_agent_is_reported_with_the_command_that_removes_it(node, tmp_path):
    node.add_pod("left", {"ordeal.agent": "true"}, {"name": "left", "image": AGENT_IMAGE, "command": ["sleep", "1d"]}, [])
    remedy = node.ordeal(tmp_path, *TARGET, "app=kafka", "--dry-run").stdout.partition("remove them with: ")[2].splitlines()[0]
    node.run("sh", "-c", f"{remedy} --now", check=True)
    assert "left" not in node.pods()
