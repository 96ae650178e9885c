"""--kafka-patch, on a real JVM with a stand-in for Kafka of three classes."""

import hashlib
import subprocess
from pathlib import Path

import pytest

from ordeal.compare import run_options, sides
from ordeal.compare.stored_case import StoredCase
from ordeal.errors import USAGE, OrdealError
from ordeal.targets.kafka import byteman, class_load_log, kafka_files, patch_evidence, patched_build, patches
from trials.java_patches import agent, compiled, jar, rule, write

SOURCES = {
    "Kafka": "package kafka; public class Kafka { public static void main(String[] all) { System.out.println(new Log().state(1)); } }",
    "Log": 'package kafka; public class Log { long big = 1L << 40; String state(int epoch) { return "broken"; } }',
    "Unused": 'package kafka; public class Unused { String state() { return "broken"; } }',
}
LOG, UNUSED = "kafka/Log.class", "kafka/Unused.class"
FIX = rule("fix", "kafka.Log", "state", 'return "intact"')


@pytest.fixture(scope="module")
def classes(tmp_path_factory):
    return compiled(tmp_path_factory.mktemp("classes"), **SOURCES)


@pytest.fixture(scope="module")
def fixed(classes):
    return {name: data.replace(b"broken", b"intact") for name, data in classes.items()}


@pytest.fixture(scope="module")
def agent_jar(tmp_path_factory):
    return agent(tmp_path_factory.mktemp("agent"))


