"""Compares brokers by area, and writes docs/evidence/brokers.md.

PYTHONPATH=scripts .venv/bin/python scripts/trials/other_brokers.py DIRECTORY 'NAME=COMMAND'...
A command is that of --broker-command, or @HOST:PORT for a running broker. One name must begin with "Apache Kafka".
Each result is stored in DIRECTORY, so a second start resumes where the first one ended.
"""

import contextlib
import json
import re
import sys
import tempfile
from pathlib import Path

import ordinary_checks
from harness import ROOT, ordeal, told

from ordeal.config.addresses import LOOPBACK
from ordeal.config.spec import cluster_spec
from ordeal.situations import catalog
from ordeal.targets.command_line import CommandLine, placeholders
from ordeal.targets.started import StartedBrokers
from ordeal.terminal import Terminal
from ordeal.trial import testbeds

PAGE = ROOT / "docs" / "evidence" / "brokers.md"
BEGIN, END = "<!-- comparison -->\n", "<!-- /comparison -->"
# The areas of the catalog, and the other situations that belong to each.
AREAS = {
    "records": ("Records", "replicas-compared generated-log generated-fetch-session probe-log"),
    "replication": ("Replication", ""),
    "readers": ("Lookups", ""),
    "idempotence": ("Idempotence", ""),
    "cleanup": ("Deletion and compaction", "generated-table probe-table"),
    "transactions": ("Transactions", "generated-transactions probe-transactions"),
    "offsets": ("Committed offsets", "probe-offset-expiry"),
    "membership": (
        "Groups",
        "generated-classic-group generated-consumer-group generated-subscriptions probe-classic-group probe-consumer-group "
        "generated-streams-group probe-streams-group",
    ),
    "share-groups": ("Share groups", "generated-share-group generated-share-subscriptions probe-share-group probe-share-partition"),
    "topics": ("Administration", "generated-topics generated-admin probe-admin advertised-features"),
}
AREA_OF = {name: area for area in AREAS for name in catalog.AREAS.get(area, ())}
AREA_OF |= {name: area for area, (_, names) in AREAS.items() for name in names.split()}
OF_WORKLOAD = {"idempotence": {"duplicate"}, "transactions": {"fused-transactions"}}  # its clients are librdkafka's
WITHOUT_KILLS = (
    f"rounds: [pause]\ntime: 30s\nsituations: [{', '.join(area for area in catalog.AREAS if area not in ('search', 'features'))}]\n"
)


def stores_data(command):
    return bool(placeholders.used_in(command) & {"data", "config"})


def target_of(command):
    return ("--bootstrap", command[1:]) if command.startswith("@") else ("--broker-command", command)


def trial(directory, command):
    """Returns the verdict, or the error that has prevented one."""
    (directory / "plan.yaml").write_text(WITHOUT_KILLS)
    plan = () if stores_data(command) else ("--plan", "situations" if command.startswith("@") else str(directory / "plan.yaml"))
    done = ordeal(directory, "run", *target_of(command), *plan, "--json", timeout_s=1800)
    return json.loads(done.stdout)["verdict"] if done.returncode < 3 else {"error": re.findall(r"ordeal: (.*)", done.stderr)[-1]}


def conform(directory, command):
    done = ordeal(directory, "conform", *target_of(command), "--json", timeout_s=3600)
    assert done.returncode < 3, told(done)
    rows = json.loads(done.stdout)["apis"].values()
    return {state: sum(row[state] for row in rows) for state in ("equal", "differing", "excused", "lacking", "not held")}


def confirmations(directory, command):
    if command.startswith("@"):
        return ordinary_checks.run_all(command[1:])
    spec = cluster_spec(CommandLine.name, 1, "page-cache", {}, {"broker_command": placeholders.checked(command)})
    spec.testbed = LOOPBACK
    with contextlib.ExitStack() as resources:
        testbeds.reserve(spec, resources)
        (target := CommandLine(spec)).make_ready(Terminal())
        brokers = resources.enter_context(StartedBrokers(target, Path(tempfile.mkdtemp(dir=directory))))
        (node,) = target.nodes()

        def restart():
            brokers.kill(node)
            brokers.start(node)

        def signal(name):
            brokers.nemesis.call("signal", id=f"n{node}", signal=name)

        return ordinary_checks.run_all(target.bootstrap(), signal, restart if stores_data(command) else None)


