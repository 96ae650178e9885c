"""`ordeal clean`: removes what earlier trials have left."""

import argparse
import json
import re

from ordeal import credentials
from ordeal.cli import Parser
from ordeal.config.plans import TRIAL_PREFIX
from ordeal.errors import PASS, OrdealError
from ordeal.kafka import admin, codec
from ordeal.targets.docker import projects
from ordeal.targets.external import consent
from ordeal.terminal import Terminal
from ordeal.testbed import containers
from ordeal.toolchain import build

OF_A_TRIAL = re.compile(rf"{TRIAL_PREFIX}(-[\w-]+)?")


def parser() -> Parser:
    p = Parser(
        "clean",
        "Remove the containers, networks and volumes of trials that were killed. With --bootstrap, also delete the topics and groups "
        "that trials have created on that cluster; do not do this while a trial is running on it.",
        "  ./ordeal clean\n  ./ordeal clean --bootstrap kafka1:9092 --yes",
    )
    p.add_argument("--bootstrap", metavar="HOST:PORT,...", help="the cluster whose Ordeal topics and groups to delete")
    credentials.add_client_config(p)
    p.add_argument("--yes", action="store_true", help="delete the topics and groups without asking first")
    p.add_argument("--json", action="store_true", help="print what was removed as JSON")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    removed = _clean_cluster(arguments, terminal) if arguments.bootstrap else {}
    removed["projects"] = _clean_docker(terminal)
    lines = [f"removed {kind}: {', '.join(names)}" for kind, names in removed.items() if names]
    terminal.lines(lines or ["there was nothing to remove"])
    if arguments.json:
        print(json.dumps({"exit": PASS, **removed}))
    return PASS


def _clean_docker(terminal: Terminal) -> list[str]:
    try:
        docker = projects.local_engine()
    except OrdealError as error:
        terminal.line(f"no container was examined: {error.message}")
        return []
    containers.sweep(docker)
    abandoned = projects.abandoned_projects(docker)
    for name in abandoned:
        projects.remove_project(docker, name)
    return abandoned


def _clean_cluster(arguments: argparse.Namespace, terminal: Terminal) -> dict[str, list[str]]:
    if arguments.client_config:
        build.ensure(terminal, ("ordeal-workload",))
    login = credentials.of_client_config(arguments.client_config)
    brokers = admin.discover_brokers(admin.endpoints(arguments.bootstrap), login.client.dial)

    def call(node: int, api: str, request: codec.Values) -> codec.Values:
        return admin.call(brokers[node], api, 1, request, dial=login.client.dial)

    metadata = call(min(brokers), "Metadata", {"Topics": None})
    topics = sorted(filter(OF_A_TRIAL.fullmatch, (topic["Name"] for topic in metadata["Topics"])))
    groups = {g["GroupId"]: node for node in brokers for g in call(node, "ListGroups", {})["Groups"] if OF_A_TRIAL.fullmatch(g["GroupId"])}
    if topics or groups:
        terminal.lines([*(f"  topic {name}" for name in topics), *(f"  group {name}" for name in sorted(groups))])
        consent.confirm("Delete them?", arguments.yes)
    results = [call(node, "DeleteGroups", {"GroupsNames": [name]})["Results"][0] for name, node in groups.items()]
    if topics:
        controller = metadata["ControllerId"] if metadata["ControllerId"] in brokers else min(brokers)
        results += call(controller, "DeleteTopics", {"TopicNames": topics, "TimeoutMs": 20_000})["Responses"]
    if failed := [f"{row.get('GroupId') or row['Name']} (error {row['ErrorCode']})" for row in results if row["ErrorCode"]]:
        raise OrdealError(f"the cluster did not delete {', '.join(failed)}", "try again when their clients' sessions have ended")
    return {"topics": topics, "groups": sorted(groups)}
