"""Episodes against correct and mutated brokers, and trials with the plan `situations`."""

import contextlib
import functools
import json
import shlex
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import ordeal, row, told, verdict

from ordeal import Broker
from ordeal.kafka import admin, survey
from ordeal.situations import catalog, guest, probes, session
from ordeal.situations.clients import shares
from ordeal.situations.clients.logs import batch_of, logs
from ordeal.situations.clients.producers import Transactional
from ordeal.situations.cluster import Cluster
from ordeal.situations.episode import ELECTION, Episode
from ordeal.situations.episodes.tables import Table
from ordeal.situations.journal import Journal
from ordeal.situations.outcomes import NoRace, NotReached, Violation
from ordeal.situations.replication.comparison import Comparison
from ordeal.situations.replication.inspection import Inspection
from ordeal.situations.replication.walk import Walk
from ordeal.situations.settings import REQUIRED, changing_responses
from ordeal.situations.zookeeper import ZooKeeper

NEED_FAULTS = {
    "compaction-without-replica",
    "offline-participant",
    "retry-after-outage",
    "end-of-epoch-after-outage",
    "deletion-meets-failover",
}
AS_BROKER = {"late-share-state"}  # only a trial's brokers have a common replication port
ATTEMPTS = 5  # an episode may meet the election of another, and then knows nothing
# Independent mutations, each with a situation that shows it and the violated property.
PLANTED = {
    "repl.session_skips_epoch_check": ("fetch-in-old-epoch", "unfenced-fetch"),
    "idem.window_1": ("retried-batches", "duplicate"),
    "idem.any_first_seq": ("overtaken-first-batch", "nonmonotonic-send"),
    "idem.compact_drops_last_seq": ("retry-after-compaction", "duplicate"),
    "idem.no_wrap": ("sequence-wraps", "duplicate"),
    "txn.keep_coordinator_after_demotion": ("marker-of-deposed-coordinator", "fused-transactions"),
    "disk.skip_crc": ("rejected-batch", "corrupt-value"),
    "txn.no_epoch_bump_on_end": ("late-end-of-transaction", "fused-transactions"),
    "grp.order_by_marker": ("commit-overtakes-transaction", "committed-offset-regression"),
    "grp.accept_old_generation_commit": ("old-generation-commit", "fenced-commit"),
    "cgrp.classic_instance_unreleased": ("static-member-returns", "stalled"),
}
MORE_PLANTED = {
    "idem.accept_gap": ("overtaken-batch", "broken-sequence"),
    "compact.drop_marker_early": ("compacted-transactions", "hanging-transaction"),
    "txn.marker_epoch_ge": ("late-marker", "fused-transactions"),
    "grp.ignore_pending_txn_offsets": ("fetch-before-marker", "committed-offset-regression"),
    "grp.expire_while_rebalancing": ("expiry-during-rebalance", "committed-offset-regression"),
    "grp.txn_commit_unfenced": ("fenced-member-in-transaction", "fenced-commit"),
}


def cluster_of(broker):
    brokers = admin.discover_brokers(admin.endpoints(broker.bootstrap))
    return contextlib.closing(Cluster(brokers, socket.create_connection, time_scale=2))


@contextlib.contextmanager
def calm_cluster(mutations=(), settings=REQUIRED):
    settings = settings | {"offsets.topic.num.partitions": 50, "ordeal.mutations": ",".join(mutations)}
    with Broker(3, settings=settings) as broker, cluster_of(broker) as cluster:
        cluster.faults.calm_since, cluster.has_short_timers = time.monotonic(), True
        yield cluster


def outcomes(situations, mutations=()):
    """Runs each situation on a cluster without faults. Returns `reached`, the violated property, or why it was not reached."""
    with calm_cluster(mutations) as cluster, ThreadPoolExecutor(8) as pool:
        return dict(zip(situations, pool.map(lambda name: outcome_of(cluster, name), situations)))


def outcome_of(cluster, situation):
    for attempt in range(ATTEMPTS):
        with contextlib.closing(Episode(cluster, f"{situation}.{attempt}", 1, ELECTION, 1 + len(situation) % 2)) as episode:
            try:
                catalog.EPISODES[situation](episode)
                return "reached"
            except Violation as violation:
                print(violation, *episode.steps, sep="\n")
                return violation.property
            except NoRace:  # all of its checks have run
                return "reached"
            except NotReached as error:
                reason = str(error)
    return reason


def test_a_correct_cluster_passes_every_episode(built):
    situations = sorted(catalog.EPISODES.keys() - NEED_FAULTS - AS_BROKER)
    assert outcomes(situations) == dict.fromkeys(situations, "reached")


