"""Topics that are deleted and created again."""

from ordeal.kafka.client import Partition
from ordeal.kafka.error_codes import Error
from ordeal.situations.clients.logs import Log, keys_of, logs
from ordeal.situations.clients.producers import Producer
from ordeal.situations.episode import QUIET, Episode
from ordeal.situations.outcomes import Overdue, Unsupported, require


def _write_topic(episode: Episode) -> None:
    cluster = episode.cluster
    if not cluster.orders_changes:
        raise Unsupported("the brokers may delete a topic in the background")
    cluster.need("DeleteTopics")
    cluster.need("Metadata", 10)  # it has topic ids
    (log,) = logs(episode, settings={})
    for _ in range(2):
        Producer(episode).write(log)
    # Only then does a broker that lacks the topic show its deletion.
    episode.until(lambda: all(cluster.lists(node, episode.name) for node in cluster.nodes), Overdue("a broker did not list the topic"))


def _recreate(episode: Episode, node: int) -> tuple[Log, list[str]]:
    """Sends one request to delete the topic, and creates it as soon as it is gone. Returns the new log and its records."""
    cluster, name = episode.cluster, episode.name
    request = {"TopicNames": [name], "TimeoutMs": 10_000}
    deletion = episode.in_background(lambda: episode.call(node, "DeleteTopics", request, "delete it", attempts=1))

    def is_deleted() -> bool:
        if deletion.done():
            deletion.result().ok()
        return {cluster.lists(one, name) for one in cluster.present()} == {False}

    episode.until(is_deleted, Overdue("the topic was not deleted"))
    replicas = cluster.roles(at := Partition(name, 0), refresh=False).replicas
    cluster.forget_topic(name)
    episode.create_topic([episode.random.sample(replicas, len(replicas))], {})
    log, producer = Log(episode, at), Producer(episode)
    written = producer.write(log, producer.batch(log, {"new": ""}))
    episode.until(lambda: cluster.metadata(node, name), Overdue("a broker did not learn of the new topic"))
    # The deletion was sent once, and has ended. This broker has listed the new topic, so it is not merely behind.
    if deletion.result().error != Error.NETWORK_EXCEPTION:
        require(cluster.lists(node, name) is not False, "lost-write", f"one request has deleted both {name} and its successor")
    log.start = 0
    return log, keys_of(written)


def recreated_topic(episode: Episode) -> None:
    """A topic is deleted and created again, also while a replica is absent that later leads."""
    cluster = episode.cluster
    _write_topic(episode)
    away: set[int] = set()
    if episode.variation != QUIET and cluster.faults.calm_since is None and len(cluster.nodes) > 1:
        away = episode.during_faults(lambda: set(cluster.absent), "a replica was absent")
    log, keys = _recreate(episode, cluster.any_node())
    if returning := sorted(away.intersection(cluster.roles(log.at).replicas)):
        episode.make_leader(log.at, returning)
    log.expect(keys)


def deletion_meets_failover(episode: Episode) -> None:
    """The controller fails when it has deleted a topic for a broker, and the topic has been created again."""
    episode.cluster.need_brokers(3)
    _write_topic(episode)
    (controller,) = episode.during_faults(lambda: episode.cluster.faults.failing_controllers, "the controller failed")
    log, keys = _recreate(episode, episode.random.choice([node for node in episode.cluster.nodes if node != controller]))
    log.expect(keys)


SITUATIONS = (recreated_topic, deletion_meets_failover)
