"""Writes an application's evidence into the run directory and reads it back, also from runs of earlier versions."""

import contextlib
import itertools
import json
import sys
import typing
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from types import NoneType, UnionType
from typing import Any

from ordeal.app.logs import VISIBLE, Logs
from ordeal.app.recorded import transactions
from ordeal.app.recorded.evidence import Evidence
from ordeal.errors import OrdealError

FILE = "app/evidence.json"
SCHEMA = 2
FIRST_LINE = f'{{"schema":{SCHEMA}\n'
COPIES = "app/copies"
TRANSCRIPT = "app/transcript.jsonl"
MALFORMED = (OSError, ValueError, LookupError, TypeError, AttributeError, RecursionError)


def directory_of(copy: int) -> str:
    """Another copy of the application has a run directory within that of the first."""
    return f"{COPIES}/{copy}"


def write(evidence: Evidence, run: Path) -> None:
    """Each item of a list is on its own line, so that neither writing nor reading needs the whole text in memory."""
    file = run / FILE
    encode = json.JSONEncoder(separators=(",", ":")).encode
    with file.open("w") as out:
        out.write(FIRST_LINE)
        for name in evidence.__dataclass_fields__:
            if isinstance(value := getattr(evidence, name), list):
                out.write(f',"{name}":[\n')
                out.writelines(f"{',' if at else ''}{encode(item)}\n" for at, item in enumerate(value))
                out.write("]\n")
            else:
                out.write(f',"{name}":{encode(value)}\n')
        out.write("}\n")


def _fields(file: Path, readers: dict[str, Callable[[Any], Any]]) -> tuple[int, dict[str, Any]]:
    """Returns the schema and the fields. A file that is not laid out as write() does it is parsed as a whole."""
    with contextlib.suppress(*MALFORMED), file.open() as lines:  # the second attempt reports the error
        if lines.readline() == FIRST_LINE:
            return SCHEMA, dict(_by_line(lines, readers))
    fields: dict[str, Any] = json.loads(file.read_bytes())
    if (schema := fields.pop("schema")) not in (1, SCHEMA):
        raise ValueError(f"schema {schema} is not supported by this version")
    if schema == 1:
        fields.pop("offsets_in_transactions", None)
    return schema, {name: readers[name](value) for name, value in fields.items()}


def _by_line(lines: Iterator[str], readers: dict[str, Callable[[Any], Any]]) -> Iterator[tuple[str, Any]]:
    for line in lines:
        if line == "}\n" and next(lines, None) is None:
            return
        name, _, text = line.removeprefix(',"').partition('":')
        if text == "[\n":
            items = itertools.takewhile("]\n".__ne__, lines)
            yield name, [readers[name]([json.loads(item.removeprefix(","))])[0] for item in items]
        else:
            yield name, readers[name](json.loads(text))
    raise ValueError("the file is incomplete")


def read(run: Path) -> Evidence:
    file = run / FILE
    try:
        schema, fields = _fields(file, {name: _reader(form, name) for name, form in typing.get_type_hints(Evidence).items()})
        evidence = Evidence(**fields)
        _check_references(evidence)
    except MALFORMED as error:
        raise _unreadable(file, error) from error
    if schema == 1:
        _upgrade(evidence, run)
    return evidence


def _unreadable(place: object, error: Exception) -> OrdealError:
    cause = f"the field {error} is missing or unknown" if isinstance(error, KeyError) else error
    return OrdealError(f"{place} cannot be read, so the application cannot be checked: {cause}")


