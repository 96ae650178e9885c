"""`ordeal COMMAND ...`: finds the command, parses its options, runs it, and turns what went wrong into an exit code.

Only the module of the wanted command is imported, so that `--help` and the launcher's fast path stay fast.
"""

import argparse
import importlib
import json
import os
import signal
import sys
import textwrap

from ordeal import __version__, paths, runs, unquoted_commands
from ordeal.brief_help import BriefHelp, usage_of
from ordeal.errors import HARNESS, INTERRUPTED, USAGE, OrdealError, meant
from ordeal.printable import error_text
from ordeal.repeated_options import RepetitionParser
from ordeal.terminal import Terminal

GROUPS = {
    "most used": {
        "run": "run a fault-injection trial on real processes",
        "broker": "start a disposable broker for your tests",
        "hunt": "search for defects, minimize them and draft their reports",
        "compare": "find out whether a build, setting or program fails more than another",
        "check": "check a recorded history",
        "doctor": "check whether this machine can run trials",
    },
    "plan and inspect trials": {
        "plans": "list the built-in fault plans, or print one",
        "faults": "list the faults that plans and scenarios can inject",
        "replay": "repeat a trial or a simulation",
        "report": "render the report of a run again",
        "clean": "remove the containers, topics and groups that earlier trials have left",
    },
    "search at scale": {
        "sim": "run deterministic simulations of a cluster",
        "shrink": "minimize a failing trial or simulation",
        "soak": "run many trials or simulations, resumably",
        "bisect": "find the first Kafka release or build that changes the verdict",
        "merge": "merge the shards of a campaign",
        "trends": "show verdicts, coverage and recovery times over many runs",
    },
    "measure and operate brokers": {
        "conform": "compare a broker's responses with Apache Kafka's",
        "bench": "run benchmarks",
        "balance": "balance the replicas and leaders of a running cluster, or drain a broker",
    },
    "develop Ordeal": {
        "corpus": "test the checker against known bugs",
        "truth": "test the checker against configurations with known outcomes",
        "mutate": "measure the simulator's search with random changes of the broker",
        "test": "run Ordeal's tests",
        "build": "build the programs",
        "lint": "run the formatters, linters and type checker",
        "docs": "regenerate the reference pages of the manual",
        "package": "build the wheel",
    },
}
COMMANDS = {name: text for group in GROUPS.values() for name, text in group.items()}
OF_A_CHECKOUT = ("test", "build", "mutate", "lint", "docs", "package")
WRITING_TO_IT = ("record", "ledger", "document", "describe")  # options

TOP_HELP = """ordeal {version}: Jepsen-style fault injection for Kafka-protocol clusters

usage: ./ordeal COMMAND [options]     COMMAND -h is brief, --help is complete

  ./ordeal run                        three brokers under faults, and a verdict
  ./ordeal run --app 'python app.py'  the same for your application

{commands}

shell completion: eval "$(./ordeal --completion bash)", or zsh
{yes}--json prints machine-readable output
exit codes: 0 pass · 1 violation · 2 unknown · 3 harness failure · 64 bad usage
"""


class HelpFormatter(argparse.HelpFormatter):
    """Wraps text at spaces only, so that options and paths stay intact. Indented lines are examples and are not wrapped."""

    def _split_lines(self, text: str, width: int) -> list[str]:
        return textwrap.wrap(paths.spelt(text), width, break_on_hyphens=False, break_long_words=False)

    def _fill_text(self, text: str, width: int, indent: str) -> str:
        blocks = ([line] if line.startswith(" ") else self._split_lines(line, width - len(indent)) for line in text.splitlines())
        return "\n".join(indent + line for block in blocks for line in block)


class Once(argparse.Action):
    """For an option that users may take to be repeatable."""

    def __call__(self, parser, namespace, value, option=None):
        if getattr(namespace, self.dest) is not None:
            parser.error(f"{option} can be given only once")
        setattr(namespace, self.dest, value)


class Parser(RepetitionParser):
    """argparse that exits 64 on bad usage and suggests the option that was probably meant."""

    def __init__(self, command: str, description: str, example: str):
        super().__init__(prog=f"ordeal {command}", description=description, epilog=f"example:\n{example}",
                         formatter_class=HelpFormatter, allow_abbrev=False, add_help=False)
        self.add_argument("-h", action=BriefHelp, nargs=0, dest="help", default=argparse.SUPPRESS, help="show the common options and examples")
        self.add_argument("--help", action="help", help="show this text")

    def format_help(self) -> str:
        self.usage = usage_of(self)
        return paths.spelt(super().format_help())

    def parse_args(self, args=None, namespace=None):
        argv = sys.argv[1:] if args is None else list(args)
        parsed, unrecognized = self.parse_known_args(argv, namespace)
        if not unrecognized:
            return parsed
        message, word = f"unrecognized arguments: {' '.join(unrecognized)}", unrecognized[0].split("=")[0]
        near = meant(word, [o for a in self._actions for o in a.option_strings])
        if found := unquoted_commands.quoted(self, argv, unrecognized[0]):
            option, command = found
            self.error(message + (near if word.startswith("--") else ""), f"quote the whole command: {option} {command}")
        self.error(message + near)

    def error(self, message: str, hint: str = ""):
        sys.stderr.write(error_text(message, hint or f"{self.prog.replace('ordeal', paths.COMMAND, 1)} --help", program=self.prog))
        raise SystemExit(USAGE)


