"""The verdict is a function of the run directory: `check` sees all that `run` saw, and a corrupt directory gets a message."""

import json
import os
import random
import shutil
import signal
import subprocess
import time
from pathlib import Path

import pytest
from harness import events, ordeal, start, told, until_driving, verdict

from ordeal import paths
from ordeal.errors import HARNESS, PASS, UNKNOWN, USAGE, OrdealError
from ordeal.trial import verdict as writer

NEVER_RECOVERED = "every fault was healed, but 60 s later the cluster was not whole: t/0 has 2 of 3 replicas in sync"


@pytest.fixture(scope="module")
def passed(tmp_path_factory):
    """A trial on real processes that passed."""
    unpacked = tmp_path_factory.mktemp("released")
    shutil.unpack_archive(Path(__file__).parents[1] / "released-7ce1db7" / "real.tar.xz", unpacked)
    for data in unpacked.glob("run/nodes/*/data"):
        shutil.rmtree(data)
    assert writer.judge(unpacked / "run") == PASS
    return unpacked / "run"


@pytest.fixture
def run(passed, tmp_path):
    return shutil.copytree(passed, tmp_path / "run")


def append(path, line):
    with open(path, "a") as file:
        file.write((line if isinstance(line, str) else json.dumps(line)) + "\n")


def update(path, **fields):
    path.write_text(json.dumps(json.loads(path.read_text()) | fields))


def exited(run, **how):
    append(run / "faults.jsonl", {"t": 1, "event": "node.exit", "id": "n2", "node": 2, **how})


