"""Tests node.upgrade, and the nodes that run ZooKeeper."""

from pathlib import Path

from nemesis_tests.driver import ECHO, PYTHON, Nemesis, both


def build_of(nemesis: Nemesis, node: str) -> str:
    pid = nemesis.call("status")["processes"][node]["pid"]
    return Path(f"/proc/{pid}/cmdline").read_text().split("\0")[-2]


def with_two_builds(binary: str, second: str = "new") -> Nemesis:
    nemesis = Nemesis(binary, nodes=2, clients=0)
    for number in (1, 2):
        nemesis.node(number, "old", other_argv=[PYTHON, "-c", ECHO, second], ready_timeout_ms=5000)
    return nemesis


def test_an_upgrade_restarts_one_broker_at_a_time_and_its_heal_rolls_back(binary: str) -> None:
    nemesis = with_two_builds(binary)
    fault = nemesis.inject("node.upgrade", "all", timeout="200ms")
    assert [build_of(nemesis, node) for node in ("n1", "n2")] == ["new", "new"]
    changes = [(event["event"], event["id"]) for event in nemesis.events if event.get("event") in ("node.exit", "node.serving")]
    assert changes[2:] == [("node.exit", "n1"), ("node.serving", "n1"), ("node.exit", "n2"), ("node.serving", "n2")]
    nemesis.heal(fault)
    assert [build_of(nemesis, node) for node in ("n1", "n2")] == ["old", "old"]

    nemesis.heal(nemesis.inject("node.upgrade", "n2", timeout="200ms", back=False))
    nemesis.heal(nemesis.inject("proc.kill", "all"))
    assert [build_of(nemesis, node) for node in ("n1", "n2")] == ["old", "new"]
    nemesis.close()


def test_an_upgrade_does_not_count_unless_another_build_serves(binary: str) -> None:
    for second, cause in (("old", "no process has the command line"), ("die", "does not serve")):
        nemesis = with_two_builds(binary, second)
        reply = nemesis.call("fault.begin", do="node.upgrade", on="n1", params={"timeout": "200ms"})
        assert reply["status"] == "failed" and cause in reply["evidence"], reply
        nemesis.close()


def test_an_upgrade_that_is_interrupted_is_rolled_back_and_does_not_count(binary: str) -> None:
    nemesis = with_two_builds(binary)
    nemesis.send("fault.begin", id="rolling", do="node.upgrade", on="all", params={"timeout": "1s"})
    nemesis.heal("rolling")
    assert "n2" in nemesis.event("fault.missed", id="rolling", acted=True)["why"]
    assert [build_of(nemesis, node) for node in ("n1", "n2")] == ["old", "old"]
    nemesis.close()


def test_zookeeper_is_no_broker_but_an_isolated_broker_loses_it(binary: str) -> None:
    nemesis = Nemesis(binary, setup=False)
    nodes = [{"id": "n1", "ip": "10.77.0.11"}, {"id": "n2", "ip": "10.77.0.12"}, {"id": "n91", "ip": "10.77.0.91", "broker": False}]
    nemesis.call("setup", nodes=nodes, clients=[], controllers="zookeeper")
    for number in (1, 2, 91):
        nemesis.node(number)
    for target, expected in (("all", ["n1", "n2"]), ("zookeeper", ["n91"])):
        reply = nemesis.call("fault.begin", do="proc.kill", on=target)
        assert reply["targets"] == expected and reply["verified"], reply
        nemesis.heal(reply["id"])
    for shape in ("isolate", "halves"):
        fault = nemesis.inject("net.partition", "n1", shape=shape)
        assert nemesis.cut() == both(("n1", "n2"), ("n1", "n91"))
        nemesis.heal(fault)
    nemesis.close()
