"""The statistics, exit codes and reports of comparisons, on generated outcomes."""

import functools
import io
import itertools
import json
import math
import os
import random
from types import SimpleNamespace
from xml.etree import ElementTree

import pytest

from ordeal.campaign import availability
from ordeal.compare import bisection, document, progress, run_options, sequential, sides, simulated
from ordeal.compare.comparison import ANY_SHARE, Comparison, Outcome, why_excluded
from ordeal.compare.stored_case import StoredCase, violated_together
from ordeal.errors import HARNESS, PASS, USAGE, VIOLATION, OrdealError
from ordeal.reports import compare as reports
from ordeal.simulation.jobs import Source
from ordeal.targets.kafka import kafka_files, kafka_releases
from ordeal.terminal import Terminal

PROPERTIES = frozenset({"lost-write", "duplicate"})


def always(*violated, checked=PROPERTIES, **fields):
    return lambda seed: Outcome(seed, frozenset(violated), checked, **fields)


def failing(rate, generator):
    return functools.cache(lambda seed: (always("lost-write") if generator.random() < rate else always())(seed))


def compare(a, b, trials=100):
    comparison = Comparison(0.2)
    for seed in range(trials):
        comparison.pairs.append((a(seed), b(seed)))
        if comparison.finished:
            break
    return comparison


def results(rate_a, rate_b, repetitions):
    generator = random.Random(1798461000000)
    return [compare(failing(rate_a, generator), failing(rate_b, generator)).result for _ in range(repetitions)]


@pytest.mark.long
@pytest.mark.parametrize("rate", [0.05, 0.2, 0.5])
def test_a_build_differs_from_itself_in_at_most_one_percent_of_comparisons(rate):
    assert results(rate, rate, 500).count("same") >= 495


def test_a_bug_that_fails_one_trial_in_five_is_found():
    found = results(0, 0.2, 100)
    assert found.count("worse") >= 95 and "better" not in found


@pytest.mark.parametrize("rates", [[0.5] * 6, [0.1] * 6, [0.9, 0.1, 0.5] * 2])
def test_the_p_value_is_valid_at_any_stopping_time(rates):
    def false_alarm(pairs):
        if sequential.p_value(pairs) <= 0.2:
            return 1
        if len(pairs) == len(rates):
            return 0
        chance = {True: rates[len(pairs)], False: 1 - rates[len(pairs)]}
        return sum(chance[a] * chance[b] * false_alarm([*pairs, (a, b)]) for a in chance for b in chance)

    assert 0 < false_alarm([]) <= 0.2


def test_passing_sides_state_the_rate_that_is_ruled_out():
    comparison = compare(always(), always())
    assert (comparison.result, comparison.exit_code, len(comparison.pairs)) == ("same", 0, 24)
    assert "less than 20%" in document.sentence(comparison)
    assert math.isclose(sequential.upper_bound(0, 24), 1 - 0.005 ** (1 / 24), abs_tol=1e-3)


@pytest.mark.parametrize(
    ("a", "b", "result", "code"),
    [
        (always("lost-write"), always(), "better", 0),
        (always(), always("lost-write"), "worse", 1),
        (always("lost-write"), always("lost-write"), "same", 1),
        (always("duplicate"), always("duplicate", "lost-write"), "worse", 1),
        (always("duplicate"), always("lost-write"), "worse", 1),
        (always("lost-write"), always(excluded="the script timed out"), "unknown", 125),
        (always("lost-write"), always(checked=frozenset({"duplicate"})), "unknown", 125),
        (always(excluded="the script timed out"), always("lost-write"), "unknown", 1),
        (always(), lambda seed: (always() if seed else always(excluded="n1 crashed", undecided=True))(seed), "same", 125),
    ],
)
def test_results_and_exit_codes(tmp_path, a, b, result, code):
    side = SimpleNamespace(title="<b>|", command="ordeal run")
    found = document.describe(compare(a, b), side, side) | {"command": "ordeal compare"}
    assert (found["result"], found["exit"]) == (result, code)
    reports.write_all(tmp_path, found)
    suite = ElementTree.parse(tmp_path / "junit.xml").find("testsuite")
    assert (int(suite.get("failures")), int(suite.get("errors"))) == (code == 1, code == 125)
    for page in ("compare.html", "summary.md"):
        text = (tmp_path / page).read_text()
        assert reports.WORDS[result] in text and side.title not in text


def test_allowed_anomalies_are_mentioned():
    (note,) = document.notes(compare(always(), always(allowed=frozenset({"lost-write"}))))
    assert "B allows it: lost-write" in note


