"""Recognizes a command that the shell has split for lack of quotes, as in `--app java -jar x.jar`."""

import argparse
import itertools
import shlex
from collections.abc import Sequence

COMMAND = "COMMAND"  # the metavar of options whose value is a command line


def quoted(parser: argparse.ArgumentParser, argv: Sequence[str], unrecognized: str) -> tuple[str, str] | None:
    """Returns the option whose value the unrecognized argument follows, and that value with its arguments, in quotes."""
    known = {option: action for action in parser._actions for option in action.option_strings}
    for index, argument in enumerate(argv):
        option, has_value, value = argument.partition("=")
        if option not in known or known[option].metavar != COMMAND:
            continue
        program, *rest = [value, *argv[index + 1 :]] if has_value else argv[index + 1 :]
        if rest[:1] == [unrecognized] and " " not in program:  # a value with a space was quoted
            arguments = itertools.takewhile(lambda word: word.partition("=")[0] not in known, rest)
            return option, shlex.quote(shlex.join([program, *arguments]))
    return None
