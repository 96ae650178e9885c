"""Trials in which several copies of an application share its steps."""

import contextlib
import json
import os
import signal
import subprocess
import time
from pathlib import Path

import apps
import pytest
from harness import command, environment, ordeal, told, verdict

from ordeal.app.running import process_tree

# The first copy takes the first step. Its instance then does not come back before another copy has taken a step or has failed.
STEPS = "Produce:kill-before,Produce:too-large"
WAITS_FOR_COPY = """
case "$ORDEAL_STATE_DIR" in
  */copies/*) exec {in_copy};;
  *) board="$ORDEAL_SHARED_DIR/../steps.jsonl"
     while grep -qs claim "$board" && ! grep -q '"copy": 2' "$board"; do sleep 0.2; done
     exec {first};;
esac"""


def arguments(first, in_copy, steps=STEPS):
    app = WAITS_FOR_COPY.replace("{first}", first).replace("{in_copy}", in_copy)
    return "run", "--app", app, "--promise", "at-least-once", "--app-steps", steps, "--app-set", "copies=2"


@pytest.mark.ci
def test_a_mistake_that_only_another_copy_meets_fails_the_trial_and_is_found_again_by_check(tmp_path):
    done = ordeal(tmp_path, *arguments(apps.python("loop.py"), apps.python("loop.py", "--commit-first")), timeout_s=600)
    found = verdict(tmp_path)
    assert done.returncode == 1 and "offsets are committed before the output is written" in found["violations"][0]["cause"], told(done)
    rows = [(row["name"], row["reached"], row["violated"], row.get("copy")) for row in found["app_steps"]]
    assert rows == [("Produce:kill-before", 1, False, None), ("Produce:too-large", 1, True, "app/copies/2")]
    assert "on <code>app/copies/2</code>" in (tmp_path / "latest" / "report.html").read_text()
    assert ordeal(tmp_path, "check", "latest").returncode == 1 and verdict(tmp_path)["violations"] == found["violations"]
    assert ordeal(tmp_path, "check", str(tmp_path / "latest" / "app/copies/2")).returncode == 1


@pytest.mark.long
def test_copies_that_share_a_hidden_store_are_not_blamed(tmp_path):
    """Alone, this application loses nothing. Its store is neither open nor named in the command."""
    (seen := tmp_path / "seen").mkdir()
    skips = ("    for message in batch:", "    batch[:] = [one for one in batch if not seen(one)]\n    for message in batch:")
    store = f"""def seen(one):
    file, own = f"{seen}/{{one.partition()}}-{{one.offset()}}", os.environ["ORDEAL_SHARED_DIR"]
    if not os.path.lexists(file):
        os.symlink(own, file)
    return os.readlink(file) != own
batch: list[Message] = []"""
    app = apps.changed(tmp_path, "loop.py", skips, ("batch: list[Message] = []", store))
    done = ordeal(tmp_path / "runs", *arguments(app, app), timeout_s=600)
    sharing = json.loads((tmp_path / "runs/latest/app/evidence.json").read_text())["sharing"]
    assert done.returncode in (0, 2) and "although the first copy had processed them" in sharing[0], told(done)
    assert all(row["reached"] and "copy" not in row for row in verdict(tmp_path / "runs")["app_steps"])


@pytest.mark.long
def test_a_copy_that_fails_after_it_has_taken_a_step_rules_out_a_pass(tmp_path):
    app = apps.python("loop.py")
    with subprocess.Popen(command(*arguments(app, app)), env=environment(tmp_path), stdout=subprocess.PIPE, text=True) as run:
        copy = copy_of(run)
        while not any('"copy": 2, "claim"' in file.read_text() for file in tmp_path.glob("*/app/steps.jsonl")):
            time.sleep(0.1)
        os.kill(copy, signal.SIGKILL)
        output = run.communicate(timeout=600)[0]
    assert run.returncode == 2 and "copy 2 failed" in output, output
    assert [row["outcome"] for row in verdict(tmp_path)["app_steps"] if not row["reached"]] == ["not reached: copy 2 has no result"]


@pytest.mark.long
def test_no_copy_outlives_a_trial_that_is_killed(tmp_path):
    with subprocess.Popen(
        command(*arguments(apps.python("loop.py"), apps.python("loop.py"), "outage,pause")), env=environment(tmp_path)
    ) as run:
        copy = copy_of(run)
        run.kill()
    while Path(f"/proc/{copy}/cwd").exists():
        time.sleep(0.1)
    assert not list(tmp_path.glob("*/app/copies/2/app/evidence.json"))


def copy_of(run):
    while run.poll() is None:
        for process in process_tree.below([run.pid]):
            with contextlib.suppress(OSError):
                if b"copy_process" in Path(f"/proc/{process.pid}/cmdline").read_bytes():
                    return process.pid
        time.sleep(0.1)
    pytest.fail("the trial started no copy")


@pytest.mark.long
def test_fail_fast_ends_the_steps_at_the_first_violation(tmp_path):
    app = apps.python("loop.py", "--commit-first")
    done = ordeal(tmp_path, "run", "--app", app, "--promise", "at-least-once", "--fail-fast", timeout_s=600)
    assert done.returncode == 1 and "lost, seen after the step" in done.stdout, told(done)
    assert any("--fail-fast" in row["outcome"] for row in verdict(tmp_path)["app_steps"])


@pytest.mark.long
def test_fail_fast_does_not_wait_for_a_copy_without_an_alarm(tmp_path):
    """The second copy stays in its step, because its instances do not come back from a kill."""
    once = f"""sh -c 'mkdir "$ORDEAL_STATE_DIR/started" || exec sleep 600; exec "$@"' - {apps.python("loop.py")}"""
    options = arguments(apps.python("loop.py", "--commit-first"), once, "Produce:kill-before,OffsetCommit:kill-before")
    done = ordeal(tmp_path, *options, "--app-instances", "1", "--fail-fast", timeout_s=600)
    assert done.returncode == 1 and "lost, seen after the step" in done.stdout, told(done)
    outcomes = [row["outcome"] for row in verdict(tmp_path)["app_steps"] if not row["reached"]]
    assert outcomes == ["not reached: --fail-fast ended the steps"] and not (tmp_path / "latest/app/copies/2").exists()
    assert '"copy": 2, "claim"' in (tmp_path / "latest/app/steps.jsonl").read_text()
