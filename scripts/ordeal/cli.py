"""`ordeal COMMAND ...`: finds the command, parses its options, runs it, and turns what went wrong into an exit code.

Only the module of the wanted command is imported, so that `--help` and the launcher's fast path stay fast.
"""

import argparse
import importlib
import json
import os
import signal
import sys

from ordeal import __version__, paths, runs
from ordeal.errors import HARNESS, INTERRUPTED, USAGE, OrdealError, meant
from ordeal.printable import error_text
from ordeal.terminal import Terminal

COMMANDS = {
    "run": "a trial on real processes: start, drive, break, heal, drain, check, report",
    "broker": "a throwaway broker on loopback, for your own tests",
    "balance": "spread a running cluster's replicas and leaders evenly; empty a broker",
    "sim": "simulated worlds by seed",
    "replay": "a simulated world again, exactly; a real trial again with the same plan",
    "shrink": "a failing simulated world, cut down to a small scenario",
    "check": "judge a recorded history",
    "corpus": "the known bugs, switched on one by one",
    "conform": "the same conversations with Apache Kafka and another broker: where answers differ",
    "truth": "configurations that must lose writes and such that must not, on either broker",
    "bench": "figures, never verdicts",
    "soak": "many trials by seed, resumable, with a ledger",
    "report": "render the report of a run again",
    "test": "all tests, or the quick ones",
    "doctor": "what this machine can do, and what each missing thing costs",
    "build": "build only",
    "lint": "formatters, linters and types, for files that are new",
    "package": "a wheel with the programs, their libraries and the Python side",
}
OF_A_CHECKOUT = ("test", "build", "lint", "package")
WRITING_TO_IT = ("record", "ledger", "document", "describe")  # options

TOP_HELP = """ordeal {version}: puts a Kafka-protocol cluster through faults and judges what its guarantees were worth

usage: ./ordeal COMMAND [options]        ./ordeal COMMAND --help shows its options and an example

commands:
{commands}

start here:
  ./ordeal run                 one trial: three brokers, kills and partitions, a verdict, a report
  ./ordeal broker              a broker for your own tests, gone with Ctrl-C

anywhere: {yes}--json prints for a machine where a command has it
exit codes: 0 pass · 1 violation · 2 unknown · 3 the harness itself failed · 64 bad usage
"""


class Parser(argparse.ArgumentParser):
    """argparse that exits 64 on bad usage and suggests the option that was probably meant."""

    def __init__(self, command: str, description: str, example: str):
        super().__init__(prog=f"ordeal {command}", description=description, epilog=f"example:\n{example}",
                         formatter_class=argparse.RawDescriptionHelpFormatter, allow_abbrev=False)

    def format_help(self) -> str:
        return paths.spelt(super().format_help())

    def error(self, message: str):
        hint = ""
        if message.startswith("unrecognized arguments:"):
            word = message.split(":", 1)[1].split()[0].split("=")[0]
            known = [o for a in self._actions for o in a.option_strings]
            hint = meant(word, known)
        sys.stderr.write(error_text(message + hint, f"{self.prog.replace('ordeal', paths.COMMAND, 1)} --help", program=self.prog))
        raise SystemExit(USAGE)


def top_help() -> str:
    rows = "\n".join(f"  {name:<9} {text}" for name, text in COMMANDS.items() if not (paths.INSTALLED and name in OF_A_CHECKOUT))
    return paths.spelt(TOP_HELP.format(version=__version__, commands=rows, yes="" if paths.INSTALLED else "--yes installs what is missing without asking; "))


def main(argv: list[str]) -> int:
    if not argv or argv[0] in ("-h", "--help", "help"):
        print(top_help(), end="")
        return 0 if argv else USAGE
    if argv[0] == "--version":
        print(f"ordeal {__version__}")
        return 0
    if argv[0] not in COMMANDS:
        sys.stderr.write(error_text(f"there is no command '{argv[0]}'{meant(argv[0], COMMANDS)}", f"{paths.COMMAND} --help"))
        return USAGE
    # A program built with sanitizers would end with 1 over a mistake of its own.
    for sanitizer in ("ASAN_OPTIONS", "UBSAN_OPTIONS"):
        os.environ[sanitizer] = ":".join(["exitcode=86", *filter(None, [os.environ.get(sanitizer)])])
    # SIGTERM ends a command as Ctrl-C does: through the same clean-up, also in a background job, which ignores SIGINT.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    command = importlib.import_module(f"ordeal.commands.{argv[0]}")
    arguments = command.parser().parse_args(argv[1:])
    json_mode = getattr(arguments, "json", False)
    terminal = Terminal(json_mode=json_mode)
    try:
        if argv[0] in OF_A_CHECKOUT:
            paths.need_checkout(argv[0])
        for option in WRITING_TO_IT:
            if getattr(arguments, option, None):
                paths.need_checkout(f"--{option}")
        return command.main(arguments, terminal)
    except OrdealError as error:
        return _report(error, terminal, json_mode)
    except KeyboardInterrupt:
        terminal.clear()
        sys.stderr.write("ordeal: interrupted; what was started has been stopped\n")
        return INTERRUPTED
    except BrokenPipeError:
        return HARNESS
    except OSError as error:
        return _report(runs.harness_error(error), terminal, json_mode)
    except Exception as error:  # a mistake of the harness, which must not end with Python's 1: that is a verdict
        import traceback

        return _report(OrdealError(f"the harness failed, which says nothing about any cluster: {type(error).__name__}: {error}",
                                   "please report what stands above", detail=traceback.format_exc()), terminal, json_mode)


def _report(error: OrdealError, terminal: Terminal, json_mode: bool) -> int:
    terminal.clear()
    sys.stderr.write(error_text(error.message, paths.spelt(error.hint), error.detail))
    if json_mode:
        print(json.dumps({"exit": error.code, "error": error.message, "next": paths.spelt(error.hint)}))
    return error.code
