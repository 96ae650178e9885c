"""Generates inputs with unique ids, and evaluates how many outputs each must have.

An id has twelve digits: a 7 (an 8 in an aborted transaction), a serial number and three check digits. This format survives case
conversion, splitting into words and conversion to a JSON number, and other numbers are rarely mistaken for it.
A field of 32 bits gets a narrow form with ten digits, which is widened again when the outputs are read.
"""

import re
import zlib
from collections.abc import Callable
from dataclasses import dataclass

from ordeal.errors import usage

HEADER, POISON_HEADER = "ordeal-id", "ordeal-poison"
KEY_LIFETIME = 20  # the number of inputs after which a key is retired, if keys are retired
AMOUNTS = 1000  # this many consecutive inputs contain every amount once
ANY = (0, None)  # the bounds of an input that may have any number of outputs
ONE_OR_NONE = "(0, 1)"
WINDOW, LAST = "window", "last"  # expectations that depend on other inputs; the collector completes their bounds
NARROW_SERIALS = 700_000  # the narrow forms of later ids would look like today's Unix times
PLACEHOLDER = re.compile(r"(?<!\$)\{(\w+)\}")
InputRecord = tuple[bytes | None, bytes, dict[str, bytes]]  # key, value, headers
Bounds = tuple[int, int | None]  # the minimum and maximum number of outputs of an input


def make_id(serial: int, aborted: bool = False) -> int:
    stem = (8 if aborted else 7) * 10**8 + serial
    return stem * 1000 + zlib.crc32(b"%d" % stem) % 1000


def serial_of(number: int) -> int:
    return number // 1000 % 10**8


def is_id(number: int) -> bool:
    return number == make_id(serial_of(number), number >= 8 * 10**11)


def narrow_id(number: int) -> int:
    """Returns a 1 and the last nine digits. In an aborted transaction, that is a 2, the serial number and two check digits."""
    if (serial := serial_of(number)) >= NARROW_SERIALS:
        raise usage(f"an id of 32 bits allows only {NARROW_SERIALS:,} inputs", "lower --time or --rate, or put {id} into a wider field")
    return 2 * 10**9 + serial * 100 + number % 100 if number >= 8 * 10**11 else 10**9 + number % 10**9


def wide_id(number: int) -> int:
    """Reverses narrow_id(), and returns any other number unchanged."""
    aborted = number >= 2 * 10**9
    serial = number % 10**9 // (100 if aborted else 1000)
    return found if serial < NARROW_SERIALS and narrow_id(found := make_id(serial, aborted)) == number else number


def widened(data: bytes) -> bytes:
    """Replaces each narrow id in a text, or one that is a 32-bit integer, with the twelve digits."""
    if len(data) == 4 and is_id(number := wide_id(int.from_bytes(data))):
        return b"%d" % number
    return re.sub(rb"(?<!\d)[12]\d{9}(?!\d)", lambda found: b"%d" % wide_id(int(found[0])), data)


def ids_in(data: bytes | None) -> list[int]:
    """Returns the distinct ids that appear as decimal digits in the data. Eight bytes are read as one 64-bit integer."""
    data = data or b""
    found = [int.from_bytes(data)] if len(data) == 8 else map(int, re.findall(rb"(?<!\d)[78]\d{11}(?!\d)", data))
    return list(dict.fromkeys(filter(is_id, found)))


@dataclass(frozen=True)
class Fields:
    """The fields of an input that templates, expectations and a user's make() can use."""

    id: int
    key: str
    n: int  # the sequence number within its key
    amount: int

    @classmethod
    def of(cls, number: int, keys: int, retiring: bool = False) -> Fields:
        """Keys are retired in turn, so that at any time some are new and some are near their end."""
        serial = serial_of(number)
        n, key = divmod(serial, keys)
        if retiring:
            generation, age = divmod(n + key % KEY_LIFETIME, KEY_LIFETIME)
            n, key = min(n, age), key + generation * keys
        return cls(number, f"k{key}", n, serial * 373 % AMOUNTS)


def fill(template: str, values: dict[str, str]) -> str:
    """Replaces each known `{name}`. Other braces, such as those of JSON and of `${shell}`, are left unchanged."""
    return PLACEHOLDER.sub(lambda found: values.get(found[1], found[0]), template)


def expectation(text: str) -> Callable[[Fields, str], Bounds]:
    """Compiles an expression over an input's fields and topic. It evaluates to a count, a boolean, a range (0, 2), or None for any."""

    def expect(fields: Fields, topic: str) -> Bounds:
        try:
            found = eval(code, vars(fields) | {"topic": topic, "serial_of": serial_of})
        except Exception as error:
            raise usage(
                f"expect '{text}': {type(error).__name__}: {error}", "the expression may use id, key, n, amount and topic"
            ) from error
        match found:
            case None:
                return 0, None
            case int(count) if count >= 0:
                return int(count), int(count)
            case (int(low), int(high)) if 0 <= low <= high:
                return low, high
        raise usage(f"expect '{text}' evaluates to {found!r}, which is not a number of outputs", "see docs/reference/application.md")

    try:
        code = compile({WINDOW: "1", LAST: ONE_OR_NONE}.get(text, text).strip(), "expect", "eval")
    except (SyntaxError, ValueError) as error:
        raise usage(f"expect '{text}' is not a Python expression: {error}", "valid examples are 1 and amount >= 500") from error
    return expect
