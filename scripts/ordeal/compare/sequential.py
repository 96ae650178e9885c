"""Tests and bounds of failure rates that stay valid however early the trials stop."""

import math
from collections.abc import Iterable

ALPHA = 0.01
PRIOR = 0.18  # pseudo-observations of each outcome; any positive value is valid, and a small one learns quickly


def p_value(pairs: Iterable[tuple[bool, bool]]) -> float:
    """Tests that both trials of each pair fail with the same probability, which may depend on the pair's seed.

    This is the e-process for two proportions of Turner, Ly and Grünwald (2021). Each pair multiplies the evidence by its
    likelihood under the two rates seen so far, divided by its likelihood under their mean. Without a difference that factor
    has an expectation of at most 1, so the product ever reaches 1/p with probability at most p (Ville's inequality).
    """
    log_evidence, failures = 0.0, [0, 0]
    for seen, pair in enumerate(pairs):
        rates = [(failed + PRIOR) / (seen + 2 * PRIOR) for failed in failures]
        mean = sum(rates) / 2
        for side, failed in enumerate(pair):
            log_evidence += math.log(rates[side] / mean if failed else (1 - rates[side]) / (1 - mean))
            failures[side] += failed
    return math.exp(-max(log_evidence, 0))


def rules_out(rate: float, events: int, trials: int) -> bool:
    """Returns whether so few events are implausible at this rate.

    This is an exact binomial test. Its levels for 0, 1, 2 and more events add up to ALPHA, which covers every stopping time.
    """
    assert 0 < rate < 1 and 0 <= events <= trials
    logs = (math.log(math.comb(trials, k)) + k * math.log(rate) + (trials - k) * math.log1p(-rate) for k in range(events + 1))
    return sum(map(math.exp, logs)) <= ALPHA / ((events + 1) * (events + 2))


def upper_bound(events: int, trials: int) -> float:
    """Returns the lowest rate that is ruled out, or 1 if there is none."""
    low, high = 0.0, 1.0
    while high - low > 1e-4:
        middle = (low + high) / 2
        low, high = (low, middle) if rules_out(middle, events, trials) else (middle, high)
    return high
