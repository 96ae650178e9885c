"""A starved machine prolongs an application's warm-up, and is named as the cause if that is not enough."""

from types import SimpleNamespace

import pytest

from ordeal import pace
from ordeal.app.running import start_timeout
from ordeal.errors import UNKNOWN, OrdealError


def expires_after_s(monkeypatch, slowdown, progress_at_s=None):
    clock = SimpleNamespace(now=0, monotonic=lambda: clock.now)
    for module in (pace, start_timeout):
        monkeypatch.setattr(module, "time", clock)
    timeout = start_timeout.StartTimeout(measured := pace.Pace(), 60)
    while not timeout.has_expired():
        clock.now += 1
        measured.advance(clock.now, 0, slowdown * pace.USUAL_CPU_STRETCH)
        if clock.now == progress_at_s:
            timeout.leave_at_least(20)
    return clock.now


@pytest.mark.parametrize(
    ("slowdown", "progress_at_s", "expected_s"), [(1, None, 61), (1, 5, 61), (4, None, 241), (4, 200, 281), (8, None, 481)]
)
def test_the_timeout_grows_with_the_slowdown(monkeypatch, slowdown, progress_at_s, expected_s):
    assert expires_after_s(monkeypatch, slowdown, progress_at_s) == expected_s


def test_beyond_the_longest_extension_the_machine_is_the_cause(monkeypatch):
    with pytest.raises(OrdealError, match=r"did not end within 600 s.*this machine was slow") as raised:
        expires_after_s(monkeypatch, 11)
    assert raised.value.code == UNKNOWN
