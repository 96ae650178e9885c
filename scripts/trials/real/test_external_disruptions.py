"""Trials of a running cluster with the user's own disruption, a limit on unavailability, host names or an application."""

import json
import sys

import apps
import pytest
from harness import ordeal, row, told, verdict
from user_clusters import LIGHT, healed, one_after_another, write_plan

from ordeal import Broker

pytestmark = [pytest.mark.usefixtures("built"), pytest.mark.cpus(0.5)]


def external(broker):
    return "--target", "external", "--bootstrap", broker.bootstrap


def pause_all(broker, seconds):
    pids = " ".join(map(str, broker.pids))
    return f"kill -STOP {pids}; sleep {seconds}; kill -CONT {pids}"


def test_a_command_is_the_fault_and_a_long_outage_fails_the_limit(tmp_path):
    with Broker(3, host="localhost") as broker:
        arguments = ("--during", pause_all(broker, 3), "--time", "4s", "--max-unavailable", "2s")
        done = ordeal(tmp_path, "run", *external(broker), *arguments, *LIGHT)
    assert done.returncode == 1 and "broker outage" in healed(tmp_path)["command"], told(done)
    found = verdict(tmp_path)
    assert [one["name"] for one in found["properties"] if one["status"] == "violated"] == ["unavailable"]
    assert "during command" in found["sentence"] and "localhost" in (tmp_path / "latest" / "hosts").read_text()
    (impact,) = json.loads((tmp_path / "latest" / "aggregates.json").read_text())["availability"]["faults"]
    assert len(impact["writes"]) == len(impact["deliveries"]) == found["counts"]["partitions"]
    assert 'id="availability"' in (tmp_path / "latest" / "report.html").read_text()
    assert ordeal(tmp_path, "check", "latest").returncode == 1


@pytest.mark.long
@pytest.mark.parametrize(("command", "reason"), [("true", "no visible effect"), ("exit 7", "exited with code 7")])
def test_a_command_that_fails_or_does_nothing_gives_no_pass(tmp_path, command, reason):
    with Broker(3) as broker:
        done = ordeal(tmp_path, "run", *external(broker), "--during", command, "--time", "4s", "--max-unavailable", "1m", *LIGHT)
    assert done.returncode == 2 and reason in verdict(tmp_path)["sentence"], told(done)
    assert row(verdict(tmp_path), "unavailable")["status"] == "held"


@pytest.mark.long
def test_a_limit_that_cannot_be_measured_gives_no_pass(tmp_path):
    done = ordeal(tmp_path, "run", "--workload", "txn", "--plan", "none", "--time", "5s", "--max-unavailable", "1m")
    assert done.returncode == 2 and "unavailable was not checked" in done.stdout, told(done)


@pytest.mark.long
@pytest.mark.parametrize("client", ["librdkafka", "native", "java", "python"])
def test_brokers_with_ipv6_addresses(tmp_path, client):
    with Broker(3, host="::1") as broker:
        plan = write_plan(tmp_path, one_after_another({"net.partition": {}}, on="clients", hold="3s"))
        done = ordeal(tmp_path, "run", *external(broker), *plan, "--time", "6s", "--client", client, "--max-unavailable", "2s", *LIGHT)
    assert done.returncode == 1 and healed(tmp_path) and row(verdict(tmp_path), "lost-write")["status"] == "held", told(done)


@pytest.mark.long
def test_an_application_is_tested_on_an_empty_cluster(tmp_path):
    with Broker(3) as broker:
        apps.passes(tmp_path, apps.python("transactional.py"), "exactly-once", *external(broker))
        done = apps.trial(tmp_path, sys.executable, *external(broker))
        assert done.returncode == 64 and "this one has app-in" in done.stderr, told(done)
    with Broker(3) as broker:
        command = apps.changed(tmp_path, "loop.py", ('os.environ["ORDEAL_BOOTSTRAP_SERVERS"]', '"localhost:19099"'))
        done = apps.trial(tmp_path, command, "--promise", "exactly-once", *external(broker), bootstrap="localhost:19099")
        assert done.returncode == 1, told(done)
