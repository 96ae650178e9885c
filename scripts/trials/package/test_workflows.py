"""Runs the steps of the example pipelines against a wheel built here. Steps of the CI service (checkout, artifacts) are skipped."""

import json
import re
import subprocess
from xml.etree import ElementTree

import pytest
import yaml
from harness import ROOT
from systems import System

RUNNER = {"RUNNER_TEMP": "/tmp", "GITHUB_PATH": "path", "GITHUB_STEP_SUMMARY": "summary", "GITHUB_OUTPUT": "output"}
ONE_STEP = " --app-steps Produce:kill-before"
# A fake of GitHub's API for the comment step. It returns pages of thirty comments.
GITHUB = """
const all = JSON.parse(process.argv[1]), say = (what) => async (asked) => console.log(what, asked.comment_id ?? asked.issue_number);
const context = { serverUrl: "", repo: { owner: "o", repo: "r" }, runId: 1, issue: { number: 7 } };
const issues = { listComments: async () => ({ data: all.slice(0, 30) }), updateComment: say("update"), createComment: say("create") };
const github = { rest: { issues }, paginate: async () => all };
"""


def example(name):
    return yaml.safe_load((ROOT / "docs" / "examples" / name).read_text())


def variables_of(step, inputs):
    return {name: inputs[re.fullmatch(r"\$\{\{ inputs\.(\w+) }}", value)[1]] for name, value in step.get("env", {}).items()}


@pytest.fixture
def system(wheel, tmp_path):
    return System(tmp_path, wheel)


def assert_shows_the_cause(text):
    assert "Cause: offsets are committed before the output" in text, text


@pytest.mark.long
def test_the_github_workflow_shows_why_an_application_fails(system):
    job, added = example("ci-workflow.yml")["jobs"]["trial"], system.root / "job" / "path"
    variables = job["env"] | {"ORDEAL_WHEEL": f"file://{system.wheel}", "SEED": "1", "OPTIONS": job["env"]["OPTIONS"] + ONE_STEP}
    assert "container" not in job
    system.add_service("--commit-first")
    system.run_unprivileged("touch path")
    for step in job["steps"]:
        path = ":".join([*added.read_text().split(), "/usr/bin:/usr/sbin"])
        system.run_unprivileged(step.get("run", ""), int(step.get("name") == "Trial"), PATH=path, **RUNNER, **variables)
        assert all((system.root / "job" / name).exists() for name in step.get("with", {}).get("path", "").split())
    assert_shows_the_cause((system.root / "job" / "summary").read_text())


@pytest.mark.long
def test_the_gitlab_job_shows_why_an_application_fails(system):
    job = example("gitlab-ci.yml")["ordeal"]
    variables = job["variables"] | {"ORDEAL_WHEEL": system.wheel, "OPTIONS": job["variables"]["OPTIONS"] + ONE_STEP}
    system.add_service("--commit-first")
    system.run_unprivileged("\n".join(job["script"]), 1, CI_PIPELINE_SOURCE="schedule", CI_PIPELINE_IID="2", **variables)
    junit = ElementTree.parse(system.root / "job" / job["artifacts"]["reports"]["junit"])
    assert junit.find(".//property[@name='seed']").get("value") == "2"
    assert_shows_the_cause(" ".join(failure.text for failure in junit.iter("failure")))


@pytest.mark.long
def test_the_action_tests_an_application_without_privileges(system):
    action = example("action/action.yml")
    inputs = {name: one.get("default") for name, one in action["inputs"].items()}
    inputs |= {"wheel": system.wheel, "app": "./service --name 'two words'", "options": "--promise at-least-once" + ONE_STEP}
    system.add_service()
    for step in action["runs"]["steps"]:
        system.run_unprivileged(step.get("run", ""), **RUNNER, **variables_of(step, inputs))
    assert "upheld at-least-once" in (system.root / "job" / "summary").read_text()


@pytest.mark.long
@pytest.mark.parametrize(("acks", "code", "word"), [("all", 0, "PASS"), ("1", 1, "FAIL")])
def test_the_action_ends_with_the_verdict(system, acks, code, word):
    action = example("action/action.yml")
    inputs = {name: one.get("default") for name, one in action["inputs"].items()}
    inputs |= {"wheel": system.wheel, "options": f"--time '1 s' --plan none --workload log\n--acks {acks} --promise durable"}
    for step in action["runs"]["steps"]:
        system.run(step.get("run", ""), code if step.get("id") == "trial" else 0, **RUNNER, **variables_of(step, inputs))
    assert (system.root / "output").read_text() == f"exit-code={code}\n" and f"Ordeal: {word}" in (system.root / "summary").read_text()


@pytest.mark.long
def test_the_action_keeps_the_environment_through_sudo(wheel, tmp_path):
    system = System(tmp_path, wheel, package="sudo")
    system.run("useradd -m -u 1001 runner; echo 'runner ALL=(ALL) NOPASSWD:ALL' > /etc/sudoers.d/runner; mkdir -m 777 /job")
    (system.root / "job" / "only-on-the-path").write_text("#!/bin/sh\nenv -0 > /job/$$ && mv /job/$$ /job/environment\n")
    (system.root / "job" / "only-on-the-path").chmod(0o755)
    job = {"PATH": "/job:/usr/bin:/usr/sbin", "PYTHONPATH": "/job/src", "LD_LIBRARY_PATH": "/job/lib", "OPTIONS": "two\nlines"}
    runner = {"RUNNER_TEMP": "/job", "GITHUB_STEP_SUMMARY": "/job/summary", "GITHUB_OUTPUT": "/job/output"}
    options = "--time 1s --plan none --promise at-least-once --app only-on-the-path"
    inputs = {"wheel": system.wheel, "options": options, "folder": "/job/run", "app": ""}
    for step in example("action/action.yml")["runs"]["steps"][:2]:
        # The program exits at once, so the verdict is of no interest here.
        system.run('bash -eo pipefail -c "$STEP" || true', user=1001, STEP=step["run"], **job, **runner, **variables_of(step, inputs))
    seen = dict(entry.split("=", 1) for entry in (system.root / "job" / "environment").read_text().split("\0")[:-1])
    assert seen["PATH"].startswith(job["PATH"])
    assert all(seen[name] == job[name] for name in ("PYTHONPATH", "LD_LIBRARY_PATH", "OPTIONS"))
    assert (system.root / "job" / "run" / "trial.json").stat().st_uid == 1001


@pytest.mark.parametrize(("author", "does"), [("Bot", "update 99"), ("User", "create 7")])
def test_the_comment_is_found_beyond_the_first_page(tmp_path, author, does):
    step = example("ci-workflow.yml")["jobs"]["trial"]["steps"][-1]
    assert step["continue-on-error"] and "head.repo.full_name == github.repository" in step["if"]
    (tmp_path / "runs" / "latest").mkdir(parents=True)
    (tmp_path / "runs" / "latest" / "summary.md").write_text("PASS")
    comments = [{"id": n, "body": "<!-- ordeal -->" if n == 99 else "hello", "user": {"type": author}} for n in range(120)]
    program = f"{GITHUB}(async () => {{ {step['with']['script']} }})()"
    assert subprocess.check_output(["node", "-e", program, json.dumps(comments)], cwd=tmp_path, text=True).strip() == does
