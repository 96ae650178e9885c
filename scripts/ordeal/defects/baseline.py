"""A baseline file lists a broker's expected failures: findings of trials, and test cases of `ordeal conform`, which have a slash."""

import argparse
import re
from collections import Counter
from collections.abc import Iterable, Sequence
from pathlib import Path

FILE = "baseline.txt"
REASON = "the baseline lists it"
HEADER = "# Expected failures, for --baseline. In a name, * stands for any text.\n"
_COMMENT = re.compile(r"(^|\s)#.*")
_FINDING = re.compile(r"[\w*.-]+")


def add_option(parser: argparse._ActionsContainer) -> None:
    text = f"do not fail for the expected failures in this file, and report those that are gone; a failed run writes one, as {FILE}"
    parser.add_argument("--baseline", type=read, default=[], metavar="FILE", help=text)


def read(file: str) -> list[str]:
    try:
        content = Path(file).read_bytes()
        text = content.decode("utf-16" if content.startswith((b"\xff\xfe", b"\xfe\xff")) else "utf-8-sig")
    except (OSError, UnicodeError) as error:
        raise argparse.ArgumentTypeError(f"{file} cannot be read: {getattr(error, 'strerror', '') or error}") from error
    entries = []
    for number, line in enumerate(text.splitlines(), 1):
        if not (entry := _COMMENT.sub("", line).strip()):
            continue
        if not ((is_test_case(entry) and entry.isprintable()) or _FINDING.fullmatch(entry)):
            raise argparse.ArgumentTypeError(f"{file}:{number}: {entry[:80]!r} is neither a finding nor a test case; write one per line")
        entries.append(entry)
    return list(dict.fromkeys(entries))


def is_test_case(entry: str) -> bool:
    return "/" in entry


def matches(entry: str, name: str) -> bool:
    """An entry without a version stands for all versions of a test case."""
    if is_test_case(entry) != is_test_case(name):
        return False
    if "*" not in entry:
        return entry in (name, name.rpartition("@")[0])
    return bool(re.fullmatch(".*".join(map(re.escape, re.split(r"\*+", entry))) + r"(@\d+)?", name))


def lists(entries: Iterable[str], name: str) -> bool:
    return any(matches(entry, name) for entry in entries)


def gone(entries: Sequence[str], passed: Sequence[str], failed: Sequence[str]) -> list[str]:
    """Returns the entries that match something that was tested, and nothing that has failed."""
    return [one for one in entries if any(matches(one, name) for name in passed) and not any(matches(one, name) for name in failed)]


def generalized(findings: Sequence[str]) -> list[str]:
    """A defect that breaks a rule in several situations will break it in others next time, so one entry stands for all of them."""
    counts = Counter(name.partition(".")[0] for name in findings)
    return [f"{rule}.*" if dot and counts[rule] > 1 else name for name in findings for rule, dot, _ in [name.partition(".")]]


def text_of(entries: Iterable[str], failed: Iterable[str]) -> str:
    """Returns the earlier entries, followed by the failures that they lack."""
    earlier = list(entries)
    return HEADER + "".join(f"{entry}\n" for entry in (*earlier, *sorted({name for name in failed if not lists(earlier, name)})))
