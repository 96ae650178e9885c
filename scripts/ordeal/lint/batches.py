"""Checks neighboring files in one run of clang-tidy, which spends most of its time on the library headers that they share.

The sources are concatenated, not included, because some checks apply only to the main file.
"""

import json
import re
import tempfile
from collections import defaultdict
from pathlib import Path

from ordeal import paths
from ordeal.lint import tools

FILES_MIN = 3  # smaller batches save nothing


def of(names: list[str]) -> list[list[str]]:
    """Groups the files that have the same compiler flags. A batch of several files begins with a source."""
    groups = defaultdict(list)
    for name in sorted(names, key=lambda name: (name.endswith(".h"), name)):
        groups[Path(name).parent, Path(name).stem.endswith(("_test", "_fuzz"))].append(name)
    found = []
    for group in groups.values():
        found += [group] if len(group) >= FILES_MIN and group[0].endswith(".cpp") else [[name] for name in group]
    return found


def first_includes(batch: list[str]) -> dict[str, str]:
    """Maps headers to a source that includes them first. Such a header compiles alone if that source does."""
    found = {}
    for source in (name for name in batch if name.endswith(".cpp")):
        first = re.match(r'(?://.*\n|\n)*#include "(.+\.h)"', (paths.ROOT / source).read_text(errors="replace"))
        if first and first[1] in batch:
            found[first[1]] = source
    return found


def is_clean(command: tuple[str, ...], batch: list[str]) -> bool:
    """A finding may also come from the concatenation, so only a check of the single files can report one."""
    headers = [name for name in batch if name.endswith(".h")]
    parts = [f'#include "{paths.ROOT / name}"'.encode() if name in headers else (paths.ROOT / name).read_bytes() for name in batch]
    with tempfile.TemporaryDirectory() as scratch:
        joined, overlay = Path(scratch) / "batch.cpp", Path(scratch) / "overlay.json"
        joined.write_bytes(b"\n".join(parts) + b"\n")
        in_place_of_first = {"type": "file", "name": str(paths.ROOT / batch[0]), "external-contents": str(joined)}
        overlay.write_text(json.dumps({"version": 0, "use-external-names": False, "roots": [in_place_of_first]}))
        reported = "|".join(f"{re.escape(name)}$" for name in headers) or "^$"
        return tools.run("clang-tidy", (*command, f"--vfsoverlay={overlay}", f"--header-filter={reported}"), batch[:1]).ok
