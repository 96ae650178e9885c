"""Selects the files to lint: all C++ and Python files that git does not ignore, except those listed in old_files.txt.

That list can only shrink. A moved file's line is updated, a deleted file's line is removed, and no line is added.
"""

from collections import Counter
from dataclasses import dataclass
from pathlib import Path, PurePath

from ordeal import checkout, paths
from ordeal.errors import OrdealError, usage

OLD_FILES = "scripts/ordeal/lint/old_files.txt"
CEILING = 1165  # the maximum length of OLD_FILES, which never increases: fix a new file instead of listing it

CPP = (".h", ".hpp", ".cpp", ".cc")
TEST_DIRECTORIES = ("scripts/tests/", "scripts/trials/", "faults/real/nemesis_tests/")


@dataclass(frozen=True)
class Finding:
    file: str
    line: int
    text: str

    def __str__(self) -> str:
        return f"{self.file}:{self.line}: {self.text}"


def is_cpp(name: str) -> bool:
    return name.endswith(CPP)


def is_python(name: str) -> bool:
    """Returns whether this is a .py file, or a script without a suffix that has a Python shebang."""
    if PurePath(name).suffix:
        return name.endswith(".py")
    with open(paths.ROOT / name, "rb") as file:
        first = file.readline(200)
    return first.startswith(b"#!") and b"python" in first


def is_python_test(name: str) -> bool:
    path = PurePath(name)
    named = path.name == "conftest.py" or path.name.startswith("test_") or path.name.endswith("_test.py")
    return named or name.startswith(TEST_DIRECTORIES) or "fakes" in path.parts


def old_files() -> list[str]:
    try:
        return (paths.ROOT / OLD_FILES).read_text().splitlines()
    except OSError as error:
        raise OrdealError(f"the list of old files cannot be read: {error}", f"git checkout {OLD_FILES}") from error


def new_files() -> list[str]:
    """Returns the files to lint, relative to the root."""
    old = set(old_files())
    return [name for name in checkout.files() if name not in old and (is_cpp(name) or is_python(name))]


def within(names: list[str], wanted: list[str]) -> list[str]:
    """Returns the names that are at or below one of the wanted paths, which are relative to the working directory."""
    places = [Path(argument).resolve() for argument in wanted]
    for argument, place in zip(wanted, places):
        if not place.exists():
            raise usage(f"{argument} does not exist")
        if not place.is_relative_to(paths.ROOT):
            raise usage(f"{argument} is not in {paths.ROOT}")
    return [name for name in names if any((paths.ROOT / name).is_relative_to(place) for place in places)]


def wrong_lines(new: list[str]) -> list[Finding]:
    """Returns the errors in the list of old files."""
    lines, found = old_files(), []
    same_name = {PurePath(name).name: name for name in new}
    for number, name in enumerate(lines, 1):
        if not (paths.ROOT / name).is_file():
            moved = same_name.get(PurePath(name).name)
            advice = f"if it moved to {moved}, update the line" if moved else "update the line if the file moved"
            found.append(Finding(OLD_FILES, number, f"'{name}' does not exist; {advice}, or remove the line"))
    return found + _grown(lines)


def _grown(lines: list[str]) -> list[Finding]:
    """The list may be no longer than CEILING, nor than any version of it that was committed."""
    limit, before = CEILING, lines[:CEILING]
    commits = checkout.git("log", "--format=%H", "--", OLD_FILES).split()
    if commits:
        counts = [row.split(":") for row in checkout.git("grep", "-c", "", *commits, "--", OLD_FILES).splitlines()]
        fewest, commit = min(((int(count), commit) for commit, _, count in counts), key=lambda pair: pair[0])
        if fewest <= limit:
            limit, before = fewest, checkout.git("show", f"{commit}:{OLD_FILES}").splitlines()
    if len(lines) <= limit:
        return []
    why = f"the list must not grow, but has {len(lines)} lines instead of {limit}: remove this line and fix the file"
    known, found = Counter(before), []
    for number, name in enumerate(lines, 1):
        if not known[name]:
            found.append(Finding(OLD_FILES, number, f"'{name}' was added; {why}"))
        known[name] -= 1
    return found
