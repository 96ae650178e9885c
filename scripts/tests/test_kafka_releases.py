"""Each Kafka release gets the Java, the mode and the workload that fit it, or is rejected with the reason."""

import pytest

from ordeal.commands import run
from ordeal.compare.comparison import Outcome
from ordeal.config import scenarios
from ordeal.errors import OrdealError
from ordeal.targets import kafka
from ordeal.targets.kafka import kafka_files, kafka_releases
from ordeal.terminal import Terminal
from ordeal.toolchain import java_runtimes
from ordeal.trial import options, preflight
from ordeal.validation import kafka_corpus
from ordeal.validation.kafka_bugs import BUGS


@pytest.fixture
def install_java(tmp_path, monkeypatch):
    """Returns a function that adds a runtime to a machine without any."""
    monkeypatch.setenv("ORDEAL_CACHE", str(tmp_path / "cache"))
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.delenv("JAVA_HOME", raising=False)
    monkeypatch.setattr(java_runtimes, "SYSTEM_DIRECTORY", tmp_path / "jvm")

    def install(version):
        program = tmp_path / "jvm" / version / "bin" / "java"
        program.parent.mkdir(parents=True)
        program.write_text(f"#!/bin/sh\necho 'openjdk version \"{version}\"' >&2\n")
        program.chmod(0o755)
        return program

    return install


@pytest.fixture
def target_of(install_java, tmp_path, monkeypatch):
    """Returns a function that checks the options of a trial. The releases are not downloaded."""
    install_java("1.8.0_472")
    install_java("17.0.9")
    monkeypatch.setattr(kafka_files, "from_maven", lambda version, _: kafka_files.Kafka(version, [tmp_path / version], tmp_path))
    monkeypatch.setattr(kafka_files, "ensure_archive", lambda *_: False)
    monkeypatch.setattr(kafka, "refuse_unknown", lambda *_: None)
    (tmp_path / "settings.txt").touch()

    def checked(arguments):
        monkeypatch.setattr("sys.argv", ["ordeal", "run", *arguments.split()])
        spec = options.resolve(run.parser().parse_args(["--target", "kafka", "--kafka-version", *arguments.split()]))
        target = kafka.KafkaBroker(spec)
        target.make_ready(Terminal())
        preflight.check_target(spec, target)
        return target

    return checked


def test_the_java_that_fits_is_found_or_named(install_java):
    newer = install_java("17.0.9")
    with pytest.raises(OrdealError, match=r"Kafka 0\.11\.0\.0 needs Java 8, but only Java 17 is installed") as caught:
        kafka_files.find_java("0.11.0.0")
    assert "conda-forge openjdk=8" in caught.value.hint
    older = install_java("1.8.0_472")
    assert kafka_files.find_java("0.11.0.0") == java_runtimes.Runtime(str(older), "1.8.0_472")
    assert kafka_files.find_java("4.4.0").program == kafka_files.find_java("2.8.2", str(newer.parent.parent)).program == str(newer)
    with pytest.raises(OrdealError, match=r"needs Java 8 to 11, but --java .* is Java 17"):
        kafka_files.find_java("2.4.1", str(newer))


@pytest.mark.parametrize(
    ("arguments", "cause"),
    [
        ("0.10.2.2", "use 0.11.0.0 or later"),
        ("2.8", "write it in full"),
        ("2.8.2 --java /dev/null", "not a Java runtime"),
        ("2.8.2 --kafka-mode kraft", "only with zookeeper"),
        ("4.4.0 --kafka-mode zookeeper", "only with kraft"),
        ("2.8.2 --metadata-nodes 0", "must be 1 to 5"),
        ("3.9.1 --plan zookeeper", "does not use ZooKeeper"),
        ("2.0.0 --plan moves", "before 2.4 has no AlterPartitionReassignments"),
        ("2.0.0 --compression zstd", "before 2.1"),
        ("2.0.0 --client java", "--client-version"),
        ("2.4.1 --workload eos", "KIP-447"),
        ("3.9.1 --workload share --client java", "ShareGroupHeartbeat"),
        ("2.8.2 --upgrade-to 4.0.0", "no mode in common"),
        ("2.8.2 --upgrade-to 2.8.2", "already start with that build"),
        ("2.8.2 --upgrade-to 3.9.1 --plan kills", "has no node.upgrade"),
        ("2.8.2 --plan upgrade", "add --upgrade-to"),
    ],
)
def test_what_a_release_cannot_do_is_rejected_before_the_trial(target_of, arguments, cause):
    with pytest.raises(OrdealError) as caught:
        target_of(arguments)
    assert cause in f"{caught.value.message} {caught.value.hint}"


