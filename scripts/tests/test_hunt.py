"""Generated schedules, their reduction, and the drafts of findings."""

import itertools
import json
import random
from types import SimpleNamespace

import pytest
from test_cli import ordeal

from ordeal.errors import OrdealError
from ordeal.hunt import evidence, reductions, schedules
from ordeal.hunt.case import Case, of_trial
from ordeal.hunt.search import Hunt
from ordeal.hunt.shrinking import Result, Shrinker
from ordeal.reports import hunt as pages
from ordeal.situations import catalog, composed, faults
from ordeal.situations.journal import Journal, read_events
from ordeal.situations.minimization import minimize
from ordeal.trial import options


@pytest.mark.parametrize(("brokers", "absent_max"), [(3, 1), (3, 2), (5, 1)])
def test_generated_rounds_are_valid_use_every_step_and_leave_a_quorum(brokers, absent_max):
    used, most = {composed.MOVE_LOGS, composed.RAISE_FEATURE, composed.WIPE}, 0
    for seed in range(300):
        absent = 0
        for step in composed.parse(schedules.compose(random.Random(seed), brokers, schedules.FAULT_WEIGHTS, absent_max), brokers):
            absent += (step.verb in schedules.WITHOUT_METADATA) * (-1 if step.ends else 1)
            used, most = used | {step.verb}, max(most, absent)
    assert (used, most) == (set(composed.VERBS), absent_max)


@pytest.mark.parametrize(
    ("plan", "message"),
    [
        ("rounds: [crash]", "they need `situations`"),
        ("situations: [all]\nrounds: crash", "a list of names is expected"),
        ("situations: [all]\nrounds: [idle, crsh]", "rounds[1]: 'crsh' is not a step"),
        ("situations: [all]\nrounds: ['elect n4']", "elect takes one broker of n1 to n3"),
        ("situations: [all]\nrounds: ['hold-records n1 n1']", "takes two brokers"),
        ("situations: [all]\nrounds: ['elect n1, end elect n1']", "is not in effect"),
        ("situations: [all]\nrounds: ['kill n1, kill n1']", "is already in effect"),
        ("situations: [all]\nrounds: ['idle,']", "'' is not a step"),
        ("situations: [all]\nrounds: [slow-links]\ncluster: {nodes: 2}", "needs three brokers"),
        ("situations: [replication]\nloss: any\nrounds: [wipe n1]", "wipe needs Apache Kafka"),
        ("situations: [replication]\nloss: any\nrounds: ['wipe n1, end wipe n1, wipe n2']", "no other wipe or kill"),
    ],
)
def test_a_bad_round_is_rejected_with_its_place(tmp_path, plan, message):
    (tmp_path / "p.yaml").write_text(plan)
    done = ordeal("run", "--plan", str(tmp_path / "p.yaml"), runs=tmp_path)
    assert done.returncode == 64 and "p.yaml:" in done.stderr and message in done.stderr, done.stderr


@pytest.mark.parametrize("plan", ["situations: [replication]", "situations: [all]\nloss: any"])
def test_no_disk_is_wiped_without_permission_or_beside_episodes(tmp_path, plan):
    (tmp_path / "p.yaml").write_text(f"{plan}\nrounds: [wipe n1]")
    with pytest.raises(OrdealError, match="wipe needs `loss: any`"):
        options.of_command(f"ordeal run --target kafka --plan {tmp_path / 'p.yaml'}")


@pytest.mark.parametrize("brokers", [3, 5])
def test_a_generated_disk_loss_wipes_one_broker(brokers):
    for seed in range(100):
        steps = composed.parse(schedules.compose_disk_loss(random.Random(seed), brokers), brokers)
        assert [step.ends for step in steps if step.verb == composed.WIPE] == [False, True]


@pytest.mark.parametrize(("controller", "held", "elected"), [(1, 3, 2), (3, 1, 3), (91, 3, 2)])
def test_a_round_does_not_hold_the_metadata_of_the_controller(controller, held, elected):
    steps = composed.sparing_controller(composed.parse("hold-metadata n3, elect n2", 3), controller, 3)
    assert steps == composed.parse(f"hold-metadata n{held}, elect n{elected}", 3)


def test_a_round_does_not_run_without_its_faults():
    catalog.check_round("fence n1", 3, faults.BASIC)
    for text in ("hold-metadata n1", "late-fetches"):
        with pytest.raises(ValueError, match="message proxy"):
            catalog.check_round(text, 3, faults.BASIC)