def _reader(form: Any, name: str) -> Callable[[Any], Any]:
    """Returns a function that checks a JSON value against a type annotation and builds the named tuples in it."""
    origin, inner = typing.get_origin(form), [_reader(one, name) for one in typing.get_args(form) if one is not NoneType]

    def expect(value: Any, *kinds: type) -> Any:
        if type(value) not in kinds:
            raise ValueError(f"{name} has {value!r:.40} where {kinds[0].__name__} is expected")
        if type(value) in (int, float) and not abs(value) <= 2**63:
            raise ValueError(f"{name} has a number beyond 64 bits")
        return sys.intern(value) if type(value) is str else value

    if origin in (UnionType, typing.Union):
        return lambda value: None if value is None else inner[0](value)
    if origin in (list, Sequence):
        return lambda value: (list if origin is list else tuple)(map(inner[0], expect(value, list)))
    if origin is dict:
        return lambda value: {key: inner[1](one) for key, one in expect(value, dict).items()}
    if origin is tuple:
        return lambda value: tuple(each(one) for each, one in zip(inner, expect(value, list), strict=True))
    if issubclass(form, tuple):
        columns = [_reader(one, f"{name}.{column}") for column, one in typing.get_type_hints(form).items()]
        return lambda value: form(*(each(one) for each, one in zip(columns, expect(value, list))))
    return lambda value: expect(value, form, int) if form is float else expect(value, form)


def _check_references(evidence: Evidence) -> None:
    if not all(one.places and len(one.expected) == len(evidence.destinations) for one in evidence.inputs):
        raise ValueError("an input has no offset, or does not have one expectation per destination")
    if any(least < 0 or (most is not None and most < least) for one in evidence.inputs for least, most in one.expected):
        raise ValueError("an input expects an impossible number of outputs")
    if not all(0 <= output.destination < len(evidence.destinations) for output in evidence.outputs):
        raise ValueError("an output names a destination that does not exist")
    compared = [*evidence.states, *evidence.values]
    if not all(0 <= one.output < len(evidence.outputs) and evidence.outputs[one.output].ids for s in compared for one in s.wrong):
        raise ValueError("a wrong value names an output that does not exist or has no input")
    if not all(
        0 <= to < len(evidence.destinations)
        for to in (*evidence.windows, *evidence.totals, *evidence.by_content, *(one.destination for one in compared))
    ):
        raise ValueError("a window or a state names a destination that does not exist")
    numbers = [output.transaction for output in evidence.outputs] + [commit.transaction for commit in evidence.commits]
    if not all(transactions.UNIDENTIFIED <= number < len(evidence.transactions) for number in numbers):
        raise ValueError("an output or a commit names a transaction that does not exist")


def _upgrade(evidence: Evidence, run: Path) -> None:
    """Adds what schema 1 lacks from the transcript and trial.json. Without a transcript, no transaction is identified."""
    try:
        evidence.aborted = bool(json.loads((run / "trial.json").read_bytes())["spec"]["app"]["aborted"])
    except MALFORMED as error:
        raise _unreadable(run / "trial.json", error) from error
    logs = _transcript(run / TRANSCRIPT)
    evidence.transactions = transactions.identify(logs)
    batches = {(r.topic, r.batch.partition, r.offset): r.batch.transaction for records in logs.records.values() for r in records}
    commits = {
        ((*c.of, c.offset), c.batch.time_ms, c.batch.producer): c.batch.transaction for c in logs.commits if c.batch.outcome in VISIBLE
    }
    evidence.outputs = [one._replace(transaction=batches.get(one.place, one.transaction)) for one in evidence.outputs]
    evidence.commits = [one._replace(transaction=commits.get(one[:3], one.transaction)) for one in evidence.commits]
    evidence.other_topics = logs.other_topics(list(logs.records))
    evidence.held_up = sorted(logs.open_topics())
    if evidence.recovery == "stuck" and evidence.held_up:
        evidence.leave_recovery_undecided()


def _transcript(file: Path) -> Logs:
    logs = Logs()
    for number, line in enumerate(file.read_bytes().splitlines() if file.is_file() else (), 1):
        try:
            logs.add(json.loads(line))
        except MALFORMED as error:
            raise _unreadable(f"{file}:{number}", error) from error
    return logs
