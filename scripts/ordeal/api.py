"""Offers the commands to Python programs (docs/reference/python.md). Each command runs in a separate process."""

import json
import os
import subprocess
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Literal

from ordeal import paths, runs
from ordeal.errors import HARNESS, USAGE, VERDICT_CODES
from ordeal.errors import OrdealError as OrdealError
from ordeal.throwaway.broker import Broker as Broker
from ordeal.throwaway.broker import Fault as Fault
from ordeal.throwaway.supervisor import FaultNotFired as FaultNotFired

Outcome = Literal["pass", "fail", "unknown"]
Place = str | os.PathLike[str]
Option = Place | int | float | bool | Sequence[str] | Mapping[str, object] | None
_OUTCOMES: tuple[Outcome, ...] = ("pass", "fail", "unknown")  # by exit code


@dataclass(frozen=True)
class Property:
    """A row of a trial's table of guarantees."""

    name: str
    status: Literal["held", "violated", "allowed", "unknown"]
    count: int
    why: str
    checked: bool = True  # if not, the run could not have shown a violation: `status` is unknown and `why` is the reason


@dataclass(frozen=True)
class Verdict:
    """The result of a check. It is true only for a pass, so that `assert ordeal.run()` fails on any other verdict."""

    outcome: Outcome
    sentence: str
    folder: Path | None  # the run directory; None if a single history file was checked
    document: dict[str, Any] = field(repr=False)

    def __bool__(self) -> bool:
        return self.outcome == "pass"

    @property
    def properties(self) -> dict[str, Property]:
        rows = self.document.get("properties", [])
        return {
            row["name"]: Property(row["name"], row["status"], row.get("count", 0), row.get("why", ""), row.get("checked", True))
            for row in rows
        }

    @property
    def report(self) -> Path | None:
        return self.folder and self.folder / "report.html"


@dataclass(frozen=True)
class World:
    """The result of one simulation. It is true only for a pass."""

    seed: int
    outcome: Outcome
    folder: Path | None  # the run directory; None if the simulation was not stored
    document: dict[str, Any] = field(repr=False)

    def __bool__(self) -> bool:
        return self.outcome == "pass"


def run(**options: Option) -> Verdict:
    """Runs a trial on real processes: `run(time="10s", plan="kills", min_isr=2, set={"log.segment.bytes": 65536})`."""
    return read(command("run", **options)[-1]["run"])


def read(run: Place = "latest") -> Verdict:
    """Reads the verdict of a run, given its directory or name."""
    directory = runs.find(os.fspath(run))
    try:
        return _verdict(json.loads((directory / "verdict.json").read_bytes()), directory)
    except (OSError, ValueError, KeyError, TypeError) as error:
        raise OrdealError(f"{directory} has no readable verdict: {_why_unreadable(error)}", "call ordeal.check() to check it") from error


def check(history: Place, **options: Option) -> Verdict:
    """Checks a run again. With `model=`, checks any history file."""
    result = command("check", history, **options)[-1]
    return read(history) if isinstance(result["verdict"], dict) else _verdict(result, None)


def sim(*given: int, **options: Option) -> list[World]:
    """Runs one simulation per seed: `assert all(sim(seeds=20))`."""
    rows = sorted(command("sim", *map(str, given), **options), key=lambda row: row["seed"])
    for row in rows:
        if row["exit"] == HARNESS:  # another seed found a violation, which decided the exit code
            raise OrdealError(f"the harness failed in the simulation of seed {row['seed']}", detail=json.dumps(rows))
    return [World(row["seed"], _OUTCOMES[row["exit"]], Path(row["folder"]) if row.get("folder") else None, row) for row in rows]


def command(name: str, /, *arguments: Place, **options: Option) -> list[dict[str, Any]]:
    """Runs any command and returns the JSON documents that it prints. Raises OrdealError if it ends without a verdict."""
    argv = [
        sys.executable,
        "-P",
        "-m",
        "ordeal",
        name,
        *arguments,
        *(argument for pair in options.items() for argument in _option_arguments(*pair)),
        "--json",
    ]
    path = os.pathsep.join(filter(None, [os.environ.get("PYTHONPATH"), str(paths.PACKAGE.parent)]))
    pipe = subprocess.PIPE
    with subprocess.Popen(
        argv, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe, text=True, env=os.environ | {"PYTHONPATH": path}
    ) as child:
        try:
            out, progress = child.communicate()
        except BaseException:
            child.terminate()  # the command then stops the processes that it started
            child.communicate()
            raise
    documents = _documents(out)
    if child.returncode in VERDICT_CODES.values() and documents and "next" not in documents[-1]:
        return documents
    result = documents[-1] if documents else {}
    message = result.get("error") or progress.strip() or f"ordeal {name} exited with code {child.returncode}"
    raise OrdealError(message, result.get("next", ""), USAGE if child.returncode == USAGE else HARNESS, progress)


def _why_unreadable(error: Exception) -> str:
    if isinstance(error, FileNotFoundError):
        return "verdict.json does not exist"
    if isinstance(error, OSError):
        return f"verdict.json cannot be opened ({error.strerror})"
    if isinstance(error, ValueError):
        return "verdict.json is not valid JSON"
    return "verdict.json does not contain a verdict"


def _option_arguments(name: str, value: Option) -> list[str]:
    option = "--" + name.replace("_", "-")
    if value is None or value is False:
        return ["--no-idempotence"] if (name, value) == ("idempotence", False) else []
    if value is True:
        return [option]
    if isinstance(value, Mapping):
        return [f"{option}={key}={one}" for key, one in value.items()]
    if isinstance(value, str | os.PathLike):
        return [f"{option}={os.fspath(value)}"]
    return [f"{option}={one}" for one in (value if isinstance(value, Sequence) else [str(value)])]


def _documents(text: str) -> list[dict[str, Any]]:
    found = []
    while text := text.lstrip():
        try:
            document, end = json.JSONDecoder().raw_decode(text)
        except ValueError as error:
            raise OrdealError(f"the command printed no JSON: {text[:200]}") from error
        found.append(document)
        text = text[end:]
    return found


def _verdict(document: dict[str, Any], directory: Path | None) -> Verdict:
    return Verdict(_OUTCOMES[VERDICT_CODES[document["verdict"]]], document["sentence"], directory, document)
