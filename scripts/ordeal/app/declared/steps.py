"""The steps of an application: each is one failure, of one of its requests or of its surroundings."""

import itertools
import random
import re
import zlib
from collections.abc import Collection, Iterable, Mapping
from typing import NamedTuple

from ordeal.app.declared.declaration import App
from ordeal.errors import meant, usage

ALL, REQUEST = "all", "app.request"
VERBS = (REQUEST, "net.partition", "proc.kill", "proc.pause", "proc.restart", "proc.start")
HELP = "docs/reference/application-steps.md describes the steps"
OUTAGE_S = 20
THREAD_STALL, STALLS_S = "thread-stall", 20
RATE = 100  # inputs per second after the warm-up, by default. A step holds a request, so more inputs would only slow the recovery.
NO_TIME = "the time was up"
SHARD = re.compile(r"(\d{1,9})/(\d{1,9})")  # the pattern I/N
SHARDS_MAX = 16  # with more, some would have too few steps for a verdict
EVERY_STEP_S = 3600  # the most that all steps of a stage may take together
COPIES_MAX = 16  # with more, each would spend most of its time on its warm-up and its drain
OF_REQUESTS = {
    "kill-before": "the instance is killed before {request} reaches the broker",
    "permanent-error": "{request} fails with {permanent}",
    "invalid-record": "{request} briefly fails with INVALID_RECORD, and a client that goes on then succeeds",
    "pause-after": "the instance is paused, and removed from any group, before it gets the response to {request}",
    "lost-response": "{request} is applied, and the connection is reset before the response",
    "retriable-error": "{request} fails with {retriable}",
    "kill-after": "the instance is killed before it gets the response to {request}",
    "delay": "{request} is delayed until the instance has been removed from any group",
    "pause-before": "the instance is paused, and removed from any group, before {request} reaches the broker",
    "timeout": "the transaction times out before {request} reaches the broker, so that its producer is fenced",
    "rebalance": "{request} keeps ending with a reset of the connection, while the group rebalances",
    "unavailable": f"{{request}} fails with a retriable error for {OUTAGE_S} s, and an instance that still commits is then killed",
    "kill-during": "the instance is killed while {request} is pending at one broker, and succeeds at the others",
    "sigterm-before": "the instance gets SIGTERM before {request} reaches the broker, and is killed if it waits for that",
    "too-large": "{request} fails with MESSAGE_TOO_LARGE, also if its batches are split, and an instance that does not exit is then killed",
    "restart-before": "all instances are killed before {request} of one reaches the broker, and that one restarts first",
}
OF_INSTANCES = {
    "kill": "an instance is killed while it processes records",
    "sigterm": "an instance gets SIGTERM while it processes records",
    "pause": "an instance is paused beyond its session timeout",
    "coordinator-loading": "an instance's coordinators are loading, while it runs and while it restarts",
    "scale-out": "an instance is added, and removed again",
    "outage": f"an instance reaches no broker for {OUTAGE_S} s, from the moment at which a transaction commits if it has any",
}
# These run only if a pattern names them. A correct application can fail thread-stall, because the Java producer has a race.
OPTIONAL = {THREAD_STALL: f"single threads of the instances' JVMs are stalled before they synchronize, for {STALLS_S} s"}
OF_BROKERS = {
    "leader-failover": "a leader is isolated for one commit interval, and dies with the writes that it has not replicated",
    "coordinator-failover": "the group's coordinator is killed",
}
OF_SERVICES = {
    "service-stall": "{service} cannot be reached, and an instance is killed meanwhile",
    "service-kill": "{service} is killed",
    "service-pause": "{service} is paused",
}
TRANSIENT = ("lost-response", "retriable-error")
ERRORS = ("permanent-error", *TRANSIENT)
OF_READS = (*ERRORS, "pause-after", "kill-after", "delay")  # a read has no effect, so there is no difference before it
OF_WRITES = (*OF_READS, "kill-before", "pause-before")
# The outcome of app.request for each failure that is not an error, and whether the broker applies the request first.
REQUEST_OUTCOMES = {
    "kill-before": ("drop", False),
    "kill-after": ("drop", True),
    "kill-during": ("drop", False),
    "sigterm-before": ("drop", False),
    "restart-before": ("drop", False),
    "pause-before": ("hold", False),
    "pause-after": ("hold", True),
    "delay": ("hold", False),
    "timeout": ("hold", False),
    "lost-response": ("lose_response", True),
    "rebalance": ("lose_response", True),
}
WITHOUT_TRANSACTIONS = ("kill-during", "sigterm-before")  # the commit of a transaction waits for all of its writes


class Api(NamedTuple):
    failures: Collection[str]
    retriable: str = ""
    permanent: str = ""
    trigger: str = ""  # "rebalance" or "restart", if an instance that is processing records does not make this request


