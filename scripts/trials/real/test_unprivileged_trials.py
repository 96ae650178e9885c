"""Trials where namespaces are denied, as in an ordinary container."""

import json
import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor

import apps
import pytest
import unprivileged
from harness import command, environment, told, verdict

LISTENING = (
    "common = {",
    'import socket\nserver = socket.create_server(("", int(os.environ.get("FIXED") or os.environ["ORDEAL_INSTANCE_PORT"])))\ncommon = {',
)


def run(directory, code, *arguments, **variables):
    argv = [*unprivileged.PREFIX, *command(*arguments)]
    done = subprocess.run(argv, capture_output=True, text=True, env=environment(directory, **variables), timeout=900)
    assert done.returncode == code, told(done)
    return " ".join((done.stdout + done.stderr).split())


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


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


def test_a_fixed_address_that_is_in_use_is_refused_without_a_connection(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as users_broker:
        port = users_broker.getsockname()[1]
        assert f"port {port} is in use" in run(tmp_path, 64, "run", "--app", "true", "--app-bootstrap", f"localhost:{port}")
        users_broker.setblocking(False)
        with pytest.raises(BlockingIOError):
            users_broker.accept()


def test_a_clash_of_ports_and_the_address_of_another_cluster_are_explained(tmp_path):
    app = apps.changed(tmp_path, "loop.py", LISTENING)
    output = run(tmp_path, 64, "run", "--app", app, FIXED=str(free_port()), KAFKA_BROKERS="kafka.invalid:9096")
    assert "cannot listen on its port" in output and "the variable KAFKA_BROKERS has the address kafka.invalid:9096" in output


@pytest.mark.long
def test_an_application_with_a_fixed_address_passes_the_steps_of_links_and_brokers(tmp_path):
    address = f"localhost:{free_port()}"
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
