"""Which trials have situations, the order of their rounds, and the model of a replicated partition."""

import itertools
import time
from types import SimpleNamespace

import pytest

from ordeal.commands import run
from ordeal.errors import USAGE, OrdealError
from ordeal.kafka.client import Partition, Roles
from ordeal.situations import catalog, faults, rounds, settings
from ordeal.situations.clients.logs import ended_by_repeated_marker
from ordeal.situations.journal import Journal
from ordeal.situations.outcomes import Violation
from ordeal.situations.replication.checks import PartitionChecks
from ordeal.situations.replication.model import PartitionModel
from ordeal.situations.replication.walk import Walk
from ordeal.situations.replication.wire import WireModel
from ordeal.targets.kafka.kafka_releases import Release
from ordeal.trial import availability, options


def resolve(*words):
    return options.resolve(run.parser().parse_args(words))


@pytest.mark.parametrize(
    ("words", "is_tolerant"),
    [
        *(
            (words, False)
            for words in ("", "--time 30s", "--nodes 5", "--set num.io.threads=2", "--plan situations --nodes 1", "--target kafka")
        ),
        *((words, True) for words in ("--promise exactly-once", "--promise client", "--client java", "--workload txn", "--acks 1")),
        ("--plan situations --promise durable", False),
    ],
)
def test_these_trials_have_situations(words, is_tolerant):
    spec = resolve(*words.split())
    assert (spec.plan_name, spec.situations, spec.min_faults, spec.situations_turned_off_by) == ("situations", ["all"], 2, "")
    assert spec.settings.items() >= settings.REQUIRED.items()
    assert (spec.awaits_rounds, spec.tolerates_other_defects) == ("--time" not in words, is_tolerant)


@pytest.mark.parametrize(
    ("words", "named"),
    [
        ("--plan mixed", ""),
        ("--time 29s", "a --time below 30s"),
        ("--nodes 2", "a cluster of fewer than three brokers"),
        ("--until-checked", "--until-checked"),
        ("--max-unavailable 9s", "--max-unavailable"),
        ("--target compose", "--target compose"),
        ("--set unclean.leader.election.enable=true", "the setting unclean.leader.election.enable"),
        ("--set producer.id.expiration.ms=10", "the setting producer.id.expiration.ms"),
    ],
)
def test_these_trials_keep_the_plan_mixed_and_say_why(words, named):
    spec = resolve(*words.split())
    assert (spec.plan_name, spec.situations) == ("mixed", []) and "log.cleaner.backoff.ms" not in spec.settings
    assert spec.situations_turned_off_by == named


@pytest.mark.parametrize(
    ("key", "turned_off"),
    [
        *((key, "") for key in ("log.retention.hours", "log.segment.bytes", "num.replica.fetchers", "group.share.delivery.count.limit")),
        ("log.cleaner.min.compaction.lag.ms", "table transactions"),
        ("group.consumer.migration.policy", "consumer-group offset-expiry"),
        ("message.max.bytes", " ".join(name.removeprefix("probe-") for name in catalog.AREAS["probes"])),
    ],
)
def test_a_setting_turns_off_only_the_probes_that_it_concerns(key, turned_off):
    found = [name.removeprefix("probe-") for name in catalog.AREAS["probes"] if settings.changing_responses([key], name)]
    assert found == turned_off.split() and settings.changing_responses([key, *settings.REQUIRED]) == [key] * bool(found)


def test_only_the_seed_orders_the_rounds_and_each_runs_before_any_repeats():
    first, again, other = (list(itertools.islice(rounds.order(rounds.ALL, seed), 2 * len(rounds.ALL))) for seed in (7, 7, 8))
    assert first == again != other and set(first[: len(rounds.ALL)]) == set(rounds.ALL)


