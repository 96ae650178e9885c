"""Finds out before a trial whether a user's cluster permits its topics, groups and transactions.

Only a denial or an impossible setting counts. Any other failure may be a defect, which the trial must not avoid.
"""

import time

from ordeal.config.spec import Spec
from ordeal.errors import OrdealError
from ordeal.kafka.codec import Values
from ordeal.kafka.routing import GROUP_KEY, TRANSACTION_KEY
from ordeal.kafka.survey import MIN_ISR, Call, Survey, number
from ordeal.targets.external.replication import INTERNAL
from ordeal.terminal import count

REFUSALS = {
    29: "TOPIC_AUTHORIZATION_FAILED",
    30: "GROUP_AUTHORIZATION_FAILED",
    31: "CLUSTER_AUTHORIZATION_FAILED",
    44: "POLICY_VIOLATION",
    53: "TRANSACTIONAL_ID_AUTHORIZATION_FAILED",
}
CREATION_S = 5
CREATION_POLL_S = 0.2  # each attempt is a request to a user's cluster


class Probe:
    def __init__(self, spec: Spec, cluster: Survey, call: Call):
        self._spec, self._cluster, self._call = spec, cluster, call
        self._name = f"{spec.topic}-probe"

    def _response(self, api: str, version: int, request: Values) -> Values:
        try:
            return self._call(api, version, request)
        except OrdealError:  # the broker may lack this version
            return {"ErrorCode": 0, "Topics": []}

    def check_topics(self) -> None:
        s = self._spec
        configs = [{"Name": key, "Value": value} for key, value in (s.topic_settings | {MIN_ISR: str(s.min_isr)}).items()]
        topic = {"Name": self._name, "NumPartitions": s.partitions, "ReplicationFactor": s.rf, "Configs": configs}
        for result in self._response("CreateTopics", 2, {"Topics": [topic], "validateOnly": True})["Topics"]:
            if error := REFUSALS.get(result["ErrorCode"]):
                hint = "permit topics whose names begin with ordeal-"
                raise OrdealError(f"the cluster refuses to create the trial's topics ({error})", hint, detail=result["ErrorMessage"] or "")

    def why_unusable(self, needs: str) -> str:
        """Returns why a workload with these needs cannot run, or an empty string."""
        if needs == "records":
            return ""
        group = str(self._spec.workload_extra.get("group", self._name))
        why = self._denied("groups", "Heartbeat", {"GroupId": group, "MemberId": "probe"}) or self._impossible(GROUP_KEY)
        if why or needs != "transactions":
            return why
        request = {"TransactionalId": f"{group}-probe", "TransactionTimeoutMs": 0}  # an invalid timeout, so that nothing is stored
        return self._denied("transactional ids", "InitProducerId", request) or self._impossible(TRANSACTION_KEY)

    def _denied(self, what: str, api: str, request: Values) -> str:
        error = REFUSALS.get(self._response(api, 0, request)["ErrorCode"])
        return f"the client is not authorized to use {what} that begin with ordeal- ({error})" if error else ""

    def _impossible(self, key_type: int) -> str:
        """Some brokers lower the replication factor by themselves, so they get the chance to create the topic."""
        topic, (setting, _) = list(INTERNAL.items())[key_type]
        replicas, deadline = number(self._cluster.defaults, setting), time.monotonic() + CREATION_S
        if topic in self._cluster.topics or replicas <= self._spec.nodes:
            return ""
        while self._response("FindCoordinator", 1, {"Key": self._name, "KeyType": key_type})["ErrorCode"]:
            if time.monotonic() > deadline:
                return f"{topic} cannot be created: {setting} is {replicas}, and the cluster has {count(self._spec.nodes, 'broker')}"
            time.sleep(CREATION_POLL_S)
        return ""
