"""The choices that must not matter to a correct broker, and their systematic combination."""

import itertools
import random
from collections.abc import Iterable, Iterator, Mapping, Sequence

from ordeal.kafka import compression, versions
from ordeal.situations.cluster import Cluster

Choices = Mapping[str, str]  # by dimension; one that is left out has its plain value
Offered = Mapping[str, Sequence[str]]  # the values of each dimension; the first is the plain one
Pair = frozenset[tuple[str, str]]

CODEC, FETCH_LIMIT, HEADERS, VERSIONS, PRODUCER_EPOCH = "compression", "fetch limit", "headers", "request versions", "producer epoch"
DISTURBANCE = "disturbance"
NONE = "none"
OF_TOPIC: Offered = {
    "compression.type": ("producer", "uncompressed", *compression.CODECS[1:]),
    "segment.ms": ("604800000", "1"),
    "index.interval.bytes": ("128", "1", "4096"),
}
SHAPES: Offered = {
    CODEC: compression.CODECS,
    HEADERS: (NONE, "small", "large"),
    FETCH_LIMIT: ("1048576", "200", "1"),
    VERSIONS: ("usual", "oldest", "newest", "mixed"),
    PRODUCER_EPOCH: ("0", "32760"),  # of idempotent producers, which choose it themselves; the highest is 32767
    **OF_TOPIC,
}
PHRASES = {
    CODEC: "with {} compression",
    HEADERS: "with {} headers",
    FETCH_LIMIT: "with PartitionMaxBytes={}",
    VERSIONS: "with the {} request versions",
    PRODUCER_EPOCH: "from the producer epoch {} on",
    DISTURBANCE: "after {}",
    **{name: f"with {name}={{}}" for name in OF_TOPIC},
}
CANDIDATES = 20  # for each combination; more gain little


def shapes_for(cluster: Cluster) -> Offered:
    has_zstd = all(cluster.offers(api, version) for api, version in versions.FIRST_WITH_ZSTD.items())
    return {name: [value for value in values if has_zstd or value != "zstd"] for name, values in SHAPES.items()}


def value_of(choices: Choices, dimension: str) -> str:
    return choices.get(dimension, SHAPES[dimension][0])


def topic_settings(choices: Choices) -> dict[str, str]:
    return {name: value_of(choices, name) for name in OF_TOPIC}


def unusual(choices: Choices) -> dict[str, str]:
    return {name: value for name, value in choices.items() if value != SHAPES.get(name, (NONE,))[0]}


def phrases(choices: Choices) -> list[str]:
    return [PHRASES[name].format(value) for name, value in unusual(choices).items()]


def pairs_of(choices: Choices) -> set[Pair]:
    return set(map(frozenset, itertools.combinations(choices.items(), 2)))


def all_pairs(offered: Offered) -> set[Pair]:
    options = [[(name, value) for value in values] for name, values in offered.items()]
    return {frozenset(pair) for these, those in itertools.combinations(options, 2) for pair in itertools.product(these, those)}


def covering(offered: Offered, chance: random.Random) -> Iterator[dict[str, str]]:
    """Yields combinations without end. Each has as many new pairs of values as a greedy search finds, until all pairs have occurred."""
    while True:
        missing = all_pairs(offered)
        while missing:
            required = dict(chance.choice(sorted(map(sorted, missing))))
            candidates = [{name: chance.choice(values) for name, values in offered.items()} | required for _ in range(CANDIDATES)]
            chosen = max(candidates, key=lambda one: len(pairs_of(one) & missing))
            missing -= pairs_of(chosen)
            yield chosen


def coverage(offered: Iterable[Offered], used: Iterable[Choices]) -> tuple[int, list[str]]:
    """Returns the number of pairs that were offered, and those of them that were never used together."""
    possible = set[Pair]().union(*map(all_pairs, offered))
    missing = possible.difference(*map(pairs_of, used))
    return len(possible), sorted(" and ".join(f"{name}: {value}" for name, value in sorted(pair)) for pair in missing)