@pytest.mark.parametrize("first", range(1, 6))
@pytest.mark.parametrize(("old", "new"), [(0, 0.6), (0.6, 0)])
def test_bisection_finds_a_regression_or_a_fix(first, old, new):
    generator = random.Random(first)
    builds = {name: failing(new if number >= first else old, generator) for number, name in enumerate("abcdef")}
    ends = bisection.Ends(builds["a"], builds["f"], compare(builds["a"], builds["f"]))
    assert bisection.narrow(list(builds), lambda name: ends.is_new(builds[name], range(100))) == tuple("abcdef"[first - 1 : first + 1])


def test_bisection_skips_a_release_that_cannot_be_tested():
    assert bisection.narrow(list("abcde"), {"b": False, "c": None, "d": True}.get) == ("b", "d")


def test_a_range_omits_the_patch_releases_of_older_lines():
    assert kafka_releases.between("4.0.1", "4.2.2") == ["4.0.1", "4.1.0", "4.2.0", "4.2.1", "4.2.2"]


def test_a_build_from_a_kafka_checkout_is_recognized(tmp_path, monkeypatch):
    monkeypatch.setenv("ORDEAL_CACHE", str(tmp_path / "cache"))
    (tmp_path / "libs").mkdir()
    (tmp_path / "libs" / "kafka_2.13-4.5.0-SNAPSHOT.jar").touch()
    assert kafka_files.from_home(str(tmp_path)).version == "4.5.0-SNAPSHOT"


def test_a_gap_is_charged_to_the_fault_before_it():
    tenth = 10**8
    faults = [
        {"kind": "proc.kill", "status": "acted", "begin_ns": tenth, "heal_ns": 4 * tenth, "converged_ns": 6 * tenth},
        {"kind": "proc.pause", "status": "missed", "begin_ns": None},
        {"kind": "net.delay", "status": "acted", "begin_ns": 7 * tenth, "heal_ns": 8 * tenth},
    ]
    aggregates = {"t0_ns": 0, "bucket_ns": tenth, "faults": faults, "series": {"send_ok": [1, 1, 0, 0, 0, 0, 1, 0, 1, 1, 0, 0, 0]}}
    expected = [availability.Impact("proc.kill", 0.4, 0.2), availability.Impact("net.delay", 0, None)]
    assert availability.impacts(aggregates, 10 * tenth) == expected


@pytest.mark.parametrize(
    ("side", "options"),
    [
        ("4.3.1 a.b=1,2 --acks 1", "--target|kafka|--kafka-version|4.3.1|--set|a.b=1,2|--acks|1"),
        ("java@4.1.0", "--client|java|--client-version|4.1.0"),
        ("app:python 'a b.py' --seed 1", "--app|python 'a b.py' --seed 1"),
        ("my kafka", "--target|kafka|--kafka-home|{}/my kafka"),
        ("ordeal", "--target|ordeal"),
        ("./ordeal", "--target|ordeal|--broker-binary|{}/ordeal"),
        ("librdkafka.so.1", "--client|librdkafka|--librdkafka|{}/librdkafka.so.1"),
        ("default", ""),
    ],
)
def test_a_side_becomes_options(tmp_path, monkeypatch, side, options):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "my kafka").mkdir()
    for name in ("ordeal", "librdkafka.so.1"):
        (tmp_path / name).touch()
    assert "|".join(sides.options_of(side)) == options.format(tmp_path)


@pytest.mark.parametrize(("side", "cause"), [("", "empty"), ("'a", "quotation"), ("4.3", "not a file"), ("kafka --seed=1", "whole")])
def test_an_invalid_side_is_rejected(side, cause):
    with pytest.raises(OrdealError, match=cause):
        sides.options_of(side)


@pytest.mark.parametrize(
    ("allowed_a", "allowed_b", "trials", "headline"),
    [
        ((), (), 23, "TOO FEW TRIALS"),
        ((), ("duplicate",), 24, "NO CLEAR DIFFERENCE"),
        ((), ("lost-write",), 24, "B LOSES DATA"),
        (("lost-write",), ("lost-write",), 24, "NO CLEAR DIFFERENCE"),
    ],
)
def test_the_headline_names_allowed_losses_and_too_few_trials(allowed_a, allowed_b, trials, headline):
    side = SimpleNamespace(title="", command="")
    found = document.describe(compare(always(allowed=frozenset(allowed_a)), always(allowed=frozenset(allowed_b)), trials), side, side)
    assert (reports.headline(found), found["result"], found["exit"]) == (headline, "same", 0)


