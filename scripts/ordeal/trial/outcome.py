"""Changes the outcome of a verdict for a reason that the harness has found."""

from typing import Any


def demote(verdict: dict[str, Any], outcome: str, reason: str) -> None:
    if verdict["verdict"] in ("fail", outcome):
        verdict["reasons"].append(reason)
    else:
        sentence = f"inconclusive: {reason}" if outcome == "unknown" else reason
        verdict.update(verdict=outcome, sentence=sentence, reasons=[reason, *verdict["reasons"]])
