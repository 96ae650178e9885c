"""Trials of brokers on other hosts, which are network namespaces. The remote shell is nsenter, or ssh outside the default tests."""

import contextlib
import os

import pytest
from harness import UNTIL_CHECKED, row, told, until, until_driving, verdict
from user_clusters import LIGHT, LINK_FAULTS, PROCESS_FAULTS, Hosts, healed, kill_during_fault, one_after_another, write_plan

from ordeal.targets.disturbed.agent.nodes import Failure
from ordeal.targets.disturbed.agent.startup import check_start

pytestmark = [pytest.mark.skipif(os.geteuid() != 0, reason="the hosts' network namespaces need root"), pytest.mark.cpus(0.5)]
needs_sshd = pytest.mark.skipif(not os.path.exists("/usr/sbin/sshd"), reason="sshd is not installed (openssh-server)")


@pytest.fixture(scope="module")
def hosts(tmp_path_factory):
    with contextlib.closing(Hosts(tmp_path_factory.mktemp("hosts"))) as made:
        yield made


@pytest.fixture(scope="module")
def ssh(hosts):
    return hosts.start_sshd()


@needs_sshd
@pytest.mark.parametrize("every", [pytest.param(False, marks=pytest.mark.ci), pytest.param(True, marks=pytest.mark.long)])
def test_faults_reach_the_brokers(hosts, ssh, tmp_path, every):
    links = LINK_FAULTS if every else {verb: LINK_FAULTS[verb] for verb in ("net.partition", "net.delay")}
    faults = links | PROCESS_FAULTS
    plan = write_plan(tmp_path, one_after_another(faults, on="host(10.79.0.10)"))
    done = hosts.ordeal(tmp_path, "run", *hosts.inventory(shell=ssh), *plan, *UNTIL_CHECKED, *LIGHT)
    assert done.returncode == 0 and "n0     10.79.0.10 (broker at 10.79.0.10:9092)" in done.stdout, told(done)
    evidence = healed(tmp_path)
    assert all("the cluster's hosts" in evidence[verb] for verb in links), evidence
    assert all("(10.79.0.10): pid" in evidence[verb] for verb in PROCESS_FAULTS), evidence
    assert row(verdict(tmp_path), "lost-write")["status"] == "held" and hosts.is_healthy()


@pytest.mark.ci
@pytest.mark.parametrize(
    ("arguments", "fields", "code", "message"),
    [
        (["--dry-run"], {}, 0, "do: proc.kill"),
        ([], {}, 64, "add --yes"),
        (["--yes"], {"hosts": Hosts.names[:2]}, 64, "broker 2 is advertised as 10.79.0.12:9092, which matches none of the hosts"),
        (["--yes"], {"port": 9}, 3, "no process that listens on port 9"),
        (["--yes"], {"python": "setpriv --bounding-set -net_admin python3"}, 3, "nftables failed"),
        (["--yes"], {"unit": "no-such-unit"}, 3, "unit"),
        (["--yes"], {"python": "python2.1"}, 3, "python2.1: not found"),
    ],
)
def test_nothing_is_changed_without_consent_or_a_usable_inventory(hosts, tmp_path, arguments, fields, code, message):
    done = hosts.ordeal(tmp_path / "runs", "run", *hosts.inventory(**fields), "--seed", "3", *arguments)
    assert done.returncode == code and message in done.stdout + done.stderr, told(done)
    assert not (tmp_path / "runs").exists()


@pytest.mark.long
@needs_sshd
@pytest.mark.parametrize("verb", PROCESS_FAULTS | LINK_FAULTS)
def test_the_agents_heal_when_the_harness_is_killed(hosts, ssh, tmp_path, verb):
    plan = write_plan(tmp_path, one_after_another({verb: (PROCESS_FAULTS | LINK_FAULTS)[verb]}, hold="5m"))
    child = hosts.start(tmp_path, "run", *hosts.inventory(shell=ssh), *plan, "--time", "5m", *LIGHT)
    kill_during_fault(child, tmp_path)
    until(hosts.is_healthy, 60, "a healthy cluster")


