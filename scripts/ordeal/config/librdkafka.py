"""Selects the librdkafka that the programs of a trial load: that of confluent-kafka, or `--librdkafka FILE`.

The wheel bundles the former. A checkout links the system's library, which is replaced when a program starts. With LD_PRELOAD,
functions that the replacement lacks would silently come from the linked library.
"""

import atexit
import importlib.metadata
import os
import re
import shutil
import subprocess
import sys
import tempfile
from functools import cache
from pathlib import Path

from ordeal import paths
from ordeal.config import clients
from ordeal.errors import OrdealError, usage
from ordeal.terminal import Terminal

SONAME = "librdkafka.so.1"
ADVICE = "name a shared librdkafka for this machine, 1.6 or later"


def of_confluent_kafka() -> Path:
    """Returns the recent, self-contained librdkafka that the confluent-kafka wheel ships."""
    wheel = importlib.metadata.distribution("confluent-kafka")
    for file in wheel.files or ():
        if file.name.startswith("librdkafka"):
            return Path(str(file.locate()))
    raise OrdealError(f"confluent-kafka {wheel.version} does not include librdkafka here", "install it from a wheel, not from source")


def _search_path(file: str) -> tuple[Path, dict[str, str]]:
    """Returns a directory in which the file has the library's name, and the variable that puts it first."""
    directory = Path(tempfile.mkdtemp(prefix="ordeal-librdkafka-"))
    atexit.register(shutil.rmtree, directory)
    (directory / SONAME).symlink_to(file)
    # The library's own dependencies are expected in its directory. That may be the system's, which must not hide the wheel's libraries.
    bundled = str(paths.ROOT / "lib") if paths.INSTALLED else None
    places = [str(directory), bundled, str(Path(file).parent), os.environ.get("LD_LIBRARY_PATH")]
    return directory, {"LD_LIBRARY_PATH": ":".join(filter(None, places))}


def _link_dependencies(file: str, directory: Path) -> None:
    """Puts the libraries that the file loads by itself into the directory, where they precede those of the wheel."""
    own = {"LD_LIBRARY_PATH": ":".join(filter(None, [str(Path(file).parent), os.environ.get("LD_LIBRARY_PATH")]))}
    listing = subprocess.run(["ldd", file], env=os.environ | own, capture_output=True, text=True, errors="surrogateescape").stdout
    for name, path in re.findall(r"^\t([^/\s]+) => (/.+) \(0x\w+\)$", listing, re.MULTILINE):
        if name != SONAME:  # librdkafka++ depends on it
            (directory / name).symlink_to(path)


@cache
def environment(file: str) -> dict[str, str]:
    """Returns the environment variables that make ordeal-workload load the file, or the default library for "".

    Rejects a file that cannot be loaded.
    """
    if not file and paths.INSTALLED:
        return {}
    if not file:
        clients.make_ready("python", "", Terminal(sys.stderr))  # an editable install has not run the launcher
        return _search_path(str(of_confluent_kafka()))[1]
    if not Path(file).is_file():
        raise usage(f"--librdkafka {file}: there is no such file", ADVICE)
    directory, found = _search_path(file)

    def load(**how: str) -> subprocess.CompletedProcess[str]:
        command = [str(paths.binary("ordeal-workload")), "--help"]
        return subprocess.run(command, env=os.environ | found | how, capture_output=True, text=True, errors="replace")

    done = load(LD_BIND_NOW="1")
    if done.returncode != 0 and paths.INSTALLED and shutil.which("ldd"):
        _link_dependencies(file, directory)  # it may need a newer OpenSSL, for example, than the wheel has
        done = load(LD_BIND_NOW="1")
    if done.returncode != 0:
        why = done.stderr.strip().rpartition(f"{SONAME}: ")[2].rpartition("ordeal-workload: ")[2]
        raise usage(f"--librdkafka {file}: {why or f'loading it fails with exit code {done.returncode}'}", ADVICE)
    if str(directory) not in load(LD_TRACE_LOADED_OBJECTS="1").stdout:  # the loader silently skips such a file
        raise usage(f"--librdkafka {file}: it cannot be read, or is built for another CPU architecture", ADVICE)
    return found
