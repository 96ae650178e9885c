"""Chooses the settings of a trial's topics on a user's cluster, and reports where the cluster's own are weaker."""

import re

from ordeal.config.spec import Spec
from ordeal.errors import OrdealError, meant, usage
from ordeal.kafka import survey
from ordeal.kafka.survey import FLUSH, MIN_ISR, UNCLEAN, Survey, Topic, number
from ordeal.terminal import count

DEFAULT_RF = "default.replication.factor"
INTERNAL = {  # the broker settings for the replicas and the minimum ISR of each internal topic
    "__consumer_offsets": ("offsets.topic.replication.factor", MIN_ISR),
    "__transaction_state": ("transaction.state.log.replication.factor", "transaction.state.log.min.isr"),
}
NOT_COPIED = re.compile(r"cleanup\.policy|retention|throttled|validation|max\.message")  # they would reject or delete the records
NAMED_MAX = 4


def choose(spec: Spec, brokers: int, cluster: Survey, call: survey.Call) -> list[str]:
    """Sets what neither an option nor the plan has set. Returns notes for the verdict."""
    like, rf, min_isr, notes = spec.target_options.get("like"), min(spec.rf, brokers), spec.min_isr, []
    if like:
        if like not in cluster.topics:
            raise usage(f"--like {like}: the cluster lists no such topic{meant(like, cluster.topics)}")
        rf, min_isr = cluster.topics[like].replicas, number(cluster.topics[like].settings, MIN_ISR)
    elif spec.target_options.get("cluster_defaults"):
        rf, min_isr = number(cluster.defaults, DEFAULT_RF), number(cluster.defaults, MIN_ISR)
    if not (rf and min_isr):
        cause = cluster.incomplete or f"it does not report {MIN_ISR if rf else DEFAULT_RF}"
        raise OrdealError(f"the cluster's settings cannot be used: {cause}", "use --rf and --min-isr instead")
    if like:
        rows = survey.describe(call, survey.TOPIC, [like]).get(like, [])
        own = survey.values_of([row for row in rows if row["ConfigSource"] == survey.OF_THE_TOPIC])
        spec.topic_settings = {key: value for key, value in own.items() if not NOT_COPIED.search(key)}
        skipped = ", ".join(sorted(own.keys() - spec.topic_settings.keys()))
        notes.append(f"tested with the settings of {like}" + (f", except {skipped}" if skipped else ""))
    spec.rf = spec.rf if "rf" in spec.explicit else rf
    spec.min_isr = spec.min_isr if "min_isr" in spec.explicit else min(min_isr, spec.rf)
    if spec.rf > brokers:
        raise usage(f"--rf {spec.rf}: the cluster has {count(brokers, 'broker')}", f"--rf {brokers} --min-isr 1")
    if spec.min_isr > spec.rf:
        raise usage(f"--min-isr {spec.min_isr}: the topics have {count(spec.rf, 'replica')}")
    return notes


def weaker_topics(spec: Spec, cluster: Survey) -> dict[str, str]:
    """Returns the weaker settings of each topic. An internal topic counts even before it is created."""
    topics = {name: _by_default(cluster, *keys) for name, keys in INTERNAL.items()} | cluster.topics
    return {name: text for name in sorted(topics) if not re.match(r"ordeal-\d+-", name) and (text := _weaker(topics[name], spec, cluster))}


def differences(spec: Spec, cluster: Survey) -> list[str]:
    """Returns notes for the verdict."""
    notes = []
    if defaults := _weaker(_by_default(cluster, DEFAULT_RF, MIN_ISR), spec, cluster):
        tested = f"{count(spec.rf, 'replica')} and {MIN_ISR}={spec.min_isr}"
        notes.append(f"tested with {tested}, but the cluster's defaults are weaker ({defaults}); --cluster-defaults tests those")
    if topics := [f"{name} ({text})" for name, text in weaker_topics(spec, cluster).items()]:
        more = f" and {len(topics) - NAMED_MAX} more in the report" if len(topics) > NAMED_MAX else ""
        notes.append(f"these topics are weaker than the tested ones: {', '.join(topics[:NAMED_MAX])}{more}; --like TOPIC tests one")
    if cluster.incomplete:
        notes.append(f"the cluster's own topics may be weaker than the tested ones: {cluster.incomplete}")
    return notes


def _by_default(cluster: Survey, replicas: str, min_isr: str) -> Topic:
    return Topic(number(cluster.defaults, replicas), {MIN_ISR: cluster.defaults.get(min_isr, "")})


def _weaker(topic: Topic, spec: Spec, cluster: Survey) -> str:
    tested = cluster.defaults | {FLUSH: cluster.defaults.get("log.flush.interval.messages", "")} | spec.topic_settings
    is_weaker = {
        MIN_ISR: 0 < number(topic.settings, MIN_ISR) < spec.min_isr,
        UNCLEAN: topic.settings.get(UNCLEAN) == "true" != tested.get(UNCLEAN),
        FLUSH: 0 < number(tested, FLUSH) < number(topic.settings, FLUSH),
    }
    replicas = [count(topic.replicas, "replica")] if 0 < topic.replicas < spec.rf else []
    return ", ".join([*replicas, *(f"{key}={topic.settings[key]}" for key in is_weaker if is_weaker[key])])
