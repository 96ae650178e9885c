"""`ordeal check RUN|FILE`: judges a recorded trial again, or any history of operations by a model, and prints the verdict."""

import json
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path

from ordeal import confinement, paths, runs
from ordeal.app.declared import guarantees
from ordeal.arguments import whole_seconds
from ordeal.cli import Parser
from ordeal.errors import HARNESS, USAGE, VERDICT_CODES, OrdealError, usage
from ordeal.printable import printable
from ordeal.toolchain import build
from ordeal.trial import verdict

# What only a history of operations has: argument, the checker's option, help.
OF_OPERATIONS = (
    ("semantics", "S", "the conventions for interpreting the history: jepsen (default), knossos, porcupine, or individual rules (see "
                       "--model help)"),
    ("profile", "P", "the guarantee to check, such as serializable or snapshot-isolation for transactions, or linearizable for a set "
                     "(see --model help)"),
    ("initial", "V", "the initial value of a register, string or counter, or the total of a bank, as EDN (default nil)"),
    ("export", "FILE", "also write the history to this .jsonl or .edn file"),
    ("seconds", "T", "the search timeout per object, after which the result is unknown (default 60s)"),
)
ALIASES = {"profile": ["--consistency"], "seconds": ["--timeout"]}


def parser() -> Parser:
    p = Parser("check", "Check a recorded history. Give a run directory to check a trial again, or a file to check a history from any "
                        "system, or the directory of a Jepsen test (see docs/formats/operations.md).",
               "  ./ordeal check latest --promise durable\n"
               "  ./ordeal check docs/examples/register-stale.jsonl\n"
               "  ./ordeal check docs/examples/cas-register.edn --model cas-register --json\n"
               "  ./ordeal check docs/examples/transactions.edn --profile serializable\n"
               "  ./ordeal check --model help")
    p.add_argument("history", nargs="?", help="a run directory, the name of a run, a Jepsen test's directory, or a history file (which may be gzipped, a pipe, or - for standard input)")
    p.add_argument("--promise", "--guarantee", choices=guarantees.ALL, action=guarantees.Option, help="check the trial against this set of guarantees instead of the one it ran with; can be repeated")
    p.add_argument("--model", metavar="M", help="the data type that the operations act on: register, set, bank, queue, list-append, rw-register and others; "
                        "'help' lists them (default: recognized from the operations)")
    p.add_argument("--format", choices=("ordeal", "jsonl", "edn", "log"), help="the format of the history file (default: detected from its content)")
    for name, metavar, text in OF_OPERATIONS:
        p.add_argument(f"--{name}", *ALIASES.get(name, []), type=whole_seconds if name == "seconds" else str, metavar=metavar, help=text)
    p.add_argument("--report", metavar="PAGE", help="for a history of operations: also render the violations to this HTML file")
    p.add_argument("--json", action="store_true", help="print the verdict as JSON")
    return p


def main(arguments, terminal) -> int:
    given = Path(arguments.history or "")
    if not arguments.model and _is_operations(arguments, given):
        arguments.model = "auto"
    _refuse(arguments, given)
    for source in (arguments.history, *_jepsen_files(given)):
        confinement.check_not_overwritten(source, {"--export": arguments.export, "--report": arguments.report})
    build.ensure(terminal, ("ordeal-check", "ordeal-judge") if arguments.model or _is_file(given) else ("ordeal-check",))
    if arguments.report and arguments.model != "help":
        return _page(arguments, terminal)
    if arguments.model:
        return _program(arguments, ["--model", arguments.model, *_operations_options(arguments)])
    if _is_file(given):
        return _program(arguments, ["--format", arguments.format or "ordeal", *(["--promise", arguments.promise] if arguments.promise else [])])
    folder = runs.find(arguments.history)
    if (folder / "scenario.yaml").is_file():  # its verdict also says what broke inside the cluster, which no history shows
        raise usage(f"{paths.shown(folder)} is a simulated run, which can only be checked by replaying it", f"./ordeal replay {paths.shown(folder)}")
    code = verdict.judge(folder, arguments.promise)
    verdict.draw(folder, terminal)
    found = verdict.load(folder)
    if arguments.json:
        print(json.dumps({"exit": code, "verdict": found}))
    terminal.phase("check", verdict.checked_line(found))
    verdict.show(terminal, folder, found, "./ordeal check " + paths.shown(folder) + guarantees.as_options(arguments.promise))
    return code


