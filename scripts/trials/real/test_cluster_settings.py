"""A trial fits a user's cluster, and its verdict states how the tested settings differ from the cluster's own."""

import json

import pytest
from harness import UNTIL_CHECKED, ordeal, told, until, verdict
from user_clusters import write_plan

from ordeal import Broker, credentials
from ordeal.config import plans
from ordeal.kafka import admin, survey
from ordeal.targets.external import ExternalCluster
from ordeal.terminal import Terminal
from ordeal.trial import options

TOPIC, GROUP, ALL, ALLOW = 2, 3, 2, 3  # of ACLs
OWN = {survey.UNCLEAN: "true", "cleanup.policy": "compact"}


@pytest.fixture(scope="module")
def weak():
    with Broker(2, settings={"default.replication.factor": 1, survey.MIN_ISR: 1, "offsets.topic.replication.factor": 1}) as broker:
        configs = [{"Name": key, "Value": value} for key, value in OWN.items()]
        topic = {"Name": "orders", "NumPartitions": 1, "ReplicationFactor": 2, "Configs": configs}
        admin.call(admin.endpoints(broker.bootstrap)[0], "CreateTopics", 5, {"Topics": [topic]})
        admin.await_served(admin.endpoints(broker.bootstrap), ["orders"])
        yield broker


def fitted(broker, directory, more=""):
    target = ExternalCluster(options.of_command(f"ordeal run --target external --bootstrap {broker.bootstrap} {more}", directory))
    target.make_ready(Terminal())
    return target


def test_weaker_defaults_and_topics_are_named(weak, tmp_path):
    target = fitted(weak, tmp_path)
    defaults, topics = target.verdict_notes
    assert (target.spec.rf, target.spec.min_isr) == (2, 2) and "weaker (1 replica, min.insync.replicas=1)" in defaults
    assert "__consumer_offsets (1 replica" in topics and f"orders (min.insync.replicas=1, {survey.UNCLEAN}=true)" in topics
    assert any("topic orders" in line for line in target.not_covered())


@pytest.mark.parametrize(("more", "expected"), [("--cluster-defaults", (1, 1)), ("--like orders --min-isr 2", (2, 2)), ("--rf 1", (1, 1))])
def test_options_choose_the_replication(weak, tmp_path, more, expected):
    spec = fitted(weak, tmp_path, more).spec
    assert (spec.rf, spec.min_isr) == expected


def test_a_trial_takes_the_settings_of_a_topic_and_not_those_of_its_plan(weak, tmp_path):
    plan = write_plan(tmp_path, [], cluster={"nodes": 5, "config": {"replica.lag.time.max.ms": 700}})
    command = ("run", "--target", "external", "--bootstrap", weak.bootstrap, *plan, "--workload", "log", "--rate", "100", *UNTIL_CHECKED)
    assert "did you mean orders?" in ordeal(tmp_path, *command, "--like", "order").stderr
    done = ordeal(tmp_path, *command, "--like", "orders")
    assert done.returncode == 0 and "note: tested with the settings of orders, except cleanup.policy" in done.stdout, told(done)
    effective = json.loads((tmp_path / "latest" / "trial.json").read_text())["effective"]
    assert (effective[survey.UNCLEAN], effective[survey.MIN_ISR], effective["replication.factor"]) == ("true", "1", 2)
    note = verdict(tmp_path)["notes"][0]
    assert note.endswith("do not apply: nodes, replica.lag.time.max.ms") and note in (tmp_path / "latest" / "report.html").read_text()


def test_missing_rights_are_named_before_the_trial(built, tmp_path):
    for user in ("admin", "bob"):
        (tmp_path / user).write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanisms=PLAIN\nsasl.username={user}\nsasl.password=pw\n")
    with Broker(users={"admin": "pw", "bob": "pw"}, acls=True) as broker:
        at, dial = admin.endpoints(broker.bootstrap)[0], credentials.of_client_config(str(tmp_path / "admin")).client.dial
        command = ("run", "--target", "external", "--bootstrap", broker.bootstrap, "--client-config", str(tmp_path / "bob"))
        for granted, denied in ((None, "TOPIC"), (TOPIC, "GROUP"), (GROUP, "TRANSACTIONAL_ID")):
            if granted:
                acl = {"ResourceType": granted, "ResourceName": "*", "Principal": "User:bob", "Host": "*"}
                admin.call(at, "CreateAcls", 3, {"Creations": [acl | {"Operation": ALL, "PermissionType": ALLOW}]}, dial=dial)
            error = f"{denied}_AUTHORIZATION_FAILED"
            until(lambda error=error: error in ordeal(tmp_path, *command, "--promise", "exactly-once").stderr, 30, error)
        target = fitted(broker, tmp_path, f"--client-config {tmp_path / 'bob'}")
        assert (target.spec.workload, target.spec.order) == ("full", "at-least-once") and error in target.verdict_notes[-1]


def test_the_steps_of_every_built_in_plan_name_the_topic_of_the_trial(built):
    first, second = "ordeal-1-20270101T000000", "ordeal-1-20270102T000000"
    for name in plans.names():
        plan = plans.read(name)
        replayed = plans.parse(plans.parse(plan.text_for_topic(first).encode(), name).text_for_topic(second).encode(), name)
        assert str(replayed.fields).replace(second, "t") == str(plan.fields) and "(t/" not in str(replayed.fields), name