@pytest.mark.parametrize(
    ("checked", "reached", "why"), [((), ["late-write"], ""), (["duplicate"], ["other"], "B did not reach the situation late-write")]
)
def test_a_violation_in_a_situation_is_compared_with_that_situation(checked, reached, why):
    faulty = Outcome(1, frozenset(["duplicate"]), failed_situations=frozenset(["late-write"]))
    assert why_excluded((faulty, Outcome(1, checked=frozenset(checked), reached_situations=frozenset(reached)))) == why


def sometimes(*violated):
    return lambda seed: (always(*violated) if seed % 10 == 0 else always())(seed)


@pytest.mark.parametrize(
    ("a", "b", "trials", "conclusion"),
    [
        (always("lost-write"), always(), 100, "B fixes lost-write."),
        (always("lost-write", "LeaderCompleteness"), always(), 100, "B fixes lost-write."),
        (always("lost-write"), sometimes("lost-write"), 100, "B makes lost-write rarer, but still fails."),
        (always(), always("lost-write"), 100, "B introduces lost-write."),
        (sometimes("lost-write"), always("lost-write"), 100, "B makes lost-write more frequent."),
        (always("lost-write"), always("lost-write"), 100, "B still fails."),
        (always("lost-write"), always(), 2, "Only A failed, but too rarely to show that B fixes the bug."),
        (always(), always("lost-write"), 2, "B failed, but too rarely to show that it is worse than A."),
        (always(), always(), 100, "Neither side failed, so these trials cannot show a fix."),
        (always(excluded="missed"), always(), 100, "Most trials could not be compared, so nothing follows from them."),
    ],
)
def test_the_conclusion_is_in_plain_words(a, b, trials, conclusion):
    assert document.conclusion(compare(a, b, trials)) == conclusion


@pytest.mark.parametrize("a", [always(), always("lost-write"), always(excluded="missed")])
def test_the_estimate_is_exact_if_the_outcomes_repeat(a):
    assert 1 + progress.pairs_left(compare(a, always(), 1), 100) == len(compare(a, always()).pairs) > 4
    assert progress.pairs_left(compare(a, always(), 1), 3) == 2


@pytest.mark.parametrize(
    ("own", "left"),
    [
        ("", "--target kafka --kafka-version 4.4.0 --set a=1 --set=b=2 --acks=1 --cluster-defaults --plan p.yaml"),
        ("--kafka-home dir", "--set a=1 --set=b=2 --acks=1 --cluster-defaults --plan p.yaml"),
        ("--set b=3 --acks all", "--target kafka --kafka-version 4.4.0 --set a=1 --cluster-defaults --plan p.yaml"),
        ("--set=a=3 --cluster-defaults", "--target kafka --kafka-version 4.4.0 --set=b=2 --acks=1 --plan p.yaml"),
    ],
)
def test_what_a_side_names_is_removed_from_the_case(own, left):
    options = "--target kafka --kafka-version 4.4.0 --set a=1 --set=b=2 --acks=1 --cluster-defaults --plan p.yaml"
    beside = StoredCase("", [], options.split()).options_beside([run_options.parse(own.split())])
    assert run_options.parse(beside) == run_options.parse(left.split())


def test_an_option_of_the_case_is_removed_in_any_spelling():
    stored = StoredCase("", [], ["--brokers", "5", "--no-idempotence", "--rate", "9"])
    assert stored.options_beside([run_options.parse(["--nodes=3"]), run_options.parse(["--idempotence"])]) == ["--rate=9"]


@pytest.mark.parametrize(
    "words",
    [
        ["--promise", "durable", "--guarantee", "ordered"],
        ["--until-checked", "--acks", "-1", "--no-idempotence"],
        ["--until-checked", "a,b", "--accept", "c,d", "--set", "e=f,g", "--set", "h=i"],
        ["--app", "python3 a.py --flag", "--app-steps", "a,b", "--app-set", "keys=10"],
    ],
)
def test_parsed_options_are_written_as_options_with_the_same_meaning(words):
    given = run_options.parse(words)
    assert run_options.parse(map(str, run_options.given_in(given))) == given


@pytest.mark.parametrize(
    ("options", "simulated_as"),
    [
        ("", "--small"),
        ("--scenario=s --target ordeal --mutate m", "--mutate m --scenario s"),
        ("--target kafka", None),
        ("--mutate m --testbed=loopback", None),
        ("--mutate m --set a=1", None),
        ("--keep --mutate m", None),
        ("--mutate m --keep", None),
    ],
)
def test_only_options_that_a_simulation_honors_are_simulated(options, simulated_as):
    source = simulated.source_of(run_options.parse(options.split()))
    assert (source and " ".join(source.options)) == simulated_as


