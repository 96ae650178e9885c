"""Trials reach wrapped programs and work without nftables' bridge family, and `doctor` reports what the injector found."""

import json
import subprocess

import apps
import pytest
from harness import command, environment, events, ordeal, told

pytestmark = pytest.mark.cpus(0.5)


def test_doctor_is_ready_without_the_bridge_family(tmp_path):
    done = ordeal(tmp_path, "doctor", ORDEAL_FIREWALL="hosts")
    assert done.returncode == 0 and done.stdout.splitlines()[-1].startswith("ready"), told(done)
    assert "rules in each host's namespace" in done.stdout


def test_doctor_falls_back_to_loopback_where_a_namespace_is_missing(tmp_path):
    """The limit applies only inside this user namespace. Network namespaces still work there."""
    limited = ["unshare", "-Ur", "sh", "-c", 'echo 0 > /proc/sys/user/max_pid_namespaces && exec "$@"', "sh"]
    done = subprocess.run([*limited, *command("doctor")], capture_output=True, text=True, env=environment(tmp_path))
    last = done.stdout.splitlines()[-1]
    assert done.returncode == 0 and last.startswith("ready without privileges") and last.endswith("ordeal run"), told(done)
    assert "creating a PID namespace: No space left on device" in done.stdout


def test_doctor_is_not_ready_if_the_injector_does_not_start(tmp_path):
    (tmp_path / "ordeal-nemesis").write_text("#!/bin/sh\necho 'libc.so.6: version not found' >&2; exit 127\n")
    (tmp_path / "ordeal-nemesis").chmod(0o755)
    done = ordeal(tmp_path, "doctor", "--json", ORDEAL_BIN=str(tmp_path))
    assert done.returncode == 3 and "version not found" in json.loads(done.stdout)["nemesis_problem"], told(done)


def test_doctor_does_not_claim_that_trials_work_before_the_injector_is_built(tmp_path):
    done = ordeal(tmp_path, "doctor", ORDEAL_BIN=str(tmp_path))
    assert done.stdout.splitlines()[-1].startswith("not checked"), told(done)


@pytest.mark.long
@pytest.mark.parametrize("wrapper", ["timeout 3600 {}; exit $?", "setsid --fork {}"], ids=["timeout", "daemon"])
def test_a_wrapped_program_that_commits_first_loses_inputs(tmp_path, wrapper):
    program = apps.changed(tmp_path, "loop.py", ("        write()\n    elif", "        time.sleep(1)\n        write()\n    elif"))
    kills = [{"when": when, "do": "proc.kill", "on": "app", "hold": "500ms", "required": True} for when in ("3s", "14s")]
    line = wrapper.format(f"{program} --commit-first")
    apps.fails(tmp_path, line, "at-least-once", "app-lost-input", "killed at", "--app-expect", "1", steps=kills, time="16s", settle_s=4)


@pytest.mark.long
def test_a_trial_passes_with_rules_in_each_host(tmp_path):
    steps = [
        {"when": "1s", "do": "net.partition", "on": "leader(t/0)", "hold": "1s", "required": True},
        {"when": "3s", "do": "net.partition", "on": "n1", "params": {"listeners": ["client"]}, "hold": "1s", "required": True},
        {"when": "5s", "do": "net.message", "params": {"api": "Produce", "action": "drop"}, "hold": "1s", "required": True},
    ]
    (tmp_path / "plan.yaml").write_text(json.dumps({"steps": steps}))
    done = ordeal(tmp_path, "run", "--plan", str(tmp_path / "plan.yaml"), "--time", "8s", "--workload", "log", ORDEAL_FIREWALL="hosts")
    assert done.returncode == 0, told(done)
    assert [event["firewall"] for event in events(tmp_path) if event["event"] == "env"] == ["hosts"]
    healed = [event for event in events(tmp_path) if event["event"] == "fault.heal" and event["kind"] == "net.partition"]
    assert len(healed) == 2 and all(event["verified"] and event["dropped"] > 0 for event in healed)