@pytest.mark.parametrize("planted", [PLANTED, MORE_PLANTED], ids=["first", "second"])
def test_episodes_name_the_planted_violations(built, planted):
    expected = dict(planted.values())
    assert outcomes(list(expected), planted) == expected


def test_records_are_deleted_only_when_a_replica_that_was_behind_has_them(built):
    with Broker(3) as broker, ThreadPoolExecutor(1) as pool, cluster_of(broker) as cluster:
        (log,) = logs(Episode(cluster, "behind", 1), settings={})
        follower = 1 + broker.leader(log.at.topic) % 3
        with broker.isolate(follower), cluster.failing(follower):
            waiting = pool.submit(log.await_replicas, log.fill())
            broker.expect("Fetch").wait(10, 120)
            assert not waiting.done()
        waiting.result(120)


def probe_output(cluster, situations, settings, lines=60):
    with subprocess.Popen(probes.command(cluster, situations, settings, True, 1), stdout=subprocess.PIPE) as process:
        rows = [json.loads(process.stdout.readline()) for _ in range(lines)]
        process.terminate()
        return [*rows, *map(json.loads, process.stdout)]


def test_probes_keep_to_their_prefix_on_a_users_cluster_and_accept_its_limits(built):
    with calm_cluster(settings={"group.min.session.timeout.ms": 20_000}) as cluster:
        Episode(cluster, "probe-log", 1).create_topic([[1]], {})
        cluster.guest_prefix, names = "ordeal-1.", guest.select(["probes"])
        reported = survey.broker_settings(functools.partial(admin.call, cluster.brokers[1]), 1)
        given = cluster.given_settings = probes.relevant_settings(reported)
        assert not any(probes.obstacle(cluster, name) for name in names) and not changing_responses(given)
        assert changing_responses(probes.relevant_settings({"unclean.leader.election.enable": "true"}), "probe-log")
        rows = probe_output(cluster, names, given)
        missed, _ = (row for row in rows if row["event"] != "burst")
        assert missed["probe"] == "classic-group" and "INVALID_SESSION_TIMEOUT" in missed["why"]
        assert {probes.PREFIX + row["probe"] for row in rows[:-1]} == set(names)

        def listed(api, request, field, key):
            return {row[key] for node in cluster.nodes for row in cluster.call(node, api, request)[field] if not row[key].startswith("__")}

        used = listed("ListGroups", {}, "Groups", "GroupId") | listed("ListTransactions", {}, "TransactionStates", "TransactionalId")
        assert used and all(name.startswith("ordeal-1.") for name in used)
        assert not any("topics" in text for text in guest.clean_up(cluster))
        Episode(cluster, "wait", 1).until(lambda: listed("Metadata", {"Topics": None}, "Topics", "Name") == {"probe-log"}, TimeoutError())
        unknown = probe_output(cluster, ["probe-log"], {"group.share.delivery.count.limit": "-5"}, lines=1)
        assert "group.share.delivery.count.limit" in unknown[0]["why"]


def test_every_probe_completes_on_a_correct_cluster(built):
    with calm_cluster() as cluster:
        assert not any(probes.obstacle(cluster, name) for name in probes.SITUATIONS)
        rows = probe_output(cluster, probes.SITUATIONS, REQUIRED)
        assert [row for row in rows if row["event"] != "burst"] == [{"event": "done"}]
        assert {probes.PREFIX + row["probe"] for row in rows[:-1]} == set(probes.SITUATIONS)


def test_a_probe_that_makes_no_progress_reports_it(built, monkeypatch):
    monkeypatch.setattr(probes, "STALL_S", 1)
    with calm_cluster() as cluster, socket.create_server(("127.0.0.1", 0)) as silent:
        cluster.brokers = cluster.brokers | {1: silent.getsockname()}
        argv = probes.command(cluster, ["probe-log"], REQUIRED, True, 1)
        with subprocess.Popen(argv, stdout=subprocess.PIPE) as process, silent.accept()[0]:
            process.terminate()
            rows = [row for row in map(json.loads, process.stdout) if row["event"] == "violation"]
    assert [row["invariant"] for row in rows] == ["NoProgress"]


