"""Lists a verdict's findings by the rule that they break, so that one defect which many situations show takes few lines."""

from ordeal.trial.verdict_builder import Row

LISTED_FROM = 4  # findings; fewer are clear from the verdict's reasons
NAMES_SHOWN = 4


def lines(verdict: Row) -> list[str]:
    """Returns nothing for a verdict with few findings."""
    failed = [one for one in verdict.get("findings", []) if one["status"] == "violated" and "source" in one]
    by_rule: dict[str, list[Row]] = {}
    for finding in failed if sum(not one["defect"] for one in failed) >= LISTED_FROM else ():
        by_rule.setdefault(finding["examples"][0]["property"], []).append(finding)
    return [line for name, findings in by_rule.items() for line in _of_rule(name, findings)]


def _of_rule(name: str, findings: list[Row]) -> list[str]:
    first = min(findings, key=lambda one: not one["examples"][0]["situation"])  # a situation has few requests
    example = first["examples"][0]
    places = [one["examples"][0]["situation"] or "the workload" for one in (first, *(one for one in findings if one is not first))]
    more = f" and {len(places) - NAMES_SHOWN} more" if len(places) > NAMES_SHOWN else ""
    needs = f", only {' and '.join(example['needs'])}" if example["needs"] else ""
    return [f"- {name} ({first['source']}), in {', '.join(places[:NAMES_SHOWN])}{more}: {example['text']}{needs}"]
