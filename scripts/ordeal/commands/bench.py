"""`ordeal bench`: figures of the broker, the checker and the simulator, with the machine's facts and ratios within one run."""

import json
import os
import shlex
import shutil
import statistics
import subprocess
import sys
import time

from ordeal import facts, paths, targets
from ordeal.bench import judges
from ordeal.cli import Parser
from ordeal.errors import OrdealError, usage
from ordeal.terminal import seconds
from ordeal.toolchain import build

TARGETS = {"broker": ("ordeal-broker", "ordeal-nemesis", "ordeal-load"), "versus": ("ordeal-broker", "ordeal-nemesis", "ordeal-load", "ordeal-workload"), "check": ("ordeal-check", "ordeal-judge"), "sim": ("ordeal-sim",),
           "coordinator": ("ordeal-broker", "ordeal-nemesis", "ordeal-load"), "throwaway": ("ordeal-broker",),
           "faults": ("ordeal-broker", "ordeal-nemesis", "ordeal-load"), "moves": ("ordeal-broker", "ordeal-nemesis", "ordeal-load")}
TARGETS["tls"] = TARGETS["test-faults"] = TARGETS["moves"]
TARGETS["verdict"] = ("ordeal-broker", "ordeal-nemesis", "ordeal-workload", "ordeal-check")
BESIDE_ANOTHER = ("versus", "moves", "tls")
FULL_LOAD, SCALE, THREADS = "full-load", "scale", "threads"  # the sections of `bench broker` that can run alone
DATA_PATH = "data-path"
VERSUS_ONLY = ("target", "full", "kafka_version", "kafka_home")
CHECK_SIZES = (1_000_000, 10_000_000)
SIM_SEEDS = 10
SIM_TURNS = 3


def parser() -> Parser:
    p = Parser("bench", "Run benchmarks. A benchmark reports measurements and gives no verdict. `bench broker` measures a release build "
                        "without mutations.",
               "  ./ordeal bench broker\n  ./ordeal bench broker --only full-load --rounds 20\n  ./ordeal bench versus --target kafka\n  ./ordeal bench moves --target kafka\n  ./ordeal bench check --json\n  ./ordeal bench check --versus porcupine\n  ./ordeal bench broker --quick --out results.json")
    p.add_argument("what", choices=sorted(TARGETS), help="the benchmark to run")
    p.add_argument("--quick", action="store_true", help="run fewer and shorter repetitions, for a rough result")
    versus = p.add_argument_group("versus, moves and tls", "Compare Ordeal's broker with another in alternating rounds, under the same load and faults, with the same "
                        "reassignments, or with TLS. This takes about 20 minutes.")
    targets.add_options(versus, without=targets.DEFAULT)
    versus.add_argument("--full", action="store_true", help="run every combination, with longer and more rounds (over an hour)")
    versus.add_argument("--rounds", type=int, metavar="N", help="rounds per broker, also of `bench throwaway` and `bench verdict` (default 3, or 5 with --full); with `bench broker`, repetitions of the full-load section (default 1)")
    p.add_argument("--only", choices=(FULL_LOAD, THREADS, SCALE, DATA_PATH), help="with `bench versus`, data-path: only throughput, CPU time and latency with page-cache durability; with `bench broker`: only test whether leadership is stable under full load, only measure what a second request thread could gain, or only measure "
                   "the cost of idle partitions and connections; the latter accepts --target")
    p.add_argument("--log", type=int, metavar="N", help="with `bench check`: check only a log of N operations (about 50 bytes of memory each)")
    p.add_argument("--versus", choices=judges.JUDGES, help="with `bench check`: also run this checker on the same histories")
    p.add_argument("--preset", help="the CMake preset to measure (default release; dev for sim, test-faults, throwaway and verdict)")
    p.add_argument("--out", metavar="FILE", help="also write the results to this file, as JSON")
    p.add_argument("--json", action="store_true", help="print the results as JSON")
    return p


