"""Reads plans through `ordeal-nemesis`, which is the only parser of plans and scenarios, and adds the default faults."""

import json
import re
import subprocess
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.errors import HARNESS, USAGE, OrdealError, meant, usage

HELP = "docs/formats/plan.md describes the format"
TRIAL_PREFIX = r"ordeal-\d+-\d{8}T\d{6}"  # of the topics and groups of a trial on a user's cluster
OWN_TOPIC = f"(?:t|{TRIAL_PREFIX})"
READ_BYTES = 2 << 20  # more than the parser accepts, so it reports the limit and a huge file is never loaded


class Scalar(str):
    """A scalar as it was written. `value` is the number or boolean that it spells, or else the same text."""

    value: object


@dataclass(frozen=True)
class Plan:
    name: str
    text: str  # what the trial stores and sends to the nemesis
    fields: dict[str, Any]  # the validated plan; the leaves of its `app` section are Scalars
    places: dict[str, str]  # "cluster.nodes": "plan.yaml:3:3"
    time_s: float | None = None
    needs_default_faults: bool = False
    without_default_faults: Plan | None = None  # as it was written, if they have been added

    def with_faults_of(self, default: Plan) -> Plan:
        faults = {key: default.fields[key] for key in ("steps", "random", "loss") if key in default.fields}
        minimum = self.fields["min_faults"] if "min_faults" in self.places else default.fields.get("min_faults", 0)
        fields = self.fields | faults | {"min_faults": minimum}
        return replace(self, text=as_text(fields), fields=fields, needs_default_faults=False, without_default_faults=self)

    def text_for_topic(self, topic: str) -> str:
        """Returns the text with that name for the workload's topic, which steps know as `t`, or in a replay by its earlier name."""
        steps = json.dumps({key: self.fields[key] for key in ("steps", "random") if key in self.fields})
        renamed = re.sub(rf'(?<![\w./-]){OWN_TOPIC}(?=(-\w+)?/\d)|(?<="topic": "){OWN_TOPIC}(?=(-\w+)?")', topic, steps)
        return self.text if renamed == steps else as_text(self.fields | json.loads(renamed))


def names() -> list[str]:
    return sorted(file.stem for file in paths.PLANS.glob("*.yaml"))


def read(name: str) -> Plan:
    """Reads a file or a built-in plan."""
    if name in names() and not Path(name).is_file():
        return parse(read_bounded(paths.PLANS / f"{name}.yaml"), name)
    try:
        Path(name).stat()
    except OSError as error:
        raise usage(f"there is no plan '{name}'{meant(name, names())}", f"a file, or one of: {', '.join(names())}") from error
    return parse(read_bounded(Path(name)), name)


def parse(content: bytes, origin: str) -> Plan:
    found = run_parser("--read-plan", content, origin, HELP)
    fields = found["plan"] | ({} if found["app"] is None else {"app": _scalars(found["app"], found["app_values"])})
    name = fields["name"] or Path(origin).stem
    return Plan(name, found["text"], fields, found["places"], found.get("time_s"), found["needs_default_faults"])


def as_text(fields: dict[str, Any]) -> str:
    """Returns JSON that the parser accepts: it does not read escaped surrogate pairs."""
    return json.dumps(fields, indent=1, ensure_ascii=False)


def read_bounded(path: Path) -> bytes:
    try:
        with path.open("rb") as file:
            return file.read(READ_BYTES)
    except OSError as error:
        raise usage(f"{path}: cannot be read: {error.strerror}") from error


def run_parser(command: str, content: bytes, origin: str, hint: str) -> dict[str, Any]:
    origin = f"./{origin}" if origin.startswith("-") else origin
    done = subprocess.run([paths.binary("ordeal-nemesis"), command, "-", "--origin", origin], input=content, capture_output=True)
    message = done.stderr.decode(errors="replace").strip()
    if done.returncode == USAGE and not message.startswith("ordeal-nemesis:"):  # that prefix marks an error in our own options
        raise usage(message, hint)
    if done.returncode != 0:
        raise OrdealError(f"ordeal-nemesis {command} exited with code {done.returncode}", "./ordeal build", HARNESS, message)
    return dict(json.loads(done.stdout))


def located(places: dict[str, str], section: str, message: str) -> str:
    """Prefixes an error message with the position of the key in `section` that it names, if the file has that key."""
    path = None
    for word in re.findall(r"[\w.\[\]-]+", message):
        current = path or section
        if word in places and word.startswith(current):
            path = word
        elif f"{current}.{word}" in places:
            path = f"{current}.{word}"
    return f"{places[path]}: {message}" if path else message


def _scalars(written: Any, values: Any) -> Any:
    if isinstance(written, dict):
        return {key: _scalars(item, values[key]) for key, item in written.items()}
    if isinstance(written, list):
        return [_scalars(item, value) for item, value in zip(written, values, strict=True)]
    if written is None:
        return None
    scalar = Scalar(written)
    scalar.value = values
    return scalar
