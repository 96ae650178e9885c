"""Proposes smaller cases. It runs nothing: `fails` decides whether a case still shows the finding."""

import functools
from collections.abc import Callable, Iterator
from typing import Any

from ordeal.arguments import seconds_of
from ordeal.campaign.documents import Row
from ordeal.hunt.case import REPETITIONS, Case
from ordeal.situations import catalog
from ordeal.situations.composed import IDLE
from ordeal.situations.events import Event
from ordeal.situations.minimization import minimal, with_fewer_steps

Fails = Callable[[Case], bool]
SHORTEST_S, AFTER_FAULTS_S, FIRST_FAULT_S = 10, 5, 2


def time_of(case: Case) -> float:
    return seconds_of(case.get("time"))


def guesses(whole: Case, symptom: Row, events: list[Event]) -> Iterator[Case]:
    """Yields what the time and place of the violation suggest, from the smallest case to the whole trial."""
    situation = symptom["situation"] if symptom["situation"] not in catalog.AREAS["replication"] else ""
    narrow = whole.with_value("situations", [situation or "replication"])
    if whole.get("rounds"):
        if situation:
            yield narrow.with_value("rounds", [IDLE]).lasting(min(SHORTEST_S, time_of(whole)))
        earlier = [event for event in events if event["event"] == "round" and event["t"] < symptom["t"]]
        first = max(0, sum(event["t"] <= symptom["since"] for event in earlier) - 1)
        for chosen in (earlier[first:], earlier[max(0, first - 2) :]) if earlier else ():
            time_s = SHORTEST_S + REPETITIONS * max(AFTER_FAULTS_S, (symptom["t"] - chosen[0]["t"]) / 1e9)
            yield narrow.with_value("rounds", list(dict.fromkeys(event["name"] for event in chosen))).lasting(min(time_s, time_of(whole)))
    if situation or whole.get("rounds"):
        yield narrow
    yield whole


def reduce(case: Case, fails: Fails, are_rounds_minimal: bool = False) -> Case:
    def reduced(items: list[Any], build: Callable[[list[Any]], Case]) -> Case:
        left = minimal(items, lambda fewer: (smaller := build(fewer)) != case and fails(smaller))
        return case if left == items else build(left)

    if names := case.get("situations"):
        names = [one for name in names for one in (catalog.AREAS if name == "all" else [name]) if one not in ("replication", "features")]
        case = reduced(names, lambda left: case.with_value("situations", left or ["replication"])) if len(names) > 1 else case
    case = reduced(list((case.get("cluster.config") or {}).items()), lambda left: case.with_value("cluster.config", dict(left)))
    if case.get("rounds") and not are_rounds_minimal:
        case = reduced(case.get("rounds"), lambda left: case.with_value("rounds", left or [IDLE]))
        case = case.with_value("rounds", with_fewer_steps(case.get("rounds"), lambda fewer: fails(case.with_value("rounds", fewer))))
    case = reduced(case.get("app.steps") or [], lambda left: case.with_value("app.steps", left) if left else case)
    case = reduced(case.get("script") or [], functools.partial(case.with_value, "script"))
    if case.get("steps") is not None:
        case = reduced(case.get("steps"), functools.partial(_with_plan_steps, case))
        case = earlier if (earlier := _without_lead_time(case)) != case and fails(earlier) else case
    return case


def _start_s(step: Row) -> float | None:
    return seconds_of(step["when"]["time"]) if step.get("when", {}).keys() == {"time"} else None


def _with_plan_steps(case: Case, steps: list[Row]) -> Case:
    """If every step has fixed times, the trial ends soon after the last."""
    case = case.with_value("steps", steps)
    ends = [start + seconds_of(step["hold"]) for step in steps if (start := _start_s(step)) is not None and "hold" in step]
    return case.lasting(min(time_of(case), max(ends, default=0) + AFTER_FAULTS_S)) if len(ends) == len(steps) else case


def _without_lead_time(case: Case) -> Case:
    starts = [_start_s(step) for step in case.get("steps")]
    if (lead_s := min((start for start in starts if start is not None), default=0) - FIRST_FAULT_S) < AFTER_FAULTS_S:
        return case
    moved = [{} if start is None else {"when": {"time": f"{round((start - lead_s) * 1000)}ms"}} for start in starts]
    return case.with_value("steps", [step | when for step, when in zip(case.get("steps"), moved)]).lasting(time_of(case) - lead_s)


def size_of(case: Case) -> int:
    """Returns the number of steps. A named round counts as one."""
    of_rounds = sum(text.count(",") + 1 for text in case.get("rounds") or [] if text != IDLE)
    return of_rounds + len(case.get("steps") or case.get("script") or case.get("app.steps") or [])