@pytest.mark.parametrize(
    ("plan", "words", "message"),
    [
        ("situations: [late-wirte]", "", "p.yaml:1:1: situations: 'late-wirte' is unknown; did you mean late-write?"),
        ("situations: all", "", "situations: a list of names is expected"),
        ("situations: []", "", "situations: a list of names is expected"),
        ("situations: [all]\nsteps: []", "", "cannot have `steps` or `random`"),
        ("situations: [all]\ncluster: {config: {offsets.retention.minutes: 1}}", "", "the setting offsets.retention.minutes"),
        ("situations: [probe-table]", "--target external --bootstrap localhost:1", "none of its situations is supported"),
        ("situations: [all]", "--until-checked", "not supported with --until-checked"),
        ("situations: [all]", "--accept KAFKA-14402,KAFKA-1435", "did you mean KAFKA-14359"),
        ("steps: []", "--accept known --app true", "--accept is not supported with --app"),
    ],
)
def test_bad_usage_is_rejected_with_its_cause(tmp_path, plan, words, message):
    (tmp_path / "p.yaml").write_text(plan)
    with pytest.raises(OrdealError) as raised:
        resolve("--plan", str(tmp_path / "p.yaml"), *words.split())
    assert raised.value.code == USAGE and message in raised.value.message


def test_a_plan_selects_situations_by_name_or_area():
    assert set(catalog.select(["offsets", "late-write"])) == {*catalog.AREAS["replication"], *catalog.AREAS["offsets"], "late-write"}
    assert catalog.select(["all"]) == catalog.DESCRIPTIONS and len(set(catalog.NAMES)) == len(catalog.NAMES)


def test_kafka_gets_shorter_timers_unless_one_is_given():
    known = {"broker.session.timeout.ms", "broker.heartbeat.interval.ms", "log.cleaner.backoff.ms"}
    assert settings.for_kafka(settings.REQUIRED | {"misspelled": "1"}, known).keys() == known | {"misspelled"}
    assert settings.for_kafka({"broker.heartbeat.interval.ms": "5000"}, known) == {"broker.heartbeat.interval.ms": "5000"}


@pytest.mark.parametrize(("version", "count"), [("3.3.2", 0), ("3.5.0", 1), ("4.1.0", 2), ("4.4.0", 3)])
def test_kafka_gets_the_internal_timers_of_its_release_whatever_else_is_given(version, count):
    given = {"broker.heartbeat.interval.ms": "5000"}
    added = settings.for_kafka(given, Release.of(version).internal_settings()).keys() - given.keys()
    assert len(added) == count and added <= settings.INTERNAL_OF_KAFKA.keys()


def test_the_plans_own_settings_turn_off_no_check():
    assert not settings.changing_responses(settings.REQUIRED | settings.OF_KAFKA | settings.INTERNAL_OF_KAFKA)


def test_the_heal_of_a_lingering_fault_is_requested_at_once_and_awaited_later():
    sent, awaited = [], []

    def send(command, **_):
        sent.append(command)
        return SimpleNamespace(wait=lambda _: awaited.append(command))

    injector = faults.Injector(SimpleNamespace(send=send), faults.ALL)
    with injector.active(faults.messages("Fetch", [1], [2], "delay"), lingering=True):
        pass
    assert (sent, awaited) == (["fault.begin", "fault.heal"], [])
    for _ in range(2):
        injector.await_heals()
    assert awaited == sent


def test_a_partition_is_checked_further_until_its_log_is_affected():
    checks = PartitionChecks(Partition("t", 0), False, (found := []).append, print)
    unfenced = ("response", 2, 1, {"t": 1, "epoch": 1, "offset": 0, "last_epoch": 2, "connection": 1, "high_watermark": 0})
    regression = [("end_offset", 1, 0, 5, 0), ("end_offset", 2, 1, 4, LATER)]
    lost, duplicate = ("acknowledged", 1, 0, "a", 1), ("delivered", 1, 0, [(0, 2, 0, [(0, "a"), (1, "a")])])
    for observation in (unfenced, unfenced, *regression, lost, duplicate):
        checks.observe(1, *observation)
    assert [(one.property, one.offsets["t/0"]) for one in found] == [
        ("unfenced-fetch", []),
        ("end-offset-regression", [4]),
        ("lost-write", [0]),
    ]


@pytest.mark.parametrize(("unconfirmed", "confirmed", "reached"), [(0, 0, 1), (1, 0, 0), (2, 2, 1), (3, 2, 0)])
def test_the_isr_is_checked_only_in_part_if_most_suspicions_stay_open(tmp_path, unconfirmed, confirmed, reached):
    journal, cluster = Journal(tmp_path, {}), SimpleNamespace(dates_metadata=True)
    suspicions = {False: unconfirmed, True: confirmed}
    Walk.record_coverage(SimpleNamespace(_journal=journal, _cluster=cluster, suspicions=suspicions, read_fetches=lambda: True))
    assert journal.reached["fetches-inspected"] == reached


