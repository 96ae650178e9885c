"""`ordeal broker`: runs a disposable broker until it is interrupted."""

import argparse
import json
import os
import re
import socket

from ordeal.arguments import setting
from ordeal.cli import Parser
from ordeal.errors import OrdealError, usage
from ordeal.terminal import Terminal
from ordeal.throwaway.cluster import Cluster
from ordeal.throwaway.foreground import serve


def parser() -> Parser:
    p = Parser(
        "broker",
        "Start a disposable broker for your tests. It prints `ready bootstrap=HOST:PORT` when it accepts requests, and "
        "deletes its temporary data when it stops.\nExit codes: 0 stopped by Ctrl-C or SIGTERM, 3 failed to start or "
        "exited unexpectedly, 64 bad usage.",
        "  ./ordeal broker\n  ./ordeal broker --nodes 3 --topic orders:12 --set log.retention.hours=1\n"
        "  ./ordeal broker --tls --user alice:secret\n  ./ordeal broker --health",
    )
    p.add_argument("--nodes", "--brokers", type=int, default=1, metavar="N", help="the number of brokers (default 1)")
    p.add_argument(
        "--port",
        type=int,
        default=9092,
        metavar="N",
        help="the port of the first broker; the others use the following ports (default 9092; 0 picks free ports)",
    )
    p.add_argument("--host", default="", metavar="ADDRESS", help="the address to listen on (default 127.0.0.1)")
    p.add_argument(
        "--advertise", default="", metavar="NAME[:PORT]", help="the address that is advertised to clients (default: the listen address)"
    )
    p.add_argument(
        "--data", metavar="DIR", help="store the data in this directory, and serve any data already in it (default: a temporary directory)"
    )
    p.add_argument(
        "--topic",
        action="append",
        default=[],
        metavar="NAME[:PARTITIONS]",
        help="create this topic before printing the ready line; can be repeated",
    )
    p.add_argument(
        "--set",
        action="append",
        default=[],
        metavar="KEY=VALUE",
        dest="settings",
        help="set a broker setting, by its Kafka name; can be repeated",
    )
    p.add_argument("--tls", action="store_true", help="use TLS, with a new certificate authority, and print the settings for clients")
    p.add_argument(
        "--user",
        action="append",
        default=[],
        metavar="NAME[:PASSWORD]",
        help="require a SASL login (PLAIN or SCRAM) and add this user, by default with a random password; can be repeated",
    )
    p.add_argument("--acls", action="store_true", help="enforce ACLs; the first user is the super user")
    p.add_argument("--metrics-port", type=int, metavar="N", help="serve /metrics and /health from this port on (0 picks free ports)")
    text = "accept faults over HTTP, on loopback unless an address is given (0 picks a free port); see docs/guides/test-faults.md"
    p.add_argument("--control", nargs="?", const="0", metavar="[ADDRESS:]PORT", help=text)
    p.add_argument("--client-config", metavar="FILE", help="with --health: the TLS and SASL settings of a Java or librdkafka client")
    p.add_argument(
        "--health",
        action="store_true",
        help="check a running cluster instead: exit 0 if --nodes brokers are serving at --port, otherwise 3",
    )
    p.add_argument("--json", action="store_true", help="print the ready line as JSON")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    topics = dict(map(_topic, arguments.topic))
    if arguments.health:
        return _health(arguments, topics)
    if arguments.client_config:
        raise usage("--client-config needs --health")
    cluster = Cluster(
        arguments.nodes,
        port=arguments.port,
        host=arguments.host,
        advertise=arguments.advertise,
        data=arguments.data,
        topics=topics,
        settings=dict(map(setting, arguments.settings)),
        tls=arguments.tls,
        users=dict(map(_user, arguments.user)),
        acls=arguments.acls,
        metrics_port=arguments.metrics_port,
        proxy=arguments.control is not None,
        control=arguments.control,
    )
    serve(cluster, arguments.json)
    return 0


def _health(arguments: argparse.Namespace, topics: dict[str, int]) -> int:
    from ordeal import credentials
    from ordeal.kafka import admin

    if not 0 < arguments.port < 65536:
        raise usage("--port must be 1 to 65535")
    login = credentials.of_client_config(arguments.client_config) if arguments.client_config else None
    at, dial = (arguments.host.strip("[]") or "127.0.0.1", arguments.port), login.client.dial if login else socket.create_connection
    if why := admin.health_problem(at, arguments.nodes, topics, dial=dial):
        raise OrdealError(why)
    print(json.dumps({"exit": 0}) if arguments.json else "healthy")
    return 0


def _user(text: str) -> tuple[str, str]:
    name, colon, password = text.partition(":")
    return name, password if colon else os.urandom(12).hex()


def _topic(text: str) -> tuple[str, int]:
    if not (found := re.fullmatch(r"([\w.-]+)(?::([1-9]\d*))?", text, re.ASCII)):
        raise usage(f"--topic {text}: expected NAME or NAME:PARTITIONS; a name consists of letters, digits, '.', '_' and '-'")
    return found[1], int(found[2] or -1)
