"""The parts of verdict.json that the harness reads or changes (docs/formats/verdict.md)."""

from typing import Any, Literal, NotRequired, Required, TypedDict

Outcome = Literal["pass", "fail", "unknown"]
Status = Literal["violated", "unknown", "allowed"]
Operation = dict[str, Any]


class Property(TypedDict, total=False):
    name: Required[str]
    title: str
    says: str
    area: dict[str, str] | None
    promised: Literal["promised", "not-judged", "allowed"]
    status: Required[Literal["held"] | Status]
    why: str
    checked: bool
    required: bool
    count: int
    by_client: int
    violated: int
    first_violation: int | None


class Violation(TypedDict, total=False):
    property: Required[str]
    status: Required[Status]
    title: Required[str]
    story: Required[list[str]]
    operations: list[Operation]
    records: list[dict[str, Any]]
    trace: list[dict[str, Any]]
    from_ns: int
    to_ns: int
    faults: list[str]  # their ids
    stalls: list[dict[str, Any]]
    staged_by: list[str]
    step: str | None
    situation: str
    steps: list[str]
    needs: list[str]
    defect: str | None
    confirmed: bool  # its step has shown it again on a new cluster
    cause: str | None
    inputs: list[int]
    copy: str


class Situation(TypedDict):
    name: str
    description: str
    reached: int
    violations: int
    why: str
    status: Literal["held", "not-reached"] | Status
    unsupported: NotRequired[bool]


class AppStep(TypedDict):
    name: str
    description: str
    reached: int
    violated: bool
    outcome: str
    duration_s: float
    copy: NotRequired[str]


class AppCounts(TypedDict):
    inputs: int
    outputs: int
    outputs_aborted: int
    commits: int
    lost: int
    doubled: int
    reordered: int
    ends: int  # unexpected exits of instances
    copies: int
    faults: int
    faults_at_work: int
    recovery_s: float | None
    promise: str | None
    kept: list[str]  # the guarantees that it has upheld


class Advice(TypedDict):
    text: str
    command: str
    code: NotRequired[str]


class Coverage(TypedDict):
    pairs: int
    covered: int
    missing: list[str]


class Verdict(TypedDict, total=False):
    verdict: Required[Outcome]
    sentence: Required[str]
    reasons: Required[list[str]]
    properties: Required[list[Property]]
    violations: Required[list[Violation]]
    missing_evidence: list[str]  # the checker passes it to the harness, which removes it
    counts: dict[str, Any]  # `app` has the AppCounts
    app_steps: list[AppStep]
    findings: list[dict[str, Any]]
    situations: list[Situation]
    choices: Coverage
    notes: list[str]
    turned_off: list[dict[str, str]]
    next: list[Advice]
