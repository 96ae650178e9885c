"""The outcome of one job, as a line of a ledger. Every key is optional, because each stage of a campaign adds its own."""

from collections.abc import Sequence
from typing import Any, TypedDict


class OfAnyJob(TypedDict, total=False):
    job: str
    seed: int
    exit: int
    sentence: str
    named: str  # the first property that was violated
    violated: list[str]
    error: str  # why the harness failed
    folder: str  # of the stored run
    again: str  # the command that repeats it
    started: str
    took_s: float
    commit: str
    campaign: str | None
    item: str  # the part of a sharded campaign
    reused: bool  # it comes from the ledger; this key is not stored
    archive: bytes  # the stored run, on its way from a remote worker


class OfTrial(TypedDict, total=False):
    ok: int
    info: int
    fail: int
    warning: str
    unrestored: list[str]  # the faults that are left on a user's cluster
    steps: dict[str, bool]  # whether each step of an application was reached
    # For comparisons.
    checked: list[str]
    allowed: list[str]
    failed_situations: list[str]
    reached_situations: list[str]
    excluded: str  # why the trial does not count
    undecided: bool
    impacts: list[dict[str, Any]]
    # For hunts.
    findings: dict[str, dict[str, Any]]
    smallest_round: dict[str, Any]
    episodes: int
    states: list[int]
    is_control: bool
    # For the regression suite, whose job has several cases.
    cases: list[Entry]
    name: str
    run: str
    attempts: int


class OfSimulation(TypedDict, total=False):
    origin: str
    outcome: str
    digest: str
    violations: list[dict[str, Any]]
    said: str  # the simulator's standard error
    sends_ok: int
    cpu_ms: int
    real_ms: int
    marks: dict[str, int]
    new_marks: list[str]
    points: list[str]
    mutations_ran: dict[str, int]
    file: str  # of its scenario in the corpus
    shrunk: str
    words: Sequence[str]  # the options of the sweep
    found_after_cpu_s: float


class OfBugSearch(TypedDict, total=False):
    found: bool
    cpu_s: float
    simulations: int
    exercised: int
    crashed: int
    alarm: dict[str, Any]  # a failure without the bug
    planted: bool
    reached: bool
    differed: bool
    reached_mutants: list[int]
    group: str
    result: str


class Entry(OfAnyJob, OfTrial, OfSimulation, OfBugSearch, total=False):
    faults: Any  # their number in a simulation, and their number per kind in a trial
