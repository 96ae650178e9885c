"""The checks of eligible leader replicas, with observations just inside and just outside their rule, and the walk's batches."""

import pytest

from ordeal.kafka import batches
from ordeal.kafka.client import Partition
from ordeal.kafka.compression import CODECS
from ordeal.situations.replication import observations
from ordeal.situations.replication.checks import PartitionChecks
from ordeal.situations.replication.contents import Contents
from ordeal.situations.replication.eligibility import Listing

COMMITTED_NS, NOW_NS = 100, 200
UNDATED, BEFORE, AFTER = 0, COMMITTED_NS, COMMITTED_NS + 1  # the stamps of listings
# The leader n1 returns the end offset 5 in epoch 3, and the record below it is of that epoch.
COMMIT = [(90, "delivered", 1, 4, [(4, 5, 3, [(4, "v1")])]), (COMMITTED_NS, "end_offset", 1, 3, 5, 95)]
WIPE = (110, "wiped", 2)


def fetch(offset, last_epoch=3, epoch=3, t=50):
    return (t, "fetch", 2, {"t": t, "epoch": epoch, "offset": offset, "last_epoch": last_epoch, "connection": t})


def on_wire(since_ns, epoch=3):
    return (NOW_NS, "elr_on_wire", Listing([2], [1], epoch, since_ns))


def log_end(end, since_ns, last_epoch=3, epoch=3, sent_ns=150):
    return (NOW_NS, "elr_log_end", 2, Listing([2], [1], epoch, since_ns), end, last_epoch, sent_ns)


def outcome(rows, reassigned=False):
    found, reached = [], set()
    checks = PartitionChecks(Partition("t", 0), reassigned, found.append, reached.add)
    is_suspected = [checks.observe(*row) for row in rows][-1]
    if found:
        return found[0].property
    return "suspected" if is_suspected else "passed" if "elr-inspected" in reached else "unchecked"


@pytest.mark.parametrize(
    ("rows", "expected"),
    [
        ([fetch(5), *COMMIT, on_wire(AFTER)], "passed"),
        ([fetch(4), *COMMIT, on_wire(AFTER)], "incomplete-elr"),
        ([fetch(9, last_epoch=2), *COMMIT, on_wire(AFTER)], "incomplete-elr"),  # a longer, but divergent log
        ([fetch(4), *COMMIT, on_wire(BEFORE)], "suspected"),  # the member may have left before the commit
        ([fetch(4), *COMMIT, on_wire(UNDATED)], "suspected"),
        ([fetch(5), *COMMIT, on_wire(UNDATED)], "passed"),
        ([(80, "end_offset", 2, 2, 5, 70), *COMMIT, on_wire(AFTER)], "passed"),  # the member led, so it never fetched
        ([(80, "end_offset", 2, 2, 4, 70), *COMMIT, on_wire(AFTER)], "incomplete-elr"),
        ([fetch(5), *COMMIT, WIPE, fetch(0, -1, epoch=4, t=120), on_wire(119)], "passed"),  # the listing may precede its registration
        ([fetch(5), *COMMIT, WIPE, fetch(0, -1, epoch=4, t=120), on_wire(121)], "incomplete-elr"),
        ([(COMMITTED_NS, "end_offset", 1, 3, 0, 95), on_wire(AFTER)], "unchecked"),
    ],
)
def test_a_member_must_have_fetched_what_was_committed_before_its_listing(rows, expected):
    assert outcome(rows) == expected


@pytest.mark.parametrize(
    ("rows", "expected"),
    [
        ([log_end(5, AFTER)], "passed"),
        ([log_end(4, AFTER)], "incomplete-elr"),
        ([log_end(9, AFTER, last_epoch=2)], "incomplete-elr"),
        ([log_end(4, BEFORE)], "suspected"),
        ([log_end(4, UNDATED)], "suspected"),
        ([log_end(4, UNDATED, epoch=4)], "incomplete-elr"),  # a later leader epoch dates the listing too
        ([log_end(4, UNDATED, epoch=4, sent_ns=COMMITTED_NS)], "unchecked"),
        ([WIPE, log_end(0, AFTER)], "unchecked"),
    ],
)
def test_the_log_of_a_member_must_have_what_was_committed_before_its_listing(rows, expected):
    assert outcome([*COMMIT, *rows]) == expected


def test_only_the_fetches_count_in_a_partition_that_is_reassigned():
    assert outcome([*COMMIT, log_end(0, AFTER)], reassigned=True) == "unchecked"
    assert outcome([fetch(4), *COMMIT, on_wire(AFTER)], reassigned=True) == "incomplete-elr"


def test_the_stored_observations_give_the_violation_again(tmp_path):
    writer = observations.Writer(tmp_path, "t", [False])
    for time_ns, kind, *arguments in (fetch(4), *COMMIT, (NOW_NS, "elr", Listing([2], [1], 3, AFTER)), on_wire(AFTER)):
        writer.record(time_ns, 0, kind, arguments)
    writer.close()
    (finding,), is_complete = observations.check(observations.file_of(tmp_path, "t"))
    assert is_complete and (finding.property, finding.situation, finding.offsets) == ("incomplete-elr", "elr-inspected", {"t/0": [4]})
    assert "n2 is then an eligible leader replica" in finding.text and "the ELR is [2] in epoch 3" in finding.steps[-1]


def decoded_batches(contents, count=200):
    return batches.read(batches.write([contents.next_batch() for _ in range(count)]))


def test_the_seed_decides_the_shapes_of_the_batches():
    def shapes(seed):
        found = decoded_batches(Contents(seed, CODECS))
        return [(one["Attributes"], [(record["Value"], record.get("Headers")) for record in one["Records"]]) for one in found]

    assert shapes(1) == shapes(1) != shapes(2)


def test_the_batches_vary_and_their_records_are_recognized():
    found = decoded_batches(contents := Contents(1, CODECS))
    records = [record for batch in found for record in batch["Records"]]
    assert {batch["Attributes"] for batch in found} == set(range(len(CODECS))) and {batch["Count"] for batch in found} == {1, 2, 3, 7}
    assert {len(record.get("Headers", ())) for record in records} == {0, 1, 3} and {record["Value"] for record in records} > {None, ""}
    assert len({record["Key"] for record in records}) == len(records) and not any(map(contents.difference, records))


@pytest.mark.parametrize(("change", "named"), [({"Value": "?"}, "value"), ({"Headers": []}, "headers"), ({"Key": None}, "never written")])
def test_a_changed_payload_is_a_corrupt_value(change, named):
    contents = Contents(1, CODECS)
    record = next(one for batch in decoded_batches(contents) for one in batch["Records"] if "Headers" in one)
    assert named in (difference := contents.difference(record | change))
    assert outcome([(1, "changed", 1, 0, difference)]) == "corrupt-value"