def main(arguments, terminal) -> int:
    arguments.preset = arguments.preset or ("dev" if arguments.what in ("sim", "test-faults", "throwaway", "verdict") else "release")
    _refuse(arguments)
    build.ensure(terminal, TARGETS[arguments.what], preset=arguments.preset)
    folder = paths.runs_dir() / f"bench-{time.strftime('%Y%m%dT%H%M%S')}"
    folder.mkdir(parents=True)
    began, preset = time.monotonic(), "prebuilt" if paths.prebuilt() else arguments.preset
    figures = {"broker": _broker, "check": _check, "coordinator": _coordinator, "faults": _faults, "moves": _moves, "sim": _sim, "test-faults": _test_faults, "throwaway": _throwaway, "tls": _tls, "verdict": _verdict, "versus": _versus}[arguments.what](arguments, folder, terminal)
    terminal.clear()
    document = {"schema": 1, "bench": arguments.what, "quick": arguments.quick, "preset": preset,
                "machine": facts.machine(folder), "versions": facts.versions() | figures.pop("versions", {}), "command": f"{paths.COMMAND} " + shlex.join(sys.argv[1:]), "took_s": round(time.monotonic() - began, 1),
                "figures": figures}
    (folder / "figures.json").write_text(json.dumps(document, indent=2) + "\n")
    if arguments.out:
        shutil.copy(folder / "figures.json", arguments.out)
    if arguments.what in ("versus", "check"):
        from ordeal.reports import checker, versus

        terminal.line(f"report: {paths.shown({'versus': versus, 'check': checker}[arguments.what].render(folder, document))}")
    if arguments.json:
        print(json.dumps(document))
    terminal.line()
    machine = document["machine"]
    terminal.line("machine: " + ", ".join(f"{key} {value}" for key, value in machine.items() if isinstance(value, (str, int, float))))
    terminal.line(f"measured in {seconds(time.monotonic() - began)}; results: {paths.shown(folder / 'figures.json')}")
    return 0


def _refuse(arguments) -> None:
    if arguments.what in ("test-faults", "verdict"):
        paths.need_checkout(f"bench {arguments.what}")
    if arguments.what == "throwaway":
        paths.need_checkout("bench throwaway")
        if arguments.preset != "dev":
            raise usage("--preset: `bench throwaway` measures the wheel, which contains the dev build")
    if arguments.versus and arguments.what != "check":
        raise usage("--versus is an option of `bench check`; use `bench versus` to compare two brokers")
    if arguments.log is not None and (arguments.what != "check" or arguments.versus):
        raise usage("--log is an option of `bench check` and cannot be combined with --versus: only Ordeal's checker supports logs")
    if arguments.log is not None and not 0 < arguments.log < 2**32:
        raise usage("--log must be at least 1 and less than 2^32")
    if arguments.only == DATA_PATH:
        if arguments.what != "versus" or arguments.full or arguments.quick:
            raise usage("--only data-path is an option of `bench versus`, without --full or --quick")
    elif arguments.only and arguments.what != "broker":
        raise usage("--only is an option of `bench broker`")
    if arguments.rounds is not None and arguments.what not in ("broker", "throwaway", "verdict", *BESIDE_ANOTHER):
        raise usage("--rounds is an option of `bench versus`, `bench moves`, `bench throwaway`, `bench verdict` and `bench broker`")
    if arguments.rounds is not None and arguments.rounds < 1:
        raise usage("--rounds must be at least 1")
    if (arguments.what in ("moves", "tls", "verdict") or arguments.only == SCALE) and arguments.full:
        raise usage("--full is an option of `bench versus`")
    if (implied := targets.chosen(arguments)) != targets.DEFAULT:
        arguments.target = implied
    if arguments.what not in BESIDE_ANOTHER and not ((arguments.only == SCALE or arguments.what == "verdict") and arguments.target):
        given = next((name for name in VERSUS_ONLY if getattr(arguments, name, None)), None)
        if given:
            raise usage(f"--{given.replace('_', '-')} is an option of `bench versus`" + (given != "full") * " and `bench moves`")
        return
    target = targets.find(arguments.target or "kafka")
    arguments.target = target.name
    if target.name == targets.DEFAULT:
        raise usage("--target ordeal would compare Ordeal's broker with itself", "./ordeal bench versus --target kafka")
    if not target.controlled:
        raise usage(f"--target {target.name} is not supported: the benchmark cannot start and kill its brokers", "./ordeal bench versus --target kafka")
    if arguments.quick and arguments.full:
        raise usage("--quick cannot be combined with --full")
    targets.options_of(arguments.target, arguments)


