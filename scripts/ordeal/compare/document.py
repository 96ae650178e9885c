"""Describes a comparison as the content of compare.json, from which every report is rendered."""

import dataclasses
import math
from collections import Counter
from typing import Any

from ordeal.campaign import availability
from ordeal.compare import sequential
from ordeal.compare.comparison import ANY, UNTESTABLE, Comparison, Finding, Outcome, why_excluded
from ordeal.compare.series import Series
from ordeal.compare.simulated import Simulations
from ordeal.errors import PASS, VIOLATION
from ordeal.terminal import count

Side = Series | Simulations


def describe(comparison: Comparison, a: Side, b: Side) -> dict[str, Any]:
    return {
        "schema": 1,
        "exit": comparison.exit_code,
        "result": comparison.result,
        "too_few": comparison.too_few,
        "new_losses": sorted(comparison.new_losses()),
        "unit": comparison.unit,
        "conclusion": conclusion(comparison),
        "sentence": sentence(comparison),
        "notes": notes(comparison),
        "counted": len(comparison.counted),
        "sides": {"A": _side(a, [one for one, _ in comparison.counted]), "B": _side(b, [one for _, one in comparison.counted])},
        "findings": [dataclasses.asdict(finding) for finding in comparison.findings()],
        "pairs": [
            {"seed": pair[0].seed, "excluded": why_excluded(pair), "A": _trial(pair[0]), "B": _trial(pair[1])} for pair in comparison.pairs
        ],
    }


def with_trial(found: dict[str, Any], trial: Outcome) -> dict[str, Any]:
    """Adds the trial of B that follows if B has passed all simulations."""
    code, text = PASS, "passed a trial on real processes"
    if trial.violated:
        code, text = VIOLATION, f"violated {', '.join(sorted(trial.violated))} in a trial on real processes"
    elif trial.excluded:
        code, text = UNTESTABLE, f"had a trial on real processes that does not count: {trial.excluded}"
    prefix = "" if code == PASS else f"B {text}. In the simulations: "
    notes = [f"B {text}. It is in {trial.directory}.", *found["notes"]]
    return found | {"exit": code, "conclusion": prefix + found["conclusion"], "notes": notes, "trial_of_b": _trial(trial)}


def conclusion(comparison: Comparison) -> str:
    """Returns what the reader should conclude, without statistics."""
    overall, *properties = comparison.findings()
    b_failed = any(b.violated for _, b in comparison.pairs)
    if found := comparison.difference():
        name = _name(found, properties)
        if found.b > found.a:
            return f"B makes {name} more frequent." if found.a else f"B introduces {name}."
        if any(b.shows(found.name) for _, b in comparison.pairs):
            return f"B makes {name} rarer, but still fails."
        return f"B fixes {name}, but has other violations." if b_failed else f"B fixes {name}."
    if comparison.new_losses():
        return "B loses data where A does not, and its configuration allows that."
    if comparison.mostly_excluded:
        return "Most trials could not be compared, so nothing follows from them."
    if b_failed:
        return "B still fails." if overall.a else "B failed, but too rarely to show that it is worse than A."
    if overall.a:
        return "Only A failed, but too rarely to show that B fixes the bug."
    return "Neither side failed, so these trials cannot show a fix."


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
        return _rates(found, properties, trials, comparison.unit)
    if comparison.mostly_excluded:
        return f"only {trials} of {count(len(comparison.pairs), 'pair')} of trials could be compared"
    rates = _rates(overall, properties, trials, comparison.unit) if properties else f"no violation in {count(trials, 'trial')} of each side"
    bound = math.ceil(100 * sequential.upper_bound(overall.b, trials))
    limit = f"B fails in less than {bound}% of such trials ({1 - sequential.ALPHA:.0%} confidence)"
    return f"{rates}; {limit if bound < 100 else 'the trials rule out no failure rate of B'}"


def notes(comparison: Comparison) -> list[str]:
    """Returns what the sentence leaves out."""
    pairs, found = comparison.pairs, []
    if excluded := Counter(filter(None, map(why_excluded, pairs))):
        found.append(f"Excluded: {count(excluded.total(), 'pair')}. The most frequent reason is {excluded.most_common(1)[0][0]}")
    if (failed := sum(bool(b.violated) for _, b in pairs)) and comparison.result != "worse":
        found.append(f"B violated a guarantee in {failed} of {count(len(pairs), comparison.unit)}.")
    for label, outcomes in zip("AB", zip(*pairs, strict=True), strict=True):
        if undecided := [one for one in outcomes if one.undecided]:
            found.append(f"{count(len(undecided), comparison.unit)} of {label} had no verdict, first because {undecided[0].excluded}")
        if allowed := sorted({name for one in outcomes for name in one.allowed}):
            found.append(f"Not counted, because the configuration of {label} allows it: {', '.join(allowed)}. See --promise.")
    return found


def _name(finding: Finding, properties: list[Finding]) -> str:
    if finding.name != ANY:
        return finding.name
    names = [one.name for one in properties if (one.a, one.b) == (finding.a, finding.b)]
    seen_by_clients = [name for name in names if name.islower()]  # the simulator's invariants are capitalized
    return ", ".join(seen_by_clients or names) or "violations"


def _rates(finding: Finding, properties: list[Finding], trials: int, unit: str) -> str:
    name = _name(finding, properties)
    p = "p < 0.0001" if finding.p < 0.0001 else f"p = {finding.p:.2g}"
    return f"{name} in {finding.a} of {count(trials, unit)} of A and {finding.b} of {trials} of B; {p}"


def _side(series: Side, outcomes: list[Outcome]) -> dict[str, Any]:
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
