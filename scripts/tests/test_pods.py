"""What Ordeal derives from the description of a pod."""

from datetime import UTC, datetime
from types import SimpleNamespace

import pytest

from ordeal.errors import OrdealError
from ordeal.targets.disturbed.members import data_directories
from ordeal.targets.kubernetes import pod_safety
from ordeal.targets.kubernetes.pods import Pod

UP = 1_800_000_000


def pod(name="kafka-0", owner="StatefulSet", volumes=None, **status):
    mounts = [{"name": path, "mountPath": path} for path in volumes or {}]
    declared = [{"name": path, kind: {}} for path, kind in (volumes or {}).items()]
    return Pod(
        {
            "metadata": {"name": name, "ownerReferences": [{"kind": owner}]},
            "spec": {"containers": [{"name": "kafka", "volumeMounts": mounts}], "volumes": declared},
            "status": {"containerStatuses": [{"name": "kafka"} | status]},
        }
    )


@pytest.mark.parametrize(
    ("restarts", "down_s", "up_s", "expected_s"),
    [(1, 1, 5, 10), (1, 25, 5, 10), (2, 12, 5, 20), (3, 24, 5, 40), (9, 1, 5, 10), (9, 305, 599, 300), (9, 305, 601, 0)],
)
def test_the_next_back_off_doubles_until_the_container_has_run_for_ten_minutes(restarts, down_s, up_s, expected_s):
    ended, started = (f"{datetime.fromtimestamp(at, UTC):%FT%TZ}" for at in (UP - down_s, UP))
    restarted = pod(restartCount=restarts, state={"running": {"startedAt": started}}, lastState={"terminated": {"finishedAt": ended}})
    assert restarted.next_back_off_s(UP + up_s) == expected_s


@pytest.mark.parametrize(
    ("directory", "survives"), [("/data/logs", [True, True]), ("/data/cache/logs", [True, False]), ("/database", [False, False])]
)
def test_the_innermost_volume_decides_whether_data_survives_a_restart_and_a_deletion(directory, survives):
    broker = pod(volumes={"/data": "persistentVolumeClaim", "/data/cache": "emptyDir"})
    assert [broker.keeps(directory, after_deletion) for after_deletion in (False, True)] == survives


def test_a_pod_is_replaced_by_one_of_the_same_name_or_deployment():
    old = pod("kafka-a-5d4f8-x2k9q", "ReplicaSet")
    assert pod("kafka-a-77bc9-m4n7p", "ReplicaSet").replaces(old) and not pod("kafka-b-5d4f8-m4n7p", "ReplicaSet").replaces(old)
    assert pod("my-kafka-0").replaces(pod("my-kafka-0")) and not pod("my-kafka-1").replaces(pod("my-kafka-0"))
    assert not pod(owner="Node").controller


@pytest.mark.parametrize(
    ("verb", "volumes", "directories", "problem"),
    [
        ("proc.kill", {}, [], "no persistent volume"),
        ("proc.restart", {"/token": "projected"}, [], "no persistent volume"),
        ("proc.kill", {"/data": "persistentVolumeClaim"}, ["/logs"], "/logs is not on"),
        ("pod.delete", {"/data": "persistentVolumeClaim"}, [], "cannot be read"),
        ("pod.evict", {"/data": "persistentVolumeClaim", "/logs": "emptyDir"}, ["/data", "/logs"], "/logs is not on"),
    ],
)
def test_a_fault_that_may_destroy_data_needs_consent(verb, volumes, directories, problem):
    spec = SimpleNamespace(faults=[verb], plan_name="p", target_options={})
    assert pod_safety.check_data(spec, pod(volumes={"/data": "persistentVolumeClaim"}), ["/data/logs"]) == ""
    with pytest.raises(OrdealError, match=problem):
        pod_safety.check_data(spec, pod(volumes=volumes), directories)
    spec.target_options["allow_data_loss"] = True
    assert bool(pod_safety.check_data(spec, pod(volumes=volumes), directories)) == (not directories)


def test_a_temporary_volume_inside_a_persistent_data_directory_needs_consent():
    spec = SimpleNamespace(faults=["pod.delete"], plan_name="p", target_options={})
    directories = data_directories({"log.dirs": "/data", "metadata.log.dir": "meta"}, "/data")
    with pytest.raises(OrdealError, match="/data/meta"):
        pod_safety.check_data(spec, pod(volumes={"/data": "persistentVolumeClaim", "/data/meta": "emptyDir"}), directories)