def results_of(directory, command):
    directory.mkdir(parents=True, exist_ok=True)
    for step in (confirmations, trial, conform):
        if not (file := directory / f"{step.__name__}.json").exists():
            print(f"{directory.name}: {step.__name__}", flush=True)
            file.write_text(json.dumps(step(directory, command)))
    return {file.stem: json.loads(file.read_text()) for file in directory.glob("*.json")}


def wrong_in(area, results, kafka):
    """Returns the rules that librdkafka has seen broken by this broker, but not by Apache Kafka, each with its evidence."""
    seen, of_kafka = results["confirmations"], kafka["confirmations"]
    checks = [check for check in ordinary_checks.BY_AREA.get(area, ()) if seen[check.__name__] and of_kafka[check.__name__] == ""]
    names = OF_WORKLOAD.get(area, set()) - {one["name"] for one in kafka["trial"]["findings"]}
    findings = [one for one in results["trial"].get("findings", ()) if one["name"] in names and not checks]
    of_workload = [(f"{one['rule']}.", f"in the workload, {one['examples'][0]['text']}") for one in findings]
    return [(check.__doc__, seen[check.__name__]) for check in checks] + of_workload


def cell(area, results, kafka):
    rows = [row for row in results["trial"].get("situations", ()) if AREA_OF.get(row["name"]) == area]
    findings = [one for one in results["trial"].get("findings", ()) if any(AREA_OF.get(at["situation"]) == area for at in one["examples"])]
    reached = sum(bool(row["reached"]) for row in rows)
    if wrong_in(area, results, kafka):
        return "**wrong**"
    if findings:
        return "known defect" if all(one["defect"] for one in findings) else "unconfirmed"
    if reached:
        return f"passed {reached} of {len(rows)}"
    return "unsupported" if rows and all(row.get("unsupported") for row in rows) else "not tested"


def reached_text(verdict):
    if "error" in verdict:
        return "no trial"
    rows = verdict["situations"]
    return f"{sum(bool(row['reached']) for row in rows)} of {sum(not row.get('unsupported') for row in rows)}"


def comparison(brokers):
    kafka = next(results for name, results in brokers.items() if name.startswith("Apache Kafka"))
    rows = {title: [cell(area, one, kafka) for one in brokers.values()] for area, (title, _) in AREAS.items()}
    rows["Situations reached, of those it supports"] = [reached_text(one["trial"]) for one in brokers.values()]
    counts = [one["conform"] for one in brokers.values()]
    rows["Test cases of `conform` that equal Kafka's"] = [
        f"{one['equal']:,} of {one['equal'] + one['differing'] + one['excused']:,}" for one in counts
    ]
    lines = [
        f"| | {' | '.join(brokers)} |",
        "|---" * (1 + len(brokers)) + "|",
        *(f"| {' | '.join((title, *row))} |" for title, row in rows.items()),
    ]
    lines += ["", *(f"With {name}, {one['trial']['error']}." for name, one in brokers.items() if "error" in one["trial"])]
    lines += ["", "| Broker | Rule | Result |", "|---|---|---|"]
    for name, results in brokers.items():
        for rule, seen in (one for area in AREAS for one in wrong_in(area, results, kafka)):
            lines.append(f"| {name} | {rule[0].upper()}{rule[1:]} | {seen[0].upper()}{seen[1:]}. |")
    return "\n".join(lines) + "\n"


def main(directory, *named):
    commands = dict(one.split("=", 1) for one in named)
    brokers = {name: results_of(Path(directory).resolve() / re.sub(r"\W+", "-", name), command) for name, command in commands.items()}
    text = PAGE.read_text()
    PAGE.write_text(text[: text.index(BEGIN) + len(BEGIN)] + comparison(brokers) + text[text.index(END) :])


if __name__ == "__main__":
    main(*sys.argv[1:])