@pytest.fixture
def kafka(classes, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return kafka_files.Kafka("4.4.0", [jar(tmp_path / "kafka.jar", classes)], tmp_path, kafka_files.find_java())


@pytest.fixture
def rules(tmp_path):
    """Returns a function that writes a rule file."""
    try:
        byteman.agent()
    except OrdealError as error:
        pytest.skip(f"{error.message}; {error.hint}")
    return lambda text: write(tmp_path, {"fix.btm": text.encode()}) / "fix.btm"


def patched(kafka, *given):
    return patched_build.apply([patches.absolute(str(one)) for one in given], kafka)


def start(build):
    log = Path("node/broker.log")
    (log.parent / patched_build.EVIDENCE).mkdir(parents=True)
    with log.open("w") as output:
        subprocess.run([build.java, *build.jvm_options, "kafka.Kafka"], cwd=log.parent, stdout=output, stderr=output, check=False)
    return log


def outcome(kafka, *given):
    """Returns the last line of the program, and the results."""
    build = patched(kafka, *given)
    log = start(build)
    return log.read_text().splitlines()[-1], [(one.is_verified, one.text) for one in patch_evidence.verify(build, {1: log})]


def rejection(kafka, *given):
    with pytest.raises(OrdealError) as caught:
        patched(kafka, *given)
    assert caught.value.code == USAGE
    return f"{caught.value.detail}\n{caught.value.message}; {caught.value.hint}"


@pytest.mark.parametrize(("pack", "name"), [(write, "my classes ü"), (jar, "fix.jar")])
def test_changed_classes_take_precedence(kafka, fixed, pack, name):
    text = f"the patch {name} was loaded, with 1 of 2 changed classes: kafka.Log on n1"
    assert outcome(kafka, pack(Path(name), fixed)) == ("intact", [(True, text)])


def test_the_class_archive_does_not_shadow_a_patch(kafka, fixed, agent_jar):
    subprocess.run([kafka.java, f"-XX:ArchiveClassesAtExit={kafka.archive}", *kafka.jvm_options, "kafka.Kafka"], check=True)
    assert f"-XX:SharedArchiveFile={kafka.archive}" not in patched(kafka, write(Path("fix"), fixed)).jvm_options
    given = f"{agent_jar}=broken,intact"
    assert f"-XX:SharedArchiveFile={kafka.archive}" in patched(kafka, given).jvm_options
    assert outcome(kafka, given) == ("intact", [(True, "the patch agent.jar ran, and it changed kafka.Log on n1")])


def test_loading_only_the_unchanged_classes_of_a_patch_proves_nothing(kafka, classes, fixed):
    text = "the patch fix was never loaded: no node loaded a changed class from it (kafka.Unused)"
    assert outcome(kafka, write(Path("fix"), classes | {UNUSED: fixed[UNUSED]})) == ("broken", [(False, text)])


def test_a_patch_that_is_rebuilt_during_the_trial_is_not_verified(kafka, classes, fixed):
    build = patched(kafka, write(Path("fix"), fixed))
    log = start(build)
    write(Path("fix"), classes)
    assert patch_evidence.verify(build, {1: log}) == [patch_evidence.Result(False, "the patch fix was modified during the trial")]


def test_an_agent_that_changes_nothing_is_not_credited_with_other_patches(kafka, fixed, agent_jar, rules):
    other = rules(rule("greet", "kafka.Kafka", "main", 'traceln("hello")'))
    _, results = outcome(kafka, f"{agent_jar}=absent,intact", write(Path("fix"), fixed), other)
    assert results[0] == (False, "the patch agent.jar ran, but no node loaded a class of the build that it had changed")
    assert [is_verified for is_verified, _ in results[1:]] == [True, True]


def test_the_log_of_java_8_is_read(tmp_path):
    write(tmp_path, {"class-load-pid7.log": b"<tty>\n[Loaded kafka.Log$1 from file:/my%20fix&amp;more/]\n"})
    assert list(class_load_log.read(8, tmp_path)) == [class_load_log.LoadedClass("kafka.Log$1", Path("/my fix&more"), None)]


def test_the_versions_have_each_name_and_digest(kafka, fixed):
    digest = hashlib.sha256(jar(Path("fix.jar"), fixed).read_bytes()).hexdigest()[:12]
    assert patched(kafka, "fix.jar").versions() == {"kafka patch": f"fix.jar ({digest})"}


def test_classes_that_cannot_change_the_build_are_rejected(kafka, classes, fixed):
    Path("empty").mkdir()
    write(Path(), {"text.jar": b"text", "fix.diff": b"", "cut.jar": jar(Path("fix.jar"), fixed).read_bytes()[:-30]})
    problems = {
        "missing": "missing: there is no such file or directory",
        "empty": "empty: the directory has no class files",
        "fix.diff": "fix.diff: this is not a directory, a *.jar or a *.btm",
        "text.jar": "text.jar cannot be read as a jar",
        "cut.jar": "cut.jar cannot be read as a jar",
        "fix.jar=a": "only a Java agent takes options",
        jar(Path("sources.jar"), {"Log.java": b""}): "sources.jar: it has no class files",
        jar(Path("agent.jar"), fixed | {"META-INF/MANIFEST.MF": b"Premain-Class: Absent\n"}): "lacks its Premain-Class Absent",
        write(Path("clone"), {"build.gradle": b"", "core/A.class": b""}): "clone: this is a whole checkout; name it with --kafka-home",
        write(Path("same"), classes): "same: every class is identical to that of Apache Kafka 4.4.0",
        write(Path("build/main"), fixed).parent: "main/kafka/Kafka.class is the class kafka.Kafka; name build/main",
        "build/main/kafka": "the package root is wrong, because Kafka.class is the class kafka.Kafka; name build/main",
        jar(Path("flat.jar"), {"Log.class": fixed[LOG]}): "store it as kafka/Log.class",
        write(Path("new"), {LOG: fixed[LOG][:7] + bytes([44 + 99]) + fixed[LOG][8:]}): "kafka/Log.class needs Java 99, but the brokers",
        write(Path("short"), {LOG: fixed[LOG][:40]}): "kafka/Log.class is truncated or corrupt",
        write(Path("a:b"), fixed): "Java would split its path at ':'",
    }
    for given, problem in problems.items():
        assert problem in rejection(kafka, given)
    assert "fix.jar is given twice" in rejection(kafka, "fix.jar", "./fix.jar")
    other = write(Path("other"), classes | {UNUSED: fixed[UNUSED]})
    assert "fix.jar: other would hide its class kafka.Log" in rejection(kafka, other, "fix.jar")


@pytest.mark.parametrize("target", ["kafka.Log", "Log"])
def test_a_rule_is_injected(kafka, rules, target):
    text = "the patch fix.btm injected its rule 'fix' into kafka.Log on n1"
    assert outcome(kafka, rules(FIX.replace("kafka.Log", target))) == ("intact", [(True, text)])


def test_rules_are_checked_again_only_if_they_or_the_classes_have_changed(kafka, rules, fixed, monkeypatch):
    checked = []
    monkeypatch.setattr(byteman, "check", lambda files, *_: checked.append(files[0].read_text()))
    other = FIX.replace("intact", "other")
    for text in (FIX, FIX, other, FIX):
        patched(kafka, rules(text))
    jar(kafka.jars[0], fixed)
    patched(kafka, rules(FIX))
    assert checked == [FIX, other, FIX]


def test_every_rule_must_be_injected(kafka, rules):
    _, results = outcome(kafka, rules(FIX + rule("fi", "kafka.Unused", "state", "NOTHING")))
    assert results[0][0] and results[1] == (False, "the patch fix.btm was not applied: no node injected its rule 'fi' into kafka.Unused")


def test_a_rule_that_throws_is_not_verified(kafka, rules):
    _, [(is_verified, text)] = outcome(kafka, rules(rule("fix", "kafka.Log", "state", 'traceln("" + 1 / ($1 - 1))')))
    assert not is_verified and "on n1, its rule 'fix' threw" in text and "fix.btm line 5" in text


def test_a_rule_that_byteman_disables_is_not_verified(kafka, rules, monkeypatch):
    monkeypatch.setattr(byteman, "check", lambda *_: None)
    last, [(is_verified, text)] = outcome(kafka, rules(rule("fix", "kafka.Log", "state", "$0.absent()")))
    assert last == "broken" and not is_verified and "its rule 'fix' was disabled by" in text and "invalid method absent" in text


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        ("# a comment\n", "fix.btm has no RULE"),
        ("\n" + FIX.replace("ENDRULE", ""), "fix.btm:2: the rule 'fix' has no ENDRULE"),
        (FIX.replace("CLASS", "#"), "fix.btm:1: the rule 'fix' has no CLASS"),
        (FIX + FIX, "fix.btm:7: the rule 'fix' would replace that of fix.btm:1"),
        (FIX.replace("fix", "fïx"), "is not ASCII"),
        (FIX.replace("kafka.Log", "java.io.File"), "fix.btm:1: Apache Kafka 4.4.0 has no class java.io.File"),
        (FIX + "stray\n", "invalid text outside of RULE/ENDRULE at line 7"),
        (FIX.replace("IF true", "IF true ("), "line 4 : invalid condition"),
        (FIX.replace('"intact"', "$0.absent()"), "invalid method absent"),
        (FIX.replace("state", "absent"), "fix.btm:1: the rule 'fix' matches no method or location in kafka.Log"),
        (FIX.replace("IF", "AT INVOKE absent\nIF"), "no matching injection point"),
    ],
)
def test_a_bad_rule_is_rejected(kafka, rules, text, problem):
    assert problem in rejection(kafka, rules(text))
    assert not list(kafka.cache.glob("*.checked"))