def _name_programs(preset: str) -> None:
    if not paths.prebuilt():  # targets name their programs without a preset
        os.environ["ORDEAL_BIN"] = str(paths.build_dir(preset) / "bin")


def _faults(arguments, folder, terminal) -> dict:
    from ordeal.bench import faults

    found = faults.measure(folder, arguments.preset, arguments.quick, terminal)
    terminal.clear()
    faults.show(terminal, found)
    return found


def _moves(arguments, folder, terminal) -> dict:
    from ordeal.bench import moves

    _name_programs(arguments.preset)
    figures = moves.measure(folder, arguments, terminal)
    terminal.clear()
    moves.show(terminal, figures)
    return figures


def _tls(arguments, folder, terminal) -> dict:
    from ordeal.bench import tls

    if not targets.find(arguments.target).secures:
        raise usage(f"--target {arguments.target} does not support TLS")
    _name_programs(arguments.preset)
    figures = tls.measure(folder, arguments, terminal)
    terminal.clear()
    tls.show(terminal, figures)
    return figures


def _verdict(arguments, folder, terminal) -> dict:
    from ordeal.bench import verdict_time

    _name_programs(arguments.preset)
    figures = verdict_time.measure(folder, arguments, terminal)
    verdict_time.show(terminal, figures)
    return figures


def _versus(arguments, folder, terminal) -> dict:
    from ordeal.bench import versus

    _name_programs(arguments.preset)
    figures, versions = versus.measure(folder, arguments, terminal)
    terminal.clear()
    versus.show(terminal, figures)
    return figures | {"versions": versions}


def _broker(arguments, folder, terminal) -> dict:
    from ordeal.bench import broker, scale, threads

    figures = {}
    if arguments.only in (None, FULL_LOAD):
        figures = broker.measure(folder, arguments.preset, arguments.quick, terminal, arguments.only == FULL_LOAD, arguments.rounds or 1)
        broker.show(terminal, figures)
    _name_programs(arguments.preset)
    if arguments.only in (None, THREADS):
        figures["threads"] = threads.measure(folder / THREADS, arguments.quick, terminal)
        terminal.clear()
        threads.show(terminal, figures["threads"])
    if arguments.only in (None, SCALE):
        options = arguments.target and targets.options_of(arguments.target, arguments)
        figures["scale"] = scale.measure(folder / SCALE, arguments.quick, terminal, arguments.target, options)
        terminal.clear()
        scale.show(terminal, figures["scale"])
    return figures


def _test_faults(arguments, folder, terminal) -> dict:
    from ordeal.bench import faults_in_tests

    os.environ["ORDEAL_BIN"] = str(paths.binary("ordeal-broker", arguments.preset).parent)  # so that no start checks the build
    return faults_in_tests.measure(arguments.quick, terminal)


def _throwaway(arguments, folder, terminal) -> dict:
    from ordeal.bench import throwaway

    figures = throwaway.measure(folder, arguments.quick, arguments.rounds, terminal)
    throwaway.show(terminal, figures)
    return figures


def _coordinator(arguments, folder, terminal) -> dict:
    from ordeal.bench import coordinator

    figures = coordinator.measure(folder, arguments.preset, arguments.quick, terminal)
    shutil.rmtree(folder / "cluster", ignore_errors=True)
    coordinator.show(terminal, figures)
    return figures


