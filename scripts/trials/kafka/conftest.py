"""Java and Kafka for the trials of a real Kafka; where they cannot be had the tests are skipped, and in CI they fail."""

import shutil
import subprocess

import pytest

from ordeal.errors import OrdealError
from ordeal.targets.kafka import kafka_files
from ordeal.terminal import Terminal
from ordeal.toolchain import java_runtimes


@pytest.fixture(autouse=True)
def kafka():
    try:
        kafka_files.find_java()
        kafka_files.from_maven(kafka_files.DEFAULT_VERSION, Terminal())
    except OrdealError as error:
        pytest.skip(f"{error.message}; {error.hint}")


@pytest.fixture(scope="module")
def java_8():
    try:
        kafka_files.find_java("0.11.0.0")
    except OrdealError as error:
        if not shutil.which("micromamba"):
            pytest.skip(f"{error.message}; {error.hint}")
        subprocess.run(java_runtimes.install_command(8), check=True, capture_output=True)
