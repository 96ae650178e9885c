"""Holds many conversations with one cluster, several at a time, and says what came of each."""

import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from typing import Any

from ordeal.conform import hold, stage
from ordeal.conform.cluster import Cluster
from ordeal.conform.conversation import Conversation
from ordeal.kafka import schema
from ordeal.terminal import Terminal, count

ABREAST = 12  # conversations mostly wait for a disk


@dataclass
class Round:
    title: str = ""
    took_s: float = 0.0
    answers: dict[str, list[dict[str, Any]]] = field(default_factory=dict)
    unfit: dict[str, str] = field(default_factory=dict)  # why a conversation could not be held
    lacking: dict[str, str] = field(default_factory=dict)  # which API the broker does not serve, or not at that version


def lacks(conversation: Conversation, offered: dict[int, schema.Range], cluster: Cluster) -> str:
    """What the cluster does not have that the conversation needs; empty if it has everything."""
    if conversation.nodes != min(3, len(cluster.brokers)):
        return f"a cluster of {count(conversation.nodes, 'broker')}"
    if conversation.alone and not cluster.ours:
        return "brokers that may be killed"
    if conversation.own and not cluster.ours:
        return "a cluster that may be changed"
    if conversation.anyway:
        return ""
    for api, version in conversation.apis():
        if version not in offered.get(api.key, schema.NONE):
            there = offered.get(api.key)
            return f"{api.name} v{version}" + (f" (it has {there})" if there else " (it has none)")
    return ""


def held(conversations: Iterable[Conversation], cluster: Cluster, terminal: Terminal, abreast: int = ABREAST) -> Round:
    done, began = Round(cluster.title), time.monotonic()
    offered = stage.offered(cluster)
    wanted = []
    for one in conversations:
        if missing := lacks(one, offered, cluster):
            done.lacking[one.name] = missing
        else:
            wanted.append(one)
    place = stage.Stage(cluster, offered)
    try:
        place.furnish()

        def one_of(conversation: Conversation) -> None:
            terminal.live("talk", f"{len(done.answers)} of {len(wanted)} · {conversation.name}")
            try:
                done.answers[conversation.name] = hold.held(conversation, cluster, place)
            except hold.Unfit as error:
                done.unfit[conversation.name] = str(error)

        with ThreadPoolExecutor(abreast) as pool:
            list(pool.map(one_of, (c for c in wanted if not c.alone)))
        for conversation in (c for c in wanted if c.alone):
            one_of(conversation)
    finally:
        if trouble := place.close():
            terminal.line(f"  topics with {place.run} in their names are left in the cluster: {trouble}")
    done.took_s = time.monotonic() - began
    return done
