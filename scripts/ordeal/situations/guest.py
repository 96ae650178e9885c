"""Situations on a cluster that the trial does not control, where other clients may be at work."""

from collections.abc import Iterable

from ordeal.kafka.error_codes import Error, first_error
from ordeal.situations import catalog
from ordeal.situations.cluster import Cluster
from ordeal.situations.outcomes import NotReached

# These need no broker setting, send no request as a broker, move no coordinator, and open no transaction on the offsets topic.
SITUATIONS = ("end-of-old-epoch", "lookup-by-time", "retried-batches", "retry-after-failover", "overtaken-batch", "new-producer-epoch",
              "rejected-batch", "sequence-wraps", "deleted-prefix", "interleaved-transactions", "waiting-reader", "fenced-producer",
              "late-end-of-transaction", "retried-commit", "concurrent-first-writes", "leader-fails-before-marker")  # fmt: skip
TOPICS_MAX = 2  # per situation, before its last episode


def select(names: Iterable[str]) -> dict[str, str]:
    return {name: text for name, text in catalog.select(names).items() if name in SITUATIONS}


def delete_topics(cluster: Cluster) -> bool:
    """Returns whether every topic of the episodes is gone."""
    assert cluster.guest_prefix and all(name.startswith(cluster.guest_prefix) for name in cluster.created)
    if not cluster.created:
        return True
    try:
        response = cluster.call(cluster.controller(), "DeleteTopics", {"TopicNames": sorted(cluster.created), "TimeoutMs": 10_000})
    except NotReached:
        return False
    return all(first_error(row) in (0, Error.UNKNOWN_TOPIC_OR_PARTITION) for row in response.get("Responses", [response]))
