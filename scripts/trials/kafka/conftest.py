"""Java and Kafka for the trials of a real Kafka; where they cannot be had the tests are skipped, and in CI they fail."""

import pytest

from ordeal.errors import OrdealError
from ordeal.targets.kafka import kafka_files
from ordeal.terminal import Terminal


@pytest.fixture(autouse=True)
def kafka():
    try:
        kafka_files.find_java()
        kafka_files.from_maven(kafka_files.DEFAULT_VERSION, Terminal())
    except OrdealError as error:
        pytest.skip(f"{error.message}; {error.hint}")
