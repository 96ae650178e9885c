"""Warms up a cluster before it is measured. For its first minute, a JVM spends most of its CPU time on compiling."""

from collections.abc import Callable

from ordeal.bench.field import Field

ROUNDS_MAX = 16
STABLE_ROUNDS, IMPROVEMENT = 4, 0.95  # the cost can stay level for a few rounds while the compiler is still at work
PARTITIONS, SIZE, MB_MAX, SECONDS = 12, 1024, 300, 3


def until_warm(cost_of_round: Callable[[int], float], rounds_max: int) -> list[float]:
    """Runs rounds until STABLE_ROUNDS in a row have not lowered the cost by 5%. Returns the cost of each round."""
    costs: list[float] = []
    while len(costs) < rounds_max:
        costs.append(cost_of_round(len(costs)))
        earlier, latest = costs[:-STABLE_ROUNDS], costs[-STABLE_ROUNDS:]
        if earlier and min(latest) >= IMPROVEMENT * min(earlier):
            break
    return costs


def warm_up(field: Field, rounds_max: int) -> list[float]:
    """Writes and reads batches and single records. Returns the brokers' CPU seconds per GB of batches in each round."""

    def cost_of_round(number: int) -> float:
        with field.temporary_topic(PARTITIONS) as topic:
            where = ("--topic", topic, "--partitions", PARTITIONS)
            before = field.cpu_seconds()
            written = field.load("produce", *where, "--size", SIZE, "--seconds", SECONDS, "--mb-max", MB_MAX)["acked"]
            cost = float((field.cpu_seconds() - before) / (max(written, 1) * SIZE / 1e9))
            field.load("fetch", *where, "--seconds", SECONDS / 2)
            field.load("produce", *where, "--size", SIZE, "--seconds", SECONDS / 3, "--mb-max", MB_MAX // 3, "--prebuilt")
            field.load("fetch", *where, "--seconds", SECONDS / 6, "--prebuilt")
            field.load("latency", *where, "--size", SIZE, "--rate", 1000, "--linger-ms", 0, "--seconds", SECONDS / 2)
        return cost

    return until_warm(cost_of_round, rounds_max)
