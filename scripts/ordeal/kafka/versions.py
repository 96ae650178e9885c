"""Sends one request in any version that has the same meaning, and shows requests to people."""

from collections.abc import Mapping
from typing import Any

from ordeal.kafka import codec, schema
from ordeal.kafka.codec import Values
from ordeal.kafka.primitives import ZERO_ID
from ordeal.kafka.schema import Field

# The versions in which these requests have one meaning, as far as they have the fields that are set.
EQUIVALENT = {
    "Produce": range(3, 14),
    "Fetch": range(4, 19),
    "ListOffsets": range(5, 12),  # in earlier ones, a new leader may return an end offset that is too low
    "OffsetForLeaderEpoch": range(3, 5),
    "DeleteRecords": range(3),
    "InitProducerId": range(6),
    "AddPartitionsToTxn": range(4),
    "AddOffsetsToTxn": range(5),
    "EndTxn": range(5),  # later ones select version 2 of the transaction protocol
    "TxnOffsetCommit": range(5),
    "OffsetCommit": range(5, 11),  # earlier ones have a retention time
    "OffsetFetch": range(2, 11),
    "JoinGroup": range(4, 10),  # in earlier ones, a retry adds another member
    "SyncGroup": range(6),
    "Heartbeat": range(5),
    "LeaveGroup": range(6),
}
FIRST_WITH_TOPIC_IDS = {"Produce": 13, "Fetch": 13, "OffsetCommit": 10, "OffsetFetch": 10}
FIRST_BATCHED = {"OffsetFetch": 8, "LeaveGroup": 3}  # these take a list of groups or members
FIRST_WITH_ZSTD = {"Produce": 7, "Fetch": 10}
FIRST_TRANSACTIONAL_PRODUCE_OF_VERSION_2 = 12
TOPIC_LISTS = ("Topics", "TopicData", "ForgottenTopicsData")
NOT_SHOWN = ("TimeoutMs", "timeoutMs")
CHARACTERS_SHOWN, ELEMENTS_SHOWN = 80, 4  # of a value, and of a list


def equivalent(api: str, request: Values, topic_ids: Mapping[str, str], has_zstd: bool) -> list[int]:
    """Returns the versions that can express the request, which is written for the versions that name topics."""
    found = [version for version in EQUIVALENT.get(api, ()) if not has_zstd or version >= FIRST_WITH_ZSTD.get(api, 0)]
    if api == "Produce" and request.get("TransactionalId"):
        found = [version for version in found if version < FIRST_TRANSACTIONAL_PRODUCE_OF_VERSION_2]
    named = [_name_of(topic) for key in TOPIC_LISTS for topic in request.get(key) or ()]
    if api in FIRST_WITH_TOPIC_IDS and not (named and all(topic_ids.get(name, "") not in ("", ZERO_ID) for name in named)):
        found = [version for version in found if version < FIRST_WITH_TOPIC_IDS[api]]
    fields = schema.find(api).request.fields
    return [version for version in found if _has_fields(fields, version, written_for(api, version, request, topic_ids))]


def written_for(api: str, version: int, request: Values, topic_ids: Mapping[str, str]) -> Values:
    if api in FIRST_WITH_TOPIC_IDS and version >= FIRST_WITH_TOPIC_IDS[api]:
        lists = [key for key in TOPIC_LISTS if request.get(key)]
        request = request | {key: [_with_id(topic, topic_ids) for topic in request[key]] for key in lists}
    if api == "OffsetFetch" and version >= FIRST_BATCHED[api]:
        return {"Groups": [{"GroupId": request["GroupId"], "Topics": request["Topics"]}], "RequireStable": request["RequireStable"]}
    if api == "LeaveGroup" and version >= FIRST_BATCHED[api]:
        return {"GroupId": request["GroupId"], "Members": [{"MemberId": request["MemberId"]}]}
    return request


def unbatched(api: str, response: Values) -> Values:
    """Returns a response in the form of the versions that have one group or member."""
    if api == "OffsetFetch" and response.get("Groups"):
        return {name: response["Groups"][0][name] for name in ("Topics", "ErrorCode")}
    if api == "LeaveGroup" and response.get("Members"):
        return {"ErrorCode": response["ErrorCode"] or response["Members"][0]["ErrorCode"]}
    return response


def shown(values: Any) -> str:
    """Lists the fields of a message on one line. Only a list of several elements gets brackets."""
    if isinstance(values, dict):
        parts = []
        for name, value in values.items():
            is_nested = isinstance(value, dict) or (isinstance(value, list) and len(value) == 1 and isinstance(value[0], dict))
            if is_nested and name != "Headers":
                parts.append(shown(value[0] if isinstance(value, list) else value))
            elif name not in NOT_SHOWN:
                parts.append(f"{name}={shown(value)}")
        return " ".join(parts)
    if isinstance(values, list):
        more = [f"and {len(values) - ELEMENTS_SHOWN} more"] if len(values) > ELEMENTS_SHOWN else []
        return f"[{', '.join([*map(shown, values[:ELEMENTS_SHOWN]), *more])}]"
    text = "null" if values is None else values.hex() if isinstance(values, bytes) else str(values)
    return f"{text[:20]}... ({len(text)} characters)" if len(text) > CHARACTERS_SHOWN else text or '""'


def _name_of(topic: Values) -> str:
    return str(topic.get("Name") or topic.get("Topic"))


def _with_id(topic: Values, topic_ids: Mapping[str, str]) -> Values:
    others = {name: value for name, value in topic.items() if name not in ("Name", "Topic")}
    return {"TopicId": topic_ids.get(_name_of(topic), ZERO_ID), **others}


def _has_fields(fields: list[Field], version: int, values: Values) -> bool:
    for field in (one for one in fields if one.name in values):
        value = values[field.name]
        if version not in field.versions:
            if value != codec.default(field):
                return False
        elif value is None:
            if version not in field.nullable:
                return False
        elif field.type == "[]struct" and not all(_has_fields(field.fields, version, one) for one in value):
            return False
    return True
