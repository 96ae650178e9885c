"""Where things are: in a checkout below the launcher's folder, in an installed package below its `_home`, which has the same shape."""

import os
import re
import sys
from pathlib import Path

from ordeal.errors import OrdealError, usage


def cache_dir() -> Path:
    base = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    return Path(os.environ.get("ORDEAL_CACHE") or Path(base) / "ordeal")


PACKAGE = Path(__file__).resolve().parent
INSTALLED = (PACKAGE / "_home").is_dir()
ROOT = PACKAGE / "_home" if INSTALLED else PACKAGE.parent.parent
BUILD = cache_dir() / "build" if INSTALLED else ROOT / "build"
PLANS = ROOT / "faults" / "plan" / "plans"
CLOCK_LIBRARY = "libordeal-clock.so"  # it is built with the nemesis, and lies beside it
COMMAND = "ordeal" if INSTALLED else "./ordeal"


def spelt(text: str) -> str:
    """Help and advice, which are written for a checkout, as they are true here."""
    if not INSTALLED:
        return text
    text = re.sub(r"(?<![\w./])\./ordeal(?= )", COMMAND, text)
    return re.sub(r"(?<![\w./])docs/[\w/-]+\.\w+", lambda page: str(ROOT / page[0]) if (ROOT / page[0]).is_file() else page[0], text)


def need_checkout(what: str) -> None:
    if INSTALLED:
        raise usage(f"{what} needs Ordeal's source code, but this is an installed package", "run it in a clone of the repository")


def runs_dir() -> Path:
    return Path(os.environ.get("ORDEAL_RUNS") or (Path.cwd() if INSTALLED else ROOT) / "runs").absolute()


def build_dir(preset: str = "dev") -> Path:
    return BUILD / preset


def prebuilt() -> Path | None:
    """ORDEAL_BIN names a folder of binaries built elsewhere (an image, another build directory): nothing is built."""
    value = os.environ.get("ORDEAL_BIN")
    return Path(value).resolve() if value else ROOT / "bin" if INSTALLED else None


def binary(name: str, preset: str = "dev") -> Path:
    path = (prebuilt() or build_dir(preset) / "bin") / name
    if not path.is_file():
        raise OrdealError(f"{name} is not built ({path} does not exist)", "install the package again" if INSTALLED else "./ordeal build")
    return path


def shown(path: Path) -> str:
    """A path as the reader would type it: relative to where they stand when that is shorter."""
    try:
        relative = os.path.relpath(path)
    except ValueError:
        return str(path)
    return relative if len(relative) < len(str(path)) else str(path)


def python_running(module: str) -> list[str]:
    """Returns the command that runs a module of Ordeal. It sets no PYTHONPATH, which a user's application would inherit."""
    search_path = [str(PACKAGE.parent), *map(os.path.abspath, sys.path)]
    return [sys.executable, "-c", f"import runpy, sys; sys.path[:] = {search_path!r}; runpy.run_module({module!r}, run_name='__main__')"]


def install_hint(package: str) -> str:
    """Returns the command that adds a package to Ordeal's own environment. On PyPI, the name `ordeal` is another project's."""
    import shlex

    if Path(sys.prefix, "pipx_metadata.json").exists():
        return f"pipx inject ordeal {package}"
    python = shlex.quote(sys.executable)
    return f"uv pip install --python {python} {package}" if Path(sys.prefix, "uv-receipt.toml").exists() else f"{python} -m pip install {package}"
