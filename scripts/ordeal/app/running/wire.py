"""Observes an application's requests through the trial's message proxy, and injects app.request."""

import contextlib
import socket
import tempfile
import threading
import time
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from ordeal.app.declared.steps import HELP, REQUEST
from ordeal.app.logs import Logs
from ordeal.app.recorded.evidence import Evidence
from ordeal.app.running import intercepted
from ordeal.app.running.deleted_inputs import Deletion
from ordeal.app.running.groups import Groups
from ordeal.app.running.implied_states import ImpliedStates
from ordeal.app.running.sent_timeouts import SentTimeouts
from ordeal.arguments import seconds_of
from ordeal.credentials import Credentials
from ordeal.errors import OrdealError, meant, usage
from ordeal.injection.delegate import Fault, Injector, Missed
from ordeal.interception import rules
from ordeal.interception.proxy import RESPONSE_S, ActiveRule, Proxy, Requests
from ordeal.interception.rules import Rule
from ordeal.kafka.codec import Values
from ordeal.terminal import count
from ordeal.testbed.app_hosts import host_of, instance_on
from ordeal.testbed.nemesis import Nemesis

ACTIONS = {"lose_response": "lost", "hold": "held", "drop": "dropped"}
POLL_S = 0.01


def rules_of(params: Mapping[str, Any], hosts: tuple[str, ...]) -> dict[Rule, str]:
    """Returns each rule with its warning, if it has one. Raises a usage error if that outcome cannot be injected."""
    api, outcome = params.get("api", ""), params["outcome"]
    matching = (hosts, params.get("topic", ""), params.get("count"), params.get("reply", False) or outcome == "lose_response")
    if outcome in ACTIONS:
        return rules.checked([Rule(outcome, api, *matching)])
    catalog = rules.injectable_errors()
    errors = {row["api"]: row["definite"] + row["indefinite"] for row in catalog["apis"]}
    of_earlier_brokers = [row["api"] for row in catalog["obsolete"] if row["error"] == outcome]
    if not (possible := [name for name in errors if outcome in errors[name]] or of_earlier_brokers):
        known = [*ACTIONS, *(error for some in errors.values() for error in some)]
        raise usage(f"the outcome {outcome!r} is neither an error nor one of {', '.join(ACTIONS)}{meant(outcome, known)}", HELP)
    return rules.checked([Rule("fail", one, *matching, error=outcome) for one in ([api] if api else possible)])


