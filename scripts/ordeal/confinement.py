"""Keeps values from plans, scenarios and stored runs from becoming paths outside the run directory."""

import hashlib
import os
import re
from collections.abc import Mapping
from pathlib import Path

from ordeal.errors import usage

NAME_BYTES_MAX = 200  # File systems allow 255; the rest is for the prefixes and suffixes that callers add.
PATH_SETTING = re.compile(r".*\.dirs?|ordeal\.trace\.file")


def directory_name(text: str) -> str:
    """Returns the text if it is usable as one path component, and otherwise a similar name that other texts do not map to."""
    name = re.sub(r"[/\x00-\x1f\x7f\ud800-\udfff]|^\.(?=\.?$)", "_", text).encode()[:NAME_BYTES_MAX].decode(errors="ignore")
    return name if name == text else f"{name}-{hashlib.sha256(ascii(text).encode()).hexdigest()[:8]}"


def version(text: str, what: str) -> str:
    """Returns a version that is safe in the name of a cache directory. No release has any other kind."""
    if not re.fullmatch(r"\w[\w.+-]{0,99}", text, re.ASCII):
        raise usage(f"{what} {text!r} is not a version", "write it as in 4.1.0")
    return text


def check_broker_settings(settings: Mapping[str, object], source: str) -> None:
    """Rejects settings from a file that would make a broker write or delete outside its own directory, which is its working directory."""
    for key, given in settings.items():
        name, value = str(key).strip(), str(given).strip()
        if not re.fullmatch(r"[\w.-]+", name) or re.search(r"[\r\n]", value):
            raise usage(f"{source}: the broker setting {name!r} is not one name with one line as its value", "write each setting by itself")
        places = [Path(part.strip()) for part in value.split(",")]
        # A properties file decodes backslash escapes, which could spell any path.
        if PATH_SETTING.fullmatch(name) and ("\\" in value or any(place.is_absolute() or ".." in place.parts for place in places)):
            raise usage(
                f"{source}: the broker setting {name}={value} points outside the run directory",
                "remove it; --out DIR puts the whole run elsewhere",
            )


def check_not_overwritten(source: str | None, outputs: Mapping[str, str | None]) -> None:
    """Rejects an output file, given by its option, that is the input under the same or another name."""
    for option, output in outputs.items():
        if source and output and os.path.isfile(source) and os.path.isfile(output) and os.path.samefile(source, output):
            raise usage(f"{option} {output} would overwrite the input {source}", "name another file")
