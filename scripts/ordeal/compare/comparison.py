"""Decides from pairs of trials whether two sides differ, and when enough trials have run."""

from collections.abc import Callable
from dataclasses import dataclass, field

from ordeal.campaign.availability import Impact
from ordeal.compare import sequential
from ordeal.errors import PASS, VIOLATION

UNTESTABLE = 125  # `git bisect run` skips a commit with this exit code
ANY = "any violation"
ANY_SHARE = 0.8  # of the error probability; the properties share the rest
MOSTLY_EXCLUDED_AFTER = 10  # pairs
LOSSES = {"lost-write", "vanished-read", "lost-commit", "torn-transaction", "input-skipped", "commit-without-output", "app-lost-input"}


@dataclass(frozen=True)
class Outcome:
    """The result of one trial."""

    seed: int
    violated: frozenset[str] = frozenset()
    checked: frozenset[str] = frozenset()  # the properties that could have been violated
    excluded: str = ""  # why the trial does not count
    undecided: bool = False  # the verdict is UNKNOWN, and not merely because the schedule missed its situation
    impacts: tuple[Impact, ...] = ()
    allowed: frozenset[str] = frozenset()  # anomalies that the configuration allows
    directory: str = ""
    reached_situations: frozenset[str] = frozenset()
    failed_situations: frozenset[str] = frozenset()

    def shows(self, name: str) -> bool:
        return bool(self.violated) if name == ANY else name in self.violated


Pair = tuple[Outcome, Outcome]
Side = Callable[[int], Outcome]  # returns the outcome for a seed


@dataclass(frozen=True)
class Finding:
    name: str
    a: int  # the trials of A that violated it
    b: int
    p: float  # corrected for the number of properties

    @property
    def clear(self) -> bool:
        return self.p <= sequential.ALPHA


def why_excluded(pair: Pair) -> str:
    for label, one, other in zip("AB", pair, reversed(pair), strict=True):
        if one.excluded:
            return f"{label}: {one.excluded}"
        if one.violated or not other.violated or other.failed_situations & one.reached_situations:
            continue
        if other.failed_situations:
            return f"{label} did not reach the situation {min(other.failed_situations)}"
        if not other.violated & one.checked:
            return f"{label} does not guarantee or did not check {min(other.violated)}"
    return ""


@dataclass
class Comparison:
    resolution: float  # the lowest failure rate that must not go unnoticed
    pairs: list[Pair] = field(default_factory=list)
    unit: str = "trial"  # or simulation

    @property
    def counted(self) -> list[Pair]:
        return [pair for pair in self.pairs if not why_excluded(pair)]

    @property
    def mostly_excluded(self) -> bool:
        return 2 * len(self.counted) < len(self.pairs)

    def findings(self) -> list[Finding]:
        """Returns the finding about any violation, followed by one per violated property."""
        outcomes = [one for pair in self.counted for one in pair]
        tested = {name for one in outcomes for name in one.checked}
        violated = sorted({name for one in outcomes for name in one.violated})
        return [self._finding(ANY, ANY_SHARE), *(self._finding(name, (1 - ANY_SHARE) / len(tested)) for name in violated)]

    def _finding(self, name: str, share: float) -> Finding:
        counted = self.counted
        comparable = [(a.shows(name), b.shows(name)) for a, b in counted if name == ANY or name in a.checked & b.checked]
        p = min(1.0, sequential.p_value(comparable) / share)
        return Finding(name, sum(a.shows(name) for a, _ in counted), sum(b.shows(name) for _, b in counted), p)

    def difference(self) -> Finding | None:
        """A regression takes precedence over an improvement."""
        return min((one for one in self.findings() if one.clear), key=lambda one: (one.b < one.a, one.p), default=None)

    @property
    def result(self) -> str:
        if found := self.difference():
            return "worse" if found.b > found.a else "better"
        return "unknown" if self.mostly_excluded else "same"

    @property
    def finished(self) -> bool:
        if self.difference() or (self.mostly_excluded and len(self.pairs) >= MOSTLY_EXCLUDED_AFTER):
            return True
        return sequential.rules_out(self.resolution, sum(a.violated != b.violated for a, b in self.counted), len(self.counted))

    @property
    def too_few(self) -> bool:
        """No difference was found, but none was ruled out either."""
        return self.result == "same" and not self.finished

    def new_losses(self) -> set[str]:
        """Returns the allowed losses of B that no trial of A has."""
        of_a = {name for a, _ in self.pairs for name in a.allowed | a.violated}
        return {name for _, b in self.pairs for name in b.allowed & LOSSES} - of_a

    @property
    def exit_code(self) -> int:
        """The code describes B. A violation is real even in a pair that the statistics exclude."""
        if any(b.violated for _, b in self.pairs):
            return VIOLATION
        return UNTESTABLE if self.result == "unknown" or any(b.undecided for _, b in self.pairs) else PASS
