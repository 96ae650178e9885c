"""The errors that a broker can return for each API, and whether it may have applied the request."""

from typing import NamedTuple

from ordeal.errors import usage
from ordeal.interception.messages import Request
from ordeal.kafka.error_codes import Error
from ordeal.kafka.primitives import to_bytes


class Errors(NamedTuple):
    definite: str  # the request has had no effect
    indefinite: str = ""  # it may have been applied


HELP = "see docs/reference/injected-errors.md"
_LOADING, _MOVED = "COORDINATOR_LOAD_IN_PROGRESS", "COORDINATOR_NOT_AVAILABLE NOT_COORDINATOR"
_TOPIC = "UNKNOWN_TOPIC_OR_PARTITION TOPIC_AUTHORIZATION_FAILED"
_LEADER = f"{_TOPIC} NOT_LEADER_OR_FOLLOWER FENCED_LEADER_EPOCH UNKNOWN_LEADER_EPOCH KAFKA_STORAGE_ERROR"
_GROUP = f"{_LOADING} GROUP_AUTHORIZATION_FAILED"
_MEMBER = f"{_GROUP} UNKNOWN_MEMBER_ID FENCED_INSTANCE_ID"
_GENERATION = f"{_MEMBER} ILLEGAL_GENERATION REBALANCE_IN_PROGRESS"
_HEARTBEAT = f"{_GROUP} UNKNOWN_MEMBER_ID FENCED_MEMBER_EPOCH GROUP_MAX_SIZE_REACHED"
_PRODUCER = f"{_LOADING} CONCURRENT_TRANSACTIONS PRODUCER_FENCED TRANSACTIONAL_ID_AUTHORIZATION_FAILED"
_TRANSACTION = f"{_PRODUCER} INVALID_PRODUCER_ID_MAPPING"
_SHARE_SESSION = "GROUP_AUTHORIZATION_FAILED SHARE_SESSION_NOT_FOUND INVALID_SHARE_SESSION_EPOCH"
OF_IDEMPOTENT = "OUT_OF_ORDER_SEQUENCE_NUMBER UNKNOWN_PRODUCER_ID INVALID_PRODUCER_EPOCH"
OF_ACKS_ALL = "NOT_ENOUGH_REPLICAS NOT_ENOUGH_REPLICAS_AFTER_APPEND REQUEST_TIMED_OUT"
BY_API = {
    "Produce": Errors(
        f"{_TOPIC} NOT_ENOUGH_REPLICAS MESSAGE_TOO_LARGE CORRUPT_MESSAGE INVALID_RECORD {OF_IDEMPOTENT} INVALID_TXN_STATE",
        "NOT_LEADER_OR_FOLLOWER REQUEST_TIMED_OUT NOT_ENOUGH_REPLICAS_AFTER_APPEND KAFKA_STORAGE_ERROR UNKNOWN_SERVER_ERROR",
    ),
    "Fetch": Errors(f"{_LEADER} OFFSET_OUT_OF_RANGE UNKNOWN_SERVER_ERROR"),
    "ListOffsets": Errors(f"{_LEADER} OFFSET_NOT_AVAILABLE"),
    "Metadata": Errors(f"{_TOPIC} LEADER_NOT_AVAILABLE"),
    "CreateTopics": Errors("TOPIC_AUTHORIZATION_FAILED TOPIC_ALREADY_EXISTS POLICY_VIOLATION", "NOT_CONTROLLER REQUEST_TIMED_OUT"),
    "FindCoordinator": Errors("COORDINATOR_NOT_AVAILABLE"),
    "JoinGroup": Errors(f"{_MEMBER} {_MOVED} GROUP_MAX_SIZE_REACHED INCONSISTENT_GROUP_PROTOCOL INVALID_SESSION_TIMEOUT"),
    "SyncGroup": Errors(_GENERATION, _MOVED),
    "Heartbeat": Errors(f"{_GENERATION.removeprefix(_LOADING)} {_MOVED}"),
    "LeaveGroup": Errors(_GROUP, _MOVED),
    "ConsumerGroupHeartbeat": Errors(_HEARTBEAT, _MOVED),
    "ShareGroupHeartbeat": Errors(_HEARTBEAT, _MOVED),
    "ShareFetch": Errors(_SHARE_SESSION),
    "ShareAcknowledge": Errors(_SHARE_SESSION),
    "OffsetFetch": Errors(f"{_GROUP} {_MOVED}"),
    "OffsetCommit": Errors(f"{_GENERATION} {_TOPIC} STALE_MEMBER_EPOCH OFFSET_METADATA_TOO_LARGE", f"{_MOVED} REQUEST_TIMED_OUT"),
    "InitProducerId": Errors(f"{_PRODUCER} INVALID_TRANSACTION_TIMEOUT", _MOVED),
    "AddPartitionsToTxn": Errors(f"{_TRANSACTION} {_TOPIC}", _MOVED),
    "AddOffsetsToTxn": Errors(f"{_TRANSACTION} GROUP_AUTHORIZATION_FAILED", _MOVED),
    "TxnOffsetCommit": Errors(f"{_MEMBER} {_TOPIC} ILLEGAL_GENERATION INVALID_PRODUCER_EPOCH", _MOVED),
    "EndTxn": Errors(f"{_TRANSACTION} INVALID_TXN_STATE", _MOVED),
}
# A broker gives the earlier versions of these APIs another error.
_REPLACED = {
    Error.PRODUCER_FENCED: (
        Error.INVALID_PRODUCER_EPOCH,
        {"InitProducerId": 4, "AddPartitionsToTxn": 2, "AddOffsetsToTxn": 2, "EndTxn": 2},
    ),
    Error.KAFKA_STORAGE_ERROR: (Error.NOT_LEADER_OR_FOLLOWER, {"Produce": 4, "Fetch": 6}),
    Error.OFFSET_NOT_AVAILABLE: (Error.LEADER_NOT_AVAILABLE, {"ListOffsets": 5}),
}
_PRODUCER_ID = slice(43, 51)  # of a record batch


