"""The control API of `ordeal broker --control`."""

import contextlib
import http.client
import itertools
import json
import random
import socket

import pytest
from harness import ordeal
from test_throwaway import started

from ordeal import Broker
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
        ("/delay", '{"api": "Produce", "seconds": NaN}', "not JSON"),
        ("/delay", {"api": "Produce", "seconds": -1}, "seconds cannot be -1"),
        ("/kill", {"node": 2**64 - 1}, "must be of type int"),
        ("/kill", '{"node": ' + "[" * 30_000 + "]" * 30_000 + "}", "nested more than"),
        ("/kill", " " * 10**7, "too long"),
    ],
    ids=lambda value: str(value)[:30],
)
def test_a_bad_request_gets_its_cause(ready, path, body, message):
    status, document = post(ready, path, body)
    assert status == 400 and message in document["error"]


def exchange(ready, *pieces):
    """Returns the status and the body of the last response."""
    with socket.create_connection(admin.endpoints(ready["control"].removeprefix("http://"))[0]) as connection:
        for piece in pieces:
            connection.sendall(piece)
        connection.shutdown(socket.SHUT_WR)
        with connection.makefile("rb") as received:
            head, body = received.read().split(b"\r\n\r\n")[-2:]
    return int(head.split()[1]), json.loads(body)


def test_a_body_has_the_same_effect_however_it_is_chunked_and_sent(ready):
    chance, body = random.Random(1), json.dumps({"topic": "orders", "partition": 7}).encode()

    def split(data):
        cuts = sorted({0, len(data), *chance.sample(range(len(data)), chance.randrange(9))})
        return [data[start:end] for start, end in itertools.pairwise(cuts)]

    for _ in range(50):
        chunks = b"".join(b"%x\r\n%s\r\n" % (len(chunk), chunk) for chunk in [*split(body), b""])
        headers = b"Transfer-Encoding: chunked\r\n" + chance.choice((b"", b"Expect: 100-continue\r\n", b"Upgrade: h2c\r\n"))
        status, document = exchange(ready, *split(b"POST /leader HTTP/1.1\r\n" + headers + b"\r\n" + chunks))
        assert (status, document["error"]) == (400, "the partition orders/7 does not exist")


def test_a_corrupt_request_gets_an_error_or_a_result(ready):
    chance, statuses = random.Random(2), set()
    valid = b'POST /leader HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n13\r\n{"topic": "orders"}\r\n0\r\n\r\n'
    for _ in range(500):
        at = chance.randrange(len(valid))
        status, document = exchange(ready, valid[:at] + chance.randbytes(chance.randrange(3)) + valid[at + chance.choice((0, 1, 99)) :])
        assert set(document) == {"node"} if status == 200 else document["error"]
        statuses.add(status)
    assert {200, 400} <= statuses <= {200, 400, 405}


def test_arbitrary_arguments_get_an_error_or_a_fault(ready):
    chance, statuses = random.Random(3), set()
    names = ("error", "topic", "partition", "group", "transactional_id", "client", "times", "applied", "seconds", "other")
    values = (None, True, 0, 1, -1, 2**31, 2**63, 0.5, 1e300, "", "orders", "NOT_COORDINATOR", "\0", "\ud800", "é" * 5000, [], {"a": 1})
    for _ in range(500):
        arguments = {name: chance.choice(values) for name in chance.sample(names, chance.randrange(3))}
        arguments["api"] = chance.choice(("Produce", "TxnOffsetCommit", chance.choice(values)))
        status, document = post(ready, chance.choice(("/fail", "/hold", "/delay", "/expect", "/lose_response")), arguments)
        assert "id" in document if status == 200 else document["error"] and status == 400, arguments
        statuses.add(status)
    assert statuses == {200, 400} and post(ready, "/heal") == (200, {})


def test_without_the_option_only_the_parent_can_use_the_api(built):
    with Broker() as broker:
        private = {"control": broker._running().url.rpartition("/")[0]}
        assert not broker.control and post(private, "/kill", {"node": 1})[0] == 403 and broker.pids


def test_a_bad_address_is_bad_usage(tmp_path):
    assert ordeal(tmp_path, "broker", "--port", "0", "--control", "70000").returncode == 64
