"""What a healthy cluster owes the situations, and that a slow machine makes their trial longer instead of failing it."""

import contextlib
import functools
import json
import math
import socket
import subprocess
import threading
import time

import pytest
from harness import command, environment, ordeal, told, verdict

from ordeal import Broker
from ordeal.defects.explanation import Explainer
from ordeal.errors import HARNESS, OrdealError
from ordeal.kafka import admin, survey
from ordeal.situations import catalog, episode, faults, session
from ordeal.situations.clients.logs import logs
from ordeal.situations.clients.producers import Transactional
from ordeal.situations.cluster import Cluster
from ordeal.situations.director import Director
from ordeal.situations.journal import Journal, read_events
from ordeal.situations.pursuit import Pursuit
from ordeal.situations.replication.walk import Walk
from ordeal.situations.settings import REQUIRED

SLOW_DISK = """
#include <sys/syscall.h>
#include <unistd.h>
int fdatasync(int fd) {
  if (access(SWITCH, F_OK) == 0) usleep(300000);
  return syscall(SYS_fdatasync, fd);
}
"""


def slow_disk(directory):
    """Returns a file and a library to preload, which delays each fdatasync while that file exists."""
    switch, library = directory / "slow", directory / "slow.so"
    subprocess.run(
        ["cc", "-shared", "-fPIC", f'-DSWITCH="{switch}"', "-o", library, "-x", "c", "-"], input=SLOW_DISK, text=True, check=True
    )
    return switch, library


@contextlib.contextmanager
def healthy(settings=REQUIRED):
    with Broker(1, settings=settings) as broker:
        brokers = admin.discover_brokers(admin.endpoints(broker.bootstrap))
        with contextlib.closing(Cluster(brokers, socket.create_connection, time_scale=1)) as cluster:
            cluster.faults.calm_since = time.monotonic()
            yield broker, cluster


def last_episodes(cluster, run, situation):
    """Returns how they ended."""
    run.mkdir()
    Pursuit(cluster, Journal(run, {}), 1, situation).run_after_faults()
    last = read_events(run)[-1]
    return last.get("property") or ("turned off" if last.get("option") else "undecided" if last.get("is_undecided") else last["event"])


def test_a_valid_request_must_succeed_unless_something_explains_its_error(built, tmp_path):
    with healthy() as (broker, cluster):

        def outcome(name, error, times):
            with broker.fail("EndTxn", error=error, times=times):
                return last_episodes(cluster, tmp_path / name, "retried-commit")

        assert outcome("twice", "INVALID_TXN_STATE", 2) == "reached"
        assert outcome("always", "INVALID_TXN_STATE", 3) == "refused-request"
        assert outcome("acl", "TRANSACTIONAL_ID_AUTHORIZATION_FAILED", None) == "missed"
        cluster.pace.slowdown = 2
        assert outcome("slow", "INVALID_TXN_STATE", None) == "undecided"
        cluster.given_settings = {"transaction.max.timeout.ms": "1"}
        assert outcome("setting", "INVALID_TXN_STATE", None) == "turned off"


def test_a_guaranteed_effect_must_come_if_the_brokers_have_the_plans_timers(built, tmp_path, monkeypatch):
    for name in ("STALL_S", "LONG_STALL_S"):
        monkeypatch.setattr(session, name, 0)
    with healthy({"log.retention.check.interval.ms": 3_600_000}) as (_, cluster):
        cluster.faults.calm_since, until_configured = None, episode.Episode.until_configured

        def once_calm(self, *arguments):
            """Only the wait for the effect may give up this early."""
            cluster.faults.calm_since = time.monotonic()
            return until_configured(self, *arguments)

        def anew(self, *arguments, topic=episode.Episode.topic):
            cluster.faults.calm_since = None
            return topic(self, *arguments)

        monkeypatch.setattr(episode.Episode, "until_configured", once_calm)
        monkeypatch.setattr(episode.Episode, "topic", anew)
        assert last_episodes(cluster, tmp_path / "unknown", "expired-log") == "missed"
        cluster.has_short_timers = True
        assert last_episodes(cluster, tmp_path / "configured", "expired-log") == "stalled"


def test_a_hanging_transaction_is_reported_early_only_if_a_broker_has_logged_its_cause(built, tmp_path, monkeypatch):
    monkeypatch.setattr(session, "STALL_S", math.inf)
    monkeypatch.setattr(session, "EXPLAINED_STALL_S", 0)
    (log_file := tmp_path / "nodes" / "1" / "broker.log").parent.mkdir(parents=True)
    log_file.touch()
    skipped = "Couldn't find leader endpoint for partitions Set({}-0) while trying to send transaction markers for other, these\n"
    explained = []

    def hang(one):
        (log,), is_known_defect = logs(one), one.is_known_defect
        Transactional(one).write(log)
        lines = iter(["", skipped.format("another-topic"), skipped.format(log.at.topic)])

        def after_next_line(violation):
            with log_file.open("a") as out:
                out.write(next(lines))
            explained.append(is_known_defect(violation))
            return explained[-1]

        one.is_known_defect = after_next_line
        log.read()

    monkeypatch.setitem(catalog.EPISODES, "offline-participant", hang)
    with healthy() as (_, cluster):
        Pursuit(cluster, Journal(tmp_path, {}, Explainer(tmp_path, "kafka 4.4.0")), 1, "offline-participant").run_after_faults()
    last = read_events(tmp_path)[-1]
    assert (explained, last["property"], last["defect"]) == ([False, False, True], "hanging-transaction", "KAFKA-20734")


