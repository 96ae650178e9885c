"""The authorization matrix: every API is sent by principals with different ACLs, on a broker with SASL and an authorizer.

A case is named `access/API/USER@VERSION`. The steps before and after its request run as the super user.
"""

import re
from collections.abc import Iterator
from typing import Any

from ordeal import layout
from ordeal.conform import generated
from ordeal.conform.cases import Case, newest, to_step
from ordeal.kafka import schema
from ordeal.kafka.security import AUTHORIZER, ClientSecurity, jaas_entry

ADMIN, ANONYMOUS, ANONYMOUS_PORT = "admin", "anonymous", 9095
TOPIC, GROUP, CLUSTER, TRANSACTION = 2, 3, 4, 5
ALL, LITERAL, PREFIXED, DENY, ALLOW = 2, 3, 4, 2, 3
OPERATIONS = dict(enumerate(("read", "write", "create", "delete", "alter", "describe", "cluster_action", "describe_configs",
                             "alter_configs", "idempotent_write"), 3))  # fmt: skip
# Each user has one operation on some resource types. One more is described in acls().
GRANTS = {name: (operation, (TOPIC, GROUP, CLUSTER, TRANSACTION)) for operation, name in OPERATIONS.items()} | {
    "no_topics": (ALL, (GROUP, TRANSACTION)),
    "no_groups": (ALL, (TOPIC, TRANSACTION)),
    "only_cluster": (ALL, (CLUSTER,)),
    "no_acl": (ALL, ()),
}
USERS = (ADMIN, *GRANTS, "prefixed")
AT_OLDEST_VERSION = ("no_acl", "no_topics")
LEFT_OUT = re.compile("ApiVersions|DelegationToken|TopologyDescription|Telemetry|ShareGroupState")  # open to all, or not advertised
REQUESTS = {"DescribeAcls": {"PrincipalFilter": "User:prefixed"}}  # other cases create ACLs concurrently


def security_of(user: str) -> ClientSecurity:
    return ClientSecurity() if user == ANONYMOUS else ClientSecurity(mechanism="PLAIN", user=user, password=user)


def broker_settings() -> dict[str, str]:
    ports = {"CLIENT": layout.CLIENT_PORT, "REPLICATION": layout.REPLICATION_PORT, "CONTROLLER": layout.CONTROLLER_PORT}
    entry = jaas_entry("PLAIN", {"username": ADMIN, "password": ADMIN} | {f"user_{user}": user for user in USERS})
    return {f"listener.name.{name.lower()}.plain.sasl.jaas.config": entry for name in ports} | {
        "listeners": ",".join(f"{name}://{layout.node_address(1)}:{port}" for name, port in (ports | {"OPEN": ANONYMOUS_PORT}).items()),
        "listener.security.protocol.map": "OPEN:PLAINTEXT," + ",".join(f"{name}:SASL_PLAINTEXT" for name in ports),
        "sasl.enabled.mechanisms": "PLAIN",
        "sasl.mechanism.inter.broker.protocol": "PLAIN",
        "sasl.mechanism.controller.protocol": "PLAIN",
        "authorizer.class.name": AUTHORIZER,
        "super.users": f"User:{ADMIN}",
    }


def acls() -> Iterator[dict[str, Any]]:
    """The user `prefixed` may do everything to the resources of the test cases, whose names start with c, except describe groups."""

    def acl(user: str, resource: int, name: str, operation: int, pattern: int = LITERAL, permission: int = ALLOW) -> dict[str, Any]:
        where = {"ResourceType": resource, "ResourceName": name, "ResourcePatternType": pattern}
        return where | {"Principal": f"User:{user}", "Host": "*", "Operation": operation, "PermissionType": permission}

    for user, (operation, resources) in GRANTS.items():
        yield from (acl(user, resource, "kafka-cluster" if resource == CLUSTER else "*", operation) for resource in resources)
    yield from (acl("prefixed", resource, "c", ALL, PREFIXED) for resource in (TOPIC, GROUP, TRANSACTION))
    yield acl("prefixed", GROUP, "*", 8, permission=DENY)


def everything() -> Iterator[Case]:
    for name, seed in generated.seeds().items():
        api = schema.find(name)
        if LEFT_OUT.search(name):
            continue
        request = (seed.get("with") or {}) | REQUESTS.get(name, {})
        for user in (ANONYMOUS, *USERS):
            for version in sorted({newest(api), *([api.versions[0]] if user in AT_OLDEST_VERSION else [])}):
                rows = [*seed.get("before", []), {name: request, "version": version, "user": user}, *seed.get("after", [])]
                steps = [to_step(row, "", 0, f"{generated.FILE.name}, {name}") for row in rows]
                yield Case(f"access/{name}/{user}@{version}", name, version, steps, secured=True)
