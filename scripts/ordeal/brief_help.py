"""`ordeal COMMAND -h`: help that fits on one screen. A command defines its most common options first."""

import argparse
import re
import textwrap

from ordeal import paths

WIDTH, OPTIONS_MAX, EXAMPLES_MAX = 80, 10, 3
NAME_WIDTH = 20


def usage_of(parser: argparse.ArgumentParser) -> str:
    formatter = parser._get_formatter()
    positionals = [formatter._format_args(action, action.dest) for action in parser._actions if not action.option_strings]
    return " ".join([parser.prog, *positionals, "[options]"])


class BriefHelp(argparse.Action):
    def __call__(self, parser: argparse.ArgumentParser, *_: object, **__: object) -> None:
        actions = [action for action in parser._actions if action.dest != "help" and action.help != argparse.SUPPRESS]
        lines = [f"usage: {usage_of(parser)}", *textwrap.wrap(re.split(r"(?<=\.)\s", parser.description or "")[0], WIDTH), ""]
        for action in actions[:OPTIONS_MAX]:
            value = "" if action.nargs == 0 else str(action.metavar or ("NAME" if action.option_strings else action.dest))
            name = f"  {' '.join([*action.option_strings[:1], value]).strip():<{NAME_WIDTH}} "
            lines.append(name + _shortened(action.help or "", WIDTH - len(name)))
        lines += ["", *(parser.epilog or "").splitlines()[: 1 + EXAMPLES_MAX], "", f"./{parser.prog} --help has all options and details."]
        print(paths.spelt("\n".join(lines)))
        parser.exit()


def _shortened(text: str, width: int) -> str:
    """Drops whole clauses from the end, if that is enough."""
    ends = [found.start() for found in re.finditer(r" \(|[;:] |, (?:such as|which|and|with|instead) |$", text)]
    fitting = [end for end in ends if 18 < end <= width and text.count("(", 0, end) == text.count(")", 0, end)]
    return text[: fitting[-1]] if fitting else textwrap.shorten(text, width, placeholder=" ...")
