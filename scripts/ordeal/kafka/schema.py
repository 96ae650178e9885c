"""The schemas of Kafka's messages: every field with its type and versions, read from messages.txt.

`./ordeal conform --describe` generates that file from the schemas in Kafka's client library. It has one line per message,
followed by one line per field, indented by its depth:

    0 Produce request 3-13 flexible=9-
     TopicData []struct 0- key
      Name string 0-12 is=topicName
"""

import re
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path

from ordeal.errors import OrdealError, meant, usage

FILE = Path(__file__).with_name("messages.txt")
LAST = 32767  # the end of an open-ended range


@dataclass(frozen=True)
class Range:
    """Versions from `first` to `last`; empty when `first` is above it."""

    first: int = 1
    last: int = 0

    def __contains__(self, version: object) -> bool:
        return isinstance(version, int) and self.first <= version <= self.last

    def __str__(self) -> str:
        if self.first >= self.last:
            return str(self.first) if self.first == self.last else "none"
        return f"{self.first}-{'' if self.last == LAST else self.last}"

    @staticmethod
    def parse(text: str) -> Range:
        if text == "none":
            return Range()
        first, sign, last = text.partition("-")
        return Range(int(first), int(last) if last else LAST if sign else int(first))


NONE = Range()


@dataclass
class Field:
    name: str
    type: str  # Kafka's type name, except that structures are `struct` and `[]struct`
    versions: Range
    nullable: Range = NONE
    tagged: Range = NONE
    tag: int = -1
    default: str = ""
    entity: str = ""  # such as topicName
    fields: list[Field] = field(default_factory=list)

    @property
    def element(self) -> str:
        return self.type.removeprefix("[]")


@dataclass
class Message:
    key: int
    name: str  # the name of the API, such as Produce
    kind: str  # request or response, or data that is carried in bytes
    versions: Range
    flexible: Range
    fields: list[Field] = field(default_factory=list)


@dataclass(frozen=True)
class Api:
    request: Message
    response: Message

    @property
    def name(self) -> str:
        return self.request.name

    @property
    def key(self) -> int:
        return self.request.key

    @property
    def versions(self) -> range:
        return range(self.request.versions.first, self.request.versions.last + 1)


def _field(line: str) -> Field:
    name, type_, versions, *more = line.split()
    found = Field(name, type_, Range.parse(versions))
    for word in more:
        option, _, value = word.partition("=")
        if option in ("nullable", "tagged"):
            setattr(found, option, Range.parse(value))
        elif option == "tag":
            found.tag = int(value)
        elif option == "default":
            found.default = value
        elif option == "is":
            found.entity = value
        elif option != "key":  # informational: whether the field is a map key
            raise ValueError(f"{word} is not a field option")
    return found


def parse(text: str) -> list[Message]:
    messages: list[Message] = []
    lists: list[list[Field]] = []  # where a field of each depth belongs
    for number, line in enumerate(text.splitlines(), 1):
        depth = len(line) - len(line.lstrip(" "))
        if not line.strip() or line.startswith("#"):
            continue
        try:
            if depth == 0:
                key, name, kind, versions, flexible = line.split()
                messages.append(Message(int(key), name, kind, Range.parse(versions), Range.parse(flexible.removeprefix("flexible="))))
                lists = [messages[-1].fields]
                continue
            fresh = _field(line)
            lists[depth - 1].append(fresh)
            lists[depth:] = [fresh.fields]
        except (ValueError, IndexError) as error:
            raise OrdealError(f"{FILE.name}, line {number}: {error}", "./ordeal conform --describe regenerates it") from error
    return messages


@cache
def apis() -> dict[str, Api]:
    """Returns every API that has a request and a response, by name."""
    try:
        messages = parse(FILE.read_text())
    except OSError as error:
        raise OrdealError(f"the schemas of Kafka's messages cannot be read: {error}", f"git checkout {FILE.name}") from error
    requests = {m.name: m for m in messages if m.kind == "request"}
    responses = {m.name: m for m in messages if m.kind == "response"}
    return {name: Api(requests[name], responses[name]) for name in requests}


def find(name: str) -> Api:
    known = apis()
    if name not in known:
        raise usage(f"Kafka has no API '{name}'{meant(name, known)}", "names are Kafka's own: Produce, OffsetCommit, ...")
    return known[name]


def shown(api: Api) -> str:
    """Returns the API's part of messages.txt."""
    text = FILE.read_text()
    blocks = re.split(r"\n(?=\d)", text)
    return "\n".join(block.rstrip() for block in blocks if block.startswith(f"{api.key} "))
