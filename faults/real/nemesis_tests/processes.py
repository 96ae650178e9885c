"""Faults on processes, proven by the kernel; also where somebody else starts the brokers."""

import os
import shutil
import signal
import subprocess
from pathlib import Path

from nemesis_tests.driver import ECHO, PYTHON, Nemesis, alive, wait_until


def test_kill_pause_and_restart_are_proven(binary):
    n = Nemesis(binary)
    pids = {i: n.node(i)["pid"] for i in (1, 2, 3)}
    kill = n.call("fault.begin", id="k", do="proc.kill", on="n2")
    assert kill["verified"] and "reaped" in kill["evidence"] and not alive(pids[2]), kill
    assert n.event("node.exit", id="n2")["expected"] is True and n.event("node.exit", id="n2")["node"] == 2
    assert n.call("fault.begin", do="proc.pause", on="n2")["status"] == "missed"
    healed = n.call("fault.heal", id="k")
    assert healed["verified"] and "port 9092 open" in healed["evidence"], healed
    assert n.event("node.start", id="n2", incarnation=2)["pid"] != pids[2]
    assert n.reaches("c1", "10.77.0.12")

    pause = n.call("fault.begin", id="p", do="proc.pause", on="n3")
    assert pause["verified"] and "state T" in pause["evidence"], pause
    assert "State:\tT" in open(f"/proc/{pids[3]}/status").read()
    assert not n.reaches("c1", "10.77.0.13", timeout=0.2)  # accepted by the kernel, never answered
    assert n.call("status")["processes"]["n3"]["state"] == "paused"
    assert n.call("fault.heal", id="p")["verified"] and n.reaches("c1", "10.77.0.13")

    restart = n.call("fault.begin", id="r", do="proc.restart", on="n1")
    assert restart["verified"] and "exited cleanly" in restart["evidence"], restart
    n.event("fault.heal", id="r", verified=True)

    n.call("stop", id="n1")
    n.node(1, "stubborn")
    failed = n.call("fault.begin", id="s", do="proc.restart", on="n1", params={"timeout": "300ms"})
    assert failed["status"] == "failed" and "did not shut down cleanly" in failed["evidence"], failed
    wait_until(lambda: n.call("status")["processes"]["n1"]["state"] == "running", "the stubborn node again")
    assert n.call("stop", id="n3")["code"] == 0

    n.node(3, "jvm", clean_codes=[0, 143])  # a JVM leaves like this when it is asked to, in good order
    restart = n.call("fault.begin", id="j", do="proc.restart", on="n3")
    assert restart["verified"] and "exited cleanly" in restart["evidence"], restart
    n.event("fault.heal", id="j", verified=True)
    n.call("stop", id="n3")
    n.node(3, "jvm")
    assert "did not shut down cleanly: exit code 143" in n.call("fault.begin", id="k", do="proc.restart", on="n3")["evidence"]
    n.close()


def test_a_program_is_started_again_until_it_is_stopped_and_a_spare_one_only_by_a_fault(binary):
    n = Nemesis(binary)
    n.call("spawn", id="c1", kind="app", argv=["true"])
    assert n.event("app.exit", id="c1", incarnation=2)["expected"] is False
    n.call("stop", id="c1")
    assert n.call("fault.begin", do="proc.kill", on="app")["status"] == "missed"
    n.call("spawn", id="c1", kind="spare", argv=["sleep", "100"])
    assert n.call("fault.begin", id="more", do="proc.start", on="spare")["verified"]
    assert n.call("fault.begin", do="proc.start", on="c1")["status"] == "missed"
    healed = n.call("fault.heal", id="more")
    assert healed["verified"] and "signal 15" in healed["evidence"], healed
    n.close()