@pytest.mark.parametrize(
    ("side", "options"),
    [
        ("fix.btm", "--kafka-patch {0}/fix.btm"),
        ("classes", "--kafka-patch {0}/classes"),
        ("4.4.0 fix.jar empty", "--target kafka --kafka-version 4.4.0 --kafka-patch {0}/fix.jar --kafka-patch {0}/empty"),
        ("fix.jar=a//b,c=d other.jar=1", "--kafka-patch {0}/fix.jar=a//b,c=d --set other.jar=1"),
        ("home classes", "--target kafka --kafka-home {0}/home --kafka-patch {0}/classes"),
        pytest.param("a=" + "b" * 300, "--set a=" + "b" * 300, id="long setting"),
        ("checkout", "--target kafka --kafka-home {0}/checkout"),
    ],
)
def test_a_side_names_patches(tmp_path, monkeypatch, side, options):
    monkeypatch.chdir(tmp_path)
    names = "fix.btm fix.jar classes/a/A.class home/libs/kafka_2.13-4.4.0.jar home/A.class checkout/build.gradle checkout/core/A.class"
    write(tmp_path, dict.fromkeys(names.split(), b""))
    Path("empty").mkdir()
    assert sides.options_of(side) == options.format(tmp_path).split()


@pytest.mark.parametrize(
    ("own", "left"),
    [("--acks 1", "--kafka-version 4.3.1 --kafka-patch old"), ("--kafka-patch new", "--kafka-version 4.3.1"), ("--kafka-home dir", "")],
)
def test_the_patch_of_a_case_goes_with_its_build(own, left):
    beside = StoredCase("", [], ["--kafka-version", "4.3.1", "--kafka-patch", "old"]).options_beside([run_options.parse(own.split())])
    assert run_options.parse(beside) == run_options.parse(left.split())