@pytest.mark.parametrize(("node", "offset"), list(itertools.product((1, 2, 3), range(3))))
def test_replicas_may_differ_in_length_but_in_no_record(node, offset):
    checks = PartitionChecks(Partition("t", 0), False, (found := []).append, print)
    logs = {one: [(at, at + 1, 0, [(at, f"v{at}")]) for at in range(2 + one)] for one in (1, 2, 3)}
    checks.observe(1, "replicas", list(logs.items()))
    assert not found
    logs[node][offset][-1][0] = (offset, "other")
    checks.observe(2, "replicas", list(logs.items()))
    assert [(one.property, one.offsets) for one in found] == [("diverged-replicas", {"t/0": [offset]})] and f"n{node} has other" in found[
        0
    ].text


def test_only_the_wiped_broker_may_lose_committed_records():
    wire = WireModel(PartitionModel(Partition("t", 0), print), reassigned=False)
    wire.wiped.add(3)
    response(5, 5)(wire)
    with pytest.raises(Violation, match="n2 had the committed records"):
        fetch(0)(wire)
    wire.wiped.add(2)
    fetch(0)(wire)


@pytest.mark.parametrize(
    ("begin_s", "heal_s", "converged_s", "is_noted"), [(1, 24, 24, True), (1, 24, 25, False), (1, 0, 0, False), (41, 50, 50, True)]
)
def test_an_outage_that_outlasts_the_faults_is_noted(begin_s, heal_s, converged_s, is_noted):
    outage = {"of": "deliveries", "partition": "t/0", "from_ns": 10**9, "to_ns": 40 * 10**9, "faults": ["f1"]}
    fault = {"begin_ns": begin_s * 10**9, "heal_ns": heal_s * 10**9, "converged_ns": converged_s * 10**9}
    notes = availability.stalls({"outages": [outage]}, [fault])
    assert ["t/0 delivered no record" in note for note in notes] == [True] * is_noted


@pytest.mark.parametrize(
    ("log", "keys"),
    [("x A4 y z A4 C5", "yz"), ("x A4 y A4", ""), ("x A4 y A4 A5", ""), ("x A4 y A3 C4", ""), ("x A4 y C4 A4", ""), ("y A4 C4", "")],
)
def test_only_a_copy_of_the_previous_marker_is_the_known_defect(log, keys):
    """A and C are abort and commit markers, with their coordinator epochs."""
    header = {"ProducerId": 1, "ProducerEpoch": 0}
    batches = [header | {"Attributes": 48 if one[1:] else 16, "Records": [{"Key": one[0], "Value": one[1:]}]} for one in log.split()]
    assert ended_by_repeated_marker(batches) == set(keys)


def observe(*observations):
    """Returns the violated property, or else the situations that were recognized."""
    reached = set()
    model = PartitionModel(Partition("t", 0), reached.add)
    try:
        for method, *arguments in observations:
            getattr(model, f"on_{method}")(*arguments)
    except Violation as violation:
        return violation.property
    return reached


LATER = time.monotonic_ns() + 10**15


