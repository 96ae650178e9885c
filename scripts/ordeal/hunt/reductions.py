"""Proposes smaller cases. It runs nothing: `fails` decides whether a case still shows the finding."""

import functools
from collections.abc import Callable, Iterator
from typing import Any, TypeVar

from ordeal.arguments import seconds_of
from ordeal.campaign.documents import Row
from ordeal.hunt.case import REPETITIONS, Case
from ordeal.situations import catalog
from ordeal.situations.composed import END, INSTANT

Item = TypeVar("Item")
Fails = Callable[[Case], bool]
IDLE = "idle"
SHORTEST_S, AFTER_FAULTS_S, FIRST_FAULT_S = 10, 5, 2


def time_of(case: Case) -> float:
    return seconds_of(case.get("time"))


def guesses(whole: Case, symptom: Row, events: list[Row]) -> Iterator[Case]:
    """Yields what the time and place of the violation suggest, from the smallest case to the whole trial."""
    situation = symptom["situation"] if symptom["situation"] not in catalog.AREAS["replication"] else ""
    narrow = whole.with_value("situations", [situation or "replication"])
    if begun := [event for event in events if event["event"] == "round"]:
        if situation:
            yield narrow.with_value("rounds", [IDLE]).lasting(min(SHORTEST_S, time_of(whole)))
        earlier = [event for event in begun if event["t"] < symptom["t"]]
        first = max(0, sum(event["t"] <= symptom["since"] for event in earlier) - 1)
        for chosen in (earlier[first:], earlier[max(0, first - 2) :]) if earlier else ():
            time_s = SHORTEST_S + REPETITIONS * max(AFTER_FAULTS_S, (symptom["t"] - chosen[0]["t"]) / 1e9)
            yield narrow.with_value("rounds", list(dict.fromkeys(event["name"] for event in chosen))).lasting(min(time_s, time_of(whole)))
        whole = whole.with_value("rounds", [event["name"] for event in begun])
        yield whole.with_value("situations", narrow.get("situations"))
    elif situation:
        yield narrow
    yield whole


def minimal(items: list[Item], holds: Callable[[list[Item]], bool], singly: bool = False) -> list[Item]:
    """Delta debugging in one pass per size: it removes everything, halves, quarters and so on, beginning at the end."""
    size = 1 if singly else len(items)
    while size and items:
        for end in range(len(items), 0, -size):
            if holds(fewer := items[: max(0, end - size)] + items[end:]):
                items = fewer
        size = size // 2 if size > 5 else int(size > 1)
    return items


def reduce(case: Case, fails: Fails) -> Case:
    def reduced(items: list[Any], build: Callable[[list[Any]], Case], singly: bool = False) -> Case:
        left = minimal(items, lambda fewer: (smaller := build(fewer)) != case and fails(smaller), singly)
        return case if left == items else build(left)

    if names := case.get("situations"):
        names = [one for name in names for one in (catalog.AREAS if name == "all" else [name]) if one != "replication"]
        case = reduced(names, lambda left: case.with_value("situations", left or ["replication"])) if len(names) > 1 else case
    case = reduced(list((case.get("cluster.config") or {}).items()), lambda left: case.with_value("cluster.config", dict(left)))
    case = reduced(case.get("rounds") or [], lambda left: case.with_value("rounds", left or [IDLE]))
    for ends in (False, True):  # most steps of a round are needed, so halves would be tried in vain
        steps = [(number, step.strip()) for number, text in enumerate(case.get("rounds") or []) for step in text.split(",")]
        chosen = [at for at, (_, step) in enumerate(steps) if step.startswith(f"{END} ") == ends]
        case = reduced(chosen, functools.partial(_with_round_steps, case, steps, chosen), singly=True)
    case = reduced(case.get("app.steps") or [], lambda left: case.with_value("app.steps", left) if left else case)
    case = reduced(case.get("script") or [], functools.partial(case.with_value, "script"))
    if case.get("steps") is not None:
        case = reduced(case.get("steps"), functools.partial(_with_plan_steps, case))
        case = earlier if (earlier := _without_lead_time(case)) != case and fails(earlier) else case
    return case


def _with_round_steps(case: Case, steps: list[tuple[int, str]], chosen: list[int], left: list[int]) -> Case:
    """Also drops the end of a step that was removed, and the repetition of one that no longer ends."""
    rounds: dict[int, list[str]] = {}
    active: set[tuple[int, str]] = set()
    for number, step in (one for at, one in enumerate(steps) if at in left or at not in chosen):
        begin = step.removeprefix(f"{END} ")
        if step.split()[0] in INSTANT or (step != begin) == ((number, begin) in active):
            active ^= {(number, begin)}
            rounds.setdefault(number, []).append(step)
    return case.with_value("rounds", [", ".join(one) for one in rounds.values()] or [IDLE])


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
