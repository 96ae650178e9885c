"""`ordeal merge` and `ordeal trends` on stored results, and the options of searches and campaigns."""

import json

import pytest
from test_cli import ordeal
from test_sim_cli import told

from ordeal.campaign import findings, shards


def write_soak(directory, commit, day, rows, seeds=2):
    directory.mkdir(parents=True)
    shards.describe(directory / "sim-ledger.jsonl", commit, [], range(1, seeds + 1))
    common = {"commit": commit, "words": [], "started": f"2026-03-{day:02}T00:00:00", "exit": 0}
    (directory / "sim-ledger.jsonl").write_text("".join(json.dumps(common | row) + "\n" for row in rows))


def write_trial(directory, commit, day, recovery_s):
    directory.mkdir(parents=True)
    fault = {"status": "acted", "kind": "proc.kill", "begin_ns": 1, "heal_ns": 10**9, "converged_ns": (1 + recovery_s) * 10**9}
    (directory / "trial.json").write_text(json.dumps({"versions": {"commit": commit}, "started": f"2026-03-{day:02}T00:00:00+0000"}))
    (directory / "verdict.json").write_text(json.dumps({"verdict": "pass", "properties": []}))
    (directory / "aggregates.json").write_text(json.dumps({"faults": [fault] * 3}))


def test_shards_cover_every_seed_once():
    assert [seed for index in range(1, 4) for seed in shards.of(f"{index}/3", range(5, 15))] == list(range(5, 15))


def test_findings_differ_by_property_and_assertion_but_not_by_numbers():
    rows = [
        {"seed": 1, "exit": 1, "named": "lost-write", "sentence": "3 writes were lost"},
        {"seed": 2, "exit": 1, "named": "lost-write", "sentence": "1 write was lost", "folder": "seed-2"},
        {"seed": 3, "exit": 1, "named": "SingleOwner", "sentence": "node 2: twice (a.cpp:7)"},
        {"seed": 4, "exit": 3, "sentence": "no output for 180 s"},
        {"seed": 5, "exit": 0},
    ]
    assert [(one["name"], one["seeds"], one.get("folder")) for one in findings.grouped(rows)] == [
        ("lost-write", [1, 2], "seed-2"),
        ("SingleOwner at a.cpp:7", [3], None),
        ("no output for N s", [4], None),
    ]


def test_a_violation_survives_a_pass_of_its_seed_and_a_torn_line_counts_as_missing(tmp_path):
    write_soak(tmp_path / "a", "abc", 1, [{"seed": 1, "exit": 1, "named": "lost-write"}, {"seed": 2, "exit": 3}], 3)
    write_soak(tmp_path / "b", "abc", 1, [{"seed": 1}, {"seed": 2}], 3)
    with (tmp_path / "b" / "sim-ledger.jsonl").open("a") as file:
        file.write('{"seed": 3, "ex')
    done = ordeal("merge", str(tmp_path / "a"), str(tmp_path / "b"), "--json", runs=tmp_path)
    found = json.loads(done.stdout)
    assert (done.returncode, found["failed"], found["passed"], found["missing_seeds"]) == (1, 1, 1, [3]), told(done)


def test_trends_name_what_is_new_since_a_baseline(tmp_path):
    write_soak(tmp_path / "z-old", "aaa", 1, [{"seed": 1, "new_marks": ["x.a", "x.b"]}, {"seed": 2, "exit": 1, "named": "duplicate"}])
    write_soak(tmp_path / "new", "bbb", 2, [{"seed": 1, "new_marks": ["x.a"]}, {"seed": 2, "exit": 1, "named": "lost-write"}])
    write_trial(tmp_path / "trials" / "1", "aaa", 1, 1)
    write_trial(tmp_path / "trials" / "2", "bbb", 2, 4)
    done = ordeal("trends", str(tmp_path), "--baseline", "aaa", "--json", runs=tmp_path)
    assert done.returncode == 1 and json.loads(done.stdout)["changes"] == {
        "baseline": "aaa",
        "new_findings": ["lost-write"],
        "findings_not_seen": ["duplicate"],
        "new_marks": [],
        "marks_not_reached": ["x.b"],
        "slower_recovery": {"proc.kill": {"before_s": 1, "now_s": 4}},
    }, told(done)
    assert ordeal("trends", str(tmp_path), runs=tmp_path).returncode == 0


@pytest.mark.parametrize("command", ["merge", "trends"])
def test_an_invalid_ledger_is_reported_with_its_line(tmp_path, command):
    write_soak(tmp_path / "a", "abc", 1, [{"seed": 1}, {"seed": "2"}])
    done = ordeal(command, str(tmp_path / "a"), runs=tmp_path)
    assert done.returncode == 64 and "sim-ledger.jsonl:2" in done.stderr, told(done)


@pytest.mark.parametrize(
    "words",
    [
        "soak --sim --shard 0/2",
        "soak --sim --shard 3",
        "soak --sim --seeds 2 --shard 1/3",
        "soak --sim --ledger --shard 1/2",
        "soak --corpus c",
        "soak --sim --cluster nonsense://address",
        "sim 7 --budget 5s",
        "sim --budget 0s",
        "sim --changed no-such-commit",
        "mutate --mutants 0",
        "merge /nonexistent",
        "trends /nonexistent",
    ],
)
def test_bad_usage_is_rejected(tmp_path, words):
    done = ordeal(*words.split(), runs=tmp_path)
    assert done.returncode == 64 and "next:" in done.stderr, told(done)
