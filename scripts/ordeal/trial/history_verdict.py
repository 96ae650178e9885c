"""Turns the violations of the workload's history into findings, and allows those that accepted defects explain completely."""

from collections.abc import Callable

from ordeal.defects import baseline
from ordeal.defects.explanation import Explainer, Explanation
from ordeal.defects.finding import Circumstance, Finding
from ordeal.defects.table import OF_TRANSACTION_INPUTS, OF_TRANSACTION_RECORDS
from ordeal.defects.transactions import Span, Transactions
from ordeal.trial.verdict_builder import VerdictBuilder
from ordeal.verdict_document import Operation, Property, Violation

OF_ONE_OFFSET = ("lost-write", "vanished-read", "inconsistent-offsets")  # the log has another record there, or none
END_OFFSETS = ("audit_end", "list_end")  # functions of the history


def apply(
    verdict: VerdictBuilder,
    explainer: Explainer,
    list_all: Callable[[], list[Violation]],
    times: tuple[int, int],
    transactions: Transactions,
) -> None:
    """The checker lists only a few violations per property, unless `list_all` is called. `times` are those of the workload."""
    for row in [row for row in verdict.properties if row["status"] == "violated"]:
        listed = _of_property(verdict.violations, row)
        findings = [_finding(one, times, transactions) for one in listed] or [Finding(row["name"], row["why"], *times)]
        if row["name"] != "settings" and baseline.lists(explainer.expected, row["name"]):
            verdict.add_finding(findings[0], Explanation(accepted_by=baseline.REASON), "allowed", row["violated"])
            for violation in listed:
                violation["status"] = "allowed"
            verdict.allow(row, baseline.REASON)
            continue
        explanations = list(map(explainer.explain, findings))
        if len(listed) < row["violated"] and all(one.defect for one in explanations):
            findings += [_finding(one, times, transactions) for one in _of_property(list_all(), row)[len(listed) :]]
            explanations += map(explainer.explain, findings[len(listed) :])
        if len(findings) < row["violated"] or not all(one.defect for one in explanations):
            verdict.add_finding(findings[0], _resemblance(explanations, row["violated"]), "violated", row["violated"])
            continue
        is_accepted = all(one.accepted_by for one in explanations)
        for finding, explanation in zip(findings, explanations):
            verdict.add_finding(finding, explanation, "allowed" if explanation.accepted_by else "violated")
        for violation, explanation in zip(listed, explanations):
            violation.update({"defect": explanation.defect, "status": "allowed" if is_accepted else "violated"})
        if is_accepted:
            verdict.allow(row, explanations[0].accepted_by)


def _of_property(violations: list[Violation], row: Property) -> list[Violation]:
    return [one for one in violations if (one["property"], one["status"]) == (row["name"], "violated")]


def _resemblance(explanations: list[Explanation], count: int) -> Explanation:
    if defects := [one.defect for one in explanations if one.defect]:
        return Explanation(resembles=defects[0], difference=f"its evidence is shown for only {len(defects):,} of the {count:,} violations")
    return next((one for one in explanations if one.resembles), Explanation())


def _finding(violation: Violation, times: tuple[int, int], transactions: Transactions) -> Finding:
    return Finding(
        violation["property"],
        violation["title"],
        violation.get("from_ns") or times[0],
        violation.get("to_ns") or times[1],
        circumstance=Circumstance.RECORD_REPLACED if violation["property"] in OF_ONE_OFFSET else Circumstance.NONE,
        offsets=_offsets_of_records(violation),
        producer_ids=sorted({one["producer"]["id"] for one in violation["operations"] if "producer" in one}),
        staged_by=violation.get("staged_by", []),
        transactions=_affected(violation, transactions),
        steps=violation["story"],
    )


def _offsets_of_records(violation: Violation) -> dict[str, list[int]]:
    """Returns the affected records of each partition in the witness. A partition is listed even if it has none."""
    located: dict[str, list[Operation]] = {}
    for operation in (one for one in violation["operations"] if one.get("topic") is not None):
        of_partition = located.setdefault(f"{operation['topic']}/{operation['partition']}", [])
        if operation["offset"] is not None:
            of_partition.append(operation)
    select = _excluded_by_regression if violation["property"] == "end-offset-regression" else _named_records
    return {partition: select(operations) for partition, operations in located.items()}


def _named_records(operations: list[Operation]) -> list[int]:
    return [one["offset"] for one in operations if not _reports_end(one)]


def _excluded_by_regression(operations: list[Operation]) -> list[int]:
    """Returns the first and the last record that lie beyond the regressed end offset. A record implies an end after it."""
    ends = [one["offset"] if _reports_end(one) else one["offset"] + 1 for one in operations]
    return sorted({min(ends), max(ends) - 1}) if ends else []


def _reports_end(operation: Operation) -> bool:
    """An end offset is that of no record."""
    return operation.get("function") in END_OFFSETS


def _affected(violation: Violation, transactions: Transactions) -> list[Span]:
    if violation["property"] in OF_TRANSACTION_RECORDS:
        return transactions.first_sender(violation["operations"])
    return transactions.concerned(violation["operations"]) if violation["property"] in OF_TRANSACTION_INPUTS else []