@pytest.mark.parametrize("seed", range(20))
def test_reduction_leaves_exactly_what_the_failure_needs(seed):
    chance = random.Random(seed)
    rounds = [schedules.compose(chance, 3, schedules.FAULT_WEIGHTS, 2) for _ in range(8)]
    needed = set(chance.sample(sorted(step for step in set(composed.parse(chance.choice(rounds), 3)) if step.nodes and not step.ends), 2))

    def fails(case):
        parsed = [set(composed.parse(text, 3)) for text in case.get("rounds") if text != "crash"]  # every candidate must be valid
        return "b" in case.get("cluster.config") and "offsets" in case.get("situations") and any(needed <= steps for steps in parsed)

    whole = Case([], {"situations": ["all"], "rounds": ["crash", *rounds], "cluster": {"config": dict.fromkeys("abc", "1")}})
    small = reductions.reduce(whole, fails)
    assert fails(small) and (reductions.size_of(small), small.get("cluster.config"), small.get("situations")) == (
        2,
        {"b": "1"},
        ["offsets"],
    )


@pytest.mark.parametrize(
    ("with_needed", "otherwise", "smallest"),
    [
        ([9], [0], "fence n1, elect n2"),
        ([0, 2], [0], "fence n1, elect n2"),
        ([9], [3], "fence n1, elect n2"),
        ([9], [4], "idle"),
        ([0], [0], None),
    ],
    ids=["reliable", "every other run", "much weaker without a step", "no step is needed", "it does not recur"],
)
def test_a_round_is_minimized_by_its_number_of_violations(with_needed, otherwise, smallest):
    counts, failing = {True: itertools.cycle(with_needed), False: itertools.cycle(otherwise)}, [None]

    def violations_of(text):
        return next(counts[{"fence n1", "elect n2"} <= set(map(str, composed.parse(text, 3)))])

    minimize("kill n3, fence n1, end kill n3, elect n2, end fence n1, elect-back", violations_of, failing.append)
    assert failing[-1] == smallest


def test_the_simulated_rounds_are_valid():
    rounds = json.loads(schedules.CORPUS.read_text()).values()
    assert rounds and all(composed.parse(text, 3) for text in rounds)


@pytest.mark.parametrize(
    ("minimal", "failing", "is_new"),
    [
        (["hold-metadata n1, elect n2"], "hold-records n1 n2, elect n2", True),
        (["hold-metadata n1, elect n2"], "fence n2, hold-metadata n3", False),
        (["hold-records n1 n2, elect n2"], "delay-records n3 n1, shuffle", False),
        (["kill n1"], "fence n1", True),
        (["fence n1, fence n2, wipe n3"], "fence n1, end fence n1, wipe n1", True),
        (["kill n1", "elect n1"], "fence n1", False),
        (["kill n1", None], "fence n1", False),  # the second cause is yet to be minimized
        (["kill n1"], "pause", False),
    ],
)
def test_a_round_that_lacks_a_needed_kind_of_step_suggests_a_further_cause(tmp_path, minimal, failing, is_new):
    hunt = Hunt(None, None, 1, ())
    hunt.results = {text: Result("a", tmp_path, text and Case([], {"rounds": [text]})) for text in minimal}
    assert hunt._new_in({"findings": {"a": {"rounds": [failing]}}}) == ({"a.2": ("a", failing)} if is_new else {})


@pytest.mark.parametrize("begun", [[], ["kill n1"]])
def test_a_case_has_only_the_rounds_that_its_trial_began(tmp_path, begun):
    journal = Journal(tmp_path, {})
    for text in begun:
        journal.record_round(text, "topic")
    (tmp_path / "plan.yaml").write_text("situations: [all]\nrounds: [kill n1, kill n2]")
    trial = {"spec": {"situations": ["all"], "time_s": 4}, "command": "ordeal run", "target": "ordeal"}
    (tmp_path / "trial.json").write_text(json.dumps(trial))
    symptom = {"situation": "rejected-batch", "since": 0, "t": 0}
    smallest, *_, whole = reductions.guesses(of_trial(tmp_path, True), symptom, read_events(tmp_path))
    assert (smallest.get("rounds"), whole.get("rounds")) == (["idle"], begun or ["idle"])
    assert smallest.spec(tmp_path, 1).min_faults == 0


@pytest.mark.parametrize(
    ("typed", "stored", "requested", "expected"),
    [
        ("", "loopback", None, "--testbed loopback"),
        ("--testbed=loopback", "loopback", "namespaces", "--testbed namespaces"),
        ("--testbed namespaces", "namespaces", None, ""),
        ("", "namespaces", "loopback", "--testbed loopback"),
    ],
)
def test_a_case_stays_on_loopback_unless_another_testbed_is_requested(tmp_path, typed, stored, requested, expected):
    (tmp_path / "plan.yaml").write_text("situations: [all]")
    Journal(tmp_path, {}).record_round("kill n1", "topic")
    trial = {"spec": {"situations": ["all"], "time_s": 4, "testbed": stored}, "command": f"ordeal run {typed}", "target": "ordeal"}
    (tmp_path / "trial.json").write_text(json.dumps(trial))
    assert of_trial(tmp_path, True, requested).arguments == expected.split()