def test_a_node_that_is_still_starting_is_not_drawn_and_a_second_hit_brings_back_what_the_first_one_took(binary):
    n = Nemesis(binary)
    blocker = Path(n.folder, "blocker")
    for i in (1, 2, 3):
        n.node(i, *(["--unless", str(blocker)] if i == 1 else []))
    blocker.touch()
    assert n.call("fault.begin", id="first", do="proc.kill", on="n1")["verified"]
    n.send("fault.heal", id="first")
    n.event("node.start", id="n1", incarnation=2)
    for verb in ("proc.kill", "proc.pause", "proc.restart"):
        drawn = n.call("fault.begin", id=verb, do=verb, on="random(3)")
        assert drawn["targets"] == ["n2", "n3"], "n1 does not serve yet"
        assert n.answer(n.send("fault.heal", id=verb))["verified"]
    blocker.unlink()
    n.event("fault.heal", id="first", verified=True)
    assert n.call("fault.begin", id="all", do="proc.pause", on="random(3)")["targets"] == ["n1", "n2", "n3"]
    assert n.call("fault.heal", id="all")["verified"]

    blocker.touch()
    assert n.call("fault.begin", id="again", do="proc.kill", on="n1")["verified"]
    healed = n.send("fault.heal", id="again")
    n.event("node.start", id="n1", incarnation=3)
    assert n.call("fault.begin", id="named", do="proc.kill", on="n1")["verified"], "whoever names it may have it"
    blocker.unlink()
    assert n.call("fault.heal", id="named")["verified"]
    reply = n.answer(healed)
    assert reply["verified"] and "fault named hit it again before it was serving, and brought it back" in reply["evidence"], reply
    n.close()


def test_a_kill_during_a_shutdown_supersedes_the_restart(binary):
    n = Nemesis(binary, nodes=1, clients=0)
    n.node(1, "stubborn")
    restart = n.send("fault.begin", id="restart", do="proc.restart", on="n1", params={"timeout": "60s"})
    n.event("fault.invoke", id="restart")
    assert n.call("fault.begin", id="kill", do="proc.kill", on="n1")["verified"]
    assert n.answer(restart)["status"] == "superseded"
    assert n.call("status")["processes"]["n1"]["state"] != "running"
    assert n.call("fault.heal", id="kill")["verified"]
    n.close()


def test_a_kill_does_not_hide_that_another_node_failed_to_shut_down(binary):
    n = Nemesis(binary, nodes=2, clients=0)
    n.node(1, "stubborn")
    n.node(2, "stubborn")
    restart = n.send("fault.begin", id="restart", do="proc.restart", on="all", params={"timeout": "2s"})
    n.event("fault.invoke", id="restart")
    n.call("fault.begin", id="kill", do="proc.kill", on="n1")
    assert n.answer(restart)["status"] == "failed"
    n.close()


def test_a_node_that_is_killed_twice_more_while_it_starts_heals_all_three_faults(binary):
    n = Nemesis(binary, nodes=1)
    n.node(1, "slow")
    heals = []
    for incarnation, fault in enumerate(("a", "b", "c"), start=2):
        assert n.call("fault.begin", id=fault, do="proc.kill", on="n1")["verified"]
        heals.append(n.send("fault.heal", id=fault))
        n.event("node.start", id="n1", incarnation=incarnation)
    assert all(n.answer(heal)["verified"] for heal in heals)
    n.close()


def test_a_drawn_fault_that_finds_nobody_serving_is_superseded_and_names_them(binary):
    n = Nemesis(binary, nodes=1)
    n.node(1)
    n.call("plan.start", seed=1, time="400ms", plan={"steps": [{"id": "first", "when": "1ms", "do": "proc.kill", "on": "n1"}],
                                                     "random": {"start": "200ms", "every": "1h", "hold": "60s", "choose": [{"do": "proc.pause", "on": "random"}]}})
    assert n.event("fault.missed", id="r1", superseded=True)["why"].endswith("n1 is down")
    summary = n.call("plan.stop")["summary"]
    assert (summary["verified"], summary["superseded"], summary["missed"]) == (1, 1, 0), summary
    n.close()


def test_an_exit_that_nobody_asked_for_is_told(binary):
    n = Nemesis(binary, nodes=2, clients=1)
    error = n.answer(n.node(1, "die", wait=False))
    assert error["ok"], error  # it did start
    gone = n.event("node.exit", id="n1")
    assert gone["expected"] is False and gone["code"] == 7, gone
    re = n.send("spawn", id="n2", argv=[PYTHON, "-c", ECHO, "die"], wait=True)
    assert "ended before it started serving (exit code 7)" in n.answer(re)["error"]
    assert "cannot start /no/such" in n.refused("spawn", id="n1", argv=["/no/such/program"])
    pid = n.node(1)["pid"]
    os.kill(pid, signal.SIGSEGV)
    crash = n.event("node.exit", id="n1", signal=11)
    assert crash["expected"] is False
    n.close()


