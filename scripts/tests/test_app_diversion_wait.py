"""The wait for dead letters ends when the inputs have their usual outputs, whatever else the application writes."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
from app_recording import DECLARED, Recording

from ordeal.app.running import calm, step_runner, traffic
from ordeal.app.running.traffic import Traffic

WARMUP, RATE = 300, 20


class Simulation:
    """An application that gets RATE inputs per second, and writes ten records of metrics in that time."""

    def __init__(self, monkeypatch, topic_of, latency_s=0, **declared):
        """`topic_of` takes an input's serial number, and returns the topic of its output or None."""
        self.recording = Recording(WARMUP, outputs=[replace(DECLARED, **declared)])
        self.recording.output(*range(WARMUP))
        self.recording.commit(WARMUP)
        self.now_s, self._topic_of, self._latency_s = 1, topic_of, latency_s
        clock = SimpleNamespace(monotonic=lambda: self.now_s)
        for module in (step_runner, calm):
            monkeypatch.setattr(module, "time", clock)
        for module in (step_runner, calm, traffic):
            monkeypatch.setattr(module, "wall_ms", lambda: self.recording.now + 1)

    def wait(self, seconds):
        for _ in range(round(seconds)):
            first = WARMUP + (self.now_s - 1) * RATE
            for serial in range(first, first + RATE):
                self.recording.input(serial)
                if (done := serial - self._latency_s * RATE) >= WARMUP and (topic := self._topic_of(done)):
                    self.recording.output(done, topic=topic)
                if serial % 2:
                    self.recording.batch("metrics", None, b"{}")
            self.now_s += 1

    def diversion_after_a_failed_write(self):
        runner, recording = object.__new__(step_runner.StepRunner), self.recording
        recording.app.patience_s, warmup = 30, Traffic.of(recording.collector, recording.logs)
        faults, progress = (
            SimpleNamespace(wait=self.wait, deadline=1000),
            SimpleNamespace(collector=recording.collector, logs=recording.logs),
        )
        vars(runner).update(
            _app=recording.app, _faults=faults, _progress=progress, _warmup=warmup, diversion=None, _restart=lambda *_: True
        )
        assert runner._await_usual_outputs(SimpleNamespace(api="Produce", error=1), warmup)
        return runner.diversion

    def calm_period(self):
        self.recording.app.patience_s = 30
        period = calm.CalmPeriod(self.recording.collector, self.recording.logs, None, [])
        period.begin(has_recovered=True)
        while not period.is_decided():
            self.wait(1)
        return period.result()


CASES = [
    (lambda _: "app-out", {}, False),
    (lambda _: "app-out", {"latency_s": 8}, False),
    (lambda serial: "errors" if serial < WARMUP + 8 * RATE else "app-out", {}, False),  # a circuit breaker closes again
    (lambda serial: "errors" if serial % 20 < 2 else "app-out", {}, False),
    (lambda serial: "errors" if serial % 20 < 3 else "app-out", {}, True),
    (lambda serial: "errors" if serial % 20 < 3 else "app-out", {"alternatives": ["errors"]}, True),
    (lambda _: "errors", {"expect": "(0, 1)"}, True),
    (lambda _: None, {}, True),
]


@pytest.mark.parametrize(("topic_of", "settings", "is_diverting"), CASES)
def test_a_side_topic_prolongs_a_step_only_while_inputs_lack_their_usual_outputs(monkeypatch, topic_of, settings, is_diverting):
    assert bool(Simulation(monkeypatch, topic_of, **settings).diversion_after_a_failed_write()) == is_diverting


@pytest.mark.parametrize(("topic_of", "settings", "is_diverting"), CASES)
def test_a_side_topic_prolongs_the_calm_period_only_while_inputs_lack_their_usual_outputs(monkeypatch, topic_of, settings, is_diverting):
    found = Simulation(monkeypatch, topic_of, **settings).calm_period()
    assert (found.is_diverting, found.is_complete) == (is_diverting, not is_diverting)
