"""`ordeal conform`: runs the same test cases against Apache Kafka and another broker, and reports the fields that differ."""

import argparse
import fnmatch
import json
import math
import shlex
import sys
import tempfile
from collections import Counter
from dataclasses import replace
from pathlib import Path

from ordeal import paths, targets
from ordeal.cli import Parser
from ordeal.conform import access, cases, describe, generated, known, report, rounds, stage, stored
from ordeal.conform.cases import Case
from ordeal.conform.cluster import Cluster, External, Secured, Started
from ordeal.conform.compare import Difference, differences
from ordeal.defects import baseline
from ordeal.errors import PASS, UNKNOWN, VIOLATION, usage
from ordeal.kafka import schema
from ordeal.targets.kafka import kafka_files
from ordeal.terminal import Terminal, count, seconds
from ordeal.toolchain import build

UNSUPPORTED_VERSION = 35
NOT_RECORDED = ("GetTelemetrySubscriptions", "PushTelemetry")
SHOWN = 20  # the number of differing test cases to print
RERUN_MAX = 100  # the most test cases that are run a second time
OTHERS_RERUN_MAX = 20  # of another broker, where more differences are not due to a busy machine, and each may wait for a timeout


def parser() -> Parser:
    p = Parser("conform", "Test a broker's protocol conformance. The command sends it the same requests that were sent to Apache Kafka, "
                        "and reports every field in which the responses differ. It uses recorded Kafka responses unless --fresh is given.",
               "  ./ordeal conform\n  ./ordeal conform OffsetCommit 'generated/Fetch*'\n  ./ordeal conform --bootstrap localhost:9092\n"
               "  ./ordeal conform --broker-command 'mybroker --listen {address}:{client}' --baseline baseline.txt")  # fmt: skip
    p.add_argument(
        "what", nargs="*", metavar="API|NAME", help="run only the test cases of these APIs, or with these names (* is a wildcard)"
    )
    targets.add_options(p)
    baseline.add_option(p)
    p.add_argument("--fresh", "--live", action="store_true", help="start Apache Kafka instead of using its recorded responses (needs Java)")
    p.add_argument("--record", action="store_true", help="start Apache Kafka and record its responses")
    p.add_argument("--document", action="store_true", help="update the table of known differences in docs/broker/differences.md")
    p.add_argument("--all", action="store_true", help=f"show every test case that differs, not only the first {SHOWN}")
    p.add_argument("--list", action="store_true", help="list the test cases without running them")
    p.add_argument("--fields", metavar="API", help="show the request and response fields of an API")
    p.add_argument("--describe", action="store_true", help="regenerate the message schemas from Kafka's client library")
    p.add_argument("--json", action="store_true", help="print the results as JSON")
    p.add_argument("--junit", metavar="FILE", help="also write the results to this file, as JUnit XML")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    if arguments.fields:
        terminal.lines(schema.shown(schema.find(arguments.fields)).split("\n"))
        return PASS
    if arguments.describe:
        jar = next(j for j in kafka_files.from_maven(stored.KAFKA_VERSION, terminal).jars if j.name.startswith("kafka-clients"))
        terminal.line(f"{count(describe.write(jar), 'message')} described in {paths.shown(schema.FILE)}")
        return PASS
    if arguments.document:
        known.PAGE.write_text(known.page(known.PAGE.read_text(), known.Known().reasons))
        return PASS
    everything = [*cases.written(), *generated.everything(), *access.everything()]
    chosen = select(everything, arguments.what)
    if arguments.list:
        for one in chosen:
            terminal.lines([one.name, *("  " + line for line in one.text.splitlines())])
        return PASS
    return compare_brokers(arguments, terminal, everything, chosen)


def select(available: list[Case], patterns: list[str]) -> list[Case]:
    found = []
    for pattern in patterns:
        here = [
            c
            for c in available
            if pattern in (c.api, c.name) or fnmatch.fnmatchcase(c.name, pattern) or c.name.startswith((f"{pattern}@", f"{pattern}/"))
        ]
        if not here:
            schema.find(pattern)
            raise usage(f"no test case matches {pattern}", "./ordeal conform --list lists the test cases")
        found += here
    return list({c.name: c for c in found}.values()) if patterns else available


def cluster(name: str, nodes: int, options: dict[str, str], terminal: Terminal, secured: bool = False) -> Cluster:
    if targets.find(name).only_for_trials:
        raise usage(f"--target {name} is only for trials", "use --target external with --bootstrap")
    if name == "external":
        return External(options.get("bootstrap"), options.get("client_config"))
    directory = Path(tempfile.mkdtemp(prefix="ordeal-conform-"))
    return Secured(name, options, directory, terminal) if secured else Started(name, nodes, options, directory, terminal)