def _is_file(given: Path) -> bool:
    """Pipes and standard input count as files."""
    return str(given) == "-" or (given.exists() and not given.is_dir())


def _jepsen_files(given: Path) -> list[str]:
    """Returns the histories in the directory of a Jepsen test. A run has none, even if its history was exported there."""
    if (given / "history").is_dir() or (given / "trial.json").exists():
        return []
    return [str(file) for pattern in ("history.*", "jepsen.log*", "test.jepsen") for file in given.glob(pattern) if file.suffix != ".ohist"]


def _is_operations(arguments, given: Path) -> bool:
    """Whether the arguments show that this is a history of operations. For other files, the checker decides by their content."""
    if not _is_file(given):
        return bool(arguments.history and _jepsen_files(given))
    return bool(_operations_option(arguments)) or arguments.format in ("edn", "log") or given.suffix == ".edn"


def _operations_option(arguments) -> str | None:
    return next((name for name in (*(name for name, _, _ in OF_OPERATIONS), "report") if getattr(arguments, name)), None)


def _refuse(arguments, given: Path) -> None:
    if arguments.model:
        if arguments.promise:
            raise usage("--promise applies only to trials, not to a history of operations or with --model")
        if arguments.history and _jepsen_files(given):
            return
        if arguments.model == "kafka" and arguments.history and not _is_file(given):  # a trial's own transactions
            arguments.history = str(runs.find(arguments.history))
        elif arguments.model != "help" and not _is_file(given):
            problem = "no file was given" if not arguments.history else f"{given} is a directory without a history.edn" if given.is_dir() else f"{given} does not exist"
            raise usage(f"--model checks a history file, but {problem}", "./ordeal check docs/examples/register-stale.jsonl --model register")
        return
    if alone := _operations_option(arguments):
        raise usage(f"--{alone} needs a history file, or a run and --model kafka", "./ordeal check docs/examples/transactions.edn --profile serializable")
    if not arguments.history:
        raise usage("no history was given", "./ordeal check latest")


def _operations_options(arguments) -> list[str]:
    words = [f"--format={arguments.format}"] if arguments.format else []
    return words + [f"--{name}={getattr(arguments, name)}" for name, _, _ in OF_OPERATIONS if getattr(arguments, name)]


def _page(arguments, terminal) -> int:
    """The verdict in words, and a page made of the same verdict as JSON. The checker runs once, since a pipe can be read only once."""
    from ordeal.reports import cycles, operations

    words = ["--model", arguments.model, *_operations_options(arguments)]
    if not Path(arguments.report).parent.is_dir() or Path(arguments.report).is_dir():
        raise usage(f"--report {arguments.report}: expected a file name in an existing directory")
    with tempfile.NamedTemporaryFile(suffix=".json") as result:
        code = _program(arguments, [*words, f"--json-file={result.name}"])
        if code not in VERDICT_CODES.values():
            return code
        document = json.load(result)
    command = f"{paths.COMMAND} check {shlex.join([arguments.history, *words])}"
    kind = operations if "engines" in document else cycles  # single objects, or transactions
    page = kind.render(Path(arguments.report), document, printable(Path(arguments.history).name), printable(command))
    if not arguments.json:
        terminal.line(f"      report  {paths.shown(page)}")
    return code


def _program(arguments, words: list[str]) -> int:
    """A single file has no trial around it: the checker prints its verdict itself, with foreign text escaped."""
    command = [str(paths.binary("ordeal-check")), *([arguments.history] if arguments.history else []), *words, *(["--json"] if arguments.json else [])]
    # The shell's <(...) names a descriptor, which the checker has to inherit.
    done = subprocess.run(command, stderr=subprocess.PIPE, text=True, errors="replace", close_fds=False)
    if done.returncode not in (*VERDICT_CODES.values(), HARNESS, USAGE):
        raise OrdealError(f"the checker crashed (code {done.returncode}) on {arguments.history}", "please report this as a bug and attach the history", detail=done.stderr)
    sys.stderr.write(done.stderr)
    if arguments.json and done.returncode in (HARNESS, USAGE):
        print(json.dumps({"exit": done.returncode, "error": done.stderr.strip(), "next": ""}))
    return done.returncode
