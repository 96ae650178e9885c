"""A soak test reuses results only to finish the same campaign."""

import json

import pytest
from test_cli import ordeal

from ordeal.simulation import resumption
from ordeal.tail import append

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
    ledger = tmp_path / "ledger.jsonl"
    for _ in range(2):
        for seed in (1, 2):
            campaign, rows = resumption.resume(ledger, "abc", [1, 2])
            assert len(rows) == seed - 1
            append(ledger, {"campaign": campaign, "seed": seed, "exit": 0})


def test_the_fingerprint_covers_programs_and_named_files(tmp_path, monkeypatch):
    monkeypatch.setenv("ORDEAL_BIN", str(tmp_path))
    files = [tmp_path / name for name in ("ordeal-sim", "plan.yaml", "my app.py")]
    options, seen = ["--plan", str(files[1]), {"app": f"python '{files[2]}' --fast"}], set()
    for file in files:
        file.touch()
    for file in files * 2:
        file.write_text(file.read_text() + "x")
        seen.add(resumption.fingerprint(options, ["ordeal-sim"]))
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