def top_help(brief: bool = False) -> str:
    rows = []
    for title, group in GROUPS.items():
        names = [name for name in group if not (paths.INSTALLED and name in OF_A_CHECKOUT)]
        rows += [f"{title}: {', '.join(names)}"] if brief and rows else [f"{title}:", *(f"  {name:<9} {group[name]}" for name in names)]
    return paths.spelt(TOP_HELP.format(version=__version__, commands="\n".join(rows), yes="" if paths.INSTALLED else "--yes installs missing packages; "))


def _completion(argv: list[str]) -> int:
    import shtab

    own = Parser("--completion", "Print a completion script for a shell.", '  eval "$(./ordeal --completion bash)"')
    own.add_argument("shell", choices=("bash", "zsh"), help="the shell")
    shell, top = own.parse_args(argv).shell, argparse.ArgumentParser(prog="ordeal")
    commands = top.add_subparsers(dest="command")
    for name in (name for name in COMMANDS if not (paths.INSTALLED and name in OF_A_CHECKOUT)):
        parser = importlib.import_module(f"ordeal.commands.{name}").parser()
        for action in commands.add_parser(name, parents=[parser], add_help=False, help=COMMANDS[name])._actions:
            if action.nargs != 0 and not action.choices:
                action.complete = shtab.FILE
    print(shtab.complete(top, shell))
    return 0


def main(argv: list[str]) -> int:
    if not argv or argv[0] in ("-h", "--help", "help"):
        print(top_help(brief=argv[:1] in ([], ["-h"])), end="")
        return 0 if argv else USAGE
    if argv[0] == "--version":
        print(f"ordeal {__version__}")
        return 0
    if argv[0] == "--completion":
        return _completion(argv[1:])
    if argv[0] not in COMMANDS:
        sys.stderr.write(error_text(f"there is no command '{argv[0]}'{meant(argv[0], COMMANDS)}", f"{paths.COMMAND} --help"))
        return USAGE
    if argv[0] in OF_A_CHECKOUT:
        try:
            paths.need_checkout(argv[0])  # the wheel lacks the modules of these commands
        except OrdealError as error:
            return _report(error, Terminal(json_mode="--json" in argv), "--json" in argv)
    # A program built with sanitizers would end with 1 over a mistake of its own.
    for sanitizer in ("ASAN_OPTIONS", "UBSAN_OPTIONS"):
        os.environ[sanitizer] = ":".join(["exitcode=86", *filter(None, [os.environ.get(sanitizer)])])
    # SIGTERM ends a command as Ctrl-C does: through the same clean-up, also in a background job, which ignores SIGINT.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    command = importlib.import_module(f"ordeal.commands.{argv[0]}")
    arguments = (parser := command.parser()).parse_args(argv[1:])
    sys.stderr.writelines(error_text(f"warning: {text}") for text in dict.fromkeys(parser.warnings))
    json_mode = getattr(arguments, "json", False)
    terminal = Terminal(json_mode=json_mode)
    try:
        for option in WRITING_TO_IT:
            if getattr(arguments, option, None):
                paths.need_checkout(f"--{option}")
        return command.main(arguments, terminal)
    except OrdealError as error:
        return _report(error, terminal, json_mode)
    except KeyboardInterrupt:
        terminal.clear()
        sys.stderr.write("ordeal: interrupted; all processes that it started have been stopped\n")
        return INTERRUPTED
    except BrokenPipeError:
        return HARNESS
    except OSError as error:
        return _report(runs.harness_error(error), terminal, json_mode)
    except Exception as error:  # a mistake of the harness, which must not end with Python's 1: that is a verdict
        import traceback

        return _report(OrdealError(f"internal error in the harness, not a finding about the cluster: {type(error).__name__}: {error}",
                                   "please report this as a bug and include the output above", detail=traceback.format_exc()), terminal, json_mode)


def _report(error: OrdealError, terminal: Terminal, json_mode: bool) -> int:
    terminal.clear()
    sys.stderr.write(error_text(error.message, paths.spelt(error.hint), error.detail))
    if json_mode:
        print(json.dumps({"exit": error.code, "error": error.message, "next": paths.spelt(error.hint)}))
    return error.code
