"""One generation of the search on a cluster whose faults otherwise come from a plan. It must end before that plan begins."""

import contextlib
from collections.abc import Collection, Iterator, Sequence

from ordeal.situations.cluster import Cluster
from ordeal.situations.faults import Injector, hosts, of_processes
from ordeal.situations.journal import Journal
from ordeal.situations.search.search import Search


def run(cluster: Cluster, journal: Journal, seed: int, situations: Collection[str], injector: Injector) -> None:
    """The search changes the settings of internal topics, so the cluster must be one that the trial removes."""
    assert not cluster.guest_prefix and not cluster.can_isolate

    @contextlib.contextmanager
    def stopped(verb: str, nodes: Sequence[int]) -> Iterator[None]:
        with cluster.failing(*nodes if len(nodes) == 1 else ()), injector.active(of_processes(verb, hosts(nodes))):
            yield

    if (search := Search(cluster, journal, seed, situations, is_alone=False)).has_cases():
        search.run_generation(stopped)
