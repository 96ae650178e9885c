"""Filters and fan-outs are inferred from repeated contents, and then show losses and duplicates."""

import pytest
from app_recording import ID, Recording, violated

from ordeal.app import inputs
from ordeal.app.declared.declaration import App, Destination
from ordeal.app.recorded import stored
from ordeal.app.running import alternatives, expectations
from ordeal.app.running.warmup import Warmup
from ordeal.errors import OrdealError

WARMUP, LATER = 2100, 50


def amount(serial):
    return inputs.Fields.of(ID(serial), 1).amount


def warmed_up(outputs_of, **declared):
    recording = Recording(WARMUP + LATER, outputs=[Destination()], **declared)
    for serial in range(WARMUP):
        recording.output(*[serial] * outputs_of(serial))
    recording.commit(WARMUP)
    warmup = Warmup(recording.collector)
    assert warmup.poll(recording.logs, 10**9, False)
    return recording, warmup


@pytest.mark.parametrize(
    ("outputs_of", "basis"),
    [(lambda serial: amount(serial) >= 700, "amount"), (lambda serial: serial % 10 != 7, "key"), (lambda s: amount(s) // 400, "amount")],
)
@pytest.mark.parametrize("is_lost", [False, True])
def test_a_filter_or_a_fan_out_that_follows_from_the_content_shows_a_loss(outputs_of, basis, is_lost):
    recording, warmup = warmed_up(outputs_of)
    later = [serial for serial in range(WARMUP, WARMUP + LATER) for _ in range(outputs_of(serial))]
    recording.output(*later[is_lost:])
    recording.commit(WARMUP + LATER)
    found = recording.assess("at-least-once")
    assert f"input's {basis} decides" in warmup.proposed[-1]
    assert (found.verdict, violated(found)) == (("fail", {"app-lost-input": 1}) if is_lost else ("pass", {}))


def test_an_output_that_contradicts_the_inferred_filter_is_unknown():
    recording, _ = warmed_up(lambda serial: amount(serial) >= 700)
    recording.output(*range(WARMUP, WARMUP + LATER))
    recording.commit(WARMUP + LATER)
    found = recording.assess("at-least-once")
    assert found.verdict == "unknown" and "--app-expect" in found.sentence()


@pytest.mark.parametrize(
    ("size", "outputs_of", "is_last_chance", "is_learned"),
    [
        (2000, lambda serial: amount(serial) < 20, False, True),
        (2000, lambda serial: amount(serial) < 19, False, False),  # one agreement too few
        (1999, lambda serial: amount(serial) < 500, False, False),
        (1100, lambda serial: amount(serial) < 500, True, True),
        (999, lambda serial: amount(serial) % 3 == 0, True, False),  # no amount was repeated
        (100, lambda serial: amount(serial) < 500, True, True),  # but neighbours agree
        (30, lambda serial: amount(serial) < 500, True, False),
        (999, lambda serial: amount(serial) // 200 % 2, True, True),
        (999, lambda serial: amount(serial) // 199 % 2, True, False),  # one range too many
        (100, lambda serial: serial < 50, True, False),
        (2000, lambda serial: amount(serial) < 500 and serial != 1000, False, False),
        (3000, lambda serial: serial % 7 == 0, True, False),  # a sample
        (3000, lambda serial: serial < 1000, True, False),  # each amount passes once
    ],
)
def test_a_rule_needs_repetitions_that_could_have_refuted_it(size, outputs_of, is_last_chance, is_learned):
    counts = {ID(serial): int(outputs_of(serial)) for serial in range(size)}
    assert bool(expectations.learn(App(), counts, is_last_chance)) == is_learned


def test_a_threshold_requires_nothing_of_the_amounts_between_the_nearest_that_were_seen():
    seen = [amount(serial) for serial in range(100)]
    below, above = max(one for one in seen if one < 500), min(one for one in seen if one >= 500)
    rule = expectations.learn(App(), {ID(serial): 2 * (amount(serial) >= 500) for serial in range(100)}, True)
    expect = inputs.expectation(rule.expression)
    bounds = {amount(serial): expect(inputs.Fields.of(ID(serial), 1), "") for serial in range(1000, 2000)}
    assert [bounds[one] for one in (below - 1, below, below + 1, above - 1, above + 1)] == [(0, 0), (0, 0), (0, 2), (0, 2), (2, 2)]


def committing_first(outputs_of, lag=200):
    """Returns a warm-up that has seen two commits, each of which was `lag` inputs ahead of the outputs."""
    recording = Recording(WARMUP + 2 * lag, outputs=[Destination()], settle_s=10)
    warmup = Warmup(recording.collector)
    recording.output(*filter(outputs_of, range(WARMUP)))
    recording.commit(WARMUP + lag)
    assert not warmup.poll(recording.logs, 10**9, False)
    recording.output(*filter(outputs_of, range(WARMUP, WARMUP + lag)))
    recording.commit(WARMUP + 2 * lag)
    return recording, warmup


@pytest.mark.parametrize("is_last_chance", [False, True])
def test_outputs_that_follow_their_commit_are_not_taken_for_a_filter(is_last_chance):
    recording, warmup = committing_first(lambda serial: True)
    assert warmup.poll(recording.logs, 10**9 + 1000, is_last_chance)
    assert recording.app.outputs[0].expect == "1"


def test_the_filter_of_an_application_that_commits_first_is_inferred_after_the_output_timeout():
    recording, warmup = committing_first(lambda serial: amount(serial) >= 700)
    assert not warmup.poll(recording.logs, 10**9 + 9999, False)
    assert warmup.poll(recording.logs, 10**9 + 10_000, False)
    assert "input's amount decides" in warmup.proposed[-1]


SHORT_WARMUP = 100
REQUIRED = [serial for serial in range(SHORT_WARMUP, 300) if 510 < amount(serial) < 990]  # the warm-up has none of their amounts


def behind_a_threshold(missing, size=300, aborted=()):
    """Only the first inputs are in the warm-up, so the rule has ranges. The inputs in `missing` get no visible output."""
    recording = Recording(size, outputs=[Destination()])
    recording.output(*(serial for serial in range(SHORT_WARMUP) if amount(serial) >= 500))
    recording.commit(SHORT_WARMUP)
    assert Warmup(recording.collector).poll(recording.logs, 10**9, True)
    recording.output(*(serial for serial in range(SHORT_WARMUP, size) if amount(serial) >= 500 and serial not in missing))
    if aborted:
        recording.transaction(aborted, size, "abort")
    return recording


@pytest.mark.parametrize(
    ("missing", "size", "verdict"),
    [
        ([], 300, "pass"),
        (REQUIRED[5:6], 300, "unknown"),
        (REQUIRED[5:7], 300, "unknown"),  # two inputs are neighbours by chance in one of 75 trials
        (REQUIRED[5:8], 300, "fail"),
        (REQUIRED[5:30:5], 300, "unknown"),
        (REQUIRED[5:8] + REQUIRED[10:90:2], 300, "unknown"),  # among so many, three are neighbours by chance
        ([REQUIRED[5], REQUIRED[5] + 1000], 1300, "unknown"),  # the application drops this amount
        ([REQUIRED[5]], 1300, "fail"),  # a later input with that amount has an output
        ([1002], 1300, "fail"),  # the warm-up had its amount
    ],
)
def test_an_amount_that_the_warm_up_lacked_is_lost_only_on_further_evidence(missing, size, verdict):
    recording = behind_a_threshold(missing, size)
    recording.commit(size)
    found = recording.assess("at-least-once")
    assert (found.verdict, violated(found)) == (verdict, {"app-lost-input": len(missing)} if verdict == "fail" else {})
    assert ("--app-expect" in found.sentence()) == (verdict == "unknown")


@pytest.mark.parametrize(("aborted", "hit", "verdict"), [([5], [], "fail"), ([], [5], "fail"), ([6], [6], "unknown")])
def test_an_attempt_to_write_the_output_shows_that_the_amount_passes_the_filter(aborted, hit, verdict):
    recording = behind_a_threshold([REQUIRED[5]], aborted=[REQUIRED[at] for at in aborted])
    recording.commit(300)
    assert recording.assess("at-least-once", hit_inputs={"app.request": [ID(REQUIRED[at]) for at in hit]}).verdict == verdict


@pytest.mark.parametrize(("waiting", "verdict"), [(1, "unknown"), (10, "fail")])
def test_uncommitted_inputs_with_such_amounts_are_a_stall_only_on_further_evidence(waiting, verdict):
    recording = behind_a_threshold(REQUIRED[-waiting:])
    recording.commit(REQUIRED[-waiting])
    assert recording.assess("at-most-once", recovery="stuck").verdict == verdict


def test_the_inputs_whose_loss_is_not_proven_are_stored(tmp_path):
    recording = behind_a_threshold([REQUIRED[5]])
    recording.commit(300)
    (tmp_path / "app").mkdir()
    stored.write(recording.assess().evidence, tmp_path)
    assert stored.read(tmp_path).perhaps_filtered == [(0, ID(REQUIRED[5]))]


def test_inputs_that_seem_filtered_but_go_to_another_topic_are_required_there():
    recording, warmup = warmed_up(lambda serial: amount(serial) >= 50)
    recording.output(*(serial for serial in range(WARMUP) if amount(serial) < 50), topic="invalid")
    recording.output(*(serial for serial in range(WARMUP, WARMUP + LATER) if amount(serial) >= 50))
    recording.commit(WARMUP + LATER)
    alternatives.infer(recording.collector, recording.logs, warmup.filtered, recording.evidence().inputs[WARMUP].time_ms)
    lost = sum(amount(serial) < 50 for serial in range(WARMUP, WARMUP + LATER))
    assert lost and violated(recording.assess("at-least-once")) == {"app-lost-input": lost}


@pytest.mark.parametrize(("topic", "expected"), [("errors", {}), ("app-out", {"app-lost-input": 1})])
def test_one_dead_letter_stands_for_all_outputs_of_its_input(topic, expected):
    recording = Recording(3, outputs=[Destination(match="value", expect="2", alternatives=["errors"])])
    recording.output(0, 0)
    recording.output(1, topic=topic)
    recording.output(2, 2)
    recording.commit(3)
    assert violated(recording.assess("at-least-once")) == expected


def slow_start(is_committed_early, rebalances):
    """The first ten inputs have no output, and the eleventh has two."""
    recording = Recording(100, outputs=[Destination()])
    if not is_committed_early:
        recording.logs.commits.clear()
    recording.output(10)
    if rebalances:
        recording.assign(2)
    recording.output(*range(10, 100))
    recording.commit(10)
    recording.commit(100)
    Warmup(recording.collector).poll(recording.logs, 10**9, True)
    return recording.app.outputs[0].expect


def test_a_short_warm_up_leaves_out_only_what_the_start_explains():
    assert slow_start(is_committed_early=False, rebalances=True) == "1"
    assert slow_start(is_committed_early=True, rebalances=True) == inputs.ONE_OR_NONE
    with pytest.raises(OrdealError, match="89 inputs have 1, 1 inputs have 2"):
        slow_start(is_committed_early=False, rebalances=False)