_TOPIC, _GROUP, _TRANSACTION = (f"{resource}_AUTHORIZATION_FAILED" for resource in ("TOPIC", "GROUP", "TRANSACTIONAL_ID"))
LOADING, _NOT_LEADER, _SESSION = "COORDINATOR_LOAD_IN_PROGRESS", "NOT_LEADER_OR_FOLLOWER", "SHARE_SESSION_NOT_FOUND"
APIS = {
    "Produce": Api(
        (*OF_WRITES, "invalid-record", "unavailable", "too-large", "restart-before", *WITHOUT_TRANSACTIONS), _NOT_LEADER, _TOPIC
    ),
    "OffsetCommit": Api(OF_WRITES, "NOT_COORDINATOR", _GROUP),
    "TxnOffsetCommit": Api(OF_WRITES, "NOT_COORDINATOR", _GROUP),
    "EndTxn": Api((*OF_WRITES, "timeout"), "NOT_COORDINATOR", _TRANSACTION),
    "ShareAcknowledge": Api(OF_WRITES, _SESSION, _GROUP),
    "Fetch": Api((*OF_READS, "rebalance"), _NOT_LEADER, _TOPIC),
    "ShareFetch": Api(OF_WRITES, _SESSION, _GROUP),
    "AddPartitionsToTxn": Api(OF_WRITES, "CONCURRENT_TRANSACTIONS", _TOPIC),
    "AddOffsetsToTxn": Api(OF_WRITES, "CONCURRENT_TRANSACTIONS", _GROUP),
    "OffsetFetch": Api(OF_READS, LOADING, _GROUP, "rebalance"),
    "Heartbeat": Api(ERRORS, "NOT_COORDINATOR", _GROUP),
    "ConsumerGroupHeartbeat": Api(ERRORS, "NOT_COORDINATOR", _GROUP),
    "ShareGroupHeartbeat": Api(ERRORS, "NOT_COORDINATOR", _GROUP),
    "StreamsGroupHeartbeat": Api(ERRORS, "NOT_COORDINATOR", _GROUP),
    "SyncGroup": Api(OF_WRITES, "REBALANCE_IN_PROGRESS", _GROUP, "rebalance"),
    "JoinGroup": Api(OF_WRITES, "COORDINATOR_NOT_AVAILABLE", _GROUP, "rebalance"),
    "InitProducerId": Api(TRANSIENT, LOADING, trigger="restart"),
    "FindCoordinator": Api(TRANSIENT, "COORDINATOR_NOT_AVAILABLE", trigger="restart"),
    "Metadata": Api(TRANSIENT, "LEADER_NOT_AVAILABLE", trigger="restart"),
}
KINDS = [(api, failure) for api in APIS for failure in OF_REQUESTS if failure in APIS[api].failures]
KINDS += [("", failure) for failure in (*OF_INSTANCES, *OF_BROKERS, *OF_SERVICES, *OPTIONAL)]
COMMITS = ("OffsetCommit", "TxnOffsetCommit", "EndTxn", "ShareAcknowledge")
PER_TOPIC = ("kill-before", "permanent-error")  # of Produce
# The steps that find the most mistakes come first. The others follow in a random order, so that short trials complement each other.
FIRST = ("kill-before", "permanent-error", "invalid-record", "service-stall", "kill", "kill-during", "pause-after", "lost-response",
         "sigterm", "timeout", "sigterm-before", "service-kill", "leader-failover", "retriable-error", "rebalance", "delay", "too-large",
         "restart-before", "pause", "coordinator-loading", "unavailable", "outage", "scale-out", "coordinator-failover",
         "kill-after")  # fmt: skip


class Step(NamedTuple):
    stage: str
    api: str
    failure: str
    subject: str = ""  # a topic or a service

    @property
    def name(self) -> str:
        return ":".join(filter(None, self))

    @property
    def error(self) -> str:
        api = APIS.get(self.api, Api(()))
        errors = {"permanent-error": api.permanent, "invalid-record": "INVALID_RECORD", "too-large": "MESSAGE_TOO_LARGE"}
        return api.retriable if self.failure in ("retriable-error", "unavailable") else errors.get(self.failure, "")

    @property
    def outcome(self) -> str:
        return REQUEST_OUTCOMES[self.failure][0] if self.failure in REQUEST_OUTCOMES else self.error

    @property
    def is_applied(self) -> bool:
        """Whether the broker handles the request first. A late read must return an old result."""
        is_late_read = self.failure == "delay" and "kill-before" not in APIS[self.api].failures
        return is_late_read or (self.failure in REQUEST_OUTCOMES and REQUEST_OUTCOMES[self.failure][1])

    @property
    def affects_one_request(self) -> bool:
        return self.failure in (*ERRORS, "kill-during")

    @property
    def description(self) -> str:
        text = (OF_REQUESTS | OF_INSTANCES | OF_BROKERS | OF_SERVICES | OPTIONAL)[self.failure]
        request = self.api + (f" to {self.subject}" if self.subject else "")
        return text.format(request=request, permanent=self.error, retriable=self.error, service=f"the service {self.subject}")


