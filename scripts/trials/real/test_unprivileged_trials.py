"""Trials where namespaces are denied, as in an ordinary container."""

import json
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import apps
import pytest
import unprivileged
import yaml
from harness import UNTIL_CHECKED, command, environment, events, ordeal, told, verdict

from ordeal.ports import free_ports

LISTENING = (
    "common = {",
    'import socket\nserver = socket.create_server(("", int(os.environ.get("FIXED") or os.environ["ORDEAL_INSTANCE_PORT"])))\ncommon = {',
)


def run(directory, code, *arguments, **variables):
    argv = [*unprivileged.PREFIX, *command(*arguments)]
    done = subprocess.run(argv, capture_output=True, text=True, env=environment(directory, **variables), timeout=900)
    assert done.returncode == code, told(done)
    return " ".join((done.stdout + done.stderr).split())


def plan_of(directory, **fields):
    (file := directory / "given.yaml").write_text(json.dumps({"workload": {"name": "log", "rate": 50}} | fields))
    return "--plan", str(file)


def used_testbeds(directory):
    return {json.loads(file.read_text())["spec"]["testbed"] for file in directory.glob("*/**/trial.json")}


@pytest.mark.ci
def test_two_applications_get_their_verdicts_side_by_side(tmp_path):
    def trial(name, code):
        (tmp_path / name).mkdir()
        app = apps.changed(tmp_path / name, "loop.py", LISTENING) + " --commit-first" * code
        return run(tmp_path / name, code, "run", "--app", app, "--promise", "at-least-once", "--app-steps", "Produce:kill-before")

    with ThreadPoolExecutor() as pool:
        correct, faulty = pool.map(trial, ("correct", "faulty"), (0, 1))
    assert "the trial runs on loopback" in correct and "upheld at-least-once" in correct
    assert "before the output" in faulty.partition("Cause: ")[2]


def test_doctor_reports_what_works(tmp_path):
    assert "ready without privileges" in run(tmp_path, 0, "doctor")


@pytest.mark.parametrize(
    ("arguments", "code", "message"),
    [
        ("--plan power", 64, "is not supported: without namespaces, no file system can be mounted"),
        ("--plan kills --testbed namespaces", 3, "a trial needs network namespaces"),
        ("--app true --app-feed http:8080/in", 64, "listen on {instance_port}"),
        ("--app true --app-bootstrap kafka.invalid:9092", 64, "cannot be given the address"),
    ],
)
def test_what_needs_namespaces_is_rejected_before_the_trial(tmp_path, arguments, code, message):
    assert message in run(tmp_path, code, "run", *arguments.split())


def test_a_fault_whose_parameters_need_namespaces_is_rejected_before_the_trial(tmp_path):
    kinds = {"net.delay": {"by": "5ms"}, "net.reset": {"one_in": 50}}
    steps = [{"when": "1s", "do": verb, "on": "all", "params": params, "hold": "1s"} for verb, params in kinds.items()]
    output = run(tmp_path, 64, "run", *plan_of(tmp_path, steps=steps))
    assert "net.reset with these parameters is not supported" in output and "brokers up" not in output


@pytest.mark.parametrize("name", ["replay", "shrink"])
def test_a_simulation_has_no_testbed(tmp_path, name):
    assert "--testbed applies only to a trial" in run(tmp_path, 64, name, "1", "--testbed", "loopback")


