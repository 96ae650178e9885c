"""Trials and conformance tests of brokers that --broker-command starts."""

import json
import shlex
import subprocess
import sys

import pytest
from harness import ROOT, ordeal, told, verdict

from ordeal import Broker, paths

pytestmark = pytest.mark.cpus(0.5)
TRIALS = ROOT / "scripts" / "trials"
WITHOUT_FAULTS = "time: 4s\nrounds: [idle]\nworkload: {name: log, rate: 200}\n"


def command(name, backend, *arguments):
    program = ["env", f"PYTHONPATH={ROOT / 'scripts'}:{TRIALS}", sys.executable, str(TRIALS / "programs" / name), str(backend)]
    return "--broker-command", " ".join([shlex.join(program), "{address} {client}", *arguments])


def disguised(*flaws):
    return command("disguised_broker.py", paths.binary("ordeal-broker"), "{data}", *flaws)


def situations(runs):
    return {row["name"]: row for row in verdict(runs)["situations"]}


def plan(directory, *names):
    (directory / "plan.yaml").write_text(f"{WITHOUT_FAULTS}situations: [{', '.join(names)}]\n")
    return "--plan", str(directory / "plan.yaml")


@pytest.mark.parametrize("testbed", ["namespaces", "loopback"])
def test_a_small_broker_with_the_id_0_passes_the_probes_without_internal_topics(testbed, tmp_path):
    probes = ("probe-log", "probe-transactions", "probe-classic-group", "probe-admin")
    done = ordeal(tmp_path, "run", *disguised(), *plan(tmp_path, *probes), "--testbed", testbed)
    assert done.returncode == 0, told(done)
    found = situations(tmp_path)
    assert {found[name]["status"] for name in (*probes, "advertised-features")} == {"held"}
    assert found["follower-read"]["unsupported"] and found["follower-read"]["why"] == "it needs 2 brokers"
    trial = json.loads((tmp_path / "latest" / "trial.json").read_text())
    assert [node["id"] for node in trial["nodes"]] == [0] and trial["software"] == "other"


@pytest.mark.ci
def test_an_ignored_feature_is_one_finding_which_a_baseline_accepts_until_it_is_fixed(tmp_path):
    name, arguments = "ignored-new-partition.advertised-features", plan(tmp_path, "features")
    done = ordeal(tmp_path, "run", *disguised("ignores-new-partitions", "creates-topics-slowly"), *arguments)
    assert done.returncode == 1, told(done)
    (finding,) = verdict(tmp_path)["findings"]
    assert (finding["name"], finding["count"], finding["source"]) == (name, 1, "KIP-195")
    assert "Count=2" in finding["examples"][0]["steps"][-1] and "--broker-command" in finding["command"]
    assert name in (tmp_path / "latest" / "report.html").read_text()

    (expected := tmp_path / "expected.txt").write_text((tmp_path / "latest" / "baseline.txt").read_text())
    done = ordeal(tmp_path, "run", *disguised("ignores-new-partitions"), *arguments, "--baseline", str(expected))
    assert done.returncode == 0 and verdict(tmp_path)["findings"][0]["status"] == "allowed", told(done)
    assert ordeal(tmp_path, "check", "latest").returncode == 0
    done = ordeal(tmp_path, "run", *disguised(), *arguments, "--baseline", str(expected))
    assert done.returncode == 0 and f"they may be fixed: {name}" in " ".join(verdict(tmp_path)["notes"]), told(done)


@pytest.mark.ci
def test_conform_names_the_case_that_crashes_a_broker_and_runs_the_others(tmp_path):
    cases = ("protocol/unknown-key", "generated/ListOffsets/plain")
    done = ordeal(tmp_path, "conform", *disguised("crashes-on-unknown-key"), *cases, "--json")
    assert done.returncode == 1, told(done)
    found = json.loads(done.stdout)
    (crash,) = found["differences"]
    assert crash["conversation"] == "protocol/unknown-key@0" and "exited with code 2 (panic: unknown key" in crash["other"]
    assert found["apis"]["ListOffsets"]["equal"] == 5

    baseline = ("--baseline", str(next(tmp_path.glob("conform-*/baseline.txt"))))
    done = ordeal(tmp_path, "conform", *disguised("crashes-on-unknown-key"), *cases, *baseline)
    assert done.returncode == 0, told(done)
    done = ordeal(tmp_path, "conform", *disguised(), *cases, *baseline, "--json")
    assert done.returncode == 0 and json.loads(done.stdout)["fixed"] == ["protocol/unknown-key@0"], told(done)


