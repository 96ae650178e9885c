"""Runs many cases side by side on a cluster without other faults, so that they share their restarts."""

import concurrent.futures
import contextlib
import functools
import time
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor

from ordeal.situations.cluster import Cluster
from ordeal.situations.outcomes import NotReached
from ordeal.situations.search.cases import Case
from ordeal.situations.search.player import Failure, Player, Players
from ordeal.situations.search.restarts import Ticket

Outcome = Failure | NotReached | None
Stopper = Callable[[str, Sequence[int]], contextlib.AbstractContextManager[None]]  # keeps brokers down with a fault
ABSENCE_MAX_S = 8  # for the requests that a broker is to miss
POLL_S = 0.03


class Generation:
    def __init__(self, players: Players, stopped: Stopper, victim: int):
        """A restart of one broker is that of the `victim`."""
        self.cluster: Cluster = players.cluster
        self.mismatch_timeout_s: float | None = None
        self._players, self._stopped, self._victim = players, stopped, victim
        self._is_over: Callable[[], bool] = bool

    def allow(self, seconds: float, is_abandoned: Callable[[], bool] = bool) -> None:
        """Afterwards, every run is cancelled."""
        deadline = self.cluster.pace.now() + seconds * self.cluster.time_scale
        self._is_over = lambda: self.cluster.pace.now() > deadline or is_abandoned() or self.cluster.closed.is_set()

    def is_over(self) -> bool:
        return self._is_over()

    def compare(self, cases: Sequence[Case], only_plainly: bool = False) -> list[Outcome]:
        """All plain runs end before the first disturbance."""
        outcomes = self.run_plainly(cases)
        return list(outcomes.values()) if only_plainly else self.run_disturbed(outcomes)

    def run_plainly(self, cases: Sequence[Case]) -> dict[Player, Outcome]:
        return self.play({one: one.play_plainly for one in map(self.plain, cases)})

    def run_disturbed(self, plain: Mapping[Player, Outcome]) -> list[Outcome]:
        """A case whose plain run has not passed keeps that outcome."""
        disturbed = {one: self._timed(self._players.disturbed(one, self._is_over)) for one in plain if plain[one] is None}
        outcomes = self.play({one: functools.partial(one.play_disturbed, self._victim) for one in disturbed.values()})
        return [outcomes[disturbed[one]] if one in disturbed else outcome for one, outcome in plain.items()]

    def plain(self, case: Case) -> Player:
        return self._timed(self._players.plain(case, self._is_over))

    def _timed(self, player: Player) -> Player:
        player.run.mismatch_timeout_s = self.mismatch_timeout_s or player.run.mismatch_timeout_s
        return player

    def play(self, works: Mapping[Player, Callable[[], Failure | None]]) -> dict[Player, Outcome]:
        """A restart begins when every run has ended or waits for one, so that it meets only those that expect it."""
        with ThreadPoolExecutor(max(1, len(works))) as pool:
            futures = {player: pool.submit(work) for player, work in works.items()}
            try:
                while tickets := [player.ticket for player, future in futures.items() if not future.done()]:
                    waiting = [ticket for ticket in tickets if ticket and not ticket.nodes]
                    if len(waiting) == len(tickets) and not self.is_over():
                        self._restart([ticket for ticket in waiting if ticket.restart == waiting[0].restart])
                    concurrent.futures.wait(futures.values(), POLL_S)
            except BaseException:
                self.cluster.closed.set()  # the nemesis has failed, so no run may wait for the brokers
                raise
        return {player: _outcome_of(future) for player, future in futures.items()}

    def _restart(self, tickets: Sequence[Ticket]) -> None:
        restart = tickets[0].restart
        nodes = tuple(self.cluster.nodes) if restart.is_of_all else (self._victim,)
        with contextlib.suppress(NotReached), self._stopped(restart.fault, nodes):  # a broker did not respond, and the fault is healed
            deadline = time.monotonic() + self.cluster.pace.extend(ABSENCE_MAX_S * self.cluster.time_scale)
            for ticket in tickets:
                ticket.nodes = nodes
            for ticket in tickets:
                ticket.released.wait(deadline - time.monotonic())
        for ticket in tickets:
            ticket.has_ended = bool(ticket.nodes)


def _outcome_of(future: Future[Failure | None]) -> Outcome:
    try:
        return future.result()
    except NotReached as reason:
        return reason
