"""The names and descriptions of all situations, and the trials that can have them."""

import fnmatch
from collections.abc import Callable, Iterable

from ordeal.situations import rounds
from ordeal.situations.episode import Episode
from ordeal.situations.episodes import cleanup, idempotence, membership, offsets, readers, share_groups, transactions
from ordeal.situations.replication import model

_AREAS = {"readers": readers, "idempotence": idempotence, "cleanup": cleanup, "transactions": transactions, "offsets": offsets,
          "membership": membership, "share-groups": share_groups}  # fmt: skip
# Timers that would otherwise not fire within a trial.
BROKER_SETTINGS = {
    "log.cleaner.backoff.ms": "200",
    "log.retention.check.interval.ms": "1000",
    "offsets.retention.check.interval.ms": "500",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": "1000",
    "group.initial.rebalance.delay.ms": "0",
    "group.share.min.record.lock.duration.ms": "1000",
}
# With another value of these, a correct broker may forget or delay what the situations check.
ASSUMED_SETTINGS = (*BROKER_SETTINGS, "unclean.leader.election.enable", "*.id.expiration.ms", "offsets.retention.minutes",
                    "transaction.partition.verification.enable", "group.share.delivery.count.limit", "*.assignment.interval.ms",
                    "log.message.format.version", "inter.broker.protocol.version", "replica.fetch.*.ms")  # fmt: skip


def name_of(function: Callable[..., None]) -> str:
    return function.__name__.replace("_", "-")


EPISODES: dict[str, Callable[[Episode], None]] = {name_of(one): one for module in _AREAS.values() for one in module.SITUATIONS}
AREAS = {"replication": model.SITUATIONS} | {
    area: {name_of(one): str(one.__doc__) for one in module.SITUATIONS} for area, module in _AREAS.items()
}
DESCRIPTIONS = {name: text for area in AREAS.values() for name, text in area.items()}
ROUNDS = {name_of(one): str(one.__doc__) for one in rounds.OF_LINKS | rounds.OF_PROCESSES}
NAMES = ("all", *AREAS, *DESCRIPTIONS)


def select(names: Iterable[str]) -> dict[str, str]:
    """Expands `all` and the names of areas. Replication is always included, because the rounds of faults observe its partitions."""
    wanted = {"replication", *names}
    return {name: text for area, found in AREAS.items() for name, text in found.items() if wanted & {"all", area, name}}


def conflicting_settings(given: Iterable[str]) -> list[str]:
    return [key for key in given if any(fnmatch.fnmatch(key, pattern) for pattern in ASSUMED_SETTINGS)]
