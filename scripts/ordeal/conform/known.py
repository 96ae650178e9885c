"""Reads the differences that are wanted, each with its reason (known.yaml), and writes their table into the docs.

An excuse is for one field of one conversation at one version, and one that nothing needs any more is a failure.
"""

import re
from collections import defaultdict
from collections.abc import Iterable
from pathlib import Path

from ordeal import paths
from ordeal.conform.compare import Difference
from ordeal.errors import OrdealError

WANTED = Path(__file__).with_name("known.yaml")
PAGE = paths.ROOT / "docs" / "broker" / "differences.md"
BEGIN, END = "<!-- known -->\n", "<!-- /known -->"

Excuse = tuple[str, str]  # the conversation's name, and the place in it
_VERSIONED = re.compile(r"(.*)@([\d,-]+)")


def _expanded(entry: dict[str, str]) -> Iterable[Excuse]:
    """`{in: groups/join@2-4,6 groups/sync@1, at: 1.ErrorCode; 2.Leader}`: one excuse a conversation, version and place."""
    for name in entry["in"].split():
        found = _VERSIONED.fullmatch(name)
        if not found:
            raise ValueError(f"'{name}' names no conversation at a version")
        for part in found[2].split(","):
            first, _, last = part.partition("-")
            for version in range(int(first), int(last or first) + 1):
                yield from ((f"{found[1]}@{version}", place) for place in entry["at"].split("; "))


class Known:
    def __init__(self, wanted: Path = WANTED):
        import yaml

        self.reasons: dict[Excuse, str] = {}
        try:
            for reason, entries in (yaml.safe_load(wanted.read_text()) or {}).items():
                self.reasons.update((excuse, reason) for entry in entries for excuse in _expanded(entry))
        except (OSError, ValueError, AttributeError, TypeError, KeyError, yaml.YAMLError) as error:
            raise OrdealError(f"the known differences cannot be read: {error}", f"each entry of {wanted.name} has `in` and `at`") from error

    def reason(self, difference: Difference) -> str:
        """Empty for a difference that nobody knows."""
        return self.reasons.get((difference.case, difference.place), "")

    def unneeded(self, held: set[str], needed: Iterable[Difference]) -> list[str]:
        """Excuses of conversations that were held, and had no use for them."""
        used = {(d.case, d.place) for d in needed}
        return [f"{name} {place}" for name, place in sorted(self.reasons.keys() - used) if name in held]


def ranges(numbers: list[int]) -> str:
    parts: list[list[int]] = []
    for number in numbers:
        if parts and parts[-1][-1] == number - 1:
            parts[-1].append(number)
        else:
            parts.append([number])
    return ",".join(str(p[0]) if len(p) == 1 else f"{p[0]}-{p[-1]}" for p in parts)


def page(text: str, reasons: dict[Excuse, str]) -> str:
    """The text of the docs page with its table of wanted differences."""
    rows: dict[str, set[Excuse]] = defaultdict(set)
    for excuse, reason in reasons.items():
        rows[reason].add(excuse)
    table = ["| reason | fields | in conversations such as |", "|---|---|---|"]
    table += [f"| {reason} | {len(places):,} | `{min((len(name), name) for name, _ in places)[1]}` |" for reason, places in rows.items()]
    begin, end = text.index(BEGIN) + len(BEGIN), text.index(END)
    return text[:begin] + ("\n".join(table) if rows else "None so far.") + "\n" + text[end:]