@pytest.mark.long
@needs_sshd
def test_the_agents_heal_when_their_connections_break(hosts, ssh, tmp_path):
    steps = [*one_after_another({"net.partition": {}}, "n0", "40s"), *one_after_another({"proc.kill": {}}, "n1", "40s")]
    child = hosts.start(tmp_path, "run", *hosts.inventory(shell=ssh), *write_plan(tmp_path, steps), "--time", "45s", *LIGHT)
    run = until_driving(tmp_path)
    until(lambda: (run / "faults.jsonl").read_text().count('"fault.begin"') == len(steps), 30, "the faults")
    assert not hosts.is_healthy()
    hosts.run("site", "nft 'table ip test { chain out { type filter hook output priority 0; tcp dport 22 drop; }; }'")
    try:
        until(hosts.is_healthy, 30, "a healthy cluster")
    finally:
        hosts.run("site", "nft delete table ip test")
    output = child.communicate(timeout=300)
    assert child.returncode in (2, 3), output


@pytest.mark.long
@needs_sshd
def test_a_host_that_cannot_be_reached_or_entered_is_named(hosts, ssh, tmp_path):
    for fields, message in (
        ({"shell": ssh.replace("/key", "/wrong-key")}, "Permission denied"),
        ({"shell": ssh, "hosts": [*hosts.names, "10.79.0.99"]}, "10.79.0.99: ssh: connect to host"),
    ):
        done = hosts.ordeal(tmp_path, "run", *hosts.inventory(**fields), "--yes")
        assert done.returncode == 3 and message in done.stderr and len(done.stderr.splitlines()) <= 2, told(done)


@pytest.mark.long
def test_a_broker_that_exits_by_itself_prevents_a_pass(hosts, tmp_path):
    child = hosts.start(tmp_path, "run", *hosts.inventory(), "--plan", "none", "--time", "8s", *LIGHT)
    until_driving(tmp_path)
    name = hosts.names[2]
    pid = hosts.run(name, "ss -Hltnp sport = :9092").partition("pid=")[2].partition(",")[0]
    hosts.run(name, f"kill -9 {pid}; sleep 1; setsid sh {hosts.directory / name}/start </dev/null >/dev/null 2>&1 &")
    output = child.communicate(timeout=300)
    assert child.returncode == 2 and f"n2 ({name}) exited unexpectedly" in verdict(tmp_path)["sentence"], output


@pytest.mark.long
def test_data_is_wiped_only_with_permission_and_clean_removes_the_topics(hosts, tmp_path):
    plan = write_plan(tmp_path, one_after_another({"node.amnesia": {}}, on="follower"), loss="minority")
    arguments = ("run", *hosts.inventory(wipe=f"rm -r {hosts.directory}/{{host}}/data"), *plan, "--time", "10s", "--rate", "300", "--yes")
    done = hosts.ordeal(tmp_path, *arguments)
    assert done.returncode == 64 and "--allow-data-loss" in done.stderr, told(done)
    done = hosts.ordeal(tmp_path, *arguments, "--allow-data-loss")
    assert done.returncode == 0 and "wiped" in healed(tmp_path)["node.amnesia"], told(done)
    clean = ("clean", "--bootstrap", f"{hosts.names[0]}:9092")
    assert hosts.ordeal(tmp_path, *clean).returncode == 64
    done = hosts.ordeal(tmp_path, *clean, "--yes")
    assert done.returncode == 0 and "-eos" in done.stdout and "-out" in done.stdout, told(done)
    until(lambda: "nothing to remove" in hosts.ordeal(tmp_path, *clean).stdout, 10, "the deletion")


