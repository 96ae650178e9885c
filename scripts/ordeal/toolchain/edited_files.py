"""Lists the C++ files that are being edited, so that the build compiles them separately (cmake/Batches.cmake).

A file counts as edited if it differs from the last commit, or did so at an earlier build. Returning it to its batch after
each commit would recompile the entire batch. Building all targets resets the list, which matches CI.
"""

import re
import subprocess
from pathlib import Path

from ordeal import paths

APART_MAX = 20  # beyond this number, files compile faster in their batches than separately
EDITED, ADDED = "ORDEAL_EDITED", "ORDEAL_ADDED"


def update(directory: Path, all_targets: bool, draft: bool = False) -> None:
    """Writes the list into a build directory if it has changed, which makes CMake run again.

    With `draft`, the listed files are not optimised.
    """
    file = directory / "apart.cmake"
    known = file.read_text() if file.is_file() else ""
    kinds: dict[str, str] = {}
    if not all_targets:
        kinds = dict.fromkeys(_git("diff", "--name-only", "HEAD"), EDITED)
        kinds |= dict.fromkeys(_git("ls-files", "--others", "--exclude-standard"), ADDED)
        kinds |= {name: kind for kind, names in re.findall(rf"set\(({EDITED}|{ADDED})([^)]*)\)", known) for name in names.split()}
    there = [name for name in kinds if (paths.ROOT / name).is_file()]
    newest = sorted(there, key=lambda name: (paths.ROOT / name).stat().st_mtime, reverse=True)[:APART_MAX]
    text = ""
    for kind in (EDITED, ADDED):
        text += "\n  ".join([f"set({kind}", *sorted(name for name in newest if kinds[name] == kind)]) + ")\n"
    if draft and newest:
        text += "set(ORDEAL_DRAFT ON)\n"
    if text != known:
        file.write_text(text)


def _git(*arguments: str) -> list[str]:
    """Returns the C++ files that a git command lists, or an empty list if git is not available."""
    try:
        done = subprocess.run(["git", *arguments, "--", "*.cpp"], cwd=paths.ROOT, capture_output=True, text=True)
    except OSError:
        return []
    return done.stdout.split("\n")[:-1] if done.returncode == 0 else []
