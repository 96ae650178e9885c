"""Downloads single jars with Maven."""

import shutil
import subprocess
import tempfile
from collections.abc import Sequence
from pathlib import Path

from ordeal.errors import OrdealError
from ordeal.locks import locked
from ordeal.targets.kafka.kafka_files import DOWNLOAD_S, PLUGIN


def fetch(artifacts: Sequence[str], jar: Path, what: str, hint: str) -> Path:
    """Stores the first of these artifacts that exists as `jar`, unless that file is already there."""
    with locked(jar.parent):
        if jar.is_file():
            return jar
        output = "mvn is not installed"
        with tempfile.TemporaryDirectory(dir=jar.parent) as scratch:
            for artifact in artifacts if shutil.which("mvn") else ():
                command = ["mvn", "-B", "-q", f"{PLUGIN}:copy", f"-Dartifact={artifact}", f"-DoutputDirectory={scratch}"]
                try:
                    subprocess.run(command, cwd=scratch, capture_output=True, timeout=DOWNLOAD_S, check=True)
                except (subprocess.CalledProcessError, subprocess.TimeoutExpired) as error:
                    output = (error.stdout or b"").decode(errors="replace")
                else:
                    return next(Path(scratch).glob("*.jar")).rename(jar)
    raise OrdealError(f"Maven could not fetch {what}", hint, detail=output[:2000])
