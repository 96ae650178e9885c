"""Dates an application's records when clock faults make the brokers' timestamps meaningless.

From the first such fault on, a batch is dated by when the harness first read it. That places it on the timeline, but does not order it
against the batches of other partitions. The timestamps stay unusable after the heal, because a drift leaves an offset.
"""

from typing import Any

from ordeal.testbed.events import NemesisEvent

Row = dict[str, Any]


class BrokerClocks:
    def __init__(self, wall_to_monotonic_ns: int):
        self.skewed_from_ms = 0  # 0 until a broker's clock is changed
        self._wall_to_monotonic_ns = wall_to_monotonic_ns
        self._first_read_ms: dict[tuple[str, int, int, int], int] = {}

    def event(self, event: NemesisEvent) -> None:
        of_clock = event.get("event") == "fault.invoke" and event["kind"].startswith("clock.")
        if of_clock and not self.skewed_from_ms and any(host.startswith("n") for host in event["targets"]):
            self.skewed_from_ms = (event["t"] - self._wall_to_monotonic_ns) // 10**6

    def dated(self, line: Row) -> Row:
        """Takes a line of `ordeal-workload follow` or `transcript`."""
        if "read_ms" not in line:
            return line
        read_ms = self._first_read_ms.setdefault((line["topic"], line["partition"], line["offset"], line["time_ms"]), line["read_ms"])
        return line if comparable(self.skewed_from_ms, read_ms) else line | {"time_ms": read_ms}

    def not_covered(self) -> list[str]:
        reason = "the order of the application's commits and outputs after the first clock fault of a broker: it is known from timestamps"
        return [reason] if self.skewed_from_ms else []


def comparable(skewed_from_ms: int, *times_ms: int) -> bool:
    """Returns whether these times are timestamps of brokers that shared one clock."""
    return not skewed_from_ms or max(times_ms) < skewed_from_ms
