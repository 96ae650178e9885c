"""Records the outcomes of a campaign, and decides which earlier ones can be reused."""

import dataclasses
import fcntl
import hashlib
import json
import os
import re
import time
from collections.abc import Iterable
from pathlib import Path
from typing import cast

from ordeal import facts, paths, runs
from ordeal.campaign import documents
from ordeal.campaign.entries import Entry
from ordeal.config.spec import Spec
from ordeal.errors import HARNESS, VIOLATION, usage
from ordeal.tail import Tail, append
from ordeal.toolchain.build import TRIAL_TARGETS

FILE, UNFINISHED = "ledger.jsonl", "unfinished.json"
ALWAYS = ("folder", "digest", "cpu_ms", "simulated_s")  # stored as null if an outcome lacks them


class Ledger:
    """Campaigns of one name share a file. Only the last one continues, and only if it lacks one of the wanted jobs."""

    def __init__(self, file: Path, fingerprint: str, wanted: Iterable[str] | None):
        file.parent.mkdir(parents=True, exist_ok=True)
        rows = [{key: value for key, value in row.items() if value is not None or key not in ALWAYS} for row in Tail(file).read()]
        latest = str(rows[-1].get("campaign")) if rows else ""
        own = rows if latest.startswith(fingerprint) else []
        usable = (row for row in own if row.get("campaign") == latest and row["exit"] != HARNESS and not row.get("repeat"))
        self.rows = {row["job"]: cast("Entry", row) for row in usable}
        continues = bool(own)
        if own and wanted is not None:
            continues = not self.rows.keys() >= (keys := set(wanted))
            self.rows = {key: row for key, row in self.rows.items() if continues and (key in keys or row.get("origin", "seed") != "seed")}
        self.file, self.id = file, latest if continues else f"{fingerprint}-{len(rows)}"
        self.commit = facts.versions().get("commit", "")
        failed = (row for row in rows if row.get("exit") == VIOLATION or row.get("code") == "differs")
        self.findings = {file.parent / Path(row["folder"]).name for row in failed if row.get("folder")}

    def record(self, row: Entry) -> None:
        self.rows[row["job"]] = row
        append(self.file, {"commit": self.commit, **dict.fromkeys(ALWAYS), **row, "campaign": self.id})

    def close(self, is_finished: bool) -> bool:
        """Returns whether the campaign needs --out to be resumed."""
        return False


class OwnLedger(Ledger):
    """A campaign in a directory of its own, which --out may name again while it is unfinished."""

    def __init__(self, name: str, out: str | None, fingerprint: str):
        resumes = bool(out) and Path(out or "", UNFINISHED).is_file()
        self._marker = (Path(out or "").resolve() if resumes else runs.create(name, out)) / UNFINISHED
        if not resumes:
            self._marker.write_text(json.dumps({"schema": 1, "fingerprint": fingerprint, "new_seed": int(time.time()) * 1000}) + "\n")
        stored = documents.document(self._marker, fingerprint=str, new_seed=int)
        if stored["fingerprint"] != fingerprint:
            raise usage(f"--out {out} holds an unfinished campaign with other options, files or programs", "name a new directory")
        self.new_seed: int = stored["new_seed"]  # for a command whose seeds come from the clock
        self._lock = self._marker.open("a")
        try:
            fcntl.flock(self._lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError as error:
            raise usage(f"--out {out} is in use by a running campaign", "name a new directory") from error
        super().__init__(self._marker.with_name(FILE), fingerprint, None)

    def close(self, is_finished: bool) -> bool:
        with self._lock:
            if is_finished or not self.rows:
                self._marker.unlink()
            return self._marker.exists()


def fingerprint(options: object, programs: Iterable[str]) -> str:
    """Hashes the commit, the resolved options, the files that they name, and these programs of Ordeal."""
    digest = hashlib.sha256(json.dumps([facts.versions().get("commit"), options], sort_keys=True, default=str).encode())
    for name in [*sorted(set(filter(os.path.isfile, _words(options)))), *(str(paths.binary(name)) for name in programs)]:
        if os.access(name, os.R_OK):
            with open(name, "rb") as file:
                digest.update(hashlib.file_digest(file, "sha256").digest())
    return digest.hexdigest()[:16]


def fingerprint_of_trials(specs: Iterable[Spec], options: object = None) -> str:
    resolved = [dataclasses.asdict(spec) | dict.fromkeys(("seed", "command", "consented", "out")) for spec in specs]
    return fingerprint([resolved, options], TRIAL_TARGETS)


def _words(value: object) -> list[str]:
    """Returns the strings in a value, and the words of those that are commands."""
    if isinstance(value, str):
        return [value, *value.split("'"), *value.split('"'), *re.split(r"[\s=]+", value)]
    parts = value.values() if isinstance(value, dict) else value if isinstance(value, list | tuple) else ()
    return [word for part in parts for word in _words(part)]
