"""The generated search, the choices of episodes and the causes of violations, on correct and mutated brokers."""

import contextlib
import functools
import math
import os
import random
import signal
import socket
import subprocess
import time

import pytest
from harness import command, environment, ordeal, told, until, verdict

from ordeal import Broker
from ordeal.kafka import admin
from ordeal.situations import causes, choices
from ordeal.situations.clients.logs import batch_of, logs
from ordeal.situations.cluster import Cluster
from ordeal.situations.disturbances import ELECTION, REBUILD, RESTART
from ordeal.situations.episode import QUIET, Episode
from ordeal.situations.journal import Journal, read_events
from ordeal.situations.outcomes import NotReached, Violation
from ordeal.situations.pursuit import Pursuit, offered_on
from ordeal.situations.search import search
from ordeal.situations.search.cases import START, STOP, SUBJECTS, Case, Step
from ordeal.situations.search.examination import Examination
from ordeal.situations.search.generation import Generation
from ordeal.situations.search.lockstep import Lockstep
from ordeal.situations.search.operations import groups
from ordeal.situations.search.operations import logs as logs_operations
from ordeal.situations.search.operations.base import COMPACTION
from ordeal.situations.search.operations.transactions import TransactionClients
from ordeal.situations.search.player import Ambiguous, Failure, Player, Players
from ordeal.situations.search.restarts import Restart
from ordeal.situations.settings import REQUIRED
from ordeal.tail import Tail


@pytest.fixture(autouse=True)
def without_deadlines(monkeypatch):
    """In a trial, they follow the pace of the machine."""
    monkeypatch.setattr(search, "GENERATION_MAX_S", math.inf)
    for name in ("CONFIRMATION_S", "REDUCTION_S"):
        monkeypatch.setattr(f"ordeal.situations.search.examination.{name}", math.inf)


@contextlib.contextmanager
def restartable_cluster(mutation="", nodes=3):
    """Yields the cluster, and a function that keeps some of its brokers down."""
    with Broker(nodes, settings=REQUIRED | {"offsets.topic.num.partitions": 50, "ordeal.mutations": mutation}) as broker:
        brokers = admin.discover_brokers(admin.endpoints(broker.bootstrap))
        with contextlib.closing(Cluster(brokers, socket.create_connection, time_scale=2)) as cluster:

            @contextlib.contextmanager
            def stopped(fault, victims):
                with cluster.failing(*victims), contextlib.ExitStack() as down:
                    for node in victims:
                        down.enter_context((broker.isolate if fault == Restart.ISOLATION.fault else broker.kill)(node))
                    yield

            yield cluster, stopped


def events_of_generation(directory, subjects, mutation="", nodes=3):
    with restartable_cluster(mutation, nodes) as (cluster, stopped):
        search.Search(cluster, Journal(directory, {}), 1, subjects, is_alone=False).run_generation(stopped)
    return read_events(directory)


def case_of(subject, verbs, shape=None, restart=Restart.KILL):
    steps = tuple(Step(verb, seed) for seed, verb in enumerate(verbs))
    return Case(subject, steps, shape or {}, restart, 2, 1, int(time.time() * 1000) - logs_operations.RECORD_AGE_MS)


def examined(cluster, stopped, case):
    generation = Generation(Players(cluster), stopped, victim=1)
    generation.allow(120)
    (failure,) = generation.compare([case])
    assert isinstance(failure, Failure), failure
    return Examination(generation, failure)


def test_a_correct_cluster_passes_every_operation(built):
    cases = [case_of(subject, [*clients.OPERATIONS] * 2) for subject, (clients, _) in SUBJECTS.items()]
    with restartable_cluster() as (cluster, stopped):
        (generation := Generation(Players(cluster), stopped, victim=1)).allow(600)
        while cases:
            assert not generation.is_over()
            outcomes = generation.compare(cases)
            assert [outcome.finding for outcome in outcomes if isinstance(outcome, Failure)] == []
            cases = [case for case, not_reached in zip(cases, outcomes) if not_reached]


def test_a_correct_cluster_passes_consecutive_writes_to_deleted_topics(built):
    case = case_of("generated-transactions", ["write_in_transaction", *["write_to_deleted_topic"] * 6])
    with restartable_cluster() as (cluster, stopped):
        (generation := Generation(Players(cluster), stopped, victim=1)).allow(600)
        assert generation.plain(case).play_plainly() is None


