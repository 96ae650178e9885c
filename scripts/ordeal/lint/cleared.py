"""Caches the files that passed clang-tidy. The key covers the file, every project header that it includes, and the settings.

Each entry is an empty file in the user's cache directory, shared by all clones. Findings are never cached.
"""

import hashlib
import os
import re
from pathlib import Path

from ordeal import paths

ENTRIES_MAX = 2000  # the oldest entries beyond this are deleted

_INCLUDE = re.compile(rb'^\s*#\s*include\s*"([^"]+)"', re.MULTILINE)


class Cleared:
    def __init__(self, build: Path, settings: bytes):
        """`build` contains the generated headers. `settings` covers everything else that the result depends on."""
        self._roots = (paths.ROOT, build / "generated")
        self._settings = settings
        self._directory = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache") / "ordeal" / "lint"
        self._texts: dict[str, bytes] = {}

    def key(self, name: str) -> str:
        seen: set[str] = set()
        waiting = [name]
        while waiting:
            at = waiting.pop()
            if at not in seen:
                seen.add(at)
                waiting += [found.decode(errors="replace") for found in _INCLUDE.findall(self._text(at))]
        total = hashlib.sha256(self._settings)
        for each in (name, *sorted(seen)):
            total.update(each.encode() + b"\0" + hashlib.sha256(self._text(each)).digest())
        return total.hexdigest()

    def knows(self, key: str) -> bool:
        return (self._directory / key).exists()

    def add(self, key: str) -> None:
        self._directory.mkdir(parents=True, exist_ok=True)
        (self._directory / key).touch()

    def forget_old(self) -> None:
        if not self._directory.is_dir():
            return
        entries = sorted(self._directory.iterdir(), key=lambda file: file.stat().st_mtime, reverse=True)
        for file in entries[ENTRIES_MAX:]:
            file.unlink(missing_ok=True)

    def _text(self, name: str) -> bytes:
        if name not in self._texts:
            found = next((root / name for root in self._roots if (root / name).is_file()), None)
            self._texts[name] = found.read_bytes() if found else b""
        return self._texts[name]