def test_the_last_episode_does_not_wait_for_an_earlier_one_but_the_end_does(built, tmp_path, monkeypatch):
    began, may_end, topics = threading.Event(), threading.Event(), []

    def situation(one):
        topics.append(one.topic(1)[0].topic)
        if len(topics) == 2:  # it has reused the first topic
            began.set()
            may_end.wait()

    monkeypatch.setitem(catalog.EPISODES, "retried-commit", situation)
    with healthy() as (_, cluster):
        cluster.guest_prefix = "guest."
        director = Director(cluster, journal := Journal(tmp_path, {}), 1)
        director.start(["retried-commit"], faults.Injector(None, ()), [])
        director.begin_workload()
        began.wait()
        director.stop_faults()
        director.begin_last_checks(healthy=True)
        wait = functools.partial(episode.Episode(cluster, "wait", 1).until, stalled=TimeoutError())
        wait(lambda: journal.reached["retried-commit"] == 2)
        assert topics[0] == topics[1] != topics[2] and not director.has_ended()
        may_end.set()
        wait(director.has_ended)
        assert journal.reached["retried-commit"] == 3


def test_writes_that_take_longer_than_their_first_timeout_are_no_stall(built, tmp_path):
    with healthy() as (broker, cluster):
        walk = Walk(episode.Episode(cluster, "walk", 1), Journal(tmp_path, {}))
        walk.write_to_each()  # an attempt counts even if the new partitions have no leader yet
        with broker.fail("Produce", error="REQUEST_TIMED_OUT", times=3) as slow, broker.expect("Produce") as served:
            assert walk.write_to_each() == set(walk.subjects)
        assert [request["TimeoutMs"] for request in (*slow.requests, *served.requests)][:4] == [500, 1000, 2000, 4000]


def test_an_episodes_own_exception_is_a_harness_failure(built, tmp_path, monkeypatch):
    monkeypatch.setitem(catalog.EPISODES, "retried-commit", lambda _: [][0])
    with healthy() as (_, cluster):
        cluster.guest_prefix = "guest."
        director = Director(cluster, Journal(tmp_path, {}), 1)
        director.start(["retried-commit"], faults.Injector(None, ()), [])
        director.begin_workload()
        with pytest.raises(OrdealError, match="IndexError") as raised:
            episode.Episode(cluster, "wait", 1).until(director.has_ended, TimeoutError())
        assert raised.value.code == HARNESS


def test_our_broker_is_identified_as_a_users_cluster(built):
    with healthy() as (_, cluster):
        assert survey.Survey(functools.partial(admin.call, cluster.brokers[1]), 1, describes=True).software == "ordeal"


@pytest.mark.long
@pytest.mark.cpus(2)
def test_a_named_guarantee_and_an_unrelated_setting_test_no_less(tmp_path):
    options = "--mutate txn.timeout_abort_same_epoch --promise exactly-once --set log.retention.hours=72 --fail-fast"
    done = ordeal(tmp_path, "run", *options.split(), timeout_s=900)
    assert done.returncode == 1 and "torn-transaction" in done.stdout and "turned_off" not in verdict(tmp_path), told(done)


@pytest.mark.long
@pytest.mark.cpus(2)
def test_a_seed_gives_the_same_rounds(tmp_path):
    (tmp_path / "p.yaml").write_text("situations: [replication]\nworkload: {rate: 100}")
    rounds = []
    for _ in range(2):
        done = ordeal(tmp_path, "run", "--plan", str(tmp_path / "p.yaml"), "--seed", "7", timeout_s=900)
        assert done.returncode == 0, told(done)
        rounds.append([event["name"] for event in read_events(tmp_path / "latest") if event["event"] == "round"])
    assert rounds[0] == rounds[1] and sorted(rounds[0]) == sorted(catalog.ROUNDS)


@pytest.mark.long
@pytest.mark.cpus(2)
def test_a_disk_that_becomes_slow_is_no_stall(tmp_path):
    switch, library = slow_disk(tmp_path)
    (tmp_path / "p.yaml").write_text("situations: [replication]\nworkload: {rate: 100}")
    argv = command("run", "--plan", str(tmp_path / "p.yaml"), "--time", "20s")
    with subprocess.Popen(argv, env=environment(tmp_path, LD_PRELOAD=str(library)), stdout=subprocess.PIPE, text=True) as trial:
        for line in trial.stdout:
            if line.split()[:1] == ["drive"] and "failed" in line:
                switch.touch()
    assert switch.exists() and trial.returncode == 0, verdict(tmp_path)["sentence"]
    assert json.loads((tmp_path / "latest" / "trial.json").read_text())["pace"]["slowdown"] > 1


@pytest.mark.long
def test_an_application_is_not_blamed_for_a_warm_up_on_a_slow_machine(tmp_path):
    switch, library = slow_disk(tmp_path)
    switch.touch()
    done = ordeal(tmp_path, "run", "--app", "sleep 100", "--app-set", "start_timeout_s=10", "--nodes", "1", LD_PRELOAD=str(library))
    assert done.returncode == 2 and "this machine was slow" in done.stderr, told(done)
