"""Kafka directories: a compiled checkout as --kafka-home, and two sides with the same jars."""

import pytest

from ordeal.compare import equal_builds
from ordeal.errors import USAGE, OrdealError
from ordeal.targets.kafka import kafka_files
from ordeal.terminal import Terminal
from ordeal.trial import options
from trials.java_patches import checkout, write

VERSION = "4.5.0-SNAPSHOT"
CORE, STORAGE = f"kafka_2.13-{VERSION}.jar", f"kafka-storage-{VERSION}.jar"
JARS = [CORE, STORAGE, f"kafka-clients-{VERSION}.jar", "log4j-core-2.25.4.jar", "log4j-1.2-api-2.25.4.jar", "zstd-jni-1.5.7-17.jar"]
JARS += ["metrics-core-2.2.0.jar", "metrics-core-4.1.12.1.jar"]


@pytest.fixture
def home(tmp_path, monkeypatch):
    monkeypatch.setenv("ORDEAL_CACHE", str(tmp_path / "cache"))
    return write(tmp_path / "home", {name: name.encode() for name in JARS})


@pytest.fixture
def compiled(home, tmp_path):
    return checkout(tmp_path / "checkout", list(home.iterdir()))


def test_a_checkout_gives_the_jars_of_a_broker_and_prefers_a_module_to_its_copy(compiled):
    others = [f"core/build/libs/kafka_2.13-{VERSION}-test.jar", f"streams/build/libs/kafka-streams-{VERSION}.jar"]
    write(compiled, dict.fromkeys([*others, "tools/build/dependant-libs-2.13.18/jetty-12.0.jar", f"storage/build/libs/{STORAGE}"], b""))
    kafka = kafka_files.from_home(str(compiled))
    assert kafka.version == VERSION and [jar.name for jar in kafka.jars] == sorted(JARS)
    assert compiled / "storage/build/libs" / STORAGE in kafka.jars


def test_a_checkout_that_is_not_compiled_names_the_command(compiled):
    (compiled / "core/build/libs" / CORE).unlink()
    with pytest.raises(OrdealError, match="is not compiled") as caught:
        kafka_files.from_home(str(compiled))
    assert caught.value.code == USAGE and "./gradlew jar" in caught.value.hint


@pytest.mark.parametrize(
    "leftover",
    [
        "libs/kafka_2.13-4.4.0.jar",
        f"libs/kafka_2.12-{VERSION}.jar",
        "libs/kafka_2.13-4.5.0.jar",
        "dependant-libs-2.13.18/zstd-jni-1.5.6-3.jar",
    ],
)
def test_the_leftovers_of_another_branch_are_rejected(compiled, leftover):
    write(compiled / "core/build", {leftover: b""})
    with pytest.raises(OrdealError, match="has both") as caught:
        kafka_files.from_home(str(compiled))
    assert "./gradlew clean jar" in caught.value.hint


def test_two_directories_with_the_same_jars_get_a_warning_unless_something_else_differs(home, compiled):
    def warnings(*sides):
        return equal_builds.warnings(*(options.of_command(f"ordeal run --plan none --kafka-home {side}") for side in sides), Terminal())

    assert warnings(home, compiled) == [equal_builds.WARNING]
    assert warnings(home, home) == warnings(home, f"{compiled} --set a=1") == warnings(home, f"{compiled} --kafka-patch fix.btm") == []
    write(home, {STORAGE: b"changed"})
    assert warnings(home, compiled) == []
