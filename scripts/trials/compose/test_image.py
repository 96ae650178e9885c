"""Tests the image that contains the wheel: a trial, the throwaway broker, and Testcontainers."""

import contextlib
import http.client
import os
import shutil
import subprocess
import sys
from pathlib import Path

import apps
import junit
import pytest
from engine import Engine, serving
from harness import ROOT, told, until

from ordeal.bench import abilities
from ordeal.kafka import admin
from ordeal.ports import free_ports
from ordeal.targets.kafka.maven import PLUGIN

pytestmark = pytest.mark.long
NAME = f"ordeal-test-{os.getpid()}"  # the name of the image, the network and the container
# Testcontainers would pull images for its reaper and its checks.
WITHOUT_PULLS = {
    "TESTCONTAINERS_RYUK_DISABLED": "true",
    "TESTCONTAINERS_CHECKS_DISABLE": "true",
    "TESTCONTAINERS_HOST_OVERRIDE": "localhost",
}


@pytest.fixture(scope="module")
def docker():
    """The JUnit extension publishes ports, which needs the default bridge."""
    yield from serving(Engine(default_bridge=True))


@pytest.fixture(scope="module")
def run(docker, wheel, tmp_path_factory):
    def run(*arguments, code=0, **more):
        done = subprocess.run(arguments, capture_output=True, text=True, env=os.environ | docker | more, timeout=600)
        assert done.returncode == code, told(done)
        return done

    context = tmp_path_factory.mktemp("image")
    run(ROOT / "compose" / "make-base.sh", "--java", context, ORDEAL_WHEEL=str(wheel))
    run("docker", "build", "--network=none", "-t", NAME, context)
    run("docker", "network", "create", "-o", "com.docker.network.bridge.host_binding_ipv4=127.0.0.1", NAME)
    yield run
    run("docker", "network", "rm", NAME)
    run("docker", "image", "rm", NAME)


def test_a_trial(run):
    assert "PASS" in run("docker", "run", "--rm", "--network=none", "--privileged", NAME, "ordeal", "run", "--time=20s", "--seed=1").stdout


def test_a_trial_without_privileges_runs_on_loopback(run):
    output = run("docker", "run", "--rm", "--network=none", NAME, "run").stdout
    assert "the trial runs on loopback" in output and "PASS" in output


def application_trial(run, directory, app, code):
    """Runs as the image's user in a default container, in which the directory has the same path."""
    directory.chmod(0o755)
    options = ("--app", app, "--promise=at-least-once", "--app-steps=Produce:kill-before")
    done = run("docker", "run", "--rm", "--network=none", f"-v{directory}:{directory}:ro", NAME, "run", *options, code=code)
    return " ".join(done.stdout.split())


def test_a_python_application_passes_or_fails_with_its_cause(run, tmp_path):
    run(sys.executable, "-m", "pip", "install", "-q", "--target", tmp_path, "confluent-kafka")
    shutil.copy(apps.EXAMPLES / "python" / "loop.py", tmp_path)
    app = f"python3 {tmp_path}/loop.py"
    assert "upheld at-least-once" in application_trial(run, tmp_path, app, 0)
    assert "before the output" in application_trial(run, tmp_path, f"{app} --commit-first", 1).partition("Cause: ")[2]


def test_a_java_application_passes(run):
    assert "upheld at-least-once" in application_trial(run, apps.BUILT / "java", apps.java("Loop"), 0)


def test_one_cluster_variable_requires_the_others(run):
    assert "ORDEAL_ADDRESS" in run("docker", "run", "--rm", "--network=none", "-e", "ORDEAL_NODE_ID=1", NAME, code=2).stderr


@pytest.mark.parametrize("published", [False, True])
def test_the_default_command_is_a_broker(run, published):
    (port,) = free_ports(1)
    arguments = [f"-p{port}:9092", NAME, f"--advertise=localhost:{port}"] if published else [NAME]
    run("docker", "run", "-d", "--name", NAME, "--network", NAME, *arguments)
    try:
        until(
            lambda: f"ready bootstrap=localhost:{port if published else 9092}" in run("docker", "logs", NAME).stdout, 30, "the ready line"
        )
        run("docker", "exec", NAME, "ordeal", "broker", "--health")
        if published:
            abilities.groups({"bootstrap.servers": f"localhost:{port}"}, "t")
        run("docker", "stop", NAME)
        assert run("docker", "wait", NAME).stdout == "0\n"
    finally:
        run("docker", "rm", "-fv", NAME)


@pytest.mark.parametrize(
    "arguments",
    [[NAME, "--control=0.0.0.0:9099"], ["-eORDEAL_CONTROL=0.0.0.0:9099", "--entrypoint=/etc/kafka/docker/run", NAME]],
    ids=["own", "as-kafka"],
)
def test_a_request_is_failed_from_outside(run, arguments):
    port, control = free_ports(2)
    run("docker", "run", "-d", "--name", NAME, "--network", NAME, f"-p{port}:9092", f"-p{control}:9099", *arguments)
    try:
        until(lambda: "control http" in run("docker", "logs", NAME).stdout, 30, "the ready line")
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", control)) as connection:
            connection.request("POST", "/fail", '{"api": "Heartbeat", "error": "REBALANCE_IN_PROGRESS"}')
            assert connection.getresponse().status == 200
        assert admin.call(("127.0.0.1", port), "Heartbeat", 0, {})["ErrorCode"] == 27
    finally:
        run("docker", "rm", "-fv", NAME)


def test_the_junit_extension_uses_it_where_the_broker_cannot_run(run, docker, packages, tmp_path):
    project = junit.Project(tmp_path, packages["maven"], [junit.EXAMPLE], "-Pcontainers")
    properties = [f"-Duser.home={tmp_path}", f"-Dordeal.image={NAME}:latest"]
    next(project.jars.glob("ordeal-broker-*")).unlink()
    assert project.passed(properties=properties, env=os.environ | docker | WITHOUT_PULLS) == 1


def test_testcontainers_starts_it_in_place_of_kafkas_image(run, tmp_path):
    source = Path(__file__).with_name("testcontainers")
    run("mvn", "-q", "-B", "-f", source / "pom.xml", f"{PLUGIN}:copy-dependencies", f"-DoutputDirectory={tmp_path}")
    done = run(
        "java", f"-Duser.home={tmp_path}", "-cp", f"{tmp_path}/*", source / "WriteAndRead.java", f"{NAME}:latest", NAME, **WITHOUT_PULLS
    )
    assert done.stdout == "the added listener advertises ('kafka', 19092)\nhello from one of 4\n", told(done)
