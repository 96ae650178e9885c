"""The faults of TLS, OAuth, ACLs and quotas. The workload then logs in as a user of its own, who is not a super user."""

import contextlib
import socket
import threading
import time
from collections.abc import Callable, Collection, Mapping
from dataclasses import replace
from pathlib import Path

from ordeal.credentials import Credentials
from ordeal.errors import OrdealError
from ordeal.injection.delegate import Fault, Injector, Missed, Superseded, in_parallel
from ordeal.kafka import admin, codec
from ordeal.kafka.client import Client
from ordeal.kafka.error_codes import first_error
from ordeal.kafka.routing import Router
from ordeal.kafka.security import AUTHORIZER, LoginFailed
from ordeal.testbed import dialer_process
from ordeal.testbed.nemesis import Nemesis

NEEDS = {"tls.rotate": "ssl", "token.expire": "sasl", "acl.revoke": "sasl", "quota.lower": "sasl"}  # in the name of the protocol
USER = "client"
PROBE_S, BEGIN_S, HEAL_S = 5, 30, 90
TOPIC, GROUP, BROKER, CLUSTER, TRANSACTION = 2, 3, 4, 4, 5
OPERATIONS = {"all": 2, "read": 3, "write": 4}
LITERAL, DENY, ALLOW = 3, 2, 3
TOPIC_AUTHORIZATION_FAILED = 29

# Checks one broker, and raises OrdealError or OSError if it does not respond.
Probe = Callable[[admin.Endpoint], bool]
RETRY_S = 0.1