@pytest.mark.parametrize(
    ("observations", "outcome"),
    [
        ([("acknowledged", 1, 0, "a"), ("read", 2, 0, "a", 0), ("read", 3, 0, "a", 0), ("acknowledged", 2, 0, "a")], set()),
        ([("acknowledged", 1, 0, "a"), ("read", 2, 0, "b", 1)], "lost-write"),
        ([("acknowledged", 1, 0, "a"), ("acknowledged", 2, 0, "b")], "lost-write"),
        ([("read", 1, 0, "a", 0), ("acknowledged", 2, 0, "b")], "inconsistent-offsets"),
        ([("read", 1, 0, "a", 0), ("read", 2, 0, "a", 1)], "inconsistent-offsets"),
        ([("read", 1, 0, "a", 0), ("read", 1, 1, "a", 0)], "duplicate"),
        ([("appended", 1, 0, 0, "a"), ("read", 2, 0, "a", 0)], set()),
        ([("appended", 1, 0, 0, "a"), ("read", 2, 0, "b", 1)], {"unreplicated-tail"}),
        ([("appended", 2, 1, 0, "b"), ("read", 1, 0, "a", 0)], {"unreplicated-tail", "elected-before-truncation"}),
        ([("end_offset", 1, 0, 5, 0), ("end_offset", 2, 1, 4, LATER)], "end-offset-regression"),
        ([("end_offset", 1, 0, 5, 0), ("end_offset", 2, 1, 4, 0)], set()),  # the requests were concurrent
        ([("end_offset", 2, 1, 5, 0), ("end_offset", 1, 0, 4, LATER)], set()),  # from a deposed leader
        ([("end_offset", 1, 0, 5, 0), ("log_end", 3, 1, 4, 0, LATER)], "incomplete-isr"),
        ([("end_offset", 1, 0, 5, 0), ("log_end", 3, 1, 5, 0, LATER)], {"isr-inspected"}),
        ([("end_offset", 1, 0, 5, 0), ("log_end", 3, 1, 4, 0, 0)], set()),  # it may have fetched the record since
        ([("end_offset", 1, 1, 5, 0), ("log_end", 3, 1, 4, 0, LATER)], set()),  # it may have left the ISR
        ([("read", 1, 4, "a", 1), ("end_offset", 1, 1, 5, 0), ("log_end", 3, 2, 9, 0, LATER)], "incomplete-isr"),
        ([("read", 1, 4, "a", 1), ("end_offset", 1, 1, 5, 0), ("log_end", 3, 2, 9, 1, LATER)], {"isr-inspected"}),
        ([("roles", Roles(1, 0, [1, 2], [1])), ("roles", Roles(2, 1, [1, 2], [2]))], {"elected-outside-isr"}),
    ],
)
def test_the_model_of_a_partition(observations, outcome):
    assert observe(*observations) == outcome


def fetch(offset, epoch=1, last_epoch=1, connection=1, t=1):
    return lambda wire: wire.on_fetch(2, {"t": t, "epoch": epoch, "offset": offset, "last_epoch": last_epoch, "connection": connection})


def response(offset, high_watermark, last_epoch=-1, follower=2, leader=1, t=2):
    row = {"t": t, "epoch": 1, "offset": offset, "last_epoch": last_epoch, "connection": 1, "high_watermark": high_watermark}
    return lambda wire: wire.on_response(follower, leader, row)


def acknowledgement(offset):
    return lambda wire: wire.on_acknowledged(1, offset, 2)


@pytest.mark.parametrize(
    ("messages", "outcome"),
    [
        ([fetch(5), acknowledgement(4)], ""),
        ([fetch(4), acknowledgement(4)], "early-acknowledgement"),
        ([response(5, 5, follower=1, leader=2), acknowledgement(4)], ""),  # a retry at the next leader
        ([response(0, 0, last_epoch=1)], ""),
        ([response(0, 0, last_epoch=2)], "unfenced-fetch"),
        ([fetch(7), response(7, 5), fetch(5, epoch=2, connection=2)], ""),
        ([fetch(7), response(7, 5), fetch(4, epoch=2, connection=2)], "committed-truncation"),
        ([fetch(7), response(7, 5), fetch(4)], "committed-truncation"),
        ([fetch(7), response(7, 5), fetch(4, connection=2)], ""),  # a delayed request
        ([fetch(4), response(5, 5, follower=3)], "incomplete-isr"),
        ([fetch(4), response(5, 5, follower=3, t=10)], ""),  # it may have left the ISR before that
        ([fetch(9, last_epoch=0), response(5, 5, follower=3)], "incomplete-isr"),
        ([fetch(5), response(5, 5, follower=3), fetch(0, epoch=2, t=9)], "incomplete-isr"),
        ([fetch(5), response(5, 5, follower=3), fetch(0, epoch=2, t=10)], ""),  # it may have been reassigned since
    ],
)
def test_the_fetches_of_a_follower_that_is_in_the_isr_at_time_10(messages, outcome):
    model = PartitionModel(Partition("t", 0), print)
    model.on_read(1, 4, "a", 1)
    wire = WireModel(model, reassigned=False)
    try:
        for message in messages:
            message(wire)
        found = "incomplete-isr" if wire.incomplete([2], 10) else ""
    except Violation as violation:
        found = violation.property
    assert found == outcome
