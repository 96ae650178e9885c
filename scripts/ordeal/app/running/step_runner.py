"""Takes an application through its steps. Each begins when every instance has recovered from the previous one."""

import math
import random
import time
from collections.abc import Collection

from ordeal.app.declared import steps
from ordeal.app.declared.steps import NO_TIME, Step
from ordeal.app.recorded.evidence import Diversion, Evidence, Stall, StepRun
from ordeal.app.running.live_check import LiveCheck
from ordeal.app.running.liveness import Liveness
from ordeal.app.running.progress import Progress
from ordeal.app.running.recovery import Recovery, session_s, wall_ms
from ordeal.app.running.stalls import StallDetector
from ordeal.app.running.step_board import FIRST, Board
from ordeal.app.running.step_faults import HELD_S, StepFaults
from ordeal.app.running.topic_feed import TopicFeed
from ordeal.app.running.traffic import DiversionDetector, Traffic
from ordeal.app.running.wire import Wire
from ordeal.config.spec import Spec
from ordeal.errors import usage
from ordeal.situations.outcomes import NotReached
from ordeal.testbed.app_hosts import instance_on
from ordeal.testbed.events import NemesisEvent

NOT_RECOVERED = "the application had not recovered from"
LEFT_OUT, OF_OTHER_SHARD = "it was left out with --app-steps", "it belongs to another shard"
CUT_SHORT = "--fail-fast ended the steps"
WARM_UP = "the rebalances of the warm-up"
TRAFFIC_S = 3  # an interval in which dead letters are counted
POLL_S, ACTIVE_NS = 0.1, 5 * 10**8
TIMEOUTS_MAX = 2  # recovery timeouts, for an application that makes slow progress
DURATIONS_S = {"outage": steps.OUTAGE_S, "unavailable": steps.OUTAGE_S, "pause": HELD_S}
# A kill before the next commit would hide a write that the application has given up, because the input would be read again.
NEED_COMMITS = ("Produce:permanent-error", "invalid-record", "Produce:unavailable", "leader-failover")


def doubts_of(runs: list[StepRun], patterns: list[str], has_own_time: bool) -> list[str]:
    """A pattern must have a step that was reached, and a stall must not have ended the steps, even if it was over later.

    Only a time that the user has set may leave out a step.
    """
    runs = [run for run in runs if run.missed != OF_OTHER_SHARD]
    selections = [[run for run in runs if steps.matches(run.name, pattern)] for pattern in steps.included(patterns)]
    missed = [some[0] for some in selections if some and all(run.missed for run in some)]
    if not has_own_time:
        missed += [run for run in runs if run.missed == NO_TIME][:1]
    doubts = list(dict.fromkeys(f"the step {run.name} was not reached: {run.missed}" for run in missed))
    return doubts + [f"the steps ended early, because {run.missed}" for run in runs if run.missed.startswith(NOT_RECOVERED)][:1]


