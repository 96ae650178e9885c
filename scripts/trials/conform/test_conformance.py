"""Compares our broker's responses with Apache Kafka's, and tests that the comparison detects a single changed field."""

import contextlib
import json
import socket
from dataclasses import replace

import pytest
from harness import ordeal
from proxy import Proxy

from ordeal.conform import cases, compare, execution, generated, stage, stored
from ordeal.conform.cluster import Started
from ordeal.kafka import codec, roles, schema
from ordeal.kafka.primitives import Malformed
from ordeal.terminal import Terminal

SERVED = 66  # the number of APIs


def unexpected(result):
    found = (d for d in result["differences"] if not d["excused"])
    return "\n".join(f"{d['conversation']} {d['step']}.{d['field']}: recorded {d['kafka']}, now {d['other']}" for d in found)[:8000]


@pytest.mark.cpus(1)
@pytest.mark.ci
def test_responses_match_kafkas_except_for_the_known_differences(tmp_path):
    done = ordeal(tmp_path, "conform", "--json", "--junit", str(tmp_path / "junit.xml"))
    result = json.loads(done.stdout)
    assert not unexpected(result)
    assert not result["unneeded"], "take them out of known.yaml, then: ./ordeal conform --document"
    assert done.returncode == 0, done.stderr[-3000:]
    served = [row for row in result["apis"].values() if row["equal"]]
    assert len(served) == SERVED and not any(row["lacking"] for row in served)
    assert sum(row["equal"] for row in served) >= 2000
    assert (tmp_path / "junit.xml").read_text().count("<testcase") > 2000


@pytest.mark.alone
@pytest.mark.long
def test_a_live_kafka_responds_as_our_broker_does(tmp_path):
    done = ordeal(tmp_path, "conform", "--fresh", "--json", timeout_s=1700)
    assert not unexpected(json.loads(done.stdout))
    assert done.returncode == 0, done.stderr[-3000:]


def test_the_offset_queries_match_kafkas(tmp_path):
    done = ordeal(tmp_path, "conform", "generated/ListOffsets/*", "--json")
    result = json.loads(done.stdout)
    assert not unexpected(result)
    assert done.returncode == 0 and result["apis"]["ListOffsets"]["equal"] > 10, done.stderr[-3000:]


@pytest.fixture(scope="module")
def place(tmp_path_factory):
    with Started("ordeal", 1, {}, tmp_path_factory.mktemp("conform") / "cluster", Terminal()) as cluster:
        offered = stage.offered(cluster)
        there = stage.Stage(cluster, offered)
        there.prepare()
        yield cluster, there, offered


def leaves(values, path=()):
    """Returns every scalar of a decoded response, by its path."""
    if not isinstance(values, (dict, list)):
        return {path: values}
    inner = values.items() if isinstance(values, dict) else enumerate(values)
    return {at: leaf for name, value in inner for at, leaf in leaves(value, (*path, name)).items()}


@pytest.mark.long
def test_every_version_of_every_api_has_a_successful_response_with_data(place):
    _, _, offered = place
    wanted = {(api.name, v) for api in schema.apis().values() for v in api.versions if v in offered.get(api.key, schema.NONE)}
    wanted = {(name, v) for name, v in wanted if not name.startswith("Sasl")}  # a login is complete before its test case begins
    recorded = stored.Stored().load()
    for one in [*cases.written(), *generated.everything()]:
        for number, outcome in zip(one.steps_with_outcome(), recorded.find(one) or ()):
            step, response = one.steps[number - 1], outcome.get("answer")
            if step.api and response and (step.api.name, step.version) in wanted:
                lists = [value for value in response.values() if isinstance(value, list)]
                errors = [code for at, code in leaves(response).items() if str(at[-1]).endswith("ErrorCode")]
                if not any(errors) and (any(lists) or not lists):
                    wanted.remove((step.api.name, step.version))
    assert not wanted


class OneField:
    """Flips one bit in the first response of an API: the first bit after `share` of its length that changes exactly one field."""

    # Ids, texts and timestamps can have any value when they first occur.
    FREE = {*roles.TEXTS, *roles.NUMBERED, *roles.MEASURED, *roles.OF_QUORUM, *roles.TIMES, "TopicId", "ReplicaDirectoryId"}

    def __init__(self, api, share):
        self.api, self.share, self.changed = api, share, None

    def __call__(self, api, version, body):
        if api.name != self.api or self.changed:
            return body
        before, start = leaves(codec.decode(api.response, version, body)), int(self.share * len(body))
        of_all = api.name in ("ListGroups", "ListTransactions", "ListConfigResources")  # entries of other test cases are ignored
        for at in [*range(0 if of_all else start, len(body)), *range(start)]:
            other = body[:at] + bytes([body[at] ^ 1]) + body[at + 1 :]
            with contextlib.suppress(Malformed):
                after = leaves(codec.decode(api.response, version, other))
                places = [path for path in before | after if before.get(path, ...) != after.get(path, ...)]
                if len(places) == 1 and places[0][-1] not in self.FREE:
                    self.changed = places[0]
                    return other
        return body


@pytest.mark.long
def test_a_proxy_that_changes_one_field_is_detected_in_every_api(place, monkeypatch):
    cluster, there, offered = place
    plain = {c.api: c for c in generated.everything() if "/plain@" in c.name and schema.find(c.api).key in offered}
    assert len(plain) == SERVED
    direct = cluster.connect
    with contextlib.closing(Proxy(lambda: direct(1), None)) as proxy:
        monkeypatch.setattr(cluster, "connect", lambda node: socket.create_connection(proxy.address))

        def through(one, change, mark):
            proxy.change = change
            return execution.run(replace(one, name=f"{one.name}#{mark}"), cluster, there)

        for name, complete in plain.items():
            last = next(n for n, step in enumerate(complete.steps) if step.api and step.api.name == name)
            compared = replace(complete.steps[last], options=complete.steps[last].options | {"given": False})  # even if it only prepares
            one = replace(complete, steps=[*complete.steps[:last], compared])
            usual = through(one, OneField(None, 0), "usual")
            assert not compare.differences(one, usual, through(one, OneField(None, 0), "again")), name
            for share in (0, 0.3, 0.6, 0.9):
                change = OneField(name, share)
                assert compare.differences(one, usual, through(one, change, share)), f"{name}: {change.changed}"