@pytest.mark.long
def test_a_correct_cluster_passes_cases_of_every_subject(built, tmp_path):
    events = events_of_generation(tmp_path, SUBJECTS, nodes=4)
    assert [event for event in events if event["event"] == "violation" or event.get("is_undecided")] == []
    assert {event["situation"] for event in events if event["event"] == "reached"} == SUBJECTS.keys()


@pytest.mark.parametrize(
    ("reasons", "expected"),
    [([Ambiguous], ["missed", "reached"]), ([NotReached], ["missed"]), ([Ambiguous] * search.ATTEMPTS, ["missed"] * search.ATTEMPTS)],
)
def test_a_subject_gets_another_case_if_its_only_one_was_ambiguous(built, tmp_path, monkeypatch, reasons, expected):
    waiting = list(reasons)

    def play_disturbed(*_):
        if waiting:
            raise waiting.pop()("it was not compared")

    monkeypatch.setattr(search, "CASES", 1)
    monkeypatch.setattr(Player, "play_disturbed", play_disturbed)
    events = events_of_generation(tmp_path, ["generated-fetch-session"])
    assert [event["event"] for event in events if event["event"] in ("missed", "reached")] == expected


def test_a_bug_that_needs_no_disturbance_breaks_a_prediction(built):
    verbs = ["write_plain", "write", "read", ELECTION, *["write", "look_up_ends"] * 8, "skip_sequence", "read"]
    with restartable_cluster("idem.accept_gap") as (cluster, stopped):
        examination = examined(cluster, stopped, case_of("generated-log", verbs, {choices.CODEC: "lz4"}))
        assert examination.confirm()
        examination.reduce()
    failure = examination.failure
    assert failure.finding.property == "broken-sequence" and failure.case.phrases() == ["with these operations: write, skip sequence"]


def test_an_isolated_leader_forgets_its_uncommitted_writes_even_if_its_successor_has_deleted_their_offsets(built, monkeypatch):
    """The commit marker is deleted too, so the former leader must not keep the transaction open."""
    monkeypatch.setattr(TransactionClients, "PARTITIONS", 1)
    monkeypatch.setattr(TransactionClients, "consume", lambda self, _: setattr(self.logs[0], "consumed", len(self.logs[0].offsets)))
    monkeypatch.setattr(logs_operations, "BATCH_SIZES", [{1: 1}])
    verbs = ["write_in_transaction", STOP, "end", "consume", logs_operations.DELETION, START, "write_plain", "look_up_ends", "read"]
    case = case_of("generated-transactions", verbs, restart=Restart.ISOLATION)
    with restartable_cluster() as (cluster, stopped):
        (generation := Generation(players := Players(cluster), stopped, victim=1)).allow(600)
        plain = generation.plain(case)
        assert plain.play_plainly() is None
        outcome, lines = None, []
        while outcome or not any("accepted by n1" in line and "Value=uncommitted" in line for line in lines):  # it may be too late
            assert not generation.is_over()
            disturbed = players.disturbed(plain, generation.is_over)
            (outcome,) = generation.play({disturbed: functools.partial(disturbed.play_disturbed, victim=1)}).values()
            assert not isinstance(outcome, Failure), outcome.finding
            lines = list(map(str, disturbed.run.lines))


@pytest.mark.ci
def test_a_failure_is_reduced_to_the_steps_and_choices_that_it_needs(built):
    verbs = [
        "write_plain",
        "read",
        ELECTION,
        "write_plain",
        "write",
        "look_up_epoch",
        *["write_plain"] * 6,
        COMPACTION,
        "read",
        REBUILD,
        "retry",
    ]
    with restartable_cluster("idem.compact_drops_last_seq") as (cluster, stopped):
        examination = examined(cluster, stopped, case_of("generated-table", verbs, {choices.CODEC: "lz4"}))
        assert examination.confirm()
        examination.reduce()
    failure = examination.failure
    assert failure.finding.property == "duplicate" and failure.case.phrases()[:-1] == ["after a compaction, then a rebuilt replica"]
    assert {step.verb for step in failure.case.steps} == {"write", "write_plain", COMPACTION, REBUILD, "retry"}
    assert "(Produce v11: " in failure.finding.steps[-1] and "BaseSequence=0" in failure.finding.steps[-1]


@pytest.mark.long
def test_a_difference_that_time_alone_causes_is_no_violation(built, monkeypatch):
    """The offset expires while the disturbed run waits for a restart."""

    def commit_briefly(self, _):
        self.group.call("OffsetCommit", "commit", self.group.commit_fields(5) | {"RetentionTimeMs": 3000}, version=4).ok()

    monkeypatch.setattr(groups.ClassicGroupClients, "commit", commit_briefly)
    with restartable_cluster() as (cluster, _):

        @contextlib.contextmanager
        def slowly(*_):
            time.sleep(4.5)
            yield

        assert not examined(cluster, slowly, case_of("generated-classic-group", ["commit", RESTART, "fetch_offsets"])).confirm()