def test_a_build_is_simulated_only_by_a_simulator_that_is_no_older(tmp_path):
    broker, simulator = tmp_path / "ordeal-broker", tmp_path / "ordeal-sim"
    broker.touch()
    given = run_options.parse(["--broker-binary", str(broker)])
    assert not simulated.source_of(given)
    simulator.touch()
    assert simulated.source_of(given).command == [str(simulator)]
    os.utime(simulator, (0, 0))
    assert not simulated.source_of(given)


def test_only_the_warnings_of_trials_are_shown_and_each_once():
    shown = progress.LiveOnly(Terminal(stream := io.StringIO()))
    shown.phase("start", "3/3 brokers up")
    shown.line("first: the application logged a warning: retrying")
    for _ in range(2):
        shown.warning("the variable BROKERS has the address kafka:9092")
    assert stream.getvalue() == "warning: the variable BROKERS has the address kafka:9092\n"


def simulations(row_of):
    """`row_of` returns the exit code and the violated properties for a side's label and a seed."""

    def run(jobs, timed):
        for job in jobs:
            code, violated = row_of(job.key.split("-")[1], job.seed)
            yield {"job": job.key, "seed": job.seed, "exit": code, "violated": violated, "sentence": "", "folder": ""}

    both = (simulated.Simulations(label, label, Source([])) for label in "ab")
    return simulated.compare(*both, range(100), SimpleNamespace(run=run, deadline=math.inf), 0.2)


@pytest.mark.parametrize(("code", "pairs"), [(PASS, simulated.PAIRS_MAX), (HARNESS, 4), (USAGE, 3)])
def test_slow_simulations_continue_unless_the_simulator_fails(monkeypatch, code, pairs):
    monkeypatch.setattr(simulated, "time", SimpleNamespace(monotonic=itertools.count(step=3600).__next__))
    assert len(simulations(lambda label, seed: (code if (label, seed) == ("b", 3) else PASS, [])).pairs) == pairs


def test_the_p_value_of_a_simulated_property_counts_every_pair_and_every_property():
    comparison = simulations(lambda label, seed: (VIOLATION, ["LogMatching", *["lost-write"] * (label == "a" and seed > 1)]))
    checked, found = comparison.pairs[0][0].checked, comparison.difference()
    uncorrected = sequential.p_value((a.shows("lost-write"), False) for a, _ in comparison.pairs)
    assert {"torn-transaction", "StrongIsr"} <= checked
    assert found.p == pytest.approx(uncorrected * len(checked) / (1 - ANY_SHARE))


@pytest.mark.parametrize(
    ("trial", "code", "conclusion"),
    [
        (always(), 0, "B fixes lost-write."),
        (always("duplicate"), 1, "B violated duplicate in a trial on real processes. In the simulations: B fixes lost-write."),
        (always(excluded="n1 crashed", undecided=True), 125, "B had a trial on real processes that does not count: n1 crashed. In"),
        (always(excluded="too few faults took effect"), 125, "B had a trial on real processes that does not count: too few"),
    ],
)
def test_the_trial_of_b_gives_the_exit_code_after_simulations(trial, code, conclusion):
    comparison = simulations(lambda label, _: (VIOLATION, ["lost-write"]) if label == "a" else (PASS, []))
    found = document.with_trial(document.describe(comparison, *[simulated.Simulations("", "", Source([]))] * 2), trial(1))
    assert found["exit"] == code and found["conclusion"].startswith(conclusion)


@pytest.mark.parametrize(
    ("symptom", "counted"),
    [
        (("end-offset-regression", "", ""), ["end-offset-regression", "lost-write"]),
        (("duplicate", "", "producer-snapshot"), ["duplicate", "end-offset-regression", "lost-write"]),
        (("wrong-lookup", "lookup-by-time", ""), ["wrong-lookup"]),
        (("broker-crash", "", ""), []),
    ],
)
def test_a_case_counts_every_property_that_its_bug_may_have_violated(tmp_path, symptom, counted):
    violations = [
        {"property": "end-offset-regression", "status": "violated"},
        {"property": "lost-write", "status": "violated"},
        {"property": "poll-skip", "status": "allowed"},
        {"property": "duplicate", "status": "violated", "defect": "producer-snapshot"},
        {"property": "wrong-lookup", "status": "violated", "situation": "lookup-by-time", "defect": None},
    ]
    properties = [{"name": one["property"]} for one in violations]
    (tmp_path / "verdict.json").write_text(json.dumps({"properties": properties, "violations": violations}))
    assert violated_together(tmp_path, dict(zip(("property", "situation", "defect"), symptom, strict=True))) == counted