def _check(arguments, folder, terminal) -> dict:
    if arguments.log:
        terminal.live("check", f"a log of {arguments.log:,} operations")
        operations = judges.figures(arguments.preset, arguments.quick, f"--log={arguments.log}")
        terminal.clear()
        judges.show(terminal, operations)
        terminal.line(f"peak memory, including the history: {operations[0]['peak_rss'] / 1e9:.2f} GB")
        return {"rows": [], "operations": operations, "curves": []}
    rows = []
    for size in CHECK_SIZES[:1] if arguments.quick else CHECK_SIZES:
        terminal.live("check", f"{size:,} operations")
        rows.append(_program("ordeal-check", arguments.preset, "--bench", str(size), "--json"))
    terminal.line(f"\n{'operations':>12}{'load s':>9}{'check s':>9}{'million/s':>11}{'bytes/op':>10}{'peak MB':>9}")
    for row in rows:
        terminal.line(f"{row['operations']:>12,}{row['load_s']:>9.3f}{row['check_s']:>9.3f}{row['ops_per_s'] / 1e6:>11.1f}"
                      f"{row['bytes_per_op']:>10.1f}{row['peak_rss'] / 1e6:>9.0f}")
    terminal.live("check", "histories of operations")
    operations = judges.figures(arguments.preset, arguments.quick, f"--write={folder / 'histories'}")
    for alone in ("--transactions", "--live"):  # in a process of its own: its memory is measured
        operations += judges.figures(arguments.preset, arguments.quick, alone)
    operations += judges.model_figures(arguments.preset, arguments.quick, folder / "histories" / "models")
    if arguments.versus:
        program = judges.build_porcupine(terminal)
        operations += judges.figures(arguments.preset, arguments.quick, f"--recorded={judges.recorded()}")
        judges.beside(program, operations, judges.LIMIT_S[arguments.quick], terminal, turns=3 if arguments.quick else 7)
    terminal.live("check", "measuring the cost of length, concurrency and unknown outcomes")
    curves = judges.figures(arguments.preset, arguments.quick, "--curves", part="curves")
    terminal.clear()
    judges.show(terminal, operations)
    contradicted = judges.contradictions(operations)
    if contradicted:
        raise OrdealError(f"the checkers disagree on {len(contradicted)} histories; the first is {contradicted[0]}", "please report this as a bug and attach the history")
    return {"rows": rows, "operations": operations, "curves": curves}


def _sim(arguments, folder, terminal) -> dict:
    """Always the same worlds (`ordeal-sim --bench`); the median of the repetitions, since a noisy machine makes single ones worthless."""
    rows, turns = [], 1 if arguments.quick else SIM_TURNS
    for turn in range(turns):
        terminal.live("sim", f"repetition {turn + 1} of {turns}")
        rows.append(_program("ordeal-sim", arguments.preset, "--bench", "--seeds", str(2 if arguments.quick else SIM_SEEDS), "--json"))
    middle = {key: statistics.median(row[key] for row in rows) for key in rows[0] if isinstance(rows[0][key], (int, float))}
    terminal.line(f"\n{'runs per minute per core':>26}{'CPU s per run':>15}{'slowest':>9}{'simulated / real':>18}{'events/s':>12}{'min. records':>16}")
    for name, row in [*[(str(i + 1), row) for i, row in enumerate(rows)], ("median", middle)]:
        terminal.line(f"{name:<8}{row['worlds_per_minute']:>18.1f}{row['cpu_s_per_world']:>15.2f}{row['slowest_cpu_s']:>9.2f}{row['simulated_to_real']:>18.1f}"
                      f"{row['events_per_s']:>12,.0f}{row['acknowledged_least']:>16,}")
    terminal.line("each run simulates three brokers for 60 s under load, with a kill, a power cut and a network partition")
    return {"repetitions": rows, "median": middle}


def _program(name: str, preset: str, *words: str) -> dict:
    done = subprocess.run([str(paths.binary(name, preset)), *words], capture_output=True, text=True)
    lines = done.stdout.strip().splitlines()
    if done.returncode != 0 or not lines:
        raise OrdealError(f"{name} {' '.join(words)} exited with code {done.returncode}", detail=done.stdout + done.stderr)
    try:
        return json.loads(done.stdout)
    except ValueError:
        return json.loads(lines[-1])
