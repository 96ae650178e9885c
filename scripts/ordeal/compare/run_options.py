"""Converts options of `ordeal run` between their text and their parsed form, so that every spelling of an option counts alike."""

import argparse
import functools
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from ordeal.cli import Parser
from ordeal.repeated_options import CommaList
from ordeal.trial import options


class Option(NamedTuple):
    subject: str  # the attribute that it sets; each key of `--set` is a subject of its own
    flag: str
    value: str | None = None

    def __str__(self) -> str:
        return self.flag if self.value is None else f"{self.flag}={self.value}"


@functools.cache
def _parser() -> Parser:
    options.add_run_options(parser := Parser("run", "", ""))
    return parser


def parse(words: Iterable[str]) -> argparse.Namespace:
    given: argparse.Namespace = _parser().parse_args(words)
    return given


def given_in(arguments: argparse.Namespace) -> Iterator[Option]:
    """The arguments may be those of another command that accepts the options of `ordeal run`."""
    for action in _parser()._actions:
        flag, value = action.option_strings[0], getattr(arguments, action.dest, None)
        if value is None:
            continue
        if action.nargs != 0:
            if isinstance(action, CommaList) and action.choices:  # each occurrence takes one choice
                value = value.split(",")
            for one in value if isinstance(value, list) else [value]:
                yield Option(f"--set {one.partition('=')[0]}" if flag == "--set" else action.dest, flag, str(one))
        elif value == action.const:
            yield Option(action.dest, flag)
