"""The JVM's own record of the classes that it has loaded."""

import html
import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import unquote

UNIFIED_LOGGING = 9  # the first Java with -Xlog, and with checksums in this log
FILE = "class-load-%p-%t.log"  # each incarnation of a node has its own
REDEFINED = "__VM_RedefineClasses__"

_UNIFIED = re.compile(r"^(\S+) source: (.*)(?:\n klass: .* checksum: ([0-9a-f]{8}))?", re.MULTILINE)
_OF_JAVA_8 = re.compile(r"\[Loaded (\S+) from (.*)\]()")


@dataclass(frozen=True)
class LoadedClass:
    name: str
    source: Path
    checksum: int | None  # the CRC-32 after all agents have seen it; a class from the class archive has none


def jvm_options(java: int, directory: str) -> list[str]:
    if java >= UNIFIED_LOGGING:
        return [f"-Xlog:class+load=debug:file={directory}/{FILE}:none:filecount=0"]
    to_file = ["-XX:+UnlockDiagnosticVMOptions", "-XX:+LogVMOutput", "-XX:-DisplayVMOutput", f"-XX:LogFile={directory}/{FILE}"]
    return ["-XX:+TraceClassLoading", *to_file]


def read(java: int, directory: Path) -> Iterator[LoadedClass]:
    """Leaves out redefinitions, because the JVM rebuilds such a class, so that its checksum differs even without a change."""
    for file in directory.glob("class-load-*.log"):
        text = file.read_text(errors="replace")
        rows = _UNIFIED.findall(text) if java >= UNIFIED_LOGGING else _OF_JAVA_8.findall(html.unescape(text))
        for name, source, checksum in rows:
            if source != REDEFINED:
                path = unquote(source.removeprefix("file:")) if source.startswith("file:") else source
                yield LoadedClass(name, Path(path), int(checksum, 16) if checksum else None)
