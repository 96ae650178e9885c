"""`python hook_process.py FILE FUNCTION` calls a user's function for each request on its standard input.

It runs in the application's interpreter, which may be as old as Python 3.8, and imports nothing else from the project.
"""

from __future__ import annotations

import sys

if __name__ == "__main__":
    sys.path[0] = ""  # the neighbors of this file must not shadow the user's modules

import io
import os
import pickle
import runpy
import traceback
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

PROTOCOL = 4


class NoFunction(Exception):
    pass


class PlainPickler(pickle.Pickler):
    def reducer_override(self, value: object) -> Any:
        """It is called for everything except the built-in data types."""
        raise TypeError(f"the result contains a {type(value).__name__}; use only str, bytes, numbers, lists and dicts")


def load(file: Path, name: str) -> Callable[..., Any]:
    found: Callable[..., Any] | None = runpy.run_path(str(file)).get(name)
    if not callable(found):
        raise NoFunction(f"{file} has no function {name}()")
    return found


def described(file: Path, error: Exception) -> str:
    if isinstance(error, NoFunction):
        return str(error)
    lines = [frame.lineno for frame in traceback.extract_tb(error.__traceback__) if frame.filename == str(file)]
    return f"{file}{f':{lines[-1]}' if lines else ''}: {type(error).__name__}: {error}"


def serve(file: Path, name: str) -> None:
    responses = os.fdopen(os.dup(1), "wb")
    os.dup2(2, 1)  # the user's code may print

    def respond(error: str, result: object = None) -> None:
        data = io.BytesIO()
        PlainPickler(data, PROTOCOL).dump((error, result))
        responses.write(data.getvalue())
        responses.flush()

    try:
        function = load(file, name)
    except Exception as error:
        return respond(described(file, error))
    respond("")
    while sys.stdin.buffer.peek(1):  # type: ignore[union-attr]
        arguments = [SimpleNamespace(**value) if is_object else value for is_object, value in pickle.load(sys.stdin.buffer)]
        try:
            respond("", function(*arguments))
        except Exception as error:
            respond(described(file, error))


if __name__ == "__main__":
    serve(Path(sys.argv[1]), sys.argv[2])
