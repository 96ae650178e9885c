"""An administrator's changes of settings, quotas, credentials and ACLs. Each is read back from the leader of the case's partition."""

import itertools
import random
from collections import Counter
from collections.abc import Mapping
from typing import ClassVar

from ordeal.defects.finding import Circumstance
from ordeal.kafka import codec
from ordeal.kafka.differences import ABSENT
from ordeal.kafka.error_codes import Error, name_of
from ordeal.situations import disturbances
from ordeal.situations.clients.logs import FILLER, batch_of
from ordeal.situations.cluster import Cluster, only
from ordeal.situations.episode import APPEND, DELETE, GROUP, SET, SUBTRACT, TOPIC
from ordeal.situations.outcomes import NotReached, Unsupported
from ordeal.situations.search.operations.logs import LogClients
from ordeal.situations.search.run import Difference, Run, View

LARGE_BYTES = 20_000
SETTINGS = {
    TOPIC: {
        "max.message.bytes": (LARGE_BYTES // 2, 10 * LARGE_BYTES, -1),
        "delete.retention.ms": (0, 2**40, "soon"),
        "min.cleanable.dirty.ratio": (0.25, 1.0, 2),
        "leader.replication.throttled.replicas": ("7:8", "7:9,8:9", "7:8,7:9"),
    },
    GROUP: {"consumer.heartbeat.interval.ms": (6000, 7000, 1), "share.auto.offset.reset": ("earliest", "latest", "never")},
}
BARRIER = "file.delete.delay.ms"  # any value of it is harmless
QUOTAS = ("producer_byte_rate", "consumer_byte_rate")
SCRAM_SHA_256, SCRAM_SHA_512 = 1, 2
OWN_SOURCES = (1, 8)  # of settings that a topic or a group has itself
ENTITY_TYPES = (("client-id",), ("client-id", "user"), ("user",))
ANY, MATCH, LITERAL, PREFIXED, READ, WRITE, DENY, ALLOW = 1, 2, 3, 4, 3, 4, 2, 3  # of ACLs
VALIDATED_SHARE = 0.1  # of the changes of settings; these must have no effect
DELETION_SHARE = 0.4  # of the changes of credentials and ACLs, so that some of them remain
STRICT_SHARE = 0.3  # of the descriptions of quotas


class AdminClients(LogClients):
    OPERATIONS: ClassVar[Mapping[str, float]] = {
        "alter_settings": 5, "alter_quotas": 3, "alter_credentials": 3, "alter_acls": 2, "write_large": 1,
        "describe_settings": 1, "describe_entities": 1,
    }  # fmt: skip
    CHECKS = ("describe_settings", "describe_entities", "write_large")
    DISTURBANCES = (disturbances.ELECTION, disturbances.REBUILD, disturbances.MOVE)

    def __init__(self, run: Run, first_timestamp: int):
        super().__init__(run, first_timestamp)
        (self._at,) = self.partitions
        self._entity = f"{run.name}.entity"  # no client has this name
        # What the accepted changes predict:
        self._values: dict[int, dict[str, set[str]]] = {resource_type: {} for resource_type in SETTINGS}  # as the elements of a list
        self._quotas: dict[tuple[tuple[str, ...], str], float] = {}  # by the types of the entity and the key
        self._credentials: View = {}
        self._acls: set[tuple[int, int, int]] = set()
        self._barriers, self._is_current = itertools.count(60_001), True

    @classmethod
    def need(cls, cluster: Cluster) -> None:
        cluster.need("AlterUserScramCredentials")
        if not cluster.orders_changes:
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
        resource_type, configs = chance.choice((TOPIC, TOPIC, GROUP)), list[codec.Values]()
        for key in chance.sample(sorted(SETTINGS[resource_type]), chance.randint(1, 2)):
            operation = chance.choice((SET, SET, DELETE, APPEND, SUBTRACT) if key.endswith("replicas") else (SET, SET, DELETE))
            [value] = chance.choices(SETTINGS[resource_type][key], (5, 5, 1))
            configs.append({"Name": key, "ConfigOperation": operation, "Value": None if operation == DELETE else str(value)})
        resource = {"ResourceType": resource_type, "ResourceName": self.run.name, "Configs": configs}
        is_validated = chance.random() < VALIDATED_SHARE
        is_accepted = self._alter("IncrementalAlterConfigs", {"Resources": [resource], "ValidateOnly": is_validated}, "change settings")
        for config in configs if is_accepted and not is_validated else ():
            before, given = self._values[resource_type].get(config["Name"], set()), _elements(config["Value"])
            after = {SET: given, DELETE: set(), APPEND: before | given, SUBTRACT: before - given}
            self._values[resource_type][config["Name"]] = after[config["ConfigOperation"]]

    def alter_quotas(self, chance: random.Random) -> None:
        types = chance.choice(ENTITY_TYPES)
        values = {key: chance.choice((0, *chance.sample(range(1, 10**6), 2))) for key in chance.sample(QUOTAS, chance.randint(1, 2))}
        entity = [{"EntityType": kind, "EntityName": self._entity} for kind in types]
        changes = [{"Key": key, "Value": float(value), "Remove": not value} for key, value in values.items()]
        if self._alter("AlterClientQuotas", {"Entries": [{"Entity": entity, "Ops": changes}]}, "change quotas"):
            self._quotas |= {(types, key): float(value) for key, value in values.items()}

    def alter_credentials(self, chance: random.Random) -> None:
        credential = {"Name": self._entity, "Mechanism": chance.choice((SCRAM_SHA_256, SCRAM_SHA_512))}
        secret = {"Iterations": chance.randint(4096, 8192), "Salt": chance.randbytes(16), "SaltedPassword": chance.randbytes(32)}
        name = _name_of(credential)
        if chance.random() < DELETION_SHARE:
            self.run.cluster.activity.effects[f"deletion of {name}"] += 1
            if self._alter("AlterUserScramCredentials", {"Deletions": [credential]}, "delete a credential"):
                self._credentials.pop(name, None)
        elif self._alter("AlterUserScramCredentials", {"Upsertions": [credential | secret]}, "set a credential"):
            self._credentials[name] = secret["Iterations"]

    def alter_acls(self, chance: random.Random) -> None:
        pattern, operation, permission = map(chance.choice, ((LITERAL, PREFIXED), (READ, WRITE), (ALLOW, DENY)))
        if chance.random() < DELETION_SHARE:
            if self._alter("DeleteAcls", {"Filters": [self._acl_filter() | {"PatternTypeFilter": pattern}]}, "delete ACLs"):
                self._acls = {one for one in self._acls if one[0] != pattern}
            return
        resource = {"ResourceType": TOPIC, "ResourceName": self._entity, "ResourcePatternType": pattern}
        entry = {"Principal": f"User:{self._entity}", "Host": "*", "Operation": operation, "PermissionType": permission}
        if self._alter("CreateAcls", {"Creations": [resource | entry]}, "create an ACL"):
            self._acls.add((pattern, operation, permission))

    def _acl_filter(self) -> codec.Values:
        names = {"ResourceNameFilter": self._entity, "PrincipalFilter": None, "HostFilter": None}
        return names | {"ResourceTypeFilter": TOPIC, "PatternTypeFilter": ANY, "Operation": ANY, "PermissionType": ANY}

    def write_large(self, chance: random.Random) -> None:
        """With any codec, the batch is larger than the lower limit. A broker describes a setting before its logs have it."""
        batch = batch_of({FILLER: chance.randbytes(LARGE_BYTES).hex()})
        is_too_large = self._values[TOPIC].get("max.message.bytes") == {str(LARGE_BYTES // 2)}

        def view() -> View:
            return {"ErrorCode": name_of(self.logs[0].produce(batch).error)}

        predicted = {"ErrorCode": name_of(Error.MESSAGE_TOO_LARGE if is_too_large else Error.NONE)}
        self.run.compare("Produce", "write a large batch", view, predicted=predicted)

    def describe_settings(self, chance: random.Random) -> None:
        self._await_changes()
        for resource_type, settings in SETTINGS.items():
            described = only(self._settings(resource_type, list(settings)), "Results")
            if not described["ErrorCode"]:
                found = {row["Name"]: _elements(row["Value"]) for row in described["Configs"] if row["ConfigSource"] in OWN_SOURCES}
                self.run.expect("DescribeConfigs", "describe the settings", _joined(self._values[resource_type]), _joined(found))

    def describe_entities(self, chance: random.Random) -> None:
        self._await_changes()
        self._describe_quotas(chance.choice(ENTITY_TYPES), is_strict=chance.random() < STRICT_SHARE)
        self._describe_acls(chance.choice((ANY, MATCH)))
        self._describe_credentials()

    def _describe_quotas(self, types: tuple[str, ...], is_strict: bool) -> None:
        api, what = "DescribeClientQuotas", "describe the quotas"
        components = [{"EntityType": kind, "MatchType": 0, "Match": self._entity} for kind in types]
        reply, found = self.run.call(self._at, api, {"Components": components, "Strict": is_strict}, what), View()
        for entry in reply.ok()["Entries"] or ():
            of = sorted(one["EntityType"] for one in entry["Entity"])
            found |= {f"{row['Key']} of {' and '.join(of)}": row["Value"] for row in entry["Values"]}
        matching = {name: value for name, value in self._quotas.items() if (name[0] == types if is_strict else {*types} <= {*name[0]})}
        self.run.expect(api, what, {f"{key} of {' and '.join(of)}": value for (of, key), value in matching.items() if value}, found)

    def _describe_acls(self, pattern: int) -> None:
        """A longer name matches only the prefixed ones."""
        request = self._acl_filter() | {
            "PatternTypeFilter": pattern,
            "ResourceNameFilter": self._entity + ("x" if pattern == MATCH else ""),
        }
        reply = self.run.call(self._at, "DescribeAcls", request | {"PrincipalFilter": f"User:{self._entity}"}, "describe the ACLs")
        if not reply.error:
            found = [
                (row["PatternType"], acl["Operation"], acl["PermissionType"]) for row in reply.body["Resources"] for acl in row["Acls"]
            ]
            predicted = [one for one in self._acls if pattern == ANY or one[0] == PREFIXED]
            self.run.expect("DescribeAcls", reply.request, {"the list of ACLs": sorted(predicted)}, {"the list of ACLs": sorted(found)})

    def _describe_credentials(self) -> None:
        api, what = "DescribeUserScramCredentials", "describe the credentials"

        def view() -> View:
            results = self.run.call(self._at, api, {"Users": [{"Name": self._entity}]}, what).body.get("Results", ())
            return {_name_of(row): row["Iterations"] for result in results for row in result["CredentialInfos"]}

        try:
            self.run.compare(api, what, view, predicted=self._credentials.copy())
        except Difference as difference:
            if is_lost_credential(difference, self.run.cluster.activity.effects):
                difference.circumstance = Circumstance.CREDENTIAL_LOST
            raise


def is_lost_credential(difference: Difference, effects: Counter[str]) -> bool:
    return difference.found == ABSENT and effects[f"deletion of {difference.field}"] > 0


def _elements(value: str | None) -> set[str]:
    return set(filter(None, (value or "").split(",")))


def _joined(settings: Mapping[str, set[str]]) -> View:
    return {key: ",".join(sorted(elements)) for key, elements in settings.items() if elements}


def _name_of(credential: codec.Values) -> str:
    return f"the credential of mechanism {credential['Mechanism']}"
