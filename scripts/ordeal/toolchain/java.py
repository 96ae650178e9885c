"""Where Java is. Three want it: Apache Kafka itself, its tools, and the Java client."""

import os
import shutil
from pathlib import Path

from ordeal.errors import OrdealError


def find(who: str, packages: str) -> str:
    """The program that JAVA_HOME names, or the one on the path; `who` needs it and `packages` installs it."""
    home = os.environ.get("JAVA_HOME")
    java = str(Path(home) / "bin" / "java") if home else shutil.which("java")
    if not java or not Path(java).is_file():
        raise OrdealError(f"{who} needs Java, which is not installed", packages)
    return java
