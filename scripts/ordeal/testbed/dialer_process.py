"""Starts the process of dialer.py in a network that a nemesis has set up."""

import contextlib
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from ordeal.errors import OrdealError
from ordeal.testbed import dialer
from ordeal.testbed.nemesis import Nemesis

START_S = 30  # for a Python process, also on a slow machine


@contextlib.contextmanager
def opened(nemesis: Nemesis, directory: Path) -> Iterator[dialer.Dialer]:
    log = str(directory / "door.log")
    with tempfile.TemporaryDirectory(prefix="ordeal-door-") as scratch:  # a Unix socket's path has to be short
        path = Path(scratch) / "door"
        with contextlib.closing(dialer.Dialer(path)) as made:
            argv = [sys.executable, dialer.__file__, str(path)]
            name = Path(scratch).name  # an earlier dialer may not have exited yet
            nemesis.call("spawn", id=name, kind="client", host="harness", argv=argv, cwd=str(directory), stdout=log, stderr=log)
            try:
                made.wait(START_S)
            except TimeoutError as error:
                raise OrdealError("the process that dials into the trial's network did not start", f"its log: {log}") from error
            yield made
