"""What the threads of a trial's situations report to each other."""

import threading
from collections import Counter
from dataclasses import dataclass, field

from ordeal.kafka.client import Partition


@dataclass
class FaultStatus:
    """The director and its rounds write it, and the episodes read it."""

    begun: int = 0  # faults that may take a broker down, pause it or isolate it
    ended: int = 0
    restarts: Counter[int] = field(default_factory=Counter)  # by broker
    outages: int = 0  # of all brokers at once
    failing_controllers: tuple[int, ...] = ()  # the active one, shortly before it is isolated
    are_verifications_late: bool = False
    calm_since: float | None = None  # by the cluster's `pace`: when it had recovered from the last fault of the trial
    over: threading.Event = field(default_factory=threading.Event)

    @property
    def is_any_active(self) -> bool:
        return self.begun != self.ended


@dataclass
class Activity:
    """The episodes write it, and the rounds and the verdict read it."""

    at_work: set[str] = field(default_factory=set)  # the episodes that have been admitted, and are not waiting for a fault
    in_use: dict[str, set[Partition]] = field(default_factory=dict)  # by episode: the partitions whose leaders may be moved at any time
    tiered_topics: set[str] = field(default_factory=set)
    producer_ids: dict[int, object] = field(default_factory=dict)  # with their owners
    transactions: int = 0  # that have ended
    effects: Counter[str] = field(default_factory=Counter)  # by what was attempted and no nemesis verifies: how often it took effect