@pytest.mark.long
@needs_sshd
@pytest.mark.parametrize(("broker", "time", "workload"), [("ordeal", "40s", "full"), ("kafka", "90s", "log")])
def test_the_default_plan_passes_over_ssh(tmp_path_factory, tmp_path, broker, time, workload):
    """With transactions, this plan can hit KAFKA-20734."""
    with contextlib.closing(Hosts(tmp_path_factory.mktemp(broker), broker)) as hosts:
        target = hosts.inventory(shell=hosts.start_sshd())
        done = hosts.ordeal(tmp_path, "run", *target, "--time", time, "--seed", "3", "--workload", workload, "--rate", "500", "--yes")
        assert done.returncode == 0 and verdict(tmp_path)["counts"]["faults_acted"] >= 5, told(done)
        assert hosts.is_healthy()


@pytest.mark.parametrize("start", ["{}/systemctl start kafka", "A=1 nohup {}/absent &", "sh {}/absent", "no-such-program", "if"])
def test_a_start_command_that_cannot_work_is_found_before_any_fault(tmp_path, start):
    (tmp_path / "systemctl").symlink_to("/bin/false")
    with pytest.raises(Failure, match="could not be started again"):
        check_start(start.format(tmp_path), True)
    assert not check_start(f'cd {tmp_path} && exec "$HOME/start"', True) and not check_start("A='b c' start", True)
    assert check_start("/absent/systemctl start kafka", may_run=False)


@pytest.mark.long
def test_a_shutdown_that_outlasts_its_timeout_ends_in_a_kill_and_a_start(hosts, tmp_path):
    plan = write_plan(tmp_path, one_after_another({"proc.restart": {"timeout": "1s"}}))
    done = hosts.ordeal(tmp_path, "run", *hosts.inventory(stop="true"), *plan, *UNTIL_CHECKED, *LIGHT)
    assert done.returncode == 0 and "was killed" in healed(tmp_path)["proc.restart"], told(done)
    assert "ignored SIGTERM" in verdict(tmp_path)["notes"][-1] and hosts.is_healthy()


@pytest.mark.long
@pytest.mark.cpus(0.2)
def test_a_broker_that_stays_down_is_reported_first_and_no_other_is_killed(tmp_path_factory, tmp_path):
    with contextlib.closing(Hosts(tmp_path_factory.mktemp("down"))) as hosts:
        steps = [{"when": f"{1 + 8 * node}s", "do": "proc.kill", "on": f"n{node}", "hold": "100ms"} for node in (0, 1)]
        done = hosts.ordeal(tmp_path, "run", *hosts.inventory(start="false"), *write_plan(tmp_path, steps), "--time", "12s", *LIGHT)
        assert done.returncode == 2 and done.stderr.lstrip().startswith("ACTION NEEDED"), told(done)
        assert done.stderr.count("start its broker with: false") == 1 and "every fault was healed" not in done.stdout, told(done)


@pytest.mark.long
@pytest.mark.cpus(0.2)
def test_a_cluster_that_was_not_restored_gets_no_further_trial(tmp_path_factory, tmp_path):
    with contextlib.closing(Hosts(tmp_path_factory.mktemp("down"))) as hosts:
        plan = write_plan(tmp_path, [{"when": "1s", "do": "proc.kill", "on": "n1", "hold": "100ms"}])
        done = hosts.ordeal(tmp_path, "hunt", "--trials", "3", *hosts.inventory(start="false"), *plan, "--time", "4s", *LIGHT)
        assert done.returncode == 2 and "no further trial is started" in done.stdout, told(done)
        assert done.stdout.count("ordeal trial ") == 1


@pytest.mark.long
def test_a_stop_command_that_fails_leaves_the_broker_running(hosts, tmp_path):
    plan = write_plan(tmp_path, one_after_another({"proc.restart": {"timeout": "1s"}}, "n1"))
    listener = "ss --no-header --listening --tcp --processes 'sport = :9092' | grep -o 'pid=[0-9]*'"
    before = hosts.run(hosts.names[1], listener)
    done = hosts.ordeal(tmp_path, "run", *hosts.inventory(stop="false"), *plan, "--time", "5s", *LIGHT)
    assert done.returncode == 2 and "the broker was left running" in done.stdout, told(done)
    assert hosts.run(hosts.names[1], listener) == before
