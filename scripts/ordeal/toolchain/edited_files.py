"""Lists the C++ files that are being edited, so that the build compiles them separately (cmake/Batches.cmake).

They are those that differ from the last commit, and those that did at earlier builds: a file that went back to its batch
after each commit would have all of the batch compiled again. Building everything starts afresh, as CI does.
"""

import re
import subprocess
from pathlib import Path

from ordeal import paths

APART_MAX = 20  # more files than that are compiled sooner in their batches than alone
EDITED, ADDED = "ORDEAL_EDITED", "ORDEAL_ADDED"


def update(folder: Path, whole: bool, draft: bool = False) -> None:
    """Writes the list into a build directory if it has changed, which makes CMake run again. With `draft` the files
    are not optimised."""
    file = folder / "apart.cmake"
    known = file.read_text() if file.is_file() else ""
    kinds: dict[str, str] = {}
    if not whole:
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


def _git(*words: str) -> list[str]:
    """The C++ files that a git command lists; none where there is no git."""
    try:
        done = subprocess.run(["git", *words, "--", "*.cpp"], cwd=paths.ROOT, capture_output=True, text=True)
    except OSError:
        return []
    return done.stdout.split("\n")[:-1] if done.returncode == 0 else []
