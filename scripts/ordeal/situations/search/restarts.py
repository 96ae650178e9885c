"""The restarts that the runs of one generation share."""

import threading
from dataclasses import dataclass, field
from enum import Enum

from ordeal.situations.cluster import Cluster
from ordeal.situations.faults import PARTITION


class Restart(Enum):
    """Its value is the fault, whether it hits all brokers, and its description."""

    KILL = "proc.kill", False, "a kill and a restart"
    CLEAN = "proc.restart", False, "a clean restart"
    OF_ALL = "proc.kill", True, "a kill and a restart of all brokers"
    ISOLATION = PARTITION, False, "a leader's isolation and its truncation"  # it keeps running, and so keeps its state in memory

    def __init__(self, fault: str, is_of_all: bool, phrase: str):
        self.fault, self.is_of_all, self.phrase = fault, is_of_all, phrase


def possible_on(cluster: Cluster) -> list[Restart]:
    can_isolate = cluster.can_isolate and cluster.elects and len(cluster.nodes) > 2
    return [restart for restart in Restart if can_isolate or restart != Restart.ISOLATION]


@dataclass(eq=False)
class Ticket:
    """A run's place in a restart. The brokers stay down until all tickets are released."""

    restart: Restart
    nodes: tuple[int, ...] = ()  # set when they are down
    released: threading.Event = field(default_factory=threading.Event)
    has_ended: bool = False
