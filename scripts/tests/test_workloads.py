"""Which workload a trial is held with: by option, by plan, and what the client hosts and trial.json are told."""

import argparse
import json
import subprocess

import pytest
from test_cli import trial

from ordeal import layout, paths
from ordeal.config import workloads
from ordeal.errors import OrdealError
from ordeal.trial import options

PLAN = """
name: pipeline
workload: {name: eos, order: at-least-once, declared: exactly-once, workers: 3, crash_every_s: 5, linger_ms: 1}
"""


def spec(*words: str):
    parser = argparse.ArgumentParser()
    options.add_trial_options(parser)
    return options.resolve(parser.parse_args(list(words)))


def hosts(found) -> list[dict]:
    return [layout.workload(found, "r", host, "10.0.0.1:1") for host in range(1, found.clients + 1)]


def test_the_full_picture_is_the_default_a_log_a_pipeline_and_committed_offsets():
    found = spec("--plan", "none", "--rate", "5000", "--workers", "6")
    first, second = hosts(found)
    assert found.workload == "full" and [t["name"] for t in first["topics"]] == ["t", "t-in", "t-out"]
    eos, log, register = first["parts"]
    assert register["register"]["workers"] == 3 and not register["producers"]
    assert (log["workload"], [t["name"] for t in log["topics"]], log["rate"]) == ("log", ["t"], 2500)
    assert (eos["workload"], [t["name"] for t in eos["topics"]], eos["rate"]) == ("eos", ["t-in", "t-out"], 150)
    assert eos["eos"] == {"source": "t-in", "sink": "t-out", "order": "exactly-once", "workers": 3}
    parts = [part for host in (first, second) for part in host["parts"]]
    assert sorted(part["value_offset"] for part in parts) == [0, 1, 2, 3, 4, 5] and {part["value_stride"] for part in parts} == {6}
    assert len({part["process_base"] for part in parts}) == 6


@pytest.mark.parametrize("words", [("--client", "native"), ("--acks", "1"), ("--no-idempotence",), ("--plan", "acks1-loss"), ("--plan", "truth")])
def test_what_is_about_plain_records_stays_with_them(words):
    assert spec(*words).workload == "log"


def test_the_log_workload_has_no_section():
    found = spec("--plan", "none", "--workload", "log")
    assert found.name.startswith("log-")
    assert not {"eos", "txn", "group", "audit_stable_s", "parts"} & set(hosts(found)[0])
    assert [t["name"] for t in hosts(found)[0]["topics"]] == ["t"]


def test_a_pipeline_has_two_topics_and_its_workers_are_split_over_the_hosts():
    found = spec("--plan", "none", "--workload", "eos", "--workers", "5", "--min-isr", "1")
    first, second = hosts(found)
    assert [t["name"] for t in first["topics"]] == ["t", "t-out"] and first["topics"][1]["configs"]["min.insync.replicas"] == "1"
    assert first["eos"] == {"source": "t", "sink": "t-out", "order": "exactly-once", "workers": 3} and second["eos"]["workers"] == 2
    assert first["audit_stable_s"] > 0
    assert found.settings["group.initial.rebalance.delay.ms"] == "0"


def test_a_plan_may_name_the_workload_and_the_command_line_wins(tmp_path):
    path = tmp_path / "p.yaml"
    path.write_text(PLAN)
    found = spec("--plan", str(path))
    assert found.workload == "eos" and found.name.startswith("eos-")
    one = hosts(found)[0]
    assert one["eos"] == {"source": "t", "sink": "t-out", "order": "at-least-once", "declared": "exactly-once", "crash_every_s": 5, "workers": 2}
    assert one["linger_ms"] == 1, "what is no field of the section belongs to every workload"
    assert hosts(spec("--plan", str(path), "--order", "at-most-once"))[0]["eos"]["order"] == "at-most-once"


@pytest.mark.parametrize("name", workloads.CHOICES)
def test_every_workload_says_what_it_does_not_cover_and_has_its_share_of_clients(name):
    found = spec("--plan", "none", "--workload", name)
    assert workloads.find(name).not_covered
    for one in hosts(found):
        assert one["rate"] > 0 and (name in ("log", "full") or one[name]["workers"] > 0)


def test_the_group_protocol_reaches_the_members_and_their_session_the_brokers(tmp_path):
    path = tmp_path / "plan.yaml"
    path.write_text("workload: {name: group, session_timeout_ms: 8000}")
    chosen = spec("--plan", str(path), "--group-protocol", "consumer")
    assert hosts(chosen)[0]["group"]["protocol"] == "consumer"
    assert chosen.settings["group.consumer.session.timeout.ms"] == "8000"
    assert spec("--group-protocol", "consumer").workload == "full"
    assert spec("--group-protocol", "consumer", "--client", "native").workload == "group"


@pytest.mark.parametrize("words", [("--workload", "log", "--order", "exactly-once"), ("--workload", "eos", "--workers", "-1"),
                                   ("--workload", "txn", "--group-protocol", "consumer"), ("--target", "kafka", "--group-protocol", "mixed"),
                                   ("--client", "java", "--client-version", "3.9.0", "--group-protocol", "consumer")])
def test_what_does_not_fit_is_bad_usage(words):
    with pytest.raises(OrdealError) as error:
        spec("--plan", "none", *words)
    assert error.value.code == 64


def test_a_trial_says_which_workload_it_was(tmp_path):
    done = trial(tmp_path, "--workload", "eos", "--order", "effectively-once")
    assert done.returncode == 0, done.stderr
    said = json.loads((tmp_path / "latest" / "trial.json").read_text())
    assert said["workload"]["name"] == "eos" and said["workload"]["eos"]["order"] == "effectively-once"
    assert said["name"] == "eos-7" and any("sink" in line for line in said["not_covered"])


def test_a_known_bug_of_clients_goes_to_the_clients_that_have_it(tmp_path):
    found = spec("--plan", "none", "--client", "native", "--mutate", "cli.skip_corrupt", "--mutate", "repl.truncate_to_hw")
    assert all(one["mutations"] == ["cli.skip_corrupt"] for one in hosts(found))
    assert layout.node_properties(found, 1, tmp_path)["ordeal.mutations"] == "repl.truncate_to_hw"
    with pytest.raises(OrdealError, match="this mutation is in the native client, but the trial uses librdkafka"):
        spec("--plan", "none", "--mutate", "cli.skip_corrupt")


def test_the_program_has_every_workload_that_a_folder_describes():
    said = subprocess.run([paths.binary("ordeal-workload"), "--help"], capture_output=True, text=True).stderr
    assert not [name for name in workloads.SINGLE if f"\n  {name} " not in said]


def test_a_made_up_workload_needs_its_folder_alone(tmp_path, monkeypatch):
    (tmp_path / "idle").mkdir()
    (tmp_path / "idle" / "trial.toml").write_text('needs = "groups"\ndefaults = {producers = 0, workers = 4}\nfields = ["workers", "nap_s"]')
    monkeypatch.setattr(workloads, "ALL", workloads.described_in(tmp_path))
    (tmp_path / "plan.yaml").write_text("{name: naps, workload: {name: idle, nap_s: 3}}")
    found = spec("--plan", str(tmp_path / "plan.yaml"))
    assert hosts(found)[0]["idle"] == {"nap_s": 3, "workers": 2} and found.settings == workloads.GROUPS