def test_the_remaining_step_of_a_plan_moves_to_the_start_of_a_short_trial():
    steps = [{"id": f"r{n}", "when": {"time": f"{n * 5000}ms"}, "hold": "3s"} for n in range(1, 12)]
    small = reductions.reduce(Case([], {"steps": steps, "time": "60s"}), lambda case: "r8" in [one["id"] for one in case.get("steps")])
    assert small.document == {"steps": [{"id": "r8", "when": {"time": "2000ms"}, "hold": "3s"}], "time": "10s"}


@pytest.mark.parametrize(("needed_s", "time", "failed"), [(20, "20s", 5), (21, "80s", 5), (81, "80s", 0)])
def test_a_case_that_misses_its_finding_gets_more_time(tmp_path, needed_s, time, failed):
    class Scripted(Shrinker):
        def _confirm(self):
            return Case([], {"rounds": ["idle"], "time": "10s"})

        def _trial(self, candidate, attempt):
            return {"findings": ["a"] * (reductions.time_of(candidate) >= needed_s), "folder": "trial"}

    (shrinker := Scripted(SimpleNamespace(directory=tmp_path), Result("a", tmp_path), 1, 1, ())).run()
    assert (shrinker.result.case.get("time"), shrinker.result.failed, shrinker.result.trials) == (time, failed, 5)


def test_the_control_keeps_the_workload_and_never_names_the_tested_cluster():
    for target in (
        "--kafka-version=4.4.0 --metadata-nodes 1",
        "--bootstrap db:9092 --like orders",
        "--target ssh --inventory i",
        "--mutate a.b",
    ):
        assert Case([*target.split(), "--acks", "1"], {}).as_control().arguments == ["--acks", "1"]
    assert Case(["--acks", "1"], {}).as_control() is None


def test_a_draft_shows_the_text_of_brokers_literally(tmp_path):
    odd = "<script>```;"
    texts = dict.fromkeys(("name", "broker", "expected", "actual", "known", "summary", "control", "next", "command", "plan", "report"), odd)
    messages = evidence.messages(tmp_path, {"steps": [f"write {odd}: n2 returned NOT_LEADER_OR_FOLLOWER", "n1 restarted"]})
    finding = texts | {"also": [], "procedure": [odd], "log": ["```"], "versions": {}, "settings": {"a": odd}, "messages": messages}
    assert odd not in pages.write_finding(tmp_path, finding).read_text()
    draft = (tmp_path / "draft.md").read_text()
    assert "client->>n2: write #60;script#62;```#59;\n  n2->>client: NOT_LEADER_OR_FOLLOWER" in draft and "````\n```\n````" in draft


@pytest.mark.parametrize(("more", "message"), [("--set log.dirs=/srv", "log.dirs"), ("--ye", "unrecognized"), ("--rf 9", "--rf 9")])
def test_a_stored_command_is_checked_before_any_trial(tmp_path, more, message):
    run = tmp_path / "stored"
    ordeal("run", "--plan", "kills", "--time", "1s", "--out", str(run), runs=tmp_path)
    assert "nothing to shrink" in ordeal("shrink", str(run), runs=tmp_path).stderr
    trial = json.loads((run / "trial.json").read_text())
    (run / "trial.json").write_text(json.dumps(trial | {"command": f"{trial['command']} {more}", "crashes": ["n1 exited"]}))
    (run / "verdict.json").write_text(json.dumps({"sentence": "version 0.3.0 stored no findings"}))
    done = ordeal("shrink", str(run), runs=tmp_path)
    assert done.returncode == 64 and message in done.stderr and not list(run.glob("shrink-*")), done.stderr


def test_a_hunt_keeps_no_passing_trial_and_never_passes_without_trials(tmp_path):
    hunt = ("hunt", "--plan", "kills", "--time", "1s")
    assert ordeal(*hunt, "--trials", "1", "--out", str(tmp_path / "a"), runs=tmp_path).returncode == 0
    assert not list(tmp_path.glob("a/trial-*")) and (tmp_path / "a" / "hunt.html").is_file()
    broken = ordeal(*hunt, runs=tmp_path, ORDEAL_FAKE="broker-never-starts")
    assert broken.returncode == 3 and "3 trials in a row could not run" in broken.stderr
    assert "--promise" in ordeal("hunt", "--app", "true", runs=tmp_path).stderr
