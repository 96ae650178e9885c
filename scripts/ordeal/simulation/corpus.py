"""A directory of scenarios that reached rare points. Scenarios keep their meaning in other builds, whereas points do not."""

import hashlib
import random
import re
from pathlib import Path

from ordeal.campaign.entries import Entry
from ordeal.errors import usage
from ordeal.simulation.jobs import Source

OWN_FILE = re.compile(r"rare-[0-9a-f]{16}\.yaml")


class Corpus:
    """The user may add scenario files, which are run too and never removed."""

    def __init__(self, directory: Path):
        self._directory = directory
        self._passed: set[str] = set()
        try:
            directory.mkdir(parents=True, exist_ok=True)
            self._files = {file.read_text(encoding="utf-8-sig"): file for file in sorted(directory.glob("*.yaml"))}
        except (OSError, UnicodeError) as error:
            raise usage(f"--corpus {directory} cannot be read: {error}", "name a directory of UTF-8 scenario files") from error
        if "" in self._files:
            raise usage(f"--corpus: {self._files['']} is empty", "remove it")

    def scenarios(self, seed: int) -> list[str]:
        """A short search has no time for all of them, so their order varies."""
        return random.Random(seed).sample(list(self._files), len(self._files))

    def observe(self, source: Source, row: Entry) -> None:
        row["file"] = str(self._files[source.scenario])
        if row["exit"] == 0:
            self._passed.add(source.scenario)

    def save(self, sources: list[Source]) -> int:
        """Replaces the scenarios that have passed by these. Returns the number of files."""
        wanted = {source.as_scenario() for source in sources}
        for text in wanted - self._files.keys():
            file = self._directory / f"rare-{hashlib.sha256(text.encode()).hexdigest()[:16]}.yaml"
            partial = file.with_suffix(".partial")
            partial.write_text(text, encoding="utf-8")
            partial.replace(file)
        for file in (self._files[text] for text in self._passed - wanted):
            if OWN_FILE.fullmatch(file.name):
                file.unlink(missing_ok=True)
        return len(list(self._directory.glob("*.yaml")))
