"""Searches and campaigns with the real simulator: changed lines, the corpus, shards, and a cluster of two workers."""

import dataclasses
import json
import signal
import subprocess
import sys
import time
from contextlib import ExitStack
from pathlib import Path

import pytest
from harness import environment, ordeal, start, told

from ordeal.campaign.jobs import Site
from ordeal.simulation import changed, jobs, simulator
from ordeal.simulation.search import Search
from ordeal.tail import Tail
from ordeal.terminal import Terminal

SHORT = ("--workload", "log", "--time", "4s", "--nodes", "3")
ALWAYS_CAUGHT = ("--mutate", "repl.hw_over_empty_replica_map", "--mutate", "raft.apply_uncommitted")


def rows(done):
    return [json.loads(line) for line in done.stdout.splitlines()]


def trace_of(tmp_path, scenario):
    (tmp_path / "traced.yaml").write_text(scenario)
    done = subprocess.run([simulator.program(), "--scenario", tmp_path / "traced.yaml", "--trace"], capture_output=True, text=True)
    return [line for line in done.stdout.splitlines() if line.startswith(" ") and " --- " not in line]


@pytest.mark.long
def test_a_changed_line_is_reached_or_missed(monkeypatch):
    edges, sweep = changed.edges_by_line(), Search(jobs.Source(("--plain", "--time", "12s"), flags=["--points"]), [], 0)
    sweep.learn(dataclasses.replace(sweep.template, seed=1).job().run(None))
    monkeypatch.setattr(changed, "lines_in", lambda _: [line for line in edges if line[0].endswith("controller_elections.cpp")])
    changes = changed.Changes("HEAD")
    assert 0 < len(changes.missed(sweep.reached)) < len(changes.lines)


@pytest.mark.long
def test_a_future_shares_its_past_and_then_diverges(tmp_path):
    past = jobs.Source(("--plain", "--time", "12s"), 1)
    (tmp_path / "past.yaml").write_text(past.as_scenario())
    edges = [points for (file, _), points in changed.edges_by_line().items() if file.endswith("controller_elections.cpp")]
    follow = [word for points in edges for word in ("--follow", str(points.bit_length() - 1))]
    futures = simulator.ask("--scenario", str(tmp_path / "past.yaml"), *follow, "--seeds", "8")
    before, moments = trace_of(tmp_path, past.as_scenario()), []
    for future in futures:
        differing = next(theirs for ours, theirs in zip(before, trace_of(tmp_path, future), strict=False) if ours != theirs)
        moments.append(float(differing.split()[0]))
    assert sum(moment > 2 for moment in moments) > len(futures) / 2  # the first fault comes after 2 s, and new seeds would differ at once
    assert len(set(moments)) > len(futures) / 2


@pytest.mark.long
def test_a_search_continues_from_its_corpus(tmp_path):
    corpus = tmp_path / "corpus"
    first = ordeal(tmp_path, "sim", "--first", "1", "--seeds", "26", "--corpus", str(corpus), "--json", *SHORT)
    assert first.returncode == 0 and {row["origin"] for row in rows(first)} == {"seed"}, told(first)
    assert list(corpus.glob("rare-*.yaml"))
    (corpus / "mine.yaml").write_text("name: mine\ncluster: {nodes: 9}\n")
    for file in sorted(corpus.glob("rare-*.yaml"))[1:]:
        file.unlink()
    again = ordeal(tmp_path, "sim", "--first", "50", "--seeds", "12", "--corpus", str(corpus), "--json", *SHORT)
    assert sorted(row["exit"] for row in rows(again) if row["origin"] == "corpus") == [0, 3], told(again)
    assert again.returncode == 3 and "mine.yaml" in again.stderr and (corpus / "mine.yaml").exists()


