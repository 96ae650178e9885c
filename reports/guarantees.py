"""The guarantee table in areas, so that thirty rows can be taken in at a glance. The rows and their sentences are the checker's."""

from dataclasses import dataclass

from .model import NOT_CHECKED, label, outcome, sentence_case

# For stored verdicts whose rows name no area. It does not grow.
STORED_AREAS = (
    ("Writes", "acknowledged records are in the log, once and in order",
     ("lost-write", "unseen", "vanished-read", "inconsistent-offsets", "duplicate", "aborted-read", "phantom-value", "wrong-partition", "corrupt-value",
      "nonmonotonic-send", "int-nonmonotonic-send", "real-time-order", "log-epoch-order", "broken-sequence")),
    ("Reads", "consumers receive every record, in offset order",
     ("read-before-write", "end-offset-regression", "poll-skip", "int-poll-skip", "nonmonotonic-poll", "int-nonmonotonic-poll")),
    ("Transactions", "commits are atomic, and there are no dirty reads",
     ("aborted-transaction-read", "intermediate-read", "lost-commit", "torn-transaction", "fused-transactions", "hanging-transaction", "zombie-write")),
    ("Consumer groups", "each partition has one owner, and committed offsets persist",
     ("double-ownership", "fenced-commit", "committed-offset-regression")),
    ("Pipeline", "each input is processed as often as the declared delivery semantics require",
     ("input-skipped", "input-processed-twice", "output-without-commit", "commit-without-output")),
)
OTHERS = ("Other", "further properties that were checked in this run")
LONG = 12  # rows
WORST_FIRST = ("violated", "unknown", "allowed", "held", NOT_CHECKED)  # an area has held if any of its rows was checked


@dataclass
class Area:
    title: str
    says: str
    rows: list

    @property
    def status(self) -> str:
        """Of its worst row. What is seen to break without having been promised is no flaw of the area."""
        return next((s for s in WORST_FIRST if any(outcome(row) == s for row in self.rows)), "held")

    def folded(self, rows_of_all: int) -> bool:
        """A long table shows the areas where there is something to see; the others are a line each."""
        return rows_of_all > LONG and self.status in ("held", NOT_CHECKED)

    @property
    def figure(self) -> str:
        counts = {status: sum(outcome(row) == status for row in self.rows) for status in ("held", "allowed", NOT_CHECKED, "unknown", "violated")}
        return ", ".join(f"{count} {label(status)}" for status, count in counts.items() if count)


def _area_of(row: dict) -> tuple[str, str]:
    if isinstance(area := row.get("area"), dict):
        return str(area.get("title")), str(area.get("says"))
    return next(((title, says) for title, says, names in STORED_AREAS if row.get("name") in names), OTHERS)


def areas(rows: list) -> list[Area]:
    named = sorted(dict.fromkeys(map(_area_of, rows)), key=lambda area: area == OTHERS)
    return [Area(title, sentence_case(says), [row for row in rows if _area_of(row) == (title, says)]) for title, says in named]