class SecurityFaults(Injector):
    def __init__(
        self,
        verbs: Collection[str],
        cluster: Credentials,
        password: str,
        brokers: Mapping[int, admin.Endpoint],
        topic: str,
        reloading_listeners: Collection[str],
    ):
        """`cluster` has the super user's credentials, and `password` is that of USER. `reloading_listeners` are as in Target."""
        self.verbs = verbs
        self._reloading_listeners = reloading_listeners
        self._cluster, self._brokers, self._topic = cluster, brokers, topic
        self._user = replace(cluster.client, user=USER, password=password)
        self.clients = Credentials(cluster.directory / USER, self._user)
        self._locks = {verb: threading.Lock() for verb in verbs}
        self._resources = contextlib.ExitStack()
        self._connect: admin.Dial = socket.create_connection

    def broker_settings(self) -> dict[str, str]:
        settings = self.clients.issue_tokens(USER) if "token.expire" in self.verbs else {}
        return settings | ({"authorizer.class.name": AUTHORIZER} if "acl.revoke" in self.verbs else {})

    def attach(self, nemesis: Nemesis, directory: Path) -> None:
        self._connect = self._resources.enter_context(dialer_process.opened(nemesis, directory)).dial

    def close(self) -> None:
        self._resources.close()

    def prepare(self) -> None:
        if "acl.revoke" in self.verbs:
            grants = [_acl(resource, "all", ALLOW) for resource in (GROUP, CLUSTER, TRANSACTION, TOPIC)]
            self._change("CreateAcls", {"Creations": grants}, "Results", HEAL_S)
            self._await(lambda at: not self._denies(at, "write"), "granted the clients' rights", HEAL_S)

    def begin(self, fault: Fault) -> str:
        if not self._locks[fault.kind].acquire(blocking=False):
            raise Superseded(f"another {fault.kind} is active")
        try:
            return self._apply(fault, True)
        except OrdealError as error:
            self.heal(fault)
            raise Missed(error.message) from error

    def heal(self, fault: Fault) -> str:
        try:
            return self._apply(fault, False)
        finally:
            self._locks[fault.kind].release()

    def _apply(self, fault: Fault, begins: bool) -> str:
        limit_s = BEGIN_S if begins else HEAL_S
        if fault.kind == "acl.revoke":
            return self._revoke(fault.params.get("operation", "write"), begins, limit_s)
        if fault.kind == "quota.lower":
            return self._lower_quota(fault.params["bytes_per_s"], begins, limit_s)
        if fault.kind == "token.expire":
            return self._expire_token(begins, limit_s)
        return self._rotate() if begins else "the new certificate stays"

    def _revoke(self, operation: str, begins: bool, limit_s: float) -> str:
        denial = _acl(TOPIC, operation, DENY)
        if begins:
            self._change("CreateAcls", {"Creations": [denial]}, "Results", limit_s)
        else:
            anything = {"ResourceNameFilter": None, "PrincipalFilter": None, "HostFilter": None, "PatternTypeFilter": LITERAL}
            match = anything | {"ResourceTypeFilter": TOPIC, "Operation": denial["Operation"], "PermissionType": DENY}
            self._change("DeleteAcls", {"Filters": [match]}, "FilterResults", limit_s)
        effect = f"{'denied' if begins else 'allowed'} {operation} on topics to the clients"
        return self._await(lambda at: self._denies(at, operation) == begins, effect, limit_s)

    def _denies(self, at: admin.Endpoint, operation: str) -> bool:
        """Neither request has an effect, because the partition does not exist."""
        if operation == "write":
            request = {"Acks": 1, "TopicData": [{"Name": self._topic, "PartitionData": [{"Index": 2**31 - 1, "Records": []}]}]}
            (result,) = self._call(at, "Produce", 8, request, self._dial_as_user)["Responses"][0]["PartitionResponses"]
        else:
            (result,) = self._fetch(at, [2**31 - 1], 0)["Responses"][0]["Partitions"]
        return bool(result["ErrorCode"] == TOPIC_AUTHORIZATION_FAILED)

    def _fetch(self, at: admin.Endpoint, partitions: Collection[int], offset: int) -> codec.Values:
        wanted = [{"Partition": number, "FetchOffset": offset, "PartitionMaxBytes": 1 << 16} for number in partitions]
        return self._call(at, "Fetch", 11, {"Topics": [{"Topic": self._topic, "Partitions": wanted}]}, self._dial_as_user)

    def _lower_quota(self, rate: int, begins: bool, limit_s: float) -> str:
        changes = [{"Key": f"{side}_byte_rate", "Value": float(rate), "Remove": not begins} for side in ("producer", "consumer")]
        entry = {"Entity": [{"EntityType": "user", "EntityName": USER}], "Ops": changes}
        self._change("AlterClientQuotas", {"Entries": [entry]}, "Entries", limit_s)

        def throttles(at: admin.Endpoint) -> bool:
            return bool(self._fetch(at, [0], 0)["ThrottleTimeMs"])

        if begins:
            return self._await(throttles, f"throttled the clients to {rate:,} bytes/s", limit_s, any)
        return self._await(lambda at: not throttles(at), "stopped throttling", limit_s)

    def _expire_token(self, begins: bool, limit_s: float) -> str:
        tokens = self.clients.tokens
        assert tokens
        tokens.suspended = begins

        def rejects(at: admin.Endpoint) -> bool:
            try:
                self.clients.client.secure(self._connect(at, PROBE_S), at).close()
            except LoginFailed as error:
                if isinstance(error.__cause__, ValueError):
                    return True
                raise
            return False

        effect = "rejected the expired token" if begins else "accepted a new token"
        return self._await(lambda at: rejects(at) == begins, effect, limit_s + tokens.lifetime_s)

    def _rotate(self) -> str:
        keystore, certificate = self._cluster.rotate_certificate()
        nodes = {at: node for node, at in self._brokers.items()}

        def presents_it(at: admin.Endpoint) -> bool:
            with self._dial_as_admin(at, PROBE_S) as connection:
                if connection.getpeercert(binary_form=True) == certificate:  # type: ignore[attr-defined]
                    return True
            changes = [{"Name": f"listener.name.{name}.ssl.keystore.location", "Value": keystore} for name in self._reloading_listeners]
            if changes:
                resource = {"ResourceType": BROKER, "ResourceName": str(nodes[at]), "Configs": changes}
                self._call(at, "IncrementalAlterConfigs", 1, {"Resources": [resource]}, self._dial_as_admin)
            return False

        return self._await(presents_it, "presented the new certificate", BEGIN_S)

    def _dial_as_admin(self, at: admin.Endpoint, timeout_s: float) -> socket.socket:
        return self._cluster.client.secure(self._connect(at, timeout_s), at)

    def _dial_as_user(self, at: admin.Endpoint, timeout_s: float) -> socket.socket:
        return self._user.secure(self._connect(at, timeout_s), at)

    @staticmethod
    def _call(at: admin.Endpoint, api: str, version: int, request: codec.Values, dial: admin.Dial) -> codec.Values:
        return admin.call(at, api, version, request, PROBE_S, dial)

    def _change(self, api: str, request: codec.Values, results: str, limit_s: float) -> None:
        """The request is idempotent, so it is repeated after any error."""
        with contextlib.closing(Client(self._brokers, self._dial_as_admin, PROBE_S)) as client:
            response = Router(client).request(None, api, request, 1, limit_s, lambda response: not first_error(response))
        if code := first_error(response):
            cause = next((row["ErrorMessage"] for row in response.get(results, [response]) if row.get("ErrorMessage")), f"error {code}")
            raise OrdealError(f"{api} was not accepted within {limit_s:g} s: {cause}")

    def _await(self, probe: Probe, effect: str, limit_s: float, enough: Callable[[Collection[bool]], bool] = all) -> str:
        """Waits until the probe succeeds on enough of the brokers that respond, and returns the evidence."""

        def attempt(at: admin.Endpoint) -> bool | None:
            try:
                return probe(at)
            except OrdealError, OSError:
                return None

        deadline = time.monotonic() + limit_s
        while True:
            results = zip(self._brokers, in_parallel(attempt, self._brokers.values()), strict=True)
            found = {f"n{node}": result for node, result in results if result is not None}
            if found and enough(found.values()):
                return f"{', '.join(name for name in found if found[name])} {effect}"
            if time.monotonic() > deadline:
                lacking = ", ".join(name for name in found if not found[name])
                raise OrdealError(f"after {limit_s:g} s, " + (f"{lacking} had not {effect}" if found else "no broker responded"))
            time.sleep(RETRY_S)


def _acl(resource: int, operation: str, permission: int) -> codec.Values:
    where = {"ResourceType": resource, "ResourceName": "kafka-cluster" if resource == CLUSTER else "*", "ResourcePatternType": LITERAL}
    return where | {"Principal": f"User:{USER}", "Host": "*", "Operation": OPERATIONS[operation], "PermissionType": permission}
