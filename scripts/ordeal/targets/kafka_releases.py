"""The releases of Apache Kafka, in order."""

import re

from ordeal.errors import usage

LINES = ("4.0", "4.1", "4.2", "4.3", "4.4")
PATCHES_MAX = 20


def number(version: str) -> tuple[int, ...]:
    if not re.fullmatch(r"\d+(\.\d+){2,3}", version):
        raise usage(f"'{version}' is not a Kafka version", "write it in full, as in 4.3.1")
    return tuple(map(int, version.split(".")))


def between(oldest: str, newest: str) -> list[str]:
    """Returns both releases and those on the way from one to the other.

    Only the patch releases of the newest line are on that way. Those of older lines may have backports of later fixes.
    """
    if number(oldest) >= number(newest):
        raise usage(f"{oldest}..{newest}: the first release must be older than the second")
    line, _, patch = newest.rpartition(".")
    releases = {*(f"{one}.0" for one in LINES), *(f"{line}.{earlier}" for earlier in range(min(int(patch), PATCHES_MAX)))}
    return [oldest, *sorted((one for one in releases if number(oldest) < number(one) < number(newest)), key=number), newest]
