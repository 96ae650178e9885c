"""Writes the pages of a run directory, which may have come from an archive that is not trusted."""

from pathlib import Path


def unlinked(path: Path) -> Path:
    """Removes the directory entry and returns the path, so that a write cannot reach another file through a link."""
    path.unlink(missing_ok=True)
    return path