@pytest.mark.parametrize(
    ("arguments", "code", "message"),
    [
        (("--broker-command", "sh -c 'echo no licence; exit 7'"), 3, "no licence"),
        (("--broker-command", "sleep 9 {adress}"), 64, "did you mean address?"),
        (("--broker-command", "sleep 9", "--testbed", "loopback"), 64, "needs {address} and {client}"),
        (("--broker-command", "sleep 9", "--set", "num.io.threads=1"), 64, "num.io.threads cannot reach sleep"),
        (("--target", "command"), 64, "needs the broker's command line"),
    ],
)
def test_a_wrong_command_gets_its_cause(arguments, code, message, tmp_path):
    done = ordeal(tmp_path, "run", *arguments)
    assert done.returncode == code and message in done.stderr, told(done)


def test_a_target_file_is_told_that_its_broker_has_another_id(tmp_path):
    target = ("--target", str(ROOT / "docs" / "examples" / "command_target.py"), "--nodes", "1")
    done = ordeal(tmp_path, "run", *target, "--plan", "kills", ORDEAL_BROKER=disguised()[1])
    assert done.returncode == 3 and "has a broker with the id 0, and none with the id 1" in done.stderr, told(done)


@pytest.mark.long
def test_a_correct_small_broker_passes_the_default_trial_and_restarts_replace_its_failovers(tmp_path):
    done = ordeal(tmp_path, "run", *disguised())
    assert done.returncode == 0, told(done)
    found = situations(tmp_path)
    assert {found[name]["status"] for name in ("retry-after-failover", "empty-group-fails-over", "generated-log")} == {"held"}


@pytest.mark.long
def test_a_correct_cluster_without_elections_passes_and_faults_cause_its_failovers(tmp_path):
    done = ordeal(tmp_path, "run", *disguised("{peers}"), "--rate", "300", timeout_s=900)
    assert done.returncode == 0, told(done)
    assert situations(tmp_path)["retry-after-failover"]["status"] == "held"


@pytest.mark.long
def test_a_correct_leaderless_cluster_passes(tmp_path):
    with Broker(proxy=False) as store:
        done = ordeal(tmp_path, "run", *command("leaderless_broker.py", store.bootstrap, "{peers}"), "--testbed", "loopback", timeout_s=900)
    assert done.returncode == 0, told(done)
    assert situations(tmp_path)["retry-after-failover"]["status"] == "held"


@pytest.mark.long
def test_replay_starts_the_same_command(tmp_path):
    assert ordeal(tmp_path, "run", *disguised("ignores-new-partitions"), *plan(tmp_path, "features")).returncode == 1
    done = ordeal(tmp_path, "replay", "latest")
    assert done.returncode == 1 and "ignored-new-partition" in done.stdout, told(done)


@pytest.mark.long
def test_nodes_that_do_not_form_a_cluster_are_rejected(tmp_path):
    done = ordeal(tmp_path, "run", *disguised(), "--nodes", "2")
    assert done.returncode == 64 and "do not form a cluster" in done.stderr, told(done)


@pytest.mark.long
def test_noida_db_gets_its_findings_without_the_names_of_kafkas_defects(tmp_path):
    subprocess.run([sys.executable, "-m", "pip", "install", "-q", "--no-deps", "--target", tmp_path / "pip", "noida-db==0.2.3"], check=True)
    (program := tmp_path / "pip" / "noida_db" / "noida-db").chmod(0o755)
    command = f"{program} start --only kafka --host {{address}} --kafka-port {{client}} --data-dir {{data}}"
    done = ordeal(tmp_path, "run", "--broker-command", command)
    assert done.returncode == 1 and "KAFKA-" not in done.stdout, told(done)
    assert {"duplicate.retried-batches", "zombie-write.new-producer-epoch"} <= {one["name"] for one in verdict(tmp_path)["findings"]}
