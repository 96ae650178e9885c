"""Episodes against correct and mutated brokers, and trials with the plan `situations`."""

import contextlib
import json
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import ordeal, row, told, verdict

from ordeal import Broker
from ordeal.kafka import admin
from ordeal.situations import catalog, probes
from ordeal.situations.clients import shares
from ordeal.situations.clients.logs import batch_of, logs
from ordeal.situations.cluster import Cluster
from ordeal.situations.episode import ELECTION, Episode
from ordeal.situations.episodes import cleanup
from ordeal.situations.outcomes import Journal, NoRace, NotReached, Violation
from ordeal.situations.replication.walk import Walk
from ordeal.situations.settings import REQUIRED

NEED_FAULTS = {"compaction-without-replica", "offline-participant"}
ATTEMPTS = 5  # an episode may meet the election of another, and then knows nothing
# Independent mutations, each with a situation that shows it and the violated property.
PLANTED = {
    "repl.session_skips_epoch_check": ("fetch-in-old-epoch", "unfenced-fetch"),
    "idem.window_1": ("retried-batches", "duplicate"),
    "idem.any_first_seq": ("overtaken-first-batch", "nonmonotonic-send"),
    "idem.compact_drops_last_seq": ("retry-after-compaction", "duplicate"),
    "idem.no_wrap": ("sequence-wraps", "duplicate"),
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


@contextlib.contextmanager
def calm_cluster(mutations=()):
    with Broker(3, settings=REQUIRED | {"offsets.topic.num.partitions": 50, "ordeal.mutations": ",".join(mutations)}) as broker:
        brokers = admin.discover_brokers(admin.endpoints(broker.bootstrap))
        with contextlib.closing(Cluster(brokers, socket.create_connection, time_scale=2)) as cluster:
            cluster.calm_since = time.monotonic()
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
    situations = sorted(catalog.EPISODES.keys() - NEED_FAULTS)
    assert outcomes(situations) == dict.fromkeys(situations, "reached")


@pytest.mark.parametrize("planted", [PLANTED, MORE_PLANTED], ids=["first", "second"])
def test_episodes_name_the_planted_violations(built, planted):
    expected = dict(planted.values())
    assert outcomes(list(expected), planted) == expected


def test_every_probe_completes_on_a_correct_cluster_and_followers_report_their_log_ends(built, tmp_path):
    with calm_cluster() as cluster:
        assert not probes.obstacle(cluster, REQUIRED) and "group.max.size" in probes.obstacle(cluster, ["group.max.size"])
        with subprocess.Popen(probes.command(cluster, probes.SITUATIONS, REQUIRED, True, 1), stdout=subprocess.PIPE) as process:
            rows = [json.loads(process.stdout.readline()) for _ in range(60)]
            process.terminate()
            rows += map(json.loads, process.stdout)
        assert [row for row in rows if row["event"] != "burst"] == [{"event": "done"}]
        assert {probes.PREFIX + row["probe"] for row in rows[:-1]} == set(probes.SITUATIONS)
        assert Walk(Episode(cluster, "walk", 1), Journal(tmp_path, {}, ())).followers_report_log_ends()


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
    found = [one for one in verdict(tmp_path)["violations"] if one["property"] == "wrong-response"]
    assert done.returncode == 1 and found and "a retry of the batch" in found[0]["steps"][-1], told(done)


def test_a_wrong_table_on_every_replica_is_not_the_known_divergence(built):
    with calm_cluster() as cluster, contextlib.closing(Episode(cluster, "table", 1)) as episode:
        (log,) = logs(episode)
        log.produce(batch_of({"key": "value"})).ok()
        assert [[record.value for record in records] for records in log.read_replicas()] == [["value"]] * 2
        with pytest.raises(Violation) as raised:
            cleanup.expect_table(log, {}, was_absent=lambda: True)
    assert (raised.value.property, raised.value.defect) == ("wrong-table", "")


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
    assert "has the offset 5 instead of 9" in found["sentence"] and "of 15 situations" in done.stdout
    assert "stage offset 5" in (tmp_path / "latest" / "report.html").read_text()
    assert "committed-offset-regression" in (tmp_path / "latest" / "summary.md").read_text()
    assert ordeal(tmp_path, "check", "latest").returncode == 1 and verdict(tmp_path)["violations"] == found["violations"]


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
