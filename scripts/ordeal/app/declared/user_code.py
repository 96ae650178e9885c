"""Loads a function from a user's Python file, and turns any exception in it into a one-line usage error."""

import dataclasses
import functools
import os
import pickle
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from ordeal.app.declared import hook_process
from ordeal.errors import OrdealError, usage

DOCS = "see docs/reference/application.md"
ATTRIBUTES = ("topic", "offset", "key", "value", "headers", "id", "n", "amount")  # of records and inputs


class Hooks(NamedTuple):
    directory: Path
    interpreter: str = ""  # empty for Ordeal's own process
    services: tuple[tuple[str, str], ...] = ()  # names and addresses

    def function(self, file: str, name: str) -> Callable[..., Any]:
        os.environ.update({f"ORDEAL_SERVICE_{service.upper()}": address for service, address in self.services})
        if self.interpreter:
            return _in_interpreter(self, self.directory / file, name)
        return functools.partial(
            _guarded, self.directory / file, _guarded(self.directory / file, hook_process.load, self.directory / file, name)
        )


def _guarded(file: Path, function: Callable[..., Any], *arguments: object) -> Any:
    try:
        return function(*arguments)
    except Exception as error:
        hint = "to use the application's libraries, add --app-python INTERPRETER" if isinstance(error, ImportError) else DOCS
        raise usage(hook_process.described(file, error), hint) from error


@functools.cache
def _in_interpreter(hooks: Hooks, file: Path, name: str) -> Callable[..., Any]:
    """The process exits when Ordeal does."""
    argv = [hooks.interpreter, hook_process.__file__, str(file), name]
    try:
        process = subprocess.Popen(argv, cwd=hooks.directory, stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True)
    except OSError as error:
        raise usage(f"app.python: {hooks.interpreter} cannot be started: {error.strerror}", DOCS) from error

    def exchange(request: bytes) -> Any:
        assert process.stdin and process.stdout
        try:
            process.stdin.write(request)
            process.stdin.flush()
            error, result = pickle.load(process.stdout)
        except (OSError, EOFError, pickle.UnpicklingError) as cause:
            raise _unusable(hooks, file) from cause
        if error:
            raise usage(error, DOCS)
        return result

    exchange(b"")
    return lambda *arguments: exchange(pickle.dumps([_plain(one) for one in arguments], hook_process.PROTOCOL))


def _unusable(hooks: Hooks, file: Path) -> OrdealError:
    return usage(f"app.python: {hooks.interpreter} did not respond while running {file}", "it must be Python 3.8 or later")


def _plain(argument: Any) -> tuple[bool, Any]:
    """Returns whether the argument is an object, and its attributes or its value. The other interpreter lacks Ordeal's classes."""
    if not dataclasses.is_dataclass(argument):
        return False, argument
    return True, {name: getattr(argument, name) for name in ATTRIBUTES if hasattr(argument, name)}