def test_the_scenario_of_a_simulation_that_does_not_finish_is_stored(tmp_path):
    scenario = jobs.Source(("--plain",), 1).as_scenario()
    row = jobs.Source((), scenario=scenario, limit_s=0.001).simulate(Site(tmp_path, Terminal()))
    assert row["exit"] == 3 and Path(row["folder"], "scenario.yaml").read_text() == scenario, row


def test_a_job_carries_its_plan(tmp_path):
    (plan := tmp_path / "kill.yaml").write_text("steps: [{id: k, when: 2s, do: proc.kill, on: leader, hold: 1s}]\n")
    source = jobs.Source(("--plan", str(plan), *SHORT), 1).with_files()
    digest = source.simulate()["digest"]
    plan.unlink()
    assert source.simulate()["digest"] == digest


def test_shards_are_merged_and_a_missing_one_makes_the_verdict_unknown(tmp_path):
    for index in (1, 2):
        done = ordeal(tmp_path / "all" / str(index), "soak", "--sim", "--seeds", "5", "--shard", f"{index}/2", *SHORT)
        assert done.returncode == 0, told(done)
    part = ordeal(tmp_path, "merge", str(tmp_path / "all" / "2"), "--json")
    assert part.returncode == 2 and json.loads(part.stdout)["missing_seeds"] == [1, 2], told(part)
    whole = ordeal(tmp_path, "merge", str(tmp_path / "all"), "--json")
    assert whole.returncode == 0 and json.loads(whole.stdout)["passed"] == 5, told(whole)
    ordeal(tmp_path / "all" / "3", "soak", "--sim", "--seeds", "2", "--shard", "1/2", *SHORT)
    mixed = ordeal(tmp_path, "merge", str(tmp_path / "all"))
    assert mixed.returncode == 64 and "seeds 2 instead of 5" in mixed.stderr, told(mixed)


@pytest.fixture
def cluster(tmp_path):
    """A scheduler and two workers on the loopback interface."""
    with ExitStack() as stack:

        def spawn(*words):
            command = [sys.executable, "-m", "dask", *words, "--host", "127.0.0.1", "--no-dashboard", "--scheduler-file", file]
            process = stack.enter_context(subprocess.Popen(command, env=environment(tmp_path), cwd=tmp_path))
            stack.callback(process.kill)
            return process

        file = tmp_path / "scheduler.json"
        spawn("scheduler", "--port", "0", "--dashboard-address", "127.0.0.1:0")
        processes = [spawn("worker", "--nthreads", "1", "--no-nanny", "--dashboard-address", "127.0.0.1:0") for _ in range(2)]
        until(lambda: file.exists() and file.read_text().endswith("}"))
        yield json.loads(file.read_text())["address"], processes


def until(condition):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)


@pytest.mark.long
def test_neither_a_killed_worker_nor_an_interrupted_driver_loses_a_result(tmp_path, cluster):
    address, processes = cluster
    command, ledger = ("soak", "--sim", "--seeds", "30", "--cluster", address, *SHORT), tmp_path / "soak-default" / "sim-ledger.jsonl"
    with start(tmp_path, *command) as driver:
        until(lambda: len(Tail(ledger).read()) >= 6 or driver.poll() is not None)
        processes[0].kill()
        until(lambda: len(Tail(ledger).read()) >= 12 or driver.poll() is not None)
        driver.send_signal(signal.SIGKILL)
        assert len(Tail(ledger).read()) >= 12, driver.communicate()[0]
    done = ordeal(tmp_path, *command, "--json")
    assert done.returncode == 0 and json.loads(done.stdout)["passed"] == 30, told(done)
    assert sorted(row["seed"] for row in Tail(ledger).read()) == list(range(1, 31))


