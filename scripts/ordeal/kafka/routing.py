"""Finds the broker that serves a request, and repeats the request until one does."""

import time
from collections.abc import Callable
from typing import NamedTuple

from ordeal.kafka.client import Client, Partition, RequestError
from ordeal.kafka.codec import Values
from ordeal.kafka.error_codes import RETRIABLE, Error, first_error

GROUP_KEY, TRANSACTION_KEY, SHARE_STATE_KEY = range(3)  # the key types of FindCoordinator
BACKOFF_S = 0.25  # between attempts; an election takes several times as long


class Coordinator(NamedTuple):
    key: str
    key_type: int = GROUP_KEY


Destination = Partition | Coordinator | int | None  # a number is that broker, and None is the controller


def _is_not_retriable(response: Values) -> bool:
    return first_error(response) not in RETRIABLE


class Router:
    """It remembers coordinators, so clients that must not learn of a failover from each other each have their own."""

    def __init__(self, client: Client):
        self._client = client
        self._coordinators: dict[Coordinator, int] = {}
        self.informants: dict[Coordinator, int] = {}  # the latest coordinators that have served, which cannot name an earlier one

    def assume(self, coordinator: Coordinator, node: int) -> None:
        self._coordinators[coordinator] = node

    def forget(self) -> None:
        self._coordinators.clear()
        self.informants.clear()

    def node_of(self, to: Destination, refresh: bool) -> int:
        """Returns -1 if no leader or coordinator is known."""
        client = self._client
        if to is None:
            if refresh:
                client.live_brokers(client.any_node())
            return client.controller()
        if isinstance(to, int):
            return to
        if isinstance(to, Partition):
            return client.roles(to, refresh).leader
        if refresh or to not in self._coordinators:
            informant = self.informants.get(to)
            if informant is None or informant in client.absent:
                informant = client.any_node()
            found = client.call(informant, "FindCoordinator", {"Key": to.key, "KeyType": to.key_type})
            if found["ErrorCode"] == Error.NETWORK_EXCEPTION:
                self.informants.pop(to, None)
            self._coordinators[to] = -1 if found["ErrorCode"] else found["NodeId"]
        return self._coordinators[to]

    def request(
        self,
        to: Destination,
        api: str,
        request: Values,
        version: int | None = None,
        retry_s: float = 0,
        is_final: Callable[[Values], bool] = _is_not_retriable,
    ) -> Values:
        """Returns the first final response, or the last one after `retry_s`. Each attempt looks up its broker again.

        If the controller fails, the other brokers get the request, because they forward it or have taken over.
        """
        client, deadline = self._client, time.monotonic() + retry_s
        while True:
            destinations: list[Destination] = [to]
            if to is None:
                controller = client.controller()
                destinations = [*sorted(client.nodes, key=lambda node: (node != controller, node < 0))]  # bootstrap servers come last
            for destination in destinations:
                try:
                    response = client.call(self.node_of(destination, refresh=True), api, request, version)
                except RequestError as error:
                    response = {"ErrorCode": Error.REQUEST_TIMED_OUT, "ErrorMessage": error.message}
                if is_final(response):
                    return response
            if time.monotonic() >= deadline:
                return response
            time.sleep(BACKOFF_S)
