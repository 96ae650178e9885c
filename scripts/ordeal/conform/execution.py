"""Runs one test case against a cluster and records the responses, normalized for comparison."""

import re
import time
from typing import Any

from ordeal.conform.cases import Case, Step
from ordeal.conform.cluster import Cluster, SetupFailed
from ordeal.conform.stage import NotReady, Stage, error_codes
from ordeal.errors import usage
from ordeal.kafka import codec, schema
from ordeal.kafka.client import LATEST
from ordeal.kafka.connection import Connection, Disconnected, NoResponse
from ordeal.kafka.primitives import ZERO_ID, Malformed, to_bytes
from ordeal.kafka.roles import Roles

# Clients retry these errors: the coordinator is still loading, or is still completing the producer's previous transaction.
COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CONCURRENT_TRANSACTIONS, UNSTABLE_OFFSET_COMMIT = 14, 15, 51, 88
RETRIABLE = {COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, CONCURRENT_TRANSACTIONS, UNSTABLE_OFFSET_COMMIT}
TRANSIENT_STATES = {"PrepareCommit", "PrepareAbort"}  # transient states of a transaction
RETRY_S, PAUSE_S = 10.0, 0.01
_VARIABLE = re.compile(r"\$(\w+)([+-]\d+)?")

Outcome = dict[str, Any]  # the response under `answer`, or under `ended` the reason why there is none


def run(case: Case, cluster: Cluster, stage: Stage) -> list[Outcome]:
    runner = _CaseRunner(case, cluster, stage)
    try:
        return [outcome for step in case.steps if (outcome := runner.step(step)) is not None]
    finally:
        runner.close()


def require_success(step: Step, outcome: Outcome) -> None:
    """Raises if a step that only prepares later steps has failed."""
    wrong = outcome.get("ended") or ", ".join(f"error {code}" for code in sorted(error_codes(outcome["answer"]) - {0}))
    if wrong:
        raise SetupFailed(f"{step.describe()}: {wrong}")


