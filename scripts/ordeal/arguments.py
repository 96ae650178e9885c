"""Parses the kinds of option value that several commands share."""

import math
import re
from argparse import ArgumentTypeError

from ordeal.errors import usage

NUMBER = r"\d+(?:\.\d+)?"
UNIT_S = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "s": 1, "m": 60, "h": 3600}
SPELLINGS = {
    "ms": ("ms", "msec", "millisecond", "milliseconds"),
    "s": ("s", "sec", "secs", "second", "seconds"),
    "m": ("m", "min", "mins", "minute", "minutes"),
    "h": ("h", "hr", "hrs", "hour", "hours"),
}
SPELLED_UNIT_S = {spelling: UNIT_S[unit] for unit, spellings in SPELLINGS.items() for spelling in spellings}
DURATION_PART = re.compile(rf"({NUMBER})\s*([a-z]+)\s*")
PLAN_DURATION = re.compile(rf"(?:{NUMBER}(?:{'|'.join(UNIT_S)}))+")  # what plans and the simulator accept


def setting(text: str) -> tuple[str, str]:
    key, sign, value = text.partition("=")
    if not sign or not key:
        raise usage(f"--set {text}: write KEY=VALUE")
    return key.strip(), value.strip()


def _seconds(text: str) -> float | None:
    """Reads 90, 90s, 5min or 1m30s. Only a number on its own needs no unit, because 1h30 could mean minutes or seconds."""
    text = text.strip()
    if re.fullmatch(NUMBER, text):
        return float(text)
    parts = DURATION_PART.findall(text)
    if not parts or DURATION_PART.sub("", text) or any(unit not in SPELLED_UNIT_S for _, unit in parts):
        return None
    return sum(float(number) * SPELLED_UNIT_S[unit] for number, unit in parts)


def seconds_of(text: str, option: str = "--time") -> float:
    found = _seconds(text)
    if found is None:
        raise usage(f"{option} {text}: not a duration", "write 90s, 5min, 1m30s or 500ms")
    return found


def seconds_in(duration: str) -> float:
    """Converts a duration that the nemesis has validated and printed. An empty string is 0."""
    return sum(float(number) * UNIT_S[unit] for number, unit in re.findall(r"([\d.]+)([a-z]+)", duration))


def shard_of(text: str) -> tuple[int, int]:
    found = re.fullmatch(r"(\d+)/(\d+)", text)
    if not found or not 1 <= int(found[1]) <= int(found[2]):
        raise usage(f"--shard {text}: write I/N, where I is from 1 to N", "for example, --shard 2/4")
    return int(found[1]), int(found[2])


def positive(text: str) -> int:
    if not text.isdecimal() or int(text) < 1:
        raise ArgumentTypeError("must be at least 1")
    return int(text)


def positive_duration(text: str) -> float:
    if found := _seconds(text):
        return found
    raise ArgumentTypeError(f"{text} is not a positive duration, such as 90s or 2m")


def plan_duration(text: str) -> str:
    """Respells a duration for the simulator. One that it accepts stays as it is, because ledgers compare the text."""
    if PLAN_DURATION.fullmatch(text):
        return text
    return f"{positive_duration(text):f}".rstrip("0").removesuffix(".") + "s"


def whole_seconds(text: str) -> str:
    """Respells a duration for the checker, rounded up. The checker itself rejects any other text."""
    found = _seconds(text)
    return text if found is None else str(math.ceil(found))


def acks(text: str) -> str:
    """Kafka's clients take -1 for all."""
    return "all" if text == "-1" else text


def without(argv: list[str], *options: str) -> list[str]:
    """Returns the arguments without these options and their values."""
    words, skip = [], False
    for word in argv:
        if skip:
            skip = False
        elif word in options:
            skip = True
        elif word.partition("=")[0] not in options:
            words.append(word)
    return words
