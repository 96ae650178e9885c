"""Adds what the harness has found to the checker's verdict. Nothing else changes a verdict's outcome (docs/formats/verdict.md)."""

from collections import Counter
from dataclasses import dataclass, field
from typing import Any

from ordeal.defects.explanation import Explanation
from ordeal.defects.finding import Finding
from ordeal.defects.sources import source_of
from ordeal.verdict_document import Advice, Coverage, Outcome, Property, Situation, Status, Verdict

Row = dict[str, Any]
OF_EXAMPLE = ("property", "situation", "text", "since", "t", "offsets", "prefix", "steps", "step_times", "needs", "unix_s")


@dataclass
class Group:
    """The violations that have one name."""

    status: Status
    explanation: Explanation
    examples: dict[str, Finding] = field(default_factory=dict)  # the first one per listed round; that of any other is ""
    counts: Counter[str] = field(default_factory=Counter)  # per listed round
    command: str = ""  # that repeats only this finding

    def first(self) -> Finding:
        return next(iter(self.examples.values()))


class VerdictBuilder:
    def __init__(self, checked: Verdict):
        self.properties = checked["properties"]
        self.violations = checked["violations"]
        self.groups: dict[str, Group] = {}
        self._document = checked
        self._missing_evidence = checked.pop("missing_evidence", [])

    def has_reason(self, reason: str) -> bool:
        return reason in self._document["reasons"]

    def is_passing(self) -> bool:
        return self._document["verdict"] == "pass"

    def fail(self, reason: str) -> None:
        self._demote("fail", reason, reason)

    def doubt(self, reason: str) -> None:
        """Prevents a pass."""
        self._demote("unknown", reason, f"inconclusive: {reason}")

    def remark(self, reason: str) -> None:
        """Explains the outcome without changing it."""
        self._document["reasons"].append(reason)

    def note(self, *notes: str) -> None:
        if notes:
            self._document.setdefault("notes", []).extend(notes)

    def advise(self, advice: Advice) -> None:
        self._document.setdefault("next", []).append(advice)

    def add_situation(self, situation: Situation) -> None:
        self._document.setdefault("situations", []).append(situation)

    def add_turned_off(self, option: str, what: str) -> None:
        self._document.setdefault("turned_off", []).append({"by": option, "what": what})

    def set_coverage(self, of_choices: Coverage) -> None:
        self._document["choices"] = of_choices

    def add_finding(self, finding: Finding, explanation: Explanation, status: Status, count: int = 1, listed_round: str = "") -> None:
        """One violation that is not accepted decides the status of its group."""
        group = self.groups.setdefault(explanation.name_of(finding), Group(status, explanation))
        if status == "violated" != group.status:
            group.status, group.explanation = status, explanation
        group.examples.setdefault(listed_round, finding)
        group.counts[listed_round] += count

    def allow(self, row: Property, why: str) -> None:
        """Takes back the checker's failure for one property. It must precede any other change of the outcome."""
        document, violated = self._document, [one for one in self.properties if one["status"] == "violated"]
        assert document["verdict"] == "fail" and row in violated
        # The checker's reasons begin with one per weak setting, and one per violated property.
        reasons = [one["violated"] if one["name"] == "settings" else 1 for one in violated]
        del document["reasons"][sum(reasons[: violated.index(row)])]
        row.update({"status": "allowed", "promised": "allowed", "violated": 0, "why": why})
        if len(violated) > 1:
            document["sentence"] = document["reasons"][0]
        elif self._missing_evidence:
            document.update({"verdict": "unknown", "sentence": f"inconclusive: {self._missing_evidence[0]}"})
        else:
            document.update({"verdict": "pass", "sentence": "no guarantee was violated, except by an accepted defect"})

    def build(self) -> Verdict:
        ordered = sorted(self.groups.items(), key=lambda item: item[1].first().t)
        rules = {row["name"]: row.get("title", "") for row in self.properties}
        return self._document | {"findings": [_row_of(name, group, rules) for name, group in ordered]}

    def _demote(self, outcome: Outcome, reason: str, sentence: str) -> None:
        if self._document["verdict"] in ("fail", outcome):
            self.remark(reason)
        else:
            self._document.update({"verdict": outcome, "sentence": sentence, "reasons": [reason, *self._document["reasons"]]})


def _row_of(name: str, group: Group, rules: dict[str, str]) -> Row:
    examples = [
        {"round": text, "count": group.counts[text], **{key: getattr(finding, key) for key in OF_EXAMPLE}}
        for text, finding in group.examples.items()
    ]
    known = {"defect": group.explanation.defect, "resembles": group.explanation.resembles}
    first = group.first()
    rule = {"rule": rules[first.property], "source": source_of(first.property, first.situation)} if first.property in rules else {}
    counted = {"name": name, "status": group.status, "count": group.counts.total()}
    return {**counted, **known, **rule, "command": group.command, "examples": examples}
