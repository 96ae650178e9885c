import shutil

import kafka_image
import pytest
from engine import Engine, serving

from ordeal.terminal import Terminal
from ordeal.targets.docker import projects
from ordeal.testbed import containers


@pytest.fixture(scope="session")
def docker():
    """DOCKER_HOST for the programs under test; the tests are skipped, and say why, where no engine can be had."""
    yield from serving(Engine())


@pytest.fixture(scope="module")
def client(docker):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("DOCKER_HOST", docker["DOCKER_HOST"])
        yield containers.Docker()


@pytest.fixture
def compose(client):
    if not shutil.which("docker-compose") and client.run("compose", "version", check=False).returncode:
        pytest.skip("Docker Compose is not installed (docker-compose)")
    yield client
    assert not projects.abandoned_projects(client)


@pytest.fixture
def image(client):
    return containers.broker_image(client, Terminal())


@pytest.fixture
def kafka(image, client, tmp_path_factory):
    return kafka_image.build(tmp_path_factory.mktemp("kafka"), image, client)
