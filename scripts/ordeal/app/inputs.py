"""Makes inputs that can be told apart, and says how many outputs each is to have.

An id has twelve digits: 7 (8 in an aborted transaction), a serial number, three check digits. So it survives changes of case,
splitting into words and JSON's numbers, and another number is seldom taken for one.
"""

import base64
import json
import re
import zlib
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from ordeal.app import user_code
from ordeal.errors import usage

if TYPE_CHECKING:
    from ordeal.app.declaration import App, Source

HEADER = "ordeal-id"
AMOUNTS = 1000  # so many inputs in a row have every amount once
ABORTED_EVERY = 100
Made = tuple[bytes | None, bytes, dict[str, bytes]]  # key, value, headers
Bounds = tuple[int, int | None]  # of an input's outputs: at least, at most


def make_id(serial: int, aborted: bool = False) -> int:
    stem = (8 if aborted else 7) * 10**8 + serial
    return stem * 1000 + zlib.crc32(b"%d" % stem) % 1000


def serial_of(number: int) -> int:
    return number // 1000 % 10**8


def is_id(number: int) -> bool:
    return number == make_id(serial_of(number), number >= 8 * 10**11)


def ids_in(data: bytes | None) -> list[int]:
    """Written in digits anywhere, or as the whole of a 64-bit number; each once."""
    data = data or b""
    found = [int.from_bytes(data)] if len(data) == 8 else map(int, re.findall(rb"(?<!\d)[78]\d{11}(?!\d)", data))
    return list(dict.fromkeys(filter(is_id, found)))


@dataclass(frozen=True)
class Fields:
    """What templates, expectations and a user's make() know of an input."""

    id: int
    key: str
    n: int  # its number among those of its key
    amount: int

    @classmethod
    def of(cls, number: int, keys: int) -> "Fields":
        serial = serial_of(number)
        return cls(number, f"k{serial % keys}", serial // keys, serial * 373 % AMOUNTS)


def fill(template: str, values: dict[str, str]) -> str:
    """Other braces stay, those of JSON and of `${shell}` too."""
    return re.sub(r"(?<!\$)\{(\w+)\}", lambda found: values.get(found[1], found[0]), template)


def maker(source: "Source", folder: Path) -> Callable[[Fields], Made]:
    def from_templates(fields: Fields) -> Made:
        values = {name: str(value) for name, value in vars(fields).items()}
        return None if source.key is None else fill(source.key, values).encode(), fill(source.value, values).encode(), {}

    if not source.python:
        return from_templates
    make = user_code.function(folder / source.python, "make")

    def as_bytes(value: object) -> bytes:
        if not isinstance(value, str | bytes):
            raise usage(f"{source.python}: make() gave {value!r} where text or bytes belong", "docs/app.md shows an example")
        return value.encode() if isinstance(value, str) else value

    def from_python(fields: Fields) -> Made:
        made = make(fields)
        made = made if isinstance(made, dict) else {"value": made}
        key, headers = made.get("key", from_templates(fields)[0]), made.get("headers") or {}
        if not isinstance(headers, dict):
            raise usage(f"{source.python}: make() gave {headers!r} as headers, where a dict belongs", "docs/app.md shows an example")
        return None if key is None else as_bytes(key), as_bytes(made.get("value")), {str(k): as_bytes(v) for k, v in headers.items()}

    return from_python


def expectation(text: str) -> Callable[[Fields, str], Bounds]:
    """Of an expression over the input's fields and its topic: a number, true or false, a range as (0, 2), or None for any."""

    def expect(fields: Fields, topic: str) -> Bounds:
        try:
            found = eval(code, vars(fields) | {"topic": topic})
        except Exception as error:
            raise usage(f"expect '{text}': {type(error).__name__}: {error}", "it may use id, key, n, amount and topic") from error
        match found:
            case None:
                return 0, None
            case int(count) if count >= 0:
                return int(count), int(count)
            case (int(low), int(high)) if 0 <= low <= high:
                return low, high
        raise usage(f"expect '{text}' gives {found!r}, which is no number of outputs", "docs/app.md shows the form")

    try:
        code = compile(text.strip(), "expect", "eval")
    except (SyntaxError, ValueError) as error:
        raise usage(f"expect '{text}' is no Python expression: {error}", "such as 1, or amount >= 500") from error
    return expect


class Feed:
    """The file that `ordeal-workload feed` reads, written a little ahead of it."""

    def __init__(self, app: "App", file: Path):
        self.app, self.file = app, file
        self.makers = [(source.topic, maker(source, Path(app.folder))) for source in app.inputs]
        self.lines = self.serial = 0
        self.lines_a_second = app.rate * (len(app.inputs) if app.joined else 1)

    def keep_ahead(self, taken: int, seconds: int = 10) -> None:
        rows: list[str] = []
        while self.lines + len(rows) < taken + seconds * self.lines_a_second:
            turn = self.makers if self.app.joined else [self.makers[self.serial % len(self.makers)]]
            rows += [self._line(topic, make, False) for topic, make in turn]
            if self.app.aborted and self.serial % (ABORTED_EVERY + 1) == ABORTED_EVERY:
                rows += [self._line(topic, make, True) for topic, make in turn]
            self.serial += 1
        with self.file.open("a") as file:
            file.writelines(rows)
        self.lines += len(rows)

    def _line(self, topic: str, make: Callable[[Fields], Made], aborted: bool) -> str:
        def text(data: bytes) -> str:
            return base64.b64encode(data).decode()

        number = make_id(self.serial, aborted)
        key, value, headers = make(Fields.of(number, self.app.keys))
        named = {name: text(data) for name, data in (headers | {HEADER: b"%d" % number}).items()}
        row = {"topic": topic, "key": None if key is None else text(key), "value": text(value), "headers": named, "aborted": aborted}
        return json.dumps(row) + "\n"
