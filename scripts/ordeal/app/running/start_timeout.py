"""The time that an application has to start. It does not pass while this machine starves the trial."""

import time

from ordeal.errors import UNKNOWN, OrdealError
from ordeal.pace import EXTENSION_MAX, Pace, notes_of


class StartTimeout:
    def __init__(self, pace: Pace, timeout_s: float):
        self._pace, self._limit_s, self._began = pace, EXTENSION_MAX * timeout_s, time.monotonic()
        self._deadline = pace.now() + timeout_s

    def leave_at_least(self, seconds: float) -> None:
        self._deadline = max(self._deadline, self._pace.now() + seconds)

    def has_expired(self) -> bool:
        """Raises an error if the machine is so slow that the application cannot be given its time."""
        if self._pace.now() > self._deadline:
            return True
        if time.monotonic() > self._began + self._limit_s:
            message = f"the warm-up did not end within {self._limit_s:.0f} s, and there is no verdict"
            hint = "use a machine with less load, or raise app.start_timeout_s"
            raise OrdealError("; ".join([message, *notes_of(self._pace.measurements())]), hint, UNKNOWN)
        return False