def checked(api: str, name: str, applied: bool) -> Error:
    if api not in BY_API:
        raise usage(f"no error can be injected into {api!r}, only into {', '.join(BY_API)}", HELP)
    definite, indefinite = (names.split() for names in BY_API[api])
    if name not in (possible := indefinite if applied else sorted(definite + indefinite)):
        cause = f"has not applied {api} when it returns {name}" if name in definite else f"does not return {name} for {api}"
        raise usage(f"a broker {cause}; possible errors: {', '.join(possible) or 'none'}", HELP)
    return Error[name]


def for_version(error: Error, request: Request) -> Error:
    older, first_versions = _REPLACED.get(error, (error, {}))
    return older if request.version < first_versions.get(request.api.name, 0) else error


def is_possible(error: Error, request: Request) -> bool:
    """Whether this request can get an error of its API."""
    body = request.body
    match request.api.name, error:
        case "Produce", _ if error.name in OF_ACKS_ALL.split():
            return bool(body["Acks"] == -1)
        case "Produce", _ if error.name in OF_IDEMPOTENT.split():
            batches = (to_bytes(row["Records"] or "") for topic in body["TopicData"] for row in topic["PartitionData"])
            return all(int.from_bytes(batch[_PRODUCER_ID], signed=True) >= 0 for batch in batches)
        case ("Produce", Error.INVALID_TXN_STATE) | ("InitProducerId", _):
            return bool(body["TransactionalId"]) or error == Error.COORDINATOR_LOAD_IN_PROGRESS
        case "AddPartitionsToTxn", _:
            return request.version <= 3  # only brokers send later versions
        case _, Error.FENCED_INSTANCE_ID:
            return bool(body.get("GroupInstanceId"))
        case "ShareFetch", Error.SHARE_SESSION_NOT_FOUND | Error.INVALID_SHARE_SESSION_EPOCH:
            return bool(body["ShareSessionEpoch"] != 0)  # that epoch opens a session
        case _, Error.STALE_MEMBER_EPOCH:
            return request.version >= 9
        case _, Error.FENCED_LEADER_EPOCH | Error.UNKNOWN_LEADER_EPOCH:
            return request.version >= (9 if request.api.name == "Fetch" else 4)
    return True
