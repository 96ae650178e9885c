"""Roles from traces, whole plans and their replay, and what is refused."""

import json
import os
import subprocess
import time

from nemesis_tests.driver import Nemesis, both


def test_roles_follow_the_traces(binary):
    n = Nemesis(binary)
    traces = {i: os.path.join(n.folder, f"trace{i}") for i in (1, 2, 3)}
    for i in (1, 2, 3):
        n.node(i, trace=traces[i])

    def trace(node, kind, **fields):
        with open(traces[node], "a") as out:
            out.write(json.dumps({"t": time.monotonic_ns(), "w": 0, "n": node, "s": "info", "k": kind, **fields}) + "\n")

    missed = n.call("fault.begin", do="proc.kill", on="leader(t/0)")
    assert missed["status"] == "missed" and "not known" in missed["evidence"], missed
    assert "no controller" in n.refused("converge", timeout_ms=50)
    trace(3, "controller.active", term=4)
    trace(2, "partition.leader", topic="t", partition=0, leader_epoch=5, partition_epoch=1, isr="1,2,3", start_offset=0)
    n.event("role.change", role="leader(t/0)", to="n2", epoch=5)
    n.call("converge", timeout_ms=0)
    begun = n.call("fault.begin", id="k", do="proc.kill", on="leader(t/0)")
    assert begun["targets"] == ["n2"] and n.event("fault.resolve", id="k")["epoch"] == 5
    assert n.event("fault.begin", id="k")["planned"] == "proc.kill, leader(t/0)"
    trace(1, "partition.leader", topic="t", partition=0, leader_epoch=6, partition_epoch=2, isr="1,3", start_offset=0)
    n.event("role.change", role="leader(t/0)", **{"from": "n2", "to": "n1"})
    assert n.call("fault.heal", id="k")["verified"]
    assert "2 of 3" in n.refused("converge", timeout_ms=50)
    trace(1, "partition.isr", topic="t", partition=0, leader_epoch=6, partition_epoch=3, isr="1,2,3")
    assert n.event("fault.converged", id="k")["verified"] is True
    zombie = n.call("fault.begin", id="z", do="net.partition", on="leader(t/0)", params={"shape": "brokers-not-clients"})
    assert zombie["verified"] and n.cut() == both(("n1", "n2"), ("n1", "n3"))
    assert n.event("fault.resolve", id="z")["resolved"] == "n1 <-> n2, n1 <-> n3"
    n.close()


def test_a_plan_runs_reports_and_replays(binary):
    n = Nemesis(binary)
    trace = os.path.join(n.folder, "trace1")
    for i in (1, 2, 3):
        n.node(i, **({"trace": trace} if i == 1 else {}))
    plan = """
name: chain
min_faults: 3
steps:
  - {id: cut, when: 100ms, do: net.partition, on: one, hold: 200ms, required: true}
  - {id: down, when: {after: cut}, do: proc.kill, on: minority, hold: 100ms}
  - {id: seen, when: {event: log.recovered, where: {topic: t, end: ">=10"}}, do: proc.pause, on: random, hold: 100ms}
  - {id: counted, when: {operations: 500}, do: net.simplex, on: {from: n1, to: n2}}
  - {id: nobody, when: 50ms, do: proc.kill, on: leader(t/0), required: true}
"""
    started = n.call("plan.start", plan=plan, seed=9, time="5s")
    assert len(started["steps"]) == 5
    n.event("fault.heal", id="down")
    with open(trace, "a") as out:
        for end in (5, 10):
            out.write(json.dumps({"t": time.monotonic_ns(), "n": 1, "k": "log.recovered", "topic": "t", "end": end}) + "\n")
    n.call("ops", count=499)
    n.call("ops", count=501)
    n.event("fault.begin", id="counted")
    n.event("fault.heal", id="seen")
    stopped = n.call("plan.stop")
    summary = stopped["summary"]
    assert summary["verified"] == 4 and summary["missed"] == 1 and summary["unhealed"] == 0, summary
    assert summary["required_missed"] == ["nobody"] and summary["enough"] is False, summary
    resolved = {s["id"]: s.get("resolved") for s in stopped["plan"]["steps"]}
    n.call("plan.start", plan=stopped["plan"])
    again = n.event("fault.begin", id="cut")
    n.event("fault.heal", id="down")
    assert again["targets"] == resolved["cut"]["targets"]
    n.call("plan.stop")
    lines = [json.loads(line) for line in open(n.faults)]
    kinds = {line["event"] for line in lines}
    assert {"nemesis.start", "env", "fault.plan", "fault.resolve", "fault.invoke", "fault.begin", "fault.missed",
            "fault.heal.invoke", "fault.heal", "plan.start", "plan.done", "node.start", "node.exit"} <= kinds, kinds
    assert [line["t"] for line in lines] == sorted(line["t"] for line in lines)
    faults = n.faults
    n.close()
    assert not os.path.exists(faults)


def test_bad_input_is_refused_and_survived(binary):
    n = Nemesis(binary, setup=False)
    n.process.stdin.write("garbage\n[1]\n{\"cmd\":3}\n\xff\n")
    assert "`setup` must be called first" in n.refused("spawn", id="n1", argv=["true"])
    assert "not a valid host name" in n.refused("setup", nodes=[{"id": "broker", "ip": "10.77.0.11"}])
    n.close()
    n = Nemesis(binary, nodes=1, clients=0)
    assert "unknown command" in n.refused("explode")
    assert "type" in n.refused("spawn", id=7, argv="x")
    assert "did you mean proc.kill?" in n.refused("fault.begin", do="proc.kil", on="n1")
    assert "plan:2:" in n.refused("plan.start", plan="steps:\n - {do: proc.kill, hold: 3, on: n1}")
    assert "node.power_cut" in n.refused("plan.start", plan="power")
    assert "no host" in n.refused("spawn", id="x", host="n9", kind="client", argv=["true"])
    late = n.call("exec", host="n1", argv=["sleep", "9"], timeout_ms=100)
    assert late["timed_out"] and late["signal"] == 9
    n.process.stdin.close()  # the end of input is a shutdown
    assert n.process.wait(10) == 0
    for arguments, text in ((["--check-plan", "-"], "does not support"), (["--check-plan", "nosuch"], "neither")):
        done = subprocess.run([binary, *arguments], input="steps: [{do: net.message, params: {action: damage}}]", capture_output=True, text=True)
        assert done.returncode == 64 and text in done.stderr, done
    drawn = subprocess.run([binary, "--draw", "mixed", "--seed", "7", "--time", "60s"], capture_output=True, text=True)
    assert drawn.returncode == 0 and len(json.loads(drawn.stdout)["steps"]) > 4
