"""A wrong table or a probe's violation has the name of the broken rule, and known defects explain what they did under the old names."""

import re

import pytest

from ordeal import paths
from ordeal.defects import table
from ordeal.defects.explanation import Explainer
from ordeal.defects.finding import Circumstance, Finding
from ordeal.kafka import batches
from ordeal.situations import probes
from ordeal.situations.clients.logs import ABORT_MARKER, COMMIT_MARKER, Record
from ordeal.situations.episodes.table_rules import RULES, Scan, Write, diagnose, wrong_keys
from ordeal.trial.situation_verdict import PROPERTIES

PRODUCER = 7
# A transaction commits a=1, one aborts a=2, one commits b=3, and one deletes b and writes c=4.
LOG = {0: ("a", "1"), 1: COMMIT_MARKER, 2: ("a", "2"), 3: ABORT_MARKER, 4: ("b", "3"), 5: COMMIT_MARKER, 6: ("b", None), 7: ("c", "4"),
       8: COMMIT_MARKER}  # fmt: skip
WRITES = [Write(Record(offset, *entry), PRODUCER, offset == 2) for offset, entry in LOG.items() if isinstance(entry, tuple)]
SKIPPED_MARKER = "Couldn't find leader endpoint for partitions Set(t-9) while trying to send transaction markers for e.1.a, these"


def scan(removed=(), changed=(), aborted=(2,)):
    """Returns a read of LOG, through the codec."""
    described = []
    for offset, entry in sorted((LOG | dict(changed)).items()):
        is_marker = isinstance(entry, str)
        key, value = (entry, "") if is_marker else entry
        header = {"BaseOffset": offset, "ProducerId": PRODUCER, "Attributes": batches.TRANSACTIONAL | (batches.CONTROL if is_marker else 0)}
        if offset not in removed:
            described.append(header | {"Records": [{"Key": key, "Value": value}]})
    listed = [{"ProducerId": PRODUCER, "FirstOffset": first} for first in aborted]
    return Scan([{"FetchOffset": 0, "Records": batches.read(batches.write(described)), "AbortedTransactions": listed}])


@pytest.mark.parametrize("read", [scan(), scan([2]), scan([2, 3], aborted=[]), scan([4, 5]), scan([2, 3, 4, 5, 6], aborted=[])])
def test_each_stage_of_a_correct_compaction_has_the_right_table(read):
    assert not wrong_keys(read, WRITES)


@pytest.mark.parametrize(
    ("read", "rule", "offset", "text"),
    [
        (scan([7]), "lost-latest-value", 7, "c=4 at offset 7 of producer 7 is gone"),
        (scan([0]), "lost-latest-value", 0, "the later record of the key at offset 2 was aborted"),
        (scan([6]), "resurrected-key", 4, "the tombstone of the key b at offset 6 of producer 7 is gone"),
        (scan([3], aborted=[]), "aborted-transaction-read", 2, "its abort marker is gone"),
        (scan(aborted=[]), "aborted-transaction-read", 2, "marker is at offset 3, but the aborted transactions"),
        (scan(changed={3: COMMIT_MARKER}, aborted=[]), "aborted-transaction-read", 2, "its marker at offset 3 is a commit"),
        (scan([0, 6], aborted=[]), "aborted-transaction-read", 2, "a=2 at offset 2"),  # it precedes the other broken rules
        (scan([2, 3]), "lost-commit", 7, "from offset 2, whose abort marker is gone"),
        (scan(aborted=[2, 7]), "lost-commit", 7, "from offset 7, although the producer aborted nothing"),
        (scan(changed={7: ("c", "5")}), "changed-record", 7, "c=4 at offset 7 of producer 7 has become c=5"),
        (scan(changed={7: ("d", "4")}), "changed-record", 7, "has become d=4"),
        (scan(changed={9: ("b", "3")}), "changed-record", 9, "b=3 at offset 4 of producer 7 appears at offset 9"),
        (scan(changed={9: ("d", "5")}), "changed-record", 9, "d=5 at offset 9 was never written"),
    ],
)
def test_the_batches_show_the_broken_rule(read, rule, offset, text):
    found = diagnose(read, WRITES, {})
    assert (found.rule, found.offset) == (rule, offset) and text in found.text


