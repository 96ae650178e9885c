"""Runs applications from Docker images: faults reach the containers, files are mounted, and no container is left behind."""

import os
import shutil
import subprocess

import apps
import pytest
from harness import events, ordeal, told

from ordeal.terminal import Terminal
from ordeal.testbed import containers

pytestmark = pytest.mark.long
TAG = "ordeal-test-billing"


def run_docker(docker, *arguments):
    done = subprocess.run(["docker", *arguments], capture_output=True, text=True, env=os.environ | docker, timeout=300)
    assert done.returncode == 0, told(done)
    return done.stdout


@pytest.fixture(scope="module")
def image(docker, tmp_path_factory):
    directory = tmp_path_factory.mktemp("image")
    shutil.copy(apps.go(), directory)
    shutil.copy(apps.EXAMPLES / "go" / "Dockerfile", directory)
    run_docker(docker, "build", "--network", "none", "-t", TAG, str(directory))
    yield TAG
    run_docker(docker, "image", "rm", TAG)


@pytest.fixture(autouse=True)
def engine(docker, monkeypatch):
    monkeypatch.setenv("DOCKER_HOST", docker["DOCKER_HOST"])
    yield
    assert run_docker(docker, "ps", "--all", "--filter", "label=ordeal.trial", "--format", "{{.Names}}") == ""


def test_an_image_is_exactly_once_among_brokers_in_containers(image, tmp_path):
    steps = [step | {"when": f"{4 * n}s", "hold": "2s"} for n, step in enumerate(apps.EVERY_FAULT)]
    apps.passes(tmp_path, "", "exactly-once", "--target", "compose", steps=steps, image=image)
    assert {event["id"] for event in events(tmp_path) if event["event"] == "app.start"} == {"c101", "c102", "c103"}


def test_an_image_gets_its_arguments_and_fails_with_a_cause(image, tmp_path):
    apps.fails(tmp_path, "-uncommitted", "exactly-once", "app-aborted-input", "isolation.level", steps=[], time="2s", image=image)


def test_a_container_has_its_directories_its_template_and_its_variables(docker, tmp_path, monkeypatch):
    monkeypatch.setenv("SECRET", "sesame")
    directory = tmp_path / 'a "b" c'
    directory.mkdir()
    (directory / "my.conf").write_text("I am {instance}")
    base = containers.broker_image(containers.Docker(), Terminal())  # it has a shell
    script = 'cat "$ORDEAL_CONFIG" > "$0"; echo $SECRET $PLAIN >> "$0"; mkdir -p "$ORDEAL_SHARED_DIR/made"; exit 9'
    (directory / "Dockerfile").write_text(f'FROM {base}\nENTRYPOINT ["/bin/sh", "-c"]\n')
    run_docker(docker, "build", "--network", "none", "-t", "ordeal-test-shell", str(directory))
    declared = {"image": "ordeal-test-shell", "config": "my.conf", "env": {"SECRET": None, "PLAIN": "{group_id}"}, "instances": 1}
    done = apps.trial(directory, f"'{script}' {{state_dir}}/seen", **declared)
    run_docker(docker, "image", "rm", "ordeal-test-shell")
    assert done.returncode == 64 and "exited 3 times in a row with code 9" in done.stderr, told(done)
    run = directory / "latest"
    assert (run / "app" / "instance-1" / "state" / "seen").read_text() == "I am 1sesame ordeal-app\n"
    assert (run / "app" / "shared" / "made").is_dir() and "sesame" not in (run / "trial.json").read_text()


def test_a_container_gets_the_security_settings(docker, tmp_path):
    base = containers.broker_image(containers.Docker(), Terminal())
    (tmp_path / "Dockerfile").write_text(f'FROM {base}\nENTRYPOINT ["/bin/sh", "-c"]\n')
    run_docker(docker, "build", "--network", "none", "-t", "ordeal-test-shell", str(tmp_path))
    script = 'cat "$ORDEAL_SSL_CA_LOCATION" "$ORDEAL_JAVA_PROPERTIES" > "$0"; echo "is $ORDEAL_SASL_PASSWORD" >> "$0"; exit 9'
    done = apps.trial(tmp_path, f"'{script}' {{state_dir}}/seen", "--security", "sasl_ssl", image="ordeal-test-shell", instances=1)
    run_docker(docker, "image", "rm", "ordeal-test-shell")
    assert done.returncode == 64 and "with code 9" in done.stderr, told(done)
    seen = (tmp_path / "latest" / "app" / "instance-1" / "state" / "seen").read_text()
    assert "BEGIN CERTIFICATE" in seen and f'password="{seen.split()[-1]}"' in seen


def test_a_missing_image_is_reported_and_not_pulled(tmp_path):
    done = ordeal(tmp_path, "run", "--app-image", "no-such-image")
    assert done.returncode == 64 and "Docker has no image no-such-image" in done.stderr, told(done)
