"""`--fail-fast`: the live check beside a running trial. An alarm ends the driving; healing, draining and the full check follow as ever.

Only what no fault of a trial excuses may give an alarm. The verdict is the full check's alone: if it finds nothing, the trial is unknown.
"""

import subprocess

from ordeal import paths
from ordeal.tail import Tail

ALWAYS = ("aborted-read",)
WITH_ALL_ACKS = ("inconsistent-offsets", "real-time-order")  # a deposed leader may lose what it alone acknowledged
UNCLEAN = "unclean.leader.election.enable"


def promised(spec) -> tuple[str, ...]:
    sure = spec.acks == -1 and spec.settings.get(UNCLEAN, "false") != "true"
    return ALWAYS + (WITH_ALL_ACKS if sure else ())


class Watch:
    def __init__(self, spec, folder):
        self._out = folder / "live.jsonl"
        with open(self._out, "wb") as out, open(folder / "live.log", "wb") as log:
            words = [str(paths.binary("ordeal-check")), "--watch", str(folder / "history"), f"--promised={','.join(promised(spec))}"]
            self._process = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=out, stderr=log)
        self._tail = Tail(self._out)
        self.alarm: dict | None = None

    def alarmed(self) -> bool:
        if self.alarm is None:
            self.alarm = next((row for row in self._tail.read() if row.get("event") == "alarm"), None)
        return self.alarm is not None

    def words(self) -> str:
        return f"{self.alarm['property']} in {self.alarm['topic']}-{self.alarm['partition']}: {self.alarm['text']}"

    def close(self) -> None:
        """The end of its input ends it; it has nothing to lose."""
        self._process.stdin.close()
        try:
            self._process.wait(5)
        except subprocess.TimeoutExpired:
            self._process.kill()
            self._process.wait()