class _CaseRunner:
    def __init__(self, case: Case, cluster: Cluster, stage: Stage):
        self._cluster, self._stage, self._name = cluster, stage, case.name
        mine = case.mark + stage.run
        self._roles = Roles({mine: "$me", stage.topic: "$stage"}, cluster.brokers)
        self._known: dict[str, Any] = {"me": mine} | {f"n{place}": node for place, node in enumerate(sorted(cluster.brokers), 1)}
        if stage.topic_id:
            self._known |= {"stage": stage.topic, "stage_id": stage.topic_id}
        self._links: dict[str, Connection] = {}
        self._nodes: dict[str, int] = {}  # by connection
        self._pending: dict[str, Step] = {}
        self._barriers = 0

    def close(self) -> None:
        for link in self._links.values():
            link.close()

    def step(self, step: Step) -> Outcome | None:
        if step.api:
            return self._request(step, step.api)
        if step.verb == "topic":
            self._topic(str(self.filled(step.with_)), step.options)
        elif step.verb == "settle":
            self._settle()
        elif step.verb == "wait":
            time.sleep(float(step.with_))
        elif step.verb == "answer":
            return self._outcome(self._pending.pop(str(step.with_)), str(step.with_))
        elif step.verb == "close":
            self._links.pop(str(step.with_)).close()
        elif step.verb == "kill":
            self._cluster.kill(int(self.filled(step.with_)))
        elif step.verb == "start":
            self._cluster.start(int(self.filled(step.with_)))
        return None

    def filled(self, value: Any, only_me: bool = False) -> Any:
        """Returns the value with each `$name` replaced by that variable."""
        if isinstance(value, dict):
            return {self.filled(k, only_me): self.filled(v, only_me) for k, v in value.items()}
        if isinstance(value, list):
            return [self.filled(v, only_me) for v in value]
        if not isinstance(value, str) or "$" not in value:
            return value
        if only_me:
            return value.replace("$me", self._known["me"])
        if (match := _VARIABLE.fullmatch(value)) and (found := self._variable(match[1])) is not None:
            return int(found) + int(match[2]) if match[2] else found
        return re.sub(r"\$(\w+)", lambda m: str(self._variable(m[1])), value)

    def _variable(self, name: str) -> Any:
        if name in ("stage", "stage_id") and name not in self._known:
            raise SetupFailed(f"there is no topic to read from: {self._stage.missing}")
        if name not in self._known:
            raise SetupFailed(f"${name} is not set: the response that should have provided it lacks the field")
        return self._known[name]

    def _link(self, step: Step, name: str) -> Connection:
        """Returns the named connection. It stays with the same broker until a step selects another."""
        before = self._nodes.get(name, self._known["n1"])
        self._nodes[name] = self._node(str(self.filled(step.options.get("to", before))))
        if name in self._links and self._nodes[name] != before:
            self._links.pop(name).close()
        if name not in self._links:
            self._links[name] = self._dial(self._nodes[name], step.options.get("user"))
        return self._links[name]

    def _node(self, selector: str) -> int:
        """Resolves `2` to that broker, and `not 2` to the first other broker."""
        other = selector.removeprefix("not ")
        return int(other) if other == selector else next(node for node in sorted(self._cluster.brokers) if str(node) != other)

    def _dial(self, node: int, user: str | None) -> Connection:
        try:
            return Connection(self._cluster.connect_as(node, user) if user else self._cluster.connect(node))
        except OSError as error:
            raise SetupFailed(f"cannot connect to broker {node}: {error}") from error

    def _request(self, step: Step, api: schema.Api) -> Outcome | None:
        name, options = str(step.options.get("via", step.options.get("user", "main"))), step.options
        self._roles.note_request(self.filled(step.with_, only_me=True))
        body = self._body(step, api)
        began = time.monotonic()
        while True:
            link = self._link(step, name)
            try:
                link.send(api, step.version, body, (options.get("key", api.key), options.get("claims", step.version)))
            except Disconnected:
                return self._ended(name, "connection closed")
            if options.get("unanswered"):
                link.forget()
                return None
            if options.get("later"):
                self._pending[name] = step
                return None
            response = self._receive(name, step.within)
            if "ended" in response or not self._should_retry(options, response["answer"], time.monotonic() - began):
                normalized = self._normalized(step, response)
                if not options.get("given"):
                    return normalized
                require_success(step, response)
                return None
            time.sleep(PAUSE_S)

    def _body(self, step: Step, api: schema.Api) -> bytes:
        tags = {int(tag): to_bytes(value) for tag, value in step.options.get("tags", {}).items()}
        try:
            body = codec.encode(api.request, step.version, self.filled(step.with_), tags)
        except ValueError as error:
            raise usage(f"{self._name}: {error}", "./ordeal conform --fields API lists the fields") from error
        body += to_bytes(step.options.get("more", ""))
        return body[: len(body) - int(step.options.get("cut", 0))]

    def _should_retry(self, options: dict[str, Any], response: codec.Values, waited_s: float) -> bool:
        if waited_s > max(RETRY_S, options.get("patience", 0)) or options.get("once"):
            return False
        if "until" in options:
            return any(not _same(_at(response, path), self.filled(wanted)) for path, wanted in options["until"].items())
        errors = error_codes(response) - {0}
        if errors and waited_s < float(options.get("patience", 0)):
            return True
        return not RETRIABLE.isdisjoint(errors) or any(
            row.get("TransactionState") in TRANSIENT_STATES for row in response.get("TransactionStates", ())
        )

    def _receive(self, name: str, within: float) -> Outcome:
        try:
            return {"answer": self._links[name].receive(within)}
        except Disconnected:
            return self._ended(name, "connection closed")
        except NoResponse:
            return self._ended(name, "no answer in time")
        except Malformed as error:
            return self._ended(name, f"the response does not match Kafka's schema: {error}")

    def _ended(self, name: str, how: str) -> Outcome:
        """Closes the connection, so that the next request opens a new one."""
        self._links.pop(name).close()
        return {"ended": how}

    def _outcome(self, step: Step, name: str) -> Outcome:
        return self._normalized(step, self._receive(name, step.within) if name in self._links else {"ended": "connection closed"})

    def _normalized(self, step: Step, outcome: Outcome) -> Outcome:
        if "ended" in outcome or step.api is None:
            return outcome
        for name, path in step.options.get("keep", {}).items():
            found = _at(outcome["answer"], self.filled(path))
            if found is not None:
                self._known[name] = found
        return {"answer": self._roles.response(step.api.response, outcome["answer"])}

    # The remaining methods set up preconditions. Their responses are not compared.

    def _must(self, api: str, version: int, values: codec.Values) -> codec.Values:
        """Retries the request until it succeeds."""
        try:
            return self._stage.request_until_success(self._link(Step("ask", {}), "main"), api, version, values)
        except (Disconnected, NoResponse, Malformed, NotReady) as error:
            self._links.pop("main").close()
            raise SetupFailed(f"{api}: {str(error) or type(error).__name__}") from error

    def _settle(self) -> None:
        """Brokers apply metadata changes in order, so once a new topic is visible, all earlier changes are too."""
        self._barriers += 1
        known = dict(self._known)
        self._topic(f"{self._known['me']}-settled-{self._barriers}", {})
        self._known = known

    def _topic(self, name: str, options: dict[str, Any]) -> None:
        partitions = int(options.get("partitions", 1))
        configs = [{"Name": key, "Value": str(value)} for key, value in options.get("configs", {}).items()]
        replicas = int(options.get("replicas", len(self._cluster.brokers)))
        described = {"Name": name, "NumPartitions": partitions, "ReplicationFactor": replicas, "Configs": configs}
        made = self._must("CreateTopics", 7, {"Topics": [described], "timeoutMs": 10000})
        self._known[str(options.get("as", "id"))] = made["Topics"][0].get("TopicId", ZERO_ID)
        if len(self._cluster.brokers) == 1:
            ends = [{"PartitionIndex": n, "Timestamp": LATEST} for n in range(partitions)]
            self._must("ListOffsets", 7, {"ReplicaId": -1, "Topics": [{"Name": name, "Partitions": ends}]})
        self._stage.spread(name)


def _at(values: Any, path: str) -> Any:
    """Returns the value at a path such as `Topics.0.TopicId` or `Nodes.NodeId=3.Listeners`, or None if there is none."""
    for word in str(path).split("."):
        name, chosen, wanted = word.partition("=")
        try:
            if chosen:
                values = {str(one[name]): one for one in values}[wanted]
            else:
                values = values[int(word)] if isinstance(values, list) else values[word]
        except KeyError, IndexError, TypeError, ValueError:
            return None
    return values


def _same(found: Any, wanted: Any) -> bool:
    """Compares two values, ignoring the order of lists."""
    return bool(sorted(found) == sorted(wanted) if isinstance(found, list) and isinstance(wanted, list) else found == wanted)
