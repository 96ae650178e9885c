"""Starts the example programs of docs/examples/app, and broken copies of them, in trials."""

import functools
import json
import os
import shlex
import shutil
import subprocess
import sys

import pytest
from harness import ROOT, ordeal, told, verdict

from ordeal.locks import locked

EXAMPLES = ROOT / "docs" / "examples" / "app"
BUILT = ROOT / "build" / "examples"
# These options shorten its start.
JAVA = ("java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote")
# Blocks the link to each broker in turn and then kills the instances, so that one dies between an output and its commit.
HALFWAY = [
    step
    for n in (1, 2, 3)
    for step in (
        {
            "when": f"{10 * n - 9}s",
            "do": "net.partition",
            "on": {"from": "app", "to": f"n{n}"},
            "params": {"shape": "link"},
            "hold": "1500ms",
        },
        {"when": f"{10 * n - 8}s", "do": "proc.kill", "on": "app", "hold": "500ms", "required": True},
    )
]
EVERY_FAULT = [
    {"when": when, "do": verb, "on": on, "hold": "1s", "required": True}
    for when, verb, on in (
        ("0s", "proc.pause", "one(app)"),
        ("1500ms", "proc.start", "spare"),
        ("2s", "net.partition", "one(app)"),
        ("3s", "proc.kill", "leader(app-out/0)"),
        ("4s", "proc.restart", "c101"),
        ("4500ms", "proc.kill", "c102"),
    )
]


def python(name, *arguments):
    return shlex.join([sys.executable, str(EXAMPLES / "python" / name), *arguments])


def text_of(source, pairs):
    """Returns the file's text with each (old, new) replacement applied."""
    text = source.read_text()
    for old, new in pairs:
        assert old in text, f"{source} lacks {old!r}"
        text = text.replace(old, new)
    return text


def changed(directory, name, *pairs):
    """Returns the command that runs a changed copy of an example."""
    (directory / name).write_text(text_of(EXAMPLES / "python" / name, pairs))
    return shlex.join([sys.executable, str(directory / name)])


def call(directory, *arguments):
    done = subprocess.run(arguments, cwd=directory, capture_output=True, text=True, env=os.environ | {"CGO_ENABLED": "0"})
    assert done.returncode == 0, told(done)


def python_with(home, *requirements, older=None):
    """Returns the interpreter of an environment in `home`. `older` names a release of Python, which comes from conda-forge."""
    with locked(home.with_name(f"{home.name}-lock")):  # tests in other processes may use the environment, so it is not replaced
        if not older:
            call(None, sys.executable, "-m", "venv", "--without-pip", home)
        elif not (home / "bin" / f"python{older}").exists():
            call(None, "micromamba", "create", "-qy", "-p", home, "-c", "conda-forge", f"python={older}")
        call(None, sys.executable, "-m", "pip", "--python", home / "bin" / "python", "install", "-q", *requirements)
    return str(home / "bin" / "python")


@functools.cache
def _build(language, tool, *arguments):
    if not shutil.which(tool):
        pytest.skip(f"no {tool} here")
    with locked(BUILT):  # tests run in several processes
        call(EXAMPLES / language, tool, *arguments)


def java(*arguments, project="java"):
    _build(project, "mvn", "-q", "-B", f"-DbuildDirectory={BUILT}/{project}", "process-classes")
    return shlex.join([*JAVA, "-cp", f"{BUILT}/{project}/classes:{BUILT}/{project}/lib/*", *arguments])


def go(*arguments):
    _build("go", "go", "build", "-buildvcs=false", "-o", f"{BUILT}/service", ".")
    return shlex.join([f"{BUILT}/service", *arguments])


def trial(directory, command, *arguments, steps=HALFWAY, time="24s", **declared):
    (directory / "plan.yaml").write_text(json.dumps({"app": {"command": command} | declared, "steps": steps}))
    return ordeal(directory, "run", "--plan", str(directory / "plan.yaml"), "--time", time, *arguments)


def passes(directory, command, promise, *arguments, **more):
    done = trial(directory, command, "--promise", promise, *arguments, **more)
    assert done.returncode == 0, told(done)
    found = verdict(directory)["counts"]["app"]
    assert found["inputs"] > 1000 and promise in found["kept"]
    return found


def fails(directory, command, promise, violated, why, *arguments, **more):
    done = trial(directory, command, "--promise", promise, *arguments, **more)
    assert done.returncode == 1, told(done)
    explanations = [
        " ".join(one["story"]) for one in verdict(directory)["violations"] if one["property"] == violated and one["status"] == "violated"
    ]
    assert explanations and why in explanations[0], told(done)
    return explanations[0]