@pytest.mark.long
def test_a_finding_of_many_seeds_is_listed_once_and_shrunk(tmp_path, cluster):
    done = ordeal(tmp_path, "soak", "--sim", "--seeds", "12", "--cluster", cluster[0], "--json", *SHORT, *ALWAYS_CAUGHT)
    finding = json.loads(done.stdout)["findings"][0]
    assert done.returncode == 1 and finding["runs"] > 1 and len(list(tmp_path.glob("soak-*/*/shrunk.yaml"))) < finding["runs"], told(done)
    assert ordeal(tmp_path, "sim", "--scenario", finding["shrunk"], *ALWAYS_CAUGHT).returncode == 1
    merged = ordeal(tmp_path, "merge", str(tmp_path / "soak-default"), "--out", str(tmp_path / "merged"), "--json")
    assert merged.returncode == 1 and Path(json.loads(merged.stdout)["findings"][0]["shrunk"]).is_relative_to(tmp_path / "merged")


@pytest.mark.long
def test_trials_and_comparisons_run_on_the_workers(tmp_path, cluster):
    (plan := tmp_path / "kill.yaml").write_text("name: kill\nsteps: [{id: k, when: 2s, do: proc.kill, on: leader, hold: 1s}]\n")
    options = ("--cluster", cluster[0], "--workload", "log", "--rate", "200", "--time", "12s", "--plan", str(plan), "--json")
    done = ordeal(tmp_path, "soak", "--trials", "2", *options)
    assert done.returncode == 0 and len(list(tmp_path.glob("soak-default/seed-*/report.html"))) == 2, told(done)
    done = ordeal(tmp_path, "compare", "default", "log.segment.bytes=65536", "--trials", "1", *options)
    assert done.returncode == 0 and json.loads(done.stdout)["counted"] == 1, told(done)
    [commit] = json.loads(ordeal(tmp_path, "trends", str(tmp_path), "--json").stdout)["commits"]
    assert commit["trials"]["passed"] == 4 and commit["recovery_s"]["proc.kill"]["faults"] > 0


@pytest.mark.ci
@pytest.mark.parametrize(
    ("bug", "invariant"),
    [
        ("repl.count_diverging_fetch", "FollowerProgress"),
        ("isr.hw_uses_committed_isr_only", "CommitWaitsForIsr"),
        ("raft.vote_not_persisted", "RaftPersists"),
        ("raft.commit_old_term", "RaftCommit"),
        ("txn.double_bump", "ProducerEpochRises"),
        ("grp.no_sync_timeout", "GroupResponds"),
        ("grp.accept_old_generation_commit", "CommitOfMember"),
        ("cgrp.regained_is_nobodys", "SingleOwner"),
        ("share.start_regresses", "ShareStateGrows"),
        ("share.timer_after_ack", "SettledStays"),
        ("share.lock_without_timer", "LockExpires"),
        ("share.no_limit_on_expiry", "DeliveryCount"),
    ],
)
def test_an_assertion_names_the_first_wrong_state_of_a_known_bug(bug, invariant):
    row = simulator.world(["--scenario", bug, "--mutate", bug])
    assert row["violations"][0].get("invariant") == invariant and ".cpp:" in row["sentence"], row


def test_a_finding_from_the_history_names_the_first_wrong_state_and_only_earlier_faults(tmp_path):
    bug = "repl.truncate_to_hw"
    scenario = Path(__file__).parents[1] / "released-7ce1db7" / f"{bug}.yaml"  # its last kill follows the first wrong state
    row = simulator.world(["--scenario", str(scenario), "--mutate", bug, "--out", str(tmp_path)])
    first = row["violations"][0]
    violations = json.loads(Path(row["folder"], "verdict.json").read_text())["violations"]
    lost = next(one for one in violations if one["property"] == "lost-write")
    assert any("first went wrong" in line and first["text"] in line for line in lost["story"]), lost
    events = [json.loads(line) for line in Path(row["folder"], "faults.jsonl").read_text().splitlines()]
    began = {event["id"]: event["t"] / 1e9 for event in events if event["event"] == "fault.begin"}
    later = {name for name, at in began.items() if at > first["at_s"] + 0.001}
    assert lost["faults"] and later and not later & set(lost["faults"]), (began, first, lost)
