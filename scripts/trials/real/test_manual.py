"""Runs the commands of the tutorial and the guides. Those that need Apache Kafka are in kafka/test_kafka_manual.py."""

import re
import shutil

import pytest
from harness import row, verdict
from manual import DOCS, FAIL, PASS, Reader

from ordeal import paths


@pytest.mark.long
def test_the_tutorial_loses_writes_and_reports_them(tmp_path):
    reader = Reader("start/tutorial.md", tmp_path)
    _, lose, read, check, _, _ = reader.commands()
    reader.run(lose, FAIL)
    lost = reader.lost_writes()
    assert lost["status"] == "violated"
    assert row(verdict(reader.runs), "settings")["status"] == "violated"
    assert "FAIL" in reader.run(read, 0)
    assert (reader.runs / "latest" / "report.html").is_file()
    reader.run(check, PASS)
    assert (reader.lost_writes()["status"], reader.lost_writes()["count"]) == ("allowed", lost["count"])


@pytest.mark.long
def test_the_tutorial_from_start_to_end(tmp_path):
    reader = Reader("start/tutorial.md", tmp_path)
    expected = [(PASS, "held"), (FAIL, "violated"), (0, "violated"), (PASS, "allowed"), (FAIL, "violated"), (PASS, "held")]
    for line, (code, status) in zip(reader.commands(), expected, strict=True):
        reader.run(line, code)
        assert reader.lost_writes()["status"] == status, line


def test_the_guide_to_histories(tmp_path):
    reader = Reader("guides/history.md", tmp_path)
    for example in ("set.edn", "transactions.edn"):
        shutil.copy(DOCS / "examples" / example, tmp_path)
    register, lossy_set, transactions = reader.commands()
    reader.run(register, FAIL)
    assert (tmp_path / "history.html").is_file()
    reader.run(lossy_set, FAIL)
    reader.run(transactions, FAIL)


@pytest.mark.long
def test_the_guide_to_fault_plans(tmp_path):
    reader = Reader("guides/fault-plan.md", tmp_path)
    (trial,) = reader.commands()
    reader.run(trial, PASS)
    assert verdict(reader.runs)["counts"]["faults_acted"] == 2
    reader.run("ordeal sim --plan churn.yaml --seeds 2", PASS)


@pytest.mark.long
def test_the_guide_to_simulation(tmp_path):
    """Leaves out the sweep of a thousand seeds, the two timed searches and the trial of Apache Kafka."""
    reader = Reader("guides/simulation.md", tmp_path)
    _, _, _, search, replay, trace, shrink, shrunk, scripted, _ = reader.commands()
    stored = re.search(r"next: .* replay (\S+)", reader.run(search, FAIL))[1]
    for line, code in ((replay, FAIL), (trace, FAIL), (shrink, 0), (shrunk, FAIL), (scripted, PASS)):
        reader.run(line.replace("found/seed-N", stored), code)


@pytest.mark.long
def test_the_guide_to_fixes_simulates_two_mutations(tmp_path):
    reader = Reader("guides/compare.md", tmp_path)
    assert re.search(r"B IS BETTER .* lost-write\.\n.* simulations of A", reader.run(reader.command_with("--mutate"), PASS))


@pytest.mark.long
def test_the_guide_to_fixes_finds_a_bad_commit(tmp_path):
    """The second of three commits builds a broker and a simulator with a mutation."""
    reader, bug = Reader("guides/compare.md", tmp_path), "repl.truncate_to_hw"
    git = "git -c user.name=test -c user.email=test@example.invalid -c commit.gpgsign=false"
    reader.run("git init", 0)
    for subject, options in (("good", ""), ("first bad", f"--mutate {bug}"), ("later", f"--mutate {bug}")):
        build = "".join(
            f"printf '#!/bin/sh\\nexec {paths.binary(name)} \"$@\" {options}\\n' > {name} && chmod +x {name}\n"
            for name in ("ordeal-broker", "ordeal-sim")
        )
        (tmp_path / "build.sh").write_text(f"#!/bin/sh\n{build}")
        reader.run(f"chmod +x build.sh && git add build.sh && {git} commit --allow-empty -m '{subject}'", 0)
    reader.run("git bisect start HEAD HEAD~2", 0)
    line = reader.command_with("git bisect").replace("/builds/good ./dist", "default ./ordeal-broker").replace("/bugs/loss.yaml", bug)
    assert "B IS WORSE" in reader.run(line, 0)
    assert reader.run("git log -1 --format=%s refs/bisect/bad", 0) == "first bad\n"