@pytest.mark.cpus(0.2)
@pytest.mark.parametrize(("delay_s", "violations"), [(1.5, []), pytest.param(7, ["NoProgress"], marks=pytest.mark.ci)])
@pytest.mark.parametrize(
    ("probe", "api", "reason"),
    [("probe-log", "ListOffsets", "completed nothing"), ("probe-share-partition", "AlterShareGroupOffsets", "times in")],
    ids=["request-of-the-view", "request-of-a-model"],
)
def test_a_probe_distinguishes_a_slow_response_from_a_stall(built, probe, api, reason, delay_s, violations):
    with Broker(3) as broker, cluster_of(broker) as cluster:
        argv = probes.command(cluster, [probe], {}, True, 1)
        with broker.delay(api, delay_s, times=None) as fault, subprocess.Popen(argv, stdout=subprocess.PIPE) as process:
            fault.wait(1, 120)
            process.terminate()
            rows = [row for row in map(json.loads, process.stdout) if row["event"] == "violation"]
    assert [row["invariant"] for row in rows] == violations and all(reason in row["text"] for row in rows), rows


@pytest.mark.parametrize("recovers", [True, False])
def test_a_replica_that_withholds_its_last_batch_is_read_after_one_more_write(built, tmp_path, monkeypatch, recovers):
    with calm_cluster() as cluster:
        journal, writes = Journal(tmp_path, {}), []
        walk = Walk(Episode(cluster, "walk", 1), journal)
        fetch, write_to_each = walk.fetch, walk.write_to_each

        def lagging_fetch(node, *arguments):
            found = fetch(node, *arguments)
            if node != 1 or (recovers and len(writes) > 1):
                return found
            return {one: [batch for batch in batches if batch[1] < one.model.end] for one, batches in found.items()}

        def counted_write():
            writes.append(write_to_each())
            if len(writes) > 1 and not recovers:
                monkeypatch.setattr(session, "STALL_S", 1)
            return writes[-1]

        monkeypatch.setattr(walk, "fetch", lagging_fetch)
        monkeypatch.setattr(walk, "write_to_each", counted_write)
        with contextlib.nullcontext() if recovers else pytest.raises(NotReached, match="could not be read to its end"):
            Comparison(walk).run()
        assert len(writes) == 2 and not journal.alarm


def test_followers_report_their_log_ends_and_a_vanished_topic_is_a_violation(built, tmp_path):
    with calm_cluster() as cluster:
        episode, journal = Episode(cluster, "walk", 1), Journal(tmp_path, {})
        walk = Walk(episode, journal)
        loops = [walk.elect, *Inspection(walk).loops(), *(functools.partial(walk.read, node) for node in cluster.nodes)]
        Comparison(walk).run()

        def inspect(until):
            episode.until(lambda: [loop() for loop in loops] and until(), TimeoutError())

        inspect(lambda: True)
        episode.failover(walk.subjects[0].model.at)
        inspect(lambda: journal.reached["isr-inspected"])
        assert not journal.alarm and not journal.reached["fetches-inspected"]
        episode.call(None, "DeleteTopics", {"TopicNames": ["walk"], "TimeoutMs": 10_000}, "delete it").ok()
        inspect(lambda: journal.alarm)
        assert journal.alarm.startswith("forgotten-topic")


def test_a_suspected_isr_that_could_never_be_read_does_not_count_as_checked(built, tmp_path, monkeypatch):
    with calm_cluster() as cluster, socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        walk = Walk(Episode(cluster, "walk", 1), journal := Journal(tmp_path, {}))
        cluster.zookeeper = ZooKeeper([closed.getsockname()], socket.create_connection)
        monkeypatch.setattr(walk, "read_fetches", lambda: True)
        monkeypatch.setattr(walk.subjects[0].wire, "incomplete", lambda *_: Violation("incomplete-isr", "a follower lacks a record"))
        Inspection(walk).inspect_fetches()
        walk.record_coverage()
        assert not journal.alarm and not journal.reached["fetches-inspected"]


def test_situations_find_a_bug_in_an_external_cluster_and_change_only_their_own_topics(built, tmp_path):
    with calm_cluster(["idem.accept_gap"]) as cluster:
        episode = Episode(cluster, "of-the-user", 1)
        Transactional(episode).write(*logs(episode))
        before = {name: cluster.partitions(name) for name in (episode.name, "__transaction_state")}
        options = "--target external --plan situations --workload log --rate 100 --time 150s --fail-fast --bootstrap"
        done = ordeal(tmp_path, "run", *options.split(), admin.address_text(cluster.brokers[1]))
        assert done.returncode == 1 and row(verdict(tmp_path), "broken-sequence")["status"] == "violated", told(done)
        assert {one["name"] for one in verdict(tmp_path)["situations"]} == set(guest.SITUATIONS)
        for name, partitions in before.items():
            assert [roles.replicas for roles in cluster.partitions(name).values()] == [roles.replicas for roles in partitions.values()]
        assert not [topic for topic in cluster.call(1, "Metadata", {"Topics": None})["Topics"] if "." in topic["Name"]]


