"""The test broker with its faults (docs/guides/test-faults.md)."""

import contextlib
import warnings
from collections.abc import Callable
from typing import Any, Self, TypedDict, Unpack

from ordeal.errors import OrdealError
from ordeal.throwaway.cluster import Cluster
from ordeal.throwaway.supervisor import FaultNotFired


class Matching(TypedDict, total=False):
    """Selects the requests that a fault affects. `client` is a client id."""

    topic: str
    partition: int | None
    group: str
    transactional_id: str
    client: str


class Fault(contextlib.AbstractContextManager["Fault"]):
    """It is in effect from its creation until end(), or until its `with` block is left."""

    def __init__(self, call: Callable[..., dict[str, Any]], state: dict[str, Any]):
        self._call: Callable[..., dict[str, Any]] | None = call  # None when its broker has stopped
        self._state, self.warning = state, str(state.get("warning", ""))

    def __exit__(self, error: type[BaseException] | None, *_: object) -> None:
        self.end(check=error is None)

    @property
    def fired(self) -> int:
        return int(self._send("state")["fired"])

    @property
    def requests(self) -> list[dict[str, Any]]:
        """The first 100 that it has affected, with Kafka's field names."""
        return list(self._send("state", requests=True).get("requests", ()))

    def wait(self, count: int = 1, timeout: float = 30) -> Self:
        """Blocks until the fault has fired `count` times. Raises FaultNotFired after `timeout` seconds."""
        if (fired := self._send("wait", count=count, timeout=timeout)["fired"]) < count:
            raise FaultNotFired(f"the fault had fired {fired} of {count} times when its broker stopped")
        return self

    def end(self, check: bool = True) -> None:
        """Heals the fault and releases what it holds. With `check`, raises FaultNotFired unless it has fired."""
        if not self._send("end", check=check)["fired"] and check:
            raise FaultNotFired("the fault had never fired when its broker stopped")

    def _send(self, method: str, **arguments: object) -> dict[str, Any]:
        if self._call:
            self._state |= self._call(f"faults/{self._state['id']}/{method}", **arguments)
        return self._state

    def _detach(self) -> None:
        with contextlib.suppress(OrdealError):  # a broker that has failed must still be stopped
            self._send("state", requests=True)
        self._call = None


class Broker(Cluster):
    """A disposable cluster: `with Broker(topics={"orders": 3}) as broker: ... broker.bootstrap ...`

    Nodes are numbered from 1. A fault of requests affects the next `times` that match, or all of them if that is None. With `applied`,
    the broker handles the request, and the fault affects its response.
    """

    _faults: tuple[Fault, ...] = ()

    @property
    def pids(self) -> list[int]:
        return list(self._supervisor.call("cluster")["pids"]) if self._supervisor else []

    def stop(self) -> None:
        faults, self._faults = self._faults, ()
        try:
            for fault in faults:
                fault._detach()
        finally:
            super().stop()

    def fail(self, api: str, error: str, *, times: int | None = 1, applied: bool = False, **matching: Unpack[Matching]) -> Fault:
        """Returns an error to the client."""
        fault = self._begin("fail", api=api, error=error, times=times, applied=applied, **matching)
        if fault.warning:
            warnings.warn(fault.warning, stacklevel=2)
        return fault

    def lose_response(self, api: str, *, times: int | None = 1, **matching: Unpack[Matching]) -> Fault:
        """Applies the request, and resets the connection instead of responding."""
        return self._begin("lose_response", api=api, times=times, **matching)

    def delay(self, api: str, seconds: float, *, times: int | None = 1, applied: bool = False, **matching: Unpack[Matching]) -> Fault:
        """Holds the request for this time, or until the fault ends."""
        return self._begin("delay", api=api, seconds=seconds, times=times, applied=applied, **matching)

    def hold(self, api: str, *, times: int | None = 1, applied: bool = False, **matching: Unpack[Matching]) -> Fault:
        """Holds the request until the fault ends. It then arrives even if its client has gone."""
        return self._begin("hold", api=api, times=times, applied=applied, **matching)

    def drop(self, api: str, *, times: int | None = 1, applied: bool = False, **matching: Unpack[Matching]) -> Fault:
        """Holds the request until the fault ends, and then resets its connection instead of delivering it."""
        return self._begin("drop", api=api, times=times, applied=applied, **matching)

    def expect(self, api: str, **matching: Unpack[Matching]) -> Fault:
        """Changes nothing, and fires for each request that has succeeded."""
        return self._begin("expect", api=api, **matching)

    def kill(self, node: int) -> Fault:
        """Sends SIGKILL. The end of the fault restarts the node."""
        return self._begin("kill", node=node)

    def restart(self, node: int) -> None:
        """Kills the node if it is running, and starts it with the same ports and data."""
        self._running().call("restart", node=node)

    def pause(self, node: int) -> Fault:
        """Sends SIGSTOP. The end of the fault resumes the node."""
        return self._begin("pause", node=node)

    def resume(self, node: int) -> None:
        self._running().call("resume", node=node)

    def isolate(self, node: int) -> Fault:
        """Drops the messages between this node and the others. Clients still reach it."""
        return self._begin("isolate", node=node)

    def add_node(self) -> int:
        """Starts another node, which gets replicas of the topics that are created later, and returns it."""
        node = self._node_from("add_node")
        self._update(self._running().call("cluster"))
        return node

    def heal(self) -> None:
        """Ends every fault, whether it has fired or not."""
        self._running().call("heal")

    def leader(self, topic: str, partition: int = 0) -> int:
        """Waits for a leader that is neither down, paused nor isolated."""
        return self._node_from("leader", topic=topic, partition=partition)

    def coordinator(self, group: str = "", *, transactional_id: str = "") -> int:
        return self._node_from("coordinator", group=group, transactional_id=transactional_id)

    def move_leader(self, topic: str, partition: int = 0, *, to: int | None = None) -> int:
        """Elects another replica, and returns its node."""
        return self._node_from("move_leader", topic=topic, partition=partition, to=to)

    def move_coordinator(self, group: str = "", *, transactional_id: str = "", to: int | None = None) -> int:
        return self._node_from("move_coordinator", group=group, transactional_id=transactional_id, to=to)

    def rebalance(self, group: str) -> None:
        """A member joins and leaves a classic group. Those of a consumer or streams group are removed and have to rejoin."""
        self._running().call("rebalance", group=group)

    def fence(self, transactional_id: str) -> None:
        """Acts as a new instance of the producer, which aborts its open transaction."""
        self._running().call("fence", transactional_id=transactional_id)

    def _begin(self, route: str, **arguments: object) -> Fault:
        call = self._running().call
        fault = Fault(call, call(route, **arguments))
        self._faults += (fault,)
        return fault

    def _node_from(self, route: str, **arguments: object) -> int:
        return int(self._running().call(route, **arguments)["node"])
