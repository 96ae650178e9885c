"""Finds the first of several releases whose trials differ from those of the oldest."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from ordeal.compare.comparison import Comparison, Side


@dataclass(frozen=True)
class Ends:
    """The two ends of a range, which are known to differ."""

    old: Side
    new: Side
    comparison: Comparison

    def is_new(self, side: Side, seeds: Iterable[int]) -> bool | None:
        """Runs a side until it differs from one end as the other end does. Returns None if the trials do not decide."""
        change = self.comparison.difference()
        assert change
        since_old, until_new = Comparison(self.comparison.resolution), Comparison(self.comparison.resolution)
        for seed in seeds:
            since_old.pairs.append((self.old(seed), side(seed)))
            until_new.pairs.append((side(seed), self.new(seed)))
            for half in (since_old, until_new):
                if any(one.clear and one.name == change.name and (one.b > one.a) == (change.b > change.a) for one in half.findings()):
                    return half is since_old
            if since_old.finished and until_new.finished:
                break
        return None


def narrow(releases: list[str], is_new: Callable[[str], bool | None]) -> tuple[str, str]:
    """Returns the last release that behaves like the first, and the first that behaves like the last. Undecided ones are skipped."""
    while len(releases) > 2:
        middle = len(releases) // 2
        decided = is_new(releases[middle])
        if decided is None:
            releases = releases[:middle] + releases[middle + 1 :]
        elif decided:
            releases = releases[: middle + 1]
        else:
            releases = releases[middle:]
    return releases[0], releases[1]
