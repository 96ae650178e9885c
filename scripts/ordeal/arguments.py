"""Parses the kinds of option value that several commands share."""

import re

from ordeal.errors import usage


def setting(text: str) -> tuple[str, str]:
    key, sign, value = text.partition("=")
    if not sign or not key:
        raise usage(f"--set {text}: write KEY=VALUE")
    return key.strip(), value.strip()


def seconds_of(text: str, option: str = "--time") -> float:
    found = re.fullmatch(r"(\d+(?:\.\d+)?)\s*(ms|s|m|h|)", text.strip())
    if not found:
        raise usage(f"{option} {text}: not a duration", "write 90s, 2m or 500ms")
    return float(found[1]) * {"ms": 0.001, "s": 1, "": 1, "m": 60, "h": 3600}[found[2]]
