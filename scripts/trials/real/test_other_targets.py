"""Trials of brokers that the harness knows nothing of: a cluster that runs already on the loopback, and the documented example."""

import json

import pytest
from cluster import Cluster
from harness import ROOT, events, ordeal, row, told, verdict

from ordeal import paths

EXAMPLE = ROOT / "docs" / "examples" / "command_target.py"
# Our own broker as if it were somebody else's: no trace, no configuration file of ours, roles by asking.
FOREIGN = ("{program} --config /dev/null --set node.id={{node}} --set cluster.id=mine --set broker.rack=r{{node}} "
           "--set listeners=CLIENT://{{address}}:{{client}},REPLICATION://{{address}}:{{replication}},CONTROLLER://{{address}}:{{control}} "
           "--set controller.quorum.voters={{voters}} --set log.dirs={{data}} --set min.insync.replicas={{min_isr}} --set log.flush.interval.messages=1 "
           # The trial is short: a group that waits for more members, and transactions that nobody ends, must not outlast it.
           "--set group.initial.rebalance.delay.ms=0 --set transaction.abort.timed.out.transaction.cleanup.interval.ms=2000")


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    cluster = Cluster(tmp_path_factory.mktemp("external"), settings={"log.flush.interval.messages": 1}).start()
    yield cluster
    cluster.stop()


def acted(runs) -> list[dict]:
    return [e for e in events(runs) if e["event"] == "fault.begin" and e.get("verified")]


@pytest.mark.long
def test_a_cluster_that_runs_already_is_tried_with_pauses_and_cuts_of_clients(running, tmp_path):
    done = ordeal(tmp_path, "run", "--target", "external", "--bootstrap", running.bootstrap.split(",")[1], "--seed", "3", "--time", "25s", "--rate", "1000")
    assert done.returncode == 0, told(done)
    kinds = {e["kind"] for e in acted(tmp_path)}
    assert "proc.pause" in kinds and kinds & {"net.partition", "net.simplex"}, kinds
    assert all(any(t.startswith("c") for t in e["targets"]) for e in acted(tmp_path)), "clients only, or links of theirs"
    assert all(e["verified"] for e in events(tmp_path) if e["event"] == "fault.heal")
    found = verdict(tmp_path)
    assert found["counts"]["sends_ok"] > 1000 and row(found, "lost-write")["status"] == "held"
    trial = json.loads((tmp_path / "latest" / "trial.json").read_text())
    assert [n["id"] for n in trial["nodes"]] == [1, 2, 3], "one address is enough to know all of them"
    assert trial["effective"]["log.flush.interval.messages"] == "1", "what the cluster says it is set to, not what we would like"
    assert any("the cluster is external" in line for line in trial["not_covered"])
    assert all(running.alive(n) for n in (1, 2, 3))


@pytest.mark.long
def test_the_links_of_clients_to_an_external_cluster_can_be_impaired(running, tmp_path):
    share = {"percent": 5}
    faults = {"net.delay": {"by": "50ms"}, "net.clog": {}, "net.loss": share, "net.duplicate": share, "net.reorder": share,
              "net.rate": {"bytes_per_s": 100_000}, "net.corrupt": share}
    steps = [{"when": f"{1 + 2 * n}s", "do": verb, "on": "clients", "params": params, "hold": "1s", "required": True} for n, (verb, params) in enumerate(faults.items())]
    (tmp_path / "plan.yaml").write_text(json.dumps({"steps": steps}))
    done = ordeal(tmp_path, "run", "--target", "external", "--bootstrap", running.bootstrap, "--plan", str(tmp_path / "plan.yaml"), "--time", "18s", "--rate", "500")
    assert done.returncode == 0, told(done)


@pytest.mark.long
def test_the_documented_example_tries_a_broker_by_its_command_line(tmp_path):
    done = ordeal(tmp_path, "run", "--target", str(EXAMPLE), "--seed", "5", "--time", "25s", "--rate", "1000",
                  ORDEAL_BROKER=FOREIGN.format(program=paths.binary("ordeal-broker")))
    assert done.returncode == 0, told(done)
    assert len({e["kind"] for e in acted(tmp_path)}) >= 2 and any(t.startswith("n") for e in acted(tmp_path) for t in e["targets"])
    assert any(e["event"] == "role.change" and e["role"].startswith("leader(") for e in events(tmp_path)), "roles were seen from outside"
    assert verdict(tmp_path)["counts"]["partitions_drained"] == 18


@pytest.mark.long
def test_the_documented_example_is_compared_with_kafka(tmp_path):
    done = ordeal(tmp_path, "conform", "--target", str(EXAMPLE), "generated/Fetch/plain", "restart/*", "--json",
                  ORDEAL_BROKER=FOREIGN.format(program=paths.binary("ordeal-broker")))
    assert done.returncode == 0, told(done)
    assert {name: row["equal"] for name, row in json.loads(done.stdout)["apis"].items()} == {"Fetch": 15, "Produce": 1}