def test_a_fixed_address_that_is_in_use_is_refused_without_a_connection(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as users_broker:
        port = users_broker.getsockname()[1]
        assert f"port {port} is in use" in run(tmp_path, 64, "run", "--app", "true", "--app-bootstrap", f"localhost:{port}")
        users_broker.setblocking(False)
        with pytest.raises(BlockingIOError):
            users_broker.accept()


def test_a_clash_of_ports_and_the_address_of_another_cluster_are_explained(tmp_path):
    app = apps.changed(tmp_path, "loop.py", LISTENING)
    output = run(tmp_path, 64, "run", "--app", app, FIXED=str(free_ports(1)[0]), KAFKA_BROKERS="kafka.invalid:9096")
    assert "cannot listen on its port" in output and "the variable KAFKA_BROKERS has the address kafka.invalid:9096" in output


@pytest.mark.long
def test_an_application_with_a_fixed_address_passes_the_steps_of_links_and_brokers(tmp_path):
    address = f"localhost:{free_ports(1)[0]}"
    app = apps.changed(tmp_path, "loop.py", ('os.environ["ORDEAL_BOOTSTRAP_SERVERS"]', repr(address)))
    steps = "outage,leader-failover,coordinator-failover,scale-out,Produce:pause-after"
    run(tmp_path, 0, "run", "--app", app, "--app-bootstrap", address, "--promise", "at-least-once", "--app-steps", steps)
    assert all(step["reached"] for step in verdict(tmp_path)["app_steps"])


@pytest.mark.long
def test_a_service_that_ordeal_starts_is_behind_the_proxy(tmp_path):
    app = ("--app", apps.python("share_to_http.py"), "--app-sink", "http", "--promise", "at-least-once")
    run(tmp_path, 0, "run", *app, "--app-steps", "service-stall,service-kill")
    assert all(step["reached"] for step in verdict(tmp_path)["app_steps"])


@pytest.mark.long
@pytest.mark.parametrize("arguments", ["", "--plan partitions --time 40s --security sasl_ssl"])
def test_a_correct_cluster_passes(tmp_path, arguments):
    run(tmp_path, 0, "run", *arguments.split())
    assert any("node.power_cut" in text for text in json.loads((tmp_path / "latest" / "trial.json").read_text())["not_covered"])


@pytest.mark.long
def test_a_replay_gives_a_started_service_its_declared_port_and_a_running_one_is_listed_as_not_tested(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as running:
        port = free_ports(1)[0]
        started = {"command": f"{sys.executable} -m http.server --bind $(echo $ORDEAL_SERVICE_WEB | cut -d: -f1) {port}", "port": port}
        app = {"command": apps.python("loop.py"), "services": {"web": started, "prices": f"localhost:{running.getsockname()[1]}"}}
        plan = plan_of(tmp_path, app=app, steps=[{"when": "1s", "do": "net.partition", "on": "one(app)", "hold": "1s", "required": True}])
        untested = "network faults of the service prices"
        for arguments in (("run", *plan, "--promise", "at-least-once", "--time", "4s"), ("replay", "latest")):
            assert f"not tested: {untested}" in run(tmp_path, 0, *arguments)
            assert sum("not tested: network faults" in text for text in verdict(tmp_path)["reasons"]) == 1
            assert any(untested in text for text in json.loads((tmp_path / "latest" / "trial.json").read_text())["not_covered"])


FAULTS = {
    "clocks": [
        {"do": "clock.jump", "on": "leader", "params": {"offset": "2h"}},
        {"do": "clock.drift", "on": "controller", "params": {"ppm": 200000, "timers": True}},
    ],
    "administration": [
        {"do": "partition.move", "on": "follower"},
        {"do": "partition.add"},
        {"do": "topic.set", "params": {"set": {"segment.bytes": 1048576}}},
        {"do": "clients.pause"},
        {"do": "proc.restart", "on": "leader"},
        {"do": "partition.elect"},
        {"do": "quorum.voters", "on": "one(voters)", "params": {"change": "remove"}},
        {"do": "quorum.voters", "on": "one(observers)"},
        {"do": "broker.remove", "on": "one"},
    ],
    "security": [
        {"do": "tls.rotate"},
        {"do": "acl.revoke", "params": {"operation": "write"}},
        {"do": "quota.lower", "params": {"bytes_per_s": 2000}},
        {"do": "token.expire"},
    ],
}


@pytest.mark.long
@pytest.mark.parametrize("family", FAULTS)
def test_the_faults_that_need_no_network_take_effect(tmp_path, family):
    steps = [
        step | {"id": f"s{n}", "when": {"after": f"s{n - 1}", "delay": "2s"} if n else "1s", "hold": "1s", "required": True}
        for n, step in enumerate(FAULTS[family])
    ]
    run(tmp_path, 0, "run", *plan_of(tmp_path, cluster={"nodes": 4}, steps=steps), *UNTIL_CHECKED)
    assert {one["kind"] for one in events(tmp_path) if one["event"] == "fault.begin"} == {step["do"] for step in steps}


def plan_with_a_finding(directory):
    plan = plan_of(directory, situations=["rejected-batch"], rounds=["elect n2, hold-records n2 n1"], min_faults=0)
    return *plan, "--mutate", "disk.skip_crc", "--time", "4s"


@pytest.mark.long
def test_a_hunt_minimizes_a_planted_bug_on_the_requested_testbed(tmp_path):
    done = ordeal(tmp_path, "hunt", *plan_with_a_finding(tmp_path), "--trials", "1", "--testbed", "loopback", timeout_s=900)
    assert done.returncode == 1 and "corrupt-value.rejected-batch: minimized, 0 steps, failed 5 of 5" in done.stdout, told(done)
    assert used_testbeds(tmp_path) == {"loopback"}


@pytest.mark.long
def test_a_generated_schedule_passes(tmp_path):
    assert "0 new findings and 0 known defects in 1 trial" in run(tmp_path, 0, "hunt", "--trials", "1", "--time", "10s")


@pytest.mark.long
def test_a_trial_in_namespaces_is_replayed_and_shrunk_on_loopback_on_request(tmp_path):
    assert (done := ordeal(tmp_path, "run", *plan_with_a_finding(tmp_path), "--testbed", "namespaces")).returncode == 1, told(done)
    first = (tmp_path / "latest").resolve()
    for arguments in ((str(first), "--testbed", "loopback"), ("latest",)):
        done = ordeal(tmp_path, "replay", *arguments)
        assert done.returncode == 1 and "the trial runs on loopback" in done.stdout, told(done)
    done = ordeal(tmp_path, "shrink", str(first), "--testbed", "loopback", "--json")
    assert done.returncode == 0 and "--testbed loopback" in json.loads(done.stdout)["again"], told(done)
    assert used_testbeds(first) == {"loopback"}


@pytest.mark.long
def test_a_trial_is_shrunk_to_its_harmful_fault(tmp_path):
    noise = {"id": "noise", "when": "1s", "do": "proc.pause", "on": "one", "hold": "100ms"}
    harmful = {"id": "harmful", "when": "2s", "do": "net.partition", "on": "leader(t/0)", "params": {"shape": "brokers-not-clients"}}
    run(tmp_path, 1, "run", *plan_of(tmp_path, steps=[noise, harmful | {"hold": "5s"}]), "--acks=1", "--promise=durable", "--time=8s")
    assert "run --testbed loopback --plan" in run(tmp_path, 0, "shrink", "latest", "--finding", "lost-write")
    assert [step["id"] for step in yaml.safe_load((tmp_path / "latest" / "shrunk.yaml").read_text())["steps"]] == ["harmful"]


@pytest.mark.long
def test_a_comparison_finds_a_planted_bug(tmp_path):
    sides = ("default", "--mutate fetch.lso_inclusive")
    assert '"result": "worse"' in run(tmp_path, 1, "compare", *sides, "--scenario", "fetch.lso_inclusive", "--testbed=loopback", "--json")


@pytest.mark.long
def test_a_comparison_passes_the_testbed_on_to_both_sides(tmp_path):
    plan = plan_of(tmp_path, steps=[{"when": "1s", "do": "proc.pause", "on": "one", "hold": "100ms", "required": True}])
    done = ordeal(tmp_path, "compare", "default", "default", *plan, "--time", "4s", "--trials", "1", "--testbed", "loopback")
    assert done.returncode == 0 and "A PASS · B PASS" in done.stdout and used_testbeds(tmp_path) == {"loopback"}, told(done)
