"""`ordeal balance`, and the broker's own balancing, on running clusters."""

import json
import signal
import time

import placed
import pytest
from cluster import Cluster
from harness import kill, ordeal, start, told, until

from ordeal.balance.cluster import BROKER, TOPIC, by_request
from ordeal.balance.execution import NEWCOMERS, SOURCES, limit_rates
from ordeal.errors import OrdealError
from ordeal.kafka.admin import create_topics, endpoints

VALUES = [f"{n:01000}" for n in range(4000)]
ON_THREE = [[1, 2, 3], [2, 3, 1], [3, 1, 2], [1, 3, 2]]


@pytest.fixture
def grown(tmp_path, request):
    """Starts four brokers, of which the last has no replicas."""
    cluster = Cluster(tmp_path / "cluster", 4, getattr(request, "param", {}), voters=3).start()
    placed.create(cluster, "t", ON_THREE)
    placed.write(cluster, "t", VALUES, 4)
    yield cluster
    cluster.stop()


def spread(cluster):
    return placed.spread(placed.admin_client(cluster).layout())


EVEN = dict.fromkeys((1, 2, 3, 4), 3), dict.fromkeys((1, 2, 3, 4), 1)


def test_a_new_broker_gets_its_share_and_is_emptied_again(grown, tmp_path):
    balance = ("balance", "--bootstrap", grown.bootstrap)
    shown = ordeal(tmp_path, *balance, "--json")
    assert shown.returncode == 0 and "3 replicas to copy" in shown.stderr, told(shown)
    assert sum(4 in row["replicas"] for row in json.loads(shown.stdout)["partitions"]) == 3
    assert placed.replicas(grown, "t") == ON_THREE

    stopped = start(tmp_path, *balance, "--execute", "--throttle", "1k")
    until(lambda: placed.admin_client(grown).moving(), 30, "the reassignments have begun")
    assert "run the same command again to wait for them" in kill(stopped, signal.SIGINT)
    assert placed.admin_client(grown).moving()
    done = ordeal(tmp_path, *balance, "--execute", "--throttle", "100M")
    assert done.returncode == 0, told(done)
    until(lambda: spread(grown) == EVEN, 10, "replicas and leaders are even")

    leaving = start(tmp_path, *balance, "--drain", "4", "--execute", "--unregister")
    until(lambda: not any(4 in placed.holders(grown, f"t-{n}") for n in range(4)), 30, "broker 4 is empty")
    assert grown.stop_node(4) == 0
    assert "broker 4 is unregistered" in leaving.communicate(timeout=60)[0]
    assert sorted(placed.read(grown, "t", 4)) == VALUES


@pytest.mark.long
def test_a_throttle_is_lifted_although_its_reassignments_ended_after_an_interrupt(grown, tmp_path):
    admin, balance = placed.admin_client(grown), ("balance", "--bootstrap", grown.bootstrap, "--execute", "--throttle", "1k")
    stopped = start(tmp_path, *balance)
    until(admin.moving, 30, "the reassignments have begun")
    kill(stopped, signal.SIGINT)
    limit_rates(admin, 10**8)
    until(lambda: spread(grown)[0] == EVEN[0], 30, "the moves are over")
    assert admin.topics_with((SOURCES, NEWCOMERS)) == {"t"}
    done = ordeal(tmp_path, *balance)
    assert done.returncode == 0, told(done)
    until(lambda: not admin.topics_with((SOURCES, NEWCOMERS)), 10, "the throttle is lifted")


def test_an_impossible_request_is_reported_and_changes_nothing(grown, tmp_path):
    for arguments, code, message in (
        (("--drain", "9"), 64, "--drain 9: there is no such broker; the brokers are 1, 2, 3, 4"),
        (("--drain", "3", "--drain", "4", "--execute"), 64, "t-0 has 3 replicas, and 2 brokers would be left"),
        (("--topic", "tt"), 64, "there is no such topic; did you mean t?"),
        (("--throttle", "fast", "--execute"), 64, "--throttle fast: expected bytes per second"),
        (("--unregister",), 64, "--unregister needs --execute"),
        (("--bootstrap", "127.0.0.1:1"), 3, "no broker responds on port 1"),
    ):
        done = ordeal(tmp_path, "balance", "--bootstrap", grown.bootstrap, *arguments)
        assert done.returncode == code and message in done.stderr, told(done)
    assert placed.replicas(grown, "t") == ON_THREE


