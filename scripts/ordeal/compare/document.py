"""Describes a comparison as the content of compare.json, from which every report is rendered."""

import dataclasses
import math
from collections import Counter
from typing import Any

from ordeal.campaign import availability
from ordeal.compare import sequential
from ordeal.compare.comparison import ANY, Comparison, Finding, Outcome, why_excluded
from ordeal.compare.series import Series
from ordeal.terminal import count


def describe(comparison: Comparison, a: Series, b: Series) -> dict[str, Any]:
    return {
        "schema": 1,
        "exit": comparison.exit_code,
        "result": comparison.result,
        "too_few": comparison.too_few,
        "new_losses": sorted(comparison.new_losses()),
        "sentence": sentence(comparison),
        "notes": notes(comparison),
        "counted": len(comparison.counted),
        "sides": {"A": _side(a, [one for one, _ in comparison.counted]), "B": _side(b, [one for _, one in comparison.counted])},
        "findings": [dataclasses.asdict(finding) for finding in comparison.findings()],
        "pairs": [
            {"seed": pair[0].seed, "excluded": why_excluded(pair), "A": _trial(pair[0]), "B": _trial(pair[1])} for pair in comparison.pairs
        ],
    }


def sentence(comparison: Comparison) -> str:
    text = _statistics(comparison)
    if comparison.too_few:
        text = f"too few trials to rule out a difference of {comparison.resolution:.0%}: {text}"
    if losses := comparison.new_losses():
        trials = f"{sum(bool(b.allowed & losses) for _, b in comparison.pairs)} of {count(len(comparison.pairs), 'trial')}"
        text = f"only B lost data ({', '.join(sorted(losses))}) in {trials}, which its configuration allows; {text}"
    return text


def _statistics(comparison: Comparison) -> str:
    trials, (overall, *properties) = len(comparison.counted), comparison.findings()
    if found := comparison.difference():
        return _rates(found, properties, trials)
    if comparison.mostly_excluded:
        return f"only {trials} of {count(len(comparison.pairs), 'pair')} of trials could be compared"
    rates = _rates(overall, properties, trials) if properties else f"no violation in {count(trials, 'trial')} of each side"
    bound = math.ceil(100 * sequential.upper_bound(overall.b, trials))
    limit = f"B fails in less than {bound}% of such trials ({1 - sequential.ALPHA:.0%} confidence)"
    return f"{rates}; {limit if bound < 100 else 'the trials rule out no failure rate of B'}"


def notes(comparison: Comparison) -> list[str]:
    """Returns what the sentence leaves out."""
    pairs, found = comparison.pairs, []
    if excluded := Counter(filter(None, map(why_excluded, pairs))):
        found.append(f"Excluded: {count(excluded.total(), 'pair')}. The most frequent reason is {excluded.most_common(1)[0][0]}")
    if (failed := sum(bool(b.violated) for _, b in pairs)) and comparison.result != "worse":
        found.append(f"B violated a guarantee in {failed} of {count(len(pairs), 'trial')}.")
    for label, outcomes in zip("AB", zip(*pairs, strict=True), strict=True):
        if undecided := [one for one in outcomes if one.undecided]:
            found.append(f"{count(len(undecided), 'trial')} of {label} had no verdict, first because {undecided[0].excluded}")
        if allowed := sorted({name for one in outcomes for name in one.allowed}):
            found.append(f"Not counted, because the configuration of {label} allows it: {', '.join(allowed)}. See --promise.")
    return found


def _rates(finding: Finding, properties: list[Finding], trials: int) -> str:
    name = finding.name
    if name == ANY:
        name = ", ".join(one.name for one in properties if (one.a, one.b) == (finding.a, finding.b)) or "violations"
    p = "p < 0.0001" if finding.p < 0.0001 else f"p = {finding.p:.2g}"
    return f"{name} in {finding.a} of {count(trials, 'trial')} of A and {finding.b} of {trials} of B; {p}"


def _side(series: Series, outcomes: list[Outcome]) -> dict[str, Any]:
    failed = sum(bool(one.violated) for one in outcomes)
    return {
        "title": series.title,
        "command": series.command,
        "failed": failed,
        "rate_below": sequential.upper_bound(failed, len(outcomes)),
        "availability": availability.summary([impact for one in outcomes for impact in one.impacts]),
    }


def _trial(outcome: Outcome) -> dict[str, Any]:
    return {"violated": sorted(outcome.violated), "excluded": outcome.excluded, "run": outcome.directory}
