"""Downloads jars with Maven."""

import contextlib
import re
import shutil
import subprocess
import tempfile
import threading
from collections.abc import Sequence
from pathlib import Path

from ordeal.errors import OrdealError
from ordeal.locks import locked
from ordeal.terminal import Terminal

PLUGIN = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0"
DOWNLOAD_S = 1800  # only a stalled connection takes this long
DOWNLOADED = re.compile(r"Downloaded from \S+: \S+?([^/\s]+) \(([\d.]+) ([kM]?B)")
MEGABYTES = {"B": 1e-6, "kB": 1e-3, "MB": 1}
ADVICE = ("re-run Maven", "Re-run Maven", "For more information", "cwiki")  # Maven appends this to every error


def download(arguments: Sequence[str], expected: Path, what: str, alternative: str, terminal: Terminal | None = None) -> Path:
    """Lets Maven fill the directory of `expected`, whose name may be a pattern, and returns that file. `alternative` needs no Maven."""
    otherwise = f", or {alternative}" if alternative else ""
    if not shutil.which("mvn"):
        raise OrdealError(f"{what} is downloaded with Maven, but mvn is not installed", f"apt-get install -y maven{otherwise}")
    directory = expected.parent.resolve()
    directory.mkdir(exist_ok=True)
    code, lines = _run(["mvn", "-B", *arguments, f"-DoutputDirectory={directory}"], directory, terminal)
    if code == 0 and (found := next(directory.glob(expected.name), None)):
        return found
    raise OrdealError(f"Maven could not fetch {what}", f"check the version and the network{otherwise}", detail=_errors(lines))


def fetch(artifacts: Sequence[str], jar: Path, what: str, alternative: str = "") -> Path:
    """Stores the first of these artifacts that exists as `jar`, unless that file is already there."""

    def store(artifact: str) -> Path:
        with tempfile.TemporaryDirectory(dir=jar.parent) as scratch:
            return download([f"{PLUGIN}:copy", f"-Dartifact={artifact}"], Path(scratch, "*.jar"), what, alternative).rename(jar)

    with locked(jar.parent):
        if jar.is_file():
            return jar
        for artifact in artifacts[:-1]:
            with contextlib.suppress(OrdealError):  # if the last one fails too, its error is reported
                return store(artifact)
        return store(artifacts[-1])


def _run(command: list[str], directory: Path, terminal: Terminal | None) -> tuple[int, list[str]]:
    """Shows the downloads, and returns the exit code and the other lines of the output."""
    lines, files, megabytes = [], 0, 0.0
    with subprocess.Popen(command, cwd=directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace") as child:

        def give_up() -> None:
            lines.append(f"[ERROR] Maven did not finish within {DOWNLOAD_S / 60:.0f} minutes")
            child.kill()

        timer = threading.Timer(DOWNLOAD_S, give_up)
        timer.start()
        try:
            for line in child.stdout or ():
                if "Download" not in line:
                    lines.append(re.sub(r"\x1b\[[\d;]*m", "", line.rstrip("\n")))
                elif terminal and (found := DOWNLOADED.search(line)):
                    files, megabytes = files + 1, megabytes + float(found[2]) * MEGABYTES[found[3]]
                    terminal.live("kafka", f"{files} files, {megabytes:.0f} MB · {found[1]}")
            return child.wait(), lines
        finally:
            timer.cancel()
            child.kill()


def _errors(lines: list[str]) -> str:
    errors = (line.split(" -> [Help")[0] for line in lines if line.startswith("[ERROR]") and "[Help" not in line.split("->")[0])
    useful = [line for line in errors if line.strip() != "[ERROR]" and not any(text in line for text in ADVICE)]
    return "\n".join(useful or lines[-5:])