@pytest.mark.ci
def test_a_probe_fails_a_trial_with_its_requests(tmp_path):
    (tmp_path / "p.yaml").write_text("situations: [probe-log]\nworkload: {rate: 100}")
    done = ordeal(
        tmp_path,
        "run",
        "--plan",
        str(tmp_path / "p.yaml"),
        "--mutate",
        "idem.window_1",
        "--no-idempotence",
        "--fail-fast",
        "--time",
        "150s",
    )
    found = [one for one in verdict(tmp_path)["violations"] if one["property"] == "wrong-deduplication"]
    assert done.returncode == 1 and found and "a retry of the batch" in found[0]["steps"][-1], told(done)


def test_a_wrong_table_on_every_replica_is_not_the_known_divergence(built):
    with calm_cluster() as cluster, contextlib.closing(Episode(cluster, "table", 1)) as episode:
        (log,) = logs(episode)
        log.produce(batch_of({"key": "value"})).ok()
        assert [[record.value for record in records] for records in log.read_replicas()] == [["value"]] * 2
        with pytest.raises(Violation) as raised:
            Table(episode, log).expect(was_absent=lambda: True)
    assert (raised.value.property, raised.value.circumstance) == ("changed-record", "")


def test_older_records_that_are_delivered_one_at_a_time_do_not_pass_over_a_record(built, monkeypatch):
    with calm_cluster() as cluster, contextlib.closing(Episode(cluster, "shares", 1)) as episode:
        group, fetch = shares.ShareGroup(episode), shares.ShareConsumer.fetch
        for _ in range(2 * shares.PASSED_OVER_MAX):
            group.log.fill()  # as the earlier attempts of a retried write
        group.write()
        monkeypatch.setattr(shares, "LOCK_S", -cluster.time_scale)  # no lock has to expire first
        monkeypatch.setattr(shares.ShareConsumer, "fetch", lambda self, limit: fetch(self, 1))
        owed = set(group.unsettled)
        group.drain()
    assert owed.isdisjoint(group.unsettled)


def test_a_violation_fails_the_trial_and_the_stored_run(tmp_path):
    (tmp_path / "p.yaml").write_text("situations: [commit-overtakes-transaction]\nworkload: {rate: 100}")
    done = ordeal(tmp_path, "run", "--plan", str(tmp_path / "p.yaml"), "--mutate", "grp.order_by_marker", "--fail-fast", "--time", "150s")
    found = verdict(tmp_path)
    assert done.returncode == 1 and row(found, "committed-offset-regression")["status"] == "violated", told(done)
    assert "has the offset 5 instead of 9" in found["sentence"] and "of 18 situations" in done.stdout
    assert [one["reached"] for one in found["situations"] if one["name"] == "fetches-inspected"] == [1]
    assert "stage offset 5" in (tmp_path / "latest" / "report.html").read_text()
    assert "committed-offset-regression" in (tmp_path / "latest" / "summary.md").read_text()
    assert ordeal(tmp_path, "check", "latest").returncode == 1 and verdict(tmp_path)["violations"] == found["violations"]
    ((_, *words),) = (shlex.split(step["command"]) for step in found["next"])
    assert shlex.join(words) in done.stdout and ordeal(tmp_path, *words).returncode == 1
    assert [one["name"] for one in verdict(tmp_path)["findings"]] == [one["name"] for one in found["findings"]]


@pytest.mark.long
@pytest.mark.cpus(2)
@pytest.mark.parametrize(
    ("mutation", "situation"), [("share.read_keeps_epoch", "late-share-state"), ("repl.truncate_to_hw", "fetches-inspected")]
)
def test_a_situation_that_needs_a_trial_finds_a_mutation(tmp_path, mutation, situation):
    (tmp_path / "p.yaml").write_text(f"situations: [{situation}]\nworkload: {{rate: 100}}")
    done = ordeal(tmp_path, "run", "--plan", str(tmp_path / "p.yaml"), "--mutate", mutation, "--fail-fast", "--time", "150s")
    assert done.returncode == 1 and any(one["violations"] for one in verdict(tmp_path)["situations"]), told(done)


@pytest.mark.long
@pytest.mark.cpus(2)
@pytest.mark.parametrize(
    "options",
    [
        "--time 60s",
        "--durability page-cache --nodes 5",
        "--security sasl_ssl --group-protocol consumer",
        "--plan situations --nodes 1 --time 20s",
    ],
)
def test_a_correct_cluster_passes_the_trial(tmp_path, options):
    done = ordeal(tmp_path, "run", *options.split())
    assert done.returncode == 0 and "plan situations" in done.stdout, told(done)
    assert {"replicas-compared", "retried-batches"} <= {one["name"] for one in verdict(tmp_path)["situations"] if one["reached"]}
