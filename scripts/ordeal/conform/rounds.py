"""Runs many test cases concurrently against one cluster and collects their outcomes. It survives the crash of a broker."""

import threading
import time
from collections.abc import Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any

from ordeal.conform import execution, stage
from ordeal.conform.cases import Case
from ordeal.conform.cluster import Cluster, SetupFailed
from ordeal.kafka import schema
from ordeal.terminal import Terminal, count

CONCURRENCY = 12  # test cases mostly wait for the disk
AFTER_CRASH = "the broker had stopped responding"


@dataclass
class Round:
    title: str = ""
    took_s: float = 0.0
    responses: dict[str, list[dict[str, Any]]] = field(default_factory=dict)
    setup_failures: dict[str, str] = field(default_factory=dict)  # why a case could not run
    lacking: dict[str, str] = field(default_factory=dict)  # what the cluster lacks for a case
    crashes: dict[str, str] = field(default_factory=dict)  # how the broker failed during a case
    is_broker_down: bool = False  # and it could not be restarted

    def add(self, other: Round) -> None:
        self.title, self.took_s, self.is_broker_down = other.title, self.took_s + other.took_s, other.is_broker_down
        self.responses |= other.responses
        self.setup_failures |= other.setup_failures
        self.lacking |= other.lacking
        self.crashes |= other.crashes


def lacks(case: Case, offered: dict[int, schema.Range], cluster: Cluster) -> str:
    """Returns what the test case needs and the cluster lacks, or an empty string."""
    if case.nodes != min(3, len(cluster.brokers)):
        return lacks_brokers(case)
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


def lacks_brokers(case: Case) -> str:
    return f"a cluster of {count(case.nodes, 'broker')}"


def run(cases: Iterable[Case], cluster: Cluster, terminal: Terminal, concurrency: int = CONCURRENCY) -> Round:
    return _Runner(cluster, terminal).run(cases, concurrency)


class _Runner:
    def __init__(self, cluster: Cluster, terminal: Terminal):
        self._cluster, self._terminal, self._done = cluster, terminal, Round(cluster.title)
        self._offered = stage.offered(cluster)
        self._stage = stage.Stage(cluster, self._offered)
        self._total = 0

    def run(self, cases: Iterable[Case], concurrency: int) -> Round:
        done, began, wanted = self._done, time.monotonic(), []
        for case in cases:
            if missing := lacks(case, self._offered, self._cluster):
                done.lacking[case.name] = missing
            else:
                wanted.append(case)
        self._total = len(wanted)
        try:
            if wanted:
                self._terminal.phase("start", f"{done.title} · {count(len(wanted), 'test case')}")
                self._terminal.lines(f"  the preparation is incomplete: {problem}" for problem in self._stage.prepare(self._terminal))
            self._run_all([case for case in wanted if not case.alone], concurrency)
            self._run_all([case for case in wanted if case.alone], 1)
        finally:
            if wanted and (trouble := self._stage.close()):
                self._terminal.line(f"  the topics with {self._stage.run} in their names could not be deleted: {trouble}")
        done.setup_failures |= {case.name: AFTER_CRASH for case in wanted if not self._has_result(case)}
        done.took_s = time.monotonic() - began
        return done

    def _has_result(self, case: Case) -> bool:
        return any(case.name in results for results in (self._done.responses, self._done.setup_failures, self._done.crashes))

    def _run_all(self, cases: Sequence[Case], concurrency: int) -> None:
        done = self._done
        while (left := [case for case in cases if not self._has_result(case)]) and not done.is_broker_down:
            suspects, failure = self._run_until_crash(left, concurrency)
            if suspects and not (self._restart() and [case for case in suspects if self._crashes_alone(case)]):
                others = f" or {count(len(suspects) - 1, 'other test case')}" if len(suspects) > 1 else ""
                alone = "" if done.is_broker_down else ", but not when repeated alone"
                self._note_crash(suspects, f"{failure} during this{others}{alone}")

    def _crashes_alone(self, case: Case) -> bool:
        suspects, failure = ([], "") if self._done.is_broker_down else self._run_until_crash([case], 1)
        if suspects:
            self._note_crash(suspects, failure)
            self._restart()
        return bool(suspects)

    def _note_crash(self, cases: Sequence[Case], failure: str) -> None:
        self._done.crashes |= {case.name: failure for case in cases}
        self._terminal.phase("crash", f"{', '.join(case.name for case in cases)}: {failure}")

    def _run_until_crash(self, cases: Sequence[Case], concurrency: int) -> tuple[list[Case], str]:
        """Returns the cases that were running when a broker failed, and how it failed."""
        done, suspects, failures, checking = self._done, list[Case](), list[str](), threading.Lock()

        def run_one(case: Case) -> None:
            if failures:
                return
            self._terminal.live("test", f"{len(done.responses) + len(done.setup_failures)} of {self._total} · {case.name}")
            outcomes, problem = [], ""
            try:
                outcomes = execution.run(case, self._cluster, self._stage)
            except SetupFailed as error:
                problem = str(error)
            if problem or any("ended" in outcome for outcome in outcomes):
                with checking:
                    if failures or (failure := self._cluster.failure()):
                        failures.append(failures[0] if failures else failure)
                        return suspects.append(case)
            if problem:
                done.setup_failures[case.name] = problem
            else:
                done.responses[case.name] = outcomes

        with ThreadPoolExecutor(concurrency) as pool:
            list(pool.map(run_one, cases))
        return suspects, failures[0] if failures else ""

    def _restart(self) -> bool:
        if not self._cluster.restart():
            self._done.is_broker_down = True
            return False
        self._stage.close()
        self._stage = stage.Stage(self._cluster, self._offered)
        self._stage.prepare(self._terminal)
        return True
