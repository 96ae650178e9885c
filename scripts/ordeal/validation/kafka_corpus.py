"""Runs the scenario of a published bug on the Kafka release that had it and on the one that fixed it."""

import json
import re
import shlex
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from ordeal import paths
from ordeal.campaign.runner import Runner
from ordeal.compare import sides
from ordeal.compare.comparison import Outcome
from ordeal.compare.series import Series
from ordeal.locks import locked
from ordeal.validation import selection
from ordeal.validation.kafka_bugs import BUGS, Bug

Row = dict[str, Any]
RECORD = paths.ROOT / "docs" / "kafka-bugs.json"
PAGE = paths.ROOT / "docs" / "evidence" / "kafka-bugs.md"
TABLE = re.compile(r"(?<=<!-- results -->\n).*(?=<!-- end of results -->)", re.DOTALL)
SHARE_REQUIRED = 0.8
ATTEMPTS_PER_TRIAL = 2


def select(name: str | None) -> list[Bug]:
    return selection.select(BUGS, name, lambda bug: bug.names, f"no published bug {name} has a scenario")


def reproduce(bug: Bug, seeds: range, runner: Runner) -> Row | None:
    """Runs as many trials per side as there are seeds. Further seeds replace the trials that did not reach the situation."""

    def trials(label: str, side: str) -> list[Outcome]:
        command = shlex.join([paths.COMMAND, "run", "--scenario", bug.scenario, *shlex.split(bug.options), *sides.options_of(side)])
        series = Series(side, f"{bug.id}-{label}", command, [], runner.ledger)
        outcomes: list[Outcome] = []
        allowed = range(seeds.start, seeds.start + ATTEMPTS_PER_TRIAL * len(seeds))
        while not runner.is_cut_short and (more := allowed[len(outcomes) :][: len(seeds) - len(_counted(outcomes))]):
            outcomes += [series(row["seed"]) for row in runner.run(map(series.job, more), trials=True)]
        return outcomes

    row = assess(bug, trials("faulty", bug.faulty), trials("fixed", bug.fixed), len(seeds)) | {"commit": runner.ledger.commit}
    return None if runner.is_cut_short else row


def assess(bug: Bug, faulty: list[Outcome], fixed: list[Outcome], wanted: int) -> Row:
    """On the fixed release, every violation counts, and a pass counts only if the bug's property was checked."""
    shown = sum(bug.violates in one.violated and _has_signature(bug, Path(one.directory)) for one in _counted(faulty))
    cleared = [one for one in fixed if one.violated or (not one.excluded and bug.violates in one.checked)]
    failed = sum(bool(one.violated) for one in cleared)
    return {
        "id": bug.id,
        "reproduced": shown >= SHARE_REQUIRED * wanted and not failed and len(cleared) >= wanted,
        "faulty": {"failed": shown, "trials": len(_counted(faulty))},
        "fixed": {"failed": failed, "trials": len(cleared)},
        "excluded": len(faulty) + len(fixed) - len(_counted(faulty)) - len(cleared),
    }


def _counted(outcomes: list[Outcome]) -> list[Outcome]:
    return [one for one in outcomes if not one.excluded]


def _has_signature(bug: Bug, run: Path) -> bool:
    logs = (log.read_text(errors="replace") for log in run.glob("nodes/*/broker.log"))
    return not bug.signature or any(re.search(bug.signature, log) for log in logs)


def ratio(side: Row) -> str:
    return f"{side['failed']} of {side['trials']}"


def record(rows: Iterable[Row]) -> None:
    """Replaces the recorded results of these bugs, and the table of the manual."""
    with locked(paths.BUILD):
        merged = recorded() | {row["id"]: row for row in rows}
        RECORD.write_text(json.dumps([merged[bug.id] for bug in BUGS if bug.id in merged], indent=1) + "\n")
        PAGE.write_text(TABLE.sub(lambda _: table(merged), PAGE.read_text()))


def recorded() -> dict[str, Row]:
    return {row["id"]: row for row in json.loads(RECORD.read_text())} if RECORD.is_file() else {}


def table(results: dict[str, Row]) -> str:
    lines = ["| Bug | Cause | Violation | Faulty release | Fixed release | Command |", "|---|---|---|---|---|---|"]
    for bug in BUGS:
        row = results.get(bug.id)
        outcomes = [f"{getattr(bug, side).split()[0]}: {ratio(row[side]) if row else 'not run'}" for side in ("faulty", "fixed")]
        cells = [", ".join(bug.names), bug.summary, f"`{bug.violates}`", *outcomes, f"`{bug.command.removeprefix('./')}`"]
        lines.append(f"| {' | '.join(cells)} |")
    return "\n".join(lines) + "\n"
