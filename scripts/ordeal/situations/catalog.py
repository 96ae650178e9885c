"""The names and descriptions of all situations."""

from collections.abc import Callable, Collection, Iterable

from ordeal.situations import composed, faults, features, probes, rounds
from ordeal.situations.episode import TOPIC_PREFIX, Episode
from ordeal.situations.episodes import cleanup, idempotence, membership, offsets, readers, share_groups, topics, transactions
from ordeal.situations.replication import model, wire
from ordeal.situations.search.cases import SUBJECTS

_AREAS = {"readers": readers, "idempotence": idempotence, "cleanup": cleanup, "transactions": transactions, "offsets": offsets,
          "membership": membership, "share-groups": share_groups, "topics": topics}  # fmt: skip


def name_of(function: Callable[..., None]) -> str:
    return function.__name__.replace("_", "-")


EPISODES: dict[str, Callable[[Episode], None]] = {name_of(one): one for module in _AREAS.values() for one in module.SITUATIONS}
AREAS = {
    "replication": model.SITUATIONS,
    **{area: {name_of(one): str(one.__doc__) for one in module.SITUATIONS} for area, module in _AREAS.items()},
    "search": {name: text for name, (_, text) in SUBJECTS.items()},
    "probes": probes.SITUATIONS,
    features.AREA: features.SITUATIONS,
}
DESCRIPTIONS = {name: text for area in AREAS.values() for name, text in area.items()}
ROUNDS = {name_of(one): str(one.__doc__) for one in rounds.ALL}
STEPS = {" ".join([verb, *"XY"[: composed.ARITY[verb]]]): str(one.__doc__) for verb, one in composed.VERBS.items()}
FAULTS = faults.ALL
PREFIXES = (TOPIC_PREFIX, probes.PREFIX, "probe.")  # of all their topics, groups and transactional ids
DELETED = [
    f"{wire.TOPIC}.",
    *(f"{TOPIC_PREFIX}{name}." for name in (*AREAS["topics"], *SUBJECTS, features.NAME)),
]  # the prefixes of topics that do not last
NAMES = ("all", *AREAS, *DESCRIPTIONS)


def select(names: Iterable[str]) -> dict[str, str]:
    """Expands `all` and the names of areas. Replication is always included, because the rounds of faults observe its partitions."""
    wanted = {"replication", *names}
    return {name: text for area, found in AREAS.items() for name, text in found.items() if wanted & {"all", area, name}}


def check_round(text: str, brokers: int, verbs: Collection[str]) -> None:
    """Raises ValueError if the round is malformed, or needs more brokers or other faults than these."""
    if text in ROUNDS:
        is_possible = text in map(name_of, rounds.available(brokers, verbs))
    else:
        used = {step.verb for step in composed.parse(text, brokers, list(ROUNDS))}
        if composed.WIPE in used and faults.AMNESIA not in verbs:
            raise ValueError("wipe needs Apache Kafka with ZooKeeper or --metadata-nodes, loop devices and 10 GiB of free space")
        is_possible = (brokers > 2 or used <= {"idle", "kill"}) and (faults.MESSAGE in verbs or used.isdisjoint(composed.OF_MESSAGES))
    if not is_possible:
        raise ValueError(f"{text!r} needs {'three brokers' if brokers < 3 else 'the message proxy, which this trial cannot use'}")
