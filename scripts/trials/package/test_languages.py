"""The packages of the test broker for JUnit, Go and Node."""

import os
import re
import shutil
import subprocess
import tempfile
import zipfile
from pathlib import Path

import pytest
from harness import ROOT, processes_of, until
from junit import EXAMPLE, SOURCES, Project, run
from systems import UNPRIVILEGED_UID

from ordeal.app.declared import steps
from ordeal.trial import step_tests

pytestmark = pytest.mark.ci
EXAMPLES = ROOT / "docs" / "examples" / "faults"
PARALLEL = [f"-Djunit.jupiter.execution.parallel.{one}" for one in ("enabled=true", "config.strategy=fixed", "config.fixed.parallelism=3")]
# All that a team changes in its tests, as regular expressions.
MIGRATION = {
    r"import org\.(springframework\.kafka\.test\.(context\.)?Embedded|testcontainers).*\n": "",
    r"\A": "import ordeal.junit.*;\n",
    "@EmbeddedKafka": "@OrdealCluster",
    "brokerProperties": "settings",
    "EmbeddedKafkaBroker": "Cluster",
    "@Testcontainers\n": "",
    r"@Container static KafkaContainer kafka = .*": "@org.junit.jupiter.api.AutoClose static Cluster kafka = new Options().start();",
    "getBrokersAsString|getBootstrapServers": "bootstrapServers",
}


@pytest.fixture(scope="module")
def repository(packages):
    if "maven" not in packages:
        pytest.skip("Maven or the JDK is not installed")
    return packages["maven"]


@pytest.fixture(scope="module")
def public_directory():
    with tempfile.TemporaryDirectory() as directory:
        os.chmod(directory, 0o755)
        yield Path(directory)


@pytest.fixture(scope="module")
def project(repository, public_directory):
    return Project(public_directory, repository, [EXAMPLE, *SOURCES.glob("extension/*.java")])


@pytest.fixture(autouse=True)
def private_directories(tmp_path, monkeypatch):
    (tmp_path / "data").mkdir()
    monkeypatch.setenv("TMPDIR", str(tmp_path / "data"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))


def test_the_example_passes_for_a_user_without_privileges_a_home_or_python(project, public_directory):
    (public_directory / "bin").mkdir()
    (public_directory / "bin" / "java").symlink_to(shutil.which("java"))
    user = {"user": UNPRIVILEGED_UID, "group": UNPRIVILEGED_UID} if os.geteuid() == 0 else {}
    environment = {"PATH": str(public_directory / "bin")}
    assert project.passed("-c", "BillingTest", properties=["-Duser.home=/nonexistent"], env=environment, cwd="/", **user) == 1


def test_clusters_are_shared_healed_and_stopped_as_the_annotation_says(project, tmp_path):
    classes = ("ExtensionTest", *(f"ExtensionTest${name}Test" for name in ("OfAClass", "Parallel", "OfARun", "OfTheSameRun")))
    assert project.passed(*(f"--select-class={name}" for name in classes), properties=PARALLEL) == 9
    until(lambda: not any((tmp_path / "data").iterdir()), 60, "the cluster of the run has ended with its JVM")


def test_a_cluster_ends_with_a_jvm_that_is_killed(project, tmp_path):
    with subprocess.Popen(project.java("Abandon"), stdout=subprocess.PIPE) as jvm:
        assert jvm.stdout.readline() and len(processes_of(tmp_path / "data")) == 2
        jvm.kill()
    until(lambda: not processes_of(tmp_path) and not any((tmp_path / "data").iterdir()), 60, "nothing is left")


def test_on_another_platform_the_error_names_what_is_needed(project):
    done = subprocess.run(project.java("-Dos.name=Mac OS X", "Abandon"), capture_output=True, text=True)
    assert "no ordeal-broker for macosx-" in done.stderr and "add org.testcontainers" in done.stderr


def test_the_printed_test_of_each_step_compiles(project, tmp_path):
    methods = (line for api, failure in steps.KINDS if api for line in step_tests.for_junit(steps.Step("", api, failure, "topic")))
    lines = ["import ordeal.junit.*;", "import org.junit.jupiter.api.Test;", "class Steps {", *methods, "}"]
    (tmp_path / "Steps.java").write_text("\n".join(lines))
    run("javac", "-proc:none", "-cp", f"{project.jars}/*", tmp_path / "Steps.java")
    assert (tmp_path / "Steps.class").is_file()


def test_each_package_has_the_licence_notices(packages, repository):
    names = [run("tar", "-tf", packages[kind]).splitlines() for kind in ("go", "npm")]
    names += [zipfile.ZipFile(jar).namelist() for jar in Path(repository).glob("ordeal/ordeal-broker-*/*/*.jar")]
    assert [any(re.search(r"licenses/rocksdb_", name) for name in some) for some in names] == [True] * 3


@pytest.mark.long
def test_ten_classes_for_embedded_kafka_and_testcontainers_pass_with_another_set_up(repository, tmp_path):
    sources = []
    for original in (*SOURCES.glob("spring/*.java"), *SOURCES.glob("containers/*.java")):
        text = original.read_text()
        for pattern, replacement in MIGRATION.items():
            text = re.sub(pattern, replacement, text)
        sources.append(tmp_path / original.name)
        sources[-1].write_text(text)
    assert Project(tmp_path, repository, sources, "-Pspring").passed(properties=[f"-Djava.io.tmpdir={tmp_path}"]) == len(sources) == 10


@pytest.mark.long
def test_the_maven_example_resolves_the_broker_through_one_dependency(repository, tmp_path):
    options = (f"-Dordeal.repository=file://{repository}", f"-Dmaven.repo.local={tmp_path / 'local'}")
    assert "Tests run: 1" in run("mvn", "-B", "test", *options, cwd=shutil.copytree(EXAMPLES / "java", tmp_path / "java"))


@pytest.mark.long
def test_the_go_example_passes(packages, tmp_path, monkeypatch):
    if not shutil.which("go"):
        pytest.skip("Go is not installed")
    copy = shutil.copytree(EXAMPLES / "go", tmp_path / "go")
    monkeypatch.setenv("GOCACHE", os.environ.get("GOCACHE", str(Path.home() / ".cache" / "go-build")))
    run("tar", "-xf", packages["go"], cwd=copy)
    run("go", "vet", "./...", "ordeal/testbroker", cwd=copy)
    assert "PASS" in run("go", "test", "-count=1", cwd=copy)


@pytest.mark.long
def test_the_node_example_passes(packages, tmp_path):
    if not shutil.which("npm"):
        pytest.skip("npm is not installed")
    assert "pass 1" in run("npm", "install-test", "--no-audit", packages["npm"], cwd=shutil.copytree(EXAMPLES / "node", tmp_path / "node"))
