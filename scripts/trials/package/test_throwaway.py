"""`ordeal broker` as scripts and clients use it."""

import contextlib
import json
import os
import resource
import signal
import socket
import subprocess
import sys
from pathlib import Path

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from harness import command, environment, ordeal, processes_of, told, until

from ordeal import Broker, OrdealError
from ordeal.bench import abilities
from ordeal.kafka import admin
from ordeal.throwaway.container import broker_of, unknown_variables


@pytest.fixture(autouse=True)
def private_directory(built, monkeypatch, tmp_path):
    monkeypatch.setenv("TMPDIR", str(tmp_path))


@contextlib.contextmanager
def started(*arguments):
    arguments = command("broker", "--port", "0", "--json", *arguments)
    with subprocess.Popen(arguments, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=environment(Path())) as child:
        try:
            yield child, json.loads(child.stdout.readline())
        finally:
            child.terminate()


@pytest.mark.parametrize(("number", "code"), [(signal.SIGINT, 0), (signal.SIGTERM, 0), (signal.SIGKILL, -9)])
def test_nothing_is_left_however_it_ends(tmp_path, number, code):
    with started("--nodes", "3", "--topic", "a:5") as (child, ready):
        topic = Producer({"bootstrap.servers": ready["bootstrap"]}).list_topics(timeout=10).topics["a"]
        assert [len(partition.replicas) for partition in topic.partitions.values()] == [3] * 5
        assert len(processes_of(tmp_path)) == 3 and list(tmp_path.iterdir())
        child.send_signal(number)
        assert child.wait(30) == code
    until(lambda: not processes_of(tmp_path) and not list(tmp_path.iterdir()), 10 if code else 0, "nothing left")


def test_a_broker_that_dies_is_a_failure_and_not_healthy(tmp_path):
    with started() as (child, ready):
        health = ("broker", "--health", "--port", ready["bootstrap"].rpartition(":")[2])
        assert [ordeal(tmp_path, *health, *more).returncode for more in ([], ["--nodes=2"], ["--topic=none"])] == [0, 3, 3]
        os.kill(ready["pids"][0], signal.SIGKILL)
        assert child.wait(30) == 3 and "broker 1 exited with signal 9" in child.stderr.read()
    assert ordeal(tmp_path, *health).returncode == 3 and not list(tmp_path.iterdir())


def test_a_node_that_is_killed_from_outside_does_not_end_the_others_but_one_that_crashes_does():
    with started("--nodes", "3") as (child, ready):
        os.kill(ready["pids"][0], signal.SIGKILL)
        assert "broker 1 exited with signal 9; the other nodes keep running" in child.stderr.readline()
        assert admin.call(admin.endpoints(ready["bootstrap"])[1], "ApiVersions", 0, {})["ApiKeys"]
        os.kill(ready["pids"][1], signal.SIGABRT)
        assert child.wait(30) == 3 and "broker 2 exited with signal 6" in child.stderr.read()


def test_the_nodes_and_their_data_end_with_a_supervisor_that_is_killed(tmp_path):
    with Broker(2) as broker:
        os.kill(int(Path(f"/proc/{broker.pids[0]}/stat").read_text().split()[3]), signal.SIGKILL)
        until(lambda: not processes_of(tmp_path), 30, "the nodes have exited")
        with pytest.raises(OrdealError, match="does not respond"):
            broker.kill(1)
    assert not list(tmp_path.iterdir())


def test_a_request_that_is_too_large_is_reported_on_standard_error():
    with started("--set", "socket.request.max.bytes=1000") as (child, ready):
        with pytest.raises(OrdealError):
            admin.call(admin.endpoints(ready["bootstrap"])[0], "Heartbeat", 0, {"GroupId": "g" * 2000})
        assert "limit 1000" in child.stderr.readline()


def test_a_lack_of_files_is_reported_on_standard_error():
    with started() as (child, ready), contextlib.ExitStack() as connections:
        resource.prlimit(ready["pids"][0], resource.RLIMIT_NOFILE, (64, 64))
        for _ in range(64):
            connections.enter_context(socket.create_connection(admin.endpoints(ready["bootstrap"])[0]))
        assert "Too many open files" in child.stderr.readline()


