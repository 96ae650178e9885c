"""`ordeal broker`: a throwaway broker until Ctrl-C."""

import argparse
import json
import re

from ordeal.arguments import setting
from ordeal.cli import Parser
from ordeal.errors import OrdealError, usage
from ordeal.terminal import Terminal
from ordeal.throwaway.cluster import Broker
from ordeal.throwaway.foreground import serve


def parser() -> Parser:
    p = Parser(
        "broker",
        "A broker for your own tests. It prints `ready bootstrap=HOST:PORT` when it serves, and leaves nothing behind.\n"
        "Exit: 0 stopped by Ctrl-C or SIGTERM, 3 could not start or ended by itself, 64 bad usage.",
        "  ./ordeal broker\n  ./ordeal broker --nodes 3 --topic orders:12 --set log.retention.hours=1\n  ./ordeal broker --health",
    )
    p.add_argument("--nodes", type=int, default=1, metavar="N", help="brokers (default 1)")
    p.add_argument("--port", type=int, default=9092, metavar="N", help="of the first, the others follow (default 9092; 0: free ones)")
    p.add_argument("--host", default="", metavar="ADDRESS", help="where to listen (default 127.0.0.1); there is no TLS and no login")
    p.add_argument("--advertise", default="", metavar="NAME[:PORT]", help="what clients are told to connect to (default: where it listens)")
    p.add_argument("--data", metavar="DIR", help="keep the data there, and serve what is there (default: a temporary folder)")
    p.add_argument("--topic", action="append", default=[], metavar="NAME[:PARTITIONS]", help="make this topic before the ready line")
    p.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", dest="settings", help="a broker setting, Kafka's name")
    p.add_argument("--health", action="store_true", help="start nothing: exit 0 if --nodes brokers serve at --port, else 3")
    p.add_argument("--json", action="store_true", help="print the ready line as JSON")
    return p


def main(arguments: argparse.Namespace, terminal: Terminal) -> int:
    topics = dict(map(_topic, arguments.topic))
    if arguments.health:
        return _health(arguments, topics)
    broker = Broker(
        arguments.nodes,
        port=arguments.port,
        host=arguments.host,
        advertise=arguments.advertise,
        data=arguments.data,
        topics=topics,
        settings=dict(map(setting, arguments.settings)),
    )
    serve(broker, arguments.json)
    return 0


def _health(arguments: argparse.Namespace, topics: dict[str, int]) -> int:
    from ordeal.kafka import admin

    if not 0 < arguments.port < 65536:
        raise usage("--port must be 1 to 65535")
    if why := admin.health_problem((arguments.host.strip("[]") or "127.0.0.1", arguments.port), arguments.nodes, topics):
        raise OrdealError(why)
    print(json.dumps({"exit": 0}) if arguments.json else "healthy")
    return 0


def _topic(text: str) -> tuple[str, int]:
    if not (found := re.fullmatch(r"([\w.-]+)(?::([1-9]\d*))?", text, re.ASCII)):
        raise usage(f"--topic {text}: write NAME or NAME:PARTITIONS; a name has letters, digits, '.', '_' and '-'")
    return found[1], int(found[2] or -1)
