"""Reads the known differences and their reasons from known.yaml, and writes their table into the manual.

A known difference covers one field of one test case at one version. One that no longer occurs fails the run.
"""

import re
from collections import defaultdict
from collections.abc import Iterable
from pathlib import Path

from ordeal import paths
from ordeal.conform.compare import Difference
from ordeal.errors import OrdealError

FILE = Path(__file__).with_name("known.yaml")
PAGE = paths.ROOT / "docs" / "broker" / "differences.md"
BEGIN, END = "<!-- known -->\n", "<!-- /known -->"

Key = tuple[str, str]  # the name of the test case, and the step and field
_VERSIONED = re.compile(r"(.*)@([\d,-]+)")


def _expanded(entry: dict[str, str]) -> Iterable[Key]:
    """Expands `{in: groups/join@2-4,6 groups/sync@1, at: 1.ErrorCode; 2.Leader}` into one key per test case, version and field."""
    for name in entry["in"].split():
        found = _VERSIONED.fullmatch(name)
        if not found:
            raise ValueError(f"'{name}' is not of the form CASE@VERSIONS")
        for part in found[2].split(","):
            first, _, last = part.partition("-")
            for version in range(int(first), int(last or first) + 1):
                yield from ((f"{found[1]}@{version}", place) for place in entry["at"].split("; "))


class Known:
    def __init__(self, file: Path = FILE):
        import yaml

        self.reasons: dict[Key, str] = {}
        try:
            for reason, entries in (yaml.safe_load(file.read_text()) or {}).items():
                self.reasons.update((key, reason) for entry in entries for key in _expanded(entry))
        except (OSError, ValueError, AttributeError, TypeError, KeyError, yaml.YAMLError) as error:
            raise OrdealError(f"the known differences cannot be read: {error}", f"each entry of {file.name} needs `in` and `at`") from error

    def reason(self, difference: Difference) -> str:
        """Returns the reason for a known difference, or an empty string for any other."""
        return self.reasons.get((difference.case, difference.place), "")

    def unneeded(self, compared: set[str], needed: Iterable[Difference]) -> list[str]:
        """Returns the known differences that did not occur in the test cases that were compared."""
        used = {(d.case, d.place) for d in needed}
        return [f"{name} {place}" for name, place in sorted(self.reasons.keys() - used) if name in compared]


def ranges(numbers: list[int]) -> str:
    parts: list[list[int]] = []
    for number in numbers:
        if parts and parts[-1][-1] == number - 1:
            parts[-1].append(number)
        else:
            parts.append([number])
    return ",".join(str(p[0]) if len(p) == 1 else f"{p[0]}-{p[-1]}" for p in parts)


def page(text: str, reasons: dict[Key, str]) -> str:
    """Returns the text of the manual page with an updated table of known differences."""
    rows: dict[str, set[Key]] = defaultdict(set)
    for key, reason in reasons.items():
        rows[reason].add(key)
    table = ["| Difference | Fields | Example test case |", "|---|---|---|"]
    table += [f"| {reason} | {len(places):,} | `{min((len(name), name) for name, _ in places)[1]}` |" for reason, places in rows.items()]
    begin, end = text.index(BEGIN) + len(BEGIN), text.index(END)
    return text[:begin] + ("\n".join(table) if rows else "None so far.") + "\n" + text[end:]
