"""Runs git in Ordeal's own clone."""

import subprocess

from ordeal import paths
from ordeal.errors import OrdealError


def git(*arguments: str) -> str:
    try:
        return subprocess.run(["git", *arguments], cwd=paths.ROOT, capture_output=True, text=True, check=True).stdout
    except (OSError, subprocess.CalledProcessError) as error:
        detail = getattr(error, "stderr", "") or str(error)
        raise OrdealError(f"git {arguments[0]} failed", "this command needs git and a clone", detail=detail) from error


def files() -> list[str]:
    """Returns the files that git does not ignore, including new ones, relative to the root."""
    names = git("ls-files", "-z", "--cached", "--others", "--exclude-standard").split("\0")
    return sorted({name for name in names if (paths.ROOT / name).is_file()})
