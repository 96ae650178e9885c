"""Fills the placeholders of a shell command so that the shell never evaluates a value."""

import re
import shlex

from ordeal.app.inputs import PLACEHOLDER
from ordeal.errors import usage

QUOTED = re.compile(r"""\\.|'[^']*'|"(?:\\.|[^"\\])*\"""", re.DOTALL)
SYNTAX = re.compile(r"""[$`"'\\;&|<>()\n]""")
OTHER_RULES = re.compile(r"""`|<<|\beval\b|(^|\s)#|".*\$\(|\\$|sh -\w*c ['"]?$""", re.DOTALL)  # for quotes, or a second evaluation


def fill_command(command: str, values: dict[str, str]) -> str:
    strings = list(QUOTED.finditer(command))

    def quote(found: re.Match[str]) -> str:
        if found[1] not in values:
            return found[0]
        value, at = values[found[1]], found.start()
        if shlex.quote(value) == value:
            return value
        opened = next((command[string.start() : at] for string in strings if string.start() < at < string.end()), "")
        if not re.search(r"\s", opened) and not OTHER_RULES.search(command[:at]):
            return opened[:1] + shlex.quote(value) + opened[:1]
        if SYNTAX.search(value):  # the text around it may be a script
            raise usage(
                f"the value of {found[0]} has shell syntax, and cannot be quoted safely at column {at + 1} of: {command}",
                "use its ORDEAL_ variable instead",
            )
        return shlex.quote(value)

    return PLACEHOLDER.sub(quote, command)