@pytest.mark.parametrize(
    ("read", "follower", "rule"),
    [
        (scan([6]), scan([4, 6]), "diverged-replicas"),
        (scan([6]), scan(), "resurrected-key"),  # the follower has not compacted yet
        (scan([7]), scan(), "lost-latest-value"),
        (scan(changed={7: ("c", "5")}), scan(), "changed-record"),
    ],
)
def test_a_correct_follower_is_a_divergence_only_if_lag_cannot_explain_it(read, follower, rule):
    found = diagnose(read, WRITES, {2: follower})
    assert found.rule == rule and "n2" in found.text


def test_every_invariant_of_the_probes_has_a_described_property():
    manual = (paths.PACKAGE.parents[1] / "docs/formats/sim.md").read_text().partition("## Probes")[2].partition("\n## ")[0]
    assert set(re.findall(r"`([A-Z][a-z]+(?:[A-Z][a-z]+)*)`", manual)) == {*probes.OF_INVARIANTS, "ReplicaTables"}
    named = {*probes.OF_INVARIANTS.values(), *probes.OF_CIRCUMSTANCES.values(), "wrong-response"}
    assert named <= PROPERTIES.keys() and named - {"stalled"} == set(table.OF_PROBES) and set(RULES) == set(table.OF_TABLES)


@pytest.mark.parametrize(
    ("invariant", "circumstance", "name"),
    [
        ("ReplicaTables", "outlived-tombstone", "resurrected-key"),
        ("ReplicaTables", "value-removed", "lost-latest-value"),
        ("ReplicaTables", "", "wrong-response"),
        ("TxnFencing", "", "wrong-producer-fencing"),
    ],
)
def test_a_probe_names_its_rule(invariant, circumstance, name):
    assert probes.property_of({"invariant": invariant, "circumstance": circumstance}) == name


def defect_of(run, lines, name, circumstance, prefix="e.1."):
    (run / "nodes" / "1").mkdir(parents=True, exist_ok=True)
    (run / "nodes" / "1" / "broker.log").write_text("".join(f"{line}\n" for line in lines))
    (explainer := Explainer(run, "kafka 3.0.2 4.4.0")).logs.read()
    return explainer.explain(Finding(name, "text", situation="s", circumstance=circumstance, offsets={"t/9": [4]}, prefix=prefix)).defect


@pytest.mark.parametrize("lines", [[], [SKIPPED_MARKER]])
@pytest.mark.parametrize(
    ("old", "names", "circumstance", "defect"),
    [
        ("wrong-table", RULES, Circumstance.NONE, ""),
        ("wrong-table", RULES, Circumstance.REPLICA_WAS_ABSENT, "compaction-divergence"),
        ("wrong-table", ["lost-latest-value"], Circumstance.UNCOMMITTED_OVERWRITE, "KAFKA-13194"),
        ("wrong-response", table.OF_PROBES, Circumstance.NONE, ""),
        ("wrong-response", ["resurrected-key"], Circumstance.OUTLIVED_TOMBSTONE, "compaction-divergence"),
        ("wrong-response", ["lost-latest-value"], Circumstance.VALUE_REMOVED, ""),
    ],
)
def test_the_old_and_the_new_names_have_the_same_known_defect(tmp_path, lines, old, names, circumstance, defect):
    assert {defect_of(tmp_path, lines, name, circumstance) for name in (old, *names)} == {"KAFKA-20734" if lines else defect}


def test_a_skipped_marker_does_not_explain_diverged_replicas_of_the_walk(tmp_path):
    assert not defect_of(tmp_path, [SKIPPED_MARKER], "diverged-replicas", Circumstance.NONE, prefix="situation.replication")
