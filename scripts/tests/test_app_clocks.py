"""The checks of an application do not rely on broker timestamps once a broker's clock has been changed."""

from app_recording import Recording, violated

from ordeal.app.checking import atomicity
from ordeal.app.logs import OFFSETS, TRANSACTIONS
from ordeal.app.recorded.clocks import BrokerClocks

HOUR_MS = 3_600_000


class Skewed(Recording):
    """After jump(), the broker that leads the internal topics is an hour behind."""

    def __init__(self, count):
        self.clocks, self.behind_ms = BrokerClocks(0), 0
        super().__init__(count)

    def jump(self, host="n1"):
        self.clocks.event({"event": "fault.invoke", "kind": "clock.jump", "targets": [host], "t": (self.now + 1) * 10**6})
        self.behind_ms, self.logs.skewed_from_ms = HOUR_MS, self.clocks.skewed_from_ms

    def add(self, line):
        stamp_ms = line["time_ms"] - self.behind_ms * (line["topic"] in (OFFSETS, TRANSACTIONS))
        super().add(self.clocks.dated(line | {"offset": len(self.lines), "time_ms": stamp_ms, "read_ms": self.now}))


def committed_ahead(recording):
    return next(result.inputs for result in recording.assess("at-least-once").results if result.of.name == "app-offset-ahead")


def test_a_coordinator_whose_clock_is_behind_does_not_make_commits_early():
    for host, expected in (("n1", 0), ("c101", 2)):  # a fault of an instance's clock leaves the timestamps in use
        recording = Skewed(2)
        recording.jump(host)
        recording.output(0, 1)
        recording.commit(2)
        assert committed_ahead(recording) == expected


def test_transactions_are_still_checked():
    recording = Skewed(4)
    recording.jump()
    recording.transaction([0, 1], 2)
    assert violated(recording.assess("exactly-once")) == {}
    recording.output(2, 3, producer=1, transactional=True)
    recording.end(1)
    recording.transaction([], 4)
    assert violated(recording.assess("exactly-once")) == {"app-output-without-commit": 2}


def test_two_stages_whose_commits_cannot_be_ordered_are_not_reported_as_atomic():
    for skewed in (False, True):
        recording = Skewed(1)
        if skewed:
            recording.jump()
        for producer, source, sink in ((1, "app-in", "middle"), (2, "middle", "app-out")):
            recording.output(0, topic=sink, producer=producer, transactional=True)
            recording.commit(1, topic=source, producer=producer, transactional=True)
            recording.end(producer)
        assert violated(recording.assess("exactly-once")) == {}
        assert atomicity.doubts(recording.evidence()) == [f"1 outputs {atomicity.Link.UNORDERED.value}"] * skewed


def test_a_batch_is_dated_by_its_first_read():
    clocks = BrokerClocks(0)
    clocks.event({"event": "fault.invoke", "kind": "clock.drift", "targets": ["n2"], "t": 5000 * 10**6})
    before, after = ({"topic": "t", "partition": 0, "offset": offset, "time_ms": 10} for offset in (0, 1))
    reads = [(before, 20), (after, 6000), (before, 9000), (after, 9000)]
    assert [clocks.dated(line | {"read_ms": at})["time_ms"] for line, at in reads] == [10, 6000, 10, 6000]
