"""The names and descriptions of all situations."""

from collections.abc import Callable, Iterable

from ordeal.situations import faults, probes, rounds
from ordeal.situations.episode import TOPIC_PREFIX, Episode
from ordeal.situations.episodes import cleanup, idempotence, membership, offsets, readers, share_groups, topics, transactions
from ordeal.situations.replication import model

_AREAS = {"readers": readers, "idempotence": idempotence, "cleanup": cleanup, "transactions": transactions, "offsets": offsets,
          "membership": membership, "share-groups": share_groups, "topics": topics}  # fmt: skip


def name_of(function: Callable[..., None]) -> str:
    return function.__name__.replace("_", "-")


EPISODES: dict[str, Callable[[Episode], None]] = {name_of(one): one for module in _AREAS.values() for one in module.SITUATIONS}
AREAS = {
    "replication": model.SITUATIONS,
    **{area: {name_of(one): str(one.__doc__) for one in module.SITUATIONS} for area, module in _AREAS.items()},
    "probes": probes.SITUATIONS,
}
DESCRIPTIONS = {name: text for area in AREAS.values() for name, text in area.items()}
ROUNDS = {name_of(one): str(one.__doc__) for one in rounds.ALL}
FAULTS = faults.ALL
PREFIXES = (TOPIC_PREFIX, probes.PREFIX, "probe.")  # of all their topics, groups and transactional ids
RECREATED = [f"{TOPIC_PREFIX}{name}." for name in AREAS["topics"]]  # the prefixes of topics whose leader epochs begin again
NAMES = ("all", *AREAS, *DESCRIPTIONS)


def select(names: Iterable[str]) -> dict[str, str]:
    """Expands `all` and the names of areas. Replication is always included, because the rounds of faults observe its partitions."""
    wanted = {"replication", *names}
    return {name: text for area, found in AREAS.items() for name, text in found.items() if wanted & {"all", area, name}}