def can_secure(name: str, options: dict[str, str]) -> bool:
    """Returns whether the target is known to start with the settings of the secured test cases."""
    return name in (targets.DEFAULT, "kafka") and options.keys() <= {"kafka_version", "java"} and options.get("kafka_version", "4") >= "4"


def run_on(
    name: str, options: dict[str, str], chosen: list[Case], terminal: Terminal, concurrency: int = rounds.CONCURRENCY
) -> rounds.Round:
    """Runs each test case on a cluster of the size that it needs."""
    total, largest = rounds.Round(), targets.find(name).defaults_with(options).get("nodes", math.inf)
    for nodes, secured in sorted({(c.nodes, c.secured) for c in chosen}):
        some = [c for c in chosen if (c.nodes, c.secured) == (nodes, secured)]
        if secured and not can_secure(name, options):
            total.lacking |= dict.fromkeys((c.name for c in some), "a broker whose users and ACLs Ordeal sets up")
        elif nodes > largest:
            total.lacking |= {c.name: rounds.lacks_brokers(c) for c in some}
        elif total.is_broker_down:
            total.setup_failures |= dict.fromkeys((c.name for c in some), rounds.AFTER_CRASH)
        else:
            with cluster(name, nodes, options, terminal, secured) as started:
                total.add(rounds.run(some, started, terminal, concurrency))
    terminal.phase("test", f"{count(len(total.responses), 'test case')} against {total.title} in {seconds(total.took_s)}")
    return total


def compare_brokers(arguments: argparse.Namespace, terminal: Terminal, everything: list[Case], chosen: list[Case]) -> int:
    name = targets.chosen(arguments)
    options = targets.options_of(name, arguments)
    fresh = arguments.fresh or arguments.record
    if name != "external" or fresh:
        build.ensure(terminal, ("ordeal-nemesis", *(["ordeal-broker"] if name == targets.DEFAULT else [])))
    if options.keys() & {"client_config", "broker_command"}:
        build.ensure(terminal, ("ordeal-workload",))
    responses = stored.Stored()
    if not fresh or (arguments.record and stored.FILE.is_file()):
        responses.load()
    known_differences = known.Known() if name == targets.DEFAULT else None

    def one_round(some: list[Case], concurrency: int) -> tuple[rounds.Round, dict[str, report.Result]]:
        if fresh:
            kafka = run_on("kafka", {"kafka_version": stored.KAFKA_VERSION}, some, terminal, concurrency).responses
            responses.take(stored.KAFKA_VERSION, {c.name: (c.digest, kafka[c.name]) for c in some if c.name in kafka})
        other = run_on(name, options, some, terminal, concurrency)
        if some is chosen:  # a second round lacks the versions that were served
            other.lacking |= rejected_apis(some, responses, other)
        return other, {c.name: expected_by(arguments.baseline, classify(c, responses, other, known_differences)) for c in some}

    other, results = one_round(chosen, rounds.CONCURRENCY)
    rerun = [c.case for c in results.values() if needs_rerun(c, known_differences) and c.case.name not in other.crashes]
    if 0 < len(rerun) <= (RERUN_MAX if known_differences else OTHERS_RERUN_MAX) and not other.is_broker_down:
        results |= one_round(rerun, 1)[1]
    if arguments.record:
        responses.keep({c.name for c in everything})
        terminal.phase("record", paths.shown(stored.FILE))
    given = {"target": arguments.target, **options}
    pairs = [(key, one) for key, value in given.items() for one in (value if isinstance(value, list) else [value]) if one]
    flags = tuple(flag for key, value in pairs for flag in ("--" + key.replace("_", "-"), str(value)))
    return report_results(
        arguments, terminal, [replace(c, options=flags) for c in results.values()], known_differences, other, responses.version
    )


def rejected_apis(chosen: list[Case], responses: stored.Stored, other: rounds.Round) -> dict[str, str]:
    """Returns the test cases of APIs that the broker advertises, but whose plain request it rejects at every version."""
    served: dict[str, bool] = {}
    for one in chosen:
        if "/plain@" in one.name and one.name in other.responses:
            errors = stage.error_codes(other.responses[one.name]) - stage.error_codes(responses.find(one))
            served[one.api] = served.get(one.api, False) or UNSUPPORTED_VERSION not in errors
    return {c.name: f"{c.api} (advertised, but rejected as unsupported)" for c in chosen if not served.get(c.api, True)}


def needs_rerun(result: report.Result, known_differences: known.Known | None) -> bool:
    """Returns whether to run the case again on its own, because a busy machine can delay responses."""
    if result.state in (report.DIFFERING, report.NOT_RUN):
        return True
    return bool(known_differences and known_differences.unneeded({result.case.name}, (d for d, _ in result.expected)))


