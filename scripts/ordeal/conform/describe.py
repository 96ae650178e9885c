"""Generates messages.txt from the schemas in Kafka's client library. It copies names, types, versions and defaults, but no prose."""

import json
import re
import zipfile
from pathlib import Path
from typing import Any

from ordeal.errors import OrdealError
from ordeal.kafka.schema import FILE, LAST, Range

DIRECTORY = "common/message/"
_COMMENT = re.compile(r"^\s*//.*$", re.MULTILINE)


def _range(text: str) -> str:
    if text == "none":
        return "none"
    first, dash, last = text.removesuffix("+").partition("-")
    return str(Range(int(first), LAST if text.endswith("+") else int(last) if dash else int(first)))


def _lines(fields: list[dict[str, Any]], common: dict[str, list[dict[str, Any]]], depth: int) -> list[str]:
    lines = []
    for one in fields:
        array, element = one["type"].startswith("[]"), one["type"].removeprefix("[]")
        structure = element[0].isupper()
        parts = [one["name"], ("[]" if array else "") + ("struct" if structure else element), _range(one["versions"])]
        if "nullableVersions" in one:
            parts.append(f"nullable={_range(one['nullableVersions'])}")
        if "tag" in one:
            parts += [f"tagged={_range(one['taggedVersions'])}", f"tag={one['tag']}"]
        default = str(one.get("default", "")).strip().lower()
        if default not in ("", "0", "false"):
            parts.append(f"default={int(default, 0) if re.fullmatch(r'-?(0x)?[0-9a-f]+', default) else default}")
        if "entityType" in one:
            parts.append(f"is={one['entityType']}")
        if one.get("mapKey"):
            parts.append("key")
        lines.append(" " * depth + " ".join(parts))
        if structure:
            lines += _lines(one.get("fields") or common[element], common, depth + 1)
    return lines


def described(jar: Path) -> str:
    """Returns the text of messages.txt."""
    found = []
    with zipfile.ZipFile(jar) as archive:
        for name in archive.namelist():
            if name.startswith(DIRECTORY) and name.endswith(".json"):
                message = json.loads(_COMMENT.sub("", archive.read(name).decode()))
                if message["type"] in ("request", "response") and message["validVersions"] != "none":
                    found.append(message)
    if not found:
        raise OrdealError(f"{jar.name} contains no message schemas", "use the client library of Kafka 4")
    blocks = []
    for message in sorted(found, key=lambda m: (m["apiKey"], m["type"])):
        common = {struct["name"]: struct["fields"] for struct in message.get("commonStructs", [])}
        name, kind = message["name"].removesuffix("Request").removesuffix("Response"), message["type"]
        head = f"{message['apiKey']} {name} {kind} {_range(message['validVersions'])} flexible={_range(message['flexibleVersions'])}"
        blocks.append("\n".join([head, *_lines(message["fields"], common, 1)]))
    return "\n".join(blocks) + "\n"


def write(jar: Path) -> int:
    """Writes messages.txt and returns the number of messages in it."""
    text = described(jar)
    FILE.write_text(text)
    return sum(not line.startswith(" ") for line in text.splitlines())