@pytest.mark.parametrize(
    ("step", "api"),
    [
        ("move: {partition: t/0, to: '{1, 2}'}", "AlterPartitionReassignments"),
        ("elect: {partition: t/0}", "ElectLeaders"),
        ("alter: {topic: t, set: {retention.bytes: 1}}", "IncrementalAlterConfigs"),
    ],
)
def test_a_script_step_that_the_release_lacks_is_rejected(target_of, tmp_path, step, api):
    (tmp_path / "steps.yaml").write_text(f"{{name: steps, script: [{{repeat: {{times: 1, do: [{{{step}}}]}}}}]}}")
    with pytest.raises(OrdealError, match=f"has no {api} request"):
        target_of(f"2.0.0 --scenario {tmp_path / 'steps.yaml'}")
    target_of(f"2.4.1 --scenario {tmp_path / 'steps.yaml'}")


def test_defaults_yield_to_the_release_and_the_report_says_so(target_of):
    oldest = target_of("0.11.0.0")
    assert (oldest.spec.workload, oldest.spec.workload_extra) == ("log", {"max_in_flight": 1})
    assert all(any(name in line for line in oldest.not_covered()) for name in ("KIP-447", "KAFKA-5494"))
    assert target_of("2.8.2").spec.workload == "full"


def test_an_upgrade_pins_the_protocol_of_the_older_release(target_of, tmp_path):
    target = target_of("3.9.1 --upgrade-to 2.8.2")
    target.prepare(tmp_path / "run")
    assert "inter.broker.protocol.version=2.8\n" in (tmp_path / "run" / "nodes" / "1" / "server.properties").read_text()
    assert str(tmp_path / "2.8.2") in target.upgraded_argv(tmp_path / "run", 1)
    assert str(tmp_path / "3.9.1") in target.node(tmp_path / "run", 1)["argv"]


def test_dedicated_controllers_are_the_only_voters(target_of, tmp_path):
    target = target_of("4.4.0 --metadata-nodes 3")
    broker, controller = (kafka.properties(target.spec, node, tmp_path, dedicated=target.metadata_nodes()) for node in (1, 92))
    assert (broker["process.roles"], controller["process.roles"]) == ("broker", "controller")
    assert controller["listeners"] == "CONTROLLER://10.77.0.92:9094"
    assert broker["controller.quorum.voters"] == "91@10.77.0.91:9094,92@10.77.0.92:9094,93@10.77.0.93:9094"


@pytest.mark.parametrize(("option", "controllers"), [("", [91]), ("--metadata-nodes 0", []), ("--metadata-nodes 2", [91, 92])])
def test_a_scenario_gets_its_dedicated_controller_unless_the_option_decides(target_of, option, controllers):
    target = target_of(f"4.4.0 --scenario kafka.stale_broker_epoch {option}")
    assert target.metadata_nodes() == controllers and bool(target.verdict_notes) == (not controllers)


def test_a_range_of_releases_crosses_major_versions():
    assert kafka_releases.between("0.11.0.3", "2.0.1") == ["0.11.0.3", "1.0.0", "1.1.0", "2.0.0", "2.0.1"]


@pytest.mark.parametrize("name", sorted({bug.scenario for bug in BUGS}))
def test_the_scenario_of_a_published_bug_can_run_on_kafka(name):
    assert not scenarios.find(name).refusals(watched=True)


def test_the_table_of_published_bugs_is_that_of_the_recorded_results():
    assert kafka_corpus.TABLE.search(kafka_corpus.PAGE.read_text())[0] == kafka_corpus.table(kafka_corpus.recorded())


def test_a_bug_is_reproduced_only_with_its_signature_and_a_fixed_release_that_was_checked(tmp_path):
    (bug,) = kafka_corpus.select("kafka-7164")
    log = tmp_path / "nodes" / "1" / "broker.log"
    log.parent.mkdir(parents=True)
    lost = frozenset({"lost-write"})
    failed, passed = Outcome(1, lost, lost, directory=str(tmp_path)), Outcome(1, checked=lost)

    def reproduced(faulty, fixed):
        return kafka_corpus.assess(bug, faulty, fixed, 5)["reproduced"]

    log.write_text("Truncating to offset 3\n")
    assert not reproduced([failed] * 5, [passed] * 5)
    log.write_text("Skipped the become-follower state change since the new leader 3 is the same as the old leader\n")
    assert reproduced([failed] * 4 + [passed], [passed] * 5)
    assert not reproduced([failed] * 3 + [passed] * 2, [passed] * 5)
    for last in (Outcome(1), Outcome(1, checked=lost, excluded="unreached"), Outcome(1, frozenset({"duplicate"}), excluded="unreached")):
        assert not reproduced([failed] * 5, [passed] * 4 + [last])