def classify(one: Case, responses: stored.Stored, other: rounds.Round, known_differences: known.Known | None) -> report.Result:
    if one.name in other.lacking:
        return report.Result(one, report.LACKING, other.lacking[one.name])
    if one.name in other.crashes:
        crash = Difference(one.name, len(one.steps), "broker", "keeps serving", other.crashes[one.name])
        return report.Result(one, report.DIFFERING, other.crashes[one.name], [crash], has_crashed=True)
    kafka = responses.find(one)
    if kafka is None and not known_differences and one.api in NOT_RECORDED:
        return report.Result(one, report.LACKING, "Apache Kafka does not advertise this API by default")
    if one.name in other.setup_failures or kafka is None:
        return report.Result(
            one, report.NOT_RUN, other.setup_failures.get(one.name) or "Kafka's response is not recorded: ./ordeal conform --record"
        )
    mine = other.responses[one.name]
    found = [(d, known_differences.reason(d) if known_differences else "") for d in differences(one, kafka, mine)]
    unexpected, expected = [d for d, why in found if not why], [(d, why) for d, why in found if why]
    state = report.DIFFERING if unexpected else report.KNOWN if expected else report.EQUAL
    return report.Result(one, state, "; ".join(dict.fromkeys(why for _, why in expected)), unexpected, expected, (kafka, mine))


def expected_by(entries: list[str], result: report.Result) -> report.Result:
    if not result.has_failed or not baseline.lists(entries, result.case.name):
        return result
    if result.state == report.NOT_RUN:
        return replace(result, state=report.LACKING, why=f"{result.why} ({baseline.REASON})", is_expected=True)
    expected = [*result.expected, *((one, baseline.REASON) for one in result.differences)]
    return replace(result, state=report.KNOWN, why=baseline.REASON, differences=[], expected=expected, is_expected=True)


def report_results(
    arguments: argparse.Namespace,
    terminal: Terminal,
    results: list[report.Result],
    known_differences: known.Known | None,
    other: rounds.Round,
    version: str,
) -> int:
    compared_names = {c.case.name for c in results if c.state in (report.EQUAL, report.DIFFERING, report.KNOWN)}
    unneeded = known_differences.unneeded(compared_names, (d for c in results for d, _ in c.expected)) if known_differences else []
    differing = sorted((c for c in results if c.state == report.DIFFERING), key=lambda c: not c.has_crashed)
    passed = [c.case.name for c in results if c.state in (report.EQUAL, report.KNOWN) and not c.is_expected]
    fixed = baseline.gone(arguments.baseline, passed, [c.case.name for c in results if c.is_expected])
    grouped = report.grouped(differing)
    for result, versions in grouped if arguments.all else grouped[:SHOWN]:
        terminal.lines(report.describe(result, terminal, len(results) < SHOWN, versions))
    if len(grouped) > SHOWN and not arguments.all:
        terminal.line(f"... and {len(grouped) - SHOWN} more: --all shows them")
    for entry in unneeded:
        terminal.line(f"  this known difference no longer occurs: {entry}")
    terminal.lines(report.table(results))
    terminal.lines(report.frequent_differences(differing) if len(grouped) > SHOWN else ())
    terminal.lines(f"  fixed, so the baseline no longer needs it: {entry}" for entry in fixed)
    for why, names in report.crashes(differing).items():
        terminal.line(f"  crash: {why}: {', '.join(names)}")
    not_run = [c for c in results if c.state == report.NOT_RUN]
    for why, times in Counter(c.why for c in not_run).most_common(SHOWN):
        first = next(c.case.name for c in not_run if c.why == why)
        terminal.line(f"  not run: {first}{f' and {times - 1} more' if times > 1 else ''}: {why}")
    code = VIOLATION if differing or unneeded else UNKNOWN if not_run or not compared_names else PASS
    style = {VIOLATION: ("FAIL", "red"), UNKNOWN: ("UNKNOWN", "yellow"), PASS: ("PASS", "green")}[code]
    fields = sum(len(c.differences) for c in differing)
    terminal.line(f"{terminal.paint(*style)}  {other.title} compared with Apache Kafka {version}: {count(fields, 'field')} in "
                  f"{count(len(differing), 'test case')} differ, {len(compared_names)} compared")  # fmt: skip
    if arguments.junit:
        report.write_junit(Path(arguments.junit), results, unneeded, other.took_s)
    document = report.as_json(results, {"exit": code, "kafka": version, "other": other.title, "unneeded": unneeded, "fixed": fixed})
    if arguments.json:
        print(json.dumps(document, ensure_ascii=False))
    page = report.write_page(results, document, shlex.join([paths.COMMAND, *sys.argv[1:]]))
    if failed := [c.case.name for c in results if c.has_failed and c.why != rounds.AFTER_CRASH and not known_differences]:
        (file := page.with_name(baseline.FILE)).write_text(baseline.text_of(arguments.baseline, failed), encoding="utf-8")
        terminal.line(f"      To fail only for new differences, keep a copy of {paths.shown(file)} and give it to --baseline.")
    terminal.line(f"      report  {paths.shown(page)}")
    return code