@pytest.mark.parametrize(
    ("how", "name"),
    [({"advertise": "localhost"}, "localhost"), ({"host": "localhost"}, "localhost"), ({"advertise": "::1", "nodes": 3}, "::1")],
)
def test_groups_and_transactions_under_an_advertised_name(how, name):
    if name == "::1" and not Path("/proc/net/if_inet6").exists():
        pytest.skip("this machine has no IPv6")
    with Broker(**how, topics={"t": 1}) as broker:
        at = {"bootstrap.servers": broker.bootstrap}
        assert {one.host for one in Producer(at).list_topics(timeout=10).brokers.values()} == {name}
        abilities.aborted_is_hidden(at, "t")


@pytest.mark.parametrize("nodes", [1, 3])
def test_data_is_served_again_and_by_one_broker_at_a_time(tmp_path, nodes):
    data = tmp_path / "Daten \\ ä"
    for records in (2, 4):
        with Broker(nodes, data=data, topics={"t": 1}) as broker:
            abilities.idempotence({"bootstrap.servers": broker.bootstrap}, "t")
            with contextlib.closing(Consumer({"bootstrap.servers": broker.bootstrap, "group.id": "g"})) as consumer:
                assert consumer.get_watermark_offsets(TopicPartition("t", 0), 10) == (0, records)
            with pytest.raises(OrdealError, match="another broker uses"):
                Broker(nodes, data=data).start()
            with pytest.raises(OrdealError, match="already exists with 1 partitions"):
                broker.create_topics({"t": 2})
    with pytest.raises(OrdealError, match=f"has the data of a {nodes}-node cluster"):
        Broker(2, data=data).start()


@pytest.mark.parametrize(("option", "other"), [("--port", "--metrics-port"), ("--metrics-port", "--port")])
def test_a_port_in_use(tmp_path, option, other):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        done = ordeal(tmp_path, "broker", option, str(taken.getsockname()[1]), other, "0")
    assert done.returncode == 3 and "is in use" in done.stderr and f" {option} 0" in done.stderr, told(done)


def test_the_port_of_a_further_listener_is_in_use():
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        with pytest.raises(OrdealError, match=f"port {port} of 127.0.0.1 is in use") as error:
            broker_of({"KAFKA_LISTENERS": f"CLIENT://127.0.0.1:0,PLAINTEXT://127.0.0.1:{port}"}).start()
    assert "the listener PLAINTEXT" in error.value.hint


@pytest.mark.ci
def test_requested_ports_are_not_picked_as_free_ones():
    """For a socket that may reuse its address, the kernel prefers the odd ports in the lower half of the range."""
    listeners = ",".join(f"L{port}://:{port}" for port in range(40003, 40032, 2))
    protocols = ",".join(f"L{port}:PLAINTEXT" for port in range(40003, 40032, 2))
    variables = {"KAFKA_LISTENERS": listeners, "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": protocols, "ORDEAL_CONTROL": "40001"}
    program = f"from ordeal.throwaway.container import broker_of\nwith broker_of({variables}): pass"
    narrow = 'ip link set lo up && echo 40000 40063 > /proc/sys/net/ipv4/ip_local_port_range && exec "$@"'
    arguments = ["unshare", "-Urn", "sh", "-c", narrow, "sh", sys.executable, "-c", program]
    done = subprocess.run(arguments, capture_output=True, text=True, env=environment(Path()))
    assert done.returncode == 0, told(done)


@pytest.mark.parametrize(
    ("argument", "message"),
    [
        ("--set=num.partition=3", "num.partitions"),
        ("--set=log.dirs=/x", "--data"),
        ("--set=x", "KEY=VALUE"),
        ("--topic=a:0", "NAME:PARTITIONS"),
        ("--topic=..", "topic .."),
        ("--topic=a:99999999999", "cannot have"),
        ("--nodes=0", "1 to 7"),
        ("--port=70000", "--port"),
        ("--advertise=a:b", "NAME:PORT"),
    ],
)
def test_bad_usage_leaves_nothing(tmp_path, argument, message):
    done = ordeal(tmp_path, "broker", "--port=0", argument)
    assert done.returncode == 64 and message in done.stderr and not done.stdout, told(done)
    assert not processes_of(tmp_path) and not list(tmp_path.iterdir())


def test_the_image_ignores_variables_that_name_no_setting():
    names = [
        "KAFKA_GROUP_SHARE_ENABLE",
        "KAFKA_NUM_PARTITIONS",
        "KAFKA_LISTENERS",
        "KAFKA_HEAP_OPTS",
        "KAFKA_SSL_KEYSTORE_LOCATION",
        "HOME",
    ]
    assert unknown_variables(dict.fromkeys(names, "1")) == ["KAFKA_GROUP_SHARE_ENABLE"]
