"""`ordeal broker --control`, and the examples that use it."""

import contextlib
import http.client
import json
import os
import shutil
import subprocess

import pytest
from harness import ROOT, ordeal, told
from test_throwaway import started

from ordeal.kafka import admin


@pytest.fixture(scope="module")
def ready():
    with started("--nodes", "3", "--topic", "orders", "--control") as (child, facts):
        yield facts
        assert child.poll() is None


def post(ready, path, body="", **headers):
    with contextlib.closing(http.client.HTTPConnection(ready["control"].removeprefix("http://"))) as connection:
        connection.request("POST", path, body if isinstance(body, str) else json.dumps(body), headers)
        return (response := connection.getresponse()).status, json.load(response)


def test_a_fault_is_injected_awaited_and_ended(ready):
    fault = f"/faults/{post(ready, '/fail', {'api': 'Heartbeat', 'error': 'REBALANCE_IN_PROGRESS', 'times': None})[1]['id']}"
    assert post(ready, f"{fault}/wait", {"timeout": 0})[0] == 409
    assert admin.call(at := admin.endpoints(ready["bootstrap"])[0], "Heartbeat", 0, {})["ErrorCode"] == 27
    assert [post(ready, f"{fault}/{method}")[1]["fired"] for method in ("wait", "end")] == [1, 1]
    assert admin.call(at, "Heartbeat", 0, {})["ErrorCode"] != 27


def test_the_other_nodes_outlive_a_killed_one(ready):
    leader = post(ready, "/leader", {"topic": "orders"})[1]
    assert post(ready, "/kill", leader)[0] == 200 and post(ready, "/leader", {"topic": "orders"})[1]["node"] != leader["node"]
    assert post(ready, "/heal") == (200, {})


def test_it_is_closed_to_other_hosts_and_to_web_pages(ready):
    assert ready["control"].startswith("http://127.0.0.1:") and post(ready, "/kill", {"node": 1}, Origin="null")[0] == 403
    assert admin.call(admin.endpoints(ready["bootstrap"])[0], "ApiVersions", 0, {})["ApiKeys"]


@pytest.mark.parametrize(
    ("path", "body", "message"),
    [
        ("/stop", "", "does not exist"),
        ("/faults/999/end", "", "does not exist"),
        ("/kill", "{", "not JSON"),
        ("/kill", "[1]", "not an object"),
        ("/kill", {}, "missing a required argument: 'node'"),
        ("/kill", {"node": True}, "must be of type int"),
        ("/hold", {"api": "Produce", "topics": "a"}, "unexpected keyword argument 'topics'"),
        ("/delay", '{"api": "Produce", "seconds": NaN}', "cannot be nan"),
    ],
)
def test_a_bad_request_gets_its_cause(ready, path, body, message):
    status, document = post(ready, path, body)
    assert status == 400 and message in document["error"]


def test_a_bad_address_is_bad_usage(tmp_path):
    assert ordeal(tmp_path, "broker", "--port", "0", "--control", "70000").returncode == 64


@pytest.mark.long
@pytest.mark.parametrize(
    ("language", "command", "summary"),
    [("java", "mvn -B test", "Tests run: 2"), ("go", "go test -count=1", "PASS"), ("node", "npm install-test --no-audit", "pass 1")],
)
def test_the_examples_pass(ready, tmp_path, language, command, summary):
    if not shutil.which(tool := command.split()[0]):
        pytest.skip(f"no {tool} here")
    copy = shutil.copytree(ROOT / "docs" / "examples" / "faults" / language, tmp_path / language)
    given = {"BOOTSTRAP": ready["bootstrap"], "CONTROL": ready["control"]}
    done = subprocess.run(command.split(), cwd=copy, env=os.environ | given, capture_output=True, text=True)
    assert done.returncode == 0 and summary in done.stdout, told(done)
