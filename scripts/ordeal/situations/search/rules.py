"""Names the rule that a difference between two runs breaks. The plain run shows what the response should have been."""

from ordeal.kafka.differences import ABSENT
from ordeal.kafka.versions import shown
from ordeal.situations.episodes import table_rules
from ordeal.situations.outcomes import Violation
from ordeal.situations.search.run import Difference

CHANGED_RESPONSE = "changed-response"
# By operation: the rule that is broken if its request is accepted only in the disturbed run.
WRONGLY_ACCEPTED = {
    "skip_sequence": "broken-sequence",
    "write_invalid": "corrupt-value",
    "write_in_old_epoch": "zombie-write",
    "write_after_end": "zombie-write",
    "act_as_zombie": "zombie-write",
    "fence": "zombie-write",
    "commit_as_stale": "fenced-commit",
}
# By API: the rule that is broken if nothing more exact applies.
OF_APIS = {
    "ListOffsets": "wrong-lookup",
    "OffsetForLeaderEpoch": "wrong-lookup",
    "ShareFetch": "wrong-share-delivery",
    **dict.fromkeys(("DescribeConfigs", "DescribeClientQuotas", "DescribeAcls", "DescribeTopicPartitions"), "wrong-metadata"),
}


def violation_of(verb: str, difference: Difference) -> Violation:
    field = difference.field.rpartition("].")[2]
    expected, found = (_text(field, value) for value in (difference.expected, difference.found))
    text = f"{difference.what}: in the response to {difference.api}, {field} is {found} instead of {expected}"
    return Violation(difference.rule or _rule(verb, difference, field), text, difference.circumstance)


def _text(field: str, value: object) -> str:
    if value == ABSENT:
        return "absent"
    return "NONE" if field.endswith("ErrorCode") and not value else shown(value)


def _rule(verb: str, difference: Difference, field: str) -> str:
    api, expected, found = difference.api, difference.expected, difference.found
    if field.endswith("ErrorCode") and not found and verb in WRONGLY_ACCEPTED:
        return WRONGLY_ACCEPTED[verb]
    if api == "Produce" and verb == "retry":
        return "duplicate"
    if api == "Produce" and found == "OUT_OF_ORDER_SEQUENCE_NUMBER":
        return "broken-sequence"
    if api == "Fetch" and field.startswith(("record ", "key ")):
        return _rule_of_record(field, expected, found)
    if field.endswith(("LastStableOffset", "completion of the transaction")) and ABSENT not in (expected, found) and found < expected:
        return "hanging-transaction"
    if field.startswith(("the number of owners ", "the number of owned ")):
        return "wrong-assignment"
    if field.startswith("the offset of "):
        return "wrong-committed-offset"
    if field == "CommittedOffset":
        return "committed-offset-regression" if found < expected else "uncommitted-offset"
    if api == "DescribeProducers" and found == ABSENT:
        return "forgotten-producer"
    if api == "ShareFetch" and ABSENT in (expected, found):
        return "forgotten-record" if found == ABSENT else "delivered-after-ack"
    return OF_APIS.get(api, CHANGED_RESPONSE)


def _rule_of_record(field: str, expected: object, found: object) -> str:
    if field.startswith("key "):  # of a compacted partition
        return table_rules.LOST if found == ABSENT else table_rules.RESURRECTED if expected == ABSENT else table_rules.UNEXPLAINED
    if found == ABSENT:
        return "lost-write"
    if expected == ABSENT:
        return "duplicate" if "offset" in field else "aborted-transaction-read"
    return "corrupt-value"
