"""An administrator's changes of settings, quotas, credentials and ACLs. Each is read back from the leader of the case's partition."""

import itertools
import random
from collections.abc import Mapping
from typing import ClassVar

from ordeal.defects.finding import Circumstance
from ordeal.kafka import codec
from ordeal.kafka.differences import ABSENT
from ordeal.situations import disturbances
from ordeal.situations.clients.logs import batch_of
from ordeal.situations.cluster import Cluster, only
from ordeal.situations.episode import GROUP, TOPIC
from ordeal.situations.outcomes import NotReached, Unsupported
from ordeal.situations.search.operations.logs import LogClients
from ordeal.situations.search.run import Difference, Run, View

SET, DELETE, APPEND, SUBTRACT = range(4)  # the operations of IncrementalAlterConfigs
LARGE_BYTES = 20_000
SETTINGS = {
    TOPIC: {
        "max.message.bytes": (LARGE_BYTES // 2, 10 * LARGE_BYTES, -1),
        "delete.retention.ms": (0, 2**40, "soon"),
        "min.cleanable.dirty.ratio": (0.25, 1, 2),
        "leader.replication.throttled.replicas": ("7:8", "7:9,8:9", ""),
    },
    GROUP: {"consumer.heartbeat.interval.ms": (6000, 7000, 1), "share.auto.offset.reset": ("earliest", "latest", "never")},
}
BARRIER = "file.delete.delay.ms"  # any value of it is harmless
QUOTAS = ("producer_byte_rate", "consumer_byte_rate")
SCRAM_SHA_256, SCRAM_SHA_512 = 1, 2
ANY, LITERAL, PREFIXED, READ, WRITE, DENY, ALLOW = 1, 3, 4, 3, 4, 2, 3  # of ACLs


class AdminClients(LogClients):
    OPERATIONS: ClassVar[Mapping[str, float]] = {
        "alter_settings": 5, "alter_quotas": 3, "alter_credentials": 3, "alter_acls": 2, "add_partitions": 1, "write_large": 1,
        "describe_settings": 1, "describe_entities": 1,
    }  # fmt: skip
    CHECKS = ("describe_settings", "describe_entities", "write_large")
    DISTURBANCES = (disturbances.ELECTION, disturbances.REBUILD, disturbances.MOVE)

    def __init__(self, run: Run, first_timestamp: int):
        super().__init__(run, first_timestamp)
        (self._at,) = self.partitions
        self._entity = f"{run.name}.entity"  # no client has this name
        self._credentials: set[str] = set()
        self._barriers, self._is_current = itertools.count(60_001), True

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        cluster.need("AlterUserScramCredentials")
        if not cluster.has_metadata_log:
            raise Unsupported("the brokers may apply changes in any order")

    def _alter(self, api: str, request: codec.Values, what: str) -> bool:
        """Returns whether the change was accepted."""
        self._is_current = False
        return not self.run.call(None, api, request, what).error

    def _await_changes(self) -> None:
        """A broker applies the metadata log in order, so one that has a new setting has all earlier changes."""
        if self._is_current:
            return
        value = str(next(self._barriers))
        with self.run.uncompared():
            self.run.configure_topic(self._at, {BARRIER: value})
            if not self.run.soon(lambda: only(self._settings(TOPIC, [BARRIER]), "Results", "Configs")["Value"] == value):
                raise NotReached("a leader did not apply a setting in time")
        self._is_current = True

    def _settings(self, resource_type: int, keys: list[str]) -> codec.Values:
        resource = {"ResourceType": resource_type, "ResourceName": self.run.name, "ConfigurationKeys": keys}
        return self.run.call(self._at, "DescribeConfigs", {"Resources": [resource]}, "describe the settings").body

    def alter_settings(self, chance: random.Random) -> None:
        resource_type, configs = chance.choice((TOPIC, TOPIC, GROUP)), []
        for key in chance.sample(sorted(SETTINGS[resource_type]), chance.randint(1, 2)):
            operation = chance.choice((SET, SET, DELETE, *[APPEND, SUBTRACT] * key.endswith("replicas")))
            [value] = chance.choices(SETTINGS[resource_type][key], (5, 5, 1))
            configs.append({"Name": key, "ConfigOperation": operation, "Value": None if operation == DELETE else str(value)})
        resource = {"ResourceType": resource_type, "ResourceName": self.run.name, "Configs": configs}
        self._alter("IncrementalAlterConfigs", {"Resources": [resource], "ValidateOnly": chance.random() < 0.1}, "change settings")

    def alter_quotas(self, chance: random.Random) -> None:
        entity = [{"EntityType": kind, "EntityName": self._entity} for kind in chance.choice((["client-id"], ["client-id", "user"]))]
        keys = chance.sample(QUOTAS, chance.randint(1, 2))
        changes = [{"Key": key, "Value": float(chance.randrange(1, 10**6)), "Remove": chance.random() < 0.4} for key in keys]
        self._alter("AlterClientQuotas", {"Entries": [{"Entity": entity, "Ops": changes}]}, "change quotas")

    def alter_credentials(self, chance: random.Random) -> None:
        credential = {"Name": self._entity, "Mechanism": chance.choice((SCRAM_SHA_256, SCRAM_SHA_512))}
        secret = {"Iterations": chance.randint(4096, 8192), "Salt": chance.randbytes(16), "SaltedPassword": chance.randbytes(32)}
        name = _name_of(credential)
        if chance.random() < 0.4:
            self.run.cluster.deleted_credentials.add(name)
            self._credentials.discard(name)
            self._alter("AlterUserScramCredentials", {"Deletions": [credential]}, "delete a credential")
        elif self._alter("AlterUserScramCredentials", {"Upsertions": [credential | secret]}, "set a credential"):
            self._credentials.add(name)

    def alter_acls(self, chance: random.Random) -> None:
        pattern, operation = chance.choice((LITERAL, PREFIXED)), chance.choice((READ, WRITE))
        if chance.random() < 0.4:
            self._alter("DeleteAcls", {"Filters": [self._acl_filter() | {"PatternTypeFilter": pattern}]}, "delete ACLs")
        else:
            resource = {"ResourceType": TOPIC, "ResourceName": self._entity, "ResourcePatternType": pattern}
            entry = {
                "Principal": f"User:{self._entity}",
                "Host": "*",
                "Operation": operation,
                "PermissionType": chance.choice((ALLOW, DENY)),
            }
            self._alter("CreateAcls", {"Creations": [resource | entry]}, "create an ACL")

    def _acl_filter(self) -> codec.Values:
        names = {"ResourceNameFilter": self._entity, "PrincipalFilter": None, "HostFilter": None}
        return names | {"ResourceTypeFilter": TOPIC, "PatternTypeFilter": ANY, "Operation": ANY, "PermissionType": ANY}

    def add_partitions(self, chance: random.Random) -> None:
        topics = [{"Name": self._at.topic, "Count": chance.randint(1, 3), "Assignments": None}]
        self._alter("CreatePartitions", {"Topics": topics, "TimeoutMs": 2000, "ValidateOnly": chance.random() < 0.2}, "add partitions")

    def write_large(self, chance: random.Random) -> None:
        """With any codec, the batch is larger than the lower limit."""
        self._await_changes()
        self.send(self.logs[0], batch_of({"large": chance.randbytes(LARGE_BYTES).hex()}), None)

    def describe_settings(self, chance: random.Random) -> None:
        self._await_changes()
        for resource_type, settings in SETTINGS.items():
            self._settings(resource_type, list(settings))
        self.run.call(self._at, "Metadata", {"Topics": [{"Name": self._at.topic}], "AllowAutoTopicCreation": False}, "describe the topic")

    def describe_entities(self, chance: random.Random) -> None:
        self._await_changes()
        components = [{"EntityType": "client-id", "MatchType": 0, "Match": self._entity}]
        self.run.call(self._at, "DescribeClientQuotas", {"Components": components}, "describe the quotas")
        self.run.call(self._at, "DescribeAcls", self._acl_filter(), "describe the ACLs")
        self._describe_credentials()

    def _describe_credentials(self) -> None:
        api, what = "DescribeUserScramCredentials", "describe the credentials"

        def view() -> View:
            results = self.run.call(self._at, api, {"Users": [{"Name": self._entity}]}, what).body.get("Results", ())
            return {_name_of(row): row["Iterations"] for result in results for row in result["CredentialInfos"]}

        try:
            self.run.compare(api, what, view)
        except Difference as difference:
            is_missing = ABSENT in (difference.expected, difference.found) and difference.field in self._credentials
            if is_missing and difference.field in self.run.cluster.deleted_credentials:
                difference.circumstance = Circumstance.CREDENTIAL_LOST
            raise


def _name_of(credential: codec.Values) -> str:
    return f"the credential of mechanism {credential['Mechanism']}"
