"""Situations on a cluster that the trial does not control, where other clients may be at work."""

from collections.abc import Iterable, Iterator

from ordeal.kafka.codec import Values
from ordeal.kafka.error_codes import Error, first_error, name_of
from ordeal.situations import catalog
from ordeal.situations.cluster import Cluster
from ordeal.situations.outcomes import NotReached

# These need no broker setting, send no request as a broker, move no coordinator, and open no transaction on the offsets topic.
SITUATIONS = ("end-of-old-epoch", "lookup-by-time", "retried-batches", "retry-after-failover", "overtaken-batch", "new-producer-epoch",
              "rejected-batch", "sequence-wraps", "deleted-prefix", "interleaved-transactions", "waiting-reader", "fenced-producer",
              "late-end-of-transaction", "retried-commit", "concurrent-first-writes", "leader-fails-before-marker", "probe-log",
              "probe-transactions", "probe-classic-group", "probe-consumer-group", "probe-share-group", "probe-share-partition",
              "probe-admin")  # fmt: skip
TOPICS_MAX = 2  # per situation, before its last episode


def select(names: Iterable[str], is_disposable: bool = False) -> dict[str, str]:
    """A cluster that the trial has started, and will remove, also gets the search."""
    possible = (*SITUATIONS, *catalog.AREAS["features"], *(catalog.AREAS["search"] if is_disposable else ()))
    return {name: text for name, text in catalog.select(names).items() if name in possible}


def clean_up(cluster: Cluster) -> list[str]:
    """Deletes what the episodes and probes have created, and describes what remains."""
    assert cluster.guest_prefix
    remains = []
    for kind, delete in (("groups", _delete_groups), ("topics", _delete_topics)):
        try:
            errors = {first_error(row) for row in delete(cluster)} - {0, Error.UNKNOWN_TOPIC_OR_PARTITION, Error.GROUP_ID_NOT_FOUND}
            why = ", ".join(map(name_of, sorted(errors)))
        except NotReached as reason:
            why = str(reason)
        if why:
            remains.append(f"some of the {kind} {cluster.guest_prefix}* were not deleted: {why}")
    return remains


def _delete_groups(cluster: Cluster) -> Iterator[Values]:
    for node in cluster.nodes if cluster.version("DeleteGroups") >= 0 else ():
        yield (listed := cluster.call(node, "ListGroups", {}))
        if own := [row["GroupId"] for row in listed.get("Groups", ()) if row["GroupId"].startswith(cluster.guest_prefix)]:
            response = cluster.call(node, "DeleteGroups", {"GroupsNames": own})
            yield from response.get("Results", [response])


def _delete_topics(cluster: Cluster) -> Iterator[Values]:
    listed = cluster.call(cluster.controller(), "Metadata", {"Topics": None})
    yield {"ErrorCode": listed.get("ErrorCode", 0)}
    if own := [row["Name"] for row in listed.get("Topics", ()) if row["Name"].startswith(cluster.guest_prefix)]:
        response = cluster.call(cluster.controller(), "DeleteTopics", {"TopicNames": own, "TimeoutMs": 10_000})
        yield from response.get("Responses", [response])
