"""Network faults: exactly the planned links, overlapping ones, and what becomes of connections."""

import os

from nemesis_tests.driver import HOLD, PYTHON, Nemesis, both, wait_until


def test_partition_shapes_cut_exactly_the_planned_links(binary):
    n = Nemesis(binary, nodes=5, clients=2)
    all_nodes = [f"n{i}" for i in range(1, 6)]
    clients = ["c1", "c2"]
    others = [x for x in all_nodes + clients if x != "n2"]

    def check(expected, listener="any", **fault):
        begun = n.call("fault.begin", id="f", **fault)
        assert begun["status"] == "begun" and begun["verified"], begun
        assert n.cut(listener) == expected, (fault, n.cut(listener) ^ expected)
        healed = n.call("fault.heal", id="f")
        assert healed["verified"], healed
        assert n.cut() == n.cut(listener) == set()

    part = {"do": "net.partition"}
    check(both(*[("n2", x) for x in others]), on="n2", **part)
    check(both(*[("n2", x) for x in all_nodes if x != "n2"]), on="n2", params={"shape": "brokers-not-clients"}, **part)
    check(both(*[(a, b) for a in ("n1", "n2") for b in ("n3", "n4", "n5")]), on="n1 | n2", params={"shape": "halves"}, **part)
    check(both(("n1", "n3")), on={"from": "n1", "to": "n3"}, params={"shape": "link"}, **part)
    check(both(("c1", "n3"), ("c2", "n3")), on={"from": "clients", "to": "n3"}, params={"shape": "client-broker"}, **part)
    check({("n1", "n2")}, do="net.simplex", on={"from": "n1", "to": "n2"})
    check({(x, "n2") for x in others}, do="net.simplex", on="n2", params={"direction": "in"})
    ring = both(*[(a, b) for i, a in enumerate(all_nodes) for j, b in enumerate(all_nodes) if j - i in (2, 3)])
    check(ring, params={"shape": "ring"}, **part)
    begun = n.call("fault.begin", id="b", on="n3", params={"shape": "bridge"}, **part)
    assert begun["verified"] and len(n.cut()) == 8 and not any("n3" in pair for pair in n.cut())
    assert n.call("heal.all")["verified"]
    # Listener classes: only that port, whichever side opened the connection.
    for i in (1, 2):
        n.node(i)
    n.call("fault.begin", id="l", on={"from": "n1", "to": "n2"}, params={"shape": "link", "listeners": ["replication"]}, **part)
    assert n.cut() == set() and n.cut("client") == set() and n.cut("replication") == both(("n1", "n2"))
    assert n.reaches("n1", "10.77.0.12", 9092) and n.reaches("n1", "10.77.0.12", 9094)
    assert not n.reaches("n1", "10.77.0.12", 9093) and n.reaches("n3", "10.77.0.12", 9093)
    assert n.call("fault.heal", id="l")["verified"] and n.reaches("n1", "10.77.0.12", 9093)
    n.close()


def test_overlapping_cuts_add_up(binary):
    n = Nemesis(binary, nodes=3, clients=0)
    n.call("fault.begin", id="a", do="net.partition", on="n1")
    n.call("fault.begin", id="b", do="net.partition", on="n2")
    again = n.call("fault.begin", id="c", do="net.simplex", on={"from": "n1", "to": "n2"})
    assert again["status"] == "superseded" and "already" in again["evidence"], again
    assert n.call("fault.heal", id="a")["verified"]
    assert n.cut() == both(("n1", "n2"), ("n2", "n3"))
    assert n.call("heal.all")["verified"] and n.cut() == set()
    bridge = n.call("fault.begin", do="net.partition", on="n1", params={"shape": "bridge"})
    assert bridge["status"] == "missed" and "four nodes" in bridge["evidence"], bridge
    n.close()


def test_heal_destroys_the_connections_across_the_cut(binary):
    n = Nemesis(binary, nodes=2, clients=1)
    n.node(1)
    mark = os.path.join(n.folder, "held")
    held = n.send("exec", host="c1", argv=[PYTHON, "-c", HOLD, "10.77.0.11", mark], timeout_ms=8000)
    wait_until(lambda: os.path.exists(mark), "the connection")
    assert n.reaches("c1", "10.77.0.11")
    n.call("fault.begin", id="x", do="net.partition", on="n1")
    assert not n.reaches("c1", "10.77.0.11", timeout=0.2)
    healed = n.call("fault.heal", id="x")
    assert "frames dropped" in healed["evidence"] and " 0 frames" not in healed["evidence"], healed
    assert n.event("fault.heal", id="x")["purged"] >= 2
    assert "reset" in n.answer(held)["stdout"]
    assert n.reaches("c1", "10.77.0.11")
    n.close()


def test_a_drawn_cut_that_would_add_nothing_is_drawn_again(binary):
    plan = {"steps": [{"id": "a", "when": "1ms", "do": "net.partition", "on": "n1"}],
            "random": {"start": "50ms", "every": "50ms", "hold": "60s", "overlap": 2,
                       "choose": [{"do": "net.partition", "on": {"from": "n2", "to": "one(n1 | n3)"}, "params": {"shape": "link"}}]}}
    draws = []
    for seed in range(1, 9):
        n = Nemesis(binary, nodes=3, clients=0)
        n.call("plan.start", plan=plan, seed=seed, time="300ms")
        missed = n.event("fault.missed", superseded=True)
        assert "already" in missed["why"]
        first = {"r1": "r2", "r2": "r1"}[missed["id"]]  # after a stall, both steps are due at once
        assert n.event("fault.begin", id=first)["targets"] == ["n2", "n3"], "the other link is cut already"
        resolved = n.event("fault.resolve", id=first)
        draws.append(resolved.get("draws", 1))
        assert (draws[-1] > 1) == ("already" in resolved.get("superseded", "")), resolved
        summary = n.call("plan.stop")["summary"]
        assert (summary["verified"], summary["superseded"], summary["missed"]) == (2, 1, 0), summary
        n.close()
    assert max(draws) > 1 and min(draws) == 1, draws


def test_hosts_get_the_congestion_control_that_is_asked_for(binary):
    hosts = {"nodes": [{"id": "n1", "ip": "10.77.0.11"}], "clients": [{"id": "c1", "ip": "10.77.0.101"}]}
    ask = "import socket as s; print(s.create_connection(('10.77.0.11', 9092)).getsockopt(6, s.TCP_CONGESTION, 16).strip(b'\\0').decode())"
    for algorithm in ("reno", "cubic"):
        n = Nemesis(binary, setup=False)
        assert n.call("setup", congestion_control=algorithm, **hosts)["env"]["congestion_control"] == algorithm
        n.node(1)
        assert n.call("exec", host="c1", argv=[PYTHON, "-c", ask])["stdout"] == algorithm + "\n"
        n.close()
    n = Nemesis(binary, setup=False)
    assert "congestion control 'nonesuch'" in n.refused("setup", congestion_control="nonesuch", **hosts)
    n.close()