def halve(path):
    path.write_bytes(path.read_bytes()[: path.stat().st_size // 2])


PLANTED = {
    "broker n2 exited unexpectedly with signal 11": lambda run: exited(run, expected=False, signal=11),
    "broker n2 exited unexpectedly with code 1": lambda run: exited(run, expected=False, code=1),
    "broker n2 exited unexpectedly with signal 6": lambda run: exited(run, expected=True, signal=6),  # while it was being stopped
    "the watcher ended early": lambda run: append(run / "faults.jsonl", {"t": 1, "event": "client.exit", "id": "watch", "code": 3}),
    "the cluster was not whole": lambda run: update(run / "trial.json", unmet=[NEVER_RECOVERED]),
    "60 s later": lambda run: update(run / "verdict.json", verdict="unknown", reasons=[NEVER_RECOVERED]),  # as 274856e6 stored it
    "does not confirm: aborted-read in t-0": lambda run: append(
        run / "live.jsonl", {"event": "alarm", "property": "aborted-read", "topic": "t", "partition": 0, "text": "value 7"}
    ),
    "interrupted": lambda run: update(run / "trial.json", phases={}),
    "the required fault f99": lambda run: append(
        run / "faults.jsonl", {"t": 1, "event": "plan.done", "summary": {"required_missed": ["f99"]}}
    ),
    "the plan requires at least 99": lambda run: append(
        run / "faults.jsonl", {"t": 1, "event": "plan.done", "summary": {"min_faults": 99}}
    ),
    "is not a trace event": lambda run: append(run / "nodes" / "1" / "trace.jsonl", "garbage"),
    "c1-consumer-0.ohist is incomplete": lambda run: halve(run / "history" / "c1-consumer-0.ohist"),
    "c3-consumer-0.ohist is missing": lambda run: update(run / "trial.json", histories=["c3-consumer-0.ohist"]),
}


@pytest.mark.parametrize("reason", PLANTED)
def test_reasons_against_a_pass_are_read_from_the_directory_every_time(run, reason):
    PLANTED[reason](run)
    for _ in range(2):
        assert writer.judge(run) == UNKNOWN
        assert reason in writer.load(run)["sentence"]


def test_a_broker_that_a_fault_killed_is_no_crash(run):
    exited(run, expected=True, signal=9)
    assert writer.judge(run) == PASS


def test_an_interrupted_trial_of_an_application_is_unknown(run, tmp_path):
    (run / "app").mkdir()
    (run / "app" / "workload.json").write_text("{}")
    update(run / "trial.json", phases={})
    done = ordeal(tmp_path, "check", str(run))
    assert done.returncode == UNKNOWN and "interrupted" in done.stdout and not done.stderr, told(done)


def test_the_checker_alone_neither_passes_an_application_nor_replaces_its_verdict(run):
    (run / "app").mkdir()
    (run / "app" / "workload.json").write_text("{}")
    update(run / "verdict.json", verdict="fail")
    done = subprocess.run([paths.binary("ordeal-check"), run], capture_output=True, text=True)
    assert done.returncode == UNKNOWN and "tested an application" in done.stdout, told(done)
    assert writer.load(run)["verdict"] == "fail"


@pytest.mark.parametrize("name", ["faults.jsonl", "trial.json"])
def test_deep_nesting_is_rejected_with_its_file_and_the_verdict_stays(run, tmp_path, name):
    (run / name).write_text('{"schema":1,"t":1,"event":"fault.begin","id":' + "[" * 200_000 + "]" * 200_000 + "}\n")
    done = ordeal(tmp_path, "check", str(run))
    assert done.returncode == HARNESS and name in done.stderr and "256 levels" in done.stderr, told(done)
    assert len(done.stderr.splitlines()) == 1 and writer.load(run)["verdict"] == "pass"


ODD_VALUES = (None, True, -1, 0, 2**63 - 1, 2**64 - 1, 1e300, "", "\x1b[2J\ud800", [], {}, [[]], {"a": {}})


def with_odd_value(document, chance):
    """Replaces one value somewhere in a JSON document."""
    if not document or not isinstance(document, dict | list) or chance.random() < 0.1:
        return chance.choice(ODD_VALUES)
    key = chance.choice(list(document) if isinstance(document, dict) else range(len(document)))
    document[key] = with_odd_value(document[key], chance)
    return document


def corrupt(path, chance):
    data = path.read_bytes()
    how, at = chance.randrange(10), chance.randrange(len(data))
    if how == 0:
        path.write_bytes(data[:at])
    elif how == 1 or path.suffix == ".ohist":
        path.write_bytes(data[:at] + chance.randbytes(3) + data[at + 3 :])
    else:
        lines = data.splitlines() if path.suffix == ".jsonl" else [data]
        for line in chance.choices(range(len(lines)), k=2):
            lines[line] = json.dumps(with_odd_value(json.loads(lines[line]), chance)).encode()
        path.write_bytes(b"\n".join(lines) + b"\n")


@pytest.mark.parametrize("rounds", [20, pytest.param(600, marks=pytest.mark.long)])
def test_a_corrupt_directory_gets_a_verdict_or_a_message_and_never_a_crash(run, rounds):
    first = int(time.time()) * 1000 if rounds > 20 else 0
    names = ["trial.json", "faults.jsonl"] * 3 + ["nodes/1/trace.jsonl"] * 2 + ["history/c1-worker-0.ohist"]
    for seed in range(first, first + rounds):
        chance = random.Random(seed)
        path = run / chance.choice(names)
        intact = path.read_bytes()
        corrupt(path, chance)
        try:
            writer.judge(run)
        except OrdealError as error:
            assert error.code in (HARNESS, USAGE) and "cannot be checked" in error.message, (seed, path, error.message, error.detail)
        path.write_bytes(intact)


@pytest.mark.long
def test_run_and_check_agree_after_a_broker_crashed(tmp_path):
    child = start(tmp_path, "run", "--plan", "none", "--workload", "log", "--rate", "200", "--time", "5s")
    run = until_driving(tmp_path)
    started = (json.loads(line) for line in (run / "faults.jsonl").read_text().splitlines() if '"node.start"' in line)
    os.kill(next(event["pid"] for event in started if event["id"] == "n2"), signal.SIGSEGV)
    output = child.communicate(timeout=300)[0]
    assert child.returncode == UNKNOWN and "inconclusive: broker n2 exited unexpectedly with signal 11" in output, output
    assert any(event["event"] == "node.exit" and not event["expected"] for event in events(tmp_path))
    of_run = verdict(tmp_path)
    done = ordeal(tmp_path, "check", "latest")
    assert done.returncode == UNKNOWN, told(done)
    assert verdict(tmp_path) | {"checker": None} == of_run | {"checker": None}
