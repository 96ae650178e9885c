"""The requests with which tests set and probe a broker's access restrictions."""

import contextlib

from ordeal import OrdealError
from ordeal.kafka import admin
from ordeal.kafka.security import AUTHORIZER, ClientSecurity

ACLS = {"authorizer.class.name": AUTHORIZER, "super.users": "User:ANONYMOUS"}
PLAINTEXT = ClientSecurity()
DENY, GROUP, CLUSTER, TOPIC_AUTHORIZATION_FAILED = 2, 3, 4, 29


def is_served(at, client=PLAINTEXT):
    with contextlib.suppress(OrdealError):
        return bool(admin.call(at, "Metadata", 1, {"Topics": []}, dial=client.dial)["Brokers"])
    return False


def may_create_topic(at, client):
    request = {"Topics": [{"Name": "new", "NumPartitions": 1, "ReplicationFactor": 1}], "timeoutMs": 20000, "validateOnly": True}
    code = admin.call(at, "CreateTopics", 4, request, dial=client.dial)["Topics"][0]["ErrorCode"]
    assert code in (0, TOPIC_AUTHORIZATION_FAILED)
    return code == 0


def acl(at, principal, client=PLAINTEXT, **fields):
    """By default, it allows everything on all topics."""
    entry = {"ResourceType": 2, "ResourceName": "*", "Principal": principal, "Host": "*", "Operation": 2, "PermissionType": 3} | fields
    assert admin.call(at, "CreateAcls", 3, {"Creations": [entry]}, dial=client.dial)["Results"][0]["ErrorCode"] == 0


def alter(at, key, value, client=PLAINTEXT):
    """Changes a setting of broker 1, and returns the error code."""
    change = {"ResourceType": 4, "ResourceName": "1", "Configs": [{"Name": key, "ConfigOperation": 0, "Value": str(value)}]}
    return admin.call(at, "IncrementalAlterConfigs", 1, {"Resources": [change]}, dial=client.dial)["Responses"][0]["ErrorCode"]
