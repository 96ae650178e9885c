"""Every command that repeats runs can be resumed, and reuses results only to finish the same campaign."""

import json
import os
import subprocess
import sys

import pytest
from test_cli import FAKES, ordeal
from test_sim_cli import told
from tree import ROOT

from ordeal.campaign.ledger import Ledger, fingerprint
from ordeal.tail import Tail, append

# The command gets SIGTERM as soon as it has recorded one outcome.
INTERRUPTED = """
import signal, sys
from ordeal import cli
from ordeal.campaign.ledger import Ledger
record = Ledger.record
Ledger.record = lambda *arguments: (record(*arguments), signal.raise_signal(signal.SIGTERM))
sys.exit(cli.main(sys.argv[1:]))
"""
SOAK = ("soak", "--time", "1s", "--trials")


def test_other_options_reuse_nothing_and_neither_does_their_merge(tmp_path):
    assert ordeal(*SOAK, "1", runs=tmp_path).returncode == 0
    done = ordeal(*SOAK, "2", "--rate", "5", "--json", runs=tmp_path, ORDEAL_FAKE="broker-never-starts")
    assert json.loads(done.stdout)["harness failed"] == 2
    assert ordeal(*SOAK, "1", "--rate", "6", "--hours", "1e-15", runs=tmp_path).returncode == 2  # no trial starts
    assert ordeal("merge", str(tmp_path / "soak-default"), runs=tmp_path).returncode == 2


def test_a_new_campaign_keeps_the_directory_of_an_earlier_violation(tmp_path):
    run = tmp_path / "soak-default" / "seed-1"
    run.mkdir(parents=True)
    (run / "trial.json").write_text('{"spec": {}}')
    append(run.parent / "ledger.jsonl", {"seed": 1, "exit": 1, "folder": str(run)})
    ordeal(*SOAK, "1", runs=tmp_path, ORDEAL_FAKE="broker-never-starts")
    assert (run / "trial.json").read_text() == '{"spec": {}}' and (run.parent / "seed-1.2").is_dir()


def test_a_finished_campaign_runs_again_and_that_run_resumes(tmp_path):
    for _ in range(2):
        for done, job in enumerate("ab"):
            ledger = Ledger(tmp_path / "ledger.jsonl", "abc", "ab")
            assert len(ledger.rows) == done
            ledger.record({"job": job, "exit": 0})


@pytest.mark.parametrize(
    ("command", "total"),
    [
        ("sim --seeds 12 --out OUT", 12),
        ("sim --budget 8s --out OUT", 10),
        ("soak --sim --seeds 12", 12),
        ("corpus --out OUT", 5),
        ("mutate --known --first 1 --out OUT", 3),
        ("soak --trials 3 --time 1s --jobs 2", 3),
        ("hunt --plan kills --trials 2 --time 1s --out OUT", 2),
        ("replay log-7 --times 2 --out OUT", 2),
        ("truth --target ordeal --only all-min2 --only all-min1 --time 1s", 2),
        ("compare default log.segment.bytes=65536 --trials 1 --time 1s --out OUT", 2),
        ("bisect default ordeal --trials 1 --time 1s --out OUT", 2),
    ],
)
def test_an_interrupted_campaign_resumes_and_repeats_nothing(tmp_path, command, total):
    def recorded():
        return [row["job"] for file in tmp_path.glob("*/*ledger.jsonl") for row in Tail(file).read()]

    name, *options = command.replace("OUT", str(tmp_path / "out")).split()
    if name == "replay":
        ordeal("run", "--seed", "7", "--workload", "log", "--time", "1s", "--out", str(tmp_path / "log-7"), runs=tmp_path)
    words = [name, "--jobs", "1", *options]
    variables = {"ORDEAL_BIN": str(FAKES), "ORDEAL_RUNS": str(tmp_path), "PYTHONPATH": str(ROOT / "scripts")}
    first = subprocess.run([sys.executable, "-c", INTERRUPTED, *words], env=os.environ | variables, capture_output=True, text=True)
    assert first.returncode == 130 and len(recorded()) == 1, told(first)
    done = ordeal(*words, runs=tmp_path)
    assert "already has 1 run" in done.stdout and done.returncode in (0, 125), told(done)
    assert len(recorded()) == len(set(recorded())) == total
    assert next(tmp_path.glob("*/*ledger.jsonl")).with_name("junit.xml").is_file()
    assert "OUT" not in command or "is not empty" in ordeal(*words, runs=tmp_path).stderr


def test_an_unfinished_campaign_is_no_pass_and_other_options_do_not_continue_it(tmp_path):
    assert ordeal("truth", "--max-time", "0.000001ms", runs=tmp_path).returncode == 2
    assert "<error>not run: " in (tmp_path / "truth" / "junit.xml").read_text()
    assert ordeal("corpus", "--max-time", "0.000001ms", runs=tmp_path).returncode == 2
    out = ("--out", str(tmp_path / "out"))
    assert "to resume" in ordeal("sim", "--seeds", "100000", "--max-time", "1s", *out, runs=tmp_path).stdout
    assert "other options" in ordeal("sim", "--seeds", "100000", "--nodes", "5", *out, runs=tmp_path).stderr


def test_the_shards_of_the_corpus_are_merged_by_the_result_of_each_bug(tmp_path):
    for shard, expected in (("2/2", 2), ("1/2", 3)):
        ordeal("corpus", "--shard", shard, runs=tmp_path / "all", ORDEAL_FAKE_MISSED="repl.truncate_to_hw")
        done = ordeal("merge", str(tmp_path / "all"), "--json", runs=tmp_path)
        assert done.returncode == expected, told(done)
    assert [finding["name"] for finding in json.loads(done.stdout)["findings"]] == ["A1"]


def test_the_fingerprint_covers_programs_and_named_files(tmp_path, monkeypatch):
    monkeypatch.setenv("ORDEAL_BIN", str(tmp_path))
    files = [tmp_path / name for name in ("ordeal-sim", "plan.yaml", "my app.py")]
    options, seen = ["--plan", str(files[1]), {"app": f"python '{files[2]}' --fast"}], set()
    for file in files:
        file.touch()
    for file in files * 2:
        file.write_text(file.read_text() + "x")
        seen.add(fingerprint(options, ["ordeal-sim"]))
    assert len(seen) == 6


@pytest.mark.parametrize(
    "options", ["--trials 0", "--hours 0", "--seed 4", "--out x", "--security ssl --sim", "--no-idempotence --sim", "--trials 3 --sim"]
)
def test_an_option_without_effect_is_rejected(options, tmp_path):
    done = ordeal("soak", *options.split(), runs=tmp_path)
    assert done.returncode == 64 and options.split()[0] in done.stderr


@pytest.mark.parametrize("options", ["--cap 5s", "--time 5s", "--cap 5s --kafka", "--group A --group B"])
def test_corpus_rejects_an_option_without_effect(options, tmp_path):
    done = ordeal("corpus", *options.split(), runs=tmp_path)
    assert done.returncode == 64 and options.split()[0] in done.stderr