class StepRunner:
    def __init__(self, spec: Spec, liveness: Liveness, wire: Wire, recovery: Recovery, progress: Progress, feed: TopicFeed, board: Board):
        self._processes = processes = liveness.processes
        self._app, self._monitor, self._liveness = processes.instances.app, processes.monitor, liveness
        self._wire, self._recovery, self._progress, self._feed = wire, recovery, progress, feed
        self._outputs = processes.instances.outputs
        self._faults = StepFaults(processes, wire, recovery, progress, feed)
        self._repeats, self._chance = spec.repeats_app_steps, random.Random(spec.seed)
        self._fails_fast, self._board = spec.fail_fast, board
        self._live_check = LiveCheck(progress.collector, progress.logs)
        self._left_out: dict[Step, str] = {}
        self._steps = board.steps = board.steps or self._selected(spec.seed)
        self._queue = list(self._steps)
        if board.copy != FIRST:  # otherwise the trial would end with one copy in a long step, and the others idle
            self._queue.sort(key=lambda step: step.failure not in (*DURATIONS_S, *steps.OF_BROKERS))
        self.stalls: list[Stall] = []
        self.diversion: Diversion | None = None
        self._warmup = self._traffic()
        self.has_recovered = False  # from the last step
        self.extra_s = 0.0  # spent on stalls, which only a time that the user has set counts
        self._runs: list[StepRun] = []
        self._obstacle, self._last_injected = NO_TIME, WARM_UP
        self._monitor.observers.append(self)

    def _instances(self, stage: str) -> list[int]:
        return [one for one in range(1, self._app.instances + 1) if stage in ("", self._app.stage_of(one))]

    def _selected(self, seed: int) -> list[Step]:
        stages = {stage: self._instances(stage) for stage in sorted(self._app.stages) or [""]}
        apis = {stage: {api for one in some for api in self._wire.requests(one)} for stage, some in stages.items()}
        topics = {stage: self._wire.topics_written(some, self._app.output_topics) for stage, some in stages.items()}
        possible = steps.listed(self._app, apis, topics, seed)
        for pattern in (patterns := steps.included(self._app.steps)):
            if not any(steps.matches(step.name, pattern) for step in possible):
                raise usage(f"the application has no step {pattern}, because it made no such request during the warm-up", steps.HELP)
        selected, shard = (
            [step for step in possible if any(steps.matches(step.name, one) for one in patterns)],
            steps.shard_in(self._app.steps),
        )
        self._left_out = {step: OF_OTHER_SHARD for step in selected if shard and not steps.is_in_shard(step, *shard)}
        self._left_out |= {step: LEFT_OUT for step in selected if steps.is_left_out(step.name, self._app.steps)}
        return [step for step in selected if step not in self._left_out]

    def event(self, event: NemesisEvent) -> None:
        """An instance restarts after a second. From then on, its members may be those of the new process."""
        if event.get("event") == "app.start":
            self._faults.down.discard(instance_on(event["id"]))
        elif event.get("event") == "app.exit" and not event.get("expected") and instance_on(event["id"]) <= self._app.instances:
            self._faults.down.add(instance_on(event["id"]))
            if time.monotonic_ns() - event["t"] < ACTIVE_NS:
                self._expire(instance_on(event["id"]))

    def _expire(self, instance: int) -> None:
        self._faults.timers.expire(instance, with_static=False)

    def tick(self) -> None:
        if not self._board.alarm and (alarm := self._live_check.confirmed()):
            self._board.raise_alarm(alarm)
        if self.is_cut_short:
            self._faults.deadline = 0

    @property
    def is_cut_short(self) -> bool:
        return self._fails_fast and bool(self._board.alarm)

    def run_next(self, deadline: float) -> bool:
        """Returns whether the trial should go on."""
        self._faults.deadline, left_s = deadline, deadline - time.monotonic()
        if not self._queue and self._repeats:
            reached = {run.name for run in self._runs if not run.missed}
            self._queue = [step for step in self._chance.sample(self._steps, len(self._steps)) if step.name in reached]
        self._queue = [step for step in self._queue if DURATIONS_S.get(step.failure, 0) < left_s]
        if self.is_cut_short or not self._queue or not (self._runs or self._await_recovery()) or not (step := self._claim()):
            return False
        from_ms, missed = wall_ms(), ""
        position = f"{len(self._runs) + 1}" if self._repeats else f"{len(self._board.claims)} of {len(self._steps)}"
        self._faults.status = f"step {position}, {step.name}"
        self._outputs.mark()
        before = self._traffic()
        try:
            self._faults.inject(step, self._victim(step))
        except NotReached as reason:
            missed = str(reason) if time.monotonic() < self._faults.deadline else self._why_ended
        if self._faults.has_injected:
            self._last_injected = step.name
        recovered = self._await_recovery() and self._await_usual_outputs(step, before)
        from_ms, to_ms = (from_ms, wall_ms()) if self._faults.has_injected else (0, 0)
        self._runs.append(StepRun(step.name, step.description, missed, from_ms, to_ms, sorted(self._faults.remarks)))
        self._board.report(self._runs[-1])
        if recovered and not self._board.alarm:
            self._live_check.examine(step.name)
        if self._fails_fast:  # the next step could make the application read a lost input again, and none would follow
            self._faults.wait(math.inf, lambda: not self._live_check.is_suspicious)
        return recovered

    def _claim(self) -> Step | None:
        """Returns the next step that no other copy has taken."""
        while self._queue:
            if self._board.claim((step := self._queue.pop(0)).name):
                return step
        return None

    @property
    def _why_ended(self) -> str:
        return CUT_SHORT if self.is_cut_short else self._obstacle

    def _victim(self, step: Step) -> int:
        """Chooses among the instances that have just made the request, or have just processed records."""
        apis = [step.api] if step.api and not steps.APIS[step.api].trigger else ["Produce", *steps.COMMITS]
        last = {
            one: max((made.last_ns for api, made in self._wire.requests(one).items() if api in apis), default=0)
            for one in self._instances(step.stage)
        }
        return self._chance.choice([one for one, at_ns in last.items() if max(last.values()) - at_ns < ACTIVE_NS])

    def _await_recovery(self) -> bool:
        """After one stall the verdict is known, so a later one gets only a short timeout."""
        began, short_s = time.monotonic(), self._short_timeout_s
        if not (stall := self._wait(short_s if self.stalls else 0)):
            return self.has_recovered
        if self.stalls:
            self._faults.remarks.add(f"Ordeal restarted an instance that had not recovered within {short_s:.0f} s")
        else:
            self.stalls.append(stall)
            self._board.raise_alarm(f"{NOT_RECOVERED} {self._last_injected}")
        return self._restart([one.instance for one in stall.activities], began)

    def _restart(self, instances: list[int], waited_since: float) -> bool:
        """Returns whether the steps can go on."""
        if not self._repeats:
            self.extra_s += (waited_s := time.monotonic() - waited_since)
            self._faults.deadline += waited_s
        for one in instances:
            self._processes.restart(one, self._expire)
        if self._wait(self._app.start_s + self._short_timeout_s) or self._fails_fast:
            self._obstacle = f"{NOT_RECOVERED} {self._last_injected}"
        return self.has_recovered and not self._fails_fast

    @property
    def _short_timeout_s(self) -> float:
        return 2 * self._app.settle_s + self._progress.commit_interval_s

    def _traffic(self) -> Traffic:
        return Traffic.of(self._progress.collector, self._progress.logs)

    def _await_usual_outputs(self, step: Step, earlier: Traffic) -> bool:
        """A kill in a later step would close a circuit breaker that is stuck, and so hide it. Returns whether the steps can go on."""
        began, from_ms = time.monotonic(), 0
        detector = DiversionDetector(self._progress.collector, self._progress.logs, self._warmup)
        if step.api == "Produce" and step.error:  # the step may end before its first dead letters have been seen
            earlier = self._traffic()
            self._faults.wait(TRAFFIC_S / 2)
        # Poison records go to that topic too, until the calm period.
        while not (self.diversion or self._app.poison) and time.monotonic() < self._faults.deadline:
            if not detector.is_diverting(earlier, now := self._traffic()):
                break
            if from_ms and (waited_s := time.monotonic() - began) > self._app.patience_s:
                self.diversion = Diversion(from_ms, wall_ms(), waited_s)
                return self._restart(self._instances(""), began)
            earlier, from_ms = now, wall_ms()
            self._faults.wait(TRAFFIC_S)
        return True

    def _wait(self, timeout_s: float) -> Stall | None:
        recovery, progress, cause = self._recovery, self._progress, self._last_injected
        recovery.begin()
        self.has_recovered, detector = False, StallDetector(progress, recovery, timeout_s)
        give_up_at = time.monotonic() + TIMEOUTS_MAX * self._app.patience_s + session_s(progress.logs)
        self._faults.wait(2 * POLL_S)
        progress.mark(progress.commit_interval_s < HELD_S or any(steps.matches(cause, one) for one in NEED_COMMITS))
        stall = None
        while time.monotonic() < self._faults.deadline:
            self.has_recovered = all([progress.has_passed(), recovery.is_complete(), not self._faults.down])
            if self.has_recovered or (stall := detector.poll()):
                break
            # Otherwise an application that barely keeps up would begin each step with a larger backlog.
            self._feed.throttle(detector.is_catching_up)
            if time.monotonic() > give_up_at and not progress.logs.open_topics():
                self._obstacle = f"{NOT_RECOVERED} {cause}"
                break
            self._liveness.poll(self._expire)
            self._faults.abort_abandoned()
            self._faults.wait(POLL_S)
        self._feed.throttle(False)
        return stall

    def has_given_up(self) -> bool:
        return not self.has_recovered and self._obstacle.startswith(NOT_RECOVERED)

    def finish(self) -> None:
        self._monitor.observers.remove(self)

    def describe(self, evidence: Evidence, of_others: Collection[StepRun]) -> None:
        """Only the first copy lists the steps that none has begun. `of_others` are those that the other copies have evidence of."""
        evidence.steps, evidence.stalls, evidence.diversion = list(self._runs), self.stalls, self.diversion
        if self.has_given_up() and len(set(self._board.claims.values())) > 1:  # the others have taken over, so no step shows it
            evidence.doubts.append(f"the steps ended early, because {self._obstacle}")
        if self._board.copy != FIRST:
            return
        begun = {run.name for run in (*self._runs, *of_others)}
        for step in (step for step in self._steps if step.name not in begun):
            copy = None if self.is_cut_short else self._board.claims.get(step.name)
            evidence.steps.append(StepRun(step.name, step.description, f"copy {copy} has no result" if copy else self._why_ended))
        evidence.steps += [StepRun(step.name, step.description, why) for step, why in self._left_out.items()]
        if self.is_cut_short:
            evidence.doubts.append(f"{CUT_SHORT} at an alarm: {self._board.alarm}")
        else:
            evidence.doubts += doubts_of([*evidence.steps, *of_others], self._app.steps, self._repeats)
