"""`ordeal conform`: runs the same test cases against Apache Kafka and another broker, and reports the fields that differ."""

import argparse
import fnmatch
import json
import shlex
import sys
import tempfile
from collections import Counter
from dataclasses import replace
from pathlib import Path

from ordeal import paths, targets
from ordeal.cli import Parser
from ordeal.conform import conversation, describe, generated, known, report, rounds, stage, stored
from ordeal.conform.cluster import Cluster, External, Started
from ordeal.conform.compare import differences
from ordeal.conform.conversation import Conversation
from ordeal.errors import PASS, UNKNOWN, VIOLATION, usage
from ordeal.kafka import schema
from ordeal.targets import kafka_files
from ordeal.terminal import Terminal, count, seconds
from ordeal.toolchain import build

UNSUPPORTED_VERSION = 35
SHOWN = 20  # differing conversations
DOUBTFUL_MAX = 100  # that are held a second time


def parser() -> Parser:
    p = Parser("conform", "Test a broker's protocol conformance. The command sends it the same requests that were sent to Apache Kafka, "
                        "and reports every field in which the responses differ. It uses recorded Kafka responses unless --fresh is given.",
               "  ./ordeal conform\n  ./ordeal conform OffsetCommit 'generated/Fetch*'\n  ./ordeal conform --target external "
               "--bootstrap localhost:9092\n"
               "  ./ordeal conform --target mine.py --junit conform.xml")  # fmt: skip
    p.add_argument(
        "what", nargs="*", metavar="API|NAME", help="run only the test cases of these APIs, or with these names (* is a wildcard)"
    )
    targets.add_options(p)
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
        jar = next(j for j in kafka_files.from_maven(kafka_files.DEFAULT_VERSION, terminal).jars if j.name.startswith("kafka-clients"))
        terminal.line(f"{count(describe.write(jar), 'message')} described in {paths.shown(schema.FILE)}")
        return PASS
    if arguments.document:
        known.PAGE.write_text(known.page(known.PAGE.read_text(), known.Known().reasons))
        return PASS
    everything = [*conversation.written(), *generated.everything()]
    chosen = wanted(everything, arguments.what)
    if arguments.list:
        for one in chosen:
            terminal.lines([one.name, *("  " + line for line in one.text.splitlines())])
        return PASS
    return compared(arguments, terminal, everything, chosen)


def wanted(known_ones: list[Conversation], words: list[str]) -> list[Conversation]:
    found = []
    for word in words:
        here = [
            c
            for c in known_ones
            if word in (c.api, c.name) or fnmatch.fnmatchcase(c.name, word) or c.name.startswith((f"{word}@", f"{word}/"))
        ]
        if not here:
            schema.find(word)
            raise usage(f"no conversation is about {word}", "./ordeal conform --list shows them all")
        found += here
    return list({c.name: c for c in found}.values()) if words else known_ones


def cluster(name: str, nodes: int, options: dict[str, str], terminal: Terminal) -> Cluster:
    if name == "external":
        return External(options.get("bootstrap"))
    return Started(name, nodes, options, Path(tempfile.mkdtemp(prefix="ordeal-conform-")), terminal)


def talked(
    name: str, options: dict[str, str], chosen: list[Conversation], terminal: Terminal, abreast: int = rounds.ABREAST
) -> rounds.Round:
    """All conversations, on a cluster of the size that each wants."""
    whole = rounds.Round()
    for nodes in sorted({c.nodes for c in chosen}):
        with cluster(name, nodes, options, terminal) as there:
            one = rounds.held([c for c in chosen if c.nodes == nodes], there, terminal, abreast)
        whole.title, whole.took_s = one.title, whole.took_s + one.took_s
        for mine, more in ((whole.unfit, one.unfit), (whole.lacking, one.lacking)):
            mine.update(more)
        whole.answers.update(one.answers)
    terminal.phase("talk", f"{count(len(whole.answers), 'conversation')} with {whole.title} in {seconds(whole.took_s)}")
    return whole


def compared(arguments: argparse.Namespace, terminal: Terminal, everything: list[Conversation], chosen: list[Conversation]) -> int:
    name = arguments.target or targets.DEFAULT
    options = targets.options_of(name, arguments)
    fresh = arguments.fresh or arguments.record
    if name != "external" or fresh:
        build.ensure(terminal, ("ordeal-nemesis", *(["ordeal-broker"] if name == targets.DEFAULT else [])))
    answers = stored.Stored()
    if not fresh or (arguments.record and stored.FILE.is_file()):
        answers.load()
    excuses = known.Known() if name == targets.DEFAULT else None

    def one_round(some: list[Conversation], abreast: int) -> tuple[rounds.Round, dict[str, report.Case]]:
        if fresh:
            kafka = talked("kafka", {}, some, terminal, abreast).answers
            answers.take(kafka_files.DEFAULT_VERSION, {c.name: (c.digest, kafka[c.name]) for c in some if c.name in kafka})
        other = talked(name, options, some, terminal, abreast)
        if some is chosen:  # a second look leaves out the versions that were served
            other.lacking |= refused(some, answers, other)
        return other, {c.name: judged(c, answers, other, excuses) for c in some}

    other, cases = one_round(chosen, rounds.ABREAST)
    doubtful = [c.conversation for c in cases.values() if in_doubt(c, excuses)]
    if 0 < len(doubtful) <= DOUBTFUL_MAX:
        cases |= one_round(doubtful, 1)[1]
    if arguments.record:
        answers.keep({c.name for c in everything})
        terminal.phase("record", paths.shown(stored.FILE))
    given = {"target": arguments.target, **options}
    words = tuple(word for key, value in given.items() if value for word in ("--" + key.replace("_", "-"), value))
    return finished(arguments, terminal, [replace(c, options=words) for c in cases.values()], excuses, other, answers.version)


