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

from ordeal import __version__, paths, runs
from ordeal.errors import HARNESS, INTERRUPTED, USAGE, OrdealError, meant
from ordeal.printable import error_text
from ordeal.terminal import Terminal

COMMANDS = {
    "run": "run a fault-injection trial on real processes",
    "compare": "find out whether one build, setting or program fails more often than another",
    "bisect": "find the first Kafka release or build that changes the verdict",
    "broker": "start a disposable broker for your tests",
    "balance": "balance the replicas and leaders of a running cluster, or drain a broker",
    "sim": "run deterministic simulations of a cluster",
    "replay": "repeat a trial or a simulation",
    "shrink": "minimize a failing simulation",
    "check": "check a recorded history",
    "plans": "list the built-in fault plans, or print one",
    "faults": "list the faults that plans and scenarios can inject",
    "corpus": "test the checker against known bugs",
    "conform": "compare a broker's responses with Apache Kafka's",
    "truth": "test the checker against configurations with known outcomes",
    "bench": "run benchmarks",
    "soak": "run many trials or simulations, resumably",
    "merge": "merge the shards of a soak test",
    "trends": "show verdicts, coverage and recovery times over many runs",
    "clean": "remove the containers, topics and groups that earlier trials have left",
    "report": "render the report of a run again",
    "test": "run Ordeal's tests",
    "doctor": "check whether this machine can run trials",
    "build": "build the programs",
    "mutate": "measure the simulator's search with random changes of the broker",
    "lint": "run the formatters, linters and type checker",
    "docs": "regenerate the reference pages of the manual",
    "package": "build the wheel",
}
OF_A_CHECKOUT = ("test", "build", "mutate", "lint", "docs", "package")
WRITING_TO_IT = ("record", "ledger", "document", "describe")  # options

TOP_HELP = """ordeal {version}: Jepsen-style fault injection for Kafka-protocol clusters
It kills, pauses and partitions brokers, then checks the history for lost, duplicated and reordered records.

usage: ./ordeal COMMAND [options]        ./ordeal COMMAND --help shows its options and an example

commands:
{commands}

start here:
  ./ordeal run                 inject faults into three brokers and get a verdict and a report
  ./ordeal broker              start a broker for your tests; Ctrl-C stops it

common options: {yes}--json prints machine-readable output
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


class Parser(argparse.ArgumentParser):
    """argparse that exits 64 on bad usage and suggests the option that was probably meant."""

    def __init__(self, command: str, description: str, example: str):
        super().__init__(prog=f"ordeal {command}", description=description, epilog=f"example:\n{example}",
                         formatter_class=HelpFormatter, allow_abbrev=False)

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
    return paths.spelt(TOP_HELP.format(version=__version__, commands=rows, yes="" if paths.INSTALLED else "--yes installs missing packages without a prompt; "))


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
