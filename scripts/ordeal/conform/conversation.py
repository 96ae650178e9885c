"""Conversations as data: reads the files of talks/, and repeats each for the versions that it is about."""

import hashlib
import json
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ordeal.errors import usage
from ordeal.kafka import schema

FOLDER = Path(__file__).with_name("talks")
VERBS = ("topic", "settle", "wait", "answer", "close", "kill", "start")
OF_REQUESTS = "version via to keep until patience once given later unanswered within tags more cut key claims"
OF_TOPICS = "partitions replicas configs as"
OPTIONS = {*OF_REQUESTS.split(), *OF_TOPICS.split()}
KEYS = {"about", "steps", "why", "versions", "nodes", "anyway", "own"}
STEP_S = 10.0  # how long an answer is waited for


@dataclass
class Step:
    """A request, if `api` is set; a verb otherwise."""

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

    def words(self) -> str:
        more = "".join(f" {name}={json.dumps(value)}" for name, value in self.options.items() if name != "version")
        if self.api:
            return f"{self.api.name} v{self.version} {short(self.with_)}{more}"
        return f"{self.verb} {self.with_}{more}"


def short(value: Any) -> str:
    """YAML on one line."""
    import yaml

    return yaml.safe_dump(value, default_flow_style=True, sort_keys=False, width=100000, allow_unicode=True).removesuffix("\n...\n").strip()


@dataclass
class Conversation:
    name: str  # unique; what repeats it
    api: str  # the one that it is about, under which it is counted
    version: int
    steps: list[Step]
    why: str = ""
    nodes: int = 1
    anyway: bool = False  # also with a broker that says it does not serve this
    own: bool = False  # only with a cluster that was started for it: it could change what is not the conversation's

    @property
    def mark(self) -> str:
        """What its topics, groups and transactional ids begin with."""
        return "c" + hashlib.sha256(self.name.encode()).hexdigest()[:11]

    @property
    def text(self) -> str:
        return "\n".join(f"{number}. {step.words()}" for number, step in enumerate(self.steps, 1))

    @property
    def digest(self) -> str:
        """Changes with everything that is said."""
        said = [(step.verb, step.api and step.api.name, step.version, step.with_, step.options) for step in self.steps]
        return hashlib.sha256(json.dumps(said).encode()).hexdigest()[:8]

    def answered(self) -> list[int]:
        """The steps, from 1, that have an outcome."""
        return [number for number, step in enumerate(self.steps, 1) if step.has_outcome]

    @property
    def alone(self) -> bool:
        """Whether others would notice."""
        return (self.own and self.nodes > 1) or any(step.verb in ("kill", "start") for step in self.steps)

    def apis(self) -> Iterator[tuple[schema.Api, int]]:
        yield from ((step.api, step.version) for step in self.steps if step.api)


def to_step(row: Any, about: str, version: int, where: str) -> Step:
    """`version` is that of the API that the conversation is about; others speak their newest unless they say another."""
    if not isinstance(row, dict):
        raise usage(f"{where}: '{row}' is no step", "docs/broker/differences.md shows how they are written")
    heads = [key for key in row if key in VERBS or key not in OPTIONS]
    if len(heads) != 1 or not isinstance(heads[0], str):
        raise usage(
            f"{where}: a step has one request or one verb, not {', '.join(map(str, heads)) or 'none'}", f"verbs: {', '.join(VERBS)}"
        )
    options = {key: value for key, value in row.items() if key != heads[0]}
    if heads[0] in VERBS:
        return Step(heads[0], row[heads[0]], options=options)
    api = schema.find(heads[0])
    spoken = int(options.get("version", version if api.name == about else newest(api)))
    return Step("ask", row[heads[0]] or {}, api, spoken, options)


def newest(api: schema.Api) -> int:
    """That brokers serve: the last version of some APIs is still being made."""
    return api.versions[-1] - (api.name in UNSTABLE)


UNSTABLE = {"InitProducerId"}


def read(path: Path) -> Iterator[Conversation]:
    import yaml

    try:
        rows = yaml.safe_load(path.read_text())
    except (OSError, yaml.YAMLError) as error:
        raise usage(f"{path}: {error}") from error
    if not isinstance(rows, dict):
        raise usage(f"{path}: a file has conversations by their names")
    for name, row in rows.items():
        where = f"{path.name}, {name}"
        if not isinstance(row, dict) or not {"about", "steps"} <= set(row) <= KEYS:
            raise usage(f"{where}: a conversation has about, steps, and if it likes why, versions, nodes, anyway and own")
        api = schema.find(row["about"])
        ranges = [schema.Range.parse(part.strip()) for part in str(row.get("versions", "0-")).split(",")]
        for version in (v for v in api.versions if any(v in part for part in ranges) and v <= newest(api)):
            steps = [to_step(step, api.name, version, f"{where}, step {n}") for n, step in enumerate(row["steps"], 1)]
            yield Conversation(f"{path.stem}/{name}@{version}", api.name, version, steps, row.get("why", ""), int(row.get("nodes", 1)),
                               bool(row.get("anyway")), bool(row.get("own")))  # fmt: skip


def written() -> list[Conversation]:
    return [one for path in sorted(FOLDER.glob("*.yaml")) for one in read(path)]
