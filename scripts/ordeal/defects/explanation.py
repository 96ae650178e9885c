"""Decides whether a violation is a known defect of the tested broker, and whether the trial accepts it."""

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any, Self

from ordeal.defects import baseline
from ordeal.defects.finding import Finding
from ordeal.defects.kafka_logs import KafkaLogs
from ordeal.defects.table import KNOWN_DEFECTS, NEWEST, Defect
from ordeal.kafka.survey import OTHER

ALL_KNOWN = "known"  # as a value of --accept
ORDEAL, KAFKA = "ordeal", "kafka"
TARGETS_OF_ORDEAL = ("ordeal", "compose")
LATER_PATCH = 99


@dataclass(frozen=True)
class Explanation:
    defect: str = ""  # the known defect, if the violation is one
    resembles: str = ""  # otherwise a defect whose evidence it has
    difference: str = ""  # why it is not that defect
    accepted_by: str = ""  # the option or the baseline that makes it no failure

    def name_of(self, finding: Finding) -> str:
        return self.defect or finding.name()


class Explainer:
    """It is not thread-safe."""

    def __init__(
        self, run: Path, software: str, accepted: Collection[str] = (), guarantee: str | None = None, expected: Sequence[str] = ()
    ):
        """`software` is `ordeal`, or `kafka` and the releases in use, or `other`, or empty if only the logs can identify the brokers.

        With a `guarantee`, which lists sets with commas, a situation fails only for those known defects that break one of them.
        `expected` has the entries of a baseline.
        """
        self.logs, self._accepted, self._guarantee = KafkaLogs(run), accepted, guarantee
        self.expected = expected
        self._software, *self._releases = software.split() or [""]

    @classmethod
    def of_trial(cls, run: Path, trial: Mapping[str, Any], accepted: Collection[str], promise: str | None = None) -> Self:
        """`trial` is trial.json of any version, and `promise` replaces its guarantee set."""
        versions = trial.get("versions", {})
        if trial.get("target") in TARGETS_OF_ORDEAL:
            software = ORDEAL
        elif trial.get("target") == KAFKA:
            software = " ".join([KAFKA, versions.get("kafka", ""), *versions.get("upgraded to", "").split()[:1]])
        else:
            software = trial.get("software", "")
        spec = trial.get("spec", {})
        guarantee = (promise or trial.get("promises", "")) if spec.get("tolerates_other_defects") else None
        return cls(run, software, accepted, guarantee, spec.get("baseline", ()))

    @property
    def is_foreign(self) -> bool:
        return self._software == OTHER and not self.logs.versions

    def releases(self) -> list[str]:
        """Returns the releases of Apache Kafka that the brokers run. A cluster reports only its minor release, but logs the patch too."""
        is_exact = self._releases and all(release.count(".") > 1 for release in self._releases)
        return [] if self._software == ORDEAL else self._releases if is_exact else sorted(self.logs.versions) or self._releases

    def title(self) -> str:
        releases = " and ".join(self.releases())
        return "Ordeal's broker" if self._software == ORDEAL else f"Apache Kafka {releases}" if releases else "this unidentified broker"

    def explain(self, finding: Finding) -> Explanation:
        """The logs must have been read."""
        found = self._match(finding)
        is_expected = not found.accepted_by and baseline.lists(self.expected, found.name_of(finding))
        return replace(found, accepted_by=baseline.REASON) if is_expected else found

    def _match(self, finding: Finding) -> Explanation:
        matches = [defect for defect in KNOWN_DEFECTS.values() if defect.explains(finding, self.logs)]
        for defect in matches:
            is_on_record, is_named = self._is_on_record(defect), defect.name in self._accepted
            if is_on_record or (is_on_record is None and is_named):
                return Explanation(defect.name, accepted_by=self._accepted_by(defect, finding))
        if not matches or self.is_foreign:
            return Explanation()
        difference = f"that is on record for Apache Kafka {matches[0].releases()}, and not for {self.title()}"
        return Explanation(resembles=matches[0].name, difference=difference)

    def _is_on_record(self, defect: Defect) -> bool | None:
        """Returns None if the broker may have the defect. Only the user can then vouch for it, by its name."""
        if self._software == ORDEAL:
            return False
        found = {_has(release, defect) for release in self.releases()}
        return True if True in found else False if found == {False} else None

    def _accepted_by(self, defect: Defect, finding: Finding) -> str:
        if name := next((name for name in (defect.name, ALL_KNOWN) if name in self._accepted), ""):
            return f"--accept {name}"
        if finding.situation and self._guarantee is not None and set(self._guarantee.split(",")).isdisjoint(defect.breaks):
            return "no named guarantee covers it"
        return ""


def _has(release: str, defect: Defect) -> bool | None:
    """If only the minor release is known, the result must hold for each of its patches."""
    number = _number(release)
    if len(number) < 2:
        return None
    earliest, latest = (number, number) if len(number) > 2 else ((*number, 0), (*number, LATER_PATCH))
    if latest < _number(defect.first) or (defect.fixed and earliest >= _number(defect.fixed)):
        return False
    return (latest < _number(defect.fixed) if defect.fixed else earliest <= _number(NEWEST)) or None


def _number(release: str) -> tuple[int, ...]:
    return tuple(map(int, re.findall(r"\d+", release.partition("-")[0])))
