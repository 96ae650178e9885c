"""Episodes against correct and mutated brokers, and trials with the plan `situations`."""

import contextlib
import socket
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness import ordeal, row, told, verdict

from ordeal import Broker
from ordeal.kafka import admin
from ordeal.situations import catalog
from ordeal.situations.cluster import Cluster
from ordeal.situations.episode import ELECTION, Episode
from ordeal.situations.outcomes import NotReached, Violation

NEED_FAULTS = {"compaction-without-replica", "offline-participant", "coordinator-fails-before-markers"}
ATTEMPTS = 5  # an episode may meet the election of another, and then knows nothing
# Independent mutations, each with a situation that shows it and the violated property.
PLANTED = {
    "repl.session_skips_epoch_check": ("fetch-in-old-epoch", "unfenced-fetch"),
    "idem.window_1": ("retried-batches", "duplicate"),
    "idem.any_first_seq": ("overtaken-first-batch", "nonmonotonic-send"),
    "idem.compact_drops_last_seq": ("retry-after-compaction", "duplicate"),
    "disk.skip_crc": ("rejected-batch", "corrupt-value"),
    "txn.no_epoch_bump_on_end": ("late-end-of-transaction", "fused-transactions"),
    "grp.order_by_marker": ("commit-overtakes-transaction", "committed-offset-regression"),
    "grp.accept_old_generation_commit": ("old-generation-commit", "fenced-commit"),
    "cgrp.classic_instance_unreleased": ("static-member-returns", "stalled"),
}


def outcomes(situations, mutations=()):
    """Runs each situation on a cluster without faults. Returns `reached`, the violated property, or why it was not reached."""
    settings = catalog.BROKER_SETTINGS | {"offsets.topic.num.partitions": 50, "ordeal.mutations": ",".join(mutations)}
    with Broker(3, settings=settings) as broker:
        brokers = admin.discover_brokers(admin.endpoints(broker.bootstrap))
        with contextlib.closing(Cluster(brokers, socket.create_connection, time_scale=2)) as cluster, ThreadPoolExecutor(8) as pool:
            cluster.calm_since = time.monotonic()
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
            except NotReached as error:
                reason = str(error)
    return reason


def test_a_correct_cluster_passes_every_episode(built):
    situations = sorted(catalog.EPISODES.keys() - NEED_FAULTS)
    assert outcomes(situations) == dict.fromkeys(situations, "reached")


def test_episodes_name_the_planted_violations(built):
    expected = dict(PLANTED.values())
    assert outcomes(list(expected), PLANTED) == expected


def test_a_violation_fails_the_trial_and_the_stored_run(tmp_path):
    (tmp_path / "p.yaml").write_text("situations: [commit-overtakes-transaction]\nworkload: {rate: 100}")
    done = ordeal(tmp_path, "run", "--plan", str(tmp_path / "p.yaml"), "--mutate", "grp.order_by_marker", "--fail-fast", "--time", "150s")
    found = verdict(tmp_path)
    assert done.returncode == 1 and row(found, "committed-offset-regression")["status"] == "violated", told(done)
    assert "has the offset 5 instead of 9" in found["sentence"] and "of 14 situations" in done.stdout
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
