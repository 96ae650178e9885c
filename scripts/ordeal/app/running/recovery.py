"""Decides whether every instance has recovered from the faults, or will not."""

import time
from collections import Counter
from collections.abc import Collection

from ordeal.app.declared.declaration import SINK
from ordeal.app.logs import Logs, Partition
from ordeal.app.recorded.evidence import Absence, Evidence, LastActivity
from ordeal.app.running.groups import Group, Groups
from ordeal.app.running.instances import Instances
from ordeal.app.running.wire import Wire

# A client's own threads go on sending these, whatever the application does.
BACKGROUND = ("Heartbeat", "ApiVersions", "Metadata", "FindCoordinator", "Telemetry", "TelemetrySubscriptions")
LOG_LINES, LOG_WIDTH = 3, 200


def wall_ms(monotonic_ns: int | None = None) -> int:
    return (time.time_ns() - (0 if monotonic_ns is None else time.monotonic_ns() - monotonic_ns)) // 10**6


def session_s(logs: Logs) -> float:
    return max((one.session_timeout_ms for some in logs.generations.values() for one in some), default=0) / 1000


def _waited_s(since_ns: int, logs: Logs) -> float:
    """A group may first have to wait for the session of a member to expire."""
    return (time.monotonic_ns() - since_ns) / 1e9 - session_s(logs)


class Recovery:
    def __init__(self, instances: Instances, groups: Groups, wire: Wire | None, has_exited: bool):
        """Records the members at the end of the warm-up. If an instance `has_exited`, its earlier members may still be listed."""
        self.groups, self._instances, self._wire, self._app = groups, instances, wire, instances.app
        self._regular = range(1, self._app.instances + 1)
        found = {name: self._members(group) for name in groups.names if (group := groups.describe(name))}
        # A group of a single instance may get a new name at each start.
        lasting = {name: of for name, of in found.items() if len(of) > 1 or (of and name in (self._app.group, *self._app.stages))}
        self._expected = {name: Counter(set(of)) if has_exited else of for name, of in lasting.items()}
        self.absences: list[Absence] = []
        self._unknown: list[str] = []
        self._stalled: set[int] = set()
        self._owners: dict[Partition, int] = {}  # of the partitions in which inputs are waiting
        self.begin()

    def begin(self) -> None:
        """Called when the last fault has been healed."""
        self._complete_ns = self._calm_ns = time.monotonic_ns()

    def _members(self, group: Group) -> Counter[int]:
        return Counter(member.instance for member in group.members if member.instance in self._regular)

    def is_complete(self) -> bool:
        """Whether each group is stable and has as many members as before. A standby may have replaced another instance."""
        self.absences, self._unknown, is_stable = [], [], True
        for name, before in self._expected.items():
            if not (group := self.groups.describe(name)):
                self._unknown.append(name)
                continue
            now, is_stable = self._members(group), is_stable and group.is_stable
            for instance in before - now if now.total() < before.total() else ():
                self.absences.append(Absence(instance, name, now[instance], before[instance], wall_ms(self._complete_ns), wall_ms()))
        if self.absences or self._unknown:
            return False
        self._complete_ns = time.monotonic_ns()
        return is_stable

    def is_membership_decided(self, logs: Logs) -> bool:
        self.is_complete()
        return not (self.absences or self._unknown) or self.is_absence_overdue(logs)

    def is_absence_overdue(self, logs: Logs) -> bool:
        return _waited_s(self._complete_ns, logs) > self._app.patience_s or self._are_silent({one.instance for one in self.absences}, logs)

    def find_owners(self, logs: Logs, waiting: Collection[Partition]) -> None:
        """Records which instances should process these partitions."""
        owners = next((one.owners for one in reversed(logs.generations[self._app.group])), {})
        self._owners = {of: self._instances.by_client_host.get(owners.get(of, ""), 0) for of in waiting}
        self._stalled = set(self._regular if 0 in self._owners.values() else self._owners.values())

    def is_stalled(self, logs: Logs, waiting: Collection[Partition]) -> bool:
        """Whether the owners of these partitions have stopped trying."""
        self.find_owners(logs, waiting)
        return self._are_silent(self._stalled, logs) and not logs.open_topics()

    def _are_silent(self, instances: Collection[int], logs: Logs) -> bool:
        """The proxy does not see attempts to reach a service or a sink."""
        if not (self._wire and instances) or self._app.services or any(to.topic == SINK for to in self._app.outputs):
            return False
        last_ns = max(self._calm_ns, *(self._last_request(instance)[0] for instance in instances))
        return _waited_s(last_ns, logs) > self._app.patience_s / 2

    def _last_request(self, instance: int) -> tuple[int, str]:
        made = self._wire.requests(instance) if self._wire else {}
        return max(((one.last_ns, api) for api, one in made.items() if api != "Fetch" and not api.endswith(BACKGROUND)), default=(0, ""))

    def last_activities(self, others: Collection[int] = ()) -> list[LastActivity]:
        """Describes the stalled and absent instances, and `others`. Call it before they are stopped, which adds to their logs."""
        found = []
        for instance in sorted(self._stalled | {*others, *(one.instance for one in self.absences)}):
            at_ns, api = self._last_request(instance)
            log = self._instances.output(instance)
            lines, error = [line.strip()[:LOG_WIDTH] for line in log.last_lines(LOG_LINES)], log.first_error()
            stalled = sorted(of for of, owner in self._owners.items() if owner == instance)
            fetch_ms, heartbeat_ms = (self._last_ms(instance, kind) for kind in ("Fetch", "Heartbeat"))
            found.append(LastActivity(instance, api, wall_ms(at_ns), lines, stalled, fetch_ms, heartbeat_ms, error, log.marked_ms))
        return found

    def _last_ms(self, instance: int, kind: str) -> int:
        made = self._wire.requests(instance) if self._wire else {}
        return max((wall_ms(one.last_ns) for api, one in made.items() if api.endswith(kind) and api != "OffsetFetch"), default=0)

    def describe(self, evidence: Evidence) -> None:
        evidence.members_checked, evidence.absences = bool(self._expected) and not self._unknown, self.absences
        evidence.doubts += [f"the coordinator did not list the members of the group {name}" for name in self._unknown]
