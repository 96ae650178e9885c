"""Groups inputs and outputs by key, for destinations whose outputs name no input."""

import re
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field

from ordeal.app.declared.declaration import App
from ordeal.app.inputs import serial_of
from ordeal.app.logs import Record
from ordeal.app.recorded.evidence import Evidence

KEY = re.compile(rb"(?<![A-Za-z0-9])k\d+")
NO_KEY = ""


@dataclass
class Group:
    inputs: list[int] = field(default_factory=list)  # indexes into Evidence.inputs, in log order
    outputs: list[tuple[int, Record]] = field(default_factory=list)  # with their indexes into Evidence.outputs


def grouped(app: App, evidence: Evidence, outputs: Iterable[tuple[int, Record]]) -> dict[str, Group]:
    """The groups are in the order of their first inputs. The last one, NO_KEY, has the outputs that name no known key."""
    groups: dict[str, Group] = defaultdict(Group)
    names: dict[str | None, str] = {}  # a template or a hook may have changed the key
    for at, one in sorted(enumerate(evidence.inputs), key=lambda pair: serial_of(pair[1].id)):
        names[one.key] = app.fields_of(one.id).key
        groups[names[one.key]].inputs.append(at)
    for group in groups.values():
        group.inputs.sort(key=lambda at: evidence.inputs[at].places[0])
    found, strays = dict(groups), Group()
    for at, record in outputs:
        named = (key[0].decode() for part in (record.key, record.value) if (key := KEY.search(part or b"")))
        name = (record.key and names.get(record.key.decode(errors="backslashreplace"))) or next(named, NO_KEY)
        found.get(name, strays).outputs.append((at, record))
    return found | {NO_KEY: strays}
