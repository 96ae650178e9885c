"""The faults that rounds are made of, as steps of a plan."""

import contextlib
import itertools
import threading
from collections.abc import Collection, Iterable, Iterator
from typing import Any

from ordeal.testbed.nemesis import Nemesis, Pending

Fault = dict[str, Any]
PARTITION = "net.partition"
BASIC = (PARTITION, "net.simplex", "proc.kill", "proc.pause", "proc.restart")
OF_PACKETS = ("net.delay", "net.loss")
MESSAGE, POWER_CUT, AMNESIA = "net.message", "node.power_cut", "node.amnesia"
ALL = tuple(sorted((*BASIC, *OF_PACKETS, MESSAGE, POWER_CUT, AMNESIA)))
COMMAND_S = 300


def hosts(nodes: Iterable[int]) -> str:
    return " | ".join(f"n{node}" for node in nodes)


def of_processes(verb: str, targets: str) -> Fault:
    return {"do": verb, "on": targets, "hold": f"{COMMAND_S}s", "params": {"timeout": f"{COMMAND_S // 2}s"}}


def of_links(verb: str, senders: Iterable[int], receivers: Iterable[int], **params: object) -> Fault:
    return {"do": verb, "on": {"from": hosts(senders), "to": hosts(receivers)}, "params": params}


def partition(these: Iterable[int], those: Iterable[int], *listeners: str) -> Fault:
    return of_links(PARTITION, these, those, shape="link", listeners=listeners)


def messages(api: str, senders: Iterable[int], receivers: Iterable[int], action: str, **params: object) -> Fault:
    fault = of_links(MESSAGE, senders, receivers, api=api, action=action, count=100_000, **params)
    return fault | {"hold": f"{COMMAND_S}s", "only_replication": api == "Fetch"}  # KRaft's voters also send Fetch


def examples(verbs: Collection[str]) -> list[Fault]:
    """Returns steps for which the nemesis prepares everything that these faults need."""
    steps = (of_links("net.delay", [1], [2], by="1ms"), of_links(MESSAGE, [1], [2], action="hold"), of_processes(POWER_CUT, "n1"))
    return [step for step in steps if step["do"] in verbs or (step["do"] == POWER_CUT and AMNESIA in verbs)]


class Injector:
    def __init__(self, nemesis: Nemesis, verbs: Collection[str]):
        self.nemesis, self.verbs = nemesis, verbs
        self.in_use = threading.RLock()  # held while any fault is active
        self._ids = itertools.count(1)
        self._healing: list[Pending] = []

    @contextlib.contextmanager
    def active(self, *faults: Fault, lingering: bool = False) -> Iterator[None]:
        """Leaves out the faults that the trial lacks. The nemesis verifies the others, and the verdict reports those that failed.

        The heal of a delay is verified only when its last message has arrived. With `lingering`, the block ends before that.
        """
        assert all(fault["do"] in ALL for fault in faults)
        named = {f"s{next(self._ids)}": fault for fault in faults if fault["do"] in self.verbs}
        with self.in_use:
            begun = {name: self.nemesis.send("fault.begin", id=name, **fault) for name, fault in named.items()}
            for name, fault in named.items():
                if fault["do"] != MESSAGE:  # which begins only with its first message
                    begun.pop(name).wait(COMMAND_S)
            try:
                yield
            finally:
                replies = [*begun.values(), *(self.nemesis.send("fault.heal", id=name) for name in named)]
                if lingering:
                    self._healing += replies
                else:
                    _await(replies)

    def await_heals(self) -> None:
        """Returns when no lingering fault has a message in flight."""
        _await(self._healing)


def _await(replies: list[Pending]) -> None:
    while replies:
        replies.pop(0).wait(COMMAND_S)