def matches(name: str, pattern: str) -> bool:
    """A pattern has consecutive parts of a name."""
    return pattern == ALL or f":{pattern}:" in f":{name}:"


def included(patterns: Collection[str]) -> list[str]:
    """A pattern that begins with a minus leaves steps out. If all of them do, every other step runs."""
    return [pattern for pattern in patterns if not pattern.startswith("-") and not SHARD.fullmatch(pattern)] or [ALL]


def optional_in(patterns: Collection[str]) -> list[str]:
    return [failure for failure in OPTIONAL if any(pattern.endswith(failure) for pattern in included(patterns))]


def shard_in(patterns: Collection[str]) -> tuple[int, int] | None:
    return next(((int(found[1]), int(found[2])) for found in map(SHARD.fullmatch, patterns) if found), None)


def is_in_shard(step: Step, index: int, shards: int) -> bool:
    """Depends only on the step, so that shards agree even if their warm-ups have seen different requests."""
    return (KINDS.index((step.api, step.failure)) + zlib.crc32((step.stage + step.subject).encode())) % shards == index - 1


def is_left_out(name: str, patterns: Collection[str]) -> bool:
    return any(matches(name, pattern[1:]) for pattern in patterns if pattern.startswith("-"))


def of_stage(stage: str, apis: Collection[str], topics: Collection[str]) -> Iterable[Step]:
    """`topics` are those that the stage writes."""
    yield from (Step(stage, "", failure) for failure in OF_INSTANCES)
    for api, failure in itertools.product(APIS, OF_REQUESTS):
        step = Step(stage, api, failure)
        if failure in WITHOUT_TRANSACTIONS and "EndTxn" in apis and "OffsetCommit" not in apis:
            continue
        if failure == "timeout" and "TxnOffsetCommit" not in apis:  # a checkpoint may depend on the commit of its transaction
            continue
        if api in apis and failure in APIS[api].failures:
            is_split = api == "Produce" and failure in PER_TOPIC and len(topics) > 1
            yield from (step._replace(subject=topic) for topic in (sorted(topics) if is_split else [""]))


def listed(app: App, apis: Mapping[str, Collection[str]], topics: Mapping[str, Collection[str]], seed: int = 0) -> list[Step]:
    """Returns the steps in the order in which they run. The mappings are by stage."""
    found = [step for stage in apis for step in of_stage(stage, apis[stage], topics[stage])]
    found += [Step(stage, "", failure) for stage in apis for failure in optional_in(app.steps)]
    found += [Step("", "", failure) for failure in OF_BROKERS]
    found += [Step("", "", failure, service) for failure in OF_SERVICES for service in app.service_commands]

    def rank(step: Step) -> tuple[int, float]:
        is_quick = step.failure in ("lost-response", "retriable-error", "rebalance") and not APIS[step.api].trigger
        is_of_position = step.failure == "permanent-error" and step.api in ("Fetch", "OffsetFetch")
        if is_quick or is_of_position or (step.api in ("", "Produce", *COMMITS) and step.failure in FIRST):
            return 0, FIRST.index(step.failure)
        tier = 1 if step.failure == "permanent-error" else 2 if step.failure in ERRORS else 3  # a library handles other errors itself
        return tier, random.Random(f"{seed} {step.name}").random()

    return sorted(found, key=rank)


def check_patterns(app: App) -> None:
    stages = list(app.stages) or [""]
    index, shards = shard_in(app.steps) or (1, 1)
    if not 1 <= index <= shards <= SHARDS_MAX or len(list(filter(SHARD.fullmatch, app.steps))) > 1:
        raise usage(f"app.steps: write one shard as I/N, where I is from 1 to N and N is at most {SHARDS_MAX}", HELP)
    for pattern in (one.removeprefix("-") for one in app.steps if not SHARD.fullmatch(one)):
        topics = ["", pattern.rpartition(":")[2]] if pattern.count(":") > 1 else []  # the warm-up shows which exist
        names = [step.name for step in listed(app, dict.fromkeys(stages, APIS), dict.fromkeys(stages, topics))]
        if not any(matches(name, pattern) for name in names):
            raise usage(f"app.steps: there is no step {pattern!r}{meant(pattern, [*names, *APIS, *OF_REQUESTS, *OPTIONAL])}", HELP)
