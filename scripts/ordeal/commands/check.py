"""`ordeal check RUN|FILE`: judges a recorded trial again, or any history of operations by a model, and prints the verdict."""

import json
import shlex
import subprocess
from pathlib import Path

from ordeal import build, confinement, paths, runs, verdict
from ordeal.cli import Parser
from ordeal.errors import OrdealError, usage
from ordeal.options import PROMISES

# What only a history of operations has: argument, the checker's option, help.
OF_OPERATIONS = (
    ("semantics", "S", "whose conventions hold: jepsen (default), knossos, porcupine, or single rules (--model help)"),
    ("profile", "P", "what must hold of transactions: strict-serializable (default), serializable, snapshot-isolation and others (--model help)"),
    ("initial", "V", "what a register held before the first write, as EDN (default: nil)"),
    ("export", "FILE", "also write the history there, as .jsonl or .edn"),
    ("seconds", "N", "how long one object may be searched before the answer is unknown (default 60)"),
)


def parser() -> Parser:
    p = Parser("check", "Judge a recorded history: a trial's folder, or with --model any history that clients of any system left (docs/formats/operations.md).",
               "  ./ordeal check latest --promise durable\n"
               "  ./ordeal check docs/examples/register-stale.jsonl --model register\n"
               "  ./ordeal check docs/examples/cas-register.edn --model cas-register --json\n"
               "  ./ordeal check docs/examples/transactions.edn --model list-append --profile serializable\n"
               "  ./ordeal check --model help")
    p.add_argument("history", nargs="?", help="a run's folder or name, or a history file")
    p.add_argument("--promise", choices=PROMISES, help="judge a trial against this promise set instead of its own")
    p.add_argument("--model", metavar="M", help="what the operations of a file were done to: register, cas-register, mutex, queue, log, list-append and others; 'help' lists them")
    p.add_argument("--format", choices=("ordeal", "jsonl", "edn", "log"), help="of a history file (default: by its name)")
    for name, metavar, text in OF_OPERATIONS:
        p.add_argument(f"--{name}", metavar=metavar, help=text)
    p.add_argument("--report", metavar="PAGE", help="with --model: also draw what has no order, or goes in circles, as a page (one HTML file)")
    p.add_argument("--json", action="store_true", help="print the verdict as JSON")
    return p


def main(arguments, terminal) -> int:
    given = Path(arguments.history or "")
    _refuse(arguments, given)
    confinement.check_not_overwritten(arguments.history, {"--export": arguments.export, "--report": arguments.report})
    build.ensure(terminal, ("ordeal-check", "ordeal-judge") if arguments.model else ("ordeal-check",))
    if arguments.report:
        return _page(arguments)
    if arguments.model:
        return _program(arguments, ["--model", arguments.model, *_operations_options(arguments)])
    if given.is_file():
        return _program(arguments, ["--format", arguments.format or "ordeal", *(["--promise", arguments.promise] if arguments.promise else [])])
    folder = runs.find(arguments.history)
    if (folder / "scenario.yaml").is_file():  # its verdict also says what broke inside the cluster, which no history shows
        raise usage(f"{paths.shown(folder)} is a simulated world, judged while it runs", f"./ordeal replay {paths.shown(folder)}")
    code = verdict.judge(folder, arguments.promise)
    verdict.draw(folder, terminal)
    found = verdict.load(folder)
    if arguments.json:
        print(json.dumps({"exit": code, "verdict": found}))
    terminal.phase("check", verdict.checked_line(found))
    verdict.show(terminal, folder, found, "./ordeal check " + paths.shown(folder) + (f" --promise {arguments.promise}" if arguments.promise else ""))
    return code


def _refuse(arguments, given: Path) -> None:
    if arguments.model:
        if arguments.promise:
            raise usage("--promise is about trials, --model about any other history")
        if arguments.model == "kafka" and not given.is_file():  # a trial's own transactions
            arguments.history = str(runs.find(arguments.history))
        elif arguments.model != "help" and not given.is_file():
            raise usage(f"--model judges a file, and {arguments.history or 'none'} is none", "./ordeal check docs/examples/register-stale.jsonl --model register")
        return
    alone = next((name for name in (*(name for name, _, _ in OF_OPERATIONS), "report") if getattr(arguments, name)), None)
    if alone or (given.is_file() and (arguments.format == "edn" or given.suffix == ".edn")):
        raise usage(f"--{alone} needs --model" if alone else f"{given} is a history of operations: what were they done to?", f"./ordeal check {arguments.history or 'FILE'} --model register")
    if not arguments.history:
        raise usage("which history?", "./ordeal check latest")


def _operations_options(arguments) -> list[str]:
    words = [f"--format={arguments.format}"] if arguments.format else []
    return words + [f"--{name}={getattr(arguments, name)}" for name, _, _ in OF_OPERATIONS if getattr(arguments, name)]


def _page(arguments) -> int:
    """The verdict in words, and a page made of the same verdict as JSON."""
    from ordeal.reports import cycles, operations

    words = ["--model", arguments.model, *_operations_options(arguments)]
    done = subprocess.run([str(paths.binary("ordeal-check")), arguments.history, *words, "--json"], capture_output=True, text=True)
    if done.returncode in (0, 1, 2):
        document = json.loads(done.stdout)
        command = f"{paths.COMMAND} check {shlex.join([arguments.history, *words])}"
        kind = operations if "engines" in document else cycles  # single objects, or transactions
        page = kind.render(Path(arguments.report), document, Path(arguments.history).name, command)
        if arguments.json:
            print(done.stdout, end="")
            return done.returncode
        code = _program(arguments, words)
        print(f"      report  {paths.shown(page)}")
        return code
    return _program(arguments, words)


def _program(arguments, words: list[str]) -> int:
    """A single file has no trial around it: the checker prints its verdict itself."""
    command = [str(paths.binary("ordeal-check")), *([arguments.history] if arguments.history else []), *words, *(["--json"] if arguments.json else [])]
    code = subprocess.run(command).returncode
    if code not in (0, 1, 2, 3, 64):
        raise OrdealError(f"the checker crashed (code {code}) on {arguments.history}", "please report the file")
    return code