def refused(chosen: list[Conversation], answers: stored.Stored, other: rounds.Round) -> dict[str, str]:
    """Conversations about APIs that the broker lists, but of which it serves not even the plain request at any version."""
    served: dict[str, bool] = {}
    for one in chosen:
        if "/plain@" in one.name and one.name in other.answers:
            errors = stage.error_codes(other.answers[one.name]) - stage.error_codes(answers.find(one))
            served[one.api] = served.get(one.api, False) or UNSUPPORTED_VERSION not in errors
    return {c.name: f"{c.api} (it is listed, and refused as unsupported)" for c in chosen if not served.get(c.api, True)}


def in_doubt(case: report.Case, excuses: known.Known | None) -> bool:
    """Whether it is worth a second look, without others beside it: a busy machine can make answers late."""
    if case.state in (report.DIFFERING, report.UNHELD):
        return True
    return bool(excuses and excuses.unneeded({case.conversation.name}, (d for d, _ in case.excused)))


def judged(one: Conversation, answers: stored.Stored, other: rounds.Round, excuses: known.Known | None) -> report.Case:
    if one.name in other.lacking:
        return report.Case(one, report.LACKING, other.lacking[one.name])
    kafka = answers.find(one)
    if one.name in other.unfit or kafka is None:
        return report.Case(one, report.UNHELD, other.unfit.get(one.name) or "Kafka's answer is not recorded: ./ordeal conform --record")
    mine = other.answers[one.name]
    found = [(d, excuses.reason(d) if excuses else "") for d in differences(one, kafka, mine)]
    bare, excused = [d for d, why in found if not why], [(d, why) for d, why in found if why]
    state = report.DIFFERING if bare else report.EXCUSED if excused else report.EQUAL
    return report.Case(one, state, "; ".join(dict.fromkeys(why for _, why in excused)), bare, excused, (kafka, mine))


def finished(arguments: argparse.Namespace, terminal: Terminal, cases: list[report.Case], excuses: known.Known | None, other: rounds.Round,
             version: str) -> int:  # fmt: skip
    compared_ones = {c.conversation.name for c in cases if c.state in (report.EQUAL, report.DIFFERING, report.EXCUSED)}
    unneeded = excuses.unneeded(compared_ones, (d for c in cases for d, _ in c.excused)) if excuses else []
    differing = [c for c in cases if c.state == report.DIFFERING]
    alike = report.alike(differing)
    for case, versions in alike if arguments.all else alike[:SHOWN]:
        terminal.lines(report.told(case, terminal, len(cases) < SHOWN, versions))
    if len(alike) > SHOWN and not arguments.all:
        terminal.line(f"... and {len(alike) - SHOWN} more: --all shows them")
    for excuse in unneeded:
        terminal.line(f"  nothing needs this excuse any more: {excuse}")
    terminal.lines(report.table(cases))
    unheld = [c for c in cases if c.state == report.UNHELD]
    for why, times in Counter(c.why for c in unheld).most_common(SHOWN):
        first = next(c.conversation.name for c in unheld if c.why == why)
        terminal.line(f"  not held: {first}{f' and {times - 1} more' if times > 1 else ''}: {why}")
    code = VIOLATION if differing or unneeded else UNKNOWN if unheld or not compared_ones else PASS
    word = {VIOLATION: ("FAIL", "red"), UNKNOWN: ("UNKNOWN", "yellow"), PASS: ("PASS", "green")}[code]
    fields = sum(len(c.differences) for c in differing)
    terminal.line(f"{terminal.paint(word[0], word[1])}  {other.title} beside Apache Kafka {version}: {count(fields, 'field')} of "
                  f"{count(len(differing), 'conversation')} differ, {len(compared_ones)} compared")  # fmt: skip
    if arguments.junit:
        report.write_junit(Path(arguments.junit), cases, unneeded, other.took_s)
    document = report.as_json(cases, {"exit": code, "kafka": version, "other": other.title, "unneeded": unneeded})
    if arguments.json:
        print(json.dumps(document, ensure_ascii=False))
    terminal.line(f"      report  {paths.shown(report.write_page(cases, document, shlex.join([paths.COMMAND, *sys.argv[1:]])))}")
    return code
