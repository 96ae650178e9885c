"""Loads a function from a user's Python file, and turns any exception in it into a one-line usage error."""

import runpy
import traceback
from collections.abc import Callable
from pathlib import Path
from typing import Any

from ordeal.errors import OrdealError, usage


def function(file: Path, name: str) -> Callable[..., Any]:
    try:
        found = runpy.run_path(str(file)).get(name)
    except Exception as error:
        raise _failed(file, error) from error
    if not callable(found):
        raise usage(f"{file} has no function {name}()", "see docs/reference/application.md")

    def guarded(*arguments: object) -> object:
        try:
            return found(*arguments)
        except Exception as error:
            raise _failed(file, error) from error

    return guarded


def _failed(file: Path, error: Exception) -> OrdealError:
    lines = [frame.lineno for frame in traceback.extract_tb(error.__traceback__) if frame.filename == str(file)]
    return usage(f"{file}{f':{lines[-1]}' if lines else ''}: {type(error).__name__}: {error}", "see docs/reference/application.md")
