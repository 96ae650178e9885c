"""Runs many test cases concurrently against one cluster and collects their outcomes."""

import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any

from ordeal.conform import execution, stage
from ordeal.conform.cases import Case
from ordeal.conform.cluster import Cluster
from ordeal.kafka import schema
from ordeal.terminal import Terminal, count

CONCURRENCY = 12  # test cases mostly wait for the disk


@dataclass
class Round:
    title: str = ""
    took_s: float = 0.0
    responses: dict[str, list[dict[str, Any]]] = field(default_factory=dict)
    setup_failures: dict[str, str] = field(default_factory=dict)  # why a case could not run
    lacking: dict[str, str] = field(default_factory=dict)  # what the cluster lacks for a case


def lacks(case: Case, offered: dict[int, schema.Range], cluster: Cluster) -> str:
    """Returns what the test case needs and the cluster lacks, or an empty string."""
    if case.nodes != min(3, len(cluster.brokers)):
        return f"a cluster of {count(case.nodes, 'broker')}"
    if case.alone and not cluster.ours:
        return "brokers that may be killed"
    if case.own and not cluster.ours:
        return "a cluster that may be changed"
    if case.anyway:
        return ""
    for api, version in case.apis():
        if version not in offered.get(api.key, schema.NONE):
            there = offered.get(api.key)
            return f"{api.name} v{version}" + (f" (it has {there})" if there else " (it has none)")
    return ""


def run(cases: Iterable[Case], cluster: Cluster, terminal: Terminal, concurrency: int = CONCURRENCY) -> Round:
    done, began = Round(cluster.title), time.monotonic()
    offered = stage.offered(cluster)
    wanted = []
    for one in cases:
        if missing := lacks(one, offered, cluster):
            done.lacking[one.name] = missing
        else:
            wanted.append(one)
    place = stage.Stage(cluster, offered)
    try:
        place.prepare()

        def one_of(case: Case) -> None:
            terminal.live("test", f"{len(done.responses)} of {len(wanted)} · {case.name}")
            try:
                done.responses[case.name] = execution.run(case, cluster, place)
            except execution.SetupFailed as error:
                done.setup_failures[case.name] = str(error)

        with ThreadPoolExecutor(concurrency) as pool:
            list(pool.map(one_of, (c for c in wanted if not c.alone)))
        for case in (c for c in wanted if c.alone):
            one_of(case)
    finally:
        if trouble := place.close():
            terminal.line(f"  the topics with {place.run} in their names could not be deleted: {trouble}")
    done.took_s = time.monotonic() - began
    return done
