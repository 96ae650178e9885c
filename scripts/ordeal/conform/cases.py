"""Reads the test cases in talks/, and expands each into one case per API version."""

import hashlib
import json
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ordeal.errors import usage
from ordeal.kafka import schema

DIRECTORY = Path(__file__).with_name("talks")
VERBS = ("topic", "settle", "wait", "answer", "close", "kill", "start")
REQUEST_OPTIONS = "version via to keep until patience once given later unanswered within tags more cut key claims user"
TOPIC_OPTIONS = "partitions replicas configs as"
OPTIONS = {*REQUEST_OPTIONS.split(), *TOPIC_OPTIONS.split()}
KEYS = {"about", "steps", "why", "versions", "nodes", "anyway", "own", "secured"}
STEP_S = 10.0  # the default response timeout


@dataclass
class Step:
    """A step is a request if `api` is set, and otherwise one of the VERBS."""

    verb: str
    with_: Any
    api: schema.Api | None = None
    version: int = 0
    options: dict[str, Any] = field(default_factory=dict)

    @property
    def within(self) -> float:
        return float(self.options.get("within", STEP_S))

    @property
    def has_outcome(self) -> bool:
        return self.verb == "answer" or (self.api is not None and not any(self.options.get(o) for o in ("later", "unanswered", "given")))

    def describe(self) -> str:
        more = "".join(f" {name}={json.dumps(value)}" for name, value in self.options.items() if name != "version")
        if self.api:
            return f"{self.api.name} v{self.version} {short(self.with_)}{more}"
        return f"{self.verb} {self.with_}{more}"


def short(value: Any) -> str:
    """Returns the value as YAML on one line."""
    import yaml

    return yaml.safe_dump(value, default_flow_style=True, sort_keys=False, width=100000, allow_unicode=True).removesuffix("\n...\n").strip()


@dataclass
class Case:
    name: str  # unique, and accepted by the command line
    api: str  # the API under test, under which the case is counted
    version: int
    steps: list[Step]
    why: str = ""
    nodes: int = 1
    anyway: bool = False  # run it even if the broker does not advertise the API version
    own: bool = False  # run it only on a cluster that Ordeal started, because it can change shared state
    secured: bool = False  # run it on a broker with the users and ACLs of access.py

    @property
    def mark(self) -> str:
        """Returns the prefix of the case's topics, groups and transactional ids."""
        return "c" + hashlib.sha256(self.name.encode()).hexdigest()[:11]

    @property
    def text(self) -> str:
        return "\n".join(f"{number}. {step.describe()}" for number, step in enumerate(self.steps, 1))

    @property
    def digest(self) -> str:
        """Returns a hash of all steps. A recorded response is valid only for the same digest."""
        steps = [(step.verb, step.api and step.api.name, step.version, step.with_, step.options) for step in self.steps]
        return hashlib.sha256(json.dumps(steps).encode()).hexdigest()[:8]

    def steps_with_outcome(self) -> list[int]:
        """Returns the numbers, counted from 1, of the steps that have an outcome."""
        return [number for number, step in enumerate(self.steps, 1) if step.has_outcome]

    @property
    def alone(self) -> bool:
        """Returns whether the case would disturb cases that run at the same time."""
        return (self.own and self.nodes > 1) or any(step.verb in ("kill", "start") for step in self.steps)

    def apis(self) -> Iterator[tuple[schema.Api, int]]:
        yield from ((step.api, step.version) for step in self.steps if step.api)


def to_step(row: Any, about: str, version: int, where: str) -> Step:
    """`version` applies to the API under test. Other APIs use their newest version unless the step names one."""
    if not isinstance(row, dict):
        raise usage(f"{where}: '{row}' is not a step", "docs/internals/formats.md describes the format")
    heads = [key for key in row if key in VERBS or key not in OPTIONS]
    if len(heads) != 1 or not isinstance(heads[0], str):
        raise usage(
            f"{where}: a step must have exactly one request or one verb, but has {', '.join(map(str, heads)) or 'none'}",
            f"verbs: {', '.join(VERBS)}",
        )
    options = {key: value for key, value in row.items() if key != heads[0]}
    if heads[0] in VERBS:
        return Step(heads[0], row[heads[0]], options=options)
    api = schema.find(heads[0])
    step_version = int(options.get("version", version if api.name == about else newest(api)))
    return Step("ask", row[heads[0]] or {}, api, step_version, options)


def newest(api: schema.Api) -> int:
    """Returns the newest version that brokers serve. The last version of some APIs is still unstable."""
    return api.versions[-1] - (api.name in UNSTABLE)


UNSTABLE = {"InitProducerId"}


def read(path: Path) -> Iterator[Case]:
    import yaml

    try:
        rows = yaml.safe_load(path.read_text())
    except (OSError, yaml.YAMLError) as error:
        raise usage(f"{path}: {error}") from error
    if not isinstance(rows, dict):
        raise usage(f"{path}: expected a mapping from names to test cases")
    for name, row in rows.items():
        where = f"{path.name}, {name}"
        if not isinstance(row, dict) or not {"about", "steps"} <= set(row) <= KEYS:
            raise usage(f"{where}: a test case needs the keys about and steps, and may have why, versions, nodes, anyway, own and secured")
        api = schema.find(row["about"])
        ranges = [schema.Range.parse(part.strip()) for part in str(row.get("versions", "0-")).split(",")]
        for version in (v for v in api.versions if any(v in part for part in ranges) and v <= newest(api)):
            steps = [to_step(step, api.name, version, f"{where}, step {n}") for n, step in enumerate(row["steps"], 1)]
            yield Case(f"{path.stem}/{name}@{version}", api.name, version, steps, row.get("why", ""), int(row.get("nodes", 1)),
                               bool(row.get("anyway")), bool(row.get("own")), bool(row.get("secured")))  # fmt: skip


def written() -> list[Case]:
    return [one for path in sorted(DIRECTORY.glob("*.yaml")) for one in read(path)]