@pytest.mark.long
def test_a_dead_broker_is_removed_only_if_it_is_named(grown, tmp_path):
    grown.kill_node(3)
    until(lambda: 3 not in placed.admin_client(grown).layout().racks, 30, "broker 3 is fenced")
    balance = ("balance", "--bootstrap", grown.bootstrap, "--execute")
    assert "broker 3 has replicas but is not running" in ordeal(tmp_path, *balance).stderr
    done = ordeal(tmp_path, *balance, "--drain", "3", "--unregister")
    assert done.returncode == 0, told(done)
    assert sorted(placed.read(grown, "t", 4)) == VALUES


@pytest.mark.long
@pytest.mark.parametrize("grown", [{"ordeal.auto.balance.interval.ms": 100}], indirect=True)
def test_the_broker_balances_by_itself_and_empties_one_that_is_cordoned(grown):
    until(lambda: spread(grown) == EVEN, 30, "replicas and leaders are even")
    admin = placed.admin_client(grown)
    admin.layout()
    admin.change(BROKER, "2", {"cordoned.log.dirs": "*"})
    until(lambda: spread(grown)[0] == {1: 4, 3: 4, 4: 4}, 30, "broker 2 is empty")
    assert sorted(placed.read(grown, "t", 4)) == VALUES


def test_a_cordoned_broker_gets_no_replicas(grown, tmp_path):
    admin = placed.admin_client(grown)
    admin.layout()
    admin.change(BROKER, "4", {"cordoned.log.dirs": "*"})
    until(lambda: admin.is_cordoned(4), 30, "broker 4 is cordoned")
    create_topics(endpoints(grown.bootstrap)[0], {"new": 8})
    with pytest.raises(OrdealError, match="broker 4 is cordoned"):
        admin.move({("t", 0): [1, 2, 4]})
    done = ordeal(tmp_path, "balance", "--bootstrap", grown.bootstrap, "--execute")
    assert done.returncode == 0 and "broker 4 is cordoned" in done.stdout, told(done)
    assert spread(grown)[0] == {1: 12, 2: 12, 3: 12}


@pytest.mark.long
def test_reassignments_and_elections_are_split_into_requests(grown, monkeypatch):
    monkeypatch.setattr("ordeal.balance.cluster.PARTITIONS_PER_REQUEST", 3)
    admin, moves = placed.admin_client(grown), {("t", number): [4, *brokers[1:]] for number, brokers in enumerate(ON_THREE)}
    assert list(by_request(moves)) == [{"t": [0, 1, 2]}, {"t": [3]}]
    admin.move(moves)
    until(lambda: admin.layout().replicas == moves, 30, "the reassignments are complete")
    assert admin.elect(moves) == []


@pytest.mark.long
@pytest.mark.parametrize("role", ["leader", pytest.param("follower", marks=pytest.mark.long)])
def test_a_throttle_limits_the_rate_of_a_reassignment(grown, role):
    admin = placed.admin_client(grown)
    for broker in admin.layout().racks:
        admin.change(BROKER, str(broker), {f"{role}.replication.throttled.rate": "1000000"})
    admin.change(TOPIC, "t", {f"{role}.replication.throttled.replicas": "*"})
    placed.write(grown, "t", VALUES)  # 5 MB in partition 0 now
    began = time.monotonic()
    admin.move({("t", 0): [1, 2, 4]})
    until(lambda: not admin.moving(), 60, "the reassignment is complete")
    assert time.monotonic() - began > 3  # a lower bound, so a busy machine cannot fail it