class Wire(Injector):
    verbs = (REQUEST,)

    def __init__(self, instances: Iterable[int]):
        self._instances = instances
        self.credentials: Credentials | None = None  # of the brokers
        self.armed: dict[str, dict[Rule, ActiveRule]] = {}  # by the id of the fault
        self._hit_inputs: dict[str, list[int]] = {}
        self._cancelled: set[str] = set()
        self._is_over = threading.Event()
        self._resources = contextlib.ExitStack()
        self.sent = SentTimeouts()

    def setup_fields(self, directory: Path) -> dict[str, object]:
        return {"messages": True}

    def attach(self, nemesis: Nemesis, directory: Path) -> None:
        scratch = Path(self._resources.enter_context(tempfile.TemporaryDirectory(prefix="ordeal-wire-")))
        with socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET) as listener:
            listener.bind(str(scratch / "link"))
            listener.listen(1)
            listener.settimeout(RESPONSE_S)
            nemesis.call("proxy.attach", path=listener.getsockname())
            self._proxy = self._resources.enter_context(contextlib.closing(Proxy(listener.accept()[0])))
        if self.credentials and self.credentials.client.tls:
            self._proxy.call(tls=str(self.credentials.directory))
        self._samples = {
            (instance, api): self._proxy.add(Rule("expect", api, (host_of(instance),), times=rules.REQUESTS_MAX, applied=False))
            for instance in self._instances
            for api in ("Produce", "Fetch", "OffsetFetch")
        }
        for instance in self._instances:
            self._observe(instance, "JoinGroup", False, self.sent.on_join)
            self._observe(instance, "InitProducerId", True, self.sent.on_init)

    def _observe(self, instance: int, api: str, only_successful: bool, observer: Callable[[int, Values], None]) -> ActiveRule:
        rule = Rule("expect", api, (host_of(instance),), applied=only_successful, on_match=lambda request, _: observer(instance, request))
        return self._proxy.add(rule)

    @contextlib.contextmanager
    def successes(self, instance: int, api: str) -> Iterator[list[int]]:
        """Yields a list that gets the time of each response without an error, or of each request that has no response."""
        times_ns: list[int] = []
        with contextlib.ExitStack() as observing:
            observing.callback(self._observe(instance, api, True, lambda *_: times_ns.append(time.monotonic_ns())).end)
            yield times_ns

    def close(self) -> None:
        self.stop_waiting()
        self._resources.close()

    def _topic_name(self, name_or_id: str) -> str:
        return self._proxy.topic_names.get(name_or_id, name_or_id)

    def end_warmup(self, groups: Groups, logs: Logs, input_topics: Collection[str]) -> None:
        self._proxy.topic_names = groups.topic_names()
        self._states = ImpliedStates(groups, self.sent, logs, input_topics, self._topic_name)
        for sample in self._samples.values():
            sample.end()

    def _sampled(self, api: str, instances: Iterable[int]) -> list[Values]:
        return [request for instance in instances for request in self._samples[instance, api].refresh().requests]

    def topics_written(self, instances: Iterable[int], outputs: Collection[str]) -> set[str]:
        """Leaves out an internal topic that is written only at the start, because a step would wait for it in vain."""
        found = set()
        for requests in (self._sampled("Produce", [instance]) for instance in instances):
            for number, request in enumerate(requests):
                names = (topic.get("Name") or self._topic_name(topic["TopicId"]) for topic in request["TopicData"])
                found |= {name for name in names if name in outputs or number >= len(requests) // 2}
        return found

    @property
    def acks(self) -> list[int]:
        return sorted({request["Acks"] for request in self._sampled("Produce", self._instances)})

    @property
    def deletions(self) -> list[Deletion]:
        return self._states.deletions

    def first_fired_ns(self, fault_id: str) -> int:
        return min((one.first_fired_ns for one in self.armed[fault_id].values() if one.fired or one.refresh().fired), default=0)

    def describe(self, evidence: Evidence) -> None:
        evidence.acks, evidence.hit_inputs = self.acks, {name: ids for name, ids in self._hit_inputs.items() if ids}
        evidence.fired_ns = {name: at_ns for name in self.armed if (at_ns := self.first_fired_ns(name))}
        evidence.isolation_levels = sorted({request.get("IsolationLevel", 0) for request in self._sampled("Fetch", self._instances)})
        evidence.stable_offsets = sorted({bool(request.get("RequireStable")) for request in self._sampled("OffsetFetch", self._instances)})

    def requests(self, instance: int) -> dict[str, Requests]:
        """Returns those since the start of the trial, by API."""
        return self._proxy.requests(host_of(instance))

    def intercepted(self) -> list[Values]:
        """Returns the requests that the active faults have affected."""
        return [request for handles in self.armed.copy().values() for handle in handles.values() for request in handle.refresh().requests]

    def cancel(self, fault_id: str) -> None:
        """The fault is missed, unless a request has met it already."""
        self._cancelled.add(fault_id)

    def stop_waiting(self) -> None:
        self._is_over.set()

    def begin(self, fault: Fault) -> str:
        if not all(map(instance_on, fault.targets)):
            raise OrdealError(f"its targets must be instances of the application, not {', '.join(fault.targets)}")
        wanted = map(self._states.added_to, rules_of(fault.params, tuple(fault.targets)))
        handles = self.armed[fault.id] = {rule: self._proxy.add(rule) for rule in wanted}
        deadline = time.monotonic() + seconds_of(fault.params.get("timeout", "30s"))
        while not any(handle.refresh().fired for handle in handles.values()):
            if self._is_over.wait(POLL_S) or fault.id in self._cancelled or time.monotonic() > deadline:
                self.heal(fault)
                break
        if not (rule := next((rule for rule, handle in handles.items() if handle.fired), None)):
            others = sorted({text for handle in handles.values() for text in handle.unmatched})
            raise Missed("no matching request was seen" + "".join(f", only {text}" for text in others[:1]))
        return f"{rule.api}{' reply' if rule.applied else ''} {ACTIONS.get(rule.action) or f'failed with {rule.error}'}"

    def heal(self, fault: Fault) -> str:
        for handle in self.armed[fault.id].values():
            handle.end()
        for handle in self.armed[fault.id].values():
            self._hit_inputs.setdefault(fault.id, []).extend(intercepted.input_ids(handle.requests))
            handle.requests.clear()
        return f"{count(sum(handle.fired for handle in self.armed[fault.id].values()), 'request')} affected"