def test_only_a_broker_whose_startup_meets_a_fault_is_started_again(binary):
    n = Nemesis(binary)
    fails, log = Path(n.folder) / "fails", Path(n.folder) / "n1.log"
    argv = ["sh", "-c", f'if [ -e {fails} ]; then rm {fails}; exit 7; fi; exec "$@"', "sh", PYTHON, "-c", ECHO]
    n.call("spawn", id="n1", argv=argv, stdout=str(log), startup_failure="cannot register", wait=True)
    n.node(2)

    def returns_after_failed_start():
        fails.touch()
        return n.call("fault.heal", id=n.inject("proc.kill", "n1"))["verified"]

    partition = n.inject("net.partition", {"from": "n1", "to": "n2"}, shape="link")
    assert returns_after_failed_start() and n.event("node.exit", id="n1", incarnation=2)["after_fault"]
    n.heal(partition)
    pause = n.inject("proc.pause", "n2")
    log.write_text(log.read_text() + "cannot register\n")
    for incarnation, expected in ((3, True), (4, False)):  # that line is from the third, and its port was open
        os.kill(n.event("node.serving", pid=n.event("node.start", id="n1", incarnation=incarnation)["pid"])["pid"], signal.SIGTERM)
        assert n.event("node.exit", id="n1", incarnation=incarnation)["expected"] is expected
    n.heal(pause)
    n.call("spawn", id="n1", argv=argv, wait=True)
    n.inject("net.partition", {"from": "n2", "to": "n3"}, shape="link")
    assert not returns_after_failed_start()
    n.close()


LAUNCH = ["sh", "-c", 'nsenter --net="$0" "$@"; exit $?']  # stands in for `docker start --attach`: what acts is elsewhere


def test_brokers_that_somebody_else_starts_are_cut_killed_and_paused_in_their_namespaces(binary):
    if os.geteuid() != 0:
        return  # the namespaces are made outside of the nemesis's user namespace
    holders = [subprocess.Popen(["unshare", "--net", "sleep", "600"]) for _ in range(2)]
    try:
        home = os.readlink("/proc/self/ns/net")
        for holder in holders:
            wait_until(lambda h=holder: os.readlink(f"/proc/{h.pid}/ns/net") != home, "a namespace of its own")
        paths = [f"/proc/{h.pid}/ns/net" for h in holders]
        n = Nemesis(binary, setup=False)
        n.call("setup", faults=n.faults, nodes=[{"id": f"n{i}", "ip": f"10.77.0.{10 + i}", "netns": p} for i, p in enumerate(paths, 1)],
               clients=[{"id": "c1", "ip": "10.77.0.101"}])
        assert "needs a host" in n.refused("spawn", id="x", kind="client", host="c1", launcher=True, argv=["true"])
        for i, path in enumerate(paths, 1):
            n.call("spawn", id=f"n{i}", launcher=True, argv=[*LAUNCH, path, PYTHON, "-c", ECHO], stdout=os.path.join(n.folder, f"n{i}.log"), wait=True)
        assert n.call("fault.begin", id="x", do="net.partition", on="n1")["verified"]
        assert not n.reaches("c1", "10.77.0.11", timeout=0.2) and n.reaches("c1", "10.77.0.12")
        assert n.call("fault.heal", id="x")["verified"] and n.reaches("c1", "10.77.0.11")
        assert n.call("fault.begin", id="p", do="proc.pause", on="n2")["verified"]
        assert not n.reaches("c1", "10.77.0.12", timeout=0.2)
        assert n.call("fault.heal", id="p")["verified"] and n.reaches("c1", "10.77.0.12")
        for i, verb in enumerate(("proc.kill", "proc.restart")):
            begun = n.call("fault.begin", id=verb, do=verb, on="n1", hold="60s")
            assert begun["verified"], begun
            assert not n.reaches("c1", "10.77.0.11", timeout=0.2)
            assert n.call("fault.heal", id=verb)["verified"] and n.reaches("c1", "10.77.0.11")
            assert n.event("node.exit", id="n1", incarnation=i + 1)["expected"]
        assert all(h.poll() is None for h in holders), "whoever only holds a namespace is not ours to kill"
        n.close()
        for holder in holders:  # and so they are again as they were
            wait_until(lambda h=holder: "eth0" not in subprocess.run(["nsenter", "-t", str(h.pid), "-n", "cat", "/proc/net/dev"], capture_output=True,
                                                                     text=True).stdout, "the cable to be gone")
        shutil.rmtree(n.folder, ignore_errors=True)
    finally:
        for holder in holders:
            holder.kill()
            holder.wait()