def test_a_difference_from_the_reference_is_recorded_with_its_shortest_case(built, tmp_path):
    """This bug needs no disturbance, so both runs on the tested cluster have it."""
    verbs = ["write_plain", "write", "read", ELECTION, "skip_sequence"]
    with restartable_cluster("idem.accept_gap") as (cluster, stopped):

        def generation_of(players):
            (generation := Generation(players, stopped, victim=1)).allow(120)
            return generation

        cases = [case_of("generated-log", verbs), case_of("generated-log", verbs[:-1])]
        Lockstep(Players(cluster), Journal(tmp_path, {})).compare(cases, generation_of)
    _, compared, difference = read_events(tmp_path)
    assert compared["cases"] == 2 and "ErrorCode is NONE instead of OUT_OF_ORDER_SEQUENCE_NUMBER" in difference["text"]
    assert sum("(Produce v" in step for step in difference["steps"]) == 2


@pytest.mark.long
def test_a_trial_names_the_cause_of_a_lost_state(tmp_path):
    (tmp_path / "p.yaml").write_text("situations: [generated-classic-group]\nrounds: [idle]\nworkload: {name: log, rate: 20}")
    done = ordeal(
        tmp_path, "run", "--plan", str(tmp_path / "p.yaml"), "--mutate", "grp.static_swap_unpersisted", "--fail-fast", "--time", "150s"
    )
    found = verdict(tmp_path)
    (violation,) = found["violations"]
    assert done.returncode == 1 and violation["needs"] and f", only {violation['needs'][0]}" in found["sentence"], told(done)
    assert "GroupInstanceId=instance-" in done.stdout and "pairs of choices" in done.stdout
    assert ordeal(tmp_path, "check", "latest").returncode == 1 and verdict(tmp_path)["violations"] == [violation]


@pytest.mark.long
def test_a_crash_that_keeps_the_workload_from_starting_fails_the_trial(tmp_path):
    run = tmp_path / "run"
    with subprocess.Popen(command("run", "--out", str(run)), env=environment(tmp_path), stderr=subprocess.PIPE, text=True) as trial:
        until(lambda: any(event["event"] == "offered" for event in read_events(run)), 120, "the search has begun")
        for event in Tail(run / "faults.jsonl").read():
            if event["event"] == "node.serving":
                os.kill(event["pid"], signal.SIGKILL)
        error = trial.communicate(timeout=600)[1]
    assert trial.returncode == 1 and "exited unexpectedly" in error, error


def test_a_correct_cluster_passes_episodes_with_random_choices(built, tmp_path):
    with restartable_cluster() as (cluster, _):
        cluster.faults.calm_since, journal = time.monotonic(), Journal(tmp_path, {})
        cluster.faults.over.set()
        pursuit, offered = Pursuit(cluster, journal, 1, "retried-batches"), offered_on(cluster)
        combinations = choices.covering(offered, random.Random(1))
        for request, chosen in zip([2, 4, 6] * 6, combinations):
            assert pursuit._is_served(causes.Form(QUIET, 1, chosen, request))
    assert journal.reached["retried-batches"] == 18


def test_followers_are_read_whatever_request_versions_were_chosen(built):
    with restartable_cluster() as (cluster, _):
        cluster.faults.calm_since = time.monotonic()
        (log,) = logs(Episode(cluster, "followers", 1, shape={choices.VERSIONS: "oldest"}))
        log.produce(batch_of({"key": "value"})).ok()
        for node in cluster.nodes:
            assert {record.key for record in log.read(node=node)} == {"key"}


def test_the_cause_of_an_episodes_violation_is_the_choices_without_which_it_passes(built):
    def fails_with_gzip(episode):
        (log,) = logs(episode)
        log.produce(batch_of({"key": "value"})).ok()
        if log.fetch(log.end - 1)["Records"][0]["Attributes"] == 1:
            raise Violation("corrupt-value", "the batch is compressed")

    form = causes.Form(QUIET, 1, {choices.CODEC: "gzip", choices.HEADERS: "large", choices.VERSIONS: "newest"})
    with restartable_cluster() as (cluster, _):
        names = map("cause.{}".format, range(100))
        needs = causes.needs_of("corrupt-value", form, lambda one: Episode(cluster, next(names), 1, shape=one.choices), fails_with_gzip, 60)
    assert needs == ["with gzip compression"]
