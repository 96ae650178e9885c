"""The file through which the copies of an application divide its steps. It is only appended to, so all see the same order."""

from pathlib import Path

from ordeal import tail
from ordeal.app.declared.steps import Step
from ordeal.app.recorded.evidence import StepRun

FILE = "steps.jsonl"
FIRST = 1  # the copy that the user's command runs


class Board:
    """One copy's view of the file."""

    def __init__(self, file: Path, copy: int = FIRST):
        self.file, self.copy = file, copy
        self.steps: list[Step] = []  # in the order in which they are claimed
        self.claims: dict[str, int] = {}  # the copy that runs each step
        self.runs: list[tuple[int, StepRun]] = []
        self.alarm, self.alarm_copy = "", 0  # the first sign of a violation in any copy
        self.withdrawn: set[int] = set()  # the copies that end without evidence, because the verdict needs none from them
        self.errors: dict[int, str] = {}  # by copy
        self.failed_warmups: list[int] = []  # the copies whose application ran, but did not get through the warm-up
        self._tail = tail.Tail(file)

    def claim(self, step: str) -> bool:
        """Returns whether this copy runs the step, which it may then repeat."""
        self.read()
        if step not in self.claims:
            self._post(claim=step)
        return self.claims[step] == self.copy

    def report(self, run: StepRun) -> None:
        self._post(run=run)

    def raise_alarm(self, text: str) -> None:
        self._post(alarm=text)

    def withdraw(self) -> None:
        self._post(withdrawn=True)

    def report_error(self, text: str, in_warmup: bool) -> None:
        self._post(error=text, in_warmup=in_warmup)

    def _post(self, **fields: object) -> None:
        tail.append(self.file, {"copy": self.copy, **fields})
        self.read()

    def read(self) -> None:
        for row in self._tail.read():
            if "claim" in row:
                self.claims.setdefault(row["claim"], row["copy"])
            elif "run" in row:
                self.runs.append((row["copy"], StepRun(*row["run"])))
            elif "alarm" in row:
                self.alarm, self.alarm_copy = self.alarm or row["alarm"], self.alarm_copy or row["copy"]
            elif "withdrawn" in row:
                self.withdrawn.add(row["copy"])
            else:
                self.errors[row["copy"]] = row["error"]
                if row["in_warmup"]:
                    self.failed_warmups.append(row["copy"])
