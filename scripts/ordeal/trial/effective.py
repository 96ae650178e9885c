"""What the trial is really run with: the options, corrected by what brokers and topics answered when asked.

Promises are judged by these (trial.json, `effective`), so where the answers differ from the intention the answers count,
and of several brokers the weakest.
"""

from ordeal.config.spec import PAGE_CACHE, Spec
from ordeal.trial import retention

_OF_TOPIC = ("min.insync.replicas", "unclean.leader.election.enable", "cleanup.policy", "retention.ms", "retention.bytes")


def settings(spec: Spec, read_back: dict | None) -> dict:
    """`read_back` is the `settings` line of ordeal-workload; None before the cluster could be asked."""
    intended = {"acks": "all" if spec.acks == -1 else str(spec.acks), "enable.idempotence": spec.idempotence,
                "replication.factor": spec.rf, "min.insync.replicas": spec.min_isr, "consumer.mode": "assign",
                "log.flush.interval.messages": "1" if spec.durability == "fsync" else PAGE_CACHE, **spec.settings}
    if read_back is None:
        return intended
    topic = read_back["topics"].get(spec.topic, {})
    flushes = [broker.get("log.flush.interval.messages", PAGE_CACHE) for broker in read_back["brokers"].values()] + [topic.get("flush.messages", PAGE_CACHE)]
    return intended | {key: topic[key] for key in _OF_TOPIC if key in topic} | {
        "replication.factor": read_back["replication"].get(spec.topic, spec.rf), "log.flush.interval.messages": max(flushes, key=int)} | _of_all_topics(spec, read_back) | (
        {"log.start.fixed": "true"} if _log_start_is_fixed(spec, read_back) else {}) | retention.limits(spec, list(read_back["topics"].values()))


def _log_start_is_fixed(spec: Spec, read_back: dict) -> bool:
    """Whether it is known that neither retention nor a request may delete records. An application or a script may do anything."""
    if spec.app or spec.script or spec.topic_changes or any(kind == "records.delete" or kind.startswith("clock.") for kind in spec.faults):
        return False
    longer_than_trial = 1000 * (spec.time_s + 3600)
    return bool(read_back["topics"]) and all(
        topic.get("cleanup.policy") == "delete" and int(topic.get("retention.bytes", 0)) < 0 and not 0 <= int(topic.get("retention.ms", 0)) < longer_than_trial
        for topic in read_back["topics"].values())


def _of_all_topics(spec: Spec, read_back: dict) -> dict:
    """Where a scenario or plan brings topics of its own, or changes their settings, the weakest counts, as in a simulated world."""
    load, topics = spec.workload_extra, list(read_back["topics"].values())
    if not topics or ("topics" not in load and not spec.topic_changes):
        return {"record.keys": load.get("keys", "none")} if spec.workload == "log" or "keys" not in load else {}
    topics += [topic | change for topic in topics for change in spec.topic_changes]
    found = {"replication.factor": min(read_back["replication"].values(), default=spec.rf),
             "min.insync.replicas": min((t.get("min.insync.replicas", str(spec.min_isr)) for t in topics), key=int)}
    if spec.script.get("unclean") or any(t.get("unclean.leader.election.enable") == "true" for t in topics):
        found["unclean.leader.election.enable"] = "true"
    if any("compact" in t.get("cleanup.policy", "") for t in topics):
        found["cleanup.policy"] = "compact"
    if any(int(t.get("retention.bytes", -1)) >= 0 or 0 <= int(t.get("retention.ms", -1)) < 3_600_000 for t in topics):
        found["log.retention.acts"] = "true"
    if any(change.get("flush.messages", "1") != "1" for change in spec.topic_changes):
        found["log.flush.interval.messages"] = PAGE_CACHE
    names = {"max_in_flight": "max.in.flight.requests.per.connection", "isolation": "isolation.level"} | ({"keys": "record.keys"} if spec.workload == "log" else {})
    return found | {name: load[key] for key, name in names.items() if key in load}


def untold(spec: Spec, read_back: dict | None) -> list[str]:
    """For the list of what a trial does not cover."""
    if read_back is None or "flush.messages" in read_back["topics"].get(spec.topic, {}):
        return []
    return [f"the cluster's settings, which DescribeConfigs did not return ({read_back.get('unread', 'the response omits them')}): "
            "the check assumes the requested settings, and that brokers never flush"]
