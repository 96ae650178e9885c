#!/usr/bin/env python3
"""confluent-kafka (librdkafka in Python) behind the adapter protocol (docs/formats/adapter.md): reads commands and hands each to the
client that it names."""

import json
import platform
import sys

import confluent_kafka
from consumer import ConsumerHost
from host import Host
from producer import ProducerHost
from share_consumer import ShareHost
from speech import say

PROTOCOL = 1
FOR_CLIENTS = ("send", "assign", "seek", "poll", "subscribe", "commit_offsets", "fetch_offsets", "leave", "init", "begin", "send_offsets", "commit",
               "abort", "acknowledge", "configure", "close")
HOSTS = {"producer": ProducerHost, "consumer": ConsumerHost, "share_consumer": ShareHost}


def hello() -> None:
    core = f"librdkafka {confluent_kafka.libversion()[0]}"
    say("hello", protocol=PROTOCOL, client="python", library="confluent-kafka", version=confluent_kafka.version(), features=["groups", "transactions", "shares"],
        core=core, runtime=f"Python {platform.python_version()}, {core}")


def perform(command: dict, hosts: dict[int, Host]) -> None:
    what, number = command["cmd"], command.get("id")
    if what == "hello":
        hello()
    elif what == "ping":
        say("pong")
    elif what in HOSTS:
        hosts[number] = HOSTS[what](number, command["config"])
        hosts[number].start()
        say("ready", id=number)
    elif what in FOR_CLIENTS:
        host = hosts.pop(number, None) if what == "close" else hosts.get(number)
        if host is None:
            raise ValueError(f"unknown client {number}")
        if what == "send_offsets" and isinstance(host, ProducerHost):
            host.commits_for(hosts.get(command["consumer"]))
        host.accept(command)
    else:
        raise ValueError("unknown command")


def main() -> None:
    hosts: dict[int, Host] = {}
    for line in sys.stdin:
        command = json.loads(line)
        if command["cmd"] == "shutdown":
            break
        try:
            perform(command, hosts)
        except Exception as error:  # the harness decides what that means
            about = {"id": command["id"]} if "id" in command else {}
            say("error", cmd=command["cmd"], text=f"{type(error).__name__}: {error}", **about)


if __name__ == "__main__":
    main()
